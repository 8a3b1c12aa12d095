//! Web identities: jobs that prove who they are with a token of an OIDC issuer.

use std::collections::BTreeMap;
use std::fmt::Debug;

use coffer_types::Timestamp;
use futures::future::BoxFuture;

/// The issuers that the operator has configured. The server implements it.
pub trait WebIssuers: Debug + Send + Sync + 'static {
    /// Their names in policies: each URL without its scheme and a final slash.
    fn names(&self) -> &[String];

    /// The audiences that tokens may have.
    fn audiences(&self) -> &[String];

    /// Checks the algorithm, signature, issuer, audience and times of a token, in bounded time.
    fn verify<'a>(
        &'a self,
        token: &'a str,
        now: Timestamp,
    ) -> BoxFuture<'a, Result<WebIdentity, WebTokenError>>;
}

/// The contents of a verified token.
#[derive(Debug)]
pub struct WebIdentity {
    /// One of [`WebIssuers::names`].
    pub issuer: String,
    /// The claim `sub`.
    pub subject: String,
    /// The audience that was accepted.
    pub audience: String,
    /// All claims, by name.
    pub claims: BTreeMap<String, Vec<String>>,
}

/// Why a token is not accepted.
#[derive(Debug, thiserror::Error)]
pub enum WebTokenError {
    /// It did not pass verification.
    #[error("{0}")]
    Invalid(String),
    /// It is valid otherwise.
    #[error("the token has expired: request a new one")]
    Expired,
    /// It could not be verified.
    #[error("cannot fetch the keys of the token's issuer: {0}")]
    IssuerUnavailable(String),
}

impl WebIdentity {
    /// The values of the condition key `ISSUER:CLAIM`.
    pub(crate) fn values(&self, key: &str) -> Option<Vec<&str>> {
        let name = key.strip_prefix(&self.issuer)?.strip_prefix(':')?;
        // Like other condition keys, so that a Deny applies in any spelling.
        let in_any_case = || self.claims.iter().find(|(claim, _)| claim.eq_ignore_ascii_case(name));
        let (_, values) = self.claims.get_key_value(name).or_else(in_any_case)?;
        Some(values.iter().map(String::as_str).collect())
    }
}
