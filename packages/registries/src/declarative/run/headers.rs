//! Validates the response headers that a pipeline computes.

use coffer_repo_schema::{Value, is_forbidden_header};
use hyper::HeaderMap;
use hyper::header::{self, HeaderName, HeaderValue};

use crate::failure::quoted;

const HEADERS_MAX: usize = 64;
const BYTES_MAX: usize = 16 << 10;
/// Room for the headers that the server adds to every response, so that the map never has to grow.
const ADDED_LATER: usize = 9;

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum HeaderError {
    #[error("headers must be an object, not {0}")]
    NotAnObject(&'static str),
    #[error("a response has at most {HEADERS_MAX} headers and {BYTES_MAX} bytes of them")]
    TooLarge,
    #[error("{} is not a valid header name", quoted(.0))]
    InvalidName(String),
    #[error("a schema may not set the header {}", quoted(.0))]
    Forbidden(String),
    #[error("the header {} must be text without control characters", quoted(.0))]
    InvalidValue(String),
}

/// The headers of an object. Null is no headers, and a null member is left out.
pub(super) fn from_value(value: &Value) -> Result<HeaderMap, HeaderError> {
    let members = match value {
        Value::Null => return Ok(HeaderMap::with_capacity(ADDED_LATER)),
        Value::Object(members) => members,
        other => return Err(HeaderError::NotAnObject(other.kind())),
    };
    if members.len() > HEADERS_MAX || value.size() > BYTES_MAX {
        return Err(HeaderError::TooLarge);
    }
    let mut headers = HeaderMap::with_capacity(members.len() + ADDED_LATER);
    for (name, value) in members.iter().filter(|(_, value)| !value.is_null()) {
        if is_forbidden_header(name) {
            return Err(HeaderError::Forbidden(name.to_owned()));
        }
        let parsed =
            HeaderName::try_from(name).map_err(|_| HeaderError::InvalidName(name.to_owned()))?;
        let text = value.to_text().and_then(|text| HeaderValue::from_str(&text).ok());
        headers.insert(parsed, text.ok_or_else(|| HeaderError::InvalidValue(name.to_owned()))?);
    }
    Ok(headers)
}

/// Keeps shared caches from storing a response of a private repository, whatever the schema says.
pub(super) fn make_private(headers: &mut HeaderMap) {
    let for_cdns: Vec<_> = headers.keys().filter(|name| is_for_cdns(name)).cloned().collect();
    for name in for_cdns {
        headers.remove(name);
    }
    let Some(value) = headers.get_mut(header::CACHE_CONTROL) else { return };
    let text = String::from_utf8_lossy(value.as_bytes()).to_ascii_lowercase();
    let is_kept = |directive: &&str| {
        let name = directive.split('=').next().unwrap_or_default().trim_end();
        !matches!(name, "" | "public" | "private" | "s-maxage")
    };
    let kept = text.split(',').map(str::trim).filter(is_kept);
    let directives: Vec<&str> = ["private"].into_iter().chain(kept).collect();
    *value = HeaderValue::from_str(&directives.join(", "))
        .unwrap_or(HeaderValue::from_static("private"));
}

/// Whether a CDN obeys the header instead of `Cache-Control`, as with those of RFC 9213.
fn is_for_cdns(name: &HeaderName) -> bool {
    let name = name.as_str();
    name.ends_with("-cache-control") || matches!(name, "surrogate-control" | "edge-control")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn parse(json: &serde_json::Value) -> Result<HeaderMap, HeaderError> {
        from_value(&Value::from_json(json))
    }

    #[test]
    fn only_plain_headers_are_accepted() {
        let headers = parse(&json!({"X-Count": 3, "X-None": null})).expect("valid");
        assert_eq!(headers.len(), 1);
        assert_eq!(headers["x-count"], "3");
        let error = |json| parse(&json).expect_err("invalid");
        assert_eq!(error(json!({"SET-COOKIE": "a"})), HeaderError::Forbidden("SET-COOKIE".into()));
        assert_eq!(error(json!({"a b": "c"})), HeaderError::InvalidName("a b".into()));
        assert_eq!(error(json!({"a": "b\r\nc: d"})), HeaderError::InvalidValue("a".into()));
        assert_eq!(error(json!({"a": ["b"]})), HeaderError::InvalidValue("a".into()));
        assert_eq!(error(json!({"a": "b".repeat(BYTES_MAX)})), HeaderError::TooLarge);
    }

    #[test]
    fn shared_caches_are_excluded() {
        let mut headers =
            parse(&json!({"cache-control": "Public, max-age=5,s-maxage=9"})).expect("valid");
        make_private(&mut headers);
        assert_eq!(headers["cache-control"], "private, max-age=5");
    }

    #[test]
    fn cdns_are_excluded() {
        let long = "public, max-age=600";
        let mut headers = parse(&json!({
            "CDN-Cache-Control": long,
            "Cloudflare-CDN-Cache-Control": long,
            "Surrogate-Control": long,
            "Edge-Control": long,
            "ETag": "a",
        }))
        .expect("valid");
        make_private(&mut headers);
        assert_eq!(headers.keys().map(HeaderName::as_str).collect::<Vec<_>>(), ["etag"]);
    }
}
