//! Object lock: its rules, and that restarts, `coffer bucket empty` and restores leave it intact.

use std::time::Duration;

use coffer_tests::{client_script, with_server};

use crate::backup::Site;

const SCRIPT: &str = "settings/lock.py";
const TIMEOUT: Duration = Duration::from_mins(2);

#[test]
fn boto3_sets_locks_and_cannot_get_around_them() {
    with_server(|server| {
        client_script(SCRIPT, server).arg("Rules").arg("Enabling").passes(8, TIMEOUT);
    });
}

#[test]
fn locks_and_settings_survive_a_crash_and_both_kinds_of_restore() {
    let is_intact = |site: &Site, bucket| {
        client_script(SCRIPT, &site.server).arg("After").text("BUCKET", bucket).passes(1, TIMEOUT);
    };
    let mut site = Site::new();
    site.run("backup create empty", 0, "");
    client_script(SCRIPT, &site.server).arg("Before").passes(1, TIMEOUT);
    site.server.kill();
    site.serve("data");
    site.run("bucket empty vault --yes", 1, "object lock");
    site.run("backup create b", 0, "");
    site.run("restore b --bucket vault", 0, "Already present: 4");
    site.server.create_bucket("unlocked");
    site.run("restore b --bucket vault --as unlocked", 1, "which the bucket unlocked lacks");
    site.run("restore b --bucket vault --as copy", 0, "Objects restored: 4");
    is_intact(&site, "copy");
    site.server.stop();

    site.run("restore b whole --store-key-file KEY", 0, "");
    site.serve("whole");
    is_intact(&site, "vault");
    site.server.stop();

    // A store from before the bucket and its encryption key existed.
    site.run("restore empty earlier --store-key-file KEY", 0, "");
    site.serve("earlier");
    site.run("restore b --bucket vault", 0, "Objects restored: 4");
    is_intact(&site, "vault");
    site.server.stop();
    site.run("store check earlier", 0, "No problems found");
}
