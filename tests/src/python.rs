//! Scripts and programs in `tests/clients/`, run with the pinned clients of `make tools`.

use std::env;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Write};
use std::iter;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::thread;
use std::time::Duration;

use crate::{Keys, Launch, Server, coffer, run_for_output};

/// A script with its arguments, ready to run against a server.
pub struct Script {
    command: Command,
}

/// A script of `tests/clients/` with what it needs to reach `server` in its environment.
pub fn client_script(name: &str, server: &Server) -> Script {
    let venv = installed("venv");
    // Scripts in subdirectories import `common` too.
    let script = client_program(&venv.join("bin/python"), server).text("PYTHONPATH", ".").arg(name);
    script.env("AWS", &venv.join("bin/aws"))
}

/// A script of `tests/clients/packages/`. It is given the binary, because it starts, kills and
/// repairs its servers by itself.
pub fn package_script(name: &str) -> Script {
    script_with_binary(&format!("packages/{name}"))
}

/// A script of `tests/clients/cluster/`, which starts its own nodes.
pub fn cluster_script(name: &str) -> Script {
    script_with_binary(&format!("cluster/{name}"))
}

/// A script of `tests/clients/iam/`, which starts its own servers.
pub fn iam_script(name: &str) -> Script {
    script_with_binary(&format!("iam/{name}"))
}

/// The same for a script of `tests/clients/oidc/`.
pub fn oidc_script(name: &str) -> Script {
    script_with_binary(&format!("oidc/{name}"))
}

/// The same for a script of `tests/clients/imports/`.
pub fn import_script(name: &str) -> Script {
    script_with_binary(&format!("imports/{name}"))
}

/// The same for a script of `tests/clients/events/`.
pub fn event_script(name: &str) -> Script {
    script_with_binary(&format!("events/{name}"))
}

/// The same for a script of `tests/clients/site/`.
pub fn site_script(name: &str) -> Script {
    script_with_binary(&format!("site/{name}"))
}

/// The same for a script of `tests/clients/tiers/`.
pub fn tier_script(name: &str) -> Script {
    script_with_binary(&format!("tiers/{name}"))
}

/// The entry point of `tests/clients/drill/`, which starts its own servers.
pub fn drill_script() -> Script {
    script_with_binary("drill/main.py")
}

fn script_with_binary(path: &str) -> Script {
    let venv = installed("venv");
    let script = isolated(&venv.join("bin/python")).arg(path);
    script.env("AWS", &venv.join("bin/aws")).env("COFFER", Path::new(coffer().get_program()))
}

/// Any program, run in `tests/clients/` with the same environment as a script.
pub fn client_program(program: &Path, server: &Server) -> Script {
    let script = isolated(program).text("ENDPOINT", &server.endpoint());
    // Newer SDKs read this name.
    script.text("AWS_ENDPOINT_URL", &server.endpoint()).keys("", &server.keys)
}

fn isolated(program: &Path) -> Script {
    let inherited = env::var_os("PATH").unwrap_or_default();
    let path = iter::once(tools().join("bin")).chain(env::split_paths(&inherited));
    let mut command = Command::new(program);
    command
        .env("PATH", env::join_paths(path).expect("no separators"))
        .current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("clients"))
        // The machine's own configuration must not influence a test.
        .env("AWS_CONFIG_FILE", "/dev/null")
        .env("AWS_SHARED_CREDENTIALS_FILE", "/dev/null")
        .env("AWS_EC2_METADATA_DISABLED", "true")
        .env("AWS_DEFAULT_REGION", "us-east-1")
        .env("AWS_REGION", "us-east-1")
        .env("NO_PROXY", "127.0.0.1")
        .env("PYTHONDONTWRITEBYTECODE", "1")
        .stdin(Stdio::null());
    let theirs = ["AWS_PROFILE", "AWS_SESSION_TOKEN", "AWS_CA_BUNDLE"];
    for name in theirs.into_iter().chain(["HTTP_PROXY", "http_proxy", "ALL_PROXY"]) {
        command.env_remove(name);
    }
    // Scripts run `coffer`, which would obey COFFER_PROFILE, and warn about COFFER_BIN.
    for (name, _) in env::vars_os() {
        if name.to_string_lossy().starts_with("COFFER_") {
            command.env_remove(name);
        }
    }
    Script { command }
}

impl Script {
    /// Passes a key pair as `{prefix}AWS_ACCESS_KEY_ID` and `{prefix}AWS_SECRET_ACCESS_KEY`.
    #[must_use]
    pub fn keys(mut self, prefix: &str, keys: &Keys) -> Self {
        self.command.env(format!("{prefix}AWS_ACCESS_KEY_ID"), &keys.access);
        self.command.env(format!("{prefix}AWS_SECRET_ACCESS_KEY"), &keys.secret);
        self
    }

    /// Passes a path in an environment variable.
    #[must_use]
    pub fn env(mut self, name: &str, path: &Path) -> Self {
        self.command.env(name, path);
        self
    }

    /// Passes a text in an environment variable.
    #[must_use]
    pub fn text(mut self, name: &str, text: &str) -> Self {
        self.command.env(name, text);
        self
    }

    /// Adds an argument.
    #[must_use]
    pub fn arg(mut self, argument: &str) -> Self {
        self.command.arg(argument);
        self
    }

    /// Runs it to its end. It has to succeed, and its last lines have to report at least `tests`
    /// tests.
    pub fn passes(mut self, tests: usize, limit: Duration) {
        let output = run_for_output(&mut self.command, limit);
        println!("{}", output.text);
        assert_eq!(output.code, Some(0), "the client failed:\n{}", output.text);
        let ran = output.text.lines().rev().find_map(tests_in);
        assert!(ran.is_some_and(|ran| ran >= tests), "ran {ran:?} of {tests} tests");
    }

    /// Runs it to its end and returns what it printed; it has to succeed.
    pub fn prints(mut self, limit: Duration) -> String {
        let output = run_for_output(&mut self.command, limit);
        assert_eq!(output.code, Some(0), "the client failed:\n{}", output.text);
        output.text
    }

    /// Starts it, to exchange lines with it.
    pub fn talk(mut self) -> Talk {
        let pipes = self.command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = pipes.spawn().expect("the interpreter of `make tools`");
        let says = BufReader::new(child.stdout.take().expect("piped"));
        let hears = child.stdin.take().expect("piped");
        Talk { child, says, hears }
    }

    /// Starts it and leaves it running; its output goes to the test's.
    pub fn start(mut self) -> Child {
        self.command.spawn().expect("the interpreter of `make tools`")
    }
}

/// A running script that prints lines and reads lines.
pub struct Talk {
    child: Child,
    says: BufReader<ChildStdout>,
    hears: ChildStdin,
}

impl Talk {
    /// The next line; `None` once it has ended.
    pub fn line(&mut self) -> Option<String> {
        let mut line = String::new();
        let length = self.says.read_line(&mut line).expect("text");
        (length > 0).then(|| line.trim_end().to_owned())
    }

    /// Sends a line to it.
    pub fn say(&mut self, line: &str) {
        writeln!(self.hears, "{line}").expect("the script listens");
    }

    /// Waits for its end; it has to succeed.
    pub fn ends(mut self) {
        let status = self.child.wait().expect("a child of ours");
        assert!(status.success(), "the client failed: {status}");
    }
}

impl Drop for Talk {
    fn drop(&mut self) {
        // This ends a script that is still running: a failed test must not leave it behind.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Runs `client` against a server of its own.
pub fn with_server(client: impl FnOnce(&Server)) {
    let folder = tempfile::tempdir().expect("a folder");
    let mut server = Launch::on(&folder.path().join("drive")).start();
    client(&server);
    server.stop();
}

/// Runs a script that drives a client in `.tools`, against a server of its own.
pub fn with_client(client: &str, script: &str, tests: usize, limit: Duration) {
    let client = installed(client);
    with_server(|server| {
        client_script(script, server).env("CLIENT", &client).passes(tests, limit);
    });
}

/// How many tests a closing line counts: `Ran 3 tests in 1 s`, or `# tests 3`.
pub fn tests_in(line: &str) -> Option<usize> {
    let rest = line.strip_prefix("Ran ").or_else(|| line.strip_prefix("# tests "))?;
    rest.split(' ').next()?.parse().ok()
}

/// The path of something that `make tools` has installed.
pub fn installed(name: &str) -> PathBuf {
    let path = tools().join(name);
    assert!(path.exists(), "{} is missing; run `make tools` first", path.display());
    path
}

/// The path of a client that not every machine has: installed by `make tools` where possible,
/// otherwise found on `PATH`. If there is none, this prints that the test is skipped and returns
/// `None`; in CI it fails the test.
pub fn client_if_any(name: &str, made: &str) -> Option<PathBuf> {
    let folders = env::var_os("PATH").unwrap_or_default();
    let found = iter::once(tools().join(made))
        .chain(env::split_paths(&folders).map(|folder| folder.join(name)))
        .find(|path| path.exists());
    if found.is_none() {
        let ci = env::var("CI").is_ok_and(|ci| ci == "true");
        assert!(!ci, "{name} is neither in .tools/ nor on PATH, and CI has to test it");
        skip(&format!("{name} is neither in .tools/ nor on PATH"));
    }
    found
}

/// Reports that the current test is skipped, for the summary at the end of `make test`.
pub fn skip(reason: &str) {
    // The harness names the thread after the test.
    let line = format!("SKIPPED: {}: {reason}\n", thread::current().name().unwrap_or("a test"));
    // Runners hide what a passing test prints, so the Makefile collects these lines in a file.
    let mut output: Box<dyn Write> = match env::var_os("SKIPPED_TESTS") {
        Some(path) => Box::new(File::options().create(true).append(true).open(path).expect("ours")),
        None => Box::new(io::stderr()),
    };
    output.write_all(line.as_bytes()).expect("writable");
}

fn tools() -> PathBuf {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR"));
    folder.parent().expect("the crate lies in the repository").join(".tools")
}
