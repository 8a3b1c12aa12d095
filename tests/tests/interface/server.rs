//! Routes, metrics, log lines and `--json` output, on a store that has everything that makes one of
//! them appear: several drives, a backup, packages and traffic.

use std::collections::BTreeSet;
use std::thread;
use std::time::{Duration, Instant};

use coffer_tests::{Connection, Launch, Server, base64, coffer, plain_get, remote};
use serde_json::Value;
use tempfile::TempDir;

use crate::interface::{TIMEOUT, assert_kept, assert_listed, released};

fn start(drives: &[&str]) -> (TempDir, Server) {
    let folder = tempfile::tempdir().expect("a directory");
    let settings = "[log]\nlevel = \"info,access=debug\"\n[s3]\nblock_public_access = false\n";
    let mut launch = Launch::on(&folder.path().join("drive")).configured(settings);
    launch.more = drives.iter().map(ToString::to_string).collect();
    let mut server = launch.start();
    // The drives of a test share a device.
    server.announce("device");
    server.create_bucket("data");
    (folder, server)
}

fn run(server: &Server, line: &str) -> String {
    remote(server, &server.keys, &line.split(' ').collect::<Vec<_>>())
}

#[test]
fn routes_are_kept() {
    let (_folder, mut server) = start(&[]);
    for format in ["files", "cargo", "npm", "pypi", "oci"] {
        run(&server, &format!("registry create {format} --format {format} --public true"));
    }
    let invented = [
        "management GET /api/v1/nothing 401",
        "management PUT /api/v1/me 401",
        "management GET /startupz 200",
        "s3 GET /-/startup 200",
        "s3 GET /r/cargo/nothing 200",
    ];
    assert_kept("routes.txt", &invented, |line| {
        let words: Vec<_> = line.split(' ').collect();
        let [port, method, path, status] = words[..] else { panic!("not a route: {line}") };
        let address = if port == "s3" { server.s3 } else { server.management };
        let path = path.replace(['{', '}'], "");
        let head = format!("{method} {path} HTTP/1.1\r\nhost: {address}\r\n\r\n");
        let mut connection = Connection::open(address).expect("a connection");
        connection.send(head.as_bytes()).expect("sent");
        connection.receive_for(method).expect("a response").status.to_string() == status
    });
    server.stop();
}

#[test]
fn metrics_and_their_labels_are_kept() {
    let (folder, mut server) = start(&["second"]);
    run(&server, &format!("backup {}", folder.path().join("backups").display()));
    plain_get(server.s3, "/r/missing/file").expect("a registry error");
    // Redundancy appears only after the first count in the background.
    let (released, started) = (released("metrics.txt"), Instant::now());
    let current = loop {
        let current = metrics(&plain_get(server.management, "/metrics").expect("metrics").text());
        let is_complete = released.iter().all(|line| current.contains(line))
            && current.contains("coffer_redundancy_bytes");
        if is_complete || started.elapsed() > TIMEOUT {
            break current;
        }
        thread::sleep(Duration::from_millis(50));
    };
    let invented = ["coffer_requests_total", "coffer_ready label op", "coffer_ready type counter"];
    assert_listed("metrics.txt", &invented, &current);
    server.stop();
}

/// Each series, each of its labels, and the type of each family.
fn metrics(scrape: &str) -> BTreeSet<String> {
    let mut lines = BTreeSet::new();
    for line in scrape.lines() {
        if let Some(family) = line.strip_prefix("# TYPE ") {
            lines.insert(family.replacen(' ', " type ", 1));
        } else if !line.starts_with('#') {
            let series = line.rsplit_once(' ').expect("a value").0.trim_end_matches('}');
            let (name, labels) = series.split_once('{').unwrap_or((series, ""));
            lines.insert(name.to_owned());
            for (label, value) in labels.split(',').filter_map(|pair| pair.split_once('=')) {
                lines.insert(format!("{name} label {label}"));
                // Queries name these values; the others depend on the traffic and the drives.
                if ["level", "le"].contains(&label) {
                    lines.insert(format!("{name} label {label}={value}"));
                }
            }
        }
    }
    lines
}

/// `json.txt` has all nested and optional fields of these documents. This checks that each command
/// still prints its document.
#[test]
fn json_output_and_log_lines_are_kept() {
    let (folder, mut server) = start(&["second"]);
    let mut current = BTreeSet::new();
    let mut record = |label: &str, text: &str| {
        let mut values = serde_json::Deserializer::from_str(text).into_iter::<Value>();
        let value = values.next().and_then(Result::ok).unwrap_or_else(|| panic!("{label}: {text}"));
        let fields = value.get(0).unwrap_or(&value).as_object().expect("an object").keys();
        current.extend(fields.map(|field| format!("{label}: {field}")));
    };
    let print = |line: &str| {
        let mut command = coffer();
        let arguments = line.replace("DIR", &folder.path().display().to_string());
        command.args(arguments.split(' ')).arg("--json").current_dir(folder.path());
        command.env("COFFER_ENDPOINT", format!("http://{}", server.management));
        command.env("COFFER_ACCESS_KEY", &server.keys.access);
        command.env("COFFER_SECRET_KEY", &server.keys.secret);
        // The exit code depends on whether background checks have finished.
        let output = command.output().expect("the binary runs");
        String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
    };
    run(&server, "registry create files --format files");
    publish(&server);
    for line in COMMANDS {
        record(&format!("coffer {line}"), &print(line));
    }
    server.stop();
    let mut check = coffer();
    check.args(["check", "drive", "second", "--json"]).current_dir(folder.path());
    record("coffer check", &String::from_utf8_lossy(&check.output().expect("it runs").stdout));
    for (label, mark) in [
        ("log ready", r#""message":"ready""#),
        ("log access", r#""op":"CreateBucket""#),
        ("log audit", r#""message":"coffer:EmptyBucket""#),
    ] {
        record(label, server.log().lines().find(|line| line.contains(mark)).expect(mark));
    }
    assert_listed("output.txt", &["coffer status: colour", "log access: colour"], &current);
}

const COMMANDS: &[&str] = &[
    "api",
    "audit",
    "health",
    "status",
    "scrub",
    "drive list",
    "drive drain DIR/second --preview",
    "registry create other --format npm",
    "registry list",
    "registry show files",
    "registry show other --client npm",
    "registry set files --replace true",
    "registry search tool",
    "registry package files tool",
    "registry token files tool",
    "registry verify files",
    "registry reindex files",
    "registry yank files tool 1.0",
    "registry remove files tool 1.0",
    "registry restore files tool 1.0",
    "registry purge files --yes",
    "registry delete other",
    "backup DIR/backups",
    "backup list DIR/backups",
    "backup verify DIR/backups",
    "backup status",
    "restore DIR/backups --bucket data --as copy",
    "empty data --yes",
];

fn publish(server: &Server) {
    let token = base64(format!("{}:{}", server.keys.access, server.keys.secret).as_bytes());
    let request = format!(
        "PUT /r/files/tool/1.0/tool.txt HTTP/1.1\r\nhost: {}\r\nauthorization: Basic {token}\r\n\
         content-length: 4\r\n\r\ntool",
        server.s3
    );
    let mut connection = server.connect();
    connection.send(request.as_bytes()).expect("sent");
    let response = connection.receive().expect("a response");
    assert_eq!(response.status, 201, "{}", response.text());
}
