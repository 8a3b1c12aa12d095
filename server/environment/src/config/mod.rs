//! Settings: defaults, then `coffer.toml`, then `COFFER_*` variables, then flags; later ones win.
//!
//! ```text
//! table ──► file, env, flags ──► layers (texts with their origin) ──► validate ──► Settings
//! ```
//! Nothing is guessed: an unknown key, a text that is not understood, and values that contradict
//! each other are all reported at once, each with the place it was written.

mod acme;
mod backup;
mod buckets;
mod cluster;
mod env;
mod error;
mod file;
mod key_service;
mod layers;
mod mail;
mod minio;
mod oauth;
mod paired;
mod provision;
mod service_url;
mod settings;
mod shown;
mod sso;
mod table;
mod traces;
mod validate;
mod value;

#[cfg(test)]
mod tests;

use std::ffi::OsString;
use std::path::{Path, PathBuf};

pub use acme::AcmeSettings;
pub use backup::BackupSettings;
pub use cluster::{ClusterSettings, node_address};
pub use coffer_cli_common::access_key::parse_root_key;
pub use coffer_cli_common::location::Location;
pub use coffer_cli_common::variables::DEFAULT_DRIVE;
pub use env::unknown_variables;
pub use error::ValueError;
pub use key_service::KeyServiceSettings;
pub(crate) use layers::{Origin, Problem};
pub use mail::{MailLogin, MailSettings};
pub use oauth::{ClientSettings, OAuthSettings, OidcSettings, WebIdentitySettings};
pub use paired::PairedTexts;
pub use service_url::ServiceUrl;
pub use settings::{BodyLimits, ListenerLimits, LogFormat, PackageSettings};
pub use settings::{Settings, TlsFiles};
pub use sso::LdapSettings;
pub use table::{
    ACCESS_VARIABLE, CA_VARIABLE, ENDPOINT_VARIABLE, PROFILE_VARIABLE, ROOT_ACCESS_VARIABLE,
    ROOT_SECRET_VARIABLE, SECRET_VARIABLE, SETTINGS, Setting,
};
pub use table::{BOOTSTRAP_ACCOUNT, BOOTSTRAP_KEYS, OTHER_VARIABLES, REMOTE_VARIABLES};
pub use traces::TraceSettings;
pub use value::{is_host_name, url};
pub use value::{key_of_file, rate, size};

use layers::Layers;
use table::CONFIG_VARIABLE;

use coffer_cli_common::text_file::read_text;

/// The file that is read if none is named.
const DEFAULT_FILE: &str = "coffer.toml";

/// What the command line sets, by key of the table.
#[derive(Debug, Default)]
pub struct Flags {
    /// `--config`.
    pub config: Option<PathBuf>,
    /// Values by key.
    pub values: Vec<(&'static str, Vec<String>)>,
}

impl Flags {
    /// For commands that do not need the root key, and may run as a user who cannot read its file.
    /// The same goes for the file of provisioned keys.
    #[must_use]
    pub fn without_root_key(mut self) -> Self {
        self.values.push(("root_key_file", vec![String::new()]));
        self.values.push((provision::KEYS_FILE, vec![String::new()]));
        self
    }
}

/// Settings, and where they were read.
pub struct Loaded {
    /// The settings.
    pub settings: Settings,
    /// The file that was read.
    pub file: Option<PathBuf>,
    /// What is allowed, but unwise.
    pub warnings: Vec<Problem>,
}

/// Reads all layers. All problems are returned together, not only the first one.
pub fn load(
    flags: &Flags,
    variables: impl IntoIterator<Item = (OsString, OsString)>,
) -> Result<Loaded, Vec<Problem>> {
    load_with(flags, variables, None)
}

/// As [`load`], for a server whose only drive is the temporary directory `drive`.
pub fn load_ephemeral(
    flags: &Flags,
    variables: impl IntoIterator<Item = (OsString, OsString)>,
    drive: &Path,
) -> Result<Loaded, Vec<Problem>> {
    load_with(flags, variables, Some(drive))
}

fn load_with(
    flags: &Flags,
    variables: impl IntoIterator<Item = (OsString, OsString)>,
    ephemeral_drive: Option<&Path>,
) -> Result<Loaded, Vec<Problem>> {
    let variables: Vec<_> =
        variables.into_iter().map(|(name, value)| (name, env::without_line_end(value))).collect();
    let mut layers = Layers::default();
    let file = config_file(flags, &variables);
    let mut accounts = Vec::new();
    if let Some((path, origin)) = &file {
        match read_text(path) {
            Ok(text) => accounts = file::read(path, &text, &mut layers),
            Err(error) => layers.problem(origin.clone(), error.describe(path)),
        }
    }
    let secrets = env::read(variables, &mut layers);
    for (key, texts) in &flags.values {
        let setting = Setting::by_key(key).expect("flags carry keys of the table");
        layers.set(setting, texts.clone(), setting.flag.map_or(Origin::Default, Origin::Flag));
    }
    if let Some(drive) = ephemeral_drive {
        override_for_ephemeral(&mut layers, drive);
    }
    let file = file.map(|(path, _)| path);
    let (settings, warnings) = validate::settings(layers, &secrets, accounts, file.as_deref())?;
    Ok(Loaded { settings, file, warnings })
}

/// Overrides the settings that belong to a persistent store. A configured backup target is one of
/// them: backups of the empty store would push the real ones out of its retention.
fn override_for_ephemeral(layers: &mut Layers, drive: &Path) {
    let origin = Origin::Flag("--ephemeral");
    let Some(drive) = drive.to_str() else {
        return layers.problem(origin, "the temporary directory (TMPDIR) is not valid UTF-8");
    };
    for key in [
        "drives",
        "create_store",
        "store_marker",
        "parity",
        "backup.target",
        "backup.schedule",
        "cluster.peers",
        "key_service.store_key",
    ] {
        let is_set = layers.written(key).is_some();
        if is_set {
            layers.warning(layers.origin(key), format!("{key} is ignored with --ephemeral"));
        }
        let setting = Setting::by_key(key).expect("a key of the table");
        if key == "drives" {
            layers.set(setting, vec![drive.to_owned()], origin.clone());
        } else if is_set {
            layers.set(setting, vec![String::new()], origin.clone());
        }
    }
}

/// The file to read: the one that the flag or the variable names, which must exist, or
/// `coffer.toml` in the working directory if there is one.
fn config_file(flags: &Flags, variables: &[(OsString, OsString)]) -> Option<(PathBuf, Origin)> {
    if let Some(path) = &flags.config {
        return Some((path.clone(), Origin::Flag("--config")));
    }
    let named = variables.iter().find(|(name, value)| name == CONFIG_VARIABLE && !value.is_empty());
    if let Some((name, value)) = named {
        let origin = Origin::Variable(name.to_string_lossy().into_owned());
        return Some((PathBuf::from(value), origin));
    }
    let path = Path::new(DEFAULT_FILE);
    path.exists().then(|| (path.to_owned(), Origin::File(path.to_owned(), 0)))
}

/// Problems as a command prints them, below each other.
pub fn lines(problems: &[Problem]) -> String {
    let lines: Vec<String> = problems.iter().map(ToString::to_string).collect();
    lines.join("\n        ")
}
