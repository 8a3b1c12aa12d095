//! Responses: JSON that must not be cached, with the id of their request. The answer to a GET also
//! has a tag, so that somebody who asks again and again is told in a few bytes that nothing has
//! changed.

use std::hash::{DefaultHasher, Hasher};

use axum::body::Body;
use axum::response::Response;
use coffer_mgmt_api::{JSON_TYPE, Line, Method, REQUEST_ID_HEADER, has_fields};
use coffer_types::RequestId;
use hyper::header::{self, HeaderValue};
use hyper::{HeaderMap, StatusCode};
use serde::Serialize;

/// The body of a success as JSON; `None` for a type without fields.
pub(crate) fn body<T: Serialize>(value: &T) -> Option<Vec<u8>> {
    has_fields::<T>().then(|| json(value))
}

/// The response of an endpoint that succeeded. `asked` are the headers of the request.
pub(crate) fn success(line: &Line, body: Option<Vec<u8>>, asked: &HeaderMap) -> Response {
    let status = StatusCode::from_u16(line.status).expect("the table has real statuses");
    let Some(body) = body else { return bare(status) };
    if line.method != Method::Get {
        return with_type(status, JSON_TYPE, body);
    }
    let tag = tag(&body);
    let mut response = if is_known(asked, &tag) {
        bare(StatusCode::NOT_MODIFIED)
    } else {
        with_type(status, JSON_TYPE, body)
    };
    let tag = HeaderValue::try_from(tag).expect("digits in quotes are a value");
    response.headers_mut().insert(header::ETAG, tag);
    response
}

/// One of the API's own types as JSON.
pub(crate) fn json(body: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(body).expect("plain fields always become JSON")
}

/// A response with this content type.
pub(crate) fn with_type(status: StatusCode, content_type: &'static str, body: Vec<u8>) -> Response {
    let mut response = bare(status);
    *response.body_mut() = Body::from(body);
    let content_type = HeaderValue::from_static(content_type);
    response.headers_mut().insert(header::CONTENT_TYPE, content_type);
    response
}

/// A response without a body.
pub(crate) fn bare(status: StatusCode) -> Response {
    let mut response = Response::new(Body::empty());
    *response.status_mut() = status;
    let no_store = HeaderValue::from_static("no-store");
    response.headers_mut().insert(header::CACHE_CONTROL, no_store);
    response
}

/// Adds the id of the request to its response.
pub(crate) fn finished(mut response: Response, id: RequestId) -> Response {
    let value = HeaderValue::try_from(id.to_string()).expect("hexadecimal digits are a value");
    response.headers_mut().insert(REQUEST_ID_HEADER, value);
    response
}

/// The tag of a body: equal for equal bodies, as long as this program runs.
fn tag(body: &[u8]) -> String {
    let mut hasher = DefaultHasher::new();
    hasher.write(body);
    format!("\"{:016x}\"", hasher.finish())
}

/// Whether the client has the answer with this tag. A proxy that compresses answers marks their
/// tags as weak.
fn is_known(asked: &HeaderMap, tag: &str) -> bool {
    let known = asked.get_all(header::IF_NONE_MATCH).iter();
    let mut known = known.filter_map(|value| value.to_str().ok()).flat_map(|list| list.split(','));
    known.any(|known| {
        let known = known.trim();
        known.strip_prefix("W/").unwrap_or(known) == tag
    })
}

#[cfg(test)]
mod tests {
    use coffer_mgmt_api::{
        CreateSignInLink, Endpoint, Hidden, ListSessions, RevokeSession, Sessions, SignInLink,
    };
    use coffer_types::Timestamp;

    use super::*;

    fn list(known: &str) -> Response {
        let mut asked = HeaderMap::new();
        if !known.is_empty() {
            asked.insert(header::IF_NONE_MATCH, HeaderValue::try_from(known).expect("a value"));
        }
        success(&ListSessions::LINE, body(&Sessions { sessions: Vec::new() }), &asked)
    }

    #[test]
    fn who_knows_the_answer_already_is_told_so() {
        let first = list("");
        assert_eq!(first.status(), StatusCode::OK);
        assert_eq!(first.headers()[header::CACHE_CONTROL], "no-store");
        let tag = first.headers()[header::ETAG].to_str().expect("text").to_owned();
        for known in [tag.clone(), format!("W/{tag}"), format!("\"other\", {tag}")] {
            let again = list(&known);
            assert_eq!(again.status(), StatusCode::NOT_MODIFIED);
            assert_eq!(again.headers()[header::ETAG], tag);
            assert!(!again.headers().contains_key(header::CONTENT_TYPE));
        }
        assert_eq!(list("\"other\"").status(), StatusCode::OK);
    }

    #[test]
    fn the_table_says_the_status() {
        let link = SignInLink { url: Hidden::new("x"), ends: Timestamp::from_millis(1) };
        let made = success(&CreateSignInLink::LINE, body(&link), &HeaderMap::new());
        assert_eq!((made.status().as_u16(), made.headers().get(header::ETAG)), (201, None));
        let gone = success(&RevokeSession::LINE, body(&()), &HeaderMap::new());
        assert_eq!((gone.status().as_u16(), gone.headers().get(header::CONTENT_TYPE)), (204, None));
    }
}
