//! The cluster key file, and the secrets that are derived from it.
//!
//! Each line holds one key as 64 hexadecimal digits. Empty lines and comments (`#`) are ignored.
//! A node presents the first key and accepts all, so that keys can be rotated node by node.
//! The derivations are part of the protocol: nodes of all versions must agree on them.

use std::fmt;
use std::sync::Arc;

use rustls::crypto::aws_lc_rs::sign::any_eddsa_type;
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer};
use rustls::sign::CertifiedKey;
use zeroize::Zeroizing;

/// The most keys in a file. A rotation needs two.
const KEYS_MAX: usize = 16;
/// What precedes the seed of an Ed25519 key in PKCS #8 (RFC 8410).
const PKCS8_PREFIX: &[u8] = b"\x30\x2e\x02\x01\x00\x30\x05\x06\x03\x2b\x65\x70\x04\x22\x04\x20";

/// Why a key file is rejected. The messages never quote it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum KeyFileError {
    /// No line holds a key.
    #[error("it holds no key; create one with: openssl rand -hex 32")]
    Empty,
    /// This line, counted from 1, is not a key.
    #[error("line {0} is not 64 hexadecimal digits; create a key with: openssl rand -hex 32")]
    Malformed(usize),
    /// There are too many keys.
    #[error("it holds more than {KEYS_MAX} keys; remove the old ones")]
    TooMany,
}

/// The keys of a key file; at least one.
#[derive(Clone, PartialEq)]
pub struct ClusterKeys(Vec<Key>);

#[derive(Clone)]
struct Key {
    secret: Zeroizing<[u8; 32]>,
    pair: Arc<CertifiedKey>,
}

impl ClusterKeys {
    /// Parses the text of a key file.
    pub fn parse(text: &str) -> Result<Self, KeyFileError> {
        let mut keys = Vec::with_capacity(KEYS_MAX);
        for (index, line) in text.trim_start_matches('\u{feff}').lines().enumerate() {
            let digits = line.split('#').next().unwrap_or_default().trim();
            if digits.is_empty() {
                continue;
            }
            if keys.len() == KEYS_MAX {
                return Err(KeyFileError::TooMany);
            }
            keys.push(Key::parse(digits).ok_or(KeyFileError::Malformed(index + 1))?);
        }
        if keys.is_empty() { Err(KeyFileError::Empty) } else { Ok(Self(keys)) }
    }

    /// Short public names of the keys, with which an operator can compare the logs of two nodes.
    pub fn fingerprints(&self) -> Vec<String> {
        self.0.iter().map(|key| blake3::hash(key.public()).to_hex()[..8].to_owned()).collect()
    }

    /// The TLS key pair of this node.
    pub(super) fn presented(&self) -> Arc<CertifiedKey> {
        Arc::clone(&self.0[0].pair)
    }

    /// Whether a peer may present this public key.
    pub(super) fn accepts(&self, public: &[u8]) -> bool {
        self.0.iter().any(|key| key.public() == public)
    }

    /// For each key, a value that only its holders can compute from `challenge`.
    pub(super) fn proofs(&self, challenge: &[u8]) -> Vec<blake3::Hash> {
        self.0.iter().map(|key| key.sign("coffer cluster v1 key proof", challenge)).collect()
    }

    /// The key of a node's stateless resets. It outlives the process, so that a restarted node can
    /// end its old connections at once. It differs between nodes, as RFC 9000 (21.11) requires.
    pub(super) fn reset_key(&self, address: &str) -> blake3::Hash {
        self.0[0].sign("coffer cluster v1 stateless reset", address.as_bytes())
    }
}

impl Key {
    fn parse(digits: &str) -> Option<Self> {
        let bytes = Zeroizing::new(hex_simd::decode_to_vec(digits).ok()?);
        let secret = Zeroizing::new(<[u8; 32]>::try_from(&bytes[..]).ok()?);
        let seed = Zeroizing::new(blake3::derive_key("coffer cluster v1 TLS key", &*secret));
        let document = Zeroizing::new([PKCS8_PREFIX, &seed[..]].concat());
        let private = any_eddsa_type(&PrivatePkcs8KeyDer::from(&document[..])).ok()?;
        let public = CertificateDer::from(private.public_key()?.to_vec());
        Some(Self { secret, pair: Arc::new(CertifiedKey::new(vec![public], private)) })
    }

    fn public(&self) -> &[u8] {
        &self.pair.cert[0]
    }

    fn sign(&self, purpose: &str, message: &[u8]) -> blake3::Hash {
        blake3::keyed_hash(&Zeroizing::new(blake3::derive_key(purpose, &*self.secret)), message)
    }
}

impl PartialEq for Key {
    fn eq(&self, other: &Self) -> bool {
        self.public() == other.public()
    }
}

impl fmt::Debug for ClusterKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("ClusterKeys").field(&self.fingerprints()).finish()
    }
}
