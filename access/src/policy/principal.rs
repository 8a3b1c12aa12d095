//! Whom a statement of a bucket policy is about.

use std::fmt;

use coffer_types::AccountId;

use super::effect::Effect;
use super::error::{PolicyError, Problem};
use super::json::Node;
use super::request::{AccountNumber, Caller, Context};
use super::warning::Warnings;

/// Somebody whom a bucket policy names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Principal {
    /// Everybody, also without a signature.
    Everybody,
    /// An account, by its number.
    Account(AccountNumber),
    /// An account, by its canonical id.
    Canonical([u8; 32]),
    /// A user of an account.
    User(AccountNumber, Box<str>),
    /// All sessions of a role of an account.
    Role(AccountNumber, Box<str>),
    /// The sessions of a role that have one name.
    RoleSession {
        /// The account.
        number: AccountNumber,
        /// The name of the role.
        role: Box<str>,
        /// The name of the session.
        session: Box<str>,
    },
    /// The sessions from `GetFederationToken` that have one name.
    FederatedUser(AccountNumber, Box<str>),
    /// A service of AWS. It never sends requests to this store.
    Foreign(Box<str>),
    /// The web identities of an issuer. They can only assume roles.
    Federated(Box<str>),
}

/// A caller whom a statement names, as a principal or in a condition.
pub(crate) enum Reference {
    Principal(Principal),
    /// A user of any account.
    UserName(String),
}

impl Principal {
    /// Parses an entry of `"AWS"`.
    pub(super) fn parse(text: &str) -> Result<Self, Problem> {
        if text == "*" {
            return Ok(Self::Everybody);
        }
        if let Some(number) = AccountNumber::parse(text) {
            return Ok(Self::Account(number));
        }
        if let Some(id) = canonical(text) {
            return Ok(Self::Canonical(id));
        }
        arn(text).ok_or_else(|| {
            Problem::refused(format!(
                "{text:?} is not a principal; write 12 digits, a canonical id, \
                 arn:aws:iam::123456789012:root, arn:aws:iam::123456789012:user/NAME, or * for all"
            ))
        })
    }

    /// Whether it is `other`, or a session of that role.
    pub(crate) fn refers_to(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::RoleSession { number, role, .. }, Self::Role(account, name)) => {
                number == account && role == name
            }
            _ => self == other,
        }
    }

    /// Whether a caller may be both; false only if that surely cannot be.
    pub(super) fn may_overlap(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Account(_), Self::Account(_))
            | (Self::User(..) | Self::Role(..), Self::User(..) | Self::Role(..))
            | (Self::Federated(_), _)
            | (_, Self::Federated(_)) => self == other,
            _ => true,
        }
    }

    /// The name of the issuer, if it is one.
    pub(crate) fn issuer(&self) -> Option<&str> {
        let Self::Federated(arn) = self else { return None };
        arn.split_once(":oidc-provider/").map(|(_, issuer)| issuer)
    }

    /// Whether it is an issuer, and this condition key names one of its claims.
    pub(super) fn has_claim(&self, key: &str) -> bool {
        let claim = self.issuer().and_then(|issuer| key.strip_prefix(issuer)?.strip_prefix(':'));
        claim.is_some_and(|claim| !claim.is_empty())
    }

    fn is_account(&self) -> bool {
        matches!(self, Self::Account(_) | Self::Canonical(_))
    }

    /// Whether this is who sent the request, for a statement with this effect.
    fn is(&self, context: &Context<'_>, effect: Effect) -> bool {
        let Some(caller) = context.caller.account() else { return *self == Self::Everybody };
        match self {
            Self::Everybody => true,
            Self::Account(number) => {
                *number == caller.number && !leaves_it_to_the_account(context, effect)
            }
            Self::Canonical(id) => {
                id == caller.canonical && !leaves_it_to_the_account(context, effect)
            }
            Self::User(number, user) => {
                let is_user =
                    matches!(context.caller, Caller::User { name, .. } if *name == **user);
                is_user && *number == caller.number
            }
            Self::Role(number, role) => {
                *number == caller.number
                    && matches!(context.caller, Caller::Role { name, .. } if *name == **role)
            }
            Self::RoleSession { number, role, session: named } => {
                *number == caller.number
                    && matches!(context.caller, Caller::Role { name, session, .. }
                        if *name == **role && *session == **named)
            }
            Self::FederatedUser(number, name) => {
                *number == caller.number && context.facts.federated_user() == Some(&**name)
            }
            Self::Foreign(_) | Self::Federated(_) => false,
        }
    }
}

impl fmt::Display for Principal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Everybody => f.write_str("*"),
            Self::Account(number) => number.fmt(f),
            Self::Canonical(id) => AccountId::from_bytes(*id).fmt(f),
            Self::User(number, name) => write!(f, "{number}/{name}"),
            Self::Role(number, name) => write!(f, "arn:aws:iam::{number}:role/{name}"),
            Self::RoleSession { number, role, session } => {
                write!(f, "arn:aws:sts::{number}:assumed-role/{role}/{session}")
            }
            Self::FederatedUser(number, name) => {
                write!(f, "arn:aws:sts::{number}:federated-user/{name}")
            }
            Self::Foreign(name) | Self::Federated(name) => f.write_str(name),
        }
    }
}

/// Allowing an account means that the account decides which of its users may. Its own policies do
/// that; for a bucket of the same account, the statement adds nothing to them.
fn leaves_it_to_the_account(context: &Context<'_>, effect: Effect) -> bool {
    effect == Effect::Allow && context.caller.has_policies() && context.is_own()
}

/// Canonical ids are 64 hexadecimal digits; here the case does not matter.
fn canonical(text: &str) -> Option<[u8; 32]> {
    let id: AccountId = text.to_ascii_lowercase().parse().ok()?;
    Some(*id.as_bytes())
}

fn arn(text: &str) -> Option<Principal> {
    let parts: Vec<&str> = text.splitn(6, ':').collect();
    let ["arn", partition, service, "", number, name] = parts[..] else { return None };
    let number = AccountNumber::parse(number)?;
    if partition.is_empty() || name.contains(['*', '?']) {
        return None;
    }
    // Names are unique without their path, and a statement has to keep applying when that changes.
    let last = name.rsplit('/').next().unwrap_or_default();
    match (service, name.split_once('/')) {
        ("iam", None) if name == "root" => Some(Principal::Account(number)),
        ("iam", Some(("user", user))) if !user.is_empty() => {
            Some(Principal::User(number, last.into()))
        }
        ("iam", Some(("role", _))) => Some(Principal::Role(number, last.into())),
        ("sts", Some(("assumed-role", rest))) => {
            let (role, session) = rest.split_once('/').unwrap_or((rest, ""));
            Some(Principal::RoleSession { number, role: role.into(), session: session.into() })
        }
        ("sts", Some(("federated-user", user))) => {
            Some(Principal::FederatedUser(number, user.into()))
        }
        _ => None,
    }
}

/// The principals of a statement.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Principals {
    pub(super) named: Vec<Principal>,
    /// `NotPrincipal`: everybody but those.
    pub(super) except: bool,
}

impl Principals {
    pub(super) fn parse(node: Node<'_>, except: bool) -> Result<Self, PolicyError> {
        if let Ok(text) = node.string() {
            if text == "*" {
                return Ok(Self { named: vec![Principal::Everybody], except });
            }
            let advice =
                "write \"*\" for everyone, or an object such as {\"AWS\": \"123456789012\"}";
            return Err(node.error(Problem::refused(advice)));
        }
        let mut named = Vec::new();
        for field in node.fields()? {
            for item in field.value.items()? {
                let text = item.string()?;
                let principal = match field.name.as_str() {
                    "AWS" => Principal::parse(&text),
                    "CanonicalUser" => {
                        canonical(&text).map(Principal::Canonical).ok_or_else(|| {
                            Problem::refused("a canonical id has 64 hexadecimal digits")
                        })
                    }
                    "Service" => Ok(Principal::Foreign(text.into())),
                    "Federated" => Ok(Principal::Federated(text.into())),
                    other => {
                        let known = ["AWS", "CanonicalUser", "Service", "Federated"];
                        let problem = Problem::unknown("kind of principal", other, known);
                        return Err(field.key.error(problem));
                    }
                };
                named.push(principal.map_err(|problem| item.error(problem))?);
            }
        }
        if named.is_empty() {
            return Err(node.error(Problem::refused("the principal is empty")));
        }
        Ok(Self { named, except })
    }

    pub(super) fn include(&self, context: &Context<'_>, effect: Effect) -> bool {
        if !self.except {
            return self.named.iter().any(|principal| principal.is(context, effect));
        }
        // AWS checks the account and the user separately, so a user escapes a Deny only by name. An
        // account that is excluded from an Allow takes its users with it.
        let by_name_only = effect == Effect::Deny && context.caller.has_policies();
        !self.named.iter().any(|principal| {
            !(by_name_only && principal.is_account()) && principal.is(context, Effect::Deny)
        })
    }

    /// Warns about a Deny whose `NotPrincipal` names only accounts, which looks as if it exempted
    /// their users.
    pub(super) fn warn(&self, node: Node<'_>, effect: Effect, warnings: &mut Warnings) {
        if self.except && effect == Effect::Deny && self.named.iter().all(Principal::is_account) {
            let message = "an account in NotPrincipal exempts only the account's own keys, not its \
                           users: name each user who should be exempt";
            warnings.add(node, message.to_owned());
        }
    }
}
