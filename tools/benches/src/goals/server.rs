//! A `coffer` of its own: the release binary on a new drive, on free ports of loopback. Also a
//! versitygw and a Verdaccio, to compare it with.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::net::{SocketAddr, TcpListener};
use std::os::unix::process::ExitStatusExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::Context as _;
use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;

use super::wait;
use crate::load::{Client, Credentials, Endpoint, PayloadSigning, Request, Tls};
use crate::process::Usage;

/// How long a start may take at most.
pub(super) const START_MAX: Duration = Duration::from_secs(120);
/// How long a clean stop may take at most.
const STOP_MAX: Duration = Duration::from_secs(120);
/// The path that answers once a server is ready.
const READY: &str = "/readyz";
/// The pause between two looks at a process that starts or stops.
const LOOK_AGAIN: Duration = Duration::from_millis(1);
/// The pause between two looks at the memory of a working process.
const LOOK_AT_MEMORY: Duration = Duration::from_millis(20);

/// A drive, and the keys of the store on it.
pub(super) struct Drive {
    folder: TempDir,
    credentials: Credentials,
    /// Environment variables of every command on it.
    settings: BTreeMap<&'static str, String>,
    /// How clients trust its server; `None` for plain HTTP.
    tls: Option<Tls>,
    /// A program that runs every command on it, with its arguments.
    wrapper: &'static [&'static str],
}

impl Drive {
    /// A new, empty one.
    pub(super) fn new(base: &Path) -> anyhow::Result<Self> {
        let folder = tempfile::Builder::new().prefix("coffer-bench-").tempdir_in(base)?;
        fs::create_dir(folder.path().join("drive"))?;
        let credentials = Credentials {
            access_key: "COFFERBENCHMEASURES1".to_owned(),
            secret_key: random_hex(20)?,
            session_token: None,
        };
        Ok(Self { folder, credentials, settings: BTreeMap::new(), tls: None, wrapper: &[] })
    }

    /// Another empty drive with the same keys and settings, for a node of the same cluster.
    pub(super) fn sibling(&self, base: &Path) -> anyhow::Result<Self> {
        let credentials = self.credentials.clone();
        let (settings, tls) = (self.settings.clone(), self.tls.clone());
        Ok(Self { credentials, settings, tls, ..Self::new(base)? })
    }

    /// The same drive, with a setting that its server gets as an environment variable.
    pub(super) fn with_setting(mut self, variable: &'static str, value: String) -> Self {
        self.settings.insert(variable, value);
        self
    }

    /// The same drive, for a server that has its own form of keys.
    pub(super) fn with_credentials(self, credentials: Credentials) -> Self {
        Self { credentials, ..self }
    }

    /// The same drive, for a server that clients call over TLS.
    pub(super) fn with_tls(self, tls: Tls) -> Self {
        Self { tls: Some(tls), ..self }
    }

    pub(super) fn with_wrapper(self, wrapper: &'static [&'static str]) -> Self {
        Self { wrapper, ..self }
    }

    pub(super) fn credentials(&self) -> &Credentials {
        &self.credentials
    }

    /// Creates the directories that make `total` drives together with [`Self::store`].
    pub(super) fn further_drives(&self, total: usize) -> anyhow::Result<Vec<PathBuf>> {
        let paths: Vec<_> =
            (1..total).map(|n| self.store().with_extension(n.to_string())).collect();
        paths.iter().try_for_each(fs::create_dir_all)?;
        Ok(paths)
    }

    fn log(&self) -> PathBuf {
        self.folder.path().join("server.log")
    }

    /// The folder that the server uses as its drive.
    pub(super) fn store(&self) -> PathBuf {
        self.folder.path().join("drive")
    }

    /// A command that runs the binary, with its output going to a file.
    pub(super) fn command(&self, binary: &Path) -> anyhow::Result<Command> {
        let log = File::create(self.log())?;
        let mut command = Command::new(self.wrapper.first().map_or(binary, Path::new));
        if let [_, arguments @ ..] = self.wrapper {
            command.args(arguments).arg(binary);
        }
        for (name, _) in std::env::vars_os() {
            // What this process inherited must not change what is measured.
            let settings = ["COFFER_", "VGW_", "ROOT_"];
            if settings.iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
                command.env_remove(name);
            }
        }
        command.envs(&self.settings).current_dir(self.folder.path());
        command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log);
        Ok(command)
    }

    /// Rebuilds the indexes of a stopped store. Returns the resources that this used, and how long
    /// it took.
    pub(super) fn rebuild_index(
        &self,
        binary: &Path,
        limit: Duration,
    ) -> anyhow::Result<(Usage, Duration)> {
        let mut command = self.command(binary)?;
        let began = Instant::now();
        let mut child = command.args(["store", "rebuild-index"]).arg(self.store()).spawn()?;
        let mut usage = Usage::default();
        let status = loop {
            // The figures disappear with the process, so the last ones that could be read count.
            usage = Usage::of(&[child.id()]).unwrap_or(usage);
            match child.try_wait()? {
                Some(status) => break status,
                None if began.elapsed() < limit => std::thread::sleep(LOOK_AT_MEMORY),
                None => {
                    child.kill()?;
                    child.wait()?;
                    anyhow::bail!("no index within {limit:?}");
                }
            }
        };
        anyhow::ensure!(status.success(), "{status}; {}", self.tail_of_log());
        Ok((usage, began.elapsed()))
    }

    /// Starts the server and waits until it is ready.
    pub(super) fn start(&self, binary: &Path) -> anyhow::Result<Server> {
        self.start_within(binary, START_MAX)
    }

    /// The same, with another time limit.
    pub(super) fn start_within(&self, binary: &Path, limit: Duration) -> anyhow::Result<Server> {
        self.start_with(binary, (&[], None), limit)
    }

    /// The same, with further drives, and perhaps more parity than they would have.
    pub(super) fn start_with(
        &self,
        binary: &Path,
        (others, parity): (&[PathBuf], Option<u8>),
        limit: Duration,
    ) -> anyhow::Result<Server> {
        let (s3, management) = free_ports()?;
        let mut command = self.command(binary)?;
        command
            .arg("serve")
            .arg(self.store())
            .args(others)
            .envs(parity.map(|parity| ("COFFER_PARITY", parity.to_string())))
            .args(["--listen", &s3.to_string(), "--management-listen", &management.to_string()])
            .env("COFFER_ROOT_ACCESS_KEY", &self.credentials.access_key)
            .env("COFFER_ROOT_SECRET_KEY", &self.credentials.secret_key);
        self.launch(command, "make release", [s3, management], limit)
    }

    /// Starts a versitygw that keeps its objects here, each as a file.
    pub(super) fn start_versitygw(&self, binary: &Path) -> anyhow::Result<Server> {
        let (port, _) = free_ports()?;
        let mut command = self.command(binary)?;
        command
            .args(["--port", &port.to_string(), "--health", READY, "--keep-alive", "--quiet"])
            .arg("posix")
            .arg(self.store())
            .env("ROOT_ACCESS_KEY", &self.credentials.access_key)
            .env("ROOT_SECRET_KEY", &self.credentials.secret_key);
        self.launch(command, "make bench", [port, port], START_MAX)
    }

    /// Starts a Verdaccio that caches an npm registry here. No list expires during a run.
    pub(super) fn start_verdaccio(&self, binary: &Path, upstream: &str) -> anyhow::Result<Server> {
        let (port, _) = free_ports()?;
        let settings = serde_json::json!({
            "storage": "drive",
            "web": {"enable": false},
            "log": {"type": "stdout", "level": "warn"},
            "uplinks": {"public": {"url": upstream, "maxage": "1h"}},
            "packages": {"**": {"access": "$all", "proxy": "public"}},
        });
        let config = self.folder.path().join("config.yaml");
        fs::write(&config, settings.to_string())?;
        let mut command = self.command(binary)?;
        command.arg("--config").arg(config).args(["--listen", &port.to_string()]);
        command.env("NODE_ENV", "production");
        let server = self.spawn(command, "make bench-peers", [port, port])?;
        wait::retry(&server, START_MAX, || wait::probe(&server, "/-/ping"))
            .with_context(|| self.tail_of_log())?;
        Ok(server)
    }

    /// Runs a command that serves S3 and its management at these addresses, and waits until it is
    /// ready. `build` is what builds the binary.
    fn launch(
        &self,
        command: Command,
        build: &str,
        addresses: [SocketAddr; 2],
        limit: Duration,
    ) -> anyhow::Result<Server> {
        let began = Instant::now();
        let mut server = self.spawn(command, build, addresses)?;
        server.await_ready(began, limit).with_context(|| self.tail_of_log())?;
        Ok(server)
    }

    /// The same without waiting.
    pub(super) fn spawn(
        &self,
        mut command: Command,
        build: &str,
        [s3, management]: [SocketAddr; 2],
    ) -> anyhow::Result<Server> {
        let child = command.spawn().with_context(|| {
            let binary = Path::new(command.get_program()).display();
            format!("{binary} could not be started: build it with `{build}`")
        })?;
        let at = |address| Endpoint {
            address,
            credentials: Some(self.credentials.clone()),
            region: "us-east-1".to_owned(),
            tls: self.tls.clone(),
        };
        let (endpoint, management) = (at(s3), at(management));
        let certificate = self.settings.get("COFFER_TLS_CERT").cloned();
        Ok(Server { child, endpoint, management, certificate, ready_after: Duration::ZERO })
    }

    pub(super) fn tail_of_log(&self) -> String {
        let log = fs::read_to_string(self.log()).unwrap_or_default();
        let lines: Vec<&str> = log.lines().rev().take(5).collect();
        let lines: Vec<&str> = lines.into_iter().rev().collect();
        format!("the server's last words: {}", lines.join(" | "))
    }
}

/// A running server. It is killed when dropped.
pub(super) struct Server {
    child: Child,
    endpoint: Endpoint,
    management: Endpoint,
    /// The path of its certificate, if it is a Coffer with TLS.
    certificate: Option<String>,
    ready_after: Duration,
}

impl Server {
    pub(super) fn endpoint(&self) -> &Endpoint {
        &self.endpoint
    }

    /// Where the management API is.
    pub(super) fn management(&self) -> &Endpoint {
        &self.management
    }

    /// Runs a command that calls this server, and returns what it prints.
    pub(super) fn command(&self, binary: &Path, arguments: &[&str]) -> anyhow::Result<String> {
        let key = self.management.credentials.as_ref().context("the server has a key")?;
        let scheme = if self.certificate.is_some() { "https" } else { "http" };
        let output = Command::new(binary)
            .args(arguments)
            .args(self.certificate.iter().flat_map(|path| ["--ca", path]))
            .env("COFFER_ENDPOINT", format!("{scheme}://{}", self.management.address))
            .envs([("COFFER_ACCESS_KEY", &key.access_key), ("COFFER_SECRET_KEY", &key.secret_key)])
            .output()?;
        anyhow::ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        Ok(String::from_utf8(output.stdout)?)
    }

    pub(super) fn pids(&self) -> Vec<u32> {
        vec![self.child.id()]
    }

    pub(super) fn signal(&self, signal: Signal) -> anyhow::Result<()> {
        Ok(kill_process(Pid::from_child(&self.child), signal)?)
    }

    pub(super) fn usage(&self) -> anyhow::Result<Usage> {
        Ok(Usage::of(&self.pids())?)
    }

    /// From its start until it said it was ready.
    pub(super) fn ready_after(&self) -> Duration {
        self.ready_after
    }

    fn await_ready(&mut self, began: Instant, limit: Duration) -> anyhow::Result<()> {
        let endpoint = Endpoint { credentials: None, ..self.management.clone() };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        runtime.block_on(async {
            let client = Client::new(&endpoint, PayloadSigning::Unsigned);
            let request = Request { method: "GET", path: READY, ..Request::default() };
            loop {
                if client.call(request, Duration::from_secs(5)).await.is_ok() {
                    self.ready_after = began.elapsed();
                    return Ok(());
                }
                if let Some(status) = self.child.try_wait()? {
                    anyhow::bail!("the server ended while starting: {status}");
                }
                anyhow::ensure!(began.elapsed() < limit, "not ready within {limit:?}");
                tokio::time::sleep(LOOK_AGAIN).await;
            }
        })
    }

    /// Asks it to stop and waits until it has.
    pub(super) fn stop(mut self) -> anyhow::Result<()> {
        let pid = Pid::from_child(&self.child);
        kill_process(pid, Signal::TERM)?;
        let began = Instant::now();
        loop {
            if let Some(status) = self.child.try_wait()? {
                anyhow::ensure!(
                    status.success(),
                    "the server did not stop cleanly: {status} (signal {:?})",
                    status.signal()
                );
                return Ok(());
            }
            anyhow::ensure!(began.elapsed() < STOP_MAX, "not stopped within {STOP_MAX:?}");
            std::thread::sleep(LOOK_AGAIN);
        }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // Harmless after a clean stop: the process was waited for.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// This many random bytes, in hexadecimal.
pub(super) fn random_hex(bytes: usize) -> anyhow::Result<String> {
    let mut random = vec![0; bytes];
    aws_lc_rs::rand::fill(&mut random).map_err(|_| anyhow::anyhow!("no random bytes"))?;
    Ok(hex_simd::encode_to_string(random, hex_simd::AsciiCase::Lower))
}

/// Two ports that were free a moment ago.
pub(super) fn free_ports() -> anyhow::Result<(SocketAddr, SocketAddr)> {
    let first = TcpListener::bind("127.0.0.1:0")?;
    let second = TcpListener::bind("127.0.0.1:0")?;
    Ok((first.local_addr()?, second.local_addr()?))
}
