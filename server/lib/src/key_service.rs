//! Connects a store to Vault or OpenBao: unwraps the store key for a start, and keeps the keys current.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use coffer_connectors::tls::Trust;
use coffer_connectors::vault::Vault;
use coffer_environment::config::{KeyServiceSettings, Settings};
use coffer_environment::failure::Failure;
use coffer_environment::host::store_key_file;
use coffer_environment::text_file::read_text;
use coffer_runtime::{SystemClock, system_world};
use coffer_storage_engine::drive::layout::DrivePaths;
use coffer_storage_engine::format::wrapped_key::FILE_NAME;
use coffer_storage_engine::jobs::{self, JobSpec, Step};
use coffer_storage_engine::keys::{KeyServiceConfig, KeyServiceState, StoreKeyWrapping};
use coffer_storage_engine::ports::{KeyService, KeyServiceError};
use coffer_storage_engine::{Engine, StartPhase, StartProgress};
use futures::FutureExt;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};
use zeroize::Zeroizing;

/// How soon a revocation or a rotation in the service is noticed, unless `cache_time` is short.
const INTERVAL_MAX: Duration = Duration::from_secs(30);
/// While the service is unavailable.
const RETRY_INTERVAL: Duration = Duration::from_secs(2);
/// How soon a key that another node has created is noticed. This calls nothing.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const WARNING_INTERVAL: Duration = Duration::from_mins(1);

type Key = Zeroizing<[u8; 32]>;

/// Why a start has no store key.
#[derive(Debug, thiserror::Error)]
pub(crate) enum UnwrapError {
    #[error(
        "key_service.store_key is set, but no drive has an intact {FILE_NAME}. If the key service is \
         lost, only a recovery copy of the store key opens the store, so the first start needs that \
         copy: pass it with --store-key-file, and then keep it in a safe place. Copy store.key from a \
         drive, or for a new store run `openssl rand -hex 32`. A new node of a cluster also accepts \
         another node's {FILE_NAME}"
    )]
    NotWrapped,
    #[error(
        "the recovery copy of the store key is on a drive, where the next start would remove it: \
         copy it to a safe place, and pass that file with --store-key-file"
    )]
    CopyOnDrive,
    #[error(
        "cannot unwrap the store key: {0}. To do without the service, pass your recovery copy with --store-key-file"
    )]
    Service(#[from] KeyServiceError),
}

/// The key service of this process. Clones share one token.
#[derive(Clone)]
pub(crate) struct KeyServiceClient {
    vault: Arc<Vault>,
    settings: KeyServiceSettings,
}

impl KeyServiceClient {
    /// `None` if the settings name no service. It reads their certificates, and does not connect.
    pub(crate) fn of(settings: &Settings) -> Result<Option<Self>, Failure> {
        let Some(settings) = settings.key_service.clone() else { return Ok(None) };
        let trust = || settings.ca_file.as_deref().map_or_else(Trust::system, Trust::file);
        let trust = settings.vault.endpoint.tls.then(trust).transpose();
        let trust =
            trust.map_err(|error| Failure::usage(format!("key_service.ca_file: {error}")))?;
        let file = settings.secret_file.clone();
        let secret = move || {
            let file = file.clone();
            let read = tokio::task::spawn_blocking(move || read_secret(&file));
            read.map(|read| read.unwrap_or_else(|error| Err(error.to_string()))).boxed()
        };
        let clock = Arc::new(SystemClock::new());
        let vault = Vault::new(settings.vault.clone(), trust, Box::new(secret), clock);
        let vault = vault.map_err(|error| Failure::from_error(&error))?;
        Ok(Some(Self { vault: Arc::new(vault), settings }))
    }

    /// The Transit key that wraps the store key, if one does.
    pub(crate) fn store_key_name(&self) -> Option<&str> {
        self.settings.store_key.as_deref()
    }

    /// Fails if the service could not wrap the store key now.
    pub(crate) async fn check_store_key(&self) -> Result<(), KeyServiceError> {
        let Some(name) = self.store_key_name() else { return Ok(()) };
        // First, because encrypting may create a key that does not exist.
        self.vault.latest_version(name).await?;
        let ciphertext = self.vault.encrypt(name, &[0; 32]).await?;
        self.vault.decrypt(name, &ciphertext).await.map(drop)
    }

    /// The store key from these drives, or else from its wrapped form in the settings. `None` if the
    /// service does not wrap it, or if the settings have it in plaintext.
    pub(crate) async fn unwrap_store_key(
        &self,
        settings: &Settings,
        drives: &[PathBuf],
    ) -> Result<Option<Key>, UnwrapError> {
        let Some(name) = self.store_key_name() else { return Ok(None) };
        if settings.store_key.is_some() {
            let file = settings.store_key_file.as_deref();
            let is_on_a_drive = file.is_some_and(|it| store_key_file::is_on_a_drive(it, drives));
            return if is_on_a_drive { Err(UnwrapError::CopyOnDrive) } else { Ok(None) };
        }
        let found = Engine::wrapped_store_keys(&system_world(), drives.to_vec()).await;
        // The start would remove what may be the only plaintext copy.
        if found.is_empty() && drives.iter().any(|it| DrivePaths::new(it).store_key().exists()) {
            return Err(UnwrapError::NotWrapped);
        }
        let mut first_rejection = None;
        let found = found.into_iter().map(|key| key.ciphertext);
        for ciphertext in found.chain(settings.wrapped_store_key.clone()) {
            match self.vault.decrypt(name, &ciphertext).await {
                Ok(key) => return Ok(Some(key)),
                Err(error @ KeyServiceError::Rejected(_)) => {
                    first_rejection.get_or_insert(error);
                }
                Err(error) => return Err(error.into()),
            }
        }
        Err(first_rejection.map_or(UnwrapError::NotWrapped, UnwrapError::Service))
    }

    /// The same for a server, which waits until the service decrypts the key. A rejection is waited out
    /// too, because an administrator of the service can withdraw it.
    pub(crate) async fn wait_for_store_key(
        &self,
        settings: &Settings,
        progress: &StartProgress,
    ) -> Result<Option<Key>, Failure> {
        let (mut last_error, mut next_warning) = (String::new(), Instant::now());
        loop {
            let error = match self.unwrap_store_key(settings, &settings.drives).await {
                Err(error @ UnwrapError::Service(_)) => error.to_string(),
                Err(error) => return Err(Failure::usage(error.to_string())),
                Ok(key) => return Ok(key),
            };
            progress.enter(StartPhase::WaitingForKeyService);
            if error != last_error || Instant::now() >= next_warning {
                tracing::warn!(error, "waiting for the key service");
                (last_error, next_warning) = (error, Instant::now() + WARNING_INTERVAL);
            }
            sleep(RETRY_INTERVAL).await;
        }
    }

    /// Gives an open store the service, its external keys and its wrapped store key. If the service is
    /// unavailable, the store works without them, and its status says so.
    pub(crate) async fn connect(&self, engine: &Engine, settings: &Settings) {
        let is_plaintext = settings.store_key.is_some();
        let is_configured = is_plaintext || settings.wrapped_store_key.is_some();
        let wrapping = |service_key| StoreKeyWrapping { service_key, is_configured, is_plaintext };
        engine.use_key_service(KeyServiceConfig {
            service: Arc::<Vault>::clone(&self.vault),
            cache_time: self.settings.cache_time,
            store_key: self.settings.store_key.clone().map(wrapping),
        });
        // The jobs repeat both, and report an unreadable index.
        let _ = engine.refresh_external_keys().await;
        if is_available(engine) {
            engine.wrap_store_key().await;
        }
    }
}

pub(crate) fn read_secret(file: &Path) -> Result<Zeroizing<String>, String> {
    let text = read_text(file)
        .map_err(|error| format!("key_service.secret_file: {}", error.describe(file)))?;
    let secret = text.trim();
    if secret.is_empty() || secret.contains(char::is_whitespace) {
        return Err(format!(
            "key_service.secret_file: {} must hold one line, the secret",
            file.display()
        ));
    }
    Ok(Zeroizing::new(secret.to_owned()))
}

fn is_available(engine: &Engine) -> bool {
    engine.key_service_status().is_ok_and(|status| status.state == KeyServiceState::Available)
}

/// Starts the jobs of each node. They are separate, so that a slow drive or commit ends no lease.
pub(crate) fn spawn_jobs(settings: &Settings, engine: &Engine, jobs: &mut JoinSet<()>) {
    let Some(settings) = &settings.key_service else { return };
    let interval = INTERVAL_MAX.min(settings.cache_time / 3);
    let own = engine.clone();
    let refresh = move || refresh(own.clone(), interval);
    jobs.spawn(engine.run_job(JobSpec::every_node("key-service"), refresh));
    let own = engine.clone();
    let rewrap = move || rewrap(own.clone(), interval);
    jobs.spawn(engine.run_job(JobSpec::every_node("key-wrapping"), rewrap));
}

/// Keeps the leases of named keys. The alert `keyService` reports failures of the service.
async fn refresh(engine: Engine, interval: Duration) {
    let mut reported = Vec::<String>::new();
    loop {
        let step = Step::begin();
        step.end(&engine.refresh_external_keys().await);
        // A status that cannot be read is no recovery. It has its own alert.
        let problems =
            engine.key_service_status().map_or_else(|_| reported.clone(), |it| it.problems);
        for problem in problems.iter().filter(|problem| !reported.contains(*problem)) {
            tracing::warn!(problem, "the key service needs attention");
        }
        if problems.is_empty() && !reported.is_empty() {
            tracing::info!("the key service works again");
        }
        reported = problems;
        let pause = if is_available(&engine) { interval } else { interval.min(RETRY_INTERVAL) };
        wait(pause, || engine.has_new_external_keys().unwrap_or(false)).await;
    }
}

/// Follows rotations in the service, of the store key, and changes of drives.
async fn rewrap(engine: Engine, interval: Duration) {
    let inputs = || {
        let store_key = engine.store_key_status().ok().map(|status| status.current);
        (store_key, engine.drive_folders(), is_available(&engine))
    };
    loop {
        let (step, seen) = (Step::begin(), inputs());
        if is_available(&engine) {
            engine.rewrap_keys().await;
        }
        step.succeed();
        wait(interval, || inputs() != seen).await;
    }
}

/// Returns after `pause`, or as soon as there is work.
async fn wait(pause: Duration, has_work: impl Fn() -> bool) {
    let due = Instant::now() + pause;
    let poll = async {
        loop {
            sleep(POLL_INTERVAL).await;
            if Instant::now() >= due || has_work() {
                return;
            }
        }
    };
    jobs::pause(poll).await;
}
