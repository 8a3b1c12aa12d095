//! The session token of a request that is signed with a temporary key.

use std::borrow::Cow;

use coffer_access::TokenError;
use hyper::header::HeaderName;

use super::RequestHead;
use crate::error::{Code, Failure};

static NAME: HeaderName = HeaderName::from_static("x-amz-security-token");

/// From the headers, which include the fields of a form, or else from the query. A token is bound to
/// its key, so it does not matter whether the signature covers it.
pub(super) fn find(request: RequestHead<'_>) -> Option<Cow<'_, str>> {
    if let Some(value) = request.headers.get(&NAME).filter(|value| !value.is_empty()) {
        return Some(str::from_utf8(value.as_bytes()).unwrap_or("invalid").into());
    }
    form_urlencoded::parse(request.uri.query()?.as_bytes())
        .find(|(name, value)| name.eq_ignore_ascii_case(NAME.as_str()) && !value.is_empty())
        .map(|(_, value)| value)
}

impl From<TokenError> for Failure {
    fn from(error: TokenError) -> Self {
        match error {
            TokenError::UnknownKey => Self::of(Code::InvalidAccessKeyId),
            TokenError::Missing | TokenError::Revoked => {
                Self::new(Code::InvalidAccessKeyId, format!("The key is not valid: {error}."))
            }
            TokenError::Invalid => Self::of(Code::InvalidToken),
            TokenError::Expired => Self::of(Code::ExpiredToken),
        }
    }
}
