//! Which buckets use a key.

use std::collections::BTreeSet;
use std::ops::Bound;
use std::time::Duration;

use coffer_types::{AccountId, BucketId, BucketName, GroupId};

use super::{DefaultEncryption, KeyError, KeyName, KeyRef, KeyUsage, resolve, ring};
use crate::encryption::{KeyRecord, KeySet, Sealer};
use crate::index::IndexView;
use crate::metadata::rows::{BucketRow, BucketState, NameRow, Row, VersionRow};
use crate::metadata::tables::{parse_version_key, prefix_end, version_key_stem};
use crate::metadata::{MetadataError, query};
use crate::model::MasterId;
use crate::store::Store;

/// Rows that a scan reads before it lets other tasks run.
const ROWS_AT_ONCE: usize = 2_000;

/// An open bucket.
pub(super) struct Bucket {
    pub(super) name: BucketName,
    pub(super) owner: AccountId,
    pub(super) row: BucketRow,
    id: BucketId,
    group: GroupId,
}

/// All open buckets, by name.
pub(super) fn buckets(store: &Store) -> Result<Vec<Bucket>, MetadataError> {
    buckets_in(&|group| store.view(group))
}

fn buckets_in(view_of: &dyn Fn(GroupId) -> IndexView) -> Result<Vec<Bucket>, MetadataError> {
    let system = view_of(GroupId::SYSTEM);
    let mut names = query::with_prefix(&system, NameRow::TABLE, &[]);
    let mut buckets = Vec::new();
    while let Some((key, named)) = query::next_row::<NameRow>(&mut names)? {
        let (id, group) = (named.bucket, named.group()?);
        let row = query::bucket(&view_of(group), id)?;
        if let Some(row) = row.filter(|row| row.state == BucketState::Open) {
            buckets.push(Bucket {
                name: query::bucket_name(&key)?,
                owner: named.owner,
                row,
                id,
                group,
            });
        }
    }
    Ok(buckets)
}

impl Bucket {
    /// Whether its own default encryption uses the key.
    pub(super) fn defaults_to(&self, key: &KeyRecord) -> bool {
        let uses = |default: &DefaultEncryption| match default {
            DefaultEncryption::Managed => key.name.is_managed(),
            DefaultEncryption::Named(name) => {
                name.as_deref().unwrap_or(KeyName::DEFAULT) == key.name.as_str()
                    && !key.name.is_managed()
            }
        };
        self.owner == key.owner && self.row.encryption.as_ref().is_some_and(|it| uses(&it.default))
    }
}

/// Counts the versions of a bucket under certain master keys. It reads every version.
struct Scan<'a> {
    bucket: &'a Bucket,
    /// The last row key that was read.
    after: Vec<u8>,
    usage: KeyUsage,
}

impl<'a> Scan<'a> {
    fn new(bucket: &'a Bucket) -> Self {
        let usage = KeyUsage { bucket: bucket.name.clone(), versions: 0, bytes: 0 };
        Self { bucket, after: version_key_stem(bucket.id, &[]), usage }
    }

    /// Reads some rows, and returns whether more may follow.
    fn step(
        &mut self,
        view: &IndexView,
        is_wanted: impl Fn(MasterId) -> bool,
    ) -> Result<bool, MetadataError> {
        let (after, end) = (self.after.clone(), prefix_end(&version_key_stem(self.bucket.id, &[])));
        let end = end.as_deref().map_or(Bound::Unbounded, Bound::Excluded);
        let mut rows = view.range(VersionRow::TABLE, Bound::Excluded(&after), end);
        for _ in 0..ROWS_AT_ONCE {
            let Some((row_key, row)) = query::next_row::<VersionRow>(&mut rows)? else {
                return Ok(false);
            };
            if let Some(envelope) = &row.key_envelope
                && resolve::decode(envelope)?.master.stored().is_some_and(|key| is_wanted(key.id))
                && let Some((key, seq)) = parse_version_key(&row_key)
                && seq.0 > self.bucket.row.floor(&key)
            {
                self.usage.versions += 1;
                self.usage.bytes += row.size;
            }
            self.after.clear();
            self.after.extend_from_slice(&row_key);
        }
        Ok(true)
    }

    fn found(self) -> Option<KeyUsage> {
        (self.usage.versions > 0).then_some(self.usage)
    }
}

/// The buckets among these that have versions under a key.
pub(super) async fn among(
    store: &Store,
    buckets: Vec<Bucket>,
    key: &KeyRecord,
) -> Result<Vec<KeyUsage>, MetadataError> {
    let ids: BTreeSet<_> = key.versions().map(|version| version.id).collect();
    let mut all = Vec::new();
    for bucket in &buckets {
        let mut scan = Scan::new(bucket);
        while scan.step(&store.view(bucket.group), |id| ids.contains(&id))? {
            store.sleep(Duration::from_millis(1)).await;
        }
        all.extend(scan.found());
    }
    Ok(all)
}

/// The buckets of a key's account that have versions under it.
pub(crate) async fn of_key(store: &Store, key: &KeyRef) -> Result<Vec<KeyUsage>, KeyError> {
    let keys = ring::load(store)?;
    let record = keys.named(key.owner, key.name.as_str());
    let record = record.ok_or_else(|| KeyError::NotFound(key.name.clone()))?;
    let mut buckets = buckets(store)?;
    buckets.retain(|bucket| bucket.owner == key.owner);
    Ok(among(store, buckets, record).await?)
}

/// The buckets of a stopped store that have versions whose key `sealer` does not open. There are
/// none if it opens all keys. Blocks.
pub(crate) fn lost(
    view_of: &dyn Fn(GroupId) -> IndexView,
    sealer: &Sealer,
) -> Result<Vec<KeyUsage>, MetadataError> {
    let records = ring::records(&view_of(GroupId::SYSTEM), sealer)?;
    if records.iter().all(Option::is_some) {
        return Ok(Vec::new());
    }
    let (keys, mut all) = (KeySet::new(0, records.into_iter().flatten()), Vec::new());
    for bucket in &buckets_in(view_of)? {
        let mut scan = Scan::new(bucket);
        while scan.step(&view_of(bucket.group), |id| keys.version(id).is_none())? {}
        all.extend(scan.found());
    }
    Ok(all)
}
