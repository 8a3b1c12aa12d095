//! Finding the bucket and the version that a call is about.

use coffer_types::{BucketId, GroupId, ObjectKey, PartNumber, VersionSeq};

use super::{ObjectError, RangeCondition, ReadCondition, TagCondition, VersionId, VersionInfo};
use crate::bucket::{BucketError, BucketRef, read};
use crate::damage::DamagedVersion;
use crate::index::IndexView;
use crate::metadata::MetadataError;
use crate::metadata::query::{self, KeyView};
use crate::metadata::rows::{BucketRow, BucketState, VersionRow};
use crate::model::{Attributes, ClockHistory, Retention};
use crate::store::Store;

/// An open bucket and its group's index at one position.
pub(crate) struct Target {
    pub(crate) bucket: BucketId,
    pub(crate) group: GroupId,
    pub(crate) row: BucketRow,
    pub(crate) view: IndexView,
    /// For the dates of expiration; `None` in a bucket without rules.
    pub(crate) clock: Option<ClockHistory>,
}

impl Target {
    /// One of its keys.
    pub(crate) fn key<'v>(&'v self, key: &'v ObjectKey) -> KeyView<'v> {
        KeyView::new(&self.view, self.bucket, &self.row, key)
    }

    /// Everything about a version of one of its keys, except when it expires.
    pub(crate) fn info(&self, key: ObjectKey, found: Found) -> Result<VersionInfo, MetadataError> {
        let attributes = query::attributes(self.key(&key), found.seq)?;
        Ok(query::info(key, found.seq, found.row, attributes, found.is_latest))
    }

    /// Rejects attributes that a new version cannot have, before its body is received.
    pub(crate) fn check_attributes(
        &self,
        store: &Store,
        attributes: Option<&Attributes>,
    ) -> Result<(), ObjectError> {
        match attributes {
            Some(attributes) if attributes.has_lock() => {
                self.check_lock(store, attributes.retention)
            }
            _ => Ok(()),
        }
    }

    /// Rejects a request that sets a lock unless the bucket has object lock, and the retention, if
    /// there is one, ends in the future.
    pub(crate) fn check_lock(
        &self,
        store: &Store,
        retention: Option<Retention>,
    ) -> Result<(), ObjectError> {
        if self.row.lock.is_none() {
            return Err(ObjectError::LockNotEnabled);
        }
        if retention.is_some_and(|retention| retention.until <= store.world().clock.wall()) {
            return Err(ObjectError::RetentionInPast);
        }
        Ok(())
    }
}

/// Finds an open bucket.
pub(crate) fn target(store: &Store, bucket: &BucketRef) -> Result<Target, ObjectError> {
    let missing = || ObjectError::NoSuchBucket(bucket.name().clone());
    let (id, group) = read::place(store, bucket).map_err(|error| match error {
        BucketError::Metadata(error) => error.into(),
        _ => missing(),
    })?;
    let view = store.view(group);
    let row = query::bucket(&view, id)?.ok_or_else(missing)?;
    if row.state != BucketState::Open {
        return Err(missing());
    }
    let clock = row.lifecycle.map(|_| store.clock_history());
    Ok(Target { bucket: id, group, row, view, clock })
}

pub(crate) fn first_existing(
    store: &Store,
    bucket: &BucketRef,
    keys: &[ObjectKey],
) -> Result<Option<usize>, ObjectError> {
    let target = target(store, bucket)?;
    for (position, key) in keys.iter().enumerate() {
        if query::current(target.key(key))?.is_some() {
            return Ok(Some(position));
        }
    }
    Ok(None)
}

/// A version with bytes.
pub(crate) struct Found {
    pub(crate) seq: VersionSeq,
    pub(crate) row: VersionRow,
    pub(crate) is_latest: bool,
}

impl Found {
    /// The id by which clients name it.
    pub(crate) fn id(&self) -> VersionId {
        id_of(self.seq, &self.row)
    }
}

/// Finds the version that a read is about.
pub(crate) fn version(
    target: &Target,
    key: &ObjectKey,
    id: Option<VersionId>,
) -> Result<Found, ObjectError> {
    let at = target.key(key);
    let newest = query::newest(at)?;
    let Some(id) = id else {
        let (seq, row) = newest.ok_or(ObjectError::NoSuchKey { delete_marker: None })?;
        if row.delete_marker {
            return Err(ObjectError::NoSuchKey { delete_marker: Some(id_of(seq, &row)) });
        }
        return Ok(Found { seq, row, is_latest: true });
    };
    let found = match newest {
        Some((seq, row)) if id_of(seq, &row) == id => Some((seq, row, true)),
        Some(_) => query::version(at, id.into())?.map(|(seq, row)| (seq, row, false)),
        None => None,
    };
    let (seq, row, is_latest) = found.ok_or(ObjectError::NoSuchVersion(id))?;
    if row.delete_marker {
        return Err(ObjectError::IsDeleteMarker { version: id, modified: row.modified });
    }
    Ok(Found { seq, row, is_latest })
}

/// Whether a damaged version was neither deleted nor overwritten. If that cannot be read, it counts
/// as damaged still.
pub(crate) fn exists(store: &Store, damaged: &DamagedVersion) -> bool {
    let Some(bucket) = damaged.bucket.clone() else { return true };
    let found = target(store, &bucket.into())
        .and_then(|target| version(&target, &damaged.key, Some(damaged.version)));
    match found {
        Ok(found) => found.seq == damaged.seq,
        Err(error) => !matches!(
            error,
            ObjectError::NoSuchBucket(_)
                | ObjectError::NoSuchVersion(_)
                | ObjectError::IsDeleteMarker { .. }
        ),
    }
}

fn id_of(seq: VersionSeq, row: &VersionRow) -> VersionId {
    row.name(seq).into()
}

/// Decides a read's conditions in the order of RFC 9110, section 13.2.2.
pub(crate) fn check(condition: &ReadCondition, info: &VersionInfo) -> Result<(), ObjectError> {
    let matches = |wanted: &TagCondition| match wanted {
        TagCondition::Any => true,
        TagCondition::OneOf(tags) => tags.contains(&info.etag),
    };
    let modified = info.modified.as_secs();
    match (&condition.if_match, condition.if_unmodified_since) {
        (Some(wanted), _) if !matches(wanted) => {
            return Err(ObjectError::PreconditionFailed("If-Match"));
        }
        (None, Some(since)) if modified > since.as_secs() => {
            return Err(ObjectError::PreconditionFailed("If-Unmodified-Since"));
        }
        _ => {}
    }
    let not_modified = match (&condition.if_none_match, condition.if_modified_since) {
        (Some(unwanted), _) => matches(unwanted),
        (None, Some(since)) => modified <= since.as_secs(),
        (None, None) => false,
    };
    if not_modified {
        return Err(ObjectError::NotModified { info: Box::new(info.clone()) });
    }
    Ok(())
}

impl ReadCondition {
    /// Whether a requested range counts for the version that was found.
    pub fn range_counts(&self, info: &VersionInfo) -> bool {
        match &self.if_range {
            None => true,
            Some(RangeCondition::Tag(tag)) => *tag == info.etag,
            Some(RangeCondition::Modified(at)) => at.as_secs() == info.modified.as_secs(),
            Some(RangeCondition::Unknown) => false,
        }
    }
}

impl VersionInfo {
    /// First offset and length of a part. An object put in one piece has one part, the first.
    ///
    /// # Errors
    /// [`ObjectError::NoSuchPart`].
    pub fn part(&self, number: PartNumber) -> Result<(u64, u64), ObjectError> {
        match self.parts.find(number) {
            Some(place) => Ok((place.offset, place.size)),
            None if self.parts.is_empty() && number.get() == 1 => Ok((0, self.size)),
            None => Err(ObjectError::NoSuchPart { count: self.parts.count().max(1) }),
        }
    }
}

#[cfg(test)]
mod tests {
    use coffer_types::Timestamp;

    use super::*;
    use crate::object::{ChecksumKind, ETag, PartLayout};

    fn info() -> VersionInfo {
        VersionInfo {
            key: ObjectKey::parse("k").expect("valid"),
            version: VersionId::Null,
            is_latest: true,
            is_delete_marker: false,
            modified: Timestamp::from_millis(10_500),
            size: 1,
            etag: ETag::new("a"),
            class: 0,
            headers: Vec::new(),
            user_metadata: Vec::new(),
            checksums: Vec::new(),
            checksum_kind: ChecksumKind::FullObject,
            parts: PartLayout::default(),
            position: VersionSeq(0),
            attributes: None,
            encryption: None,
            expiration: None,
            restore: None,
            replication: None,
        }
    }

    fn verdict(condition: &ReadCondition) -> &'static str {
        match check(condition, &info()) {
            Ok(()) => "ok",
            Err(ObjectError::PreconditionFailed(_)) => "failed",
            Err(ObjectError::NotModified { .. }) => "not modified",
            Err(other) => panic!("{other}"),
        }
    }

    #[allow(clippy::unnecessary_wraps)] // the fields of conditions are options
    fn tag(text: &str) -> Option<TagCondition> {
        Some(TagCondition::OneOf(vec![ETag::new(text)]))
    }

    #[allow(clippy::unnecessary_wraps)] // the fields of conditions are options
    fn at(secs: u64) -> Option<Timestamp> {
        Some(Timestamp::from_millis(secs * 1_000))
    }

    const NONE: ReadCondition = ReadCondition {
        if_match: None,
        if_none_match: None,
        if_modified_since: None,
        if_unmodified_since: None,
        if_range: None,
    };

    #[test]
    fn one_condition() {
        let by_tag = |wanted| ReadCondition { if_match: wanted, ..NONE };
        let by_other = |unwanted| ReadCondition { if_none_match: unwanted, ..NONE };
        let newer = |secs| ReadCondition { if_modified_since: at(secs), ..NONE };
        let older = |secs| ReadCondition { if_unmodified_since: at(secs), ..NONE };
        let cases = [
            (NONE, "ok"),
            (by_tag(tag("a")), "ok"),
            (by_tag(tag("b")), "failed"),
            (by_tag(Some(TagCondition::Any)), "ok"),
            (by_other(tag("a")), "not modified"),
            (by_other(tag("b")), "ok"),
            (newer(10), "not modified"),
            (newer(9), "ok"),
            (older(10), "ok"),
            (older(9), "failed"),
        ];
        for (condition, expected) in cases {
            assert_eq!(verdict(&condition), expected, "{condition:?}");
        }
    }

    #[test]
    fn a_range_counts_only_for_the_version_that_the_client_has() {
        let counts = |if_range| ReadCondition { if_range, ..NONE }.range_counts(&info());
        let cases = [
            (None, true),
            (Some(RangeCondition::Tag(ETag::new("a"))), true),
            (Some(RangeCondition::Tag(ETag::new("b"))), false),
            (at(10).map(RangeCondition::Modified), true),
            (at(11).map(RangeCondition::Modified), false),
            (Some(RangeCondition::Unknown), false),
        ];
        for (if_range, expected) in cases {
            assert_eq!(counts(if_range.clone()), expected, "{if_range:?}");
        }
    }

    #[test]
    fn a_tag_outweighs_the_date_beside_it() {
        let matching = ReadCondition { if_match: tag("a"), if_unmodified_since: at(9), ..NONE };
        assert_eq!(verdict(&matching), "ok");
        let other = ReadCondition { if_none_match: tag("b"), if_modified_since: at(10), ..NONE };
        assert_eq!(verdict(&other), "ok");
    }
}
