//! Rejects a write that cannot fit its bucket's quota before its body is received.

use coffer_types::{ObjectKey, PartNumber, UploadId};

use super::ObjectError;
use super::find::Target;
use crate::metadata::rows::PartRow;
use crate::metadata::tables::part_key;
use crate::metadata::{MetadataError, query, quota};
use crate::model::{VersionName, Versioning};

impl Target {
    /// For a new version of a key.
    pub(crate) fn check_quota(
        &self,
        key: &ObjectKey,
        size: Option<u64>,
    ) -> Result<(), ObjectError> {
        self.check_growth(size, || {
            if self.row.versioning == Versioning::Enabled {
                return Ok(0);
            }
            Ok(query::version(self.key(key), VersionName::Null)?.map_or(0, |(_, row)| row.size))
        })
    }

    /// For a part of an upload.
    pub(crate) fn check_part_quota(
        &self,
        upload: UploadId,
        number: PartNumber,
        size: Option<u64>,
    ) -> Result<(), ObjectError> {
        self.check_growth(size, || {
            let key = part_key(self.bucket, upload.0, number.get());
            Ok(query::get::<PartRow>(&self.view, &key)?.map_or(0, |row| row.size))
        })
    }

    /// The size of what the write replaces is looked up only if it matters.
    fn check_growth(
        &self,
        size: Option<u64>,
        replaced: impl FnOnce() -> Result<u64, MetadataError>,
    ) -> Result<(), ObjectError> {
        let Some((limit, size)) = self.row.quota.zip(size) else { return Ok(()) };
        let used = quota::used(&query::stats(&self.view, self.bucket)?);
        let fits = |growth| quota::check(limit, used, growth).is_ok();
        if fits(size) || fits(size.saturating_sub(replaced()?)) {
            Ok(())
        } else {
            Err(ObjectError::QuotaExceeded)
        }
    }
}
