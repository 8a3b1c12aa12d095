//! The website endpoint: `GET` and `HEAD` on `BUCKET.<website domain>`.
//!
//! The first of these that applies decides the response: the redirect of all requests; a routing
//! rule without a status; the object or index document; the redirect to a folder; a routing rule
//! for the error's status; the error document; an HTML error page. The query selects nothing.

pub(crate) mod document;
mod page;
mod reader;
mod redirect;

use std::sync::Arc;

use coffer_access::website::Website;
use coffer_storage_engine::bucket::BucketRef;
use hyper::header::{ACCEPT_RANGES, ALLOW, ETAG, HOST, HeaderValue, LAST_MODIFIED, LOCATION};
use hyper::http::request::Parts;
use hyper::{Method, Response, StatusCode};
use percent_encoding::percent_decode_str;
use s3s::Body;

use self::reader::Reader;
use self::redirect::{Redirect, RequestUrl};
use crate::answer::About;
use crate::asked::Api;
use crate::error::{Code, Failure};
use crate::request::RequestState;

/// The name of a website request in logs and metrics.
pub(crate) fn operation_name(method: &Method) -> &'static str {
    if method == Method::HEAD { "WebsiteHeadObject" } else { "WebsiteGetObject" }
}

/// A request to a website.
pub(crate) struct SiteRequest<'a> {
    pub(crate) api: &'a Api,
    pub(crate) about: &'a About<'a>,
    pub(crate) state: &'a Arc<RequestState>,
    pub(crate) head: &'a Parts,
    /// The bucket that the host names. It need not exist.
    pub(crate) bucket: &'a str,
}

impl SiteRequest<'_> {
    /// The response, which is HTML if the request fails.
    pub(crate) async fn respond(&self) -> Response<Body> {
        self.serve().await.unwrap_or_else(|failure| {
            failure.log(self.state);
            page::error(self.about, failure, None)
        })
    }

    async fn serve(&self) -> Result<Response<Body>, Failure> {
        let Self { api, state, head, .. } = *self;
        if !matches!(head.method, Method::GET | Method::HEAD) {
            return Err(Failure::of(Code::MethodNotAllowed)
                .element("Method", head.method.as_str())
                .header(ALLOW, HeaderValue::from_static("GET, HEAD")));
        }
        let bucket = api.bucket(self.bucket)?;
        let missing = || Failure::missing_setting(Code::NoSuchWebsiteConfiguration, &bucket);
        let website = api.access.website_of(&BucketRef::from(&bucket)).ok_or_else(missing)?;
        let path = head.uri.path().strip_prefix('/').map(percent_decode_str);
        let key = path.and_then(|path| path.decode_utf8().ok());
        let key = key.ok_or_else(|| Failure::of(Code::InvalidUri))?;
        let url = RequestUrl {
            scheme: api.sent(state, &head.extensions).client.scheme(),
            host: head.headers.get(HOST).and_then(|host| host.to_str().ok()).unwrap_or_default(),
            key: &key,
            query: head.uri.query(),
        };
        if let Some(all) = &website.settings().redirect_all {
            return redirect(url.on_host(all));
        }
        if let Some(rule) = website.rule_for(&key, None) {
            return redirect(url.by_rule(rule));
        }
        self.read(&Reader::new(api, &bucket, head, state)?, &website, url).await
    }

    async fn read(
        &self,
        reader: &Reader<'_>,
        website: &Website,
        url: RequestUrl<'_>,
    ) -> Result<Response<Body>, Failure> {
        let (key, settings) = (url.key, website.settings());
        let index = settings.index_document.as_deref().unwrap_or_default();
        let is_folder = key.is_empty() || key.ends_with('/');
        let page_key = if is_folder { &format!("{key}{index}") } else { key };
        let failure = match reader.page(page_key).await {
            Ok(response) => return Ok(response),
            Err(failure) => failure,
        };
        let status = failure.code.status();
        let is_absent = matches!(status, StatusCode::FORBIDDEN | StatusCode::NOT_FOUND);
        if is_absent && !is_folder && reader.exists(&format!("{key}/{index}")).await {
            return redirect(url.as_folder());
        }
        if let Some(rule) = website.rule_for(key, Some(status.as_u16())) {
            failure.log(self.state);
            return redirect(url.by_rule(rule));
        }
        match settings.error_document.as_deref() {
            Some(document) if is_absent => Ok(self.error_document(reader, document, failure).await),
            _ => Err(failure),
        }
    }

    async fn error_document(
        &self,
        reader: &Reader<'_>,
        key: &str,
        failure: Failure,
    ) -> Response<Body> {
        match reader.whole(key).await {
            Ok(redirect) if redirect.status().is_redirection() => redirect,
            Ok(mut response) => {
                *response.status_mut() = failure.code.status();
                // They describe the error document, not the resource that was requested.
                for name in [ETAG, LAST_MODIFIED, ACCEPT_RANGES] {
                    response.headers_mut().remove(name);
                }
                page::name_error(&mut response, failure.code);
                response
            }
            Err(second) => {
                second.log(self.state);
                page::error(self.about, failure, Some(&second))
            }
        }
    }
}

fn redirect(Redirect { status, location }: Redirect) -> Result<Response<Body>, Failure> {
    let location = HeaderValue::try_from(location).map_err(|_| Failure::of(Code::InvalidUri))?;
    let mut response = Response::new(Body::empty());
    *response.status_mut() = status;
    response.headers_mut().insert(LOCATION, location);
    Ok(response)
}
