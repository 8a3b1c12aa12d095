//! Ways to S3: proxies, virtual hosts, keys that rotate, and versioned buckets.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::sync::mpsc;
use std::{fs, thread};

use coffer_tests::run_for_output;

use crate::backup::{PATIENCE, Site};

/// A proxy that responds with an empty listing. Returns its URL, and the requests.
fn proxy() -> (String, mpsc::Receiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("http://{}", listener.local_addr().expect("a port"));
    let (sender, heads) = mpsc::sync_channel(8);
    thread::spawn(move || {
        for mut stream in listener.incoming().map_while(Result::ok) {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            let head: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
            sender.send(head.join("\n")).expect("the test waits");
            let body = "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>";
            let headers = format!("connection: close\r\ncontent-length: {}", body.len());
            write!(stream, "HTTP/1.1 200 OK\r\n{headers}\r\n\r\n{body}").expect("it waits");
        }
    });
    (url, heads)
}

fn run_with_proxy(site: &Site, line: &str, proxy: &str) {
    let mut command = site.command(line);
    command.env_remove("NO_PROXY").env_remove("no_proxy");
    for variable in ["HTTP_PROXY", "http_proxy", "ALL_PROXY"] {
        command.env(variable, proxy);
    }
    let output = run_for_output(&mut command, PATIENCE);
    assert_eq!(output.code, Some(0), "{line}: {output:?}");
}

#[test]
fn a_proxy_carries_requests_to_s3_but_none_to_this_machine() {
    let (site, (url, heads)) = (Site::new(), proxy());
    run_with_proxy(&site, "backup status", &url);
    run_with_proxy(&site, "health data", &url);
    run_with_proxy(&site, &format!("backup list s3://far --json {}", site.as_remote()), &url);
    assert!(heads.try_recv().is_err());

    let key = "[default]\naws_access_key_id=ID\naws_secret_access_key=s\naws_session_token=TOKEN\n";
    fs::write(site.at("temporary"), key).expect("ours");
    let flags = "--s3-url http://s3.invalid --s3-virtual-host --s3-key-file temporary";
    run_with_proxy(&site, &format!("backup list s3://far --json {flags}"), &url);
    let head = heads.try_recv().expect("a request");
    assert!(head.starts_with("GET http://far.s3.invalid/?"), "{head}");
    assert!(head.contains("x-amz-security-token: TOKEN"), "{head}");
}

#[test]
fn the_key_file_of_the_settings_is_read_for_each_backup() {
    let far = Site::new();
    let (flags, file) = (far.as_remote(), far.at("far.key"));
    let site = Site::with(|_| format!("backup.s3_key_file = \"{}\"", file.display()));
    site.run(&format!("backup create s3://far {flags}"), 0, "Backup 1 of");
    let key = fs::read(&file).expect("ours");
    fs::write(&file, "EXPIRED:expired").expect("ours");
    site.run("backup create", 1, "InvalidAccessKeyId");
    fs::write(&file, key).expect("ours");
    site.run("backup create", 0, "Backup 2 of");
}

#[test]
fn a_versioned_bucket_gets_a_warning() {
    let (site, far) = (Site::new(), Site::new());
    assert!(
        !site
            .run(&format!("backup create s3://far {}", far.as_remote()), 0, "")
            .contains("versioned")
    );
    let enabled = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
    far.ok("PUT", "/far?versioning=", enabled);
    site.run("backup create", 0, "expires noncurrent versions");
}

#[test]
fn a_bad_file_of_certificates_is_named() {
    let site = Site::new();
    let flags = site.as_remote().replace("http://", "https://");
    let mut command = site.command(&format!("backup list s3://far {flags}"));
    let output = run_for_output(
        command.env("SSL_CERT_FILE", site.at("KEY")).env("SSL_CERT_DIR", ""),
        PATIENCE,
    );
    assert!(output.text.contains("cannot read certificates from"), "{output:?}");
}
