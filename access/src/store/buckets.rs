//! The calls that look up, list, change, empty and delete buckets.

use coffer_storage_engine::bucket::{
    BucketError, BucketInfo, BucketMoment, BucketPage, BucketRef, BucketStats, DropOnceOutcome,
    ListBuckets, SweepProgress, Versioning,
};
use coffer_types::{AuditTopic, BucketName};
use futures::future::BoxFuture;

use super::Store;
use crate::authorize::{Authorized, Headers};
use crate::model::entry::{Entry, properties};
use crate::{Access, NewBucket, Principal, RulesError, Sent, action, pace, record};

impl Store {
    /// Looks up a bucket. This needs no proof, because authorization has to know the owner first.
    pub fn bucket(&self, name: &BucketName) -> Result<BucketInfo, BucketError> {
        self.engine.bucket(name)
    }

    /// Creates a bucket, whose rules the caller stores afterwards.
    pub async fn create_bucket(
        &self,
        create: Authorized<action::CreateBucket, NewBucket>,
        entry: Entry,
    ) -> Result<BucketInfo, RulesError> {
        let (access, engine) = (&self.access, self.changed_by(&create));
        let new = create.into_input().bucket;
        let after = properties([
            ("location", new.location.clone().unwrap_or_default()),
            ("object lock", if new.object_lock { "enabled" } else { "" }.to_owned()),
        ]);
        let created = Entry { after, ..entry };
        if self.engine.bucket(&new.name).is_err() {
            access.check_no_old_path(&new.name)?;
            let is_paired = access.snapshot().site.is_some();
            if is_paired && new.name.as_str().starts_with(Access::KEPT_PREFIX) {
                return Err(RulesError::KeptName);
            }
        }
        let exclusive =
            if new.object_lock { Some(access.lock_or_repository.lock().await) } else { None };
        if new.object_lock {
            // A repository outlives its bucket, and would use a new one of the same name.
            access.check_no_repository(&new.name, new.owner)?;
        }
        let engine = engine.audited(record::encode_entry(&created));
        let bucket = engine.create_bucket(new).await?;
        drop(exclusive);
        created.log();
        Ok(bucket)
    }

    /// Deletes an empty bucket.
    pub fn delete_bucket<'a>(
        &'a self,
        bucket: &'a Authorized<action::DeleteBucket, BucketRef>,
    ) -> BoxFuture<'a, Result<(), BucketError>> {
        Box::pin(async move {
            let mut entry = self.access.entry(AuditTopic::Buckets, bucket);
            entry.before.extend(
                bucket
                    .input()
                    .id()
                    .into_iter()
                    .flat_map(|id| self.access.rules_of(id).properties()),
            );
            self.audited(bucket, &entry)
                .delete_bucket(bucket.input())
                .await
                .inspect(|()| entry.log())
        })
    }

    /// Lists the buckets of one account.
    pub fn list_buckets(
        &self,
        list: &Authorized<action::ListAllMyBuckets, ListBuckets>,
    ) -> Result<BucketPage, BucketError> {
        self.engine.list_buckets(list.input())
    }

    /// Lists the buckets of one account in which the principal may do more than the public, which
    /// is decided here for each of them.
    pub fn usable_buckets<'a>(
        &'a self,
        principal: &'a Principal,
        from: (&'a Sent, &'a dyn Headers),
        mut list: ListBuckets,
    ) -> BoxFuture<'a, Result<BucketPage, BucketError>> {
        Box::pin(async move {
            let limit = list.limit;
            let mut buckets = Vec::new();
            loop {
                let page = self.engine.list_buckets(&list)?;
                list.after = page.buckets.last().map(|last| last.name.to_string());
                for bucket in page.buckets {
                    pace::give_way().await;
                    if self.access.is_bucket_of(principal, from, &BucketRef::from(&bucket)) {
                        buckets.push(bucket);
                    }
                }
                if buckets.len() > limit || !page.truncated {
                    let truncated = buckets.len() > limit;
                    buckets.truncate(limit);
                    return Ok(BucketPage { buckets, truncated });
                }
            }
        })
    }

    /// What is in a bucket.
    pub fn bucket_stats(
        &self,
        bucket: &Authorized<action::ListBucket, BucketRef>,
    ) -> Result<BucketStats, BucketError> {
        self.engine.bucket_stats(bucket.input().name())
    }

    /// Enables or suspends versioning.
    pub fn set_versioning(
        &self,
        bucket: Authorized<action::PutBucketVersioning, BucketRef>,
        versioning: Versioning,
    ) -> BoxFuture<'_, Result<(), BucketError>> {
        Box::pin(async move {
            let shown = |versioning| {
                let word = match versioning {
                    Versioning::Off => "off",
                    Versioning::Enabled => "enabled",
                    Versioning::Suspended => "suspended",
                };
                properties([("versioning", word.to_owned())])
            };
            let mut entry = self.access.entry(AuditTopic::Buckets, &bucket);
            entry.before = shown(self.bucket(bucket.input().name())?.versioning);
            entry.after = shown(versioning);
            let engine = self.audited(&bucket, &entry);
            engine.set_versioning(bucket.input(), versioning).await.inspect(|()| entry.log())
        })
    }

    /// Deletes everything whose key begins with `prefix` and that was written up to `until`. The
    /// deletion is durable when this returns.
    pub fn empty<'a>(
        &'a self,
        bucket: &'a Authorized<action::EmptyBucket, BucketRef>,
        prefix: &'a str,
        until: BucketMoment,
    ) -> BoxFuture<'a, Result<(), BucketError>> {
        Box::pin(async move {
            let entry = self.empty_entry(bucket, prefix);
            let engine = self.audited(bucket, &entry);
            engine
                .drop_prefix(bucket.input(), prefix, until)
                .await
                .inspect(|()| entry.log_emptied(bucket.input().name(), prefix))
        })
    }

    /// Deletes everything whose key begins with `prefix`, unless the request with this fingerprint
    /// is a replay.
    pub fn empty_once<'a>(
        &'a self,
        bucket: &'a Authorized<action::EmptyBucket, BucketRef>,
        prefix: &'a str,
        fingerprint: [u8; 32],
    ) -> BoxFuture<'a, Result<DropOnceOutcome, BucketError>> {
        Box::pin(async move {
            let entry = self.empty_entry(bucket, prefix);
            let engine = self.audited(bucket, &entry);
            let outcome = engine.drop_prefix_once(bucket.input(), prefix, fingerprint).await?;
            if outcome == DropOnceOutcome::Dropped {
                entry.log_emptied(bucket.input().name(), prefix);
            }
            Ok(outcome)
        })
    }

    fn empty_entry(
        &self,
        bucket: &Authorized<action::EmptyBucket, BucketRef>,
        prefix: &str,
    ) -> Entry {
        let mut entry = self.access.entry(AuditTopic::Buckets, bucket);
        entry.target = format!("{}/{prefix}*", entry.target);
        entry
    }

    /// The same as [`Self::sweeps`], for a caller that is allowed to empty the bucket.
    pub fn left_by_emptying(
        &self,
        bucket: &Authorized<action::EmptyBucket, BucketRef>,
    ) -> Result<Vec<SweepProgress>, BucketError> {
        self.engine.sweeps(bucket.input())
    }

    /// What was dropped and is still being swept, oldest first.
    pub fn sweeps(
        &self,
        bucket: &Authorized<action::ListBucketSweeps, BucketRef>,
    ) -> Result<Vec<SweepProgress>, BucketError> {
        self.engine.sweeps(bucket.input())
    }

    /// The current log position of a bucket, to pass to [`Self::empty`] as `until`.
    pub fn moment(
        &self,
        bucket: &Authorized<action::ListBucketSweeps, BucketRef>,
    ) -> Result<BucketMoment, BucketError> {
        self.engine.moment(bucket.input())
    }
}
