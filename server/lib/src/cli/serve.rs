//! `coffer serve`, from startup to shutdown.
//!
//! ```text
//! folder checked ─► ports bound ─► probes answer ─► engine opens ─► S3 answers ─► announced
//!      signal ─► ready: 503 ─► no new connections ─► requests finish ─► engine closes ─► exit 0
//! ```
//! The ports are bound first, so that a second start fails before it touches the drive, and so that
//! probes are answered while a long log is replayed.

mod member;
mod running;

use std::io::IsTerminal;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use coffer_access::Secret;
use coffer_environment::config::{self, Flags, ListenerLimits, Loaded, Settings};
use coffer_environment::failure::Failure;
use coffer_environment::host::address_file::Endpoints;
use coffer_environment::host::drive_files;
use coffer_environment::host::ephemeral::EphemeralDrive;
use coffer_environment::host::open_files::{self, Shares};
use coffer_environment::host::shutdown::{
    ShutdownControl, ShutdownWatch, Stage, StopRequest, handle_signals, stages,
};
use coffer_environment::host::stdio::{EXIT_FLUSH_TIMEOUT, StreamWriter};
use coffer_environment::host::{earlier_store, memory, new_store, owner};
use coffer_frontend::http::allowed_hosts::AllowedHosts;
use coffer_frontend::http::forwarded::ClientResolver;
use coffer_frontend::http::listener::Listener;
use coffer_frontend::http::tls::Certificate;
use coffer_frontend::http::tls::managed::ManagedCertificate;
use coffer_frontend::observability::health::Lifecycle;
use coffer_frontend::observability::metrics::Metrics;
use coffer_frontend::observability::traces::Traces;
use coffer_frontend::observability::traffic::Counters;
use coffer_frontend::observability::{logging, starting, supervisor};
use coffer_frontend::routes::console_assets::Packed;
use coffer_frontend::routes::gateway::Gateway;
use coffer_frontend::routes::management::{ManagementConfig, ManagementHandler};
use coffer_frontend::routes::s3::{S3Handler, S3HandlerConfig};
use coffer_frontend::routes::status_page::Addresses;
use coffer_storage_engine::Engine;
use coffer_storage_engine::jobs::{JobSpec, Runner};
use coffer_types::Rand;
use rustix::fs::{Access, access};
use tokio::runtime::{Builder, Runtime};
use tokio::task::JoinHandle;
use tokio_rustls::TlsAcceptor;

use self::running::Running;
use crate::acme;
use crate::cli::banner::{self, Console, StartupInfo};
use crate::key_service::KeyServiceClient;
use crate::wiring::{self, OpenStore};
use coffer_runtime::SystemRand;

/// Threads for blocking work: reads that miss the page cache, digests of large bodies.
const BLOCKING_THREADS: usize = 64;
/// Time for connections to notice that they are cut.
const CUT_GRACE: Duration = Duration::from_secs(1);

/// The runtime of every command: a worker for each core.
pub(crate) fn runtime() -> Result<Runtime, Failure> {
    let cores = thread::available_parallelism().map_or(2, usize::from);
    let runtime = Builder::new_multi_thread()
        .worker_threads(cores)
        .max_blocking_threads(BLOCKING_THREADS)
        .thread_name("coffer")
        .enable_all()
        .build()
        .map_err(|error| Failure::failed(format!("cannot start threads: {error}")))?;
    runtime.block_on(async { open_files::outlive_size_limit() });
    Ok(runtime)
}

/// Serves until a signal asks to stop.
pub fn run(
    settings: &Settings,
    console: Option<&'static Packed>,
    log: &StreamWriter,
) -> Result<(), Failure> {
    check_directories(&settings.drives)?;
    let settings = &Settings { drives: new_store::drives_to_open(settings)?, ..settings.clone() };
    let stop = install_signal_handlers(settings, log, || {})?;
    run_on_drives(settings, stop, false, console, log)
}

/// Serves from a new temporary directory until a signal asks to stop, and removes it.
pub fn run_ephemeral(
    flags: &Flags,
    console: Option<&'static Packed>,
    log: &StreamWriter,
) -> Result<(), Failure> {
    // The directory is created only once a signal removes it, and the handlers need the settings.
    let parent = std::env::temp_dir();
    let Loaded { settings, warnings, .. } =
        config::load_ephemeral(flags, std::env::vars_os(), &parent)
            .map_err(|problems| Failure::usage(config::lines(&problems)))?;
    logging::begin(&settings, log).map_err(|error| Failure::from_error(&error))?;
    for warning in &warnings {
        tracing::warn!("{warning}");
    }

    let drive = Arc::new(Mutex::new(None));
    let shared = Arc::clone(&drive);
    let remove = move || *shared.lock().unwrap_or_else(PoisonError::into_inner) = None;
    // Locked first, so that an early signal waits for the directory.
    let mut slot = drive.lock().unwrap_or_else(PoisonError::into_inner);
    let stop = install_signal_handlers(&settings, log, remove.clone())?;
    let created = slot.insert(EphemeralDrive::create().map_err(|error| {
        Failure::failed(format!(
            "cannot create a temporary directory in {}: {error}; set TMPDIR to a writable one",
            parent.display()
        ))
    })?);
    let settings = Settings { drives: vec![created.path().to_owned()], ..settings };
    drop(slot);

    let served = run_on_drives(&settings, stop, true, console, log);
    remove();
    served
}

fn run_on_drives(
    settings: &Settings,
    stop: StopRequest,
    is_ephemeral: bool,
    console: Option<&'static Packed>,
    log: &StreamWriter,
) -> Result<(), Failure> {
    let is_erasure_coded = settings.drives.len() > 2 || settings.cluster.is_some();
    let connections = memory::connections(settings.limits.connections, is_erasure_coded);
    let shares = open_files::share(connections)?;
    memory::check();
    let runtime = runtime()?;
    let served = runtime.block_on(serve(settings, shares, stop, is_ephemeral, console, log));
    // The engine is closed by now, and the process ends after this call. Dropping the runtime would
    // take the timers away from writers that have not noticed that yet.
    std::mem::forget(runtime);
    served
}

/// One of several directories may be unusable: the engine knows whether it can do without.
fn check_directories(drives: &[PathBuf]) -> Result<(), Failure> {
    let unnamed = Failure::usage(
        "specify a data directory: coffer serve DRIVE, as in coffer serve ./data (or set \
         drives in coffer.toml, or COFFER_DRIVES)",
    );
    drives.iter().map(|drive| check_directory(drive)).reduce(Result::or).unwrap_or(Err(unnamed))?;
    drives.iter().try_for_each(|drive| owner::check_drive(drive))
}

/// Rejects an unusable directory early and with a clear message. The engine would only report an
/// error of the file system.
fn check_directory(drive: &Path) -> Result<(), Failure> {
    let refuse = |error: std::io::Error| Failure::drive(drive, &error);
    match std::fs::metadata(drive) {
        Ok(found) if !found.is_dir() => Err(refuse(std::io::ErrorKind::NotADirectory.into())),
        Ok(_) => access(drive, Access::READ_OK | Access::WRITE_OK | Access::EXEC_OK)
            .map_err(|error| refuse(error.into())),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
            let parent = drive.parent().filter(|parent| !parent.as_os_str().is_empty());
            let parent = parent.unwrap_or(Path::new("."));
            access(parent, Access::WRITE_OK | Access::EXEC_OK).map_err(|error| refuse(error.into()))
        }
        Err(error) => Err(refuse(error)),
    }
}

struct Ports {
    s3: Listener,
    management: Listener,
    s3_address: SocketAddr,
    management_address: SocketAddr,
}

/// Both ports while they accept connections.
struct Listening {
    handlers: Handlers,
    s3: PortTask,
    management: PortTask,
}

/// What serves the ports, with or without an open store.
struct Handlers {
    endpoints: Endpoints,
    has_console: bool,
    /// The jobs that outlive a store.
    jobs: Runner,
    /// It keeps its token when the store is reopened.
    key_service: Option<KeyServiceClient>,
    lifecycle: Arc<Lifecycle>,
    requests: Arc<Counters>,
    s3: Arc<S3Handler<Gateway>>,
    management: Arc<ManagementHandler<Gateway>>,
}

/// The task that serves a port, and the means to stop it.
struct PortTask {
    stop: ShutdownControl,
    task: JoinHandle<()>,
}

/// Binds both ports and starts serving probes on them.
async fn listen(
    settings: &Settings,
    shares: Shares,
    lifecycle: &Arc<Lifecycle>,
    console: Option<&'static Packed>,
    log: &StreamWriter,
) -> Result<Listening, Failure> {
    let key_service = KeyServiceClient::of(settings)?;
    let (stop_s3, stopping_s3) = stages();
    let (stop_management, stopping_management) = stages();
    let jobs = Runner::new(&coffer_runtime::system_world());
    if let Some(export) = lifecycle.traces.as_ref().map(|traces| Arc::clone(&traces.export)) {
        tokio::spawn(jobs.run(JobSpec::every_node("trace-export"), move || export()));
    }
    let tls = match &lifecycle.certificate {
        Some(certificate) => Some(acme_tls(settings, certificate, &stopping_s3).await?),
        None => tls(settings, &stopping_s3, &jobs)?,
    };
    let ports = bind(settings, shares, tls.as_ref()).await?;

    let endpoints = Endpoints::of(settings, ports.s3_address, ports.management_address);
    let metrics = Arc::new(Metrics::new(Arc::clone(lifecycle)).counting_dropped(log.dropped()));
    let requests = Arc::clone(metrics.requests());
    let (s3_handler, api) = port_handlers(settings, &endpoints, lifecycle, &metrics, console);
    let connections = metrics.management_connections();
    let management = spawn_port(
        lifecycle,
        Arc::clone(&api).listen(ports.management, connections, stopping_management),
    );
    let connections = metrics.s3_connections();
    let s3 =
        spawn_port(lifecycle, Arc::clone(&s3_handler).listen(ports.s3, connections, stopping_s3));
    let s3 = PortTask { stop: stop_s3, task: s3 };
    let management = PortTask { stop: stop_management, task: management };
    let lifecycle = Arc::clone(lifecycle);
    let handlers = Handlers {
        endpoints,
        has_console: console.is_some(),
        jobs,
        key_service,
        lifecycle,
        requests,
        s3: s3_handler,
        management: api,
    };
    Ok(Listening { handlers, s3, management })
}

fn spawn_port(
    lifecycle: &Lifecycle,
    serve: impl Future<Output = ()> + Send + 'static,
) -> JoinHandle<()> {
    let certificate = lifecycle.certificate.clone();
    tokio::spawn(async move {
        if let Some(certificate) = certificate {
            certificate.until_loaded().await;
        }
        serve.await;
    })
}

fn install_signal_handlers(
    settings: &Settings,
    log: &StreamWriter,
    before_exit: impl FnOnce() + Send + 'static,
) -> Result<StopRequest, Failure> {
    handle_signals(settings.limits.shutdown_grace, settings.tls.is_some(), log.clone(), before_exit)
        .map_err(|error| Failure::failed(format!("cannot install signal handlers: {error}")))
}

async fn serve(
    settings: &Settings,
    shares: Shares,
    stop: StopRequest,
    is_ephemeral: bool,
    console: Option<&'static Packed>,
    log: &StreamWriter,
) -> Result<(), Failure> {
    let mut lifecycle = Lifecycle::begin().ephemeral(is_ephemeral);
    if let Some(acme) = &settings.acme {
        // Fails now, before the store is opened, if the root certificates cannot be read.
        acme::authority(acme)?;
        let certificate = ManagedCertificate::new(&acme.domains);
        lifecycle.certificate = Some(certificate.map_err(|error| Failure::from_error(&error))?);
    }
    if let Some(traces) = &settings.traces {
        let node = settings.cluster.as_ref().map(|cluster| cluster.advertise.as_str());
        lifecycle.traces = Some(Traces::start(traces, node)?);
    }
    let lifecycle = Arc::new(lifecycle);
    let listening = listen(settings, shares, &lifecycle, console, log).await?;
    tokio::spawn(starting::log_phases(Arc::clone(&lifecycle)));
    let served = match &settings.cluster {
        Some(cluster) => member::serve(settings, cluster, listening, stop).await,
        None => serve_alone(settings, listening, stop).await,
    };
    if let Some(traces) = &lifecycle.traces {
        traces.finish().await;
    }
    served
}

impl Handlers {
    /// Runs the start of the engine, during which commands on this machine can find the ports.
    fn starting<T>(
        &self,
        settings: &Settings,
        start: impl Future<Output = T>,
    ) -> impl Future<Output = T> {
        let (progress, drives) = (self.lifecycle.start_progress.clone(), settings.drives.clone());
        drive_files::publish_during(start, progress, self.endpoints.clone(), drives)
    }
}

async fn serve_alone(
    settings: &Settings,
    listening: Listening,
    mut stop: StopRequest,
) -> Result<(), Failure> {
    let limits = settings.limits;
    let Listening { handlers, s3, management } = listening;
    let lifecycle = Arc::clone(&handlers.lifecycle);

    let key_service = handlers.key_service.as_ref();
    let config =
        wiring::start_config(settings, key_service, lifecycle.start_progress.clone()).await?;
    let store = handlers.starting(settings, wiring::open(settings, config, key_service)).await?;
    earlier_store::record(settings);
    let engine = store.engine.clone();
    let mut running = Running::start(settings, store, &handlers, &stop)?;
    let serve = async {
        let out = running.announce(settings, &handlers).await;
        supervisor::ready(Arc::clone(&lifecycle));

        let signal = stop.wait().await;
        tracing::info!(signal, "stopping: running requests finish first");
        lifecycle.stop();
        supervisor::stopping();
        running.stop_jobs().await;
        drain(s3, limits.shutdown_grace).await;
        running.finish().await;
        let closed = engine.close().await;
        drain(management, CUT_GRACE).await;
        closed.map_err(|error| Failure::from_error(&error))?;
        if let Some(out) = out {
            out.flush(EXIT_FLUSH_TIMEOUT);
        }
        tracing::info!("stopped");
        Ok(())
    };
    unless_job_dies(&engine, Box::pin(serve)).await?
}

/// Gives up `work` if a job dies. The caller must then end the process without closing the store: its
/// memory cannot be trusted, and the next start recovers from the log as after a crash.
async fn unless_job_dies<T>(engine: &Engine, work: impl Future<Output = T>) -> Result<T, Failure> {
    tokio::select! {
        biased;
        death = engine.job_runner().until_death() => Err(Failure::from_error(&death)),
        output = work => Ok(output),
    }
}

/// The handlers of the two ports. Until the store is open they serve only probes.
fn port_handlers(
    settings: &Settings,
    endpoints: &Endpoints,
    lifecycle: &Arc<Lifecycle>,
    metrics: &Arc<Metrics>,
    console: Option<&'static Packed>,
) -> (Arc<S3Handler<Gateway>>, Arc<ManagementHandler<Gateway>>) {
    let client_resolver = client_resolver(settings, settings.has_tls());
    let s3_handler = S3Handler::new(
        s3_handler_config(settings, &client_resolver),
        Arc::clone(lifecycle),
        Arc::clone(metrics),
    );
    let (s3_handler, lifecycle, metrics) =
        (Arc::new(s3_handler), Arc::clone(lifecycle), Arc::clone(metrics));
    let config = management_config(settings, &client_resolver, console);
    let api = ManagementHandler::new(
        Arc::clone(&s3_handler),
        lifecycle,
        metrics,
        addresses(endpoints),
        config,
    );
    (s3_handler, Arc::new(api))
}

/// The listeners that other machines may reach, and that do not speak TLS.
fn exposed(settings: &Settings) -> Vec<SocketAddr> {
    let all = [settings.s3_listen, settings.management_listen].into_iter();
    all.filter(|address| !settings.has_tls() && !address.ip().is_loopback()).collect()
}

/// What the status page says about the S3 port.
fn addresses(endpoints: &Endpoints) -> Addresses {
    let s3 = endpoints.s3.clone();
    Addresses { tls: s3.starts_with("https:"), s3 }
}

/// How both ports learn where requests come from.
fn client_resolver(settings: &Settings, tls: bool) -> Arc<ClientResolver> {
    let (proxies, secret) = (settings.trusted_proxies.clone(), settings.proxy_secret.clone());
    Arc::new(ClientResolver { tls, proxies, secret })
}

/// What the start message says about the console. It has a link only for a terminal,
/// and only as long as nobody can sign in with a password.
async fn console_access(store: &OpenStore, handlers: &Handlers) -> Console {
    if !handlers.has_console {
        return Console::Missing;
    }
    if store.iam.has_users(store.root) {
        return Console::SignIn;
    }
    // Only a leader can create a link.
    if !std::io::stdout().is_terminal() || store.member.is_some() {
        return Console::Command;
    }
    match store.iam.welcome_link().await {
        Ok(link) => {
            let url = coffer_mgmt_server::sign_in_url(&handlers.endpoints.management, &link);
            Console::Link(Secret::new(url.expose()))
        }
        Err(error) => {
            tracing::warn!(%error, "cannot create a sign-in link: run `coffer signin`");
            Console::Command
        }
    }
}

/// Prints the start message, which may not be read by anyone, and logs that the server is ready.
fn print_banner(started: &StartupInfo<'_>) -> Option<StreamWriter> {
    let out = StreamWriter::to(std::io::stdout()).ok();
    if let Some(out) = &out {
        out.push(banner::text(started));
    }
    let Endpoints { s3, management, .. } = started.endpoints;
    tracing::info!(s3, management, replayed = started.report.replayed_commands, "ready");
    out
}

fn s3_handler_config(
    settings: &Settings,
    client_resolver: &Arc<ClientResolver>,
) -> S3HandlerConfig {
    S3HandlerConfig {
        domains: settings.bucket_domains(),
        has_public_metrics: settings.buckets.has_public_metrics,
        header_bytes: settings.limits.header_bytes,
        body_limits: settings.limits.body_limits(),
        first_request: SystemRand.next_u64(),
        client_resolver: Arc::clone(client_resolver),
    }
}

fn management_config(
    settings: &Settings,
    client_resolver: &Arc<ClientResolver>,
    console: Option<&'static Packed>,
) -> ManagementConfig {
    ManagementConfig {
        body_limits: settings.limits.body_limits(),
        first_request: SystemRand.next_u64(),
        client_resolver: Arc::clone(client_resolver),
        names: AllowedHosts::new([&settings.management_names, settings.acme_domains()].concat()),
        console,
    }
}

async fn acme_tls(
    settings: &Settings,
    certificate: &Arc<ManagedCertificate>,
    stopping: &ShutdownWatch,
) -> Result<TlsAcceptor, Failure> {
    if let Some(address) = settings.acme.as_ref().and_then(|acme| acme.http_listen) {
        let certificate = Arc::clone(certificate);
        acme::serve_http_challenges(address, certificate, settings.limits, stopping.clone())
            .await?;
    }
    certificate.acceptor().map_err(|error| Failure::from_error(&error))
}

fn tls(
    settings: &Settings,
    stopping: &ShutdownWatch,
    jobs: &Runner,
) -> Result<Option<TlsAcceptor>, Failure> {
    let Some(files) = &settings.tls else {
        return Ok(None);
    };
    let certificate =
        Certificate::load(files.clone()).map_err(|error| Failure::from_error(&error))?;
    let acceptor = certificate.acceptor().map_err(|error| Failure::from_error(&error))?;
    let stopping = stopping.clone();
    tokio::spawn(jobs.run(JobSpec::every_node("certificate-files"), move || {
        let following = Arc::clone(&certificate).follow(stopping.clone());
        async move {
            if let Err(error) = following.await {
                tracing::error!(
                    %error,
                    "the certificate will not be reloaded: restart the server when it changes"
                );
            }
        }
    }));
    Ok(Some(acceptor))
}

async fn bind(
    settings: &Settings,
    shares: Shares,
    tls: Option<&TlsAcceptor>,
) -> Result<Ports, Failure> {
    let limits = ListenerLimits { connections: shares.s3, ..settings.limits };
    let s3 = bind_port(settings.s3_listen, "--listen", tls, limits).await?;
    let limits = ListenerLimits { connections: shares.management, ..limits };
    let management =
        bind_port(settings.management_listen, "--management-listen", tls, limits).await?;
    let (s3, s3_address) = s3;
    let (management, management_address) = management;
    Ok(Ports { s3, management, s3_address, management_address })
}

async fn bind_port(
    address: SocketAddr,
    flag: &str,
    tls: Option<&TlsAcceptor>,
    limits: ListenerLimits,
) -> Result<(Listener, SocketAddr), Failure> {
    let refuse = |error: std::io::Error| Failure::bind(address, flag, &error);
    let listener = Listener::bind(address, tls.cloned(), limits).await.map_err(refuse)?;
    let bound = listener.address().map_err(refuse)?;
    Ok((listener, bound))
}

/// Stops a port: running requests may finish within the grace, then they are cut.
async fn drain(port: PortTask, grace: Duration) {
    let PortTask { stop, mut task } = port;
    stop.advance(Stage::Draining);
    if tokio::time::timeout(grace, &mut task).await.is_err() {
        stop.advance(Stage::Cut);
        if tokio::time::timeout(CUT_GRACE, task).await.is_err() {
            tracing::warn!("a connection did not close in time");
        }
    }
}
