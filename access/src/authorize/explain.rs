//! Why somebody may do something, or not.

use std::collections::BTreeSet;

use coffer_storage_engine::bucket::BucketRef;

use super::decision::Decision;
use super::facts::Facts;
use super::{Authorized, Headers, Principal};
use crate::action::{self, Action};
use crate::client::Sent;
use crate::directory::Access;
use crate::grant::Grant;
use crate::identity::PeopleOf;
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
        let creates_object = (action == action::PutObject.name()).then_some(true);
        let mut details = Details { creates_object, ..Details::default() };
        // For a listing, what follows the bucket is the prefix.
        let resource = match resource {
            Resource::Object(bucket, prefix, _) if action.starts_with("s3:ListBucket") => {
                details.prefix = Some(prefix.as_str());
                Resource::Bucket(bucket)
            }
            other => other,
        };
        let facts = || Facts { sent, headers, details, version: None };
        let allowed = if action == action::CreateShare.name() {
            let transfers = [action::GetObject.name(), action::PutObject.name()];
            self.check_sharing(principal, (sent, headers), resource).is_ok()
                && transfers.iter().any(|it| self.decide(principal, it, resource, facts()).is_ok())
        } else {
            self.decide(principal, action, resource, facts()).is_ok()
        };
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

    /// The folders that the principal's policies name and allow listing, without duplicates.
    pub fn listable_folders(
        &self,
        principal: &Principal,
        (sent, headers): (&Sent, &dyn Headers),
        bucket: &BucketRef,
    ) -> Vec<String> {
        let (directory, resource) = (self.glance(), Resource::Bucket(bucket));
        let decision = Decision::new(&directory, principal, resource, directory.rules_of(resource));
        let facts = Facts { sent, headers, details: Details::default(), version: None };
        let mut folders = decision.folders(bucket.name().as_str(), &facts);
        folders.retain(|folder| {
            let details =
                Details { prefix: Some(folder), delimiter: Some("/"), ..Details::default() };
            let facts = Facts { sent, headers, details, version: None };
            let verdict = decision.verdict(action::ListBucket.name(), resource, facts);
            matches!(verdict, Some(Verdict::Allowed(_)))
        });
        folders
    }

    /// The actions that are worth offering on a bucket, or on its objects under a prefix.
    pub fn possible_actions(
        &self,
        principal: &Principal,
        (sent, headers): (&Sent, &dyn Headers),
        bucket: &BucketRef,
        prefix: &str,
    ) -> Vec<&'static str> {
        let resource = Resource::Bucket(bucket);
        let can_share = self.check_sharing(principal, (sent, headers), resource).is_ok();
        let directory = self.glance();
        let decision = Decision::new(&directory, principal, resource, directory.rules_of(resource));
        let facts = Facts { sent, headers, details: Details::default(), version: None };
        let actions = decision.possible_actions(bucket.name().as_str(), prefix, &facts);
        let mut names: Vec<_> = actions.into_iter().map(ActionName::as_str).collect();
        let transfers = [action::GetObject.name(), action::PutObject.name()];
        if can_share && transfers.iter().any(|transfer| names.contains(transfer)) {
            names.push(action::CreateShare.name());
        }
        names
    }

    /// Whom the policy of one of the account's buckets lets read anything, under any condition.
    pub fn named_readers(
        &self,
        tries: &Authorized<action::SimulatePrincipalPolicy, PeopleOf>,
        bucket: &BucketRef,
    ) -> BTreeSet<String> {
        let own = bucket.id().filter(|_| bucket.owner() == Some(tries.input().0));
        own.map(|id| self.rules_of(id).readers()).unwrap_or_default()
    }

    /// Whether somebody could be allowed an action on anything at all, so that it is worth offering.
    pub fn could(&self, principal: &Principal, action: &str) -> bool {
        if action == action::CreateShare.name() {
            return self.could_share(principal);
        }
        let only_root = [
            action::GetOverview.name(),
            action::ListMetrics.name(),
            action::ListSettings.name(),
            action::AddDrive.name(),
            action::DrainDrive.name(),
            action::CancelDrain.name(),
            action::SetPace.name(),
            action::BeginScrub.name(),
            action::CancelScrub.name(),
            action::ListBackups.name(),
            action::CreateBackup.name(),
            action::VerifyBackups.name(),
            action::RestoreBucket.name(),
            action::CancelBackupJob.name(),
            action::SetBackupRemote.name(),
        ]
        .contains(&action);
        if only_root && !principal.account().is_some_and(|account| account.root) {
            return false;
        }
        let Some(action) = ActionName::find(action) else { return false };
        let directory = self.glance();
        let decision = Decision::new(&directory, principal, Resource::Service, None);
        let mut buckets = directory.rules.values().filter_map(|rules| rules.policy.as_ref());
        decision.lets(action)
            && (decision.offers(action)
                || super::own_keys::is_offered(principal, action.as_str())
                || buckets.any(|policy| policy.compiled.may_allow(action)))
    }
}
