//! Saved connections, in the user's configuration directory.

use std::path::PathBuf;

use coffer_access::{Credentials, Secret};
use coffer_mgmt_api::Hidden;
use coffer_server::failure::Failure;
use serde::{Deserialize, Serialize};

use crate::user_config;

pub(super) const PROFILES_FILE: &str = "profiles.toml";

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

pub(super) fn not_found(name: &str) -> Failure {
    Failure::usage(format!("there is no profile \"{name}\": see `coffer profile list`"))
}
