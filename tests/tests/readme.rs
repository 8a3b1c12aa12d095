//! Runs the commands of the README, the getting-started guide and the bucket recipes as they are
//! printed, replacing only the server's address and the directory for copies. Also checks that the
//! links of all pages lead to files and headings.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use coffer_tests::{Launch, coffer, files_in, installed, run_for_output};

const TIMEOUT: Duration = Duration::from_mins(4);
/// The directories whose Markdown pages are checked.
const PAGE_DIRECTORIES: [&str; 13] = [
    "",
    "tools/benches",
    "docs",
    "docs/decisions",
    "docs/guides",
    "docs/identity",
    "docs/monitoring",
    "docs/operations",
    "docs/packages",
    "docs/reference",
    "docs/s3",
    "docs/start",
    "helm",
];

#[test]
fn the_lines_of_the_first_upload_work_as_pasted() {
    let output = run_section("README.md", "## First upload", 4, "");
    let is_listed = |line: &str| line.starts_with("20") && line.ends_with(" README.md");
    assert!(output.lines().any(is_listed), "{output}");
}

#[test]
fn the_uploads_of_the_guide_work_as_pasted() {
    let output =
        run_section("docs/start/getting-started.md", "## Upload from the command line", 9, "");
    assert_eq!(output.matches("HTTP/1.1 200").count(), 2, "{output}");
}

#[test]
fn the_bucket_recipes_work_as_pasted() {
    let config = "[s3]\nwebsite_domains = [\"sites.example.com\"]\n";
    let output = run_section("docs/s3/buckets.md", "## Recipes", 25, config);
    // The trace of the commands is in the output too, so look for whole lines.
    let has_line = |start: &str| {
        output.lines().any(|line| line.trim().to_ascii_lowercase().starts_with(start))
    };
    for start in [
        "<h1>hello</h1>",
        "access-control-allow-origin: https://site.sites.example.com",
        "\"mode\": \"compliance\"",
        "\"expiry-date=",
        "\"aws:kms\"",
    ] {
        assert!(has_line(start), "{start} in {output}");
    }
}

#[test]
fn links_and_pictures_lead_to_files_and_headings() {
    let files = PAGE_DIRECTORIES.map(|directory| files_in(&repository().join(directory))).concat();
    let mut broken = Vec::new();
    let mut anchor_count = 0;
    for page in files.iter().filter(|path| path.extension().is_some_and(|kind| kind == "md")) {
        let text = fs::read_to_string(page).expect("readable");
        for link in local_links(&text) {
            anchor_count += usize::from(link.contains('#'));
            if !resolves(page, link) {
                broken.push(format!("{}: {link}", page.display()));
            }
        }
    }
    assert!(anchor_count > 10, "only {anchor_count} links to headings were found");
    // `make pictures` creates the screenshots of the console.
    assert!(broken.is_empty(), "{}", broken.join("\n"));
}

#[test]
fn a_link_to_a_missing_file_or_heading_is_found() {
    let directory = tempfile::tempdir().expect("a directory");
    let page = directory.path().join("page.md");
    let text = "# Top\n## When `df` is full, or not\n## Top\n```sh\n# comment\n```\n";
    fs::write(&page, text).expect("writable");
    for link in ["page.md", "#top", "#top-1", "page.md#when-df-is-full-or-not"] {
        assert!(resolves(&page, link), "{link}");
    }
    for link in ["other.md", "other.md#top", "#top-2", "#Top", "page.md#comment"] {
        assert!(!resolves(&page, link), "{link}");
    }
}

fn repository() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the repository").to_owned()
}

/// Runs the shell commands of a section against a new server, and returns their output. Fewer
/// than `min_lines` commands means that some were not found. `config` is the server's
/// `coffer.toml`.
fn run_section(page: &str, section: &str, min_lines: usize, config: &str) -> String {
    let text = fs::read_to_string(repository().join(page)).expect("the page exists");
    let folder = tempfile::tempdir().expect("a folder");
    let at = |name: &str| folder.path().join(name);
    // Files that the lines expect in the current folder.
    for name in ["README.md", "storage-engine"] {
        symlink(repository().join(name), at(name)).expect("ours");
    }
    fs::create_dir(at("bin")).expect("ours");
    symlink(coffer().get_program(), at("bin/coffer")).expect("ours");
    fs::create_dir(at("tmp")).expect("ours");

    let launch = Launch { keys: None, json_log: false, ..Launch::on(&at("data")) };
    let mut server = launch.configured(config).start();
    let lines = lines_of(&text, section)
        .replace("http://127.0.0.1:9000", &server.endpoint())
        .replace("/tmp/", &format!("{}/", at("tmp").display()));
    assert!(lines.lines().count() >= min_lines, "{lines}");
    let aws = installed("venv").join("bin");
    let inherited = std::env::var("PATH").expect("a PATH");
    let path = format!("{}:{}:{inherited}", at("bin").display(), aws.display());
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
        .env("XDG_CONFIG_HOME", "/nonexistent")
        .env_remove("COFFER_PROFILE")
        .env("NO_PROXY", "127.0.0.1");
    for name in
        ["COFFER_BIN", "AWS_PROFILE", "AWS_CA_BUNDLE", "HTTP_PROXY", "http_proxy", "ALL_PROXY"]
    {
        shell.env_remove(name);
    }
    let output = run_for_output(&mut shell, TIMEOUT);
    assert_eq!(output.code, Some(0), "{lines}\n{}", output.text);
    server.stop();
    output.text
}

/// The shell commands that a section shows.
fn lines_of(text: &str, section: &str) -> String {
    let (_, after) = text.split_once(section).expect("the section is there");
    let section = after.split("\n## ").next().expect("there is a first part");
    let blocks = section.split("```sh\n").skip(1);
    blocks.filter_map(|block| block.split("```").next()).collect()
}

/// The lines of a page that are outside fenced code blocks.
fn prose(text: &str) -> impl Iterator<Item = &str> {
    text.split("\n```").step_by(2).flat_map(str::lines)
}

/// The targets of all links and images, except those with a scheme.
fn local_links(text: &str) -> impl Iterator<Item = &str> {
    prose(text)
        .flat_map(|line| line.split("](").skip(1))
        .filter_map(|rest| rest.split(')').next())
        .filter(|link| !link.contains(':'))
}

/// Whether a link on `page` leads to an existing file, and to a heading if it has an anchor.
fn resolves(page: &Path, link: &str) -> bool {
    let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
    let target = if file.is_empty() { page.to_owned() } else { page.with_file_name(file) };
    if anchor.is_empty() {
        return target.exists();
    }
    fs::read_to_string(target).is_ok_and(|text| anchors(&text).iter().any(|known| known == anchor))
}

/// The anchors that GitHub gives the headings: lower case, without punctuation, with hyphens for
/// spaces, and numbered from the second heading of the same name.
fn anchors(text: &str) -> Vec<String> {
    let mut anchors = Vec::new();
    for line in prose(text).filter(|line| line.starts_with('#')) {
        let title = line.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
        let name: String =
            title.chars().filter(|&c| c.is_alphanumeric() || matches!(c, '-' | '_')).collect();
        let mut anchor = name.clone();
        let mut repeat = 0;
        while anchors.contains(&anchor) {
            repeat += 1;
            anchor = format!("{name}-{repeat}");
        }
        anchors.push(anchor);
    }
    anchors
}
