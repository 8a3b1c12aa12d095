//! Ed25519 signatures in the layout of Zion's `.sig` files: the public key (32 bytes), then the
//! signature of the archive (64 bytes).

use std::fmt;

use aws_lc_rs::signature::{ED25519, Ed25519KeyPair, KeyPair, UnparsedPublicKey};
use hex_simd::AsciiCase;
use sha2::{Digest, Sha256};

const KEY_LEN: usize = 32;
const SIGNATURE_LEN: usize = 96;

/// Why a key or a signature is not accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SignatureError {
    /// The text is not a public key.
    #[error("a public key is 32 bytes, in hexadecimal digits or base64")]
    MalformedKey,
    /// The bytes are not a signature.
    #[error(
        "a signature is 96 bytes, raw or in hexadecimal digits or base64: the Ed25519 public key, \
         then the signature of the archive"
    )]
    MalformedSignature,
    /// It does not verify.
    #[error("the signature does not match: it was made for other bytes or with another key")]
    Mismatch,
}

/// A publisher's public key. It is displayed in hexadecimal digits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PublicKey([u8; KEY_LEN]);

impl PublicKey {
    /// Parses hexadecimal digits or base64.
    pub fn parse(text: &str) -> Result<Self, SignatureError> {
        decode(text.as_bytes()).map(Self).ok_or(SignatureError::MalformedKey)
    }

    /// The SHA-256 of the key, in hexadecimal digits.
    pub fn fingerprint(&self) -> String {
        hex_simd::encode_to_string(Sha256::digest(self.0), AsciiCase::Lower)
    }
}

impl fmt::Display for PublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex_simd::encode_to_string(self.0, AsciiCase::Lower))
    }
}

/// A signature together with its public key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Signature([u8; SIGNATURE_LEN]);

impl Signature {
    /// Parses a `.sig` file, or the same bytes in hexadecimal digits or base64.
    pub fn parse(bytes: &[u8]) -> Result<Self, SignatureError> {
        let decoded = bytes.try_into().ok().or_else(|| decode(bytes));
        decoded.map(Self).ok_or(SignatureError::MalformedSignature)
    }

    /// The content of a `.sig` file.
    pub fn to_bytes(self) -> [u8; SIGNATURE_LEN] {
        self.0
    }

    /// The key that it claims to be made with.
    pub fn public_key(&self) -> PublicKey {
        PublicKey(*self.0.first_chunk().expect("a signature starts with its key"))
    }

    /// Checks that its key has signed these bytes.
    pub fn verify(&self, archive: &[u8]) -> Result<(), SignatureError> {
        let (key, signature) = self.0.split_at(KEY_LEN);
        let verified = UnparsedPublicKey::new(&ED25519, key).verify(archive, signature);
        verified.map_err(|_| SignatureError::Mismatch)
    }
}

/// A publisher's private key.
pub struct SigningKey(Ed25519KeyPair);

impl SigningKey {
    /// The key for 32 secret random bytes.
    pub fn from_seed(seed: &[u8; 32]) -> Self {
        Self(Ed25519KeyPair::from_seed_unchecked(seed).expect("any 32 bytes are a seed"))
    }

    /// Its public half.
    pub fn public_key(&self) -> PublicKey {
        PublicKey(self.0.public_key().as_ref().try_into().expect("an Ed25519 key has 32 bytes"))
    }

    /// Signs an archive.
    pub fn sign(&self, archive: &[u8]) -> Signature {
        let bytes = [self.0.public_key().as_ref(), self.0.sign(archive).as_ref()].concat();
        Signature(bytes.try_into().expect("an Ed25519 signature has 64 bytes"))
    }
}

/// Decodes text, which `base64` and `xxd` wrap into lines.
fn decode<const N: usize>(text: &[u8]) -> Option<[u8; N]> {
    let mut text = text.strip_prefix("\u{feff}".as_bytes()).unwrap_or(text).to_vec();
    text.retain(|byte| !byte.is_ascii_whitespace());
    let hex = hex_simd::decode_to_vec(&text).ok();
    hex.or_else(|| base64_simd::forgiving_decode_to_vec(&text).ok())?.try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The first test vector of RFC 8032, whose message is empty.
    const SEED: &str = "9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60";
    const KEY: &str = "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a";
    const SIGNED: &str = "e5564300c360ac729086e2cc806e828a84877f1eb8e5d974d873e06522490155\
                          5fb8821590a33bacc61e39701cf9b46bd25bf5f0595bbe24655141438e7a100b";

    fn signature() -> Signature {
        SigningKey::from_seed(&decode(SEED.as_bytes()).expect("32 bytes")).sign(b"")
    }

    #[test]
    fn a_signature_holds_for_its_bytes_only() {
        assert_eq!(signature().public_key().to_string(), KEY);
        assert_eq!(signature().verify(b""), Ok(()));
        assert_eq!(signature().verify(b"x"), Err(SignatureError::Mismatch));
    }

    #[test]
    fn every_encoding_is_read() {
        let raw = signature().to_bytes();
        let base64 = base64_simd::STANDARD.encode_to_string(raw);
        for encoded in [&raw, base64.as_bytes(), format!("{KEY}\r\n{SIGNED}\n").as_bytes()] {
            assert_eq!(Signature::parse(encoded), Ok(signature()));
        }
        assert_eq!(Signature::parse(SIGNED.as_bytes()), Err(SignatureError::MalformedSignature));
        assert_eq!(PublicKey::parse(&KEY[2..]), Err(SignatureError::MalformedKey));
    }
}
