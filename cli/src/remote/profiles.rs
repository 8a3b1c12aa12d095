//! Saved connections, in the user's configuration directory.

use std::path::PathBuf;

use coffer_cli_common::failure::Failure;
use coffer_mgmt_api::Hidden;
use coffer_sigv4::credentials::Credentials;
use coffer_sigv4::secret::Secret;
use serde::{Deserialize, Serialize};

use crate::user_config;

pub(super) const PROFILES_FILE: &str = "profiles.toml";
/// A file of its own, because every entry of the other one is a profile.
const DEFAULTS_FILE: &str = "defaults.toml";
const PROFILE_KEY: &str = "profile";

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Profile {
    pub(super) endpoint: String,
    pub(super) access_key: String,
    pub(super) secret_key: Hidden,
    pub(super) ca: Option<PathBuf>,
}

impl Profile {
    pub(super) fn named(name: &str) -> Result<Self, Failure> {
        user_config::load(PROFILES_FILE)?.remove(name).ok_or_else(|| not_found(name))
    }

    pub(super) fn key(self) -> Credentials {
        Credentials { access_key: self.access_key, secret: Secret::new(self.secret_key.expose()) }
    }
}

/// The profile that `coffer profile use` has chosen.
pub(super) fn default_name() -> Result<Option<String>, Failure> {
    // Every command asks, also those of a service account that may not enter its home directory.
    if !user_config::path(DEFAULTS_FILE).is_ok_and(|file| file.exists()) {
        return Ok(None);
    }
    Ok(user_config::load(DEFAULTS_FILE)?.remove(PROFILE_KEY))
}

pub(super) fn set_default(name: Option<&str>) -> Result<(), Failure> {
    user_config::update::<String, _>(DEFAULTS_FILE, |defaults| {
        defaults.remove(PROFILE_KEY);
        defaults.extend(name.map(|name| (PROFILE_KEY.to_owned(), name.to_owned())));
        Ok(())
    })
}

pub(super) fn not_found(name: &str) -> Failure {
    Failure::usage(format!("there is no profile \"{name}\": see `coffer profile list`"))
}
