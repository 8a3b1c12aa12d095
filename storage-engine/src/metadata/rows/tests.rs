//! Golden bytes of rows: every later build must be able to read what was written.

use coffer_types::{
    BucketId, ChecksumAlgorithm, ChecksumValue, ExtentId, PartNumber, Timestamp, UploadId,
    VersionSeq, WriterEpoch,
};

use super::*;
use crate::model::{
    Attributes, BucketStats, ChecksumKind, ChecksumSet, Compressed, DefaultEncryption,
    DefaultRetention, FrameIndex, LegalHold, PartLayout, Retention, RetentionMode, RetentionPeriod,
    StoredHeader, Tag, TagRow, Tags, UploadChecksum, VersionName, Versioning,
};

const BUCKET: BucketId = BucketId { epoch: WriterEpoch(3), counter: 300 };

fn time() -> Timestamp {
    Timestamp::from_millis(5)
}

fn key() -> ObjectKey {
    ObjectKey::parse("a").expect("valid")
}

fn run() -> ExtentRun {
    let extent = ExtentId { epoch: WriterEpoch(1), counter: 2 };
    ExtentRun { extent, offset: 3, len: 4 }
}

fn sum() -> ChecksumValue {
    ChecksumValue::new(ChecksumAlgorithm::Crc32, b"sums").expect("four bytes")
}

fn layout() -> PartLayout {
    let mut layout = PartLayout::default();
    layout.push(PartNumber::new(1).expect("valid"), 7);
    layout
}

fn bytes<R: Row + PartialEq>(row: &R) -> Vec<u8> {
    let bytes = row.encode();
    assert!(R::decode(&bytes).expect("decodes") == *row);
    bytes
}

#[test]
fn version_rows_of_both_versions() {
    let header = StoredHeader { name: "n".to_owned(), value: "v".to_owned() };
    let plain = VersionRow {
        null: true,
        size: 4,
        stored_size: 4,
        etag: TagRow::Text("t".to_owned()),
        headers: vec![header],
        checksums: vec![sum()],
        extents: vec![run()],
        ..VersionRow::empty(time())
    };
    let first = b"\x01\x00\x01\x00\x00\x04\x04\x05\x01\x01t\x00\x01\x01n\x01v\x00\x01\x00\x04sums\
        \x00\x01\x01\x02\x03\x04\x00\x00";
    assert_eq!(VersionRow::decode(first).expect("decodes"), plain);
    let second = b"\x02\x00\x01\x00\x00\x04\x04\x05\x01\x01t\x00\x01\x01n\x01v\x00\x01\x00\x04sums\
        \x00\x00\x01\x01\x02\x03\x04\x00\x00";
    assert_eq!(bytes(&plain), second);
    let parts = Some(PartsRef { holder: 9, layout: layout() });
    let composite =
        VersionRow { checksum_kind: ChecksumKind::Composite, parts, ..VersionRow::empty(time()) };
    assert_eq!(
        bytes(&composite),
        b"\x02\x00\x00\x00\x00\x00\x00\x05\x01\x00\x00\x00\x00\x00\x01\x01\x09\x01\x01\x01\x07\x00\
          \x00\x00"
    );
    assert!(VersionRow::decode(&[3]).is_err());
    let index = FrameIndex { frame_len: 512, group_frames: 1, groups: vec![4] };
    let transform = Transform::Compressed(Compressed::Body(Box::new(index)));
    let golden = [&second[..4], &[2, 0, 0x80, 4, 1, 1, 4], &second[5..]].concat();
    assert_eq!(bytes(&VersionRow { transform, ..plain }), golden);
}

#[test]
fn bucket_rows_of_all_versions() {
    let row = BucketRow { versioning: Versioning::Enabled, ..BucketRow::new(time()) };
    let decoded = |bytes: &[u8]| BucketRow::decode(bytes).expect("decodes");
    assert_eq!(decoded(&[1, 0, 5, 1, 0, 0]), row);
    assert_eq!(decoded(&[2, 0, 5, 1, 0, 0, 0]), row);
    assert_eq!(decoded(&[3, 0, 5, 1, 0, 0, 0, 0, 0, 0]), row);
    assert_eq!(bytes(&row), [4, 0, 5, 1, 0, 0, 0, 0, 0, 0, 0]);
    let compressing = BucketRow { compression: Some(Compression::Unencrypted), ..row.clone() };
    assert_eq!(bytes(&compressing), [4, 0, 5, 1, 0, 0, 0, 0, 0, 0, 1, 1]);
    let mark = DropMark { at: 300, prefix: "p".to_owned(), left: Left::Newer };
    let dropped = BucketRow { drops: vec![mark.clone()], ..row.clone() };
    assert_eq!(decoded(b"\x02\x00\x05\x01\x00\x00\x01\xac\x02\x01p\x01"), dropped);
    let up_to = DropMark { left: Left::Behind(299), ..mark };
    let dropped = BucketRow { drops: vec![up_to], ..row.clone() };
    assert_eq!(decoded(b"\x02\x00\x05\x01\x00\x00\x01\xac\x02\x01p\x02\xab\x02"), dropped);
    let default =
        DefaultRetention { mode: RetentionMode::Compliance, period: RetentionPeriod::Years(7) };
    let configured = BucketRow {
        lock: Some(LockConfiguration { default: Some(default) }),
        encryption: Some(DefaultEncryption::Named(Some("k".to_owned())).into()),
        has_attributes: true,
        lifecycle: Some(9),
        ..row
    };
    let golden =
        [&[3, 0, 5, 1][..], &[1, 1, 1, 1, 7], &[0, 0], &[1, 1, 1, 1, b'k', 0, 0, 0], &[1, 1, 9]];
    let golden = golden.concat();
    assert_eq!(decoded(&golden), configured);
    assert_eq!(bytes(&configured), [&[4], &golden[1..], &[0]].concat());
}

fn attributes() -> AttributesRow {
    let attributes = Attributes {
        tags: Tags::of_object(vec![Tag { key: "k".to_owned(), value: "v".to_owned() }])
            .expect("valid"),
        access: Some(vec![7]),
        retention: Some(Retention {
            mode: RetentionMode::Governance,
            until: Timestamp::from_millis(300),
        }),
        legal_hold: Some(LegalHold { is_on: true, by: "u".to_owned(), since: time() }),
    };
    let retention_deadline = Timestamp::from_millis(8);
    AttributesRow { attributes, retention_deadline, revision: 9, restored: Some(time()) }
}

const ATTRIBUTES: &[u8] =
    b"\x01\x01k\x01v\x01\x01\x07\x01\x00\xac\x02\x01\x01\x01u\x05\x08\x09\x01\x05";

#[test]
fn rows_of_attributes() {
    assert_eq!(bytes(&attributes()), [&[1], ATTRIBUTES].concat());
}

#[test]
fn object_rows_of_both_versions() {
    let row = ObjectRow {
        version: VersionSeq(300),
        size: 4,
        modified: time(),
        etag: TagRow::Text("t".to_owned()),
        class: 0,
        null: true,
        checksums: ChecksumSet::UNTOLD,
    };
    let first = b"\x01\xac\x02\x04\x05\x01\x01t\x00\x01";
    assert_eq!(ObjectRow::decode(first).expect("decodes"), row);
    let told = VersionRow {
        class: 5,
        null: true,
        size: 4,
        etag: row.etag,
        checksums: vec![sum()],
        checksum_kind: ChecksumKind::Composite,
        ..VersionRow::empty(time())
    };
    let second = b"\x02\xac\x02\x04\x05\x01\x01t\x05\x01\x41";
    assert_eq!(bytes(&told.summary(VersionSeq(300))), second);
}

#[test]
fn name_rows_of_both_versions() {
    let row = NameRow {
        bucket: BUCKET,
        owner: AccountId::from_bytes([9; 32]),
        created: time(),
        routing: vec![Route { start_key: String::new(), group: GroupId(4) }],
        location: None,
    };
    let first = [&[1, 3, 0xac, 2][..], &[9; 32], &[5, 1, 0, 4]].concat();
    assert_eq!(NameRow::decode(&first).expect("decodes"), row);
    let placed = NameRow { location: Some("EU".to_owned()), ..row };
    let second = [&[2, 3, 0xac, 2][..], &[9; 32], &[5, 1, 0, 4], b"\x01\x02EU"].concat();
    assert_eq!(bytes(&placed), second);
}

#[test]
fn rows_of_uploads() {
    let checksum =
        UploadChecksum { algorithm: ChecksumAlgorithm::Sha256, kind: ChecksumKind::Composite };
    let upload = UploadRow {
        initiated: time(),
        headers: Vec::new(),
        user_metadata: Vec::new(),
        checksum: Some(checksum),
        changed: 6,
        bytes: 7,
        class: 0,
        attributes: None,
        key_envelope: None,
    };
    assert_eq!(UploadRow::decode(&[1, 5, 0, 0, 1, 4, 1, 6, 7]).expect("decodes"), upload);
    let upload = UploadRow { class: 5, ..upload };
    assert_eq!(UploadRow::decode(&[2, 5, 0, 0, 1, 4, 1, 6, 7, 5]).expect("decodes"), upload);
    let upload =
        UploadRow { attributes: Some(attributes()), key_envelope: Some(vec![9]), ..upload };
    assert_eq!(
        bytes(&upload),
        [&[3, 5, 0, 0, 1, 4, 1, 6, 7, 5, 1], ATTRIBUTES, &[1, 1, 9]].concat()
    );
    let part = PartRow {
        size: 4,
        stored_size: 4,
        modified: time(),
        etag: TagRow::Md5([9; 16]),
        crc64: 1,
        checksums: vec![sum()],
        extents: vec![run()],
        transform: Transform::None,
        key_envelope: None,
        frame_len: 0,
    };
    let golden = [
        &b"\x01\x04\x04\x05\x00"[..],
        &[9; 16],
        b"\x01\x01\x00\x04sums\x01\x01\x02\x03\x04\x00\x00\x00",
    ];
    assert_eq!(bytes(&part), golden.concat());
    let encrypted =
        PartRow { transform: Transform::Encrypted, key_envelope: Some(vec![9]), ..part };
    assert!(bytes(&encrypted).ends_with(&[1, 1, 1, 9, 0]));
    let completion = CompletionRow {
        key: key(),
        list: [8; 16],
        version: VersionName::Null,
        versioned: false,
        etag: TagRow::Text("t-1".to_owned()),
        size: 7,
        checksums: Vec::new(),
        checksum_kind: ChecksumKind::FullObject,
        parts: 1,
        key_envelope: None,
    };
    let golden = [&b"\x01\x01a"[..], &[8; 16], b"\x00\x00\x01\x03t-1\x07\x00\x00\x01"];
    assert_eq!(CompletionRow::decode(&golden.concat()).expect("decodes"), completion);
    let encrypted = CompletionRow { key_envelope: Some(vec![9]), ..completion };
    assert_eq!(bytes(&encrypted), [&[2], &golden.concat()[1..], &[1, 1, 9]].concat());
    let due = CompletionDueRow { bucket: BUCKET, upload: UploadId(6), due: time() };
    assert_eq!(bytes(&due), [1, 3, 0xac, 2, 6, 5]);
}

#[test]
fn rows_of_sweeps_and_references() {
    let parts = PartsSweep { bucket: BUCKET, holder: 6, keep: layout(), after: 2 };
    assert_eq!(bytes(&SweepRow::Parts(parts)), [1, 0, 3, 0xac, 2, 6, 1, 1, 1, 7, 2]);
    let prefix = PrefixSweep {
        bucket: BUCKET,
        prefix: "p".to_owned(),
        before: 6,
        counted: true,
        after: Some((key(), VersionSeq(4))),
        versions_done: false,
        swept: BucketStats { objects: 1, versions: 2, delete_markers: 3, bytes: 4 },
    };
    let golden = b"\x01\x01\x03\xac\x02\x01p\x06\x01\x01\x01a\x04\x00\x01\x02\x03\x04";
    assert_eq!(bytes(&SweepRow::Prefix(prefix)), golden);
    assert_eq!(bytes(&RefRow { len: 300 }), [1, 0xac, 2]);
}

#[test]
fn counters_of_all_versions() {
    let counts = BucketStats { objects: 1, versions: 2, delete_markers: 3, bytes: 300 };
    let row = StatsRow { counts, multipart_bytes: 4, written: 0, saved_bytes: 0 };
    assert_eq!(StatsRow::decode(&[1, 1, 2, 3, 0xac, 2, 4]).expect("decodes"), row);
    let second = StatsRow::decode(&[2, 1, 2, 3, 0xac, 2, 4, 5]).expect("decodes");
    assert_eq!(second, StatsRow { written: 5, ..row });
    assert_eq!(bytes(&StatsRow { saved_bytes: 6, ..row }), [3, 1, 2, 3, 0xac, 2, 4, 0, 6]);
}

#[test]
fn only_packs_and_their_members_have_extent_rows_of_version_2() {
    let owner = Owner { bucket: BUCKET, version: VersionSeq(9), part: 0 };
    let (drives, packing) = (Vec::new(), Packing::None);
    let plain = ExtentRow {
        geometry: 0,
        code: 0,
        drives,
        len: 4,
        crc64: 5,
        owner,
        shared: 0,
        live: 4,
        packing,
    };
    let fields = b"\0\0\0\x04\x05\x03\xac\x02\x09\0\0\x04";
    assert_eq!(bytes(&plain), [&[1], &fields[..]].concat());
    let pack = ExtentRow { packing: Packing::Pack, ..plain.clone() };
    assert_eq!(bytes(&pack), [&[2], &fields[..], &[1]].concat());
    let member = ExtentRow { packing: Packing::Member { pack: run().extent, offset: 7 }, ..plain };
    assert_eq!(bytes(&member), [&[2], &fields[..], &[2, 1, 2, 7]].concat());

    let deleted = DeletedMemberRow { sequence: 8, member: member.member().expect("it is one") };
    assert_eq!(bytes(&deleted), [1, 8, 1, 2, 7, 4, 5]);
    assert_eq!(bytes(&PackRow { members: vec![run().extent] }), [1, 1, 1, 2]);
    assert_eq!(bytes(&SparsePackRow), [1]);
    assert_eq!(bytes(&GcRow { reason: GcReason::Packed }), [1, 2]);
}
