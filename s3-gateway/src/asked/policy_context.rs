//! An S3 request as the conditions of policies see it.

use coffer_access::{
    Access, AuthType, Headers, ListingParameters, Principal, Signature, UNSIGNED_PAYLOAD,
};
use hyper::Uri;
use hyper::header::{HeaderMap, HeaderValue};

use crate::request::RequestState;

/// The headers of a request, for conditions of policies. Empty where no policy is asked.
#[derive(Default)]
pub(crate) struct Asking {
    headers: HeaderMap,
    uri: Option<Uri>,
    signature: Option<Signature>,
    /// Whether no signature covers the body, whatever the headers claim.
    unsigned_payload: bool,
    /// The `bucket/key` that a copy reads.
    pub(crate) copy_source: Option<String>,
}

impl Asking {
    /// Only the headers, for deciding whether an anonymous sender may do anything at all.
    pub(crate) fn of(access: &Access, sender: &Principal, headers: &HeaderMap) -> Self {
        if !access.asks_for_headers(sender) {
            return Self::default();
        }
        let mut headers = headers.clone();
        for value in headers.values_mut().filter(|it| str::from_utf8(it.as_bytes()).is_err()) {
            let text = String::from_utf8_lossy(value.as_bytes()).into_owned();
            *value = HeaderValue::try_from(text).expect("only bytes above ASCII were replaced");
        }
        Self { headers, ..Self::default() }
    }

    /// Adds the query and the signature.
    pub(crate) fn with_request(self, uri: &Uri, state: &RequestState) -> Self {
        let is_session = state.visitor.is_some();
        let signature = if is_session { Some(Signature::FRESH) } else { state.signature() };
        let leaves_body_unsigned = |it: Signature| !it.is_v4 || it.auth_type != AuthType::Header;
        let unsigned_payload = is_session || signature.is_some_and(leaves_body_unsigned);
        Self { uri: Some(uri.clone()), signature, unsigned_payload, ..self }
    }

    /// Adds the query and the signature of another request.
    pub(super) fn sent_like(self, other: &Self) -> Self {
        let (signature, unsigned_payload) = (other.signature, other.unsigned_payload);
        Self { uri: other.uri.clone(), signature, unsigned_payload, ..self }
    }
}

impl Headers for Asking {
    fn header(&self, name: &str) -> Option<&str> {
        match name {
            "x-amz-copy-source" => self.copy_source.as_deref(),
            "x-amz-content-sha256" if self.unsigned_payload => Some(UNSIGNED_PAYLOAD),
            _ => str::from_utf8(self.headers.get(name)?.as_bytes()).ok(),
        }
    }

    fn signature(&self) -> Option<Signature> {
        self.signature
    }

    fn listing_parameters(&self) -> Option<ListingParameters> {
        let query = self.uri.as_ref()?.query().unwrap_or_default();
        let mut sent = ListingParameters::default();
        for (name, value) in form_urlencoded::parse(query.as_bytes()) {
            match &*name {
                "prefix" => sent.has_prefix = true,
                "delimiter" => sent.has_delimiter = true,
                "max-keys" => sent.max_keys = value.trim().parse::<i32>().ok().map(f64::from),
                _ => {}
            }
        }
        Some(sent)
    }
}
