//! The HTML error pages of websites.

use std::fmt::Write as _;

use hyper::header::{CONTENT_LENGTH, CONTENT_TYPE, HeaderName, HeaderValue};
use hyper::{Method, Response};
use s3s::Body;

use crate::answer::{self, About, ErrorName};
use crate::error::{Code, Failure};
use crate::xml::escape_into;

const ERROR_CODE: HeaderName = HeaderName::from_static("x-amz-error-code");

/// The response for a failure. `of_error_document` says why the site's own page could not be read.
pub(super) fn error(
    about: &About<'_>,
    mut failure: Failure,
    of_error_document: Option<&Failure>,
) -> Response<Body> {
    let status = failure.code.status();
    let mut response = Response::new(Body::empty());
    *response.status_mut() = status;
    *response.headers_mut() = failure.headers.take().map(|headers| *headers).unwrap_or_default();
    if !answer::tells_error(status) {
        return response;
    }
    let mut html = format!(
        "<!doctype html>\n<html lang=\"en\">\n<head><title>{status}</title></head>\n<body>\n\
         <h1>{status}</h1>\n"
    );
    write_list(&mut html, &failure);
    if let Some(failure) = of_error_document {
        html.push_str("<h2>The error document could not be read</h2>\n");
        write_list(&mut html, failure);
    }
    write!(html, "<p>RequestId: {}</p>\n</body>\n</html>\n", about.id).expect("writes to a String");
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/html; charset=utf-8"));
    headers.insert(CONTENT_LENGTH, HeaderValue::from(html.len()));
    if about.method != Method::HEAD {
        *response.body_mut() = html.into();
    }
    name_error(&mut response, failure.code);
    response
}

/// Names the error for the client, the access log and the metrics.
pub(super) fn name_error(response: &mut Response<Body>, code: Code) {
    response.headers_mut().insert(ERROR_CODE, HeaderValue::from_static(code.name()));
    response.extensions_mut().insert(ErrorName(code.name().to_owned()));
}

fn write_list(html: &mut String, failure: &Failure) {
    let fixed = [("Code", failure.code.name()), ("Message", &*failure.message)];
    let further = failure.elements.iter().map(|(name, text)| (*name, text.as_str()));
    html.push_str("<ul>\n");
    for (name, text) in fixed.into_iter().chain(further) {
        html.extend(["<li>", name, ": "]);
        escape_into(html, text);
        html.push_str("</li>\n");
    }
    html.push_str("</ul>\n");
}
