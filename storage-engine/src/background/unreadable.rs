//! Lists the versions that are known to be unreadable, page by page.
//!
//! The last count knows the extents, but versions are sorted by key. So a listing reads all versions,
//! unless nothing is unreadable.

use std::ops::Bound;
use std::sync::Arc;

use coffer_types::{ExtentId, GroupId};

use super::cluster::safety;
use crate::damage::DamagedVersion;
use crate::drive::LocalDrive;
use crate::error::chain;
use crate::extents::ExtentSet;
use crate::metadata::rows::{ExtentRun, Row, VersionRow};
use crate::metadata::tier::{self, DamagedRow, StoredPiece};
use crate::metadata::{MetadataError, query};
use crate::object::find;
use crate::store::Store;
use crate::tasks::blocking;

/// A page ends after this many results, or this many rows.
const PAGE_MAX: usize = 1_000;
const SCANNED_MAX: usize = 200_000;

/// A version of which some bytes cannot be read.
#[derive(Clone, Debug)]
pub struct UnreadableVersion {
    /// Its bucket, key and id.
    pub name: DamagedVersion,
    /// Its size.
    pub size: u64,
    /// The key of its row.
    pub(crate) key: Vec<u8>,
    pub(crate) lost: Vec<LostRun>,
}

/// A run that cannot be read.
#[derive(Clone, Debug)]
pub(crate) struct LostRun {
    pub(crate) run: ExtentRun,
    /// Where it begins in the stored bytes of its version.
    pub(crate) offset: u64,
}

/// A page of unreadable versions. It can be empty although more follow.
#[derive(Clone, Debug, Default)]
pub struct UnreadablePage {
    /// Bucket by bucket, in the order of their keys.
    pub versions: Vec<UnreadableVersion>,
    /// Where the next page begins, unless this is the last.
    pub next: Option<Vec<u8>>,
}

/// Why there is no complete listing.
#[derive(Debug, thiserror::Error)]
pub enum UnreadableError {
    /// The last count is out of date.
    #[error("redundancy is still being verified: try again when `coffer status` shows the result")]
    Counting,
    /// The cursor is not from an earlier page.
    #[error("the cursor is not valid")]
    Cursor,
    /// An index cannot be read.
    #[error(transparent)]
    Metadata(#[from] MetadataError),
}

/// The extents that cannot be read.
pub(crate) enum Unreadable {
    Counted(Arc<ExtentSet>),
    /// A single drive has no count, but lists its damage.
    Listed(Arc<LocalDrive>),
}

impl Unreadable {
    /// `None` if there are none. In a cluster, this works only on the leader.
    pub(crate) fn of(store: &Store) -> Result<Option<Self>, UnreadableError> {
        let mut found = Self::on_drives(store)?;
        let has_outage = store.extents().tiers().has_outage();
        for group in store.data_groups() {
            if found.is_none()
                && (has_outage || tier::has_rows(&store.view(group), &DamagedRow::key(&[]))?)
            {
                found = Some(Self::Counted(Arc::default()));
            }
        }
        Ok(found)
    }

    fn on_drives(store: &Store) -> Result<Option<Self>, UnreadableError> {
        let is_counted = match safety::read(store) {
            Some(shards) => shards.is_counted && store.leader_term().is_some(),
            None if store.drives().is_many() => store.extents().is_counted(),
            None => {
                let drive = store.drives().first();
                let is_sound = drive.shards().damaged(1).map_err(index_failed)?.is_empty()
                    && drive.shards().missing(1).map_err(index_failed)?.is_empty();
                return Ok((!is_sound).then_some(Self::Listed(drive)));
            }
        };
        if !is_counted {
            return Err(UnreadableError::Counting);
        }
        let extents = Arc::clone(&store.extents().census().unreadable);
        Ok((!extents.is_empty()).then_some(Self::Counted(extents)))
    }

    fn contains(&self, extent: ExtentId) -> Result<bool, MetadataError> {
        match self {
            Self::Counted(extents) => Ok(extents.contains(extent)),
            Self::Listed(drive) => drive.shards().is_listed(extent).map_err(index_failed),
        }
    }

    /// A page of one group, from the row `from` on, among those that begin with `prefix`. Blocks.
    pub(crate) fn scan(
        &self,
        store: &Store,
        group: GroupId,
        prefix: &[u8],
        from: &[u8],
    ) -> Result<UnreadablePage, MetadataError> {
        let names = query::bucket_names(&store.view(GroupId::SYSTEM))?;
        let view = store.view(group);
        let mut page = UnreadablePage::default();
        let rows = view.range(VersionRow::TABLE, Bound::Included(from), Bound::Unbounded);
        for (scanned, row) in rows.enumerate() {
            let (key, value) = row?;
            if !key.starts_with(prefix) {
                break;
            }
            if scanned == SCANNED_MAX || page.versions.len() == PAGE_MAX {
                page.next = Some(key.to_vec());
                break;
            }
            let row = VersionRow::decode(&value)?;
            let (bucket, name) = query::named_version(&names, &key, &row)?;
            let (mut lost, mut offset) = (Vec::new(), 0);
            for run in query::stored_runs(&view, bucket, &row)? {
                let is_lost = match StoredPiece::live(&view, run.extent)? {
                    Some(StoredPiece { id, piece, .. }) => {
                        tier::is_damaged(&view, id)?
                            || store.extents().tiers().is_offline(piece.class, group, id)
                    }
                    None => self.contains(run.extent)?,
                };
                lost.extend(is_lost.then_some(LostRun { run, offset }));
                offset += run.len;
            }
            // The rows of a bulk delete stay until they are swept.
            if !lost.is_empty() && name.bucket.is_some() && find::exists(store, &name) {
                page.versions.push(UnreadableVersion {
                    name,
                    size: row.size,
                    key: key.to_vec(),
                    lost,
                });
            }
        }
        Ok(page)
    }
}

fn index_failed(error: impl std::error::Error) -> MetadataError {
    MetadataError::DriveFailed(chain(&error))
}

/// A cursor is the number of a data group, and the key of a row in it. The first is empty.
pub(crate) async fn list(
    store: &Store,
    cursor: Vec<u8>,
) -> Result<UnreadablePage, UnreadableError> {
    let store = store.clone();
    let world = store.world().clone();
    let page = blocking(&world, move || list_from(&store, &cursor)).await;
    page.map_err(|_| MetadataError::Unavailable)?
}

fn list_from(store: &Store, cursor: &[u8]) -> Result<UnreadablePage, UnreadableError> {
    let (&first, mut from) = cursor.split_first().unwrap_or((&0, &[]));
    if usize::from(first) >= store.data_groups().count() {
        return Err(UnreadableError::Cursor);
    }
    let mut page = UnreadablePage::default();
    let Some(unreadable) = Unreadable::of(store)? else { return Ok(page) };
    for (number, group) in (0_u8..).zip(store.data_groups()).skip(first.into()) {
        let found = unreadable.scan(store, group, &[], std::mem::take(&mut from))?;
        page.versions.extend(found.versions);
        if let Some(row) = found.next {
            page.next = Some([&[number], &row[..]].concat());
            break;
        }
    }
    Ok(page)
}
