//! Signs a request in its query, as the URLs that browsers are given.

use aws_lc_rs::hmac;
use coffer_mgmt_api::signature::hash;
use coffer_types::Timestamp;
use coffer_types::calendar::format_day;

use super::client::{Credentials, Request, uri_encode};

/// Signs URLs that are valid for a day.
pub(super) struct Presigner {
    key: hmac::Key,
    parameters: String,
    /// The string to sign, without the hash of the request.
    preamble: String,
}

impl Presigner {
    pub(super) fn new(credentials: &Credentials, region: &str, now: Timestamp) -> Self {
        let seconds = now.as_secs();
        let (hour, minute, second) = (seconds / 3600 % 24, seconds / 60 % 60, seconds % 60);
        let day = format_day(now).replace('-', "");
        let date = format!("{day}T{hour:02}{minute:02}{second:02}Z");
        let scope = format!("{day}/{region}/s3/aws4_request");
        let key_of = |bytes: &[u8]| hmac::Key::new(hmac::HMAC_SHA256, bytes);
        let secret = key_of(format!("AWS4{}", credentials.secret_key).as_bytes());
        let key = scope
            .split('/')
            .fold(secret, |key, part| key_of(hmac::sign(&key, part.as_bytes()).as_ref()));
        let mut credential = String::new();
        uri_encode(&format!("{}/{scope}", credentials.access_key), true, &mut credential);
        let parameters = format!(
            "X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential={credential}&X-Amz-Date={date}\
             &X-Amz-Expires=86400&X-Amz-SignedHeaders=host"
        );
        Self { key, parameters, preamble: format!("AWS4-HMAC-SHA256\n{date}\n{scope}\n") }
    }

    /// The whole query. The request's own parameters are in lower case, and so sort last.
    pub(super) fn query(
        &self,
        Request { method, path, query, .. }: Request<'_>,
        host: &str,
    ) -> String {
        let query =
            [self.parameters.as_str(), if query.is_empty() { "" } else { "&" }, query].concat();
        let canonical = format!("{method}\n{path}\n{query}\nhost:{host}\n\nhost\nUNSIGNED-PAYLOAD");
        let text = format!("{}{}", self.preamble, hash(canonical.as_bytes()));
        let signature = hex_simd::encode_to_string(
            hmac::sign(&self.key, text.as_bytes()),
            hex_simd::AsciiCase::Lower,
        );
        format!("{query}&X-Amz-Signature={signature}")
    }
}
