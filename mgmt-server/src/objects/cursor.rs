//! Cursors: JSON in URL-safe base64. They only say where to continue, and grant nothing.

use base64_simd::URL_SAFE_NO_PAD;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::answer;
use crate::failure::Failure;

pub(crate) fn encode(cursor: &impl Serialize) -> String {
    URL_SAFE_NO_PAD.encode_to_string(answer::json(cursor))
}

/// Decodes a cursor. Without one, the default is the beginning.
pub(crate) fn decode<T: DeserializeOwned + Default>(text: Option<&str>) -> Result<T, Failure> {
    let Some(text) = text else { return Ok(T::default()) };
    let json = URL_SAFE_NO_PAD.decode_to_vec(text).map_err(|_| invalid())?;
    serde_json::from_slice(&json).map_err(|_| invalid())
}

pub(crate) fn invalid() -> Failure {
    let detail = "the cursor is not the value of `next` in an earlier response".to_owned();
    Failure::bad_request("invalid-cursor", "Invalid cursor", detail).in_field("cursor")
}
