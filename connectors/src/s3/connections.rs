//! The connections of a client: guarded ones for a stored target, or those that the environment of
//! the process describes.

use std::time::Duration;

use super::S3Error;
use crate::endpoint::Endpoint;
use crate::guarded::Outbound;
use crate::http::{self, HttpError};
use crate::tls::Trust;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// Connection pools. Cheap to clone.
#[derive(Clone, Debug)]
pub enum Connections {
    /// With the machine's certificates.
    System {
        /// For loopback addresses.
        direct: reqwest::Client,
        /// Obeys `HTTPS_PROXY`, `HTTP_PROXY`, `ALL_PROXY` and `NO_PROXY`.
        proxied: reqwest::Client,
    },
    /// With a target's own CA and proxy, and the address guard.
    Guarded(Outbound),
}

impl Connections {
    /// Loads the machine's certificates, which only an endpoint with TLS requires.
    pub fn system(endpoint: &Endpoint) -> Result<Self, S3Error> {
        let trust = match Trust::system() {
            Err(error) if endpoint.tls => return Err(error.into()),
            trust => trust.unwrap_or_else(|_| Trust::nobody()),
        };
        let builder = |trust| http::builder(trust).connect_timeout(CONNECT_TIMEOUT);
        let failed = |error| S3Error::Http { url: "S3".to_owned(), error: HttpError::from(error) };
        Ok(Self::System {
            direct: builder(trust.clone()).no_proxy().build().map_err(failed)?,
            proxied: builder(trust).build().map_err(failed)?,
        })
    }

    pub(super) async fn send(
        &self,
        to: &Endpoint,
        request: reqwest::Request,
    ) -> Result<reqwest::Response, S3Error> {
        let client = match self {
            Self::System { direct, .. } if to.is_loopback() => direct,
            Self::System { proxied, .. } => proxied,
            Self::Guarded(outbound) => {
                return outbound
                    .send(request)
                    .await
                    .map_err(|error| S3Error::Guarded { url: to.url(), error });
            }
        };
        client
            .execute(request)
            .await
            .map_err(|error| S3Error::Http { url: to.url(), error: error.into() })
    }
}
