//! Users manage their own access keys and console sessions without a policy that allows it.
//!
//! This only replaces a missing `Allow` in the user's policies. An explicit `Deny` still wins, and a
//! key with a policy of its own gets nothing that this policy does not allow. It does not cover
//! lifting the limits of a key: `people::key` asks [`Access::require_allow`] for that.

use super::decision::Decision;
use super::facts::Facts;
use super::{Authorized, Denied, Headers};
use crate::action::{self, Action};
use crate::directory::{Access, Directory};
use crate::model::client::Sent;
use crate::model::principal::Principal;
use crate::model::resource::{Details, Identity, Resource, Subject};
use crate::policy::Verdict;

impl Access {
    /// Fails unless policies allow the sender of `request` this action on access keys, without the
    /// implicit permission. A failure is counted for the audit.
    pub fn require_allow<A: Action, T>(
        &self,
        request: &Authorized<A, T>,
        action: impl Action,
        resource: Resource<'_>,
    ) -> Result<(), Denied> {
        let (principal, sent, headers) = (request.principal(), request.sent(), request.headers());
        if self.has_allow(principal, (sent, headers), action, resource) {
            return Ok(());
        }
        self.count_refusal(principal, sent, action.name(), resource, Denied::NotAllowed);
        Err(Denied::NotAllowed)
    }

    /// Like [`Self::require_allow`], but nothing is counted.
    pub fn has_allow(
        &self,
        principal: &Principal,
        from: (&Sent, &dyn Headers),
        action: impl Action,
        resource: Resource<'_>,
    ) -> bool {
        self.policies_allow(principal, from, action.name(), resource)
    }

    /// Whether anyone could have got this proof: a user for their own credentials without an Allow,
    /// or a visitor who registers or has a mailed code.
    pub fn is_self_service<A: Action, T: Subject>(&self, proof: &Authorized<A, T>) -> bool {
        let (principal, resource) = (proof.principal(), proof.input().resource());
        let Resource::Identity(_, Identity::User(owner)) = resource else { return false };
        let from = (proof.sent(), proof.headers());
        matches!(principal, Principal::Anonymous)
            || (self.glance().name_of(principal).as_ref() == Some(owner)
                && !self.policies_allow(principal, from, proof.action().name(), resource))
    }

    fn policies_allow(
        &self,
        principal: &Principal,
        (sent, headers): (&Sent, &dyn Headers),
        action: &str,
        resource: Resource<'_>,
    ) -> bool {
        let directory = self.snapshot();
        let facts = Facts::new(sent, headers, Details::default());
        let decision = Decision::new(&directory, principal, resource, None);
        let verdict = decision.verdict(action, resource, &facts);
        principal.is_account() || matches!(verdict, Some(Verdict::Allowed(_)))
    }
}

/// Whether this is an action on the access keys or sessions of the caller's own user.
pub(super) fn is_own(
    directory: &Directory,
    principal: &Principal,
    action: &str,
    resource: Resource<'_>,
) -> bool {
    let Resource::Identity(_, Identity::User(owner)) = resource else { return false };
    is_key_action(action) && directory.name_of(principal).as_ref() == Some(owner)
}

/// Whether the caller is a user or a user's key, and the action is one on access keys or sessions.
pub(super) fn is_offered(principal: &Principal, action: &str) -> bool {
    principal.user_id().is_some() && is_key_action(action)
}

fn is_key_action(action: &str) -> bool {
    [
        action::ListAccessKeys.name(),
        action::CreateAccessKey.name(),
        action::UpdateAccessKey.name(),
        action::DeleteAccessKey.name(),
        action::ListSessions.name(),
        action::RevokeSession.name(),
    ]
    .contains(&action)
}
