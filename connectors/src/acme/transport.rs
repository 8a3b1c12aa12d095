//! The HTTP client of the ACME library: only HTTPS, with bounded time and response size.

use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use futures::{FutureExt, TryFutureExt};
use http_body_util::BodyExt;
use hyper::Request;
use instant_acme::{BodyWrapper, BytesResponse, Error};

use crate::http::{self, HttpError, IDLE_TIMEOUT, Response};
use crate::tls::Trust;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// The largest response is a chain: about 30 KiB with 100 names of the greatest length.
const RESPONSE_MAX: usize = 64 << 10;

#[derive(Clone)]
pub(super) struct Transport(reqwest::Client);

impl Transport {
    pub(super) fn new(trust: Trust) -> Result<Self, HttpError> {
        let builder = http::builder(trust).no_proxy().https_only(true);
        Ok(Self(builder.timeout(REQUEST_TIMEOUT).pool_idle_timeout(IDLE_TIMEOUT).build()?))
    }

    async fn send(self, request: Request<BodyWrapper<Bytes>>) -> Result<BytesResponse, HttpError> {
        let (head, body) = request.into_parts();
        let Ok(body) = body.collect().await;
        let request = self.0.request(head.method, head.uri.to_string()).headers(head.headers);
        let response = Response(request.body(body.to_bytes()).send().await?);
        let (mut parts, ()) = hyper::Response::new(()).into_parts();
        parts.status = response.status();
        parts.headers = response.headers().clone();
        Ok(BytesResponse { parts, body: Box::new(response.bytes(RESPONSE_MAX).await?) })
    }
}

impl instant_acme::HttpClient for Transport {
    fn request(
        &self,
        request: Request<BodyWrapper<Bytes>>,
    ) -> BoxFuture<'static, Result<BytesResponse, Error>> {
        self.clone().send(request).map_err(|error| Error::Other(error.into())).boxed()
    }
}
