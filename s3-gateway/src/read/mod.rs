//! Reading objects: what `GetObject` and `HeadObject` have in common.
//!
//! The protocol library verifies the signature and passes the request on unparsed
//! ([`crate::route`]). Ranges, entity tags and dates are parsed here, because the library refuses
//! values that HTTP says to ignore, and because reads have to be fast.

mod part;
mod target;

use coffer_http_common::conditions::{self, Comparison};
use coffer_http_common::metadata::replication_status;
use coffer_storage_engine::bucket::BucketInfo;
use coffer_storage_engine::object::get::{ByteRange, GetObject};
use coffer_storage_engine::object::{
    ObjectError, RangeCondition, ReadCondition, ReadOptions, StoredHeader, TagCondition, VersionId,
    VersionInfo,
};
use coffer_types::{ObjectKey, PartNumber, Timestamp};
use hyper::header::{
    ACCEPT_RANGES, CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_ENCODING, CONTENT_LANGUAGE,
    CONTENT_LENGTH, CONTENT_RANGE, CONTENT_TYPE, EXPIRES, HeaderMap, HeaderName, HeaderValue,
    IF_MATCH, IF_MODIFIED_SINCE, IF_NONE_MATCH, IF_RANGE, IF_UNMODIFIED_SINCE, RANGE,
};

pub(crate) use self::target::{Target, names_subresource};
use crate::asked::{Api, S3Call};
use crate::attributes::NamedVersion;
use crate::checksum::Shown;
use crate::error::{Code, Failure};
use crate::workarounds::mend;
use crate::{convert, encryption, lifecycle, storage_class, wire};

/// What a read requests.
#[derive(Debug)]
pub(crate) struct ReadRequest {
    pub(crate) key: ObjectKey,
    pub(crate) version: Option<VersionId>,
    pub(crate) range: Option<ByteRange>,
    condition: ReadCondition,
    /// Whether the answer carries the checksums.
    checksums: bool,
    /// The part that is requested.
    part: Option<PartNumber>,
    /// Headers that the query sets instead of what is stored.
    overrides: Vec<(HeaderName, HeaderValue)>,
    /// The customer key, if one was sent.
    pub(crate) encryption: encryption::Requested,
}

impl ReadRequest {
    /// Reads the headers and the query.
    pub(crate) fn parse(
        key: String,
        headers: &HeaderMap,
        query: Option<&str>,
    ) -> Result<Self, Failure> {
        let mut read = Self {
            key: ObjectKey::parse(key)?,
            version: None,
            range: headers
                .get(RANGE)
                .and_then(|v| v.to_str().ok())
                .and_then(conditions::parse_range),
            condition: ReadCondition {
                if_range: headers.get(IF_RANGE).map(range_condition),
                ..condition(
                    headers,
                    [&IF_MATCH, &IF_NONE_MATCH, &IF_MODIFIED_SINCE, &IF_UNMODIFIED_SINCE],
                )
            },
            checksums: headers
                .get("x-amz-checksum-mode")
                .is_some_and(|mode| mode.as_bytes().eq_ignore_ascii_case(b"ENABLED")),
            part: None,
            overrides: Vec::new(),
            encryption: encryption::Requested::from_headers(headers)?,
        };
        for parameter in query.into_iter().flat_map(|query| query.split('&')) {
            read.take_parameter(parameter)?;
        }
        Ok(read)
    }

    fn take_parameter(&mut self, parameter: &str) -> Result<(), Failure> {
        let Some((name, value)) = form_urlencoded::parse(parameter.as_bytes()).next() else {
            return Ok(());
        };
        let overridden = match &*name {
            "versionId" => {
                self.version = Some(value.parse()?);
                return Ok(());
            }
            _ if value.is_empty() => return Ok(()),
            "partNumber" => {
                self.part = Some(parse_part(&value, self.range)?);
                return Ok(());
            }
            "response-cache-control" => CACHE_CONTROL,
            "response-content-disposition" => CONTENT_DISPOSITION,
            "response-content-encoding" => CONTENT_ENCODING,
            "response-content-language" => CONTENT_LANGUAGE,
            "response-content-type" => CONTENT_TYPE,
            "response-expires" => EXPIRES,
            _ => return Ok(()),
        };
        // Decoded again, because a header may have bytes that are not UTF-8.
        let bytes = mend::decode(parameter.split_once('=').unwrap_or_default().1);
        let header = HeaderValue::from_bytes(&bytes).map_err(|_| {
            let message = format!("The value of response-{overridden} cannot be sent in a header.");
            Failure::argument("response-*", &value, message)
        })?;
        self.overrides.push((overridden, header));
        Ok(())
    }

    /// The request for the engine. Moves the conditions out of `self`, except for that of the range.
    pub(crate) fn take_get(&mut self, bucket: &BucketInfo) -> GetObject {
        let if_range = self.condition.if_range.clone();
        let left = ReadCondition { if_range, ..ReadCondition::default() };
        GetObject {
            bucket: bucket.into(),
            key: self.key.clone(),
            version: self.version,
            range: self.range,
            part: self.part,
            condition: std::mem::replace(&mut self.condition, left),
            options: self.options(),
        }
    }

    fn options(&self) -> ReadOptions {
        ReadOptions { customer_key: self.encryption.customer_key(), ..ReadOptions::default() }
    }

    /// Adds what the settings of the bucket can give a version: encryption, expiration, attributes.
    pub(crate) fn add_settings(
        &self,
        headers: &mut HeaderMap,
        api: &Api,
        asked: &S3Call,
        bucket: &BucketInfo,
        info: &VersionInfo,
    ) {
        self.encryption.add_headers(headers, api, bucket, info.encryption.as_ref());
        lifecycle::add_expiration(headers, info.expiration.as_ref());
        if let Some(status) = info.replication {
            headers.insert(
                "x-amz-replication-status",
                HeaderValue::from_static(replication_status(status)),
            );
        }
        if let Some(attributes) = &info.attributes {
            let named = NamedVersion { bucket, key: self.key.clone(), version: self.version };
            named.add_headers(headers, asked, attributes);
        }
    }

    /// Drops the range if the client has a part of another version than was found, or if it is the
    /// end of an empty object.
    pub(crate) fn settle_range(&mut self, info: &VersionInfo) {
        let counts = self.condition.range_counts(info);
        self.range = self.range.filter(|range| counts && range.applies_to(info.size));
    }

    /// The headers that describe the version that was found, except for its length.
    pub(crate) fn describe(&self, info: &VersionInfo, bucket: &BucketInfo) -> HeaderMap {
        let mut headers = HeaderMap::with_capacity(16);
        wire::add_validators(&mut headers, info);
        headers.insert(ACCEPT_RANGES, HeaderValue::from_static("bytes"));
        storage_class::add_header(&mut headers, info.class);
        storage_class::add_restore(&mut headers, info.restore);
        convert::add_stored(&mut headers, &info.headers);
        add_metadata(&mut headers, &info.user_metadata);
        if let Some(version) = convert::shown_version(bucket.versioning, info.version) {
            headers.insert(wire::VERSION_ID, wire::version_header(version));
        }
        // A checksum is that of the whole object, so it is only sent with all of its bytes.
        let whole = self.range.is_none() && self.part_of(info).is_none();
        if self.checksums && whole {
            Shown::of_version(info).add_headers(&mut headers);
        }
        for (name, value) in &self.overrides {
            headers.insert(name, value.clone());
        }
        headers
    }

    /// The part that is requested, if the object was uploaded in parts.
    fn part_of(&self, info: &VersionInfo) -> Option<PartNumber> {
        self.part.filter(|_| !info.parts.is_empty())
    }

    /// The bytes of a version that are requested: first offset and length; `None` for all of them.
    pub(crate) fn extent(&self, info: &VersionInfo) -> Result<Option<(u64, u64)>, ObjectError> {
        match (self.range, self.part) {
            (None, None) => Ok(None),
            (None, Some(number)) => info.part(number).map(Some),
            (Some(range), _) => {
                let outside = ObjectError::RangeNotSatisfiable { size: info.size };
                range.within(info.size).map(Some).ok_or(outside)
            }
        }
    }
}

/// The number of a part that a query names.
fn parse_part(number: &str, range: Option<ByteRange>) -> Result<PartNumber, Failure> {
    let parsed = number.parse().ok().and_then(PartNumber::new).ok_or_else(|| {
        let message = "Part number must be an integer between 1 and 10000, inclusive";
        Failure::argument("partNumber", number, message)
    })?;
    match range {
        None => Ok(parsed),
        Some(_) => Err(Failure::new(
            Code::InvalidRequest,
            "Cannot specify both Range header and partNumber query parameter",
        )),
    }
}

/// The condition that four headers set for a version. `names` are those for `If-Match`,
/// `If-None-Match`, `If-Modified-Since` and `If-Unmodified-Since`, in this order. A date that does
/// not parse is ignored.
pub(crate) fn condition(headers: &HeaderMap, names: [&HeaderName; 4]) -> ReadCondition {
    let [if_match, if_none_match, if_modified_since, if_unmodified_since] = names;
    let date = |name: &HeaderName| -> Option<Timestamp> {
        headers.get(name)?.to_str().ok().and_then(convert::parse_http_date)
    };
    ReadCondition {
        if_match: convert::tags(headers, if_match, Comparison::Strong),
        if_none_match: convert::tags(headers, if_none_match, Comparison::Weak),
        if_modified_since: date(if_modified_since),
        if_unmodified_since: date(if_unmodified_since),
        if_range: None,
    }
}

/// `If-Range`: a date, or one tag that is not weak.
fn range_condition(header: &HeaderValue) -> RangeCondition {
    let Ok(text) = header.to_str() else { return RangeCondition::Unknown };
    if let Some(date) = convert::parse_http_date(text) {
        return RangeCondition::Modified(date);
    }
    match conditions::parse_tags(text, Comparison::Strong) {
        TagCondition::OneOf(mut tags) if tags.len() == 1 => RangeCondition::Tag(tags.remove(0)),
        _ => RangeCondition::Unknown,
    }
}

/// User metadata; what is not ASCII is encoded as RFC 2047 says, as S3 does.
pub(crate) fn add_metadata(headers: &mut HeaderMap, metadata: &[StoredHeader]) {
    for StoredHeader { name, value } in metadata {
        let name = HeaderName::try_from(format!("x-amz-meta-{name}"));
        let value = s3s_rfc2047::encode(value).map(|value| HeaderValue::from_str(&value));
        if let (Ok(name), Ok(Ok(value))) = (name, value) {
            headers.insert(name, value);
        }
    }
}

/// Adds the length of the body, and its range if only a range is sent. Returns whether it added a
/// range.
pub(crate) fn add_extent(headers: &mut HeaderMap, size: u64, range: Option<(u64, u64)>) -> bool {
    let (first, len) = range.unwrap_or((0, size));
    headers.insert(CONTENT_LENGTH, HeaderValue::from(len));
    if range.is_none() || len == 0 {
        return false;
    }
    let text = format!("bytes {first}-{}/{size}", first + len - 1);
    let value = HeaderValue::try_from(text).expect("digits are valid in headers");
    headers.insert(CONTENT_RANGE, value);
    true
}

#[cfg(test)]
mod tests;
