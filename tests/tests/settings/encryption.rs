//! Encryption at rest: what clients see, what the drives and a backup hold, and lost keys.

use std::fs;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::{Duration, Instant};

use coffer_tests::{
    Keys, Launch, Request, Response, Server, base64, client_script, coffer, files_in, pattern,
    run_for_output,
};
use sha2::{Digest, Sha256};

const PATIENCE: Duration = Duration::from_mins(2);
const SETTINGS: &str = "segment_size = \"4 MiB\"\n[s3]\nallow_insecure_customer_keys = true\n";

type Headers = &'static [(&'static str, &'static str)];

const MANAGED: Headers = &[("x-amz-server-side-encryption", "AES256")];
const NAMED: Headers = &[
    ("x-amz-server-side-encryption", "aws:kms"),
    ("x-amz-server-side-encryption-aws-kms-key-id", "payroll"),
];
const CUSTOMER_KEY: &str = "a customer key of thirty-two b..";
const CUSTOMER: Headers = &[
    ("x-amz-server-side-encryption-customer-algorithm", "AES256"),
    ("x-amz-server-side-encryption-customer-key", "YSBjdXN0b21lciBrZXkgb2YgdGhpcnR5LXR3byBiLi4="),
    ("x-amz-server-side-encryption-customer-key-md5", "SCxr1t6pl3OZq1xj3E2Mmw=="),
];

/// A server, in a folder in which commands run.
struct Site {
    server: Server,
    folder: tempfile::TempDir,
}

fn start(folder: &Path, drives: &str) -> Server {
    let mut drives = drives.split(' ').map(str::to_owned);
    let first = folder.join(drives.next().expect("a drive"));
    let launch = Launch::on(&first).within(folder).configured(SETTINGS);
    Launch { more: drives.collect(), ..launch }.start()
}

impl Site {
    /// With the bucket `vault` and the key `payroll`.
    fn on(drives: &str) -> Self {
        let site = Self::empty(drives);
        site.server.create_bucket("vault");
        site.run("kms create payroll", 0, "");
        site
    }

    fn empty(drives: &str) -> Self {
        let folder = tempfile::tempdir().expect("a folder");
        Self { server: start(folder.path(), drives), folder }
    }

    fn serve(&mut self, drives: &str) {
        self.server = start(self.folder.path(), drives);
    }

    fn at(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    fn output(&self, line: &str) -> coffer_tests::Output {
        let (mut command, Keys { access, secret }) = (coffer(), &self.server.keys);
        command.env("COFFER_ENDPOINT", format!("http://{}", self.server.management));
        command.env("COFFER_ACCESS_KEY", access).env("COFFER_SECRET_KEY", secret);
        command.env("COFFER_SEGMENT_SIZE", "4 MiB");
        run_for_output(command.current_dir(&self.folder).args(line.split(' ')), PATIENCE)
    }

    /// Runs a command that has to end with this code, and to print these words.
    #[track_caller]
    fn run(&self, line: &str, code: i32, words: &str) {
        let output = self.output(line);
        assert!(output.code == Some(code) && output.text.contains(words), "{line}: {output:?}");
    }

    fn until_healthy(&self) {
        let began = Instant::now();
        while !self.output("status --json").text.contains("\"healthy\":true") {
            assert!(began.elapsed() < PATIENCE, "{}", self.server.log());
            thread::sleep(Duration::from_millis(50));
        }
    }

    fn call(&self, method: &str, target: &str, headers: Headers, body: &[u8]) -> Response {
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        let request = Request::new(method, path).query(query).length(body.len());
        let request =
            headers.iter().fold(request, |request, (name, value)| request.header(name, value));
        self.server.call(&request, body)
    }

    #[track_caller]
    fn ok(&self, method: &str, target: &str, headers: Headers, body: &[u8]) -> Response {
        let response = self.call(method, target, headers, body);
        assert!(response.status < 300, "{method} {target}: {}", response.text());
        response
    }

    #[track_caller]
    fn fails(&self, method: &str, target: &str, headers: Headers, code: &str, key_name: &str) {
        let response = self.call(method, target, headers, b"");
        assert_eq!((response.status, response.element("Code").as_deref()), (400, Some(code)));
        assert!(response.text().contains(key_name), "{}", response.text());
    }

    /// A successful request of a package tool, which sends its key as a password.
    #[track_caller]
    fn registry(&self, method: &str, target: &str, body: &[u8]) -> Response {
        let Keys { access, secret } = &self.server.keys;
        let basic = format!("Basic {}", base64(format!("{access}:{secret}").as_bytes()));
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        let request = Request::new(method, path).query(query).length(body.len());
        let head = self.server.signer().unsigned_head(&request.header("authorization", &basic));
        let mut connection = self.server.connect();
        connection.send(&[&head, body].concat()).expect("sent");
        let response = connection.receive_for(method).expect("a response");
        assert!(response.status < 300, "{method} {target}: {}", response.text());
        response
    }

    fn put_in_one_part(&self, path: &str, object: &Object) {
        let begun = self.ok("POST", &format!("{path}?uploads="), object.headers, b"");
        let upload = begun.element("UploadId").expect("an id");
        let target = format!("{path}?partNumber=1&uploadId={upload}");
        let part = self.ok("PUT", &target, object.key(), &object.body);
        let list = format!(
            "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{}</ETag></Part>\
             </CompleteMultipartUpload>",
            part.header("etag").expect("a tag")
        );
        self.ok("POST", &format!("{path}?uploadId={upload}"), &[], list.as_bytes());
    }

    /// Fills `vault` with small, large and multipart objects of each mode.
    fn fill(&self) -> Vec<Object> {
        let default = "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault>\
            <SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule>\
            </ServerSideEncryptionConfiguration>";
        self.ok("PUT", "/vault?encryption=", &[], default.as_bytes());
        let mut objects = Vec::new();
        for headers in [&[][..], NAMED, CUSTOMER] {
            for (len, is_multipart) in [(3_000, false), (700_000, false), (200_000, true)] {
                let object = Object { headers, body: pattern(objects.len() as u64, len) };
                let path = format!("/vault/{}", objects.len());
                if is_multipart {
                    self.put_in_one_part(&path, &object);
                } else {
                    self.ok("PUT", &path, headers, &object.body);
                }
                objects.push(object);
            }
        }
        objects
    }

    #[track_caller]
    fn has(&self, bucket: &str, objects: &[Object]) {
        for (number, object) in objects.iter().enumerate() {
            let response = self.ok("GET", &format!("/{bucket}/{number}"), object.key(), b"");
            assert!(response.body == object.body, "object {number} differs");
        }
    }
}

struct Object {
    headers: Headers,
    body: Vec<u8>,
}

impl Object {
    /// What later requests have to include.
    fn key(&self) -> Headers {
        if self.headers == CUSTOMER { CUSTOMER } else { &[] }
    }

    /// Short runs from all over the body, so that every shard has some.
    fn samples(&self) -> impl Iterator<Item = &[u8]> {
        self.body.chunks(100_000).map(|chunk| &chunk[..24])
    }
}

/// The contents of all files below a folder.
fn contents(folder: &Path) -> Vec<u8> {
    let read = |path: &PathBuf| {
        if path.is_dir() { contents(path) } else { fs::read(path).expect("readable") }
    };
    files_in(folder).iter().map(read).collect::<Vec<_>>().concat()
}

#[track_caller]
fn assert_no_plaintext(folder: &Path, objects: &[Object], control: &[u8]) {
    let stored = contents(folder);
    let holds = |bytes| memchr::memmem::find(&stored, bytes).is_some();
    assert!(holds(control), "the search misses an unencrypted object in {}", folder.display());
    assert!(!objects.iter().flat_map(Object::samples).any(holds), "{}", folder.display());
    assert!(!holds(CUSTOMER_KEY.as_bytes()) && !holds(CUSTOMER[1].1.as_bytes()));
}

#[test]
fn clients_encrypt_objects_copies_and_parts() {
    let site = Site::empty("data");
    site.run("kms create first", 0, "");
    site.run("kms create second", 0, "");
    client_script("settings/encryption.py", &site.server).passes(8, PATIENCE);
}

#[test]
fn an_encrypted_bucket_survives_drive_loss_and_a_restore_without_storing_plaintext() {
    let mut site = Site::on("d1 d2 d3");
    let (objects, control) = (site.fill(), pattern(100, 24));
    site.server.create_bucket("open");
    site.ok("PUT", "/open/control", &[], &control);
    site.run("backup create saved", 0, "");
    site.server.stop();
    assert_no_plaintext(site.folder.path(), &objects, &control);
    assert_no_plaintext(&site.at("saved"), &objects, &control);

    // Only a healed first drive makes up for the loss of the second.
    for lost in ["d1", "d2"] {
        fs::remove_dir_all(site.at(lost)).expect("ours");
        fs::create_dir(site.at(lost)).expect("ours");
        site.serve("d1 d2 d3");
        site.server.announce("drive");
        site.has("vault", &objects);
        site.until_healthy();
        site.server.stop();
    }
    site.run("store check d1 d2 d3", 0, "No problems found");

    site.run("restore saved restored --store-key-file d3/store.key", 0, "was restored");
    site.serve("restored");
    site.has("vault", &objects);
    site.run("restore saved --bucket vault --as again", 0, "");
    site.has("again", &objects);
    site.server.stop();
    assert_no_plaintext(site.folder.path(), &objects, &control);
}

#[test]
fn unencrypted_objects_are_restored_as_their_new_bucket_encrypts() {
    let (site, mut other) = (Site::on("data"), Site::on("data"));
    let objects = [(1, 3_000), (2, 700_000), (3, 200_000)];
    let objects = objects.map(|(seed, len)| Object { headers: &[], body: pattern(seed, len) });
    site.ok("PUT", "/vault/0", &[], &objects[0].body);
    site.ok("PUT", "/vault/1", &[], &objects[1].body);
    site.put_in_one_part("/vault/2", &objects[2]);
    site.ok("PUT", "/vault/3", &[], b"");
    site.run("backup create saved", 0, "");

    let default = "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault>\
        <SSEAlgorithm>aws:kms</SSEAlgorithm><KMSMasterKeyID>payroll</KMSMasterKeyID>\
        </ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>";
    other.ok("PUT", "/vault?encryption=", &[], default.as_bytes());
    let restore = format!("restore {} --bucket vault", site.at("saved").display());
    other.run(&restore, 0, "");
    other.has("vault", &objects);
    for number in 0..4 {
        let (path, checksums) = (format!("/vault/{number}"), &[("x-amz-checksum-mode", "ENABLED")]);
        let (saved, restored) =
            (site.ok("GET", &path, checksums, b""), other.ok("GET", &path, checksums, b""));
        assert_eq!(restored.header("x-amz-server-side-encryption"), Some("aws:kms"), "{path}");
        for name in ["etag", "x-amz-checksum-crc64nvme"] {
            assert!(saved.header(name).is_some() && saved.header(name) == restored.header(name));
        }
    }

    let control = pattern(100, 24);
    other.server.create_bucket("open");
    other.ok("PUT", "/open/control", &[], &control);
    other.server.stop();
    assert_no_plaintext(other.folder.path(), &objects, &control);
    other.run("store check data", 0, "No problems found");
}

#[test]
fn a_bucket_restored_into_another_store_brings_its_keys() {
    let (site, mut other) = (Site::on("data"), Site::on("data"));
    let objects = site.fill();
    let (saved, passphrase) = (site.at("saved"), site.at("passphrase"));
    fs::write(&passphrase, "a passphrase that is long enough").expect("ours");
    let with_key = format!("--passphrase-file {}", passphrase.display());
    site.run(&format!("backup create saved {with_key}"), 0, "");

    // The other store has a key of the same name, which must keep working.
    other.ok("PUT", "/vault/own", NAMED, b"own");
    let restore = format!("restore {} --bucket vault --as copy", saved.display());
    other.server.announce("\"job\":");
    other.run(&restore, 1, "managed");
    other.run(&format!("{restore} {with_key}"), 0, "");
    other.has("copy", &objects);
    assert_eq!(other.ok("GET", "/vault/own", &[], b"").text(), "own");

    // An existing bucket keeps its own settings, and the result says what is missing.
    let into_existing = format!("restore {} --bucket vault", saved.display());
    other.run(&into_existing, 0, "lacks the default encryption");
}

#[test]
fn a_registry_encrypts_as_its_bucket_or_the_store_does() {
    let mut site = Site::on("data");
    let control = pattern(100, 24);
    site.ok("PUT", "/vault/control", &[], &control);
    site.server.stop();
    let settings = format!("{SETTINGS}[encryption]\nby_default = true\n");
    site.server = Launch::on(&site.at("data")).configured(&settings).start();
    site.server.announce("store key is on the drives");
    site.run("registry create images --format oci --bucket vault", 0, "");
    let mut layers = Vec::new();
    for default in [None, Some("sse-kms --kms-key payroll")] {
        if let Some(default) = default {
            site.run(&format!("bucket encryption set vault {default}"), 0, "");
        }
        let body = pattern(layers.len() as u64, 300_000);
        let mut response = site.registry("POST", "/v2/images/app/blobs/uploads/", b"");
        let location = |response: &Response| response.header("location").expect("set").to_owned();
        for chunk in body.chunks(200_000) {
            response = site.registry("PATCH", &location(&response), chunk);
        }
        let digest = Sha256::digest(&body);
        let digest =
            digest.iter().fold("sha256:".to_owned(), |text, byte| format!("{text}{byte:02x}"));
        site.registry("PUT", &format!("{}?digest={digest}", location(&response)), b"");
        assert!(
            site.registry("GET", &format!("/v2/images/app/blobs/{digest}"), b"").body == body,
            "{digest}"
        );
        layers.push(Object { headers: &[], body });
    }
    site.run("registry verify images", 0, "");
    for key in ["managed", "payroll"] {
        site.run(&format!("kms usage {key}"), 0, "vault");
    }
    assert!(site.server.figure("coffer_encrypted_bytes_total") >= 600_000);
    site.server.stop();
    assert_no_plaintext(site.folder.path(), &layers, &control);
}

#[test]
fn keys_rotate_and_a_disabled_key_is_named() {
    let site = Site::on("data");
    site.ok("PUT", "/vault/old", NAMED, b"old");
    site.run("kms rotate payroll", 0, "version 2");
    site.ok("PUT", "/vault/new", NAMED, b"new");
    site.run("kms usage payroll", 0, "vault");

    site.run("kms disable payroll --yes", 0, "");
    site.fails("GET", "/vault/old", &[], "KMS.DisabledException", "payroll");
    site.fails("PUT", "/vault/other", NAMED, "KMS.DisabledException", "payroll");
    site.ok("HEAD", "/vault/old", &[], b"");
    site.run("kms enable payroll", 0, "");
    for key in ["old", "new"] {
        assert_eq!(site.ok("GET", &format!("/vault/{key}"), &[], b"").text(), key);
    }
    site.run("audit list --category settings", 0, "encryption-key/payroll");
}

#[test]
fn a_lost_store_key_is_replaced_only_if_encrypted_objects_are_given_up() {
    let mut site = Site::on("data");
    for (key, headers) in
        [("plain", &[][..]), ("customer", CUSTOMER), ("managed", MANAGED), ("named", NAMED)]
    {
        site.ok("PUT", &format!("/vault/{key}"), headers, key.as_bytes());
    }
    site.server.stop();
    site.run("store reset-key data --yes", 1, "is not lost");

    fs::rename(site.at("data/store.key"), site.at("found.key")).expect("ours");
    site.run("store reset-key data --yes", 1, "2 versions in vault");
    assert!(!site.at("data/store.key").exists());
    fs::rename(site.at("found.key"), site.at("data/store.key")).expect("ours");
    site.serve("data");
    assert_eq!(site.ok("GET", "/vault/named", &[], b"").text(), "named");
    site.server.stop();

    fs::remove_file(site.at("data/store.key")).expect("ours");
    site.run("store reset-key data --yes --discard-encrypted", 0, "Encryption keys deleted: 2");
    site.serve("data");
    assert_eq!(site.ok("GET", "/vault/plain", &[], b"").text(), "plain");
    assert_eq!(site.ok("GET", "/vault/customer", CUSTOMER, b"").text(), "customer");
    site.ok("PUT", "/vault/fresh", MANAGED, b"fresh");
    assert_eq!(site.ok("GET", "/vault/fresh", &[], b"").text(), "fresh");
    site.fails("GET", "/vault/named", &[], "KMS.NotFoundException", "payroll");
    site.fails("GET", "/vault/managed", &[], "KMS.NotFoundException", "managed");
    site.ok("DELETE", "/vault/named", &[], b"");
}

#[test]
fn a_bucket_restore_passes_over_lost_keys_and_brings_them_back() {
    let mut site = Site::on("data");
    site.ok("PUT", "/vault/named", NAMED, b"named");
    site.ok("PUT", "/vault/plain", &[], b"plain");
    fs::write(site.at("passphrase"), "a passphrase that is long enough").expect("ours");
    site.run("backup create before --passphrase-file passphrase", 0, "");
    site.server.stop();
    fs::remove_file(site.at("data/store.key")).expect("ours");
    site.run("store reset-key data --yes --discard-encrypted", 0, "");
    site.serve("data");

    site.run("backup create after", 0, "");
    site.run("restore after --bucket vault --as copy", 0, "encryption key is missing: 1.");
    assert_eq!(site.ok("GET", "/copy/plain", &[], b"").text(), "plain");
    site.fails("GET", "/copy/named", &[], "KMS.NotFoundException", "payroll");

    site.run("restore before --bucket vault", 0, "encryption key is missing: 1.");
    site.run(
        "restore before --bucket vault --passphrase-file passphrase",
        0,
        "Already present: 2.",
    );
    for path in ["/vault/named", "/copy/named"] {
        assert_eq!(site.ok("GET", path, &[], b"").text(), "named");
    }
}
