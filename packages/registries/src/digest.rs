//! SHA-256 and SHA-512 digests of artifacts, and a hasher whose state can be saved.

use std::fmt;

use coffer_types::{ChecksumAlgorithm, ChecksumValue};
use sha2::digest::common::hazmat::SerializableState;
use sha2::{Digest as _, Sha256, Sha512};

use crate::text::hex;

#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Algorithm {
    Sha256,
    Sha512,
}

impl Algorithm {
    pub(crate) fn named(name: &str) -> Option<Self> {
        [Self::Sha256, Self::Sha512].into_iter().find(|it| it.parts().0 == name)
    }

    /// Its name, and how many hexadecimal digits its digests have.
    fn parts(self) -> (&'static str, usize) {
        match self {
            Self::Sha256 => ("sha256", 64),
            Self::Sha512 => ("sha512", 128),
        }
    }
}

/// A digest, written as in `sha256:9f86…`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Digest {
    pub(crate) algorithm: Algorithm,
    pub(crate) hex: String,
}

impl Digest {
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let (name, hex) = text.split_once(':')?;
        let algorithm = Algorithm::named(name)?;
        let is_digit = |byte: u8| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
        let is_valid = hex.len() == algorithm.parts().1 && hex.bytes().all(is_digit);
        is_valid.then(|| Self { algorithm, hex: hex.to_owned() })
    }

    pub(crate) fn sha256(hex: String) -> Self {
        Self { algorithm: Algorithm::Sha256, hex }
    }

    pub(crate) fn of(algorithm: Algorithm, bytes: &[u8]) -> Self {
        let mut hasher = Hasher::new(algorithm);
        hasher.update(bytes);
        hasher.finish()
    }
}

impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.algorithm.parts().0, self.hex)
    }
}

/// A digest that is being computed. It can be stored, and continued after a restart.
#[derive(Clone)]
pub(crate) enum Hasher {
    Sha256(Sha256),
    Sha512(Sha512),
}

impl Hasher {
    pub(crate) fn new(algorithm: Algorithm) -> Self {
        match algorithm {
            Algorithm::Sha256 => Self::Sha256(Sha256::new()),
            Algorithm::Sha512 => Self::Sha512(Sha512::new()),
        }
    }

    pub(crate) fn update(&mut self, bytes: &[u8]) {
        match self {
            Self::Sha256(it) => it.update(bytes),
            Self::Sha512(it) => it.update(bytes),
        }
    }

    pub(crate) fn finish(self) -> Digest {
        match self {
            Self::Sha256(it) => Digest::sha256(hex(&it.finalize())),
            Self::Sha512(it) => Digest { algorithm: Algorithm::Sha512, hex: hex(&it.finalize()) },
        }
    }

    pub(crate) fn save(&self) -> String {
        match self {
            Self::Sha256(it) => hex(&it.serialize()),
            Self::Sha512(it) => hex(&it.serialize()),
        }
    }

    pub(crate) fn resume(algorithm: Algorithm, saved: &str) -> Option<Self> {
        let bytes = hex_simd::decode_to_vec(saved).ok()?;
        Some(match algorithm {
            Algorithm::Sha256 => {
                Self::Sha256(Sha256::deserialize(bytes[..].try_into().ok()?).ok()?)
            }
            Algorithm::Sha512 => {
                Self::Sha512(Sha512::deserialize(bytes[..].try_into().ok()?).ok()?)
            }
        })
    }
}

/// One of the checksums that the engine has computed, as hexadecimal digits.
pub(crate) fn checksum(all: &[ChecksumValue], algorithm: ChecksumAlgorithm) -> Option<String> {
    all.iter().find(|sum| sum.algorithm() == algorithm).map(|sum| hex(sum.as_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Open uploads hold such a state. If the library changes its form, they have to begin again.
    #[test]
    fn a_saved_digest_goes_on() {
        let mut hasher = Hasher::new(Algorithm::Sha256);
        hasher.update(b"a");
        let golden = "67e6096a85ae67bb72f36e3c3af54fa57f520e518c68059babd9831f19cde05b\
                      00000000000000000161";
        assert!(hasher.save().starts_with(golden), "{}", hasher.save());
        for algorithm in [Algorithm::Sha256, Algorithm::Sha512] {
            let mut first = Hasher::new(algorithm);
            first.update(&[7; 333]);
            let mut second = Hasher::resume(algorithm, &first.save()).expect("resumed");
            second.update(&[7; 667]);
            assert_eq!(second.finish(), Digest::of(algorithm, &[7; 1_000]));
            assert!(Hasher::resume(algorithm, "00").is_none());
        }
    }
}
