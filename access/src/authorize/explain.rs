//! Why somebody may do something, or not.

use std::collections::BTreeSet;

use coffer_storage_engine::bucket::BucketRef;
use coffer_types::{AccountId, ObjectKey};

use super::decision::{Decision, FOLDERS_MAX};
use super::facts::Facts;
use super::stored::Stored;
use super::{Authorized, Headers, Principal};
use crate::acl::{Grantee, Permission};
use crate::action::{self, Action};
use crate::directory::Access;
use crate::model::client::Sent;
use crate::model::denial::{Decided, Place};
use crate::model::identity::IamOf;
use crate::model::resource::{Details, Resource};
use crate::model::rules::BucketRules;
use crate::policy::{self, ActionName, Reason, Side, Verdict};

/// Whether something is allowed, and which statement says so.
#[derive(Clone, Debug)]
pub struct Explanation {
    /// Whether it is allowed.
    pub allowed: bool,
    /// The statement that decided. Without one, nothing allows it, or an account does it with what
    /// it owns.
    pub decided: Option<Decided>,
    /// Whether an access control list or the ownership of the object allows it, and no statement.
    pub by_acl: bool,
}

fn decided(decision: &Decision<'_>, Reason { side, statement }: Reason<'_>) -> Decided {
    let place = match side {
        Side::Identity(at) => Place::Grant(decision.grant(at).clone()),
        Side::Key => Place::AccessKey,
        Side::Bucket => Place::Bucket,
    };
    Decided { place, statement: statement.clone() }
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
        let stored = Stored::new(self.lookup(), resource);
        let facts = Facts { stored: Some(&stored), ..Facts::new(sent, headers, details) };
        let allowed = if action == action::CreateShare.name() {
            let transfers = [action::GetObject.name(), action::PutObject.name()];
            self.check_sharing(principal, (sent, headers), resource).is_ok()
                && transfers.iter().any(|it| self.decide(principal, it, resource, &facts).is_ok())
        } else {
            self.decide(principal, action, resource, &facts).is_ok()
        };
        let directory = self.glance();
        let rules = directory.rules_of(resource);
        let decision = Decision::new(&directory, principal, resource, rules);
        let verdict = decision.verdict(action, resource, &facts);
        let is_owner = principal.account().map(|account| account.id) == resource.owner();
        let by_acl = allowed
            && verdict == Some(Verdict::Allowed(None))
            && rules.is_some_and(BucketRules::has_acls)
            && !(is_owner && principal.user().is_none());
        let reason = match verdict {
            Some(Verdict::Allowed(reason)) if allowed => reason,
            Some(Verdict::Denied(reason)) if !allowed => Some(reason),
            _ => None,
        };
        Explanation { allowed, decided: reason.map(|reason| decided(&decision, reason)), by_acl }
    }

    /// The `Deny` statement that applies to a request, if one does.
    #[cold]
    pub(super) fn denying_statement(
        &self,
        principal: &Principal,
        action: &str,
        resource: Resource<'_>,
        facts: &Facts<'_>,
    ) -> Option<Decided> {
        let directory = self.glance();
        let decision = Decision::new(&directory, principal, resource, directory.rules_of(resource));
        match decision.verdict(action, resource, facts)? {
            Verdict::Denied(reason) => Some(decided(&decision, reason)),
            _ => None,
        }
    }

    /// Whether a bucket of the principal's account belongs in the principal's list of buckets: they
    /// may do something in it, and not only because everybody may. Within one account, an access
    /// control list adds nothing but public grants, so it never counts.
    pub(crate) fn is_bucket_of(
        &self,
        principal: &Principal,
        from: (&Sent, &dyn Headers),
        bucket: &BucketRef,
    ) -> bool {
        let resource = Resource::Bucket(bucket);
        if self.admit(principal, from, resource).is_err() {
            return false;
        }
        let directory = self.glance();
        let Some(rules) = directory.rules_of(resource) else { return true };
        let facts = Facts::new(from.0, from.1, Details::default());
        Decision::new(&directory, principal, resource, Some(rules))
            .has_share_in(bucket.name().as_str(), &facts)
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
        let facts = Facts::new(sent, headers, Details::default());
        let mut folders = decision.folders(bucket.name().as_str(), &facts);
        let budget = decision.budget_for_series();
        let is_listable = |folder: &String| {
            let details =
                Details { prefix: Some(folder), delimiter: Some("/"), ..Details::default() };
            let facts = Facts { budget: Some(&budget), ..Facts::new(sent, headers, details) };
            let verdict = decision.verdict(action::ListBucket.name(), resource, &facts);
            matches!(verdict, Some(Verdict::Allowed(_)))
        };
        folders.retain(is_listable);
        // A folder may be named only by a condition. Those above another folder merely lead to it.
        let mut prefixes = decision.prefixes(&facts);
        prefixes.retain(|prefix| prefix.ends_with('/'));
        prefixes.truncate(FOLDERS_MAX);
        prefixes.sort_by_key(|prefix| std::cmp::Reverse(prefix.len()));
        for prefix in prefixes {
            let is_related = |it: &String| it.starts_with(&prefix) || prefix.starts_with(it);
            if !folders.iter().any(is_related) && is_listable(&prefix) {
                folders.push(prefix);
            }
        }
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
        let facts = Facts::new(sent, headers, Details::default());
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
        tries: &Authorized<action::SimulatePrincipalPolicy, IamOf>,
        bucket: &BucketRef,
    ) -> BTreeSet<String> {
        let own = bucket.id().filter(|_| bucket.owner() == Some(tries.input().0));
        own.map(|id| self.rules_of(id).readers()).unwrap_or_default()
    }

    /// The numbers of the other accounts that can read an object through its access control list.
    pub fn acl_readers(
        &self,
        tries: &Authorized<action::SimulatePrincipalPolicy, IamOf>,
        bucket: &BucketRef,
        key: &ObjectKey,
    ) -> BTreeSet<String> {
        let own = tries.input().0;
        let stored = Stored::new(self.lookup(), Resource::Object(bucket, key, None));
        let Some(found) = stored.version().get().filter(|_| bucket.owner() == Some(own)) else {
            return BTreeSet::new();
        };
        let acl = self.effective_access(bucket, &found.attributes).acl;
        let directory = self.glance();
        let rules = directory.rules_of(Resource::Bucket(bucket));
        let is_open = rules.is_some_and(BucketRules::honors_public_acls)
            && acl.holders(Permission::Read).any(Grantee::is_public);
        let reads = |id: AccountId| {
            is_open
                || id == acl.owner
                || acl.holders(Permission::Read).any(|it| it == Grantee::Account(id))
        };
        let others = directory.accounts.values().filter(|it| it.id != own && reads(it.id));
        others.map(|account| account.number().to_string()).collect()
    }

    /// Whether somebody could be allowed an action on anything at all, so that it is worth offering.
    pub fn could(&self, principal: &Principal, action: &str) -> bool {
        if super::roles::confine(principal, action).is_err() {
            return false;
        }
        if action == action::CreateShare.name() {
            return self.could_share(principal);
        }
        let only_root = [
            action::GetOverview.name(),
            action::ListMetrics.name(),
            action::ListLimits.name(),
            action::SetBucketQuota.name(),
            action::SetRateLimit.name(),
            action::ListAuditFiles.name(),
            action::SetBucketAudit.name(),
            action::ListSettings.name(),
            action::AddDrive.name(),
            action::DrainDrive.name(),
            action::CancelDrain.name(),
            action::DrainNode.name(),
            action::CancelNodeDrain.name(),
            action::RemoveNode.name(),
            action::ReadmitNode.name(),
            action::SetParity.name(),
            action::ListUnreadableObjects.name(),
            action::TraceRequests.name(),
            action::RunDiagnostics.name(),
            action::ConfigureAlerts.name(),
            action::SilenceAlerts.name(),
            action::SetPace.name(),
            action::BeginScrub.name(),
            action::CancelScrub.name(),
            action::ListBackups.name(),
            action::CreateBackup.name(),
            action::VerifyBackups.name(),
            action::RestoreBucket.name(),
            action::CancelBackupJob.name(),
            action::SetBackupRemote.name(),
            action::ApproveUpstream.name(),
            action::CreateTarget.name(),
            action::DeleteTarget.name(),
            action::ImportBuckets.name(),
            action::ListTargets.name(),
            action::ListTiers.name(),
            action::ManageTiers.name(),
            action::UpdateTarget.name(),
            action::UseTarget.name(),
            action::ListSigningKeys.name(),
            action::RotateSigningKey.name(),
            action::GetStoreKeyStatus.name(),
            action::RotateStoreKey.name(),
            action::RotateRootKey.name(),
            action::ManageSite.name(),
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
                || (policy::is_in_buckets(action)
                    && buckets.any(|it| it.compiled.may_allow(action))))
    }
}
