//! Why somebody may do something, or not.

use super::decision::{Decision, Facts};
use super::{Headers, Principal};
use crate::action::{self, Action};
use crate::client::Sent;
use crate::directory::Access;
use crate::grant::Grant;
use crate::policy::{ActionName, Reason, Side, Statement, Verdict};
use crate::resource::{Details, Resource};

/// Whether something is allowed, and which statement says so.
#[derive(Clone, Debug)]
pub struct Explanation {
    /// Whether it is allowed.
    pub allowed: bool,
    /// The statement that decided. Without one, nothing allows it, or an account does it with what
    /// it owns.
    pub decided: Option<Decided>,
}

/// A statement that decided.
#[derive(Clone, Debug)]
pub struct Decided {
    /// Where its policy is.
    pub place: Place,
    /// The statement.
    pub statement: Statement,
}

/// Where a policy is.
#[derive(Clone, Debug)]
pub enum Place {
    /// It is attached to the user or a group.
    Grant(Grant),
    /// It limits the access key.
    AccessKey,
    /// It is that of the bucket.
    Bucket,
}

impl Access {
    /// Whether somebody may do something, and why. `action` is its name in policies.
    pub fn explain(
        &self,
        principal: &Principal,
        (sent, headers): (&Sent, &dyn Headers),
        action: &str,
        resource: Resource<'_>,
    ) -> Explanation {
        let facts = || Facts { sent, headers, details: Details::default(), version: None };
        let allowed = self.decide(principal, action, resource, facts()).is_ok();
        let directory = self.glance();
        let rules = directory.rules_of(resource);
        let decision = Decision::new(&directory, principal, resource, rules);
        let reason = match decision.verdict(action, resource, facts()) {
            Some(Verdict::Allowed(reason)) if allowed => reason,
            Some(Verdict::Denied(reason)) if !allowed => Some(reason),
            _ => None,
        };
        let decided = reason.map(|Reason { side, statement }| {
            let place = match side {
                Side::Identity(at) => Place::Grant(decision.grant(at).clone()),
                Side::Key => Place::AccessKey,
                Side::Bucket => Place::Bucket,
            };
            Decided { place, statement: statement.clone() }
        });
        Explanation { allowed, decided }
    }

    /// Whether somebody could be allowed an action on anything at all, so that it is worth offering.
    pub fn could(&self, principal: &Principal, action: &str) -> bool {
        let only_root =
            [action::GetOverview.name(), action::ListMetrics.name(), action::ListSettings.name()]
                .contains(&action);
        if only_root && !principal.account().is_some_and(|account| account.root) {
            return false;
        }
        let Some(action) = ActionName::find(action) else { return false };
        let directory = self.glance();
        let decision = Decision::new(&directory, principal, Resource::Service, None);
        let mut buckets = directory.rules.values().filter_map(|rules| rules.policy.as_ref());
        decision.lets(action)
            && (decision.offers(action) || buckets.any(|policy| policy.compiled.may_allow(action)))
    }
}
