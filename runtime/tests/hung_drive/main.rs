//! A drive that hangs holds nobody up for good. That takes real threads, which the simulator lacks.

mod disk;

use std::path::PathBuf;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use coffer_storage_engine::bucket::CreateBucket;
use coffer_storage_engine::engine::{DriveState, EngineStatus, Fault};
use coffer_storage_engine::object::body::{Body, BodyError, ExpectedDigests};
use coffer_storage_engine::object::get::GetObject;
use coffer_storage_engine::object::put::PutObject;
use coffer_storage_engine::object::{ReadCondition, ReadOptions, WriteCondition, WriteOptions};
use coffer_storage_engine::ports::World;
use coffer_storage_engine::{Engine, EngineConfig, Limits, Protection, Sizes, StoreKeySource};
use coffer_types::{AccountId, BucketName, ObjectKey};
use futures::TryStreamExt;
use futures::future::join_all;

use self::disk::Disk;

struct Site {
    disk: Disk,
    drives: Vec<PathBuf>,
}

impl Site {
    async fn open(&self) -> Engine {
        let limits = Limits {
            segment_len: 4 << 20,
            log_batch_max: 1 << 20,
            checkpoint_commands: 20,
            checkpoint_bytes: 8 << 10,
            overlay_max: 16 << 10,
            index_cache: 16 << 10,
            look_every: Duration::from_millis(200),
            ..Limits::for_drive(1 << 30)
        };
        let config = EngineConfig {
            drives: self.drives.clone(),
            store_key: StoreKeySource::OnDrive,
            sizes: Sizes::Given(limits),
            accept_loss: false,
            protection: Protection::default(),
            progress: coffer_storage_engine::StartProgress::default(),
        };
        let file_system = Arc::new(self.disk.clone());
        let world = World { file_system, ..coffer_runtime::system_world() };
        Engine::open(config, world).await.expect("it opens").0
    }
}

/// Runs a test on three drives with a hundred objects, with as few threads as a server has.
fn on_three_drives(test: impl AsyncFnOnce(&Site, Engine) + Send + 'static) {
    let (folder, disk) = (tempfile::tempdir().expect("a folder"), Disk::default());
    let drives = ["a", "b", "c"].map(|name| folder.path().join(name)).into();
    let (site, (done, ended)) = (Site { disk, drives }, std::sync::mpsc::sync_channel(1));
    std::thread::spawn(move || {
        let mut runtime = tokio::runtime::Builder::new_multi_thread();
        let runtime = runtime.worker_threads(2).max_blocking_threads(64).enable_time().build();
        let runtime = std::mem::ManuallyDrop::new(runtime.expect("threads"));
        runtime.block_on(async {
            let (engine, owner) = (site.open().await, AccountId::from_bytes([1; 32]));
            let create = CreateBucket { name: bucket(), owner, location: None, object_lock: false };
            engine.create_bucket(create).await.expect("created");
            join_all((0..100).map(|number| put(&engine, number))).await;
            until(&engine, |it| it.safety.is_safe).await;
            test(&site, engine).await;
        });
        done.send(()).expect("awaited");
    });
    ended.recv_timeout(Duration::from_mins(3)).expect("nothing waits for the drive");
}

fn bucket() -> BucketName {
    BucketName::parse("bucket").expect("a name")
}

fn object(number: u16) -> (ObjectKey, Bytes) {
    let len = if number.is_multiple_of(10) { 100_000 } else { 100 };
    (
        ObjectKey::parse(format!("{number:0200}")).expect("a key"),
        number.to_le_bytes().repeat(len).into(),
    )
}

async fn put(engine: &Engine, number: u16) {
    let (key, bytes) = object(number);
    let put = PutObject {
        bucket: bucket().into(),
        key,
        length: Some(bytes.len() as u64),
        headers: Vec::new(),
        user_metadata: Vec::new(),
        class: 0,
        condition: WriteCondition::default(),
        options: WriteOptions::default(),
    };
    engine.put_object(put, pin!(Once(Some(bytes)))).await.expect("written");
}

async fn get(engine: &Engine, number: u16) {
    let ((key, bytes), condition) = (object(number), ReadCondition::default());
    let get = GetObject {
        bucket: bucket().into(),
        key,
        version: None,
        range: None,
        part: None,
        condition,
        options: ReadOptions::default(),
    };
    let read = engine.get_object(get).await.expect("found").body.try_collect::<Vec<_>>();
    assert!(read.await.expect("read").concat() == bytes, "{number} has other bytes");
}

async fn until(engine: &Engine, holds: impl Fn(&EngineStatus) -> bool) {
    while !engine.status().is_ok_and(|status| holds(&status)) {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

fn has_hung(status: &EngineStatus, slot: usize) -> bool {
    status.drives[slot].state == DriveState::Failed(Fault::Hung) && !status.safety.is_safe
}

#[test]
fn reads_writes_and_checkpoints_go_on_and_the_drive_is_taken_back() {
    on_three_drives(async |site, engine| {
        site.disk.hang(Some(&site.drives[0]));
        let clients = (0..100).map(|client| {
            let engine = engine.clone();
            tokio::spawn(async move {
                get(&engine, client).await;
                for round in 1..10 {
                    put(&engine, round * 100 + client).await;
                }
            })
        });
        join_all(clients).await.into_iter().for_each(|it| it.expect("no request fails"));
        until(&engine, |it| has_hung(it, 0)).await;
        site.disk.hang(None);
        until(&engine, |it| it.safety.is_safe).await;
        engine.close().await.expect("closed");
        std::fs::remove_dir_all(&site.drives[1]).expect("ours");
        let engine = site.open().await;
        join_all((0..1_000).map(|number| get(&engine, number))).await;
    });
}

#[test]
fn a_start_goes_on_without_it() {
    on_three_drives(async |site, engine| {
        engine.close().await.expect("closed");
        site.disk.hang(Some(&site.drives[0]));
        let engine = site.open().await;
        assert!(has_hung(&engine.status().expect("known"), 0));
        put(&engine, 100).await;
        site.disk.hang(None);
        until(&engine, |it| it.safety.is_safe).await;
    });
}

#[test]
fn a_stop_leaves_the_other_drives_to_the_next_start() {
    on_three_drives(async |site, engine| {
        site.disk.hang(Some(&site.drives[0]));
        join_all((100..200).map(|number| put(&engine, number))).await;
        until(&engine, |it| has_hung(it, 0)).await;
        engine.close().await.expect("closed");
        let engine = site.open().await;
        join_all((0..200).map(|number| get(&engine, number))).await;
    });
}

#[test]
fn a_new_drive_that_hangs_is_refused_and_keeps_no_other_one_out() {
    on_three_drives(async |site, engine| {
        let [hung, spare] = ["hung", "spare"].map(|name| site.drives[0].with_file_name(name));
        [&hung, &spare].into_iter().try_for_each(std::fs::create_dir).expect("ours");
        site.disk.hang(Some(&hung));
        let (refused, added) = futures::join!(engine.add_drive(&hung), engine.add_drive(&spare));
        added.expect("it answers");
        assert!(refused.is_err_and(|error| error.to_string().contains("has not responded")));
        site.disk.hang(None);
        until(&engine, |it| it.safety.is_safe).await;
        assert_eq!(engine.status().expect("known").drives.len(), 4);
    });
}

#[test]
fn an_idle_store_notices_that_a_drive_takes_no_writes() {
    on_three_drives(async |site, engine| {
        site.disk.hang(Some(&site.drives[2].join("probe")));
        until(&engine, |it| has_hung(it, 2)).await;
    });
}

/// A body of one piece.
struct Once(Option<Bytes>);

impl Body for Once {
    fn poll_piece(
        self: Pin<&mut Self>,
        _: &mut Context<'_>,
    ) -> Poll<Option<Result<Bytes, BodyError>>> {
        Poll::Ready(self.get_mut().0.take().map(Ok))
    }

    fn expected(self: Pin<&mut Self>) -> Result<ExpectedDigests, BodyError> {
        Ok(ExpectedDigests::default())
    }
}
