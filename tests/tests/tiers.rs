//! Tiers in a real MinIO. The scripts are in `tests/clients/tiers/`.

use std::thread;
use std::time::Duration;

use coffer_tests::{installed, tier_script};

/// Runs each script and class, with its number of tests. They mostly wait for heartbeats, so they
/// run at once.
fn run(programs: &[&str], classes: &[(&str, &str, usize)]) {
    let path = |name: &str| installed(&format!("conda/{name}/bin/{name}"));
    thread::scope(|scope| {
        for &(file, class, tests) in classes {
            let mut script = tier_script(file).arg(class);
            for name in programs {
                script = script.env(&name.to_uppercase(), &path(name));
            }
            scope.spawn(move || script.passes(tests, Duration::from_mins(10)));
        }
    });
}

#[test]
fn in_minio() {
    let classes = [
        ("objects.py", "Objects", 5),
        ("management.py", "Management", 6),
        ("faults.py", "Faults", 4),
        ("backups.py", "Backups", 7),
        ("recovery.py", "Recovery", 7),
    ];
    run(&["minio", "mc"], &classes);
}

#[test]
fn ledger_with_vault() {
    run(&["minio", "vault"], &[("crashes.py", "WithVault", 1)]);
}

#[test]
fn ledger_in_a_cluster() {
    run(&["minio"], &[("crashes.py", "ThreeNodes", 1)]);
}
