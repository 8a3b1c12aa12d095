//! Golden bytes of commands: every later build must be able to read what was logged.

use coffer_types::{ChecksumAlgorithm, Timestamp, WriterEpoch};
use proptest::prelude::*;

use super::*;
use crate::model::{
    AttributeChange, Attributes, DefaultEncryption, DefaultRetention, LegalHold, LockConfiguration,
    Retention, RetentionMode, RetentionPeriod, Tags,
};
use crate::model::{Compressed, Compression, FrameIndex};

const BUCKET: BucketId = BucketId { epoch: WriterEpoch(3), counter: 300 };

fn key() -> ObjectKey {
    ObjectKey::parse("a").expect("valid")
}

fn put(class: u8) -> PutVersion {
    PutVersion {
        bucket: BUCKET,
        key: key(),
        size: 7,
        etag: TagRow::Text("t".to_owned()),
        headers: Vec::new(),
        user_metadata: Vec::new(),
        checksums: Vec::new(),
        extents: Vec::new(),
        condition: WriteCondition::default(),
        class,
    }
}

fn begin(class: u8) -> NewUpload {
    let (headers, user_metadata) = (Vec::new(), Vec::new());
    NewUpload { bucket: BUCKET, key: key(), headers, user_metadata, checksum: None, class }
}

fn copy(class: u8) -> CopyVersion {
    CopyVersion {
        bucket: BUCKET,
        key: key(),
        source: SourceVersion { bucket: BUCKET, key: key(), version: VersionSeq(5) },
        headers: Vec::new(),
        user_metadata: Vec::new(),
        checksums: Vec::new(),
        checksum_kind: ChecksumKind::Composite,
        condition: WriteCondition::default(),
        class,
    }
}

fn take(location: Option<&str>) -> Command {
    Command::TakeName {
        name: BucketName::parse("photos").expect("valid"),
        bucket: BUCKET,
        owner: AccountId::from_bytes([9; 32]),
        group: GroupId(4),
        location: location.map(str::to_owned),
    }
}

/// Commands that are encoded in the same way in both versions.
#[test]
fn golden_bytes() {
    let name = BucketName::parse("photos").expect("valid");
    let cases: [(Command, &[u8]); 4] = [
        (Command::OpenBucket { bucket: BUCKET }, &[0, 3, 0xac, 2]),
        (Command::FreeName { name, bucket: BUCKET }, b"\x04\x06photos\x03\xac\x02"),
        (
            Command::SetVersioning { bucket: BUCKET, versioning: Versioning::Suspended },
            &[5, 3, 0xac, 2, 2],
        ),
        (
            Command::DeleteVersion {
                bucket: BUCKET,
                key: key(),
                version: Some(VersionName::Seq(VersionSeq(5))),
                condition: WriteCondition::default(),
            },
            &[7, 3, 0xac, 2, 1, b'a', 1, 1, 5, 0, 0, 0, 0],
        ),
    ];
    for (command, golden) in cases {
        assert_eq!(command.encode(), [&[2], golden].concat(), "{command:?}");
        for version in [1, 2] {
            let read = Command::decode(&[&[version], golden].concat());
            assert_eq!(read.expect("decodes"), command, "version {version}");
        }
    }
}

/// Commands that got another field in version 2, with and without it.
#[test]
fn golden_bytes_of_what_has_grown() {
    let take_golden = [&b"\x03\x06photos\x03\xac\x02"[..], &[9; 32], &[4]].concat();
    let put_golden = b"\x06\x03\xac\x02\x01a\x07\x01\x01t\x00\x00\x00\x00\x00\x00\x00\x00";
    let begin_golden = b"\x0a\x03\xac\x02\x01a\x00\x00\x00";
    let copy_golden = b"\x0e\x03\xac\x02\x01a\x03\xac\x02\x01a\x05\x00\x00\x00\x01\x00\x00\x00\x00";
    let cases: [(Command, Command, &[u8], &[u8]); 4] = [
        (take(None), take(Some("EU")), &take_golden, b"\x01\x02EU"),
        (Command::PutVersion(put(0)), Command::PutVersion(put(5)), put_golden, &[5]),
        (Command::BeginUpload(begin(0)), Command::BeginUpload(begin(5)), begin_golden, &[5]),
        (Command::CopyVersion(copy(0)), Command::CopyVersion(copy(5)), copy_golden, &[5]),
    ];
    for (without, with, golden, last) in cases {
        assert_eq!(Command::decode(&[&[1], golden].concat()).expect("decodes"), without);
        assert_eq!(without.encode(), [&[2], golden, &[0]].concat());
        assert_eq!(with.encode(), [&[2], golden, last].concat());
        assert_eq!(Command::decode(&with.encode()).expect("decodes"), with);
    }
}

#[test]
fn newer_and_longer_commands_are_refused() {
    assert!(matches!(Command::decode(&[8, 0]), Err(CommandError::NewerVersion(8))));
    assert!(matches!(Command::decode(&[]), Err(CommandError::Malformed)));
    let mut long = Command::Collected { rows: Vec::new() }.encode();
    long.push(0);
    assert!(matches!(Command::decode(&long), Err(CommandError::Malformed)));
}

#[test]
fn a_checksum_of_the_wrong_length_is_refused() {
    let sum = ChecksumValue::new(ChecksumAlgorithm::Crc32, b"sums").expect("four bytes");
    let command = Command::PutVersion(PutVersion { checksums: vec![sum], ..put(0) });
    let good = command.encode();
    assert_eq!(Command::decode(&good).expect("decodes"), command);
    let at = good.windows(6).position(|it| it == b"\x00\x04sums").expect("the checksum");
    for (algorithm, fits) in [(1, true), (2, false), (3, false), (4, false)] {
        let mut other = good.clone();
        other[at] = algorithm;
        assert_eq!(Command::decode(&other).is_ok(), fits, "algorithm {algorithm}");
    }
    let mut shorter = good.clone();
    shorter[at + 1] = 3;
    shorter.remove(at + 2);
    assert!(Command::decode(&shorter).is_err());
}

#[test]
fn golden_bytes_of_restored_versions() {
    let head = [2, 24, 1, 7, 9];
    let (after, modified, put) = (Some(VersionSeq(7)), Timestamp::from_millis(9), put(0));
    let bucket = BucketId { epoch: WriterEpoch(3), counter: 4 };
    let marker = Restored::Marker(bucket, ObjectKey::parse("k").expect("a key"));
    let whole = [&[0], &Command::PutVersion(put.clone()).encode()[2..]].concat();
    for (version, rest) in [(Restored::Whole(put), whole), (marker, vec![2, 3, 4, 1, b'k'])] {
        let command =
            Command::RestoreVersion(Box::new(RestoreVersion { after, modified, version }));
        assert_eq!(command.encode(), [&head[..], &rest].concat());
        assert_eq!(Command::decode(&command.encode()).expect("decodes"), command);
    }
}

#[test]
fn golden_bytes_of_imports() {
    let (bucket, key) =
        (BucketId { epoch: WriterEpoch(3), counter: 4 }, ObjectKey::parse("k").expect("a key"));
    let version = Restored::Marker(bucket, key.clone());
    let restore = RestoreVersion { after: None, modified: Timestamp::from_millis(9), version };
    let id: crate::model::VersionId = "0123456789-abcde".parse().expect("an id");
    let write = ObjectWrite::Import(Box::new(restore), id.into());
    let command =
        Command::Extended(Box::new(ExtendedWrite { write, extras: WriteExtras::default() }));
    assert_golden(
        &command,
        &[&[2, 27, 7, 0, 9, 2, 3, 4, 1, b'k', 2, 16], b"0123456789-abcde", &[0, 0]],
    );
    let (position, change) = (VersionSeq(7), AttributeChange::Access(None));
    let set = SetAttribute { bucket, key, position, must_be_current: false, change };
    assert_golden(&Command::ImportAttribute(Box::new(set)), &[&[2, 36, 3, 4, 1, b'k', 7, 0, 1, 0]]);
}

proptest! {
    #[test]
    fn decoding_survives_any_bytes(bytes in proptest::collection::vec(any::<u8>(), 0..256)) {
        let _ = Command::decode(&bytes);
    }
}

fn assert_golden(command: &Command, golden: &[&[u8]]) {
    assert_eq!(command.encode(), golden.concat());
    assert_eq!(Command::decode(&golden.concat()).expect("decodes"), *command);
}

#[test]
fn writes_with_extras() {
    let attributes = Attributes { access: Some(vec![7]), ..Attributes::default() };
    let encoded = Some(Encoded::encrypted(300, vec![9]));
    let extras = WriteExtras { attributes: Some(Box::new(attributes)), encoded };
    let tail = [1, 0, 1, 1, 7, 0, 0, 1, 0xac, 2, 1, 9];
    let plain = [
        Command::PutVersion(put(0)),
        Command::CopyVersion(copy(0)),
        Command::BeginUpload(begin(0)),
    ];
    for (variant, plain) in (0..).zip(plain) {
        let extended = plain.clone().with_extras(extras.clone());
        assert_golden(&extended, &[&[2, 27, variant], &plain.encode()[2..], &tail]);
        assert_eq!(extended.writes_to(), Some(BUCKET));
    }
    let batch = Command::WriteBatch(vec![Write::Put(put(0)).with_extras(extras)]);
    assert_golden(&batch, &[&[2, 22, 1, 8, 0], &Command::PutVersion(put(0)).encode()[2..], &tail]);
}

#[test]
fn writes_of_compressed_bytes() {
    let index = FrameIndex { frame_len: 512, group_frames: 2, groups: vec![200, 100] };
    let body = Compressed::Body(Box::new(index));
    let plain = Command::PutVersion(put(0));
    for (envelope, compressed, tail) in [
        (None, body, &[0, 0, 0x80, 4, 2, 2, 0xc8, 1, 100][..]),
        (Some(vec![9]), Compressed::Parts, &[1, 1, 9, 1]),
    ] {
        let encoded = Encoded::new(300, envelope, Some(compressed));
        let extended = plain.clone().with_extras(WriteExtras { attributes: None, encoded });
        assert_golden(&extended, &[&[2, 27, 0], &plain.encode()[2..], &[0, 2, 0xac, 2], tail]);
    }
}

#[test]
fn commands_of_settings_and_locks() {
    let default = Some(DefaultRetention {
        mode: RetentionMode::Governance,
        period: RetentionPeriod::Days(7),
    });
    for (setting, golden) in [
        (BucketSetting::Lock(LockConfiguration { default }), &[0, 1, 0, 0, 7][..]),
        (BucketSetting::Encryption(Some(DefaultEncryption::Managed.into())), &[1, 1, 0, 0, 0, 0]),
        (BucketSetting::Quota(Some(300)), &[2, 1, 0xac, 2]),
        (BucketSetting::Compression(Some(Compression::All)), &[3, 1, 2]),
    ] {
        assert_golden(
            &Command::SetBucket { bucket: BUCKET, setting },
            &[&[2, 28, 3, 0xac, 2], golden],
        );
    }
    let until = Timestamp::from_millis(5);
    let retention = Some(Retention { mode: RetentionMode::Compliance, until });
    for (change, golden) in [
        (AttributeChange::Tags(Tags::default()), &[0, 0][..]),
        (AttributeChange::Access(None), &[1, 0]),
        (AttributeChange::Retention { retention, bypass_governance: false }, &[2, 1, 1, 5, 0]),
        (AttributeChange::LegalHold(LegalHold::requested(true)), &[3, 1, 0, 0]),
    ] {
        let set = SetAttribute {
            bucket: BUCKET,
            key: key(),
            position: VersionSeq(6),
            must_be_current: true,
            change,
        };
        assert_golden(
            &Command::SetAttribute(Box::new(set)),
            &[&[2, 29, 3, 0xac, 2, 1, b'a', 6, 1], golden],
        );
    }
    let (version, condition) = (VersionName::Null, WriteCondition::default());
    let delete = Command::DeleteGoverned { bucket: BUCKET, key: key(), version, condition };
    assert_golden(&delete, &[&[2, 30, 3, 0xac, 2, 1, b'a', 0, 0, 0, 0, 0]]);
    assert!(delete.frees_space());
}

#[test]
fn a_pack_keeps_its_bytes() {
    let id = |counter| ExtentId { epoch: WriterEpoch(1), counter };
    let extent =
        NewExtent { id: id(9), geometry: 1, code: 1, drives: vec![2, 0, 1], len: 7, crc64: 5 };
    let members = vec![
        NewMember { id: id(2), len: 3, from: None },
        NewMember { id: id(3), len: 4, from: Some(id(8)) },
    ];
    let command = Command::Pack(Box::new(NewPack { extent, members }));
    let golden = [2, 38, 1, 9, 1, 1, 3, 2, 0, 1, 7, 5, 2, 1, 2, 3, 0, 1, 3, 4, 1, 1, 8];
    assert_eq!(command.encode(), golden);
    assert_eq!(Command::decode(&golden).expect("golden bytes decode"), command);
}

#[test]
fn a_swap_to_a_tier_keeps_its_bytes() {
    use crate::metadata::rows::{ExtentRun, Piece};

    let id = |epoch, counter| ExtentId { epoch: WriterEpoch(epoch), counter };
    let runs = vec![ExtentRun { extent: id(1, 9), offset: 2, len: 7 }];
    let range = StoredRange { version: vec![b'v'], part: 3, offset: 4, runs };
    let piece = Piece { class: 5, nonce: 6, is_first: true, block_len: 8, checksums: vec![10] };
    let swap = Swap { range, to: Replacement::Piece { id: id(0, 64), crc64: 11, piece } };
    assert_golden(
        &Command::Tier(5, Box::new(TierCommand::Swap(vec![swap]))),
        &[&[2, 39, 5, 6, 1], &[1, b'v', 3, 4, 1, 1, 9, 2, 7], &[0, 0, 64, 11, 5, 6, 1, 8, 1, 10]],
    );
}

#[test]
fn a_move_is_a_copy_with_its_own_tag() {
    let moved = Command::WriteBatch(vec![Write::Move(copy(5))]);
    let mut golden = Command::WriteBatch(vec![Write::Copy(copy(5))]).encode();
    golden[3] = 9;
    assert_eq!(moved.encode(), golden);
    assert_eq!(Command::decode(&golden).expect("decodes"), moved);
}
