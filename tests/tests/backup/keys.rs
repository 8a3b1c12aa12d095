//! Where a restore puts the store key, and what it advises without the key.

use std::fs;
use std::process::Command;

use coffer_tests::{Launch, run_for_output};

use crate::backup::{PATIENCE, Site, start};

/// Runs a command on a terminal, and types these keys.
fn typed(site: &Site, line: &str, keys: &str) -> String {
    let (coffer, mut shell) = (site.command(""), Command::new("sh"));
    let line = format!("'{}' {line}", coffer.get_program().display());
    shell.args([
        "-c",
        r#"printf %s "$1" | /usr/bin/script -qec "$2" /dev/null"#,
        "sh",
        keys,
        &line,
    ]);
    shell.envs(coffer.get_envs().filter_map(|(name, value)| Some((name, value?))));
    let output = run_for_output(shell.current_dir(&site.folder), PATIENCE);
    assert_eq!(output.code, Some(0), "{output:?}");
    output.text
}

#[test]
fn the_first_backup_on_a_terminal_asks_for_a_passphrase() {
    let (site, words) = (Site::new(), "twelve letters or more\n");
    let said = typed(&site, "backup create b", &format!("short\n{words}other\n{words}{words}"));
    for text in ["at least 12 characters", "do not match", "created with the store key"] {
        assert!(said.contains(text), "{said}");
    }
    assert!(typed(&site, "backup create second", "\n").contains("created without the store key"));
    assert!(!typed(&site, "backup create b", "\n").contains("Passphrase"));
    fs::write(site.at("words"), words).expect("written");
    site.run("restore b back --passphrase-file words", 0, "Backup 2 of");
}

#[test]
fn an_external_key_stays_off_the_drives_and_a_start_removes_its_copies() {
    let mut site = Site::new();
    site.server.create_bucket("bucket");
    site.ok("PUT", "/bucket/key", b"kept");
    site.run("backup create b", 0, "");
    site.server.stop();
    site.shell("chmod 600 KEY");

    site.run("restore b x --external-key-file missing", 2, "--external-key-file: ");
    site.run("restore b x{1..2} --external-key-file KEY", 2, "invalid range");
    site.run("restore b x{1...2} --external-key-file KEY", 0, "x1 x2 --store-key-file KEY");
    site.run("store check x{1...2}", 1, "store.key is missing");
    site.run("restore b y --store-key-file KEY --external-key-file data/key", 2, "is on a drive");
    site.run("restore b y --store-key-file KEY --external-key-file saved", 0, "");
    site.run("restore b z1 z2 --store-key-file saved", 0, "key was written to the drives");
    site.shell("[ \"$(echo */store.key*)\" = 'data/store.key z1/store.key z2/store.key' ]");

    let settings = format!("store_key_file = \"{}\"", site.at("saved").display());
    site.server = start(Launch::on(&site.at("z1")).configured(&settings));
    assert_eq!(site.server.log().matches("removed a copy of the store key").count(), 2);
    site.shell("[ \"$(echo */store.key*)\" = data/store.key ]");
    assert_eq!(site.ok("GET", "/bucket/key", b"").body, b"kept");
}

#[test]
fn a_restore_without_the_newest_key_names_the_backup_that_opens() {
    let mut site = Site::new();
    site.server.announce("--passphrase-file");
    fs::write(site.at("words"), "twelve letters or more\n").expect("written");
    site.run("backup create b", 0, "");
    site.run("backup create b --passphrase-file words", 0, "");
    site.run("store-key rotate --yes", 0, "");
    site.run("backup status", 0, "includes the previous store key");
    site.run("backup create b", 3, "");
    site.server.stop();

    let listed = site.run("backup list b", 0, "opens nothing after backup 2");
    assert_eq!(listed.matches("Complete").count(), 2, "{listed}");
    for key in ["--passphrase-file words", "--store-key-file KEY"] {
        site.run(&format!("restore b new {key}"), 2, "what you gave: restore it with --number 2.");
    }
    site.run("restore b new", 2, "--number 2 and its --passphrase-file");
    // The file has the later key, which must not be replaced.
    site.shell("cp data/store.key later");
    site.run("restore b new --number 1 --external-key-file later", 2, "needs another store key");
    // The first backup has no key, but the passphrase opens the same key in the second.
    let line = "restore b new --number 1 --passphrase-file words --external-key-file out";
    site.run(line, 3, "backup 3: it has another store key");
    site.shell("cmp data/store.key later && test -s out && test ! -e new/store.key");
}

#[test]
fn the_list_and_the_status_tell_whether_backups_include_the_key() {
    let mut site = Site::new();
    let warning = |site: &Site| {
        let status = site.json("backup status --json");
        status["keyWarning"].as_str().unwrap_or_default().to_owned()
    };
    fs::write(site.at("words"), "twelve letters or more\n").expect("written");
    assert_eq!(warning(&site), "");
    site.run("backup create b", 0, "");
    site.server.stop();
    site.serve("data");
    site.run("backup status", 0, "does not include the store key");
    site.run(&format!("backup create --key-kept-at {}", "ab".repeat(32)), 1, "leave out the key");
    site.run("backup create --key-kept-at safe-12", 0, "");
    site.run("backup status", 0, "safe-12");
    assert_eq!(warning(&site), "");
    site.run("store-key rotate --yes", 0, "");
    assert!(warning(&site).contains("needs the store key that has since been replaced"));

    site.run("backup create b --passphrase-file words", 0, "");
    site.run("backup create b", 0, "");
    assert_eq!(warning(&site), "");
    let listed = site.json("backup list --json");
    assert_eq!(
        [0, 1, 2].map(|at| listed["backups"][at]["hasStoreKey"].clone()),
        [true, true, false]
    );
    let table = site.run("backup list", 0, "STORE KEY");
    assert_eq!(["Included", "Not included"].map(|it| table.matches(it).count()), [2, 2], "{table}");

    // A restored store knows the backup that it came from, also if its key is off the drives.
    site.server.stop();
    site.shell("chmod 600 KEY");
    site.run("restore b old --number 1 --external-key-file KEY --keep-revoked", 0, "");
    let settings = format!("store_key_file = \"{}\"", site.at("KEY").display());
    site.server = start(Launch::on(&site.at("old")).configured(&settings));
    assert!(warning(&site).ends_with("a copy of the key on another machine"));
}
