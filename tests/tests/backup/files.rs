//! Passphrase and key files as editors save them.

use std::fs;

use coffer_tests::manage;
use serde_json::json;

use crate::backup::{Site, until};

const PASSPHRASE: &str = "twelve l\u{e9}tters or more";

fn utf16(text: &str) -> Vec<u8> {
    format!("\u{feff}{text}\r\n").encode_utf16().flat_map(u16::to_le_bytes).collect()
}

/// A site with the passphrase in the files `plain`, `bom` and `utf16`.
fn with_files() -> Site {
    let site = Site::new();
    fs::write(site.at("plain"), format!("{PASSPHRASE}\n")).expect("ours");
    fs::write(site.at("bom"), format!("\u{feff}{PASSPHRASE}\r\n")).expect("ours");
    fs::write(site.at("utf16"), utf16(PASSPHRASE)).expect("ours");
    site
}

#[test]
fn a_passphrase_is_the_same_in_any_encoding() {
    let site = with_files();
    site.run("backup create b --passphrase-file utf16", 0, "with the store key");
    for file in ["plain", "bom"] {
        site.run(&format!("restore b from-{file} --passphrase-file {file}"), 0, "was restored");
    }
    fs::write(site.at("latin1"), b"twelve l\xe9tters or more").expect("ours");
    site.run("backup create b --passphrase-file latin1", 2, "not valid UTF-8");
    site.run("restore b no --passphrase-file latin1", 2, "not valid UTF-8");
}

#[test]
fn a_backup_whose_passphrase_has_a_bom_still_opens() {
    let site = with_files();
    // What the command line of earlier versions sent for the file `bom`.
    let create = json!({ "target": site.at("b"), "passphrase": format!("\u{feff}{PASSPHRASE}") });
    let begun =
        manage(&site.server, &site.server.keys, "POST", "/api/v1/backups", &create.to_string());
    assert!(begun.status < 300, "{}", begun.text());
    until(|| site.run("backup status", 0, "").contains("was created with the store key"));
    for file in ["bom", "plain"] {
        site.run(&format!("restore b from-{file} --passphrase-file {file}"), 0, "was restored");
    }
}

#[test]
fn a_passphrase_in_utf16_without_a_bom_opens_a_backup_but_makes_none() {
    let site = with_files();
    site.run("backup create b --passphrase-file plain", 0, "with the store key");
    fs::write(site.at("unmarked"), &utf16(PASSPHRASE)[2..]).expect("ours");
    site.run("restore b restored --passphrase-file unmarked", 0, "was restored");
    site.run("backup create b --passphrase-file unmarked", 2, "UTF-16 without a byte order mark");
}

#[test]
fn a_key_file_is_the_same_in_any_encoding() {
    let (site, far) = (Site::new(), Site::new());
    let flags = far.as_remote();
    let key = format!("{}:{}", far.server.keys.access, far.server.keys.secret);
    for bytes in [format!("\u{feff}{key}\r\n").into_bytes(), utf16(&key)] {
        fs::write(far.at("far.key"), bytes).expect("ours");
        site.run(&format!("backup create s3://far {flags}"), 0, "was created");
    }
}
