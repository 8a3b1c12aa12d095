//! The lines about versions in the lists of a kept bucket. Operators read them, and lists outlive
//! releases, so no field may be renamed. Sites below level 11 wrote only the fields up to `attributes`,
//! and for a deletion or an ACL only the first four.

use coffer_storage_engine::feed::{SharedAttributes, VersionIdentity};
use coffer_storage_engine::object::{ETag, VersionInfo};
use coffer_types::{BucketName, ObjectKey, Timestamp};
use serde::{Deserialize, Serialize};

use super::content::Content;

/// What only one site had.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Change {
    Version,
    DeleteMarker,
    Deletion,
    Attributes,
    Acl,
    /// A version whose encryption key was deleted, or whose bytes are damaged. It has no copy.
    Unreadable,
    /// A version that also stays in its bucket. It has another line as well.
    Locked,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Line {
    pub(crate) change: Change,
    pub(crate) bucket: BucketName,
    pub(crate) key: ObjectKey,
    pub(crate) version_id: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) modified: Option<Timestamp>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) size: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) etag: Option<ETag>,
    /// The key of its copy.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) kept_as: Option<ObjectKey>,
    /// The key bucket with its copy, unless that is beside the list.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) kept_in: Option<BucketName>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) attributes: Option<SharedAttributes>,
    /// Those that the other site had received.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) sent_attributes: Option<SharedAttributes>,
    /// The version id of its copy.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) kept_version_id: Option<String>,
    /// The version as it was. Its copy has no lock and no ACL.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) content: Option<Content>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) place: Option<Place>,
    /// The other site's ACL and this one's, if the other site is known not to have changed its own.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) acl: Option<[Option<Vec<u8>>; 2]>,
    /// Tells the write from a later one of the same version, or of the same ACL, at this site.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) position: Option<u64>,
    /// Why it is unreadable.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) reason: Option<String>,
}

/// Where a version or a delete marker was.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Place {
    pub(crate) bucket: Protection,
    /// The dates of the nearest older versions that both sites had.
    pub(crate) above: Vec<Timestamp>,
    /// The date of the null version that it had replaced, and that the other site had.
    pub(crate) replaces: Option<Timestamp>,
    /// Whether the other site is known to have had it, and deleted it.
    pub(crate) was_deleted: bool,
}

/// What protects the objects of a bucket.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Protection {
    /// Tells the bucket from others of its name.
    pub(crate) token: u64,
    /// A digest of its owner and its policy.
    pub(crate) policy: String,
    pub(crate) is_public: bool,
}

impl Protection {
    /// Whether objects that had the `earlier` protection may get this one.
    pub(crate) fn may_succeed(&self, earlier: &Self) -> bool {
        (self.token == earlier.token || self.policy == earlier.policy)
            && (earlier.is_public || !self.is_public)
    }
}

impl Line {
    pub(crate) fn new(
        change: Change,
        bucket: &BucketName,
        key: &ObjectKey,
        version: &VersionIdentity,
    ) -> Self {
        Self {
            change,
            bucket: bucket.clone(),
            key: key.clone(),
            version_id: version.id.to_string(),
            modified: Some(version.modified),
            size: None,
            etag: Some(version.etag.clone()),
            kept_as: None,
            kept_in: None,
            attributes: None,
            sent_attributes: None,
            kept_version_id: None,
            content: None,
            place: None,
            acl: None,
            position: None,
            reason: None,
        }
    }

    pub(crate) fn of(change: Change, bucket: &BucketName, info: &VersionInfo) -> Self {
        let line = Self::new(change, bucket, &info.key, &VersionIdentity::of(info));
        Self { size: Some(info.size), position: Some(info.position.0), ..line }
    }

    pub(crate) fn identity(&self) -> Option<VersionIdentity> {
        let id = self.version_id.parse().ok()?;
        Some(VersionIdentity { id, modified: self.modified?, etag: self.etag.clone()? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_from_below_level_11_are_read() {
        let version = r#"{"bucket":"plain","change":"version","etag":"e","keptAs":"objects/plain/k",
            "key":"k","modified":5,"size":1,"versionId":"null"}"#;
        let line: Line = serde_json::from_str(version).unwrap();
        assert_eq!(line.identity().unwrap().modified, Timestamp::from_millis(5));
        assert!(line.kept_as.is_some() && line.content.is_none());

        let deletion = r#"{"bucket":"plain","change":"deletion","key":"k","versionId":"null"}"#;
        let line: Line = serde_json::from_str(deletion).unwrap();
        assert_eq!((line.change, line.identity()), (Change::Deletion, None));
    }

    #[test]
    fn objects_return_only_to_a_bucket_that_protects_them_as_well() {
        let of = |token, policy: &str, is_public| Protection {
            token,
            policy: policy.to_owned(),
            is_public,
        };
        let earlier = of(1, "a", false);
        assert!(of(1, "b", false).may_succeed(&earlier) && of(2, "a", false).may_succeed(&earlier));
        assert!(
            !of(2, "b", false).may_succeed(&earlier) && !of(1, "a", true).may_succeed(&earlier)
        );
        assert!(of(1, "a", true).may_succeed(&of(1, "a", true)));
    }
}
