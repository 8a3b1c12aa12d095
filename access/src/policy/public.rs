//! Whether a bucket policy makes the bucket public, by the rule that S3 has for
//! `GetBucketPolicyStatus` and for blocking public access.

use std::net::IpAddr;

use coffer_types::Network;

use super::Policy;
use super::condition::{Condition, Test, Values};
use super::effect::Effect;
use super::glob::{Text, glob};
use super::names::Key;
use super::pattern::Pattern;
use super::request::{ANONYMOUS, Request};
use super::statement::Statement;

impl Policy {
    /// Whether it allows anything to everybody. It does unless each of its statements that allow
    /// something names principals, or has a condition that only a known group fulfils: fixed
    /// networks, accounts, users or the like, without wildcards and variables.
    ///
    /// See "The meaning of public" in AWS's page on blocking public access.
    pub fn is_public(&self) -> bool {
        self.statements().iter().any(Statement::is_public)
    }

    /// Whether it allows a request, if its sender chooses the right headers and transport.
    pub(crate) fn may_admit(&self, request: &Request<'_>) -> bool {
        let has = |effect: Effect| {
            self.statements().iter().any(|it| it.effect() == effect && it.applies_at_best(request))
        };
        has(Effect::Allow) && !has(Effect::Deny)
    }
}

/// More networks than these could be all there are.
const NETWORKS_MAX: usize = 64;

/// Keys that no request to this store has, but that S3 accepts as naming a group.
const GROUPS: [&str; 8] = [
    "aws:PrincipalOrgID",
    "aws:SourceAccount",
    "aws:SourceArn",
    "aws:SourceOwner",
    "aws:SourceVpc",
    "aws:SourceVpce",
    "s3:DataAccessPointAccount",
    "s3:DataAccessPointArn",
];

impl Condition {
    /// Whether it is about something that every client chooses, or about a network that is too wide
    /// to keep the public out.
    pub(super) fn is_up_to_client(&self) -> bool {
        if let (Key::SourceIp, Test::Address(networks)) = (self.key, &self.test) {
            return !networks.iter().all(|network| is_narrow(*network));
        }
        matches!(self.key, Key::Referer | Key::UserAgent | Key::SecureTransport | Key::TlsVersion)
    }

    /// Whether only a known group fulfils it.
    pub(super) fn names_a_known_group(&self) -> bool {
        let names_groups = match self.key {
            // Requests without a signature have a value, too.
            Key::UserId | Key::PrincipalAccount => !self.may_be(ANONYMOUS),
            Key::SourceIp | Key::PrincipalArn => true,
            Key::Absent(name) => GROUPS.contains(&name),
            _ => false,
        };
        // It also holds for requests without a value, or for everybody but some.
        let holds_for_others = self.negated || self.if_exists || self.values == Values::All;
        names_groups && !holds_for_others && self.has_fixed_values()
    }

    fn may_be(&self, value: &str) -> bool {
        match &self.test {
            Test::Text(wanted) | Test::TextInAnyCase(wanted) => wanted
                .iter()
                .any(|pattern| glob(&pattern.widest().to_ascii_lowercase(), Text::plain(value))),
            _ => true,
        }
    }

    fn has_fixed_values(&self) -> bool {
        match &self.test {
            Test::Text(wanted) | Test::TextInAnyCase(wanted) => {
                self.key != Key::SourceIp && wanted.iter().all(Pattern::is_fixed)
            }
            Test::Address(networks) => {
                networks.len() <= NETWORKS_MAX && networks.iter().all(|network| is_narrow(*network))
            }
            // Access points may have any name if their account is fixed.
            Test::Arn(wanted) if self.key == Key::Absent("s3:DataAccessPointArn") => {
                wanted.iter().all(|parts| parts.get(4).is_some_and(Pattern::is_fixed))
            }
            Test::Arn(wanted) => {
                wanted.iter().all(|parts| !parts.is_empty() && parts.iter().all(Pattern::is_fixed))
            }
            _ => false,
        }
    }
}

/// Whether a network is private, or at most as large as S3 accepts.
fn is_narrow(network: Network) -> bool {
    match network.address() {
        IpAddr::V4(_) => network.bits() >= 8,
        IpAddr::V6(_) => network.bits() >= 32,
    }
}
