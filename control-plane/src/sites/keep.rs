//! A site sets aside what only it has, before it follows the other.
//!
//! It goes into a bucket of the root account: versions below `objects/BUCKET/`, and below `lists/`
//! one line of JSON for everything that was moved or will be replaced. A version is removed from its
//! bucket only after its copy and its line are durable. The old values of settings may be secrets, so
//! they are sealed documents.
//!
//! A named key encrypts only in its account's buckets, so the copies of another account's SSE-KMS
//! versions go into a *key bucket* of that account. It has no lists, which could write to all accounts.

mod aside;
pub(super) mod content;
mod leftovers;
pub(super) mod line;
pub(super) mod names;
mod rejoin;
pub(super) mod settings;

use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::Arc;

use coffer_access::record::site::SITE_KEPT;
use coffer_access::record::{self, BUCKET_RULES};
use coffer_access::{Access, BucketPolicy, BucketRules, documents};
use coffer_storage_engine::Engine;
use coffer_storage_engine::bucket::{BucketError, BucketInfo, BucketRef, CreateBucket, Versioning};
use coffer_storage_engine::documents::PutDocument;
use coffer_storage_engine::feed::{RemoteChange, VersionIdentity};
use coffer_storage_engine::import::NEWER_REPLICA;
use coffer_storage_engine::keys::EncryptionRequest;
use coffer_storage_engine::object::copy::{CopySource, CopyTarget};
use coffer_storage_engine::object::delete::DeleteObject;
use coffer_storage_engine::object::put::PutObject;
use coffer_storage_engine::object::{
    ObjectError, ReadCondition, ReadOptions, VersionId, VersionInfo, WriteCondition, WriteOptions,
};
use coffer_types::{AccountId, BucketName, ObjectKey};
use serde::Serialize;
use serde_json::json;

use super::protocol::{self, digest_of};
use super::{Result, Site, SiteError, Sites};
use crate::reports::writer::WholeBody;

const PREFIX: &str = Access::KEPT_PREFIX;
/// Begins the keys of the lists.
pub(super) const LISTS: &str = "lists/";

/// A bucket with what a former primary never sent.
#[derive(Clone, Debug)]
pub struct KeptBucket {
    /// Its name.
    pub name: BucketName,
    /// The bytes in it, and in its key buckets.
    pub bytes: u64,
}

/// Where a site keeps what it has when the other begins this epoch. No user can know the name
/// beforehand, and so own the bucket.
pub(super) fn bucket_name(site: &Site, epoch: u64) -> BucketName {
    name_beside(site, &site.peer_store, epoch)
}

/// The document which shows that a bucket is a kept one. Unlike the name, it outlasts the pair.
pub(super) fn voucher(bucket: &BucketInfo) -> String {
    format!("bucket/{}", record::name_of(bucket.id))
}

/// The document which shows that a site has received the other's objects since it kept its own.
pub(super) fn followed(kept: &BucketName) -> String {
    format!("followed/{kept}")
}

/// Writes one of those two.
fn flag(name: String) -> PutDocument {
    documents::write(SITE_KEPT, name, protocol::encode(&true).into())
}

fn name_beside(site: &Site, other_store: &str, epoch: u64) -> BucketName {
    let seed = format!("{} {other_store} {epoch}", site.secret());
    let name = format!("{PREFIX}{epoch}-{:.12}", digest_of(seed.as_bytes()));
    BucketName::parse(&name).expect("letters, digits and hyphens, and short")
}

/// The name of an account's key bucket. It does not reveal that of the kept bucket.
pub(super) fn key_bucket_name(kept: &BucketName, owner: AccountId) -> BucketName {
    // The configured IDs of accounts may differ only at their ends.
    let name = key_bucket_text(kept, &format!("{:.16}", digest_of(owner.to_string().as_bytes())));
    BucketName::parse(&name).expect("letters, digits and hyphens, and short")
}

fn key_bucket_text(kept: &BucketName, short_id: &str) -> String {
    format!("{PREFIX}{:.12}-{short_id}", digest_of(format!("{kept} {short_id}").as_bytes()))
}

/// Copies a version with its tags, and returns the id of the copy. That does not depend on a named
/// key, which the other site may lack or delete.
pub(super) async fn copy(
    engine: &Engine,
    from: &BucketRef,
    info: &VersionInfo,
    to: &BucketRef,
    key: ObjectKey,
) -> std::result::Result<Option<VersionId>, ObjectError> {
    let expected = (info.version == VersionId::Null).then_some(info.position);
    let source = CopySource {
        bucket: from.clone(),
        key: info.key.clone(),
        version: Some(info.version),
        condition: ReadCondition::default(),
        options: ReadOptions { expected, ..ReadOptions::default() },
    };
    let encryption = info.encryption.is_some().then_some(EncryptionRequest::Managed);
    let target = CopyTarget {
        bucket: to.clone(),
        key,
        metadata: None,
        own_headers: Vec::new(),
        class: info.class,
        checksum: None,
        condition: WriteCondition::default(),
        options: WriteOptions { attributes: None, encryption },
        copies_tags: true,
    };
    Ok(engine.copy_object(source, target).await?.version)
}

/// Deletes a version, and never one that has replaced it. No lock is overridden.
pub(super) async fn delete_exactly(
    engine: &Engine,
    bucket: &BucketRef,
    info: &VersionInfo,
) -> std::result::Result<(), ObjectError> {
    let (key, identity) = (info.key.clone(), VersionIdentity::of(info));
    let Some(found) = engine.find_replica(bucket, &key, &identity)? else { return Ok(()) };
    if found.version == VersionId::Null {
        // This command names the date and the entity tag of the version.
        let removal = engine.follow_replica(bucket, key, identity, RemoteChange::Removed, false);
        return match removal.await {
            Err(ObjectError::PreconditionFailed(NEWER_REPLICA)) => Ok(()),
            other => other,
        };
    }
    let (bucket, version) = (bucket.clone(), Some(found.version));
    let condition = WriteCondition::default();
    let delete = DeleteObject { bucket, key, version, condition, bypass_governance: false };
    engine.delete_object(delete).await.map(drop)
}

/// Lets only the bucket's account itself in, and none of its users.
fn closing_policy(bucket: &BucketName) -> String {
    let policy = json!({"Version": "2012-10-17", "Statement": {
        "Effect": "Deny", "Principal": "*", "Action": "s3:*",
        "Resource": [format!("arn:aws:s3:::{bucket}"), format!("arn:aws:s3:::{bucket}/*")],
        "Condition": {"StringNotEquals": {"aws:PrincipalType": "Account"}},
    }});
    policy.to_string()
}

impl Sites {
    /// The buckets that have what either site has kept.
    pub fn kept_buckets(&self) -> Result<Vec<KeptBucket>> {
        let (owner, prefix) = (self.root(), PREFIX.to_owned());
        let list =
            coffer_storage_engine::bucket::ListBuckets { owner, prefix, after: None, limit: 100 };
        let kept = |BucketInfo { name, .. }| {
            let mut bytes = self.engine.bucket_stats(&name)?.bytes;
            for info in self.key_buckets(&name)? {
                bytes += self.engine.bucket_stats(&info.name)?.bytes;
            }
            Ok(KeptBucket { name, bytes })
        };
        self.engine.list_buckets(&list)?.buckets.into_iter().map(kept).collect()
    }

    /// The key buckets that belong to a kept bucket.
    pub(super) fn key_buckets(&self, kept: &BucketName) -> Result<Vec<BucketInfo>> {
        let mut all = self.buckets()?;
        all.retain(|it| it.name == key_bucket_name(kept, it.owner));
        Ok(all)
    }

    /// Whether this is the name of a kept bucket, or of a key bucket of one in [`Site::kept`].
    pub(super) fn is_kept_name(&self, site: &Site, name: &BucketName) -> bool {
        let short_id = name.as_str().rsplit('-').next().unwrap_or_default();
        let mut kept = site.kept.iter().filter(|it| self.is_chosen_name(site, it));
        self.is_chosen_name(site, name)
            || kept.any(|it| key_bucket_text(it, short_id) == name.as_str())
    }

    /// Whether one of the two sites has chosen this name for a kept bucket.
    pub(super) fn is_chosen_name(&self, site: &Site, name: &BucketName) -> bool {
        let epoch = name.as_str().strip_prefix(PREFIX).and_then(|rest| rest.split_once('-'));
        epoch.and_then(|(epoch, _)| epoch.parse::<u64>().ok()).is_some_and(|epoch| {
            [bucket_name(site, epoch), name_beside(site, &self.store_id(), epoch)].contains(name)
        })
    }

    pub(super) fn is_vouched_for(&self, bucket: &BucketInfo) -> Result<bool> {
        Ok(self.engine.document(SITE_KEPT, &voucher(bucket))?.is_some())
    }

    /// Whether this site was forced before it had finished the rejoin that filled a kept bucket.
    pub(super) fn has_never_followed(&self, kept: &BucketName) -> Result<bool> {
        Ok(self.is_vouched_for(&self.engine.bucket(kept)?)?
            && self.engine.document(SITE_KEPT, &followed(kept))?.is_none())
    }

    /// Vouches for the kept buckets that only the pair's secret identifies: those of the previous
    /// release, and the copies of the other site's.
    pub(super) async fn vouch_for_kept(&self, site: &Site) -> Result<()> {
        let mut puts = Vec::new();
        for KeptBucket { name, .. } in self.kept_buckets()? {
            let info = self.engine.bucket(&name)?;
            let is_own = info.created <= site.since || site.kept.contains(&name);
            if is_own && self.is_chosen_name(site, &name) && !self.is_vouched_for(&info)? {
                puts.extend([followed(&name), voucher(&info)].map(flag));
            }
        }
        self.put_in_batches(puts).await
    }

    /// Adds a bucket to [`Site::kept`], or takes it out. Call it under the lock of the changes.
    pub(super) async fn set_kept(&self, bucket: &BucketName, is_kept: bool) -> Result<()> {
        let next = |site: &Site| {
            let mut next = site.clone();
            if next.kept.contains(bucket) != is_kept {
                next.kept.retain(|it| it != bucket);
                next.kept.extend(is_kept.then(|| bucket.clone()));
            }
            Ok(Some(next))
        };
        self.change(None, next).await.map(drop)
    }

    /// Adds the kept bucket of this epoch to [`Site::kept`], with the key buckets that the objects of
    /// these buckets may need. Returns whether any was missing. It takes the lock of the changes.
    async fn reserve_names(&self, site: &Site, buckets: &[BucketInfo]) -> Result<bool> {
        let kept = bucket_name(site, site.epoch);
        let others = buckets.iter().filter(|it| it.owner != self.root());
        let mut names: BTreeSet<_> = others.map(|it| key_bucket_name(&kept, it.owner)).collect();
        names.insert(kept);
        let _changes = self.changes.lock().await;
        self.check_unchanged(site)?;
        for name in &names {
            self.set_kept(name, true).await?;
        }
        Ok(names.iter().any(|it| !site.kept.contains(it)))
    }

    /// Whether a bucket has the rules that [`Self::close_bucket`] gives.
    pub(super) fn is_closed(&self, info: &BucketInfo) -> bool {
        let rules = self.store.access.rules_of(info.id);
        rules.policy.as_ref().is_some_and(|it| *it.text == *closing_policy(&info.name))
    }

    /// Replaces the rules of a bucket with ones that let only its account in.
    pub(super) async fn close_bucket(&self, info: &BucketInfo) -> Result<()> {
        let policy = BucketPolicy::parse(&closing_policy(&info.name), &BucketRef::from(info));
        let policy = Some(Arc::new(policy.expect("it is valid")));
        let bytes = record::encode_rules(&info.name, &BucketRules { policy, ..BucketRules::NEW });
        let put = documents::write(BUCKET_RULES, record::name_of(info.id), bytes);
        self.put_in_batches(vec![put]).await?;
        self.reload()
    }

    /// That of this epoch for root, and otherwise the account's key bucket. Its name must be in
    /// [`Site::kept`].
    async fn kept_bucket(&self, site: &Site, owner: AccountId) -> Result<BucketRef> {
        let (kept, is_root) = (bucket_name(site, site.epoch), owner == self.root());
        let name = if is_root { kept } else { key_bucket_name(&kept, owner) };
        let info = match self.engine.bucket(&name) {
            Err(BucketError::NotFound(_)) => {
                self.remove_receipts().await?;
                let create = CreateBucket { name, owner, location: None, object_lock: false };
                let info = self.engine.urgent().create_bucket(create).await?;
                if is_root {
                    self.put_in_batches(vec![flag(voucher(&info))]).await?;
                }
                info
            }
            other => other?,
        };
        if info.owner != owner {
            return Err(SiteError::Rejected(format!("{} belongs to another account", info.name)));
        }
        let bucket = BucketRef::from(&info);
        if info.versioning != Versioning::Enabled {
            // It gets objects of all accounts, without the policies that have protected them.
            self.close_bucket(&info).await?;
            self.engine.urgent().set_versioning(&bucket, Versioning::Enabled).await?;
        }
        Ok(bucket)
    }

    async fn write_list(&self, site: &Site, lines: Vec<impl Serialize + Send>) -> Result<()> {
        let mut bytes = Vec::new();
        for line in lines {
            bytes.extend(protocol::encode(&line));
            bytes.push(b'\n');
        }
        if bytes.is_empty() {
            return Ok(());
        }
        let key = format!("{LISTS}{:.16}.jsonl", digest_of(&bytes));
        let key = ObjectKey::parse(key).expect("it is short");
        self.write_object(self.kept_bucket(site, self.root()).await?, key, bytes).await
    }

    /// Writes a small object, also to a full drive.
    pub(super) async fn write_object(
        &self,
        bucket: BucketRef,
        key: ObjectKey,
        bytes: Vec<u8>,
    ) -> Result<()> {
        let put = PutObject {
            bucket,
            key,
            length: Some(bytes.len() as u64),
            headers: Vec::new(),
            user_metadata: Vec::new(),
            class: 0,
            condition: WriteCondition::default(),
            options: WriteOptions::default(),
        };
        self.engine.urgent().put_object(put, pin!(WholeBody(Some(bytes.into())))).await?;
        Ok(())
    }
}
