//! Getting an object, or only its metadata.

pub(crate) mod content;

use std::pin::Pin;

use bytes::Bytes;
use coffer_types::{GroupId, ObjectKey, PartNumber};
use futures::{Stream, StreamExt, stream};

use self::content::{Content, Location, once};
use super::find::{self, Found, Target};
use super::{ObjectError, ReadCondition, VersionId, VersionInfo};
use crate::bucket::BucketRef;
use crate::damage::DamagedVersion;
use crate::encryption::DataKey;
use crate::extents::Opened;
use crate::keys::{self, Span};
use crate::lifecycle;
use crate::metadata::bucket_feed;
use crate::metadata::tables::version_key;
use crate::metadata::tier::{has_damaged_piece, restore_status};
use crate::model::{Expiration, ReadOptions};
use crate::ports::ReadError;
use crate::store::Store;

/// Which bytes of an object to read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ByteRange {
    /// From an offset to the end.
    From(u64),
    /// From the first to the last offset, both included; the last may be past the end.
    Between(u64, u64),
    /// This many bytes at the end.
    Last(u64),
}

impl ByteRange {
    /// First offset and length within an object of `size` bytes; `None` if nothing is inside.
    pub fn within(self, size: u64) -> Option<(u64, u64)> {
        let (first, end) = match self {
            Self::From(first) => (first, size),
            Self::Between(first, last) if first <= last => {
                (first, last.saturating_add(1).min(size))
            }
            Self::Between(..) => return None,
            Self::Last(count) => (size.saturating_sub(count), size),
        };
        (first < end).then(|| (first, end - first))
    }

    /// Whether a read of an object of this size obeys the range. The end of an empty object is
    /// satisfiable but has no offsets, so it is read whole (RFC 9110, sections 14.1.2 and 14.2).
    pub fn applies_to(self, size: u64) -> bool {
        size > 0 || !matches!(self, Self::Last(1..))
    }
}

/// What to read.
#[derive(Clone, Debug)]
pub struct GetObject {
    /// From which bucket.
    pub bucket: BucketRef,
    /// Which key.
    pub key: ObjectKey,
    /// Which version; `None` for the current one.
    pub version: Option<VersionId>,
    /// Which bytes; `None` for all.
    pub range: Option<ByteRange>,
    /// Which part, instead of a range. An object put in one piece has one, the first.
    pub part: Option<PartNumber>,
    /// Conditions on what is found.
    pub condition: ReadCondition,
    /// The key to decrypt with, and the version to expect.
    pub options: ReadOptions,
}

/// The verified bytes of a read.
pub type ByteStream = Pin<Box<dyn Stream<Item = Result<Bytes, ObjectError>> + Send>>;

/// An object found by a read, and its bytes.
pub struct ObjectRead {
    /// The metadata of the version.
    pub info: VersionInfo,
    /// First offset and length of what `body` returns; `None` if everything was requested.
    pub range: Option<(u64, u64)>,
    /// The bytes. Every piece is verified before it is returned; an error must abort the response.
    pub body: ByteStream,
}

/// Finds a version; range and part are ignored. This works without the version's key, but then its
/// checksums are left out if the key hides them.
pub(crate) fn head(store: &Store, get: &GetObject) -> Result<VersionInfo, ObjectError> {
    let target = find::target(store, &get.bucket)?;
    let found = expected_version(&target, &get.key, get.version, &get.options)?;
    head_of(store, &target, get, found)
}

/// The same for a version that was found.
pub(crate) fn head_of(
    store: &Store,
    target: &Target,
    get: &GetObject,
    found: Found,
) -> Result<VersionInfo, ObjectError> {
    let (envelope, customer_key) = (&found.row.key_envelope, &get.options.customer_key);
    let data_key = keys::for_metadata(store, envelope.as_deref(), customer_key.as_ref())?;
    let info = describe(target, get.key.clone(), found, data_key.as_deref())?;
    find::check(&get.condition, &info)?;
    Ok(info)
}

/// Finds a version, which must be the one that the call was authorized for.
pub(crate) fn expected_version(
    target: &Target,
    key: &ObjectKey,
    id: Option<VersionId>,
    options: &ReadOptions,
) -> Result<Found, ObjectError> {
    let found = find::version(target, key, id)?;
    if options.expected.is_some_and(|expected| expected != found.seq) {
        return Err(ObjectError::Conflict);
    }
    Ok(found)
}

/// The metadata of a version as a reader gets it, who has its data key or not.
pub(crate) fn describe(
    target: &Target,
    key: ObjectKey,
    found: Found,
    data_key: Option<&DataKey>,
) -> Result<VersionInfo, ObjectError> {
    let mut info = target.info(key, found)?;
    let VersionInfo { checksums, checksum_kind, etag, encryption, .. } = &mut info;
    keys::reveal(data_key, encryption.as_ref(), checksums, *checksum_kind, etag);
    info.replication = bucket_feed::status(&target.view, target.bucket, &info)?;
    if info.class != 0 {
        let version = version_key(target.bucket, info.key.as_bytes(), info.position);
        info.restore = restore_status(&target.view, &version)?;
    }
    if let Target { view, bucket, row, clock: Some(clock), .. } = target {
        info.expiration = lifecycle::expiration_of(view, *bucket, row, &info, clock)?;
    }
    Ok(info)
}

/// When a lifecycle rule will remove a version that was just written. The write has succeeded, so
/// a failure here only means that the date is not reported.
pub(crate) fn expiration_of_new(
    store: &Store,
    bucket: &BucketRef,
    key: &ObjectKey,
    version: VersionId,
) -> Option<Expiration> {
    let target = find::target(store, bucket).ok()?;
    let found = find::version(&target, key, Some(version)).ok()?;
    describe(&target, key.clone(), found, None).ok()?.expiration
}

/// Whether a read or the scrub has found the version damaged: in its tier, or on the drives since startup.
pub(crate) fn is_damaged(store: &Store, get: GetObject) -> Result<bool, ObjectError> {
    let target = find::target(store, &get.bucket)?;
    let found = find::version(&target, &get.key, get.version)?;
    if has_damaged_piece(&target.view, target.bucket, &found.row)? {
        return Ok(true);
    }
    let info = target.info(get.key, found)?;
    Ok(store.failed_reads().has(&damage_name(&get.bucket, &info)))
}

/// How a version is named in the list of damaged ones.
pub(crate) fn damage_name(bucket: &BucketRef, info: &VersionInfo) -> DamagedVersion {
    DamagedVersion {
        bucket: Some(bucket.name().clone()),
        key: info.key.clone(),
        version: info.version,
        seq: info.position,
    }
}

/// Finds a version and opens its bytes. A small read is complete when this returns; a large one
/// continues while the body is polled.
pub(crate) async fn get(store: &Store, get: GetObject) -> Result<ObjectRead, ObjectError> {
    let pass = store.read_gate().enter();
    // In a block, so that none of its values are kept in the future.
    let (info, range, group, content) = {
        let target = find::target(store, &get.bucket)?;
        let mut found = expected_version(&target, &get.key, get.version, &get.options)?;
        let customer_key = get.options.customer_key.as_ref();
        let location = Location::take(store, &mut found.row, customer_key)?;
        let info = describe(&target, get.key, found, location.key.as_deref())?;
        find::check(&get.condition, &info)?;
        let range = get.range.filter(|_| get.condition.range_counts(&info));
        let range = wanted_range(&info, range, get.part)?;
        let (first, len) = range.unwrap_or((0, info.size));
        let wanted = Span { first, len };
        let content = location.content(store, &target, &info.parts, customer_key, wanted)?;
        (info, range, target.group, content)
    };
    let body = open(store, group, content, || damage_name(&get.bucket, &info)).await?;
    drop(pass);
    Ok(ObjectRead { info, range, body })
}

/// First offset and length of the requested bytes; `None` for everything.
fn wanted_range(
    info: &VersionInfo,
    range: Option<ByteRange>,
    part: Option<PartNumber>,
) -> Result<Option<(u64, u64)>, ObjectError> {
    if let Some(number) = part {
        return info.part(number).map(Some);
    }
    let unsatisfiable = ObjectError::RangeNotSatisfiable { size: info.size };
    let range = range.filter(|range| range.applies_to(info.size));
    range.map(|wanted| wanted.within(info.size).ok_or(unsatisfiable)).transpose()
}

/// Opens stored bytes as plaintext. When this returns, they are read or their extents are leased.
/// `version` names the version to report if they cannot be read.
pub(crate) async fn open(
    store: &Store,
    group: GroupId,
    content: Content,
    version: impl Fn() -> DamagedVersion,
) -> Result<ByteStream, ObjectError> {
    let Some(stored) = content.read(store, group).await.transpose() else {
        return Ok(stream::empty().boxed());
    };
    let opened = stored.and_then(|stored| content.decode(store, stored));
    Ok(match opened.map_err(|error| failed(store, &version(), error))? {
        Opened::Whole(bytes) => once(bytes),
        Opened::Pieces(body) => {
            let (store, version) = (store.clone(), version());
            body.map(move |piece| piece.map_err(|error| failed(&store, &version, error))).boxed()
        }
    })
}

/// Logs that the bytes of a version could not be read, and records it for the health report unless
/// the problem is temporary. Returns the error for the reader.
fn failed(store: &Store, version: &DamagedVersion, error: ReadError) -> ObjectError {
    // As a text, so that it is quoted: a key may contain anything.
    let name = version.to_string();
    if store.is_closing() && matches!(error, ReadError::Index(_)) {
        tracing::debug!(version = name, %error, "a read has outlived its store");
        return error.into();
    }
    if let ReadError::Tier(_) = error {
        // The tier's jobs examine the failure, and report it once.
        tracing::debug!(version = name, %error, "bytes of an object are out of reach");
        return error.into();
    }
    if let ReadError::NotNow { .. } = error {
        // A member logs once which nodes are away, instead of every read that this affects.
        if store.extents().cluster().is_some() {
            tracing::debug!(version = name, %error, "bytes of an object are out of reach");
        } else {
            tracing::warn!(version = name, %error, "bytes of an object cannot be read for now");
        }
        return error.into();
    }
    tracing::error!(version = name, %error, "bytes of an object could not be read");
    let error = ObjectError::from(error);
    let why = store.drives().members().out_of_reach().map_or_else(|| error.to_string(), Into::into);
    if store.failed_reads().note(version, &why) {
        store.extents().count_again();
    }
    error
}

#[cfg(test)]
mod tests {
    use coffer_types::{ExtentId, WriterEpoch};

    use super::*;
    use crate::metadata::rows::{ExtentRun, cut};

    #[test]
    fn ranges_within_an_object() {
        let cases = [
            (ByteRange::From(0), 10, Some((0, 10))),
            (ByteRange::From(9), 10, Some((9, 1))),
            (ByteRange::From(10), 10, None),
            (ByteRange::Between(2, 4), 10, Some((2, 3))),
            (ByteRange::Between(2, u64::MAX), 10, Some((2, 8))),
            (ByteRange::Between(4, 2), 10, None),
            (ByteRange::Last(3), 10, Some((7, 3))),
            (ByteRange::Last(30), 10, Some((0, 10))),
            (ByteRange::Last(0), 10, None),
            (ByteRange::From(0), 0, None),
        ];
        for (range, size, expected) in cases {
            assert_eq!(range.within(size), expected, "{range:?} of {size}");
        }
    }

    #[test]
    fn a_range_is_cut_from_the_runs_it_touches() {
        let extent = |counter| ExtentId { epoch: WriterEpoch(1), counter };
        let run = |counter, offset, len| ExtentRun { extent: extent(counter), offset, len };
        let runs = [run(1, 0, 10), run(2, 5, 10), run(3, 0, 10)];
        let pieces = |first, len| -> Vec<_> {
            let wanted = cut(&runs, 0, first, len);
            wanted.iter().map(|run| (run.extent.counter, run.offset, run.len)).collect()
        };
        assert_eq!(pieces(0, 30), [(1, 0, 10), (2, 5, 10), (3, 0, 10)]);
        assert_eq!(pieces(12, 3), [(2, 7, 3)]);
        assert_eq!(pieces(9, 12), [(1, 9, 1), (2, 5, 10), (3, 0, 1)]);
        assert_eq!(pieces(0, 0), []);
    }
}
