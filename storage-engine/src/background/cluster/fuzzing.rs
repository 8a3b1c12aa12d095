//! The parsers of this module, for fuzz targets. Each returns what it has read, encoded again.

use bytes::Bytes;

use super::protocol::{Rejected, Request, Response};
use crate::ports::network::{decode, encode};

/// A request of the leader's background jobs.
pub fn maintenance_request(bytes: &[u8]) -> Option<Vec<u8>> {
    Some(Request::decode(&Bytes::copy_from_slice(bytes)).ok()?.encode().concat())
}

/// A response to one.
pub fn maintenance_response(bytes: &[u8]) -> Option<Vec<u8>> {
    Some(encode(&decode::<Result<Response, Rejected>>(bytes).ok()?).into())
}
