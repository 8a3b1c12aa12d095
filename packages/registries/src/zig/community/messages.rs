//! Reads the requests and builds the responses of the community routes.

use hyper::StatusCode;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::failure::{Failure, quoted};
use crate::json;
use crate::service::{self, Answer, Call, Inbound};

/// The longest comment fits, even if every character is escaped.
const BODY_MAX: usize = 32 << 10;

/// Parses the JSON body of an authenticated request. An empty body is an empty object.
pub(super) async fn read<T: DeserializeOwned>(
    call: &Call<'_>,
    body: &mut Inbound,
) -> Result<T, Failure> {
    call.asker.require_owner_account()?;
    let bytes = body.document(BODY_MAX, "the request body").await?;
    let text = bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(&bytes).trim_ascii();
    json::parse(if text.is_empty() { b"{}" } else { text }, "the request body")
}

pub(super) fn parse_id(text: &str) -> Result<u64, Failure> {
    text.parse().map_err(|_| Failure::invalid(format!("the id {} is not a number", quoted(text))))
}

pub(super) fn ok(value: &impl Serialize) -> Answer {
    service::json(StatusCode::OK, value)
}

pub(super) fn created(value: &impl Serialize) -> Answer {
    service::json(StatusCode::CREATED, value)
}

pub(super) fn no_content() -> Answer {
    service::empty(StatusCode::NO_CONTENT)
}
