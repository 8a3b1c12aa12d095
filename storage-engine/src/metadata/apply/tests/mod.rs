//! The state machine against a model.

mod attributes;
mod feeds;
mod histories;
mod imports;
mod locks;
mod model;
mod quotas;
mod receipts;
mod rehearsals;

use std::path::Path;
use std::sync::Arc;

use coffer_types::{
    BucketId, BucketName, ExtentId, GroupId, ObjectKey, PartNumber, Timestamp, UploadId,
    VersionSeq, WriterEpoch,
};

use super::{LogPoint, apply};
use crate::drive::OsFileSystem;
use crate::format::command_header::LogTimes;
use crate::index::{Index, IndexOptions, IndexView, IndexWriter, Position};
use crate::metadata::command::{
    Command, Completion, CopyVersion, DocumentWrite, DropUpTo, NewExtent, NewPart, NewUpload,
    Outcome, PartBytes, PutVersion, SetAttribute, SourceVersion, Write, WriteExtras,
};
use crate::metadata::rows::{AttributesRow, BucketRow, DocumentRow};
use crate::metadata::tables::{GC, TABLES, document_key, version_key};
use crate::metadata::{invariants, query};
use crate::model::kinds::DocumentKind;
use crate::model::{
    AttributeChange, Attributes, ChecksumKind, PartLayout, TagCondition, TagRow, VersionName,
    WriteCondition,
};
use crate::planted::Planted;
use crate::ports::FileSystem;

const BUCKET: BucketId = BucketId { epoch: WriterEpoch(1), counter: 1 };

/// An index and its one writer.
struct Machine {
    index: Index,
    writer: IndexWriter,
    next: u64,
    _folder: tempfile::TempDir,
}

impl Machine {
    /// With an open bucket, made by the first command.
    fn new() -> Self {
        let mut machine = Self::empty();
        machine.apply(&Command::OpenBucket { bucket: BUCKET });
        machine
    }

    fn empty() -> Self {
        let folder = tempfile::tempdir().expect("a folder");
        let file_system: Arc<dyn FileSystem> = Arc::new(OsFileSystem);
        let options = IndexOptions {
            name: "group-1".to_owned(),
            tables: TABLES,
            cache_bytes: 1 << 20,
            runs: crate::index::RunOptions::default(),
        };
        let path: &Path = &folder.path().join("g.redb");
        let (index, writer) = Index::create(&file_system, path, &options).expect("creates");
        Self { index, writer, next: 1, _folder: folder }
    }

    /// Applies the next command; each one advances the log time by a second.
    fn apply(&mut self, command: &Command) -> Outcome {
        let time = Timestamp::from_millis(self.next * 1_000);
        self.apply_at(LogTimes { clock: time, log: time }, command)
    }

    fn apply_at(&mut self, times: LogTimes, command: &Command) -> Outcome {
        let index = self.next;
        self.next += 1;
        let bytes = command.encode();
        assert_eq!(Command::decode(&bytes).expect("decodes"), *command);
        let mut transaction = self.writer.begin();
        let point = LogPoint { group: GroupId(1), index, times };
        let outcome = apply(&mut transaction, point, command, Planted::default()).expect("applies");
        transaction.commit(Position { index, ..Position::default() });
        outcome
    }

    fn view(&self) -> IndexView {
        self.index.view()
    }

    /// Sweeps, a few rows at a time, until nothing is left.
    fn sweep(&mut self) {
        while !matches!(self.apply(&Command::Sweep { limit: 3 }), Outcome::Swept { idle: true, .. })
        {
        }
    }

    /// Applies a write that must succeed, and returns its position.
    fn write(&mut self, command: &Command) -> VersionSeq {
        let outcome = self.apply(command);
        assert!(outcome.took_effect(), "{outcome:?}");
        VersionSeq(self.next - 1)
    }

    fn attributes(&self, name: &str, position: VersionSeq) -> Option<AttributesRow> {
        query::get(&self.view(), &version_key(BUCKET, name.as_bytes(), position)).expect("readable")
    }

    fn assert_consistent(&self) {
        assert_eq!(invariants::check_group(&self.view()).expect("readable"), [] as [String; 0]);
    }

    fn garbage(&self) -> usize {
        query::with_prefix(&self.view(), GC, &[]).count()
    }
}

fn key(key: &str) -> ObjectKey {
    ObjectKey::parse(key).expect("valid")
}

fn extent(counter: u64, len: u64) -> NewExtent {
    let id = ExtentId { epoch: WriterEpoch(1), counter };
    NewExtent { id, geometry: 0, code: 0, drives: vec![0], len, crc64: 0 }
}

/// A body of one extent with this number; of none, if it is empty.
fn extents(counter: u64, len: u64) -> Vec<NewExtent> {
    if len == 0 { Vec::new() } else { vec![extent(counter, len)] }
}

fn put(name: &str, counter: u64, size: u64, only_if_absent: bool) -> Command {
    Command::PutVersion(PutVersion {
        bucket: BUCKET,
        key: key(name),
        size,
        etag: TagRow::Text(counter.to_string()),
        headers: Vec::new(),
        user_metadata: Vec::new(),
        checksums: Vec::new(),
        extents: extents(counter, size),
        condition: WriteCondition {
            if_none_match: only_if_absent.then_some(TagCondition::Any),
            ..WriteCondition::default()
        },
        class: 0,
    })
}

fn delete(name: &str, version: Option<VersionName>) -> Command {
    let condition = WriteCondition::default();
    Command::DeleteVersion { bucket: BUCKET, key: key(name), version, condition }
}

fn begin(name: &str) -> Command {
    Command::BeginUpload(NewUpload {
        bucket: BUCKET,
        key: key(name),
        headers: Vec::new(),
        user_metadata: Vec::new(),
        checksum: None,
        class: 0,
    })
}

fn part(name: &str, upload: UploadId, number: u16, size: u64, bytes: PartBytes) -> Command {
    Command::PutPart(NewPart {
        bucket: BUCKET,
        key: key(name),
        upload,
        number: PartNumber::new(number).expect("within bounds"),
        size,
        etag: TagRow::Text(String::new()),
        crc64: 0,
        checksums: Vec::new(),
        bytes,
    })
}

fn complete(
    name: &str,
    upload: UploadId,
    changed: u64,
    parts: &[(u16, u64)],
    leaves_parts: bool,
) -> Command {
    let mut layout = PartLayout::default();
    for (number, size) in parts {
        layout.push(PartNumber::new(*number).expect("within bounds"), *size);
    }
    Command::CompleteUpload(Completion {
        bucket: BUCKET,
        key: key(name),
        upload,
        changed,
        layout,
        leaves_parts,
        etag: TagRow::Text(upload.to_string()),
        checksums: Vec::new(),
        checksum_kind: ChecksumKind::FullObject,
        list: [7; 16],
        remember_ms: 20_000,
        condition: WriteCondition::default(),
    })
}

fn source(name: &str, seq: u64) -> SourceVersion {
    SourceVersion { bucket: BUCKET, key: key(name), version: VersionSeq(seq) }
}

fn copy(name: &str, from: SourceVersion) -> Command {
    Command::CopyVersion(CopyVersion {
        bucket: BUCKET,
        key: key(name),
        source: from,
        headers: Vec::new(),
        user_metadata: Vec::new(),
        checksums: Vec::new(),
        checksum_kind: ChecksumKind::FullObject,
        condition: WriteCondition::default(),
        class: 0,
    })
}

fn with(command: Command, attributes: Attributes) -> Command {
    command.with_extras(WriteExtras { attributes: Some(Box::new(attributes)), encoded: None })
}

fn set(name: &str, position: VersionSeq, change: AttributeChange) -> Command {
    let set =
        SetAttribute { bucket: BUCKET, key: key(name), position, must_be_current: false, change };
    Command::SetAttribute(Box::new(set))
}

fn settings(view: &IndexView) -> BucketRow {
    query::bucket(view, BUCKET).expect("readable").expect("there")
}

fn bucket_name() -> BucketName {
    BucketName::parse("bucket").expect("valid")
}

#[test]
fn a_bucket_goes_only_when_empty() {
    let mut machine = Machine::empty();
    let seal = Command::SealBucket { bucket: BUCKET };
    assert_eq!(machine.apply(&put("a", 1, 5, false)), Outcome::NoBucket);
    machine.apply(&Command::OpenBucket { bucket: BUCKET });
    machine.apply(&put("a", 2, 5, false));
    assert_eq!(machine.apply(&seal), Outcome::NotEmpty);
    machine.apply(&delete("a", None));
    assert_eq!(machine.apply(&Command::DropBucket { bucket: BUCKET }), Outcome::NoBucket);
    assert_eq!(machine.apply(&seal), Outcome::Done);
    assert_eq!(machine.apply(&put("a", 3, 5, false)), Outcome::NoBucket);
    assert_eq!(machine.apply(&Command::DropBucket { bucket: BUCKET }), Outcome::Done);
    // The extents of all commands, accepted or refused, await collection.
    assert_eq!(machine.garbage(), 3);
}

#[test]
fn open_uploads_go_with_their_bucket() {
    let mut machine = Machine::new();
    let Outcome::UploadBegun { upload } = machine.apply(&begin("a")) else { panic!("begun") };
    machine.apply(&part("a", upload, 1, 5, PartBytes::New(extents(1, 5))));
    assert_eq!(machine.apply(&Command::SealBucket { bucket: BUCKET }), Outcome::Done);
    assert_eq!(machine.apply(&Command::DropBucket { bucket: BUCKET }), Outcome::Done);
    let late = part("a", upload, 2, 5, PartBytes::New(extents(2, 5)));
    assert_eq!(machine.apply(&late), Outcome::NoBucket);
    machine.sweep();
    assert_eq!(machine.garbage(), 2);
    let view = machine.view();
    let tables = (0..u8::try_from(TABLES.len()).expect("few")).map(crate::index::TableId);
    let left: Vec<_> = tables
        .filter(|table| query::with_prefix(&view, *table, &[]).count() > 0)
        .map(crate::metadata::tables::table_name)
        .collect();
    assert_eq!(left, ["gc"]);
}

#[test]
fn a_completion_is_remembered_for_its_time() {
    let mut machine = Machine::new();
    let Outcome::UploadBegun { upload } = machine.apply(&begin("a")) else { panic!("begun") };
    let changed = machine.next;
    machine.apply(&part("a", upload, 1, 5, PartBytes::New(extents(1, 5))));
    let early = complete("a", upload, changed - 1, &[(1, 5)], false);
    assert_eq!(machine.apply(&early), Outcome::UploadChanged);
    let done = complete("a", upload, changed, &[(1, 5)], false);
    assert!(matches!(machine.apply(&done), Outcome::Put { version: VersionName::Null, .. }));
    let remembered = |machine: &Machine| {
        let (view, key) = (machine.view(), key("a"));
        let at = query::KeyView::new(&view, BUCKET, &settings(&view), &key);
        query::completion(at, upload).expect("readable").is_some()
    };
    let forget = Command::ForgetCompletions { limit: 10 };
    machine.apply(&forget);
    assert!(remembered(&machine));
    assert_eq!(machine.apply(&done), Outcome::NoUpload);
    while machine.next < 26 {
        machine.apply(&forget);
    }
    assert!(!remembered(&machine));
}

#[test]
fn the_retired_commands_of_the_group_feed_leave_no_rows() {
    use crate::metadata::tables::{EVENTS, FEEDS};

    let (mut machine, name) = (Machine::new(), || "reader".to_owned());
    for command in [
        Command::OpenFeed { name: name(), keep: 3 },
        Command::AdvanceFeed { name: name(), to: 9, limit: 10 },
        Command::CloseFeed { name: name() },
    ] {
        assert_eq!(machine.apply(&command), Outcome::NoFeed);
        machine.apply(&put("k", machine.next, 1, false));
    }
    for table in [FEEDS, EVENTS] {
        assert_eq!(query::with_prefix(&machine.view(), table, &[]).count(), 0);
    }
}

fn drop_up_to(up_to: u64, nothing_newer: bool) -> Command {
    Command::DropUpTo(DropUpTo { bucket: BUCKET, prefix: String::new(), up_to, nothing_newer })
}

fn shown(machine: &Machine, name: &str) -> bool {
    let (view, key) = (machine.view(), key(name));
    let at = query::KeyView::new(&view, BUCKET, &settings(&view), &key);
    query::current(at).expect("readable").is_some()
}

#[test]
fn a_drop_that_is_asked_for_again_leaves_what_came_since() {
    for sweeps_between in [false, true] {
        let mut machine = Machine::new();
        machine.apply(&put("old", 1, 5, false));
        let up_to = machine.next - 1;
        machine.apply(&put("between", 2, 5, false));
        assert_eq!(machine.apply(&drop_up_to(up_to, false)), Outcome::Done);
        assert!(!shown(&machine, "old") && shown(&machine, "between"));
        if sweeps_between {
            machine.sweep();
        }
        machine.apply(&put("old", 3, 5, false));
        for _ in 0..40 {
            assert_eq!(machine.apply(&drop_up_to(up_to, false)), Outcome::Done);
        }
        assert!(shown(&machine, "old") && shown(&machine, "between"));
        machine.sweep();
        assert!(shown(&machine, "old") && shown(&machine, "between"));
        assert_eq!(query::stats(&machine.view(), BUCKET).expect("readable").counts.versions, 2);
        assert_eq!(machine.garbage(), 1);
    }
}

#[test]
fn a_bucket_goes_at_once_after_a_drop_of_all_that_it_had() {
    for (nothing_newer, outcome) in [(true, Outcome::Done), (false, Outcome::NotEmpty)] {
        let mut machine = Machine::new();
        machine.apply(&put("a", 1, 5, false));
        let up_to = machine.next - 1;
        // A command that is about something else.
        machine.apply(&Command::ForgetCompletions { limit: 1 });
        assert_eq!(machine.apply(&drop_up_to(up_to, nothing_newer)), Outcome::Done);
        assert!(!shown(&machine, "a"));
        assert_eq!(machine.apply(&Command::SealBucket { bucket: BUCKET }), outcome);
    }
}

#[test]
fn a_batch_of_writes_is_made_whole_or_not_at_all() {
    let mut machine = Machine::empty();
    let write = |name: &str, expected_revision, bytes: Option<&[u8]>| {
        Write::Document(DocumentWrite {
            kind: "kind".to_owned(),
            name: name.to_owned(),
            expected_revision,
            sealed: false,
            bytes: bytes.map(<[u8]>::to_vec),
        })
    };
    let found = |machine: &Machine, name: &str| {
        let row = query::get::<DocumentRow>(
            &machine.view(),
            &document_key(DocumentKind::unlisted("kind", false), name),
        );
        row.expect("reads").map(|row| (row.revision, row.bytes))
    };
    let first = [write("a", Some(0), Some(b"1")), write("b", None, Some(b"2"))];
    let Outcome::Batch { revision } = machine.apply(&Command::WriteBatch(first.to_vec())) else {
        panic!("both were free");
    };
    assert_eq!(found(&machine, "a"), Some((revision, b"1".to_vec())));
    assert_eq!(found(&machine, "b"), Some((revision, b"2".to_vec())));

    let second = [write("a", None, None), write("b", Some(revision + 1), Some(b"3"))];
    let refused = machine.apply(&Command::WriteBatch(second.to_vec()));
    assert_eq!(refused, Outcome::DocumentConflict { write: 1, actual: revision });
    assert!(found(&machine, "a").is_some(), "nothing was removed");
}
