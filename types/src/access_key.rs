//! Access key ids: the public half of access keys.

use std::fmt;

use serde::{Deserialize, Serialize};

/// Text that is not a valid access key id.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the id of an access key has 1 to 128 printable ASCII characters, not \"{}\"", crate::printable::visible(.0))]
pub struct InvalidAccessKeyId(String);

/// The public half of an access key: 1 to 128 printable ASCII characters. It is stored inline, so
/// that recording it with every write needs no allocation.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct AccessKeyId {
    len: u8,
    /// Zeros after the text.
    text: [u8; Self::LEN_MAX],
}

// Written by hand, because the derive would describe the fields and not the serialized string.
#[cfg(feature = "openapi")]
impl utoipa::PartialSchema for AccessKeyId {
    fn schema() -> utoipa::openapi::RefOr<utoipa::openapi::Schema> {
        <String as utoipa::PartialSchema>::schema()
    }
}

#[cfg(feature = "openapi")]
impl utoipa::ToSchema for AccessKeyId {}

impl AccessKeyId {
    /// The maximum number of characters.
    pub const LEN_MAX: usize = 128;

    /// Parses an id.
    pub fn parse(id: &str) -> Result<Self, InvalidAccessKeyId> {
        Self::from_bytes(id.as_bytes()).ok_or_else(|| InvalidAccessKeyId(id.to_owned()))
    }

    /// Parses an id from bytes; `None` if they are not a valid one.
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        if bytes.is_empty() || !bytes.iter().all(u8::is_ascii_graphic) {
            return None;
        }
        let mut text = [0; Self::LEN_MAX];
        text.get_mut(..bytes.len())?.copy_from_slice(bytes);
        Some(Self { len: u8::try_from(bytes.len()).ok()?, text })
    }

    /// The id as text.
    pub fn as_str(&self) -> &str {
        std::str::from_utf8(self.as_bytes()).expect("only ASCII is taken")
    }

    /// How many characters it has.
    #[allow(clippy::len_without_is_empty)] // an id is never empty
    pub fn len(&self) -> u8 {
        self.len
    }

    /// The bytes of its text.
    pub fn as_bytes(&self) -> &[u8] {
        &self.text[..usize::from(self.len)]
    }
}

impl TryFrom<String> for AccessKeyId {
    type Error = InvalidAccessKeyId;

    fn try_from(id: String) -> Result<Self, InvalidAccessKeyId> {
        Self::parse(&id)
    }
}

impl From<AccessKeyId> for String {
    fn from(id: AccessKeyId) -> Self {
        id.as_str().to_owned()
    }
}

impl fmt::Display for AccessKeyId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl fmt::Debug for AccessKeyId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "access-key:{self}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_have_bounds() {
        let longest = "k".repeat(AccessKeyId::LEN_MAX);
        for id in ["k", "CFKEY", "a.b+c@d", &longest] {
            assert_eq!(AccessKeyId::parse(id).expect("valid").as_str(), id);
        }
        for text in ["", "a b", "a\n", "é", &format!("{longest}k")] {
            assert!(AccessKeyId::parse(text).is_err(), "{text:?}");
        }
    }
}
