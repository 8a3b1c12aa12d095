//! Runs the lines of the README's first upload as they are printed there, in a folder like the one
//! after `make run`. Only the address of the server and the folder for copies are replaced. Also
//! checks that the links of all pages lead to files.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use coffer_tests::{Launch, coffer, files_in, installed, run_for_output};

const PATIENCE: Duration = Duration::from_mins(4);
const SECTION: &str = "## Your first upload";
/// The fewest lines that the section must have. If there are fewer, some were not found.
const LINES_MIN: usize = 9;

#[test]
fn the_lines_of_the_first_upload_work_as_pasted() {
    let repository = Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the repository");
    let text = fs::read_to_string(repository.join("README.md")).expect("a README");
    let folder = tempfile::tempdir().expect("a folder");
    let at = |name: &str| folder.path().join(name);
    // Files that the lines expect in the current folder.
    for name in ["README.md", "storage-engine"] {
        symlink(repository.join(name), at(name)).expect("ours");
    }
    fs::create_dir_all(at("target/quick")).expect("ours");
    symlink(coffer().get_program(), at("target/quick/coffer")).expect("ours");
    fs::create_dir(at("tmp")).expect("ours");

    let launch = Launch { keys: None, json_log: false, ..Launch::on(&at("data")) };
    let mut server = launch.start();
    let lines = lines_of(&text, SECTION)
        .replace("http://127.0.0.1:9000", &server.endpoint())
        .replace("/tmp/", &format!("{}/", at("tmp").display()));
    assert!(lines.lines().count() >= LINES_MIN, "{lines}");
    let aws = installed("venv").join("bin");
    let path = format!("{}:{}", aws.display(), std::env::var("PATH").expect("a PATH"));
    let mut shell = Command::new("bash");
    shell
        .args(["-euxo", "pipefail", "-c", &lines])
        .current_dir(folder.path())
        .env("PATH", path)
        .env("COFFER_S3_LISTEN", server.s3.to_string())
        .env("COFFER_MANAGEMENT_LISTEN", server.management.to_string())
        // The machine's own configuration must not influence a test.
        .env("AWS_CONFIG_FILE", "/dev/null")
        .env("AWS_SHARED_CREDENTIALS_FILE", "/dev/null")
        .env("NO_PROXY", "127.0.0.1");
    for name in
        ["COFFER_BIN", "AWS_PROFILE", "AWS_CA_BUNDLE", "HTTP_PROXY", "http_proxy", "ALL_PROXY"]
    {
        shell.env_remove(name);
    }
    let output = run_for_output(&mut shell, PATIENCE);
    assert_eq!(output.code, Some(0), "{lines}\n{}", output.text);
    assert_eq!(output.text.matches("HTTP/1.1 200").count(), 2, "{}", output.text);
    server.stop();
}

#[test]
fn links_and_pictures_lead_to_files() {
    let repository = Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the repository");
    let folders = ["", "docs", "docs/decisions", "docs/monitoring", "docs/operations", "helm"];
    let pages = folders.map(|folder| files_in(&repository.join(folder))).concat();
    let mut broken = Vec::new();
    let mut count = 0;
    for page in pages.iter().filter(|path| path.extension().is_some_and(|kind| kind == "md")) {
        let text = fs::read_to_string(page).expect("readable");
        let beside = page.parent().expect("a folder");
        for target in text.split("](").skip(1).filter_map(|rest| rest.split([')', '#']).next()) {
            let elsewhere = target.is_empty() || target.contains(':');
            count += usize::from(!elsewhere);
            if !elsewhere && !beside.join(target).exists() {
                broken.push(format!("{}: {target}", page.display()));
            }
        }
    }
    assert!(count > 10, "only {count} links were found");
    // `make pictures` takes those of the console.
    assert!(broken.is_empty(), "{}", broken.join("\n"));
}

/// The shell commands that a section shows.
fn lines_of(text: &str, section: &str) -> String {
    let (_, after) = text.split_once(section).expect("the section is there");
    let section = after.split("\n## ").next().expect("there is a first part");
    let blocks = section.split("```sh\n").skip(1);
    blocks.filter_map(|block| block.split("```").next()).collect()
}
