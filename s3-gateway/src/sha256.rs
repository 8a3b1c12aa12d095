//! SHA-256 for signatures and signed payloads. The protocol library's implementation has no vector
//! code, so on processors without SHA instructions it is much slower than aws-lc's.

use aws_lc_rs::digest::{self, Context, Digest, SHA256};

/// An unfinished hash.
pub(crate) struct Sha256(Context);

impl Sha256 {
    pub(crate) fn new() -> Self {
        Self(Context::new(&SHA256))
    }

    /// The hash of one slice. Unlike [`Self::new`], this does not allocate.
    pub(crate) fn checksum(bytes: &[u8]) -> [u8; 32] {
        to_array(&digest::digest(&SHA256, bytes))
    }

    pub(crate) fn update(&mut self, bytes: &[u8]) {
        self.0.update(bytes);
    }

    pub(crate) fn finalize(self) -> [u8; 32] {
        to_array(&self.0.finish())
    }
}

fn to_array(digest: &Digest) -> [u8; 32] {
    digest.as_ref().try_into().expect("SHA-256 has 32 bytes")
}
