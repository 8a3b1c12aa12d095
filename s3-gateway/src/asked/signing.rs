//! How a request is signed, for the conditions of policies. Nothing is verified here.

use std::borrow::Cow;

use coffer_access::{AuthType, Signature};
use hyper::header::{AUTHORIZATION, HeaderMap};

/// The signature that the protocol library will verify, if any.
///
/// A request can carry several kinds, of which only one is verified. The order here must be the
/// library's, or the holder of a presigned URL could add a bogus header to evade a policy.
pub fn signature_of(headers: &HeaderMap, query: Option<&str>) -> Option<Signature> {
    // The library decodes parameter names, so they may be percent-encoded.
    let query = query.filter(|query| query.contains("Signature") || query.contains('%'));
    let parameter = |wanted: &str| -> Option<Cow<'_, str>> {
        let mut parameters = form_urlencoded::parse(query?.as_bytes());
        parameters.find_map(|(name, value)| (name == wanted).then_some(value))
    };
    let mut all = headers.get_all(AUTHORIZATION).iter();
    let authorization = all.next().filter(|_| all.next().is_none());
    let has_both_parts = |text: &str| text.contains(':');

    if parameter("Signature").is_some() {
        return Some(Signature::v2(AuthType::Query));
    }
    if authorization.is_some_and(|header| {
        header.as_bytes().starts_with(b"AWS ") && header.to_str().is_ok_and(has_both_parts)
    }) {
        return Some(Signature::v2(AuthType::Header));
    }
    if parameter("X-Amz-Signature").is_some() {
        let date = parameter("X-Amz-Date").unwrap_or_default();
        return Some(Signature::v4(AuthType::Query, date.as_bytes()));
    }
    let date = headers.get("x-amz-date").map_or(&[][..], |date| date.as_bytes());
    authorization.map(|_| Signature::v4(AuthType::Header, date))
}

#[cfg(test)]
mod tests {
    use hyper::header::HeaderValue;

    use super::*;

    #[test]
    fn the_signature_that_is_verified_counts() {
        let (v2, v4) = ("AWS key:signature", "AWS4-HMAC-SHA256 Credential=key");
        let (header, query) = (AuthType::Header, AuthType::Query);
        let cases: [(&[&str], &str, _); 9] = [
            (&[], "prefix=Signature", None),
            (&[v4], "X-Amz-Date=1&AWSAccessKeyId=key", Some((header, true))),
            (&[v2], "X-Amz-Signature=0", Some((header, false))),
            (&[v4], "X-Amz-Signature=0", Some((query, true))),
            (&[v4], "X-Amz-%53ignature=0", Some((query, true))),
            (&["AWS key"], "X-Amz-Signature=0", Some((query, true))),
            (&[v2, v2], "X-Amz-Signature=0", Some((query, true))),
            (&[v4], "Signature=0&X-Amz-Signature=0", Some((query, false))),
            (&[v2], "Signature=0", Some((query, false))),
        ];
        for (values, query, expected) in cases {
            let headers =
                values.iter().map(|value| (AUTHORIZATION, HeaderValue::from_static(value)));
            let found = signature_of(&headers.collect(), Some(query));
            let found = found.map(|signature| (signature.auth_type, signature.is_v4));
            assert_eq!(found, expected, "{values:?} {query}");
        }
    }
}
