//! Backups while drives are away, and restores that are interrupted.

use std::fs;

use coffer_tests::{Launch, files_in, pattern};

use crate::backup::{Site, start};

#[test]
fn objects_on_unplugged_drives_are_not_called_damaged() {
    let mut site = Site::new();
    site.server.stop();
    let more = ["d2", "d3"].map(|name| site.at(name).display().to_string());
    site.server = start(
        Launch { more: more.into(), ..Launch::on(&site.at("d1")) }
            .configured("segment_size = \"4 MiB\""),
    );
    for text in ["a drive is out of service", "will be retried", "prepared in advance", "too few"] {
        site.server.announce(text);
    }
    site.server.announce("bucket/large");
    site.server.create_bucket("bucket");
    site.ok("PUT", "/bucket/large", &pattern(1, 900_000));
    // A stripe needs two of the three drives. Open files of a renamed directory would still be read.
    site.shell("mv d2 d2.away && mv d3 d3.away && truncate -s 0 d?.away/seg/*.seg");
    let said = site.run("backup create b", 3, "reconnect the drives");
    assert!(!said.contains("delete") && !said.contains("corrupt"), "{said}");
    assert_eq!(site.health()["failing"], true);
    site.server.kill();
}

/// Each run finds only one pack in the backup, and so depends on what the runs before have written.
fn restore_pack_by_pack(drives: &str) {
    let mut site = Site::new().with_photos();
    for (seed, bucket) in (0..).zip(["one", "two", "three"]) {
        site.server.create_bucket(bucket);
        site.ok("PUT", &format!("/{bucket}/k"), &pattern(seed, 300_000));
    }
    let (photos, other) = (site.photos_in("photos"), site.seen("/three/k"));
    site.run("backup create b", 0, "");
    site.server.stop();
    site.shell("mv b/packs hidden && mkdir b/packs");
    let packs = files_in(&site.at("hidden")).len();
    assert!(packs > 1);

    let restore = format!("restore b {drives} --store-key-file KEY");
    for _ in 0..packs {
        let said = site.run(&restore, 1, "is missing or damaged");
        let name = &said.split_once("packs/").expect("a name").1[..64];
        site.shell(&format!("rm -f b/packs/* && mv hidden/{name} b/packs"));
    }
    site.run(&restore, 0, "was restored");
    site.run(&format!("store check {drives}"), 0, "No problems found");
    site.serve("r1");
    assert_eq!((site.photos_in("photos"), site.seen("/three/k")), (photos, other));
}

#[test]
fn an_interrupted_restore_to_one_drive_resumes() {
    restore_pack_by_pack("r1");
}

#[test]
fn an_interrupted_restore_to_several_drives_resumes() {
    restore_pack_by_pack("r1 r2 r3");
}

#[test]
fn a_restore_with_another_backup_or_key_begins_anew() {
    let mut site = Site::new().with_photos();
    let photos = site.photos_in("photos");
    site.run("backup create b", 0, "");
    site.run("bucket empty photos --yes", 0, "");
    site.run("backup create b", 0, "");
    site.server.stop();
    let pack = site.largest("b/packs");
    fs::rename(&pack, site.at("hidden")).expect("ours");
    for drive in ["other-backup", "other-key"] {
        site.run(&format!("restore b {drive} --number 1 --without-store-key"), 1, "is missing");
    }
    fs::rename(site.at("hidden"), &pack).expect("ours");

    site.run("restore b other-backup --without-store-key", 0, "objects: 0");
    site.run("store check other-backup", 0, "No problems found");
    site.run("restore b other-key --number 1 --store-key-file KEY", 0, "Backup 1 of");
    site.serve("other-key");
    assert_eq!(site.photos_in("photos"), photos);
}
