//! Decisions about repositories.
//!
//! Only the policies of the caller count, and only in the own account. Everybody may read a public
//! repository, unless a statement denies it. Through S3, the keys of a repository are read like any
//! others, but not written.

use coffer_storage_engine::bucket::BucketRef;

use super::decision::Decision;
use super::facts::Facts;
use super::{Authorized, Denied, Headers, of_owner};
use crate::action::{self, Action};
use crate::directory::{Access, Directory};
use crate::model::client::Sent;
use crate::model::identity::KeyOf;
use crate::model::principal::Principal;
use crate::model::repository::{PackageOf, Repository};
use crate::model::resource::{Details, Resource, Subject};
use crate::policy::Verdict;

/// What changes an object or an upload.
const WRITES: [&str; 4] =
    ["s3:PutObject", "s3:DeleteObject", "s3:DeleteObjectVersion", "s3:AbortMultipartUpload"];

pub(super) fn decide(
    directory: &Directory,
    principal: &Principal,
    action: &str,
    (repository, package): (&Repository, Option<&str>),
    facts: &Facts<'_>,
) -> Result<(), Denied> {
    let (resource, reads) =
        (Resource::Package(repository, package), action == action::ReadPackage.name());
    let is_open = reads && repository.terms.is_public && directory.is_open(repository.owner);
    let own = of_owner(principal, resource);
    if own.is_err() || principal.is_account() {
        return if is_open { Ok(()) } else { own };
    }
    let decision = Decision::new(directory, principal, resource, None);
    if reads && package.is_none() {
        let enters = is_open || decision.may_enter(repository, facts);
        return if enters { Ok(()) } else { Err(Denied::NotAllowed) };
    }
    match decision.verdict(action, resource, facts) {
        Some(Verdict::Allowed(_)) => Ok(()),
        Some(Verdict::Denied(_)) => Err(Denied::ByPolicy),
        _ if is_open => Ok(()),
        _ => Err(Denied::NotAllowed),
    }
}

/// Refuses to write to a key of a repository.
pub(super) fn guard(
    directory: &Directory,
    principal: &Principal,
    from: (&Sent, &dyn Headers),
    action: &str,
    resource: Resource<'_>,
) -> Result<(), Denied> {
    let Resource::Object(bucket, key, _) = resource else { return Ok(()) };
    let mut repositories = directory.repositories.in_bucket(bucket.name()).iter();
    let has_key = |it: &Repository| key.as_str().starts_with(&it.prefix);
    if let Some(repository) =
        repositories.find(|it| has_key(it) && Some(it.owner) == bucket.owner())
        && WRITES.contains(&action)
    {
        return bypass(directory, principal, from, (bucket, repository), key.as_str());
    }
    Ok(())
}

/// It takes the policy of the bucket, so that nobody does it by mistake, and an administrator of the
/// repository, because `s3:*` is enough to write that policy.
fn bypass(
    directory: &Directory,
    principal: &Principal,
    (sent, headers): (&Sent, &dyn Headers),
    (bucket, repository): (&BucketRef, &Repository),
    key: &str,
) -> Result<(), Denied> {
    let resource = Resource::Bucket(bucket);
    let decision = Decision::new(directory, principal, resource, directory.rules_of(resource));
    let facts = Facts::new(sent, headers, Details::default());
    let administer = action::AdministerRepository.name();
    let may = decision.may_bypass(bucket.name().as_str(), key, &facts)
        && decide(directory, principal, administer, (repository, None), &facts).is_ok();
    if may { Ok(()) } else { Err(Denied::Repository) }
}

impl Access {
    /// Whether the caller's own policies let them read every package of a repository, whatever its
    /// name. It does not count that the repository is public.
    pub fn may_read_every_package(
        &self,
        principal: &Principal,
        (sent, headers): (&Sent, &dyn Headers),
        repository: &Repository,
    ) -> bool {
        self.may_on_every_package(principal, (sent, headers), action::ReadPackage, repository)
    }

    /// Whether the repository is public and no policy can keep the caller from one of its packages.
    pub fn is_fully_public_for(&self, principal: &Principal, repository: &Repository) -> bool {
        let (directory, resource) = (self.glance(), Resource::Package(repository, None));
        let decision = Decision::new(&directory, principal, resource, None);
        repository.terms.is_public
            && directory.is_open(repository.owner)
            && !decision.may_deny(&[action::ReadPackage.name()])
    }

    /// Refuses a put whose key has come to belong to a repository since it was allowed.
    pub(crate) fn spares_still(
        &self,
        principal: &Principal,
        from: (&Sent, &dyn Headers),
        resource: Resource<'_>,
    ) -> Result<(), Denied> {
        guard(&self.glance(), principal, from, action::PutObject.name(), resource)
    }

    /// Refuses to empty what belongs to a repository.
    pub fn spare_repositories(
        &self,
        empty: &Authorized<action::EmptyBucket, BucketRef>,
        prefix: &str,
    ) -> Result<(), Denied> {
        let (directory, bucket) = (self.glance(), empty.input());
        let all = directory.repositories.in_bucket(bucket.name()).iter();
        let mut hit = all.filter(|it| it.overlaps(bucket.name(), prefix));
        hit.try_for_each(|it| {
            let narrower = if prefix.len() > it.prefix.len() { prefix } else { &it.prefix };
            bypass(
                &directory,
                &empty.principal,
                (&empty.sent, empty.headers()),
                (bucket, it),
                narrower,
            )
        })
    }

    /// Whether a statement may keep a user from reading or deleting some object of this bucket. A
    /// repository does both without asking about each key.
    pub fn may_withhold(&self, principal: &Principal, bucket: &BucketRef) -> bool {
        let (directory, resource) = (self.glance(), Resource::Bucket(bucket));
        let decision = Decision::new(&directory, principal, resource, directory.rules_of(resource));
        !principal.is_account() && decision.may_deny(&[&WRITES[..], &["s3:GetObject"]].concat())
    }

    /// Whether everybody may read a repository in this bucket: any, or the one that has this key.
    pub fn has_public_repository(&self, bucket: &BucketRef, key: Option<&str>) -> bool {
        let directory = self.glance();
        let mut all = directory.repositories.in_bucket(bucket.name()).iter();
        all.any(|it| it.terms.is_public && key.is_none_or(|key| key.starts_with(&it.prefix)))
    }

    /// Lets somebody log out, whatever their policies say: the proof to delete a key of their own
    /// user. The caller has to know that logging in has made it.
    pub fn log_out(
        &self,
        (principal, sent): (&Principal, &Sent),
        key: KeyOf,
    ) -> Option<Authorized<action::DeleteAccessKey, KeyOf>> {
        let is_own = key.user.is_some() && key.user == self.glance().name_of(principal);
        let (principal, sent) = (principal.clone(), sent.clone());
        is_own.then_some(Authorized {
            action: action::DeleteAccessKey,
            principal,
            sent,
            headers: None,
            basis: None,
            input: key,
        })
    }

    /// Decides again about what was allowed when an upload began: the key may have been revoked
    /// since, a policy changed, or the repository deleted. `sent` has the present time.
    pub(crate) fn allows_still(
        &self,
        (principal, action, of): (&Principal, &str, &PackageOf),
        (sent, headers): (&Sent, &dyn Headers),
    ) -> Result<(), Denied> {
        if *principal == Principal::Anonymous && self.accepts_anonymous(action, of) {
            return Ok(());
        }
        let now = self.current(principal, sent.time).ok_or(Denied::Anonymous)?;
        let facts = Facts::new(sent, headers, Details::default());
        self.decide(&now, action, of.resource(), &facts)
    }
}
