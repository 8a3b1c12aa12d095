//! The response headers that a schema may not set.
//!
//! They would change the framing of the response, or affect the whole origin rather than one
//! repository.

const NAMES: [&str; 23] = [
    "accept-ranges",
    "alt-svc",
    "clear-site-data",
    "connection",
    "content-length",
    "content-range",
    "keep-alive",
    "link",
    "nel",
    "public-key-pins",
    "refresh",
    "report-to",
    "reporting-endpoints",
    "service-worker-allowed",
    "strict-transport-security",
    "te",
    "trailer",
    "transfer-encoding",
    "upgrade",
    "www-authenticate",
    "x-content-type-options",
    "x-frame-options",
    "x-sendfile",
];

const PREFIXES: [&str; 7] = [
    "access-control-",
    "content-security-policy",
    "cross-origin-",
    "proxy-",
    "set-cookie",
    "x-accel-",
    "x-amz-",
];

/// Whether a schema is forbidden to set the response header `name`, which may be in any case.
pub fn is_forbidden_header(name: &str) -> bool {
    let starts_with = |prefix: &&str| {
        name.get(..prefix.len()).is_some_and(|start| start.eq_ignore_ascii_case(prefix))
    };
    NAMES.iter().any(|other| other.eq_ignore_ascii_case(name)) || PREFIXES.iter().any(starts_with)
}
