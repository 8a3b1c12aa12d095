//! Recognizes files that usually hold credentials.

use super::logins::LOGINS_FILE;

/// Files and directories.
const NAMES: [&str; 9] = [
    ".aws",
    ".env",
    ".git-credentials",
    ".gnupg",
    ".netrc",
    ".npmrc",
    ".pypirc",
    ".ssh",
    LOGINS_FILE,
];
/// The last part of names such as `.env.example`.
const TEMPLATES: [&str; 4] = ["dist", "example", "sample", "template"];

pub(super) fn looks_secret(path: &str, content: &[u8]) -> bool {
    path.split('/').any(is_secret_name) || is_private_key(content)
}

fn is_secret_name(name: &str) -> bool {
    let is_template = name.rsplit_once('.').is_some_and(|(_, last)| TEMPLATES.contains(&last));
    NAMES.contains(&name) || (name.starts_with(".env.") && !is_template)
}

/// Only a PEM file counts, not source code or a manual that quotes one.
fn is_private_key(content: &[u8]) -> bool {
    let Ok(text) = str::from_utf8(content) else { return false };
    text.trim_start_matches('\u{feff}').trim_start().starts_with("-----BEGIN ")
        && text.contains(" PRIVATE KEY")
}
