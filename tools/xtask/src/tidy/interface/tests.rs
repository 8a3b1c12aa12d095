//! Removing or changing a released name is found, and adding one is not.

use super::SNAPSHOTS;
use crate::tidy::tree::Tree;

const ENDPOINTS: &str = r#"endpoints! {
    Find: Post "/api/v1/find", () => 200 Found, Needs::Sender, "Finds";
}"#;
const TYPES: &str = r#"
#[serde(rename_all = "camelCase")]
struct Find { max_size: Option<u64> }
#[serde(rename_all = "camelCase")]
struct Found {
    #[serde(skip_serializing_if = "Option::is_none")] next_page: Option<String>,
    #[serde(flatten)] more: More,
}
struct More { alerts: Alerts, state: State }
type Alerts = Vec<Alert>;
#[serde(tag = "kind", rename_all = "camelCase")]
enum Alert { DriveFull { percent: u8 } }
#[serde(rename_all = "lowercase")]
enum State { Up, Down }
"#;
const SERVER: &str = r#"
const TARGET: &str = "access";
fn log() { tracing::info!(target: TARGET, %client, code = it.code, "{}", other); }
"#;
const PROBLEMS: &str = r#"fn problem() { new("too-large", "Too large") }"#;

/// The example, with one text replaced.
fn tree(old: &str, new: &str) -> Tree {
    Tree::new()
        .with("mgmt-api/src/endpoint.rs", &ENDPOINTS.replace(old, new))
        .with("mgmt-api/src/find.rs", &TYPES.replace(old, new))
        .with("server/lib/src/log.rs", &SERVER.replace(old, new))
        .with("mgmt-server/src/lib.rs", &PROBLEMS.replace(old, new))
}

/// The released names that are reported after a change.
fn gone(old: &str, new: &str) -> Vec<String> {
    let (released, mut changed) = (tree("", "").read(), tree(old, new));
    for snapshot in SNAPSHOTS {
        let lines = Vec::from_iter((snapshot.current)(&released)).join("\n");
        changed = changed.with(&format!("tests/interface/{}", snapshot.file), &lines);
    }
    let names = changed.findings().into_iter().filter_map(|finding| {
        let name = finding.split_once(": interface: `")?.1.split_once('`')?.0;
        Some(name.trim_start_matches("POST /api/v1/find ").to_owned())
    });
    names.collect()
}

#[test]
fn all_names_are_read_from_the_source() {
    let repository = tree("", "").read();
    let lines: Vec<_> = SNAPSHOTS.iter().flat_map(|it| (it.current)(&repository)).collect();
    let expected = [
        "POST /api/v1/find 200",
        "POST /api/v1/find 200 .alerts[](driveFull).percent number",
        "POST /api/v1/find 200 .alerts[].kind = driveFull",
        "POST /api/v1/find 200 .nextPage string",
        "POST /api/v1/find 200 .state = down",
        "POST /api/v1/find 200 .state = up",
        "POST /api/v1/find request .maxSize number",
        "access info client",
        "access info code",
        "too-large",
    ];
    assert_eq!(lines, expected);
}

#[test]
fn a_name_that_disappears_is_found() {
    for (old, new, name) in [
        ("max_size", "largest", "request .maxSize number"),
        ("next_page", r#"#[serde(alias = "nextPage")] next"#, "200 .nextPage string"),
        ("next_page", "#[serde(skip)] next_page", "200 .nextPage string"),
        ("percent: u8", "percent: String", "200 .alerts[](driveFull).percent number"),
        ("Up, Down", "Up", "200 .state = down"),
        ("%client, ", "", "access info client"),
        ("fn problem", "#[cfg(test)] fn problem", "too-large"),
    ] {
        assert_eq!(gone(old, new), [name], "{new}");
    }
    assert_eq!(gone("/find", "/search").len(), 7);
}

#[test]
fn additions_and_aliases_pass() {
    for (old, new) in [
        ("max_size", r#"#[serde(alias = "maxSize")] largest"#),
        ("next_page", r#"#[serde(rename = "nextPage")] next"#),
        ("state: State", "state: State, parent: Option<Box<More>>"),
        ("Up, Down", "Up, Down, Starting"),
        ("%client, ", "%client, %peer, "),
    ] {
        assert_eq!(gone(old, new), [""; 0], "{new}");
    }
}
