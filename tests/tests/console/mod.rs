//! The console in a real browser: each script of `tests/console/` against a server of its own. The
//! pages that they photograph are in `target/screenshots/index.html`.
//!
//! Without Chromium, the tests are skipped with a message, except in CI.

mod access;
mod browse;
mod browser;
mod bucket;
mod continuity;
mod interrupted_uploads;
mod people;
mod pictures;
mod proxy;
mod releases;
mod shares;
mod stage;
mod transfers;

use std::path::Path;
use std::time::Duration;

use coffer_tests::{Launch, coffer, installed};

use crate::console::proxy::Proxy;
use crate::console::stage::{Stage, browser};

/// How many tests each script has. If fewer run, the script has lost some.
const WELCOME_TESTS: usize = 1;
const FIRST_USER_TESTS: usize = 1;
const SIGN_IN_TESTS: usize = 6;
const SHELL_TESTS: usize = 6;
const OVERVIEW_TESTS: usize = 6;
const STATE_TESTS: usize = 5;
const PACKAGE_TESTS: usize = 6;
const DECLARATIVE_TESTS: usize = 6;
const ZIG_TESTS: usize = 4;
const SITE_TESTS: usize = 6;
const STANDBY_TESTS: usize = 3;
const DRIVE_TESTS: usize = 2;
const NODE_TESTS: usize = 2;
const BACKUP_TESTS: usize = 1;
const HAPPENED_TESTS: usize = 4;
const KEYBOARD_TESTS: usize = 2;
const PAGE_TESTS: usize = 4;
const BUTTON_TESTS: usize = 1;
const NAVIGATION_TESTS: usize = 4;
const TEXT_TESTS: usize = 2;
const PROXY_TESTS: usize = 4;
const DIAGNOSTIC_TESTS: usize = 2;

#[test]
fn the_link_of_a_first_start_leads_to_the_first_object() {
    let Some(browser) = browser() else { return };
    let mut stage = Stage::empty(|launch| Launch { on_terminal: true, ..launch });
    stage.server().until_said("/signin#");
    let link = link_in(&stage.server().log());
    stage.play(
        browser.script("welcome", "welcome", stage.server()).text("LINK", &link),
        WELCOME_TESTS,
    );

    // Somebody has a password now, so a link in the scrollback would be a hole.
    stage.start_again();
    stage.server().until_said("  Console");
    assert!(!stage.server().log().contains("/signin#"), "{}", stage.server().log());
}

#[test]
fn the_link_of_the_command_leads_to_the_first_object() {
    let Some(browser) = browser() else { return };
    let mut stage = Stage::empty(|launch| launch);
    stage.server().until_said("  Console");
    let log = stage.server().log();
    assert!(!log.contains("/signin#") && log.contains("coffer signin"), "{log}");
    let link = new_link(&stage);
    let script = browser.script("welcome", "command", stage.server()).text("LINK", &link);
    stage.play(script, WELCOME_TESTS);
}

#[test]
fn a_first_user_uploads_shares_deletes_and_restores() {
    let Some(browser) = browser() else { return };
    let mut stage = Stage::empty(|launch| launch);
    stage.server().until_said("  Console");
    let link = new_link(&stage);
    let script = browser.script("first_user", "first_user", stage.server()).text("LINK", &link);
    stage.play(script, FIRST_USER_TESTS);
}

/// The link that `coffer signin` prints.
fn new_link(stage: &Stage) -> String {
    let printed = coffer().arg("signin").arg(&stage.server().drive).output().expect("it runs");
    String::from_utf8(printed.stdout).expect("text").trim().to_owned()
}

/// The link in what a start printed.
fn link_in(log: &str) -> String {
    let link = log.split_whitespace().find(|word| word.contains("/signin#"));
    link.unwrap_or_else(|| panic!("no link in:\n{log}")).to_owned()
}

/// Runs `tests/console/{name}.mjs`, which must have at least `tests` tests, on a seeded store.
fn plays(name: &str, tests: usize) {
    plays_with("", name, tests);
}

/// The same with more tables in the server's configuration.
fn plays_with(tables: &str, name: &str, tests: usize) {
    let Some(browser) = browser() else { return };
    let mut stage = Stage::seeded_with(tables);
    let script = browser.script(name, name, stage.server());
    stage.play(script, tests);
}

#[test]
fn signing_in() {
    plays("sign_in", SIGN_IN_TESTS);
}

#[test]
fn shell() {
    plays("shell", SHELL_TESTS);
}

#[test]
fn navigation() {
    plays("navigation", NAVIGATION_TESTS);
}

#[test]
fn overview() {
    plays("overview", OVERVIEW_TESTS);
}

#[test]
fn sorting() {
    plays("sorting", 1);
}

#[test]
fn snippets_of_the_connect_page() {
    let Some(browser) = browser() else { return };
    let rclone = installed("bin/rclone");
    let mc = installed("bin/mc");
    let modules = installed("js/node_modules");
    let mut stage = Stage::seeded();
    let script = browser
        .script("connect", "connect", stage.server())
        .env("RCLONE", &rclone)
        .env("MC", &mc)
        .env("JS_MODULES", &modules);
    stage.play(script, 1);
}

#[test]
fn states() {
    plays("states", STATE_TESTS);
}

#[test]
fn packages() {
    plays("packages", PACKAGE_TESTS);
}

#[test]
fn declarative_repositories() {
    plays("declarative", DECLARATIVE_TESTS);
}

#[test]
fn zig_repositories() {
    plays("zig", ZIG_TESTS);
}

#[test]
fn public_package_pages() {
    plays("site", SITE_TESTS);
}

#[test]
fn standby_site() {
    plays("standby", STANDBY_TESTS);
}

#[test]
fn alerts() {
    plays("alerts", 1);
}

#[test]
fn limits() {
    plays("limits", 1);
}

#[test]
fn what_happened() {
    plays("happened", HAPPENED_TESTS);
}

#[test]
fn diagnostics() {
    plays("diagnostics", DIAGNOSTIC_TESTS);
}

#[test]
fn drives() {
    let Some(browser) = browser() else { return };
    let mut stage = Stage::seeded();
    let folder = stage.server().drive.parent().expect("its own").to_owned();
    let script = browser.script("drives", "drives", stage.server()).env("FOLDER", &folder);
    stage.announce(&["a drive is out of service", "will be retried", "prepared in advance"]);
    stage.play(script, DRIVE_TESTS);
}

#[test]
fn nodes() {
    let Some(browser) = browser() else { return };
    let mut stage = Stage::seeded();
    let script = browser
        .script("nodes", "nodes", stage.server())
        .env("PYTHON", &installed("venv").join("bin/python"))
        .env("COFFER", Path::new(coffer().get_program()));
    stage.play(script, NODE_TESTS);
}

#[test]
fn imports() {
    plays("imports", 2);
}

#[test]
fn deliveries() {
    plays("deliveries", 1);
}

#[test]
fn tiers() {
    let Some(browser) = browser() else { return };
    let (mut stage, remote) = (Stage::seeded(), Stage::seeded());
    let script = browser
        .script("tiers", "tiers", stage.server())
        .text("REMOTE", &remote.server().endpoint())
        .text("REMOTE_CONSOLE", &format!("http://{}", remote.server().management))
        .keys("REMOTE_", &remote.server().keys);
    stage.play(script, 1);
}

#[test]
fn backups() {
    plays("backups", BACKUP_TESTS);
}

#[test]
fn keyboard() {
    plays("keyboard", KEYBOARD_TESTS);
}

/// Plays a script that visits all routes, of which one is that of a package.
fn visits(name: &str, tests: usize) {
    let Some(browser) = browser() else { return };
    let mut stage = Stage::seeded();
    stage.publish();
    let script = browser.script(name, name, stage.server());
    stage.play(script, tests);
}

#[test]
fn every_page() {
    visits("pages", PAGE_TESTS);
}

#[test]
fn every_button() {
    visits("buttons", BUTTON_TESTS);
}

#[test]
fn every_text() {
    visits("texts", TEXT_TESTS);
}

#[test]
fn other_names_and_a_proxy_with_its_defaults() {
    let Some(browser) = browser() else { return };
    let nginx = installed("bin/nginx");
    let mut stage = Stage::seeded();
    let management = stage.server().management;
    let proxy = Proxy::start(&nginx, management, Duration::from_secs(20));
    let script = browser
        .script("proxy", "proxy", stage.server())
        .text("PROXY", &format!("http://console.test:{}", proxy.port))
        .text("NAMED", &format!("http://console.test:{}", management.port()));
    stage.play(script, PROXY_TESTS);
}
