//! Copies of a store's volume must not pass for the original; a store that has moved goes on.

use crate::backup::Site;

/// A stopped store with one backup in `b`, which keeps one.
fn backed_up() -> Site {
    let mut site = Site::with(|_| "backup.keep = 1".to_owned());
    site.run("backup create b", 0, "Backup 1 of");
    site.server.stop();
    site
}

fn numbers(site: &Site) -> Vec<u64> {
    let listed = site.json("backup list b --json");
    let backups = listed["backups"].as_array().expect("a list");
    backups.iter().map(|backup| backup["number"].as_u64().expect("a number")).collect()
}

#[test]
fn a_stale_clone_with_the_same_path_and_inode_is_rejected() {
    let mut site = Site::with(|_| "backup.keep = 1".to_owned());
    site.run("backup create b", 0, "Backup 1 of");
    // Like a snapshot of a virtual machine: the original is not even restarted.
    site.server.signal(rustix::process::Signal::STOP);
    site.shell("cp -a data snapshot");
    site.server.signal(rustix::process::Signal::CONT);
    site.run("backup create b", 0, "Backup 2 of");
    site.server.stop();
    site.shell("rm -r data/* && cp -a snapshot/. data");
    site.serve("data");
    site.run("backup create b", 1, "coffer backup create --take-over");
    assert_eq!(numbers(&site), [2]);
    site.run("backup create b --take-over", 0, "Backup 3 of");
    site.run("backup create b", 0, "Backup 4 of");
}

#[test]
fn a_clone_beside_its_original_is_rejected_even_if_it_comes_first() {
    let mut site = backed_up();
    site.shell("cp -a data clone");
    site.serve("clone");
    site.run("backup create b", 1, &format!("a copy of the one at {}", site.at("data").display()));
    site.server.stop();
    site.serve("data");
    site.run("backup create b", 0, "Backup 2 of");
}

#[test]
fn a_renamed_store_goes_on() {
    let mut site = backed_up();
    site.shell("mv data renamed");
    site.serve("renamed");
    site.run("backup create b", 0, "Backup 2 of");
    assert_eq!(numbers(&site), [2]);
}

#[test]
fn a_store_on_another_volume_goes_on_and_spares_the_earlier_backups() {
    let mut site = backed_up();
    site.shell("cp -a data moved && rm -r data");
    site.serve("moved");
    site.run("backup create b", 0, "Backup 2 of");
    site.run("backup create b", 0, "before the store moved to this volume: 1");
    assert_eq!(numbers(&site), [3, 1]);
    site.run("backup verify b", 0, "intact (2)");
    site.run("backup create b --take-over", 0, "Backup 4 of");
    assert_eq!(numbers(&site), [4]);
}

#[test]
fn a_store_goes_on_after_its_newest_backup_was_removed() {
    let site = Site::new();
    site.run("backup create b", 0, "");
    site.run("backup create b", 0, "");
    site.shell("rm b/backups/000002-*");
    site.run("backup create b", 0, "Backup 2 of");
}
