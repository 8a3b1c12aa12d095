//! Compression in a whole engine: with encryption, parts, copies and staged bodies.

use std::pin::pin;

use coffer_types::{AccountId, BucketName, ChecksumAlgorithm, ObjectKey, PartNumber};
use futures::TryStreamExt;
use zeroize::Zeroizing;

use super::{noise, text};
use crate::Engine;
use crate::bucket::{BucketRef, Compression, CreateBucket};
use crate::drive::testing::{TestWorld, engine_config, small_limits};
use crate::keys::tests::engine::Scarce;
use crate::keys::{CustomerKey, EncryptionRequest};
use crate::multipart::{BeginUpload, CompleteUpload, CopyPart, ListedPart, PutPart, UploadRef};
use crate::object::copy::{CopySource, CopyTarget};
use crate::object::get::{ByteRange, GetObject};
use crate::object::put::{PutDone, PutObject};
use crate::object::{ReadCondition, ReadOptions, WriteCondition, WriteOptions};

const MANAGED: Option<EncryptionRequest> = Some(EncryptionRequest::Managed);

struct Site {
    world: TestWorld,
    engine: Engine,
    bucket: BucketRef,
}

fn key(name: &str) -> ObjectKey {
    ObjectKey::parse(name).expect("a key")
}

fn options(encryption: Option<EncryptionRequest>) -> WriteOptions {
    WriteOptions { attributes: None, encryption }
}

impl Site {
    fn new(setting: Option<Compression>) -> Self {
        let world = TestWorld::new();
        let opened = Engine::open(engine_config(small_limits()), world.ports.clone());
        let engine = world.runtime.run(opened).expect("it opens").0;
        let (name, owner) =
            (BucketName::parse("logs").expect("a name"), AccountId::from_bytes([1; 32]));
        let create = CreateBucket { name, owner, location: None, object_lock: false };
        let bucket = (&world.runtime.run(engine.create_bucket(create)).expect("created")).into();
        let site = Self { world, engine, bucket };
        site.set(setting);
        site
    }

    fn set(&self, setting: Option<Compression>) {
        self.world.runtime.run(self.engine.set_compression(&self.bucket, setting)).expect("set");
    }

    /// Also checks the index, which recounts the saving.
    fn saved(&self) -> u64 {
        assert_eq!(self.engine.inspect_invariants().expect("readable"), [""; 0]);
        let saved = self.engine.compression(&self.bucket).expect("readable").saved_bytes;
        assert_eq!(self.engine.status().expect("readable").compression_saved_bytes, saved);
        saved
    }

    fn put(&self, plain: &[u8], announces: bool, encryption: Option<EncryptionRequest>) -> PutDone {
        let put = PutObject {
            bucket: self.bucket.clone(),
            key: key("object"),
            length: announces.then_some(plain.len() as u64),
            headers: Vec::new(),
            user_metadata: Vec::new(),
            class: 0,
            condition: WriteCondition::default(),
            options: options(encryption),
        };
        let body = pin!(Scarce::of(plain, 30_000));
        self.world.runtime.run(self.engine.put_object(put, body)).expect("put")
    }

    fn get(&self, name: &str, range: Option<ByteRange>, part: Option<PartNumber>) -> Vec<u8> {
        let (bucket, key) = (self.bucket.clone(), key(name));
        let (condition, options) = (ReadCondition::default(), ReadOptions::default());
        let get = GetObject { bucket, key, version: None, range, part, condition, options };
        let body = self.world.runtime.run(self.engine.get_object(get)).expect("found").body;
        self.world.runtime.run(body.try_collect::<Vec<_>>()).expect("read").concat()
    }

    #[track_caller]
    fn assert_reads(&self, name: &str, plain: &[u8], edges: &[usize]) {
        assert!(self.get(name, None, None) == plain, "all of {name}");
        for &edge in edges.iter().filter(|edge| (1..plain.len()).contains(edge)) {
            for (first, last) in [(edge - 1, edge), (edge, edge), (edge, plain.len() - 1)] {
                let range = Some(ByteRange::Between(first as u64, last as u64));
                assert!(self.get(name, range, None) == plain[first..=last], "{first}-{last}");
            }
        }
    }

    fn source(&self) -> CopySource {
        let (condition, options) = (ReadCondition::default(), ReadOptions::default());
        let (bucket, key) = (self.bucket.clone(), key("object"));
        CopySource { bucket, key, version: None, condition, options }
    }

    fn copy(&self, encryption: Option<EncryptionRequest>) {
        let to = CopyTarget {
            bucket: self.bucket.clone(),
            key: key("copy"),
            metadata: None,
            own_headers: Vec::new(),
            class: 0,
            checksum: None,
            condition: WriteCondition::default(),
            options: options(encryption),
            copies_tags: false,
        };
        self.world.runtime.run(self.engine.copy_object(self.source(), to)).expect("copied");
    }

    fn begin(&self, encryption: Option<EncryptionRequest>) -> UploadRef {
        let (bucket, key) = (self.bucket.clone(), key("parts"));
        let begin = BeginUpload {
            bucket: bucket.clone(),
            key: key.clone(),
            headers: Vec::new(),
            user_metadata: Vec::new(),
            class: 0,
            checksum: None,
            options: options(encryption),
        };
        let upload = self.world.runtime.run(self.engine.begin_upload(begin)).expect("begun");
        UploadRef { bucket, key, upload, customer_key: None }
    }
}

#[test]
fn objects_keep_their_bytes_and_digests() {
    let (site, frame) = (Site::new(Some(Compression::All)), small_limits().fragment_max);
    for size in [0, 511, 512, frame - 1, frame, frame + 1, 2 * frame, 400_000] {
        for (announces, encryption) in
            [(true, None), (false, None), (true, MANAGED), (false, MANAGED)]
        {
            let plain = text(size);
            let done = site.put(&plain, announces, encryption);
            assert_eq!(
                (done.size, done.etag.as_str()),
                (size as u64, &*md5_simd::digest_hex(&plain))
            );
            let crc64 =
                done.checksums.iter().find(|it| it.algorithm() == ChecksumAlgorithm::Crc64Nvme);
            assert_eq!(
                crc64.expect("the default").as_bytes(),
                crate::format::crc64(&plain).to_be_bytes()
            );
            assert_eq!(site.saved() > size as u64 / 2, size >= 512, "{size}");
            site.assert_reads("object", &plain, &[1, frame, 2 * frame, 300_000]);
        }
    }
}

#[test]
fn few_stored_bytes_can_hold_many_frames() {
    let (site, plain) = (Site::new(Some(Compression::Unencrypted)), vec![7; 500_000]);
    site.put(&plain, true, None);
    assert!(site.saved() > 490_000);
    site.assert_reads("object", &plain, &[250_000]);
}

#[test]
fn the_setting_and_the_sample_decide_what_is_compressed() {
    use Compression::{All, Off, Unencrypted};
    let customer = Some(EncryptionRequest::Customer(CustomerKey::new(Zeroizing::new([3; 32]))));
    let site = Site::new(None);
    for (default, own, encryption, is_compressed) in [
        (Off, None, None, false),
        (Unencrypted, None, None, true),
        (All, Some(Off), None, false),
        (All, Some(Unencrypted), MANAGED, false),
        (Off, Some(All), MANAGED, true),
        (All, Some(All), customer, false),
    ] {
        site.engine.compress_by_default(default);
        site.set(own);
        site.put(&text(100_000), true, encryption);
        assert_eq!(site.saved() > 0, is_compressed, "{default:?}, {own:?}");
    }
    for encryption in [None, MANAGED] {
        site.put(&noise(200_000), false, encryption);
        assert_eq!(site.saved(), 0);
        site.assert_reads("object", &noise(200_000), &[70_000]);
    }
}

#[test]
fn an_encrypted_copy_is_compressed_only_where_that_is_allowed() {
    let (site, plain) = (Site::new(Some(Compression::All)), text(100_000));
    site.put(&plain, true, MANAGED);
    let once = site.saved();
    for (setting, encryption, is_compressed) in [
        (Compression::All, MANAGED, true),
        (Compression::Unencrypted, MANAGED, false),
        (Compression::Unencrypted, None, true),
    ] {
        site.set(Some(setting));
        site.copy(encryption);
        assert_eq!(site.saved() > once, is_compressed, "{setting:?}");
        site.assert_reads("copy", &plain, &[50_000]);
    }
}

#[test]
fn an_upload_can_mix_compressed_plain_and_copied_parts() {
    let site = Site::new(Some(Compression::All));
    let (run, source) = (&site.world.runtime, text(90_000));
    site.put(&source, true, None);
    let of_source = site.saved();
    let bodies = [text(70_000), noise(70_001), source[777..80_000].to_vec(), text(300)];
    for encryption in [None, MANAGED] {
        let (upload, mut parts) = (site.begin(encryption), Vec::new());
        for (number, body) in (1..=4).filter_map(PartNumber::new).zip(&bodies) {
            let upload = upload.clone();
            let done = if number.get() == 3 {
                let range = Some(ByteRange::Between(777, 79_999));
                run.run(site.engine.copy_part(site.source(), CopyPart { upload, number, range }))
            } else {
                let put = PutPart { upload, number, length: None };
                run.run(site.engine.put_part(put, pin!(Scarce::of(body, 9_000))))
            };
            parts.push(ListedPart { number, etag: done.expect("put").etag, checksums: Vec::new() });
        }
        let (size, checksum, checksum_kind, condition) = Default::default();
        let complete = CompleteUpload {
            upload,
            parts: parts.clone(),
            size,
            checksum,
            checksum_kind,
            small_parts: true,
            condition,
        };
        run.run(site.engine.complete_upload(complete)).expect("completed");
        assert!(site.saved() > of_source + 75_000);
        site.assert_reads("parts", &bodies.concat(), &[5, 70_000, 100_000, 140_001, 219_224]);
        for (part, body) in parts.iter().zip(&bodies) {
            assert!(site.get("parts", None, Some(part.number)) == *body, "part {:?}", part.number);
        }
    }
}

#[test]
fn a_staged_body_reads_back_before_its_commit() {
    let site = Site::new(Some(Compression::Unencrypted));
    let run = &site.world.runtime;
    for plain in [text(2_000), vec![1; 60_000], text(200_000)] {
        let staged =
            run.run(site.engine.stage(&site.bucket, None, pin!(Scarce::of(&plain, 1 << 20))));
        let staged = staged.expect("staged");
        for first in [0, plain.len() - 700] {
            let body = run.run(staged.read(first as u64, u64::MAX)).expect("opened");
            assert!(
                run.run(body.try_collect::<Vec<_>>()).expect("read").concat() == plain[first..],
                "from {first}"
            );
        }
    }
}
