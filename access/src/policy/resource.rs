//! What a statement applies to: resource names (ARNs) with wildcards and variables.
//!
//! ```text
//! arn:aws:s3:::bucket/key        arn:partition:service:region:account:name
//! arn:aws:coffer:::repository/package
//! ```
//! Names in S3 have neither region nor account, so everything before the name either matches all
//! buckets and objects or none: that is decided when a policy is compiled.

use super::error::Problem;
use super::glob::{MANY, ONE, Text, covers_below, glob, glob_within, may_match_below};
use super::names::{ActionSet, On};
use super::pattern::{Pattern, Syntax};
use super::request::{Context, Request, Target};

/// A part of a bucket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Area<'a> {
    /// The bucket and everything in it.
    Bucket(&'a str),
    /// The objects of a bucket whose keys begin with a prefix.
    Below(&'a str, &'a str),
    /// One object.
    Object(&'a str, &'a str),
}

impl<'a> Area<'a> {
    /// The name of what such actions apply to in this area, and whether it is only the beginning.
    pub(super) fn text(self, on: On) -> Option<(Text<'a>, bool)> {
        match (on, self) {
            (On::Bucket, Self::Bucket(bucket)) => Some((Text::plain(bucket), false)),
            (On::Object, Self::Bucket(bucket)) => Some((Text::object(bucket, ""), true)),
            (On::Object, Self::Below(bucket, prefix)) => Some((Text::object(bucket, prefix), true)),
            (On::Object, Self::Object(bucket, key)) => Some((Text::object(bucket, key), false)),
            _ => None,
        }
    }

    /// All actions that there are in this area, by what they apply to.
    pub(super) fn actions(self) -> impl Iterator<Item = (On, ActionSet)> {
        let all = [(On::Bucket, ActionSet::ON_BUCKETS), (On::Object, ActionSet::ON_OBJECTS)];
        all.into_iter().filter(move |(on, _)| self.text(*on).is_some())
    }
}

/// How many packages of a repository a question is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Extent {
    /// Possibly at least one.
    Any,
    /// Surely all, including those that do not exist yet.
    Every,
}

impl Extent {
    /// The extent that an exception must not have: one package spoils `Every`, and only all of them
    /// spoil `Any`.
    pub(super) fn opposite(self) -> Self {
        match self {
            Self::Any => Self::Every,
            Self::Every => Self::Any,
        }
    }
}

/// One entry of `Resource` or `NotResource`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Resource {
    /// Whether it can name buckets and objects.
    s3: bool,
    /// Whether it can name repositories and packages.
    packages: bool,
    /// Whether it can name users, groups and policies, and of which accounts.
    identities: Option<Vec<u8>>,
    /// The same for federated users, whose ARNs belong to STS.
    federated_users: Option<Vec<u8>>,
    pub(super) name: Pattern,
}

impl Resource {
    pub(super) fn parse(text: &str, variables: bool) -> Result<Self, Problem> {
        let syntax = Syntax { wildcards: true, variables };
        if text == "*" {
            let everything = Pattern::wildcards("*");
            let name = Pattern::parse(text, syntax)?;
            return Ok(Self {
                s3: true,
                packages: true,
                identities: Some(everything.clone()),
                federated_users: Some(everything),
                name,
            });
        }
        let parts: Vec<&str> = text.splitn(6, ':').collect();
        let ["arn", partition, service, region, account, name] = parts[..] else {
            let problem = format!("{text:?} is not a resource; write arn:aws:s3:::BUCKET/KEY or *");
            return Err(Problem::refused(problem));
        };
        if variables && text[..text.len() - name.len()].contains("${") {
            return Err(Problem::refused("a variable is only allowed in the last part of an ARN"));
        }
        let is = |part: &str, wanted: &str| glob(&Pattern::wildcards(part), Text::plain(wanted));
        let here = is(partition, "aws") && is(region, "");
        Ok(Self {
            s3: here && is(service, "s3") && is(account, ""),
            packages: here && is(service, "coffer") && is(account, ""),
            identities: (here && is(service, "iam")).then(|| Pattern::wildcards(account)),
            federated_users: (here && is(service, "sts")).then(|| Pattern::wildcards(account)),
            name: Pattern::parse(name, syntax)?,
        })
    }

    /// Whether it is `*`, or at least names all buckets and objects.
    pub(super) fn is_everything(&self, but_identities: bool) -> bool {
        self.s3 && (but_identities || self.identities.is_some()) && self.name.is_everything()
    }

    /// Whether it can name the server, which requests call `*` among the account's identities.
    pub(super) fn may_name_server(&self) -> bool {
        self.identities.is_some() && glob(&self.name.widest(), Text::plain("*"))
    }

    /// Whether it can name a bucket, or an object. Only the name of an object has a slash.
    pub(super) fn may_name(&self, on: On) -> bool {
        let name = self.name.widest();
        self.s3
            && match on {
                On::Bucket => !name.contains(&b'/'),
                On::Object => name.iter().any(|byte| [b'/', MANY, ONE].contains(byte)),
                On::Other => true,
            }
    }

    /// Whether it names what the request applies to.
    pub(super) fn matches(&self, request: &Request<'_>) -> bool {
        let text = match request.target {
            // Listing buckets applies to all of them; naming some of them is not enough.
            Target::Buckets => Text::plain("*"),
            Target::Bucket(bucket) => Text::plain(bucket),
            Target::Object(bucket, key) => Text::object(bucket, key),
            Target::Repository(name) => {
                return self.packages && self.name.matches(Text::plain(name), &request.context);
            }
            Target::Package(repository, name) => {
                let text = Text::object(repository, name);
                return self.packages && self.name.matches(text, &request.context);
            }
            Target::Identity(name) => {
                let is_federated = name.starts_with("federated-user/");
                let accounts = if is_federated { &self.federated_users } else { &self.identities };
                let Some(accounts) = accounts else { return false };
                let owner =
                    request.context.owner.map(|owner| owner.number.to_string()).unwrap_or_default();
                return glob_within(accounts, Text::plain(&owner), request.context.budget)
                    && self.name.matches(Text::plain(name), &request.context);
            }
        };
        self.s3 && self.name.matches(text, &request.context)
    }

    /// Whether it may name something in this area that actions on buckets, or on objects, apply to.
    pub(super) fn touches(&self, area: Area<'_>, on: On, context: &Context<'_>) -> bool {
        let Some((pattern, _)) = self.name.filled_early(context).filter(|_| self.s3) else {
            return false;
        };
        match area.text(on) {
            None => false,
            Some((text, true)) => may_match_below(&pattern, text),
            Some((text, false)) => glob_within(&pattern, text, context.budget),
        }
    }

    /// Whether it surely names everything there.
    pub(super) fn covers(&self, area: Area<'_>, on: On, context: &Context<'_>) -> bool {
        let Some((pattern, false)) = self.name.filled_early(context).filter(|_| self.s3) else {
            return false;
        };
        match area.text(on) {
            None => true,
            Some((text, true)) => covers_below(&pattern, text, context.budget),
            Some((text, false)) => glob_within(&pattern, text, context.budget),
        }
    }

    /// The folder of this bucket that it begins with: `home/anna/` for `photos/home/${aws:username}/*`.
    pub(super) fn folder(&self, bucket: &str, context: &Context<'_>) -> Option<String> {
        let fixed = self.name.fixed_start(context).filter(|_| self.s3)?;
        let key = fixed.strip_prefix(bucket)?.strip_prefix('/')?;
        Some(key[..=key.rfind('/')?].to_owned())
    }

    /// Whether it can name this bucket or something in it.
    pub(super) fn can_be_in(&self, bucket: &str) -> bool {
        let widest = self.name.widest();
        self.s3
            && (may_match_below(&widest, Text::object(bucket, ""))
                || glob(&widest, Text::plain(bucket)))
    }

    /// Whether it names any or every package of a repository.
    pub(super) fn names_packages(
        &self,
        repository: &str,
        extent: Extent,
        context: &Context<'_>,
    ) -> bool {
        let Some(pattern) = self.name.filled(context).filter(|_| self.packages) else {
            return false;
        };
        let start = Text::object(repository, "");
        match extent {
            Extent::Any => may_match_below(&pattern, start),
            Extent::Every => covers_below(&pattern, start, context.budget),
        }
    }
}
