//! Parses the query of a presigned URL whose parameters are all known, and in canonical encoding.

use coffer_access::UNSIGNED_PAYLOAD;

use super::encoding::is_canonical;
use crate::config::PRESIGNED_MAX_SECS;

#[derive(Default)]
pub(super) struct PresignedQuery<'a> {
    /// Decoded, like the signed headers.
    pub(super) credential: String,
    pub(super) signed_headers: String,
    pub(super) date: &'a str,
    pub(super) signature: &'a str,
    /// In seconds.
    pub(super) lifetime: u32,
    /// The parameters as they are signed.
    pub(super) canonical: String,
    /// Whether a parameter matters once the signature is verified.
    pub(super) has_arguments: bool,
}

impl<'a> PresignedQuery<'a> {
    pub(super) fn parse(query: &'a str, operation: &str) -> Option<Self> {
        let mut parameters = Vec::with_capacity(8);
        for parameter in query.split('&') {
            parameters.push(parameter.split_once('=')?);
        }
        parameters.sort_unstable_by_key(|(name, _)| *name);
        if parameters.first() != Some(&("X-Amz-Algorithm", "AWS4-HMAC-SHA256")) {
            return None;
        }
        let mut found = Self { canonical: String::with_capacity(query.len()), ..Self::default() };
        let mut previous = "";
        for (name, value) in parameters {
            if std::mem::replace(&mut previous, name) == name {
                return None;
            }
            if name == "X-Amz-Signature" {
                found.signature = value;
            } else {
                found.add(name, value, operation)?;
                found.canonical.extend([name, "=", value, "&"]);
            }
        }
        found.canonical.pop();
        (1..=PRESIGNED_MAX_SECS).contains(&found.lifetime).then_some(found)
    }

    fn add(&mut self, name: &str, value: &'a str, operation: &str) -> Option<()> {
        if value.is_empty() || !is_canonical(value, false) {
            return None;
        }
        match name {
            "X-Amz-Credential" => self.credential = unescape(value, "2F", "/")?,
            "X-Amz-SignedHeaders" => self.signed_headers = unescape(value, "3B", ";")?,
            "X-Amz-Date" => self.date = value,
            "X-Amz-Expires" => self.lifetime = value.parse().ok()?,
            "X-Amz-Security-Token" => self.has_arguments = true,
            "response-content-disposition" | "response-content-type"
                if operation == "GetObject" =>
            {
                self.has_arguments = true;
            }
            "X-Amz-Content-Sha256" if value == UNSIGNED_PAYLOAD => {}
            "x-id" if value == operation => {}
            // Checksums in a URL are ignored: see `workarounds::presigned`.
            "X-Amz-Algorithm"
            | "x-amz-checksum-crc32"
            | "x-amz-checksum-mode"
            | "x-amz-sdk-checksum-algorithm" => {}
            _ => return None,
        }
        Some(())
    }
}

/// Decodes a value in which only one separator is escaped.
fn unescape(value: &str, digits: &str, separator: &str) -> Option<String> {
    let (mut parts, mut text) = (value.split('%'), String::with_capacity(value.len()));
    text.push_str(parts.next()?);
    for part in parts {
        text.extend([separator, part.strip_prefix(digits)?]);
    }
    Some(text)
}
