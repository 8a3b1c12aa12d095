//! A transfer that is interrupted leaves no partial file or multipart upload behind.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpListener;
use std::process::Stdio;
use std::thread;
use std::time::{Duration, Instant};

use coffer_tests::Request;
use rustix::process::{Pid, Signal, kill_process};

use super::Site;
use super::archive::put_in_parts;

fn wait_until(what: &str, condition: impl Fn() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(30);
    while !condition() {
        assert!(Instant::now() < deadline, "timed out waiting for {what}");
        thread::sleep(Duration::from_millis(10));
    }
}

#[test]
fn an_interrupted_download_or_import_cleans_up() {
    let mut site = Site::start();
    let shell = site.root();

    // An S3 endpoint that stalls in the middle of an object.
    let endpoint = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = endpoint.local_addr().expect("bound");
    fs::create_dir(site.path("out")).expect("created");
    let files = || fs::read_dir(site.path("out")).expect("read").count();
    let line = format!("object download docs/a out --s3-endpoint http://{address}");
    let mut download = shell.command(&line).stderr(Stdio::null()).spawn().expect("started");
    let (mut connection, _) = endpoint.accept().expect("a connection");
    assert_ne!(connection.read(&mut [0; 4_096]).expect("a request"), 0);
    connection.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nhalf").expect("sent");
    wait_until("the partial file", || files() == 1);
    kill_process(Pid::from_child(&download), Signal::INT).expect("it runs");
    assert_eq!(download.wait().expect("finished").code(), Some(130));
    assert_eq!(files(), 0);

    shell.run("bucket create docs");
    shell.run("bucket create copy");
    put_in_parts(&site, "/docs/a", &[(1, b"the only part")], false);
    let archive = shell.pipe("bucket export docs -", b"", 0).stdout;
    let data = memchr::memmem::find(&archive, b"the only part").expect("in the archive");
    let has_upload = || {
        let uploads = site.server.call(&Request::new("GET", "/copy").query("uploads="), b"");
        uploads.element("UploadId").is_some()
    };
    let mut command = shell.command("bucket import copy -");
    let mut import = command.stdin(Stdio::piped()).stderr(Stdio::null()).spawn().expect("started");
    import.stdin.as_mut().expect("piped").write_all(&archive[..data]).expect("written");
    wait_until("the multipart upload", has_upload);
    kill_process(Pid::from_child(&import), Signal::TERM).expect("it runs");
    // This closes the pipe, as a signal to a whole pipeline does.
    assert!(!import.wait().expect("finished").success());
    assert!(!has_upload());
    site.server.stop();
}
