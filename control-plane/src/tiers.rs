//! Changes tiers on behalf of authorized callers, with entries in the audit log.

use std::collections::BTreeMap;
use std::sync::Arc;

use coffer_access::action::{self, ManageTiers};
use coffer_access::model::entry::properties;
use coffer_access::record::encode_entry;
use coffer_access::{Access, Authorized, Entry, Properties, Server};
use coffer_storage_engine::Engine;
use coffer_storage_engine::documents::DocumentError;
use coffer_storage_engine::metadata::MetadataError;
use coffer_storage_engine::tier::{
    BucketPreview, DependentBackups, NewTier, TierChange, TierError, TierLocation, TierStatus,
};
use coffer_types::{AuditTopic, BucketName, TargetName, Timestamp};
use futures::future::BoxFuture;

use crate::targets::{Target, TargetError, Targets};

type Manage = Authorized<ManageTiers, Server>;

/// The tiers of a store. Cheap to clone.
#[derive(Clone)]
pub struct Tiers {
    engine: Engine,
    access: Arc<Access>,
}

impl Tiers {
    /// For this store.
    pub fn new(engine: Engine, access: Arc<Access>) -> Self {
        Self { engine, access }
    }

    /// All of them, by class. Their problems can quote their servers.
    pub fn statuses(&self) -> Result<Vec<TierStatus>, MetadataError> {
        self.engine.tiers()
    }

    /// The backups that refer to data in tiers.
    pub fn dependent_backups(
        &self,
        _: &Authorized<action::ListTiers, Server>,
    ) -> Result<DependentBackups, DocumentError> {
        self.engine.dependent_backups()
    }

    /// The current settings of a location's target. The tier's creator was allowed to use it.
    pub fn target_of(&self, location: &TierLocation) -> Result<Target, TargetError> {
        let name =
            TargetName::parse(&location.target).expect("a tier is created with a valid name");
        Ok(Targets::new(self.engine.clone(), Arc::clone(&self.access)).read(&name)?.target)
    }

    /// Tests a location, and creates its tier.
    pub fn create<'a>(
        &'a self,
        manage: &'a Manage,
        usable: &Authorized<action::UseTarget, TargetName>,
        new: NewTier,
    ) -> BoxFuture<'a, Result<(), TierError>> {
        let TierLocation { target, bucket, prefix, .. } = &new.location;
        assert_eq!(usable.input().as_str(), target, "another target was allowed");
        let after = properties([
            ("create", new.name.clone()),
            ("target", target.clone()),
            ("bucket", format!("{bucket}/{prefix}")),
        ]);
        let is_other_site = self.is_other_site(&new.location);
        Box::pin(self.audited(manage, after, move |engine| async move {
            if is_other_site { Err(TierError::OwnBucket) } else { engine.create_tier(new).await }
        }))
    }

    /// The engine recognizes its own buckets, but a file at the other site arrives here only later.
    fn is_other_site(&self, location: &TierLocation) -> bool {
        let site = crate::sites::read_site(&self.engine).ok().flatten();
        let url = |target: &Target| target.url.trim_end_matches('/').to_ascii_lowercase();
        let both = site.zip(self.target_of(location).ok());
        both.is_some_and(|((site, _), target)| url(&site.peer) == url(&target))
    }

    /// Changes the tier of a class, which has this name.
    pub fn change<'a>(
        &'a self,
        manage: &'a Manage,
        class: u8,
        name: &str,
        change: TierChange,
    ) -> BoxFuture<'a, Result<(), TierError>> {
        let flag = |is_set: bool| is_set.then(|| "true".to_owned());
        let after = [
            ("tier", Some(name.to_owned())),
            ("confirm", flag(change.confirm)),
            ("claim", flag(change.claim)),
            ("force", flag(change.force)),
            ("draining", change.is_draining.map(|it| it.to_string())),
            ("MinIO tier", change.alias.clone()),
            ("keep deleted", change.keep_deleted_days.map(|days| format!("{days} days"))),
        ];
        let after = after.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?)));
        let work = move |engine: Engine| async move { engine.change_tier(class, change).await };
        Box::pin(self.audited(manage, after.collect(), work))
    }

    /// Deletes the tier of a class, which has this name.
    pub fn delete<'a>(
        &'a self,
        manage: &'a Manage,
        class: u8,
        name: &str,
        force: bool,
    ) -> BoxFuture<'a, Result<(), TierError>> {
        let after = properties([("delete", name.to_owned()), ("force", force.to_string())]);
        let work = move |engine: Engine| async move { engine.delete_tier(class, force).await };
        Box::pin(self.audited(manage, after, work))
    }

    /// What a confirmation would move, in the buckets of all accounts.
    pub fn preview(
        &self,
        _: &Manage,
        class: u8,
    ) -> BoxFuture<'_, Result<BTreeMap<BucketName, BucketPreview>, TierError>> {
        self.engine.preview_tier(class)
    }

    /// Stops keeping deleted data for the backups from before a time. Returns their number.
    pub fn release_backups<'a>(
        &'a self,
        manage: &'a Manage,
        before: Timestamp,
    ) -> BoxFuture<'a, Result<usize, DocumentError>> {
        let time = coffer_types::calendar::format_day(before);
        let after = properties([("release backups before", time)]);
        let work = move |engine: Engine| async move { engine.release_backups(before).await };
        Box::pin(self.audited(manage, after, work))
    }

    async fn audited<T, E, F: Future<Output = Result<T, E>>>(
        &self,
        manage: &Manage,
        after: Properties,
        change: impl FnOnce(Engine) -> F,
    ) -> Result<T, E> {
        let entry = Entry { after, ..self.access.entry(AuditTopic::Settings, manage) };
        let engine = self.engine.asked_by(manage.asker()).audited(encode_entry(&entry));
        change(engine).await.inspect(|_| entry.log())
    }
}
