//! Opens the store of a node of a cluster.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Instant;

use coffer_access::Access;
use coffer_cluster::{Node, NodeConfig, StartError};
use coffer_environment::config::{ClusterSettings, Settings};
use coffer_environment::failure::Failure;
use coffer_environment::host::{earlier_store, new_store};
use coffer_frontend::routes::cluster::Router;
use coffer_runtime::system_world;
use coffer_storage_engine::engine::membership;
use coffer_storage_engine::ports::network::Network;
use coffer_storage_engine::{StartProgress, StoreKeySource};

use super::{Foundation, OpenStore, cluster_accounts, store_key};
use crate::key_service::KeyServiceClient;

/// What an open store has in addition if it belongs to a cluster.
#[derive(Clone)]
pub(crate) struct Member {
    pub(crate) node: Node,
    pub(crate) router: Arc<Router>,
    pub(super) network: Arc<dyn Network>,
    /// Set once the configured keys work, or it is clear that they will not.
    pub(super) accounts_settled: Arc<AtomicBool>,
}

/// Founds, joins or reopens. A node that is not a member yet waits here for its peers.
pub(crate) async fn start_node(
    settings: &Settings,
    cluster: &ClusterSettings,
    network: Arc<dyn Network>,
    key_service: Option<&KeyServiceClient>,
    progress: StartProgress,
) -> Result<Node, Failure> {
    let mut config = NodeConfig::new(cluster.peers.clone(), cluster.advertise.clone());
    config.settings_digest = Some(cluster_accounts::digest(settings));
    config.zone.clone_from(&cluster.zone);
    config.encrypts_by_default = settings.buckets.encrypt_by_default;
    config.lifecycle_day = settings.buckets.lifecycle_day;
    config.earlier_store = new_store::obstacle_to_founding(settings);
    let mut engine = super::start_config(settings, key_service, progress).await?;
    // The key may have been rotated since this process started.
    if let Some(key) = store_key::configured(settings).await {
        engine.store_key = StoreKeySource::Given(key);
    }
    let start = |engine| {
        Box::pin(Node::start(config.clone(), engine, system_world(), Arc::clone(&network)))
    };
    let failure = match start(engine.clone()).await {
        Ok(node) => return Ok(node),
        Err(StartError::Removed) => {
            erase_secrets(settings).await;
            return Err(Failure::of_start(&StartError::Removed));
        }
        Err(error) => Failure::of_start(&error),
    };
    // A node that has missed a rotation catches up with the wrapped key on its drives. After that it
    // needs the new key, which only the settings can have.
    if let Some(key_service) = key_service
        && let Ok(Some(key)) = key_service.unwrap_store_key(settings, &[]).await
        && !matches!(&engine.store_key, StoreKeySource::Given(tried) if *tried == key)
    {
        engine.store_key = StoreKeySource::Given(key);
        return start(engine).await.or(Err(failure));
    }
    Err(failure)
}

/// For a node that was removed. Its store must be closed, or its jobs would write the keys again.
pub(crate) async fn erase_secrets(settings: &Settings) {
    let (config, world) = (super::engine_config(settings), system_world());
    if let Err(error) = membership::erase_secrets(&config, &world).await {
        tracing::warn!(%error, "the drives of this removed node may still hold keys: erase them");
    }
}

/// Builds the layers above the engine. Only a cluster without a root account needs a leader for it.
pub(crate) async fn open(
    settings: &Settings,
    node: &Node,
    network: Arc<dyn Network>,
    key_service: Option<&KeyServiceClient>,
    begun: Instant,
) -> Result<OpenStore, Failure> {
    earlier_store::record(settings);
    let engine = node.engine().clone();
    super::configure_engine(&engine, settings, key_service).await?;
    let access = Access::load(&engine.urgent()).map_err(|error| Failure::from_error(&error))?;
    let access = Arc::new(access);
    let root_key = cluster_accounts::root_key(settings, node, &access).await?;
    let router = Arc::new(Router::new(node.clone(), Arc::clone(&network), Arc::clone(&access)));
    let member = Member { node: node.clone(), router, network, accounts_settled: Arc::default() };
    let report = node.report().clone();
    let foundation = Foundation { engine, access, root_key, report, member: Some(member) };
    let store = super::assemble(settings, foundation, begun)?;
    store.sites.check_at_start().await;
    Ok(store)
}
