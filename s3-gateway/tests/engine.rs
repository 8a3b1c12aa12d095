//! The scenarios of the gateway against the real engine, on a drive of its own.

use coffer_runtime::system_world;
use coffer_s3_gateway::{GatewayConfig, OperationName, S3Gateway};
use coffer_storage_engine::{Engine, EngineConfig, Limits, Sizes, StoreKeySource};
use tempfile::TempDir;

mod scenarios;

/// A store to run scenarios against. The guard keeps what it needs alive.
async fn open() -> (Engine, TempDir) {
    let folder = tempfile::tempdir().expect("a folder can be made");
    let mut limits = Limits::for_drive(1 << 30);
    limits.segment_len = 4 << 20;
    let config = EngineConfig {
        drives: vec![folder.path().to_owned()],
        store_key: StoreKeySource::OnDrive,
        sizes: Sizes::Given(limits),
        accept_loss: false,
        protection: coffer_storage_engine::Protection::default(),
        progress: coffer_storage_engine::StartProgress::default(),
    };
    let (engine, _) = Engine::open(config, system_world()).await.expect("an empty folder opens");
    (engine, folder)
}
