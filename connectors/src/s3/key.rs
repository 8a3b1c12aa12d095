//! Access keys, and the function that signs requests with them.

use std::borrow::Cow;
use std::io;
use std::sync::Arc;

use zeroize::Zeroizing;

use super::S3Error;

/// An access key.
#[derive(Clone)]
pub struct S3Key {
    /// Its id.
    pub id: String,
    /// Its secret.
    pub secret: Zeroizing<String>,
    /// The session token of a temporary key.
    pub token: Option<Zeroizing<String>>,
}

/// Where the access key comes from.
pub enum KeySource {
    /// It never changes.
    Fixed(S3Key),
    /// This is called for each request, so that the key can rotate.
    Reloaded(Box<dyn Fn() -> io::Result<S3Key> + Send + Sync>),
}

impl KeySource {
    pub(super) fn current(&self) -> Result<Cow<'_, S3Key>, S3Error> {
        let key = match self {
            Self::Fixed(key) => Cow::Borrowed(key),
            Self::Reloaded(load) => Cow::Owned(load().map_err(S3Error::NoKey)?),
        };
        if key.id.is_empty() { Err(S3Error::InvalidKey) } else { Ok(key) }
    }
}

/// A request to be signed.
pub struct Signable<'a> {
    /// Its method.
    pub method: &'a str,
    /// Its path and query.
    pub target: &'a str,
    /// Its host.
    pub host: &'a str,
    /// Its further headers, including the session token.
    pub headers: &'a [(&'a str, &'a str)],
    /// The region.
    pub region: &'a str,
    /// The key to sign with.
    pub key: &'a S3Key,
    /// The value of `x-amz-content-sha256`.
    pub body: &'a str,
}

/// Returns the headers that sign a request; `None` if it cannot be signed.
pub type Sign = Arc<dyn Fn(Signable<'_>) -> Option<[(&'static str, String); 3]> + Send + Sync>;
