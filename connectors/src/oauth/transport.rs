//! HTTP requests to a provider, bounded in time and size. Redirects are not followed.

use std::time::Duration;

use hyper::header::{ACCEPT, CONTENT_TYPE};
use hyper::{Response, StatusCode};
use reqwest::{RequestBuilder, Url};
use serde::de::DeserializeOwned;

use super::OAuthError;
use crate::endpoint::Endpoint;
use crate::http::{self, HttpError, IDLE_TIMEOUT};
use crate::tls::Trust;

/// For a whole request, from the connection to the last byte.
const TIMEOUT: Duration = Duration::from_secs(5);
const RESPONSE_MAX: usize = 1 << 20;
const JSON: &str = "application/json";
/// Kubernetes serves its keys only under the second type (RFC 7517, section 8.5).
const ACCEPTED_TYPES: &str = "application/json, application/jwk-set+json";

/// Sends requests to the endpoints of one provider.
#[derive(Clone)]
pub struct Transport {
    pub(super) client: reqwest::Client,
    /// Only a provider that itself has a plain loopback URL may name others.
    allows_plain_loopback: bool,
}

/// Whether a URL can name a provider: `https`, or `http` on loopback, and at most a path.
pub fn is_provider_url(text: &str) -> bool {
    let has_extras = text.contains(|c: char| !c.is_ascii_graphic() || "?#@\\".contains(c));
    let has_scheme = text.starts_with("https://") || text.starts_with("http://");
    has_scheme && !has_extras && origin(text).is_some_and(|url| url.tls || url.is_loopback())
}

fn origin(url: &str) -> Option<Endpoint> {
    Endpoint::read(&Url::parse(url).ok()?.origin().ascii_serialization())
}

impl Transport {
    /// Proxy variables apply, unless the provider is on loopback. Without `trust`, TLS fails.
    pub fn new(provider_url: &str, trust: Option<Trust>) -> Result<Self, OAuthError> {
        let origin = origin(provider_url).ok_or(OAuthError::InsecureUrl)?;
        let builder = http::builder(trust.unwrap_or_else(Trust::nobody));
        let builder = if origin.is_loopback() { builder.no_proxy() } else { builder };
        let client = builder.pool_idle_timeout(IDLE_TIMEOUT).build().map_err(HttpError::from)?;
        Ok(Self { client, allows_plain_loopback: !origin.tls })
    }

    /// Reads a JSON document. `what` names it in errors.
    pub async fn get<T: DeserializeOwned>(
        &self,
        url: &str,
        bearer: Option<&str>,
        what: &'static str,
    ) -> Result<T, OAuthError> {
        let mut request = self.client.get(self.check(url)?).header(ACCEPT, ACCEPTED_TYPES);
        if let Some(token) = bearer {
            request = request.bearer_auth(token);
        }
        let response = send(request, TIMEOUT).await?;
        if bearer.is_some() && reports_suspension(&response) {
            return Err(OAuthError::GrantRejected);
        }
        if response.status() != StatusCode::OK {
            return Err(OAuthError::Status(response.status().as_u16()));
        }
        serde_json::from_slice(response.body()).map_err(|_| OAuthError::Malformed(what))
    }

    pub(super) fn check(&self, url: &str) -> Result<Url, OAuthError> {
        let is_safe = origin(url)
            .is_some_and(|url| url.tls || (self.allows_plain_loopback && url.is_loopback()));
        Url::parse(url).ok().filter(|_| is_safe).ok_or(OAuthError::InsecureUrl)
    }
}

/// GitHub uses 403 for a suspended user and for its rate limit, so only the message tells them apart.
fn reports_suspension(response: &Response<Vec<u8>>) -> bool {
    response.status() == StatusCode::FORBIDDEN
        && String::from_utf8_lossy(response.body()).contains("Your account was suspended")
}

/// The response is taken for JSON, whatever type it has.
pub(super) async fn send(
    request: RequestBuilder,
    timeout: Duration,
) -> Result<Response<Vec<u8>>, OAuthError> {
    let exchange = async {
        let response = http::Response(request.send().await.map_err(HttpError::from)?);
        let head = Response::builder().status(response.status()).header(CONTENT_TYPE, JSON);
        let body = response.bytes(RESPONSE_MAX).await?;
        let body = body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&body);
        Ok(head.body(body.to_vec()).expect("the status and the header are valid"))
    };
    tokio::time::timeout(timeout, exchange).await.unwrap_or(Err(OAuthError::Timeout))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn providers_need_tls_except_on_loopback() {
        for url in ["https://id.example/realms/a/", "http://127.0.0.1:1", "http://[::1]/a"] {
            assert!(is_provider_url(url), "{url}");
        }
        for url in ["http://id.example", "id.example", "https://a@id.example", "https://a/?b", ""] {
            assert!(!is_provider_url(url), "{url}");
        }
    }

    #[test]
    fn a_provider_with_tls_cannot_name_a_plain_url() {
        let transport = Transport::new("https://id.example", None).unwrap();
        assert!(transport.check("https://keys.example/jwks?tenant=1").is_ok());
        for url in ["http://127.0.0.1/keys", "http://id.example/keys", "javascript:1"] {
            assert_eq!(transport.check(url), Err(OAuthError::InsecureUrl), "{url}");
        }
    }
}
