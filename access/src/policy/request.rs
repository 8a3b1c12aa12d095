//! A request as policies see it: borrowed, and without any value that no condition asks for.

use std::borrow::Cow;
use std::fmt;
use std::net::IpAddr;

use super::budget::{BYTES_PER_STEP, Budget};
use super::names::{ActionName, Key};

/// The value of `aws:userid` and `aws:PrincipalAccount` for requests without a signature.
pub(super) const ANONYMOUS: &str = "anonymous";

/// The 12 digits that name an account in policies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct AccountNumber(u64);

impl AccountNumber {
    /// The number of the account with this canonical id. It never begins with a 0, which programs
    /// would lose that read it as a number.
    pub fn of(canonical: &[u8; 32]) -> Self {
        const FIRST: u64 = 100_000_000_000;
        let (start, _) = canonical.split_first_chunk().expect("an id has more bytes");
        Self(FIRST + u64::from_be_bytes(*start) % (9 * FIRST))
    }

    /// The ARN of one of the account's encryption keys.
    pub fn key_arn(self, region: &str, name: &str) -> String {
        format!("arn:aws:kms:{region}:{self}:key/{name}")
    }

    /// From exactly 12 digits.
    pub fn parse(text: &str) -> Option<Self> {
        let digits = text.len() == 12 && text.bytes().all(|byte| byte.is_ascii_digit());
        if digits { text.parse().ok().map(Self) } else { None }
    }
}

impl fmt::Display for AccountNumber {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:012}", self.0)
    }
}

/// An account, under both of its names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AccountRef<'a> {
    /// Its 12 digits.
    pub number: AccountNumber,
    /// Its canonical id.
    pub canonical: &'a [u8; 32],
}

/// Who sent a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Caller<'a> {
    /// The request is not signed.
    Anonymous,
    /// An account itself.
    Root(AccountRef<'a>),
    /// A user of an account.
    User {
        /// The account.
        account: AccountRef<'a>,
        /// The user's name, which may be given to somebody else later.
        name: &'a str,
        /// The user's id, which never is.
        id: &'a str,
    },
    /// A session of a role.
    Role {
        /// The account of the role.
        account: AccountRef<'a>,
        /// The role's name.
        name: &'a str,
        /// The role's ID.
        id: &'a str,
        /// The session's name.
        session: &'a str,
    },
}

impl<'a> Caller<'a> {
    /// The account, if the request is signed.
    pub fn account(self) -> Option<AccountRef<'a>> {
        match self {
            Self::Anonymous => None,
            Self::Root(account) | Self::User { account, .. } | Self::Role { account, .. } => {
                Some(account)
            }
        }
    }

    /// Whether it is a user or a role, which may do only what a policy allows.
    pub(super) fn has_policies(self) -> bool {
        matches!(self, Self::User { .. } | Self::Role { .. })
    }
}

/// What a request applies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target<'a> {
    /// All buckets of an account: `arn:aws:s3:::*`.
    Buckets,
    /// A bucket: `arn:aws:s3:::bucket`.
    Bucket(&'a str),
    /// An object: `arn:aws:s3:::bucket/key`.
    Object(&'a str, &'a str),
    /// A repository: `arn:aws:coffer:::repository`.
    Repository(&'a str),
    /// A package: `arn:aws:coffer:::repository/package`.
    Package(&'a str, &'a str),
    /// A user, group or policy of the account that owns it: `arn:aws:iam::123456789012:user/anna`.
    Identity(&'a str),
}

/// A request, which policies allow or deny.
#[derive(Clone, Copy)]
pub struct Request<'a> {
    /// The action.
    pub action: ActionName,
    /// What it applies to.
    pub target: Target<'a>,
    /// Who asks, and everything else.
    pub context: Context<'a>,
}

/// What is known about a request besides the action and its target.
#[derive(Clone, Copy)]
pub struct Context<'a> {
    /// Who sent it.
    pub caller: Caller<'a>,
    /// The account that owns the target. Nobody may do anything to what has no owner.
    pub owner: Option<AccountRef<'a>>,
    /// Everything else that conditions may ask for.
    pub facts: &'a dyn Facts,
    /// The work that the decision may still take.
    pub budget: &'a Budget,
}

impl Context<'_> {
    /// Whether the target belongs to the caller's account.
    pub(super) fn is_own(&self) -> bool {
        let account = self.caller.account().map(|account| account.number);
        account.is_some() && account == self.owner.map(|owner| owner.number)
    }
}

/// The values of condition keys that do not follow from the caller and the owner of the target.
pub trait Facts {
    /// The value of a key. `tag` is the name of the tag for `s3:ExistingObjectTag/…` and
    /// `s3:RequestObjectTag/…`, to be compared without case, and empty for other keys.
    fn value(&self, key: Key, tag: &str) -> Value<'_>;

    /// The name of the federated user for whom the caller has obtained this session.
    fn federated_user(&self) -> Option<&str> {
        None
    }

    /// The path of the caller's user or role, if one is stored.
    fn caller_path(&self) -> Option<&str> {
        None
    }
}

/// The value that a request has for a condition key.
#[derive(Clone, Debug, PartialEq)]
pub enum Value<'a> {
    /// None.
    Absent,
    /// A text.
    Text(Cow<'a, str>),
    /// A number.
    Number(f64),
    /// A time, in seconds since 1970-01-01T00:00:00Z.
    Time(i64),
    /// An address.
    Address(IpAddr),
    /// Yes or no.
    Flag(bool),
    /// Several texts, of a key that can have several.
    List(Vec<&'a str>),
}

impl<'a> Value<'a> {
    /// A text, or no value.
    pub fn optional(text: Option<&'a str>) -> Self {
        text.map_or(Self::Absent, |text| Self::Text(Cow::Borrowed(text)))
    }

    /// The value as text, unless there is none or there are several.
    pub(super) fn text(&self) -> Option<Cow<'_, str>> {
        Some(match self {
            Self::Absent | Self::List(_) => return None,
            Self::Text(text) => Cow::Borrowed(text),
            Self::Number(number) => number.to_string().into(),
            Self::Time(seconds) => jiff::Timestamp::from_second(*seconds).ok()?.to_string().into(),
            Self::Address(address) => address.to_string().into(),
            Self::Flag(flag) => Cow::Borrowed(if *flag { "true" } else { "false" }),
        })
    }
}

impl Context<'_> {
    /// The value of a condition key. Finding it counts against the budget.
    pub(super) fn value(&self, key: Key, tag: &str) -> Value<'_> {
        /// For making a short text, and for comparing a name with those of all tags.
        const PLAIN_STEPS: usize = 8;
        const TAG_STEPS: usize = 100;
        if !self.budget.spend(if tag.is_empty() { PLAIN_STEPS } else { TAG_STEPS }) {
            return Value::Absent;
        }
        let value = self.of_federated_user(key).unwrap_or_else(|| self.look_up(key, tag));
        self.budget.spend(match &value {
            Value::Text(text) => text.len() / BYTES_PER_STEP,
            Value::List(items) => items.len(),
            _ => 0,
        });
        value
    }

    /// The values in which a federated user differs from the caller who obtained the session.
    fn of_federated_user(&self, key: Key) -> Option<Value<'_>> {
        let (name, number) = (self.facts.federated_user()?, self.caller.account()?.number);
        Some(match key {
            Key::Username => Value::Absent,
            Key::PrincipalType => Value::optional(Some("FederatedUser")),
            Key::UserId => Value::Text(format!("{number}:{name}").into()),
            Key::PrincipalArn => {
                Value::Text(format!("arn:aws:sts::{number}:federated-user/{name}").into())
            }
            _ => return None,
        })
    }

    fn look_up(&self, key: Key, tag: &str) -> Value<'_> {
        let number = |account: AccountRef<'_>| Value::Text(account.number.to_string().into());
        let path = || self.facts.caller_path().unwrap_or("/");
        match (key, self.caller) {
            (Key::Absent(_), _)
            | (Key::Username | Key::PrincipalArn | Key::PrincipalIsAwsService, Caller::Anonymous)
            | (Key::Username, Caller::Root(_) | Caller::Role { .. }) => Value::Absent,
            (Key::EpochTime, _) => match self.facts.value(Key::CurrentTime, "") {
                Value::Time(seconds) => Value::Text(seconds.to_string().into()),
                other => other,
            },
            (Key::ResourceAccount, _) => self.owner.map_or(Value::Absent, number),
            (Key::ViaAwsService | Key::PrincipalIsAwsService, _) => Value::Flag(false),
            (Key::PrincipalAccount | Key::UserId, Caller::Anonymous) => {
                Value::optional(Some(ANONYMOUS))
            }
            (
                Key::PrincipalAccount,
                Caller::Root(account) | Caller::User { account, .. } | Caller::Role { account, .. },
            )
            | (Key::UserId, Caller::Root(account)) => number(account),
            (Key::PrincipalType, Caller::Anonymous) => Value::optional(Some("Anonymous")),
            (Key::PrincipalType, Caller::Root(_)) => Value::optional(Some("Account")),
            (Key::PrincipalType, Caller::User { .. }) => Value::optional(Some("User")),
            (Key::UserId, Caller::User { id, .. }) => Value::optional(Some(id)),
            (Key::Username, Caller::User { name, .. }) => Value::optional(Some(name)),
            (Key::PrincipalArn, Caller::Root(account)) => {
                Value::Text(format!("arn:aws:iam::{}:root", account.number).into())
            }
            (Key::PrincipalArn, Caller::User { account, name, .. }) => {
                Value::Text(format!("arn:aws:iam::{}:user{}{name}", account.number, path()).into())
            }
            (Key::PrincipalType, Caller::Role { .. }) => Value::optional(Some("AssumedRole")),
            (Key::UserId, Caller::Role { id, session, .. }) => {
                Value::Text(format!("{id}:{session}").into())
            }
            (Key::PrincipalArn, Caller::Role { account, name, .. }) => {
                Value::Text(format!("arn:aws:iam::{}:role{}{name}", account.number, path()).into())
            }
            _ => self.facts.value(key, tag),
        }
    }
}
