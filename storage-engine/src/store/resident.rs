//! Resident versions: those that stay on the drives, because the service that owns their prefix cannot
//! work without them. Rules do not change their class, and no tier takes them.

use std::sync::Arc;

use coffer_types::{AccountId, BucketId, BucketName, GroupId, ObjectKey, VersionSeq};

use super::Store;
use crate::index::IndexView;
use crate::metadata::command::Removal;
use crate::metadata::rows::VersionRow;
use crate::metadata::tables::{version_key, version_key_stem};
use crate::metadata::{MetadataError, query};
use crate::model::{RemovalKind, StoredHeader};

/// Decides about a version, by the rest of its key and its user metadata.
pub type IsResident = Box<dyn Fn(&str, &[StoredHeader]) -> bool + Send + Sync>;

/// Returns all such prefixes, or `None` while they are unknown. It is called often, and must not block.
pub type ResidentPrefixes = Arc<dyn Fn() -> Option<Vec<ResidentPrefix>> + Send + Sync>;

/// A prefix below which some versions stay on the drives. No two of a bucket overlap.
pub struct ResidentPrefix {
    /// Its bucket.
    pub bucket: BucketName,
    /// A bucket of that name with another owner is not meant.
    pub owner: AccountId,
    /// What the keys begin with.
    pub prefix: String,
    /// Which versions stay.
    pub is_resident: IsResident,
}

/// Those prefixes at one moment, each with the id and the group of its bucket. Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct Residents(Arc<Vec<(BucketId, GroupId, ResidentPrefix)>>);

impl Store {
    pub(crate) fn residents(&self) -> Result<Residents, MetadataError> {
        let Some(list) = self.lifecycle().resident.get() else { return Ok(Residents::default()) };
        let prefixes = list().ok_or(MetadataError::Unavailable)?;
        let (system, mut found) = (self.view(GroupId::SYSTEM), Vec::new());
        for prefix in prefixes {
            let row = query::name(&system, &prefix.bucket)?;
            if let Some(row) = row.filter(|row| row.owner == prefix.owner) {
                found.push((row.bucket, row.group()?, prefix));
            }
        }
        Ok(Residents(Arc::new(found)))
    }
}

impl Residents {
    /// Whether a version with this key and row is resident.
    pub(crate) fn has(&self, bucket: BucketId, key: &ObjectKey, row: &VersionRow) -> bool {
        self.0.iter().filter(|(id, ..)| *id == bucket).any(|(.., it)| {
            let rest = key.as_str().strip_prefix(it.prefix.as_str());
            rest.is_some_and(|rest| (it.is_resident)(rest, &row.user_metadata))
        })
    }

    /// Whether this is the transition of a resident version.
    pub(crate) fn prevents(
        &self,
        view: &IndexView,
        bucket: BucketId,
        key: &ObjectKey,
        removal: Removal,
    ) -> Result<bool, MetadataError> {
        if self.0.is_empty() || !matches!(removal.kind, RemovalKind::Transition(_)) {
            return Ok(false);
        }
        let version = version_key(bucket, key.as_bytes(), VersionSeq(removal.position));
        let row = query::get::<VersionRow>(view, &version)?;
        Ok(row.is_some_and(|row| self.has(bucket, key, &row)))
    }

    /// For each prefix, its group and what the rows of its versions begin with.
    pub(crate) fn stems(&self) -> impl Iterator<Item = (GroupId, Vec<u8>)> {
        self.0.iter().map(|(id, group, it)| (*group, version_key_stem(*id, it.prefix.as_bytes())))
    }
}
