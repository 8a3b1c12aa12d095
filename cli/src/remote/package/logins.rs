//! The user's logins to Zig repositories.

use std::collections::BTreeMap;

use coffer_mgmt_api::Hidden;
use coffer_server::failure::Failure;
use serde::{Deserialize, Serialize};

use super::api::RepositoryUrl;
use crate::user_config;

pub(super) const LOGINS_FILE: &str = "logins.toml";

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Login {
    pub(super) token: Hidden,
    /// Whether the login created the token. A token that the user supplied may be in use
    /// elsewhere, so logging out does not revoke it.
    #[serde(default)]
    pub(super) issued: bool,
}

/// Logins by repository URL.
#[derive(Default)]
pub(super) struct Logins(BTreeMap<String, Login>);

impl Logins {
    pub(super) fn load() -> Result<Self, Failure> {
        user_config::load(LOGINS_FILE).map(Self)
    }

    pub(super) fn get(&self, url: &RepositoryUrl) -> Option<&Login> {
        self.0.get(&url.to_string())
    }

    /// The given URL, or else the only one. A guess could publish private code to the wrong place.
    pub(super) fn choose(&self, given: Option<&str>) -> Result<RepositoryUrl, Failure> {
        let urls: Vec<_> = self.0.keys().map(String::as_str).collect();
        match (given, &urls[..]) {
            (Some(url), _) | (None, &[url]) => RepositoryUrl::parse(url),
            (None, []) => Err(Failure::usage("not logged in: run `coffer package login URL`")),
            (None, _) => Err(Failure::usage(format!(
                "logged in to several repositories: name one of {}",
                urls.join(", ")
            ))),
        }
    }

    /// Stores or removes a login, and returns the one that it replaces.
    pub(super) fn store(
        url: &RepositoryUrl,
        login: Option<Login>,
    ) -> Result<Option<Login>, Failure> {
        user_config::update(LOGINS_FILE, |logins| {
            let previous = logins.remove(&url.to_string());
            logins.extend(login.map(|login| (url.to_string(), login)));
            Ok(previous)
        })
    }
}
