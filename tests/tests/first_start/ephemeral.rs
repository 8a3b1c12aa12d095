//! `coffer serve --ephemeral`: a store in its own temporary directory, which is gone at exit.

use std::fs;
use std::io::{BufRead, BufReader};
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use coffer_tests::{Keys, coffer, plain_get, run_for_output, try_manage};
use rustix::process::{Pid, Signal, kill_process};

/// Kills the server if the test fails.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// The command, with `root/tmp` as its temporary directory.
fn serve_ephemeral(root: &Path) -> Command {
    fs::create_dir_all(root.join("tmp")).expect("a directory");
    let mut command = coffer();
    command.args(["serve", "--ephemeral", "--listen", "127.0.0.1:0"]);
    command.args(["--management-listen", "127.0.0.1:0"]);
    command.env("TMPDIR", root.join("tmp")).current_dir(root);
    command
}

fn entries(directory: &Path) -> usize {
    fs::read_dir(directory).expect("a directory").count()
}

#[test]
fn it_serves_with_printed_credentials_and_leaves_nothing_behind() {
    let root = tempfile::tempdir().expect("a directory");
    let root = root.path();
    fs::create_dir(root.join("data")).expect("a directory");
    fs::write(root.join("data/keep"), "kept").expect("a file");
    let settings = format!(
        "drives = [\"data\"]\ncreate_store = false\n[backup]\ntarget = \"{}/backups\"\n\
         schedule = \"1 h\"\n",
        root.display()
    );
    fs::write(root.join("coffer.toml"), settings).expect("a file");
    let mut command = serve_ephemeral(root);
    command.stdout(Stdio::piped()).stderr(fs::File::create(root.join("log")).expect("a file"));
    let mut server = Running(command.spawn().expect("the binary runs"));

    let mut lines = BufReader::new(server.0.stdout.take().expect("piped")).lines();
    let mut value_of = |label: &str| {
        let value = |line: String| Some(line.trim_start().strip_prefix(label)?.trim().to_owned());
        lines.by_ref().map_while(Result::ok).find_map(value).expect(label)
    };
    assert!(value_of("Ephemeral").starts_with("nothing is kept"));
    let address: SocketAddr = value_of("Management")["http://".len()..].parse().expect("a port");
    let keys = Keys { access: value_of("Access key"), secret: value_of("Secret key") };
    let call = |method, path, body| try_manage(address, &keys, method, path, body).expect("sent");

    assert_eq!(call("POST", "/api/v1/buckets", r#"{"name":"photos"}"#).status, 201);
    assert!(call("GET", "/api/v1/overview", "").text().contains("this server is ephemeral"));
    let health = plain_get(address, "/healthz").expect("a response").json();
    assert_eq!(health["failing_checks"], serde_json::json!([]));
    let add = serde_json::json!({ "path": root.join("second") }).to_string();
    assert_eq!(call("POST", "/api/v1/drives", &add).json()["code"], "EphemeralServer");
    assert_eq!(entries(&root.join("tmp")), 1);

    kill_process(Pid::from_child(&server.0), Signal::TERM).expect("it runs");
    assert!(server.0.wait().expect("a child process").success());
    assert_eq!((entries(&root.join("tmp")), entries(&root.join("data"))), (0, 1));
    assert!(!root.join("backups").exists() && !root.join("second").exists());
    let log = fs::read_to_string(root.join("log")).expect("the log");
    assert!(log.contains("drives is ignored with --ephemeral"), "{log}");
    assert!(!log.contains(&keys.secret), "{log}");
}

#[test]
fn a_rejected_start_leaves_nothing_behind() {
    let root = tempfile::tempdir().expect("a directory");
    for (argument, message) in [("data", "cannot be used with"), ("--region=A", "s3.region")] {
        let mut command = serve_ephemeral(root.path());
        let output = run_for_output(command.arg(argument), Duration::from_secs(30));
        assert_eq!(output.code, Some(2), "{}", output.text);
        assert!(output.text.contains(message), "{}", output.text);
        assert_eq!((entries(root.path()), entries(&root.path().join("tmp"))), (1, 0));
    }
}
