//! Stores and backups that released versions have written open whole.
//!
//! `generate.py` made the archives in `stores/` with the binaries of those releases. Each store was
//! killed with dumps, checkpoints and a log tail, and is unpacked at another path than it had.

mod backlogs;
mod cluster;
mod converted;
mod expected;
mod killed;
mod sites;
mod tier;
mod vault;

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread;
use std::time::{Duration, Instant};

use coffer_tests::{Launch, Request, Server, coffer, manage, pattern, run_for_output};
use tempfile::TempDir;

use self::expected::Expected;
use self::tier::Tier;
use self::vault::Vault;

/// How long a test waits for a command, or for work in the background.
const LIMIT: Duration = Duration::from_mins(2);

/// Their place in `drive.id`.
const INCOMPATIBLE_BITS: Range<usize> = 16..24;

fn feature_bits(drive: &Path) -> u64 {
    let identity = std::fs::read(drive.join("drive.id")).expect("readable");
    u64::from_le_bytes(identity[INCOMPATIBLE_BITS].try_into().expect("eight bytes"))
}

fn until(what: &str, mut holds: impl FnMut() -> bool) {
    let started = Instant::now();
    while !holds() {
        assert!(started.elapsed() < LIMIT, "timed out waiting until {what}");
        thread::sleep(Duration::from_millis(100));
    }
}

/// One archive, unpacked, and the other servers that it needs.
struct Sample {
    // These come first, so that they end before their directory is removed.
    tier: Option<Tier>,
    vault: Option<Vault>,
    directory: TempDir,
    drives: Vec<PathBuf>,
    expected: Expected,
}

impl Sample {
    fn unpack(name: &str) -> Self {
        let stores = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released/stores");
        let directory = tempfile::tempdir().expect("a directory");
        let mut tar = Command::new("tar");
        tar.arg("-xJf").arg(stores.join(format!("{name}.tar.xz"))).arg("-C").arg(directory.path());
        assert!(tar.status().expect("tar runs").success());
        let expected = Expected::read(&stores.join(format!("{name}.json")));
        let drive = |number| directory.path().join(format!("drive-{number}"));
        Self {
            tier: expected.section("tier").map(|it| Tier::start(directory.path(), it)),
            vault: expected.section("vault").map(|it| Vault::start(directory.path(), it)),
            drives: (0..expected.drives()).map(drive).collect(),
            directory,
            expected,
        }
    }

    fn feature_bits(&self) -> u64 {
        feature_bits(&self.drives[0])
    }

    /// Replaces its drives by one that is restored from its backup.
    fn restored(mut self) -> Self {
        for drive in &self.drives {
            std::fs::remove_dir_all(drive).expect("removed");
        }
        self.drives = vec![self.directory.path().join("restored")];
        self.offline(&["restore", "backup", "--passphrase-file", "passphrase"]);
        self
    }

    fn launch(&self, drive: &Path) -> Launch {
        let keys = Some(self.expected.root());
        let key_service = self.vault.as_ref().map_or("", |vault| &vault.settings);
        let settings = [self.expected.settings(), key_service].concat();
        Launch { keys, ..Launch::on(drive) }.configured(&settings)
    }

    /// One server on all drives.
    fn launch_all(&self) -> Launch {
        let more = self.drives[1..].iter().map(|drive| drive.display().to_string()).collect();
        Launch { more, ..self.launch(&self.drives[0]) }
    }

    /// Allows the warnings that are due to the sample's age and its old addresses.
    fn announce(&self, server: &mut Server) {
        server.announce("the clock is");
        if self.tier.is_some() {
            server.announce("a tier fails; retrying");
        }
    }

    fn serve(&self) -> Server {
        let mut server = self.launch_all().start();
        self.announce(&mut server);
        // A restored store would not go on with the backlogs of its sample.
        let resumed = manage(&server, &server.keys, "POST", "/api/v1/backups/resume", "");
        assert_eq!(resumed.status, 204, "{}", resumed.text());
        if let Some(tier) = &self.tier {
            tier.connect(&server);
        }
        server
    }

    /// Runs a command on the stopped store. It has to succeed.
    fn offline(&self, arguments: &[&str]) {
        self.offline_on(arguments, &self.drives);
    }

    fn offline_on(&self, arguments: &[&str], drives: &[PathBuf]) {
        let mut command = coffer();
        command.env("COFFER_CONFIG", self.launch(&drives[0]).config.expect("it is configured"));
        command.current_dir(&self.directory).args(arguments).args(drives);
        let output = run_for_output(&mut command, LIMIT);
        assert_eq!(output.code, Some(0), "{arguments:?}: {}", output.text);
    }

    /// The last steps of a test, which change what the earlier ones expect.
    fn change(&self, server: &Server) {
        if self.tier.is_some() {
            Tier::drain(server);
            self.expected.verify_objects(server);
        }
        self.expected.deliver_backlogs(server);
        self.expected.send_writes(server);
    }

    /// Every drive has the incompatible feature bits of a new store, so older versions reject it.
    /// Besides them it has only those that the sample had, such as that of a rotated key.
    fn assert_marked(&self, before: u64) {
        let new = self.directory.path().join("new");
        Launch::on(&new).start().stop();
        for drive in &self.drives {
            assert_eq!(feature_bits(drive), feature_bits(&new) | before, "{}", drive.display());
        }
    }

    /// Everything is there, also after new writes, a restart, and a rebuild from the old dumps.
    fn is_whole(&self) {
        let written = [("/plain-too/small", 100), ("/plain-too/large", 300_000)];
        let bits = self.feature_bits();
        let mut server = self.serve();
        self.expected.verify(&server);
        server.stop();
        self.assert_marked(bits);
        self.offline(&["store", "check"]);
        self.offline(&["store", "rebuild-index"]);
        let mut server = self.serve();
        self.expected.verify(&server);
        self.expected.complete_uploads(&server);
        server.create_bucket("plain-too");
        for (path, len) in written {
            let put = Request::new("PUT", path).length(len);
            assert_eq!(server.call(&put, &pattern(1, len)).status, 200);
        }
        server.stop();
        let mut server = self.serve();
        self.expected.verify_objects(&server);
        for (path, len) in written {
            assert!(server.call(&Request::new("GET", path), b"").body == pattern(1, len), "{path}");
        }
        self.change(&server);
        server.stop();
        self.offline(&["store", "check"]);
    }
}

#[test]
fn one_drive_of_aa1d71d() {
    Sample::unpack("aa1d71d-one-drive").is_whole();
}

#[test]
fn one_drive_of_16bd9b5() {
    Sample::unpack("16bd9b5-one-drive").is_whole();
}

#[test]
fn mirror_of_16bd9b5() {
    Sample::unpack("16bd9b5-mirror").is_whole();
}

#[test]
fn erasure_coded_drives_of_16bd9b5() {
    Sample::unpack("16bd9b5-erasure-coded").is_whole();
}

#[test]
fn backup_of_16bd9b5() {
    Sample::unpack("16bd9b5-one-drive").restored().is_whole();
}

#[test]
fn bucket_settings_of_a307a7d() {
    Sample::unpack("a307a7d-settings").is_whole();
}

#[test]
fn backup_of_a307a7d() {
    Sample::unpack("a307a7d-settings").restored().is_whole();
}

#[test]
fn one_drive_of_76b60295() {
    Sample::unpack("76b60295-one-drive").is_whole();
}

#[test]
fn one_drive_of_be12eb54() {
    Sample::unpack("be12eb54-one-drive").is_whole();
}

#[test]
fn one_drive_of_9a1d7471() {
    Sample::unpack("9a1d7471-one-drive").is_whole();
}

#[test]
fn erasure_coded_drives_of_9a1d7471() {
    Sample::unpack("9a1d7471-erasure-coded").is_whole();
}

#[test]
fn backup_of_9a1d7471() {
    Sample::unpack("9a1d7471-erasure-coded").restored().is_whole();
}
