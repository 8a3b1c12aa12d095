//! The engine without a server: makes a store in a temporary folder, puts an object, and reads it
//! back. Run it with `cargo run -p coffer-benches --example put_get`.

use std::pin::{Pin, pin};
use std::task::{Context, Poll};

use bytes::Bytes;
use coffer_runtime::system_world;
use coffer_storage_engine::bucket::{BucketRef, CreateBucket};
use coffer_storage_engine::object::body::{Body, BodyError, ExpectedDigests};
use coffer_storage_engine::object::get::GetObject;
use coffer_storage_engine::object::put::PutObject;
use coffer_storage_engine::object::{ReadCondition, ReadOptions, WriteCondition, WriteOptions};
use coffer_storage_engine::{Engine, EngineConfig, Sizes, StoreKeySource};
use coffer_types::{AccountId, BucketName, ObjectKey};
use futures::TryStreamExt as _;

/// A body that is in memory already.
struct InMemory(Option<Bytes>);

impl Body for InMemory {
    fn poll_piece(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
    ) -> Poll<Option<Result<Bytes, BodyError>>> {
        Poll::Ready(self.0.take().map(Ok))
    }

    fn expected(self: Pin<&mut Self>) -> Result<ExpectedDigests, BodyError> {
        Ok(ExpectedDigests::default())
    }
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let config = EngineConfig {
        drives: vec![folder.path().to_owned()],
        store_key: StoreKeySource::OnDrive,
        sizes: Sizes::ByDrive { segment_len: Some(4 << 20), open_segments: 64, memory: None },
        accept_loss: false,
        protection: coffer_storage_engine::Protection::default(),
        progress: coffer_storage_engine::StartProgress::default(),
    };
    let (engine, _) = Engine::open(config, system_world()).await?;

    let (name, owner) = (BucketName::parse("letters")?, AccountId::from_bytes([1; 32]));
    engine
        .create_bucket(CreateBucket {
            name: name.clone(),
            owner,
            location: None,
            object_lock: false,
        })
        .await?;
    let (bucket, key) = (BucketRef::from(name), ObjectKey::parse("hello.txt".to_owned())?);

    let put = PutObject {
        bucket: bucket.clone(),
        key: key.clone(),
        length: None,
        headers: Vec::new(),
        user_metadata: Vec::new(),
        class: 0,
        condition: WriteCondition::default(),
        options: WriteOptions::default(),
    };
    engine.put_object(put, pin!(InMemory(Some("Hello, world!".into())))).await?;

    let condition = ReadCondition::default();
    let get = GetObject {
        bucket,
        key,
        version: None,
        range: None,
        part: None,
        condition,
        options: ReadOptions::default(),
    };
    let pieces: Vec<Bytes> = engine.get_object(get).await?.body.try_collect().await?;
    println!("{}", String::from_utf8(pieces.concat())?);

    engine.close().await?;
    Ok(())
}
