//! A primary and its standby. The scripts are in `tests/clients/site/`.

use std::time::Duration;

use coffer_tests::{installed, site_script};

const LIMIT: Duration = Duration::from_mins(10);

fn drill(test: &str) {
    let restic = installed("bin/restic");
    let modules = installed("npm/node_modules");
    let script =
        site_script("drill.py").env("RESTIC", &restic).env("NPM", &modules.join(".bin/npm"));
    script.arg(test).passes(1, LIMIT);
}

#[test]
fn pairing_and_following() {
    site_script("following.py").passes(6, LIMIT);
}

#[test]
fn promotion() {
    site_script("promotion.py").passes(4, LIMIT);
}

#[test]
fn splits() {
    site_script("splits.py").passes(9, LIMIT);
}

#[test]
fn credentials() {
    site_script("credentials.py").passes(5, LIMIT);
}

#[test]
fn operating() {
    site_script("operating.py").passes(3, LIMIT);
}

#[test]
fn switching() {
    site_script("switching.py").passes(3, LIMIT);
}

#[test]
fn rolled_back_sites() {
    site_script("histories.py").arg("RolledBackPrimary").arg("RolledBackStandby").passes(5, LIMIT);
}

#[test]
fn two_primaries() {
    site_script("histories.py").arg("TwoPrimaries").passes(4, LIMIT);
}

#[test]
fn lost_primary() {
    site_script("histories.py").arg("LostPrimary").passes(1, LIMIT);
}

#[test]
fn rehearsing() {
    site_script("rehearsing.py").arg("OneServer").passes(5, LIMIT);
}

#[test]
fn rehearsing_at_three_nodes() {
    site_script("rehearsing.py").arg("ThreeNodes").passes(1, LIMIT);
}

#[test]
fn public_access() {
    site_script("rehearsing.py").arg("PublicAccess").passes(5, LIMIT);
}

#[test]
fn verifying() {
    site_script("verifying.py").passes(5, LIMIT);
}

#[test]
fn revoking() {
    site_script("revoking.py").passes(10, LIMIT);
}

#[test]
fn ordering() {
    site_script("ordering.py").passes(3, LIMIT);
}

#[test]
fn keeping() {
    site_script("keeping.py").passes(11, LIMIT);
}

#[test]
fn drill_with_two_servers() {
    drill("Drill.test_two_servers");
}

#[test]
fn drill_with_a_cluster() {
    drill("Drill.test_a_cluster_at_the_first_site");
}
