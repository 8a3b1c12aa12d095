//! The servers that `proxy.fetch` may call.

use std::time::Duration;

/// An entry of `upstreams`.
#[derive(Debug)]
pub struct Upstream {
    /// Its key in `upstreams`.
    pub name: String,
    /// What it is.
    pub description: String,
    /// An `http` or `https` URL without credentials, query, fragment or trailing `/`.
    pub base_url: String,
    /// How requests are authenticated.
    pub auth: UpstreamAuth,
    /// How long connecting may take.
    pub connect_timeout: Duration,
    /// How long the upstream may stay silent.
    pub read_timeout: Duration,
    /// How failed requests are repeated.
    pub retry: Retry,
    /// `None` if absent or disabled.
    pub health_check: Option<HealthCheck>,
}

/// How requests to an upstream are authenticated.
#[derive(Debug, PartialEq, Eq)]
pub enum UpstreamAuth {
    /// Not at all.
    None,
    /// With `Authorization: Basic`.
    Basic {
        /// The user name, which has no colon.
        username: String,
        /// Where the password is.
        password: SecretSource,
    },
    /// With `Authorization: Bearer`.
    BearerToken {
        /// Where the token is.
        token: SecretSource,
    },
    /// With a header of the upstream's choice.
    ApiKey {
        /// A valid header name.
        header: String,
        /// Where the key is.
        key: SecretSource,
    },
}

impl UpstreamAuth {
    /// The value of `auth.mode`.
    pub const fn mode(&self) -> &'static str {
        match self {
            Self::None => "none",
            Self::Basic { .. } => "basic",
            Self::BearerToken { .. } => "bearer_token",
            Self::ApiKey { .. } => "api_key",
        }
    }

    /// The secret that it sends.
    pub const fn secret(&self) -> Option<&SecretSource> {
        match self {
            Self::None => None,
            Self::Basic { password: secret, .. }
            | Self::BearerToken { token: secret }
            | Self::ApiKey { key: secret, .. } => Some(secret),
        }
    }
}

/// Where a secret is kept. A schema is readable by every reader, so it never holds the value.
#[derive(Debug, PartialEq, Eq)]
pub enum SecretSource {
    /// Among the repository's sealed secrets: `token_secret`, `password_secret` or `key_secret`.
    /// The default is the secret that has the upstream's name.
    Sealed(String),
    /// In a variable of the server's environment: `token_env`, `password_env` or `key_env`.
    Environment(String),
}

/// How failed requests to an upstream are repeated.
#[derive(Clone, Copy, Debug)]
pub struct Retry {
    /// The number of attempts, the first included.
    pub max_attempts: u32,
    /// The pause before the second attempt.
    pub backoff: Duration,
    /// Whether the pause doubles with each attempt.
    pub exponential: bool,
}

/// A periodic request that shows whether an upstream is up.
#[derive(Debug)]
pub struct HealthCheck {
    /// The path below `base_url`, beginning with `/`.
    pub endpoint: String,
    /// The time between two checks.
    pub interval: Duration,
}
