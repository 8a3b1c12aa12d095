//! Entry points for the fuzz targets, and for the simulator when it damages stored bytes: parsers
//! of persisted bytes and messages whose types are private to the engine.
//!
//! Each function decodes bytes and returns them encoded again, or what they refer to; `None` if
//! they do not decode. Nothing else may use this module, and it contains no logic.

use coffer_types::BucketId;

pub use crate::background::cluster::fuzzing::{maintenance_request, maintenance_response};
use crate::compression::BodyDecompressor;
use crate::drive::shards::SegmentRow;
use crate::encryption::Sealer;
use crate::metadata::bucket_feed::{FailureRow, HeadRow};
use crate::metadata::command::{
    Command, Completion, CopyVersion, DropOnce, DropUpTo, ExpiryBatch, LifecycleCommand, NewPart,
    NewUpload, Write,
};
use crate::metadata::lifecycle::{ConfigurationRow, HintRow, PurgeRow, StateRow};
use crate::metadata::rehearsal::{ChangesRow, RehearsalRow, UndoRow};
use crate::metadata::rows::{
    AttributesRow, AuditRow, BucketRow, CompletionDueRow, CompletionRow, DeletedMemberRow,
    DocumentRow, ExtentRow, GcRow, LoadRow, NameRow, NullRow, ObjectRow, PackRow, PartRow,
    QueuedReceiptRow, ReceiptQueueRow, ReceiptRow, RefRow, Row, StatsRow, SweepRow, TrailRow,
    UploadRow, VersionRow,
};
use crate::metadata::tables;
use crate::metadata::tier::{DeletedPieceRow, HeldRow, TierRow};
use crate::model::FrameIndex;
use crate::model::kinds::DocumentKind;
use crate::model::{BucketEvent, ChangeTimes, FeedState, ReplicaRecord};
pub use crate::remote::fuzzing::{drive_report, drive_requests, drive_responses};

/// Kinds of rows that [`row`] knows.
pub const ROW_KINDS: u8 = 40;

/// A kind of document that the product does not have.
pub const fn document_kind(name: &'static str, is_sealed: bool) -> DocumentKind {
    DocumentKind::unlisted(name, is_sealed)
}

/// A command.
pub fn command(bytes: &[u8]) -> Option<Vec<u8>> {
    Command::decode(bytes).ok().map(|command| command.encode())
}

/// What a command changes, as clients name it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Touched {
    /// Nothing that a client sees.
    Nothing,
    /// A whole bucket, by its id.
    Bucket(BucketId),
    /// A whole bucket, by its name.
    Name(String),
    /// A key of a bucket.
    Key(BucketId, String),
    /// Documents: their kinds and names.
    Documents(Vec<(String, String)>),
}

/// What a logged command changes. `bytes` is its body, without the header.
pub fn touched(bytes: &[u8]) -> Option<Touched> {
    Command::decode(bytes).ok().map(touched_by)
}

fn touched_by(command: Command) -> Touched {
    match command {
        Command::Audited(_, command)
        | Command::Ordered(_, command)
        | Command::Requested(_, command)
        | Command::Rehearsed(command) => touched_by(*command),
        Command::RestoreVersion(restore) => touched_by(restore.version.command()),
        Command::Extended(extended) => touched_by(extended.write.command()),
        Command::SetAttribute(set) | Command::ImportAttribute(set) => {
            Touched::Key(set.bucket, set.key.as_str().to_owned())
        }
        Command::OpenBucket { bucket }
        | Command::BucketFeed(bucket, _)
        | Command::SetBucket { bucket, .. }
        | Command::Lifecycle(
            LifecycleCommand::Set { bucket, .. }
            | LifecycleCommand::Remove { bucket }
            | LifecycleCommand::Expire(ExpiryBatch { bucket, .. }),
        )
        | Command::SealBucket { bucket }
        | Command::DropBucket { bucket }
        | Command::SetVersioning { bucket, .. }
        | Command::DropPrefix { bucket, .. }
        | Command::DropOnce(DropOnce { drop: DropUpTo { bucket, .. }, .. })
        | Command::DropUpTo(DropUpTo { bucket, .. }) => Touched::Bucket(bucket),
        Command::TakeName { name, .. } | Command::FreeName { name, .. } => {
            Touched::Name(name.as_str().to_owned())
        }
        Command::PutVersion(put) => Touched::Key(put.bucket, put.key.as_str().to_owned()),
        Command::DeleteVersion { bucket, key, .. }
        | Command::DeleteGoverned { bucket, key, .. }
        | Command::BeginUpload(NewUpload { bucket, key, .. })
        | Command::PutPart(NewPart { bucket, key, .. })
        | Command::CompleteUpload(Completion { bucket, key, .. })
        | Command::AbortUpload { bucket, key, .. }
        | Command::CopyVersion(CopyVersion { bucket, key, .. }) => {
            Touched::Key(bucket, key.as_str().to_owned())
        }
        Command::Collected { .. }
        | Command::Lifecycle(_)
        | Command::MoveExtents(_)
        | Command::Pack(_)
        | Command::Tier(..)
        | Command::Rehearsal(_)
        | Command::Noop
        | Command::FoundCluster(_)
        | Command::ChangeTopology(_)
        | Command::Orphans(_)
        | Command::ForgetCompletions { .. }
        | Command::Sweep { .. }
        | Command::TrimAudit { .. }
        | Command::OpenFeed { .. }
        | Command::AdvanceFeed { .. }
        | Command::CloseFeed { .. } => Touched::Nothing,
        Command::PutDocument { kind, name, .. } => Touched::Documents(vec![(kind, name)]),
        Command::WriteBatch(writes) => {
            if let Some(bucket) = writes.iter().find_map(Write::adds_to) {
                return Touched::Bucket(bucket);
            }
            let named = |write| match write {
                Write::Document(document) => Some((document.kind, document.name)),
                _ => None,
            };
            Touched::Documents(writes.into_iter().filter_map(named).collect())
        }
    }
}

/// A row of a group's index. `kind` selects its type, from 0 to [`ROW_KINDS`] - 1.
pub fn row(kind: u8, bytes: &[u8]) -> Option<Vec<u8>> {
    fn again<R: Row>(bytes: &[u8]) -> Option<Vec<u8>> {
        R::decode(bytes).ok().map(|row| row.encode())
    }
    match kind {
        0 => again::<NameRow>(bytes),
        1 => again::<LoadRow>(bytes),
        2 => again::<BucketRow>(bytes),
        3 => again::<StatsRow>(bytes),
        4 => again::<ObjectRow>(bytes),
        5 => again::<VersionRow>(bytes),
        6 => again::<NullRow>(bytes),
        7 => again::<ExtentRow>(bytes),
        8 => again::<GcRow>(bytes),
        9 => again::<DocumentRow>(bytes),
        10 => again::<RefRow>(bytes),
        11 => again::<UploadRow>(bytes),
        12 => again::<PartRow>(bytes),
        13 => again::<CompletionRow>(bytes),
        14 => again::<CompletionDueRow>(bytes),
        15 => again::<SweepRow>(bytes),
        16 => again::<TrailRow>(bytes),
        17 => again::<AuditRow>(bytes),
        18 => again::<ReceiptQueueRow>(bytes),
        19 => again::<QueuedReceiptRow>(bytes),
        20 => again::<ReceiptRow>(bytes),
        21 => again::<AttributesRow>(bytes),
        22 => again::<StateRow>(bytes),
        23 => again::<ConfigurationRow>(bytes),
        24 => again::<HintRow>(bytes),
        25 => again::<PurgeRow>(bytes),
        26 => again::<HeadRow>(bytes),
        27 => again::<FeedState>(bytes),
        28 => again::<BucketEvent>(bytes),
        29 => again::<ChangeTimes>(bytes),
        30 => again::<ReplicaRecord>(bytes),
        31 => again::<FailureRow>(bytes),
        32 => again::<PackRow>(bytes),
        33 => again::<DeletedMemberRow>(bytes),
        34 => again::<TierRow>(bytes),
        35 => again::<HeldRow>(bytes),
        36 => again::<DeletedPieceRow>(bytes),
        37 => again::<RehearsalRow>(bytes),
        38 => again::<ChangesRow>(bytes),
        39 => again::<UndoRow>(bytes),
        _ => None,
    }
}

/// A key of `versions`.
pub fn version_key(bytes: &[u8]) -> Option<Vec<u8>> {
    let (key, seq) = tables::parse_version_key(bytes)?;
    let bucket = BucketId::from_bytes(*bytes.first_chunk()?);
    Some(tables::version_key(bucket, key.as_bytes(), seq))
}

/// A key of `refs`.
pub fn ref_key(bytes: &[u8]) -> Option<Vec<u8>> {
    let (bucket, seq, part) = tables::parse_ref_key(bytes)?;
    let extent = coffer_types::ExtentId::from_bytes(*bytes.first_chunk()?);
    Some(tables::ref_key(extent, bucket, seq, part))
}

/// A key of `gc`.
pub fn gc_key(bytes: &[u8]) -> Option<Vec<u8>> {
    let (sequence, extent) = tables::parse_gc_key(bytes)?;
    Some(tables::gc_key(sequence, extent))
}

/// A value that was sealed with a store key for a name; returns the decrypted value.
pub fn sealed(key: &[u8; 32], name: &[u8], bytes: &[u8]) -> Option<Vec<u8>> {
    Sealer::new(key).open(name, bytes).ok().map(|value| value.to_vec())
}

/// A body of compressed frames, with an index that the first bytes of the input choose. Returns the
/// plain bytes of a range.
pub fn compressed_frames(bytes: &[u8]) -> Option<Vec<u8>> {
    let ((index, size, first, len), frames): ((FrameIndex, u32, u32, u32), _) =
        postcard::take_from_bytes(bytes).ok()?;
    let wanted = u64::from(first)..u64::from(first) + u64::from(len);
    let mut decompressor = BodyDecompressor::new(std::sync::Arc::default());
    let read = decompressor.push(Some(&index), size.into(), wanted).ok()?;
    let read = usize::try_from(read.start).ok()?..usize::try_from(read.end).ok()?;
    let (mut frames, mut plain) = (bytes::Bytes::copy_from_slice(frames.get(read)?), Vec::new());
    while !decompressor.is_done() {
        plain.extend_from_slice(&decompressor.next(&mut frames).ok()??);
    }
    assert_eq!(plain.len(), len as usize, "a range has the requested length");
    Some(plain)
}

/// A row of the drive index's `segments`.
pub fn segment_row(bytes: &[u8]) -> Option<Vec<u8>> {
    SegmentRow::from_bytes(bytes).ok().map(|row| row.to_bytes().to_vec())
}
