//! Encryption in a whole engine: what needs its clock, its drive, or a shortage of memory.

use std::collections::VecDeque;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use coffer_types::{AccountId, BucketName, ObjectKey};
use futures::TryStreamExt;

use super::pattern;
use crate::Engine;
use crate::bucket::{BucketRef, CreateBucket};
use crate::changes::Change;
use crate::drive::testing::{TestWorld, engine_config, small_limits};
use crate::encryption::frames::FRAME_LEN;
use crate::keys::{
    DefaultEncryption, EncryptionError, EncryptionInfo, EncryptionRequest, KeyChange, KeyError,
    KeyName, KeyRef, KeyState,
};
use crate::object::body::{Body, BodyError, ExpectedDigests};
use crate::object::copy::NewMetadata;
use crate::object::get::{ByteStream, GetObject};
use crate::object::put::PutObject;
use crate::object::{ObjectError, ReadCondition, ReadOptions, WriteCondition, WriteOptions};

const OWNER: AccountId = AccountId::from_bytes([1; 32]);
const WEEK: Duration = Duration::from_hours(7 * 24);
const MINUTE: Duration = Duration::from_mins(1);

/// A body whose memory is always short. Like the real budget, it sends its next piece only after the
/// engine has let go of the one before.
pub(crate) struct Scarce {
    pieces: VecDeque<Vec<u8>>,
    held: Arc<()>,
}

struct Counted {
    bytes: Vec<u8>,
    _held: Arc<()>,
}

impl AsRef<[u8]> for Counted {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Scarce {
    pub(crate) fn of(bytes: &[u8], piece_len: usize) -> Self {
        Self { pieces: bytes.chunks(piece_len).map(<[u8]>::to_vec).collect(), held: Arc::default() }
    }
}

impl Body for Scarce {
    fn poll_piece(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
    ) -> Poll<Option<Result<Bytes, BodyError>>> {
        if Arc::strong_count(&self.held) > 1 {
            return Poll::Pending;
        }
        let held = Arc::clone(&self.held);
        let piece = self.pieces.pop_front().map(|bytes| Counted { bytes, _held: held });
        Poll::Ready(piece.map(|piece| Ok(Bytes::from_owner(piece))))
    }

    fn poll_short(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<()> {
        Poll::Ready(())
    }

    fn expected(self: Pin<&mut Self>) -> Result<ExpectedDigests, BodyError> {
        Ok(ExpectedDigests::default())
    }
}

struct Site {
    world: TestWorld,
    engine: Engine,
}

fn object_key() -> ObjectKey {
    ObjectKey::parse("object").expect("a key")
}

fn named(name: &str) -> EncryptionRequest {
    EncryptionRequest::Named(Some(name.to_owned()))
}

impl Site {
    fn new() -> Self {
        Self::on(TestWorld::new())
    }

    fn on(world: TestWorld) -> Self {
        let opened = Engine::open(engine_config(small_limits()), world.ports.clone());
        Self { engine: world.runtime.run(opened).expect("it opens").0, world }
    }

    fn bucket(&self, name: &str, owner: AccountId, object_lock: bool) -> BucketRef {
        let name = BucketName::parse(name).expect("a name");
        let create = CreateBucket { name, owner, location: None, object_lock };
        (&self.world.runtime.run(self.engine.create_bucket(create)).expect("created")).into()
    }

    fn put(
        &self,
        bucket: &BucketRef,
        encryption: EncryptionRequest,
        length: Option<u64>,
        body: Scarce,
    ) -> Result<(), ObjectError> {
        let put = PutObject {
            bucket: bucket.clone(),
            key: object_key(),
            length,
            headers: Vec::new(),
            user_metadata: Vec::new(),
            class: 0,
            condition: WriteCondition::default(),
            options: WriteOptions { attributes: None, encryption: Some(encryption) },
        };
        self.world.runtime.run(self.engine.put_object(put, pin!(body))).map(drop)
    }

    fn put_with(&self, bucket: &BucketRef, key_name: &str) -> Result<(), ObjectError> {
        self.put(bucket, named(key_name), None, Scarce::of(b"secret", 6))
    }

    fn drain(&self, body: ByteStream) -> Vec<u8> {
        self.world.runtime.run(body.try_collect::<Vec<_>>()).expect("read").concat()
    }

    fn get(&self, bucket: &BucketRef) -> Result<Vec<u8>, ObjectError> {
        let get = GetObject {
            bucket: bucket.clone(),
            key: object_key(),
            version: None,
            range: None,
            part: None,
            condition: ReadCondition::default(),
            options: ReadOptions::default(),
        };
        Ok(self.drain(self.world.runtime.run(self.engine.get_object(get))?.body))
    }

    fn change(&self, name: &str, change: KeyChange) -> Result<KeyState, KeyError> {
        let key = KeyRef { owner: OWNER, name: KeyName::parse(name).expect("a name") };
        Ok(self.world.runtime.run(self.engine.change_encryption_key(&key, change))?.state)
    }

    fn set_default(&self, bucket: &BucketRef, default: Option<DefaultEncryption>) {
        let set = self.engine.set_default_encryption(bucket, default.map(Into::into));
        self.world.runtime.run(set).expect("set");
    }
}

#[track_caller]
fn rejection<T>(result: Result<T, ObjectError>) -> EncryptionError {
    match result.err() {
        Some(ObjectError::Encryption(error)) => error,
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_shortage_of_memory_releases_pieces_and_keeps_frames_whole() {
    let site = Site::new();
    let bucket = site.bucket("bucket", OWNER, false);
    for size in [0, 2, 8_176, 8_177, FRAME_LEN, FRAME_LEN + 1, 3 * FRAME_LEN] {
        for (piece_len, length) in [(30_000, None), (FRAME_LEN, None), (30_000, Some(size as u64))]
        {
            let plain = pattern(size as u64, size);
            let body = Scarce::of(&plain, piece_len);
            site.put(&bucket, EncryptionRequest::Managed, length, body).expect("written");
            assert!(site.get(&bucket).expect("read") == plain, "{size} in pieces of {piece_len}");
        }
    }
}

#[test]
fn a_staged_body_has_the_default_encryption_and_can_be_read() {
    let site = Site::new();
    let bucket = site.bucket("bucket", OWNER, false);
    site.set_default(&bucket, Some(DefaultEncryption::Named(None)));
    for size in [100, 2 * FRAME_LEN + 100] {
        let plain = pattern(1, size);
        let body = pin!(Scarce::of(&plain, usize::MAX));
        let staged =
            site.world.runtime.run(site.engine.stage(&bucket, None, body)).expect("staged");
        assert_eq!(staged.encryption(), Some(EncryptionInfo::Named("default".to_owned())));
        for (first, len) in [(0, usize::MAX), (size - 50, 10), (size - 1, 10), (size + 1, 10)] {
            let read = site.world.runtime.run(staged.read(first as u64, len as u64));
            let expected: Vec<_> = plain.iter().copied().skip(first).take(len).collect();
            assert!(site.drain(read.expect("opened")) == expected, "{first} of {size}");
        }
        let (metadata, condition) = (NewMetadata::default(), WriteCondition::default());
        let put = Change::Put { key: object_key(), body: staged, metadata, condition };
        site.world.runtime.run(site.engine.commit_changes(&bucket, vec![put])).expect("committed");
        assert!(site.get(&bucket).expect("read") == plain, "{size} bytes");
    }
}

#[test]
fn a_key_works_only_in_the_buckets_of_its_account() {
    let site = Site::new();
    let foreign = site.bucket("foreign", AccountId::from_bytes([2; 32]), false);
    site.change("k", KeyChange::Create).expect("created");
    assert_eq!(rejection(site.put_with(&foreign, "k")), EncryptionError::KeyMissing("k".into()));
    site.put_with(&site.bucket("own", OWNER, false), "k").expect("written");
}

#[test]
fn a_key_is_deleted_only_after_its_waiting_period() {
    let site = Site::new();
    let bucket = site.bucket("bucket", OWNER, false);
    let schedule = |days| site.change("k", KeyChange::ScheduleDeletion { days });
    site.change("k", KeyChange::Create).expect("created");
    site.put_with(&bucket, "k").expect("written");
    assert!(matches!(site.change("k", KeyChange::Delete), Err(KeyError::NotScheduled(_))));
    assert!(matches!(schedule(6), Err(KeyError::InvalidWaitingPeriod)));
    site.set_default(&bucket, Some(DefaultEncryption::Named(Some("k".to_owned()))));
    assert!(matches!(schedule(7), Err(KeyError::IsDefault { .. })));
    site.set_default(&bucket, None);

    schedule(7).expect("scheduled");
    assert_eq!(rejection(site.get(&bucket)), EncryptionError::KeyPendingDeletion("k".into()));
    assert!(matches!(site.change("k", KeyChange::Enable), Err(KeyError::PendingDeletion(_))));
    assert_eq!(site.change("k", KeyChange::CancelDeletion).ok(), Some(KeyState::Disabled));
    site.change("k", KeyChange::Enable).expect("enabled");
    assert_eq!(site.get(&bucket).expect("read"), b"secret");

    schedule(7).expect("scheduled");
    site.world.runtime.advance(WEEK.saturating_sub(MINUTE));
    assert!(matches!(site.change("k", KeyChange::Delete), Err(KeyError::NotDue { .. })));
    site.world.runtime.advance(MINUTE);
    site.change("k", KeyChange::Delete).expect("deleted");
    site.change("k", KeyChange::Create).expect("the name is free");
    assert_eq!(rejection(site.get(&bucket)), EncryptionError::KeyMissing("k".into()));
}

#[test]
fn a_wrong_clock_neither_ends_a_waiting_period_nor_prolongs_it_for_years() {
    const YEAR_MS: i64 = 365 * 86_400_000;
    for (at_start, afterwards) in [(-YEAR_MS, YEAR_MS), (0, YEAR_MS), (YEAR_MS, -YEAR_MS)] {
        let site = Site::new();
        site.change("k", KeyChange::Create).expect("created");
        site.world.move_clock(at_start);
        site.change("k", KeyChange::ScheduleDeletion { days: 7 }).expect("scheduled");
        site.world.move_clock(afterwards);
        for wait in [WEEK.saturating_sub(MINUTE), 4 * WEEK] {
            assert!(matches!(site.change("k", KeyChange::Delete), Err(KeyError::NotDue { .. })));
            site.world.runtime.advance(wait);
        }
        site.change("k", KeyChange::Delete).expect("deleted");
    }
}

#[test]
fn a_key_of_versions_in_a_bucket_with_object_lock_is_not_deleted() {
    let site = Site::new();
    site.change("k", KeyChange::Create).expect("created");
    site.put_with(&site.bucket("locked", OWNER, true), "k").expect("written");
    site.change("k", KeyChange::Rotate).expect("rotated");
    site.change("k", KeyChange::ScheduleDeletion { days: 7 }).expect("scheduled");
    site.world.runtime.advance(WEEK);
    assert!(matches!(site.change("k", KeyChange::Delete), Err(KeyError::ProtectsLocked { .. })));
}

#[test]
fn the_managed_key_survives_a_crash_and_can_only_be_rotated() {
    let site = Site::new();
    let bucket = site.bucket("bucket", OWNER, false);
    site.put(&bucket, EncryptionRequest::Managed, None, Scarce::of(b"secret", 6)).expect("written");
    site.change("managed", KeyChange::Rotate).expect("rotated");
    for change in [KeyChange::Disable, KeyChange::ScheduleDeletion { days: 7 }] {
        assert!(matches!(site.change("managed", change), Err(KeyError::Managed(_))));
    }
    assert!(rejection(site.put_with(&bucket, "managed")).is_unavailable_key());
    assert_eq!(Site::on(site.world.after_kill()).get(&bucket).expect("read"), b"secret");
}
