//! `coffer env`, which prints what SDKs read from their environment, and where the management port
//! is.

use std::path::Path;

use coffer_access::Credentials;
pub use coffer_cli_common::shell::quoted;

use crate::config::{ENDPOINT_VARIABLE, PROFILE_VARIABLE, Settings};
use crate::host::address_file::Endpoints;
use crate::host::credentials;
use coffer_cli_common::failure::Failure;

/// The lines of `coffer env`.
pub fn exports(settings: &Settings, drive: &Path) -> Result<String, Failure> {
    let root = match &settings.root {
        Some(root) => root.clone(),
        None => credentials::read(drive)
            .map_err(|error| Failure::from_error(&error))?
            .ok_or_else(|| no_credentials(drive))?,
    };
    Ok(export_lines(&root, &Endpoints::find(settings, drive)))
}

fn no_credentials(drive: &Path) -> Failure {
    let drive = drive.display();
    Failure::failed(format!(
        "there is no credentials file in {drive}: specify the data directory of a store that has \
         been \
         started, as in coffer env ./data; if its server gets the root key from \
         COFFER_ROOT_KEY_FILE, or COFFER_ROOT_ACCESS_KEY and COFFER_ROOT_SECRET_KEY, set them \
         here, \
         too"
    ))
}

/// A session token that is still set would make every signature invalid, and a profile would
/// override these variables, so both are unset. Old SDKs read the region only from
/// `AWS_DEFAULT_REGION`.
fn export_lines(root: &Credentials, endpoints: &Endpoints) -> String {
    let Endpoints { s3, management, region, .. } = endpoints;
    let mut lines = String::new();
    for (name, value) in [
        ("AWS_ACCESS_KEY_ID", root.access_key.as_str()),
        ("AWS_SECRET_ACCESS_KEY", root.secret.expose()),
        ("AWS_ENDPOINT_URL", s3),
        ("AWS_REGION", region),
        ("AWS_DEFAULT_REGION", region),
        (ENDPOINT_VARIABLE, management),
    ] {
        lines.push_str("export ");
        lines.push_str(name);
        lines.push('=');
        lines.push_str(&quoted(value));
        lines.push('\n');
    }
    lines.extend(["unset AWS_SESSION_TOKEN ", PROFILE_VARIABLE, "\n"]);
    lines
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use coffer_access::Secret;

    use super::*;

    #[test]
    fn exports_are_what_sdks_read() {
        let root = Credentials { access_key: "AK".to_owned(), secret: Secret::new("s'e$c") };
        let endpoints = Endpoints {
            s3: "http://127.0.0.1:9000".to_owned(),
            management: "http://127.0.0.1:9001".to_owned(),
            region: "eu-1".to_owned(),
            local: "http://127.0.0.1:9001".to_owned(),
        };
        let lines = export_lines(&root, &endpoints);
        let script = format!(
            "AWS_SESSION_TOKEN=old; {lines} printf '%s|' \"$COFFER_ENDPOINT\" \
             \"$AWS_ACCESS_KEY_ID\" \
             \"$AWS_SECRET_ACCESS_KEY\" \"$AWS_ENDPOINT_URL\" \"$AWS_REGION\" \
             \"$AWS_DEFAULT_REGION\" \"$AWS_SESSION_TOKEN\""
        );
        let output = Command::new("sh").args(["-c", &script]).output().expect("a shell");
        let text = String::from_utf8_lossy(&output.stdout);
        assert_eq!(text, "http://127.0.0.1:9001|AK|s'e$c|http://127.0.0.1:9000|eu-1|eu-1||");
    }
}
