//! The `COFFER_*` variables of the environment.

use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStringExt;

use coffer_access::Secret;
use coffer_types::nearest;
use zeroize::Zeroizing;

use super::layers::{Layers, Origin};
use super::minio;
use super::table::{
    OTHER_VARIABLES, PROVISION_KEYS_VARIABLE, PROXY_SECRET_VARIABLE, REMOTE_VARIABLES,
    ROOT_ACCESS_VARIABLE, ROOT_SECRET_VARIABLE, SETTINGS, STORE_KEY_VARIABLE, Setting,
};

const PREFIX: &str = "COFFER_";
/// The setup instructions of Maven repositories tell users to export these.
const MAVEN_VARIABLES: [&str; 2] = ["COFFER_MAVEN_USER", "COFFER_MAVEN_PASSWORD"];

/// Secrets from environment variables. They are kept out of [`Layers`], which is printed.
#[derive(Default)]
pub(crate) struct SecretVariables {
    /// 64 hexadecimal digits.
    pub(crate) store_key: Option<Zeroizing<String>>,
    /// The root account's access key id.
    pub(crate) root_access: Option<String>,
    /// The root account's secret access key.
    pub(crate) root_secret: Option<Secret>,
    /// The access keys of provisioned users.
    pub(crate) provision_keys: Option<Secret>,
    /// What trusted proxies send with each request.
    pub(crate) proxy_secret: Option<Secret>,
}

/// A value without the line ending that an environment file with CRLF, or a secret that was made
/// with `echo`, leaves on it.
pub(super) fn without_line_end(value: OsString) -> OsString {
    let mut bytes = value.into_vec();
    while bytes.pop_if(|byte| matches!(byte, b'\r' | b'\n')).is_some() {}
    OsString::from_vec(bytes)
}

/// Takes the variables that begin with `COFFER_`, and warns of MinIO's. Those that an orchestrator makes
/// for services are ignored, and so are those of the commands that talk to a running server.
pub(crate) fn read(
    variables: impl IntoIterator<Item = (OsString, OsString)>,
    layers: &mut Layers,
) -> SecretVariables {
    let mut secrets = SecretVariables::default();
    for (name, value) in variables {
        let Some(name) = name.to_str().filter(|name| !is_service_link(name, &value)) else {
            continue;
        };
        if let Some(warning) = minio::warning(name) {
            layers.warning(Origin::Variable(name.to_owned()), warning);
        }
        if !name.starts_with(PREFIX) || is_for_clients(name) {
            continue;
        }
        let origin = Origin::Variable(name.to_owned());
        let setting = SETTINGS.iter().find(|setting| setting.variable() == name);
        if setting.is_none() && !OTHER_VARIABLES.contains(&name) {
            report_unknown(name, layers);
            continue;
        }
        match (setting, value.into_string()) {
            (Some(setting), Ok(value)) => layers.set(setting, texts(setting, &value), origin),
            (None, Ok(value)) => take_secret(&mut secrets, name, value),
            (_, Err(_)) => layers.problem(origin, "the value is not UTF-8"),
        }
    }
    secrets
}

/// A warning for each `COFFER_` variable that neither a command nor the server reads. It is for
/// commands that do not load the settings, where a mistyped name could select the wrong server.
pub fn unknown_variables(variables: &[(OsString, OsString)]) -> Vec<String> {
    let warning = |(name, value): &(OsString, OsString)| {
        let name = name.to_string_lossy();
        let is_known = is_for_clients(&name)
            || OTHER_VARIABLES.contains(&&*name)
            || is_service_link(&name, value);
        if !name.starts_with(PREFIX) || is_known || SETTINGS.iter().any(|it| it.variable() == name)
        {
            return None;
        }
        let intended = near_client_variable(&name).or_else(|| near_miss(&name));
        let hint = intended.map(|it| format!("; did you mean {it}?")).unwrap_or_default();
        Some(format!("the variable {name} is unknown, and is ignored{hint}"))
    };
    variables.iter().filter_map(warning).collect()
}

fn is_for_clients(name: &str) -> bool {
    REMOTE_VARIABLES.contains(&name) || MAVEN_VARIABLES.contains(&name)
}

fn near_client_variable(name: &str) -> Option<String> {
    let stems = REMOTE_VARIABLES.iter().filter_map(|variable| variable.strip_prefix(PREFIX));
    let stem = name.strip_prefix(PREFIX)?;
    // As in COFFER_DEFAULT_PROFILE and COFFER_SECRET_ACCESS_KEY, which follow the names of AWS.
    let has_words =
        |known: &&str| known.split('_').all(|word| stem.split('_').any(|it| it == word));
    let found = nearest(stem, stems.clone()).or_else(|| stems.rev().find(has_words));
    found.map(|stem| format!("{PREFIX}{stem}"))
}

/// A list is separated by commas.
fn texts(setting: &Setting, value: &str) -> Vec<String> {
    if setting.list {
        value.split(',').map(str::trim).filter(|t| !t.is_empty()).map(str::to_owned).collect()
    } else {
        vec![value.to_owned()]
    }
}

fn take_secret(secrets: &mut SecretVariables, name: &str, value: String) {
    let given = Some(value).filter(|value| !value.is_empty());
    match name {
        STORE_KEY_VARIABLE => secrets.store_key = given.map(Zeroizing::new),
        ROOT_ACCESS_VARIABLE => secrets.root_access = given,
        ROOT_SECRET_VARIABLE => secrets.root_secret = given.map(Secret::new),
        PROVISION_KEYS_VARIABLE => secrets.provision_keys = given.map(Secret::new),
        PROXY_SECRET_VARIABLE => secrets.proxy_secret = given.map(Secret::new),
        _ => {}
    }
}

/// A near miss of a setting is an error, because the server would run without something that was
/// meant to apply. Any other name may belong to a script or to a newer version.
fn report_unknown(name: &str, layers: &mut Layers) {
    let origin = Origin::Variable(name.to_owned());
    if name == "COFFER_PORT" {
        layers.warning(origin, "ignored; set the port with COFFER_S3_LISTEN, as in 0.0.0.0:9000");
    } else if let Some(intended) = near_miss(name) {
        layers.problem(origin, format!("no such setting; did you mean {intended}?"));
    } else if let Some(intended) = near_client_variable(name) {
        layers.warning(origin, format!("ignored: no such setting; did you mean {intended}?"));
    } else {
        layers.warning(origin, "ignored: no such setting; docs/reference/settings.md lists all");
    }
}

/// The variable that was probably meant.
fn near_miss(name: &str) -> Option<String> {
    // The common prefix would make all short names look alike.
    let stem = name.strip_prefix(PREFIX)?;
    let flag = format!("--{}", stem.to_ascii_lowercase().replace('_', "-"));
    if let Some(setting) = SETTINGS.iter().find(|setting| setting.flag == Some(&flag)) {
        return Some(setting.variable());
    }
    let variables: Vec<String> = SETTINGS.iter().map(Setting::variable).collect();
    let variables = variables.iter().map(String::as_str).chain(OTHER_VARIABLES.iter().copied());
    let stems = variables.filter_map(|variable| variable.strip_prefix(PREFIX));
    let bare = stem.strip_suffix("_FILE").or_else(|| stem.strip_suffix("_PATH"));
    let found = stems.clone().find(|known| Some(*known) == bare).or_else(|| nearest(stem, stems));
    found.map(|stem| format!("{PREFIX}{stem}"))
}

/// `COFFER_SERVICE_HOST`, `COFFER_S3_PORT=tcp://10.0.0.1:9000`, `COFFER_PORT_9000_TCP_ADDR` and the
/// like. `COFFER_PORT=9000` is none: its author expects an effect, and gets a warning.
fn is_service_link(name: &str, value: &OsStr) -> bool {
    let parts = ["_SERVICE_HOST", "_SERVICE_PORT", "_TCP_", "_UDP_", "_SCTP_"];
    let is_link = |scheme: &&str| value.as_encoded_bytes().starts_with(scheme.as_bytes());
    ["COFFER_SERVICE_", "COFFER_PORT_"].iter().any(|prefix| name.starts_with(prefix))
        || parts.iter().any(|part| name.contains(part))
        || (name.contains("_PORT") && ["tcp://", "udp://", "sctp://"].iter().any(is_link))
}
