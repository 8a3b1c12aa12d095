//! Version ids that another store has chosen.

use std::fmt;

use serde::{Deserialize, Serialize};

/// Shorter text is rejected as a typing error.
const LEN_MIN: usize = 16;
/// Enough for a UUID, and small enough to copy.
const LEN_MAX: usize = 38;
const TEXT_MAX: usize = 1_024;

/// The id of an imported version. One that is long, or that would need escaping, is represented by
/// its digest: listings show the digest, and requests can use either.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct ForeignId {
    len: u8,
    bytes: [u8; LEN_MAX],
}

impl ForeignId {
    /// `None` unless the text looks like the version id of some store.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let is_id = (LEN_MIN..=TEXT_MAX).contains(&text.len()) && consists_of(text, b"._-+/=");
        is_id.then(|| Self::verbatim(text).unwrap_or_else(|| Self::digest_of(text)))
    }

    /// A stable id for any text.
    pub fn digest_of(text: &str) -> Self {
        let digest = format!("x{}", &blake3::hash(text.as_bytes()).to_hex()[..31]);
        Self::verbatim(&digest).expect("32 letters and digits")
    }

    fn verbatim(text: &str) -> Option<Self> {
        let mut bytes = [0; LEN_MAX];
        bytes.get_mut(..text.len())?.copy_from_slice(text.as_bytes());
        let len = u8::try_from(text.len()).ok()?;
        (text.len() >= LEN_MIN && consists_of(text, b"._-")).then_some(Self { len, bytes })
    }
}

fn consists_of(text: &str, punctuation: &[u8]) -> bool {
    text.bytes().all(|byte| byte.is_ascii_alphanumeric() || punctuation.contains(&byte))
}

impl fmt::Display for ForeignId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&String::from_utf8_lossy(&self.bytes[..usize::from(self.len)]))
    }
}

impl fmt::Debug for ForeignId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl TryFrom<String> for ForeignId {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        Self::verbatim(&text).ok_or("not a version id")
    }
}

impl From<ForeignId> for String {
    fn from(id: ForeignId) -> Self {
        id.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::ForeignId;

    #[test]
    fn common_ids_are_kept_and_others_resolve_to_their_digest() {
        for kept in ["1f0c9f0e-8b1a-4a57-9d5e-0b6f4a1c2d3e", "3HL4kqtJlcpXroDTDmJ.rmSpXd3dIbr_"] {
            assert_eq!(ForeignId::parse(kept).unwrap().to_string(), kept);
        }
        for replaced in ["4_z".repeat(33), "3/L4kqtJlcpXroDTDmJ+rmSpXd3dIbrH".to_owned()] {
            let id = ForeignId::parse(&replaced).unwrap();
            assert_eq!(id, ForeignId::digest_of(&replaced));
            assert_eq!(ForeignId::parse(&id.to_string()), Some(id));
        }
        for wrong in ["", "latest", "<Key>0123456789abcdef", &"a".repeat(1_025)] {
            assert_eq!(ForeignId::parse(wrong), None);
        }
    }
}
