//! A file of an index that is compressed and hashed while it is written.

use std::io::Write;

use flate2::Compression;
use flate2::write::GzEncoder;
use sha2::{Digest, Sha256};

use super::memory::IndexFile;
use crate::text::hex;

/// An encoder takes about as much, so the many short lists of a suite get one only at their end.
const PENDING_MAX: usize = 256 << 10;

#[derive(Default)]
pub(crate) struct Compressed {
    pending: String,
    encoder: Option<GzEncoder<Vec<u8>>>,
    hasher: Sha256,
    size: usize,
}

pub(crate) struct Gzipped {
    pub(crate) file: IndexFile,
    pub(crate) plain_sha256: String,
    pub(crate) plain_size: usize,
}

impl Compressed {
    pub(crate) fn push(&mut self, text: &str) {
        self.pending.push_str(text);
        if self.pending.len() > PENDING_MAX {
            self.encoder = Some(self.drain());
        }
    }

    fn drain(&mut self) -> GzEncoder<Vec<u8>> {
        let mut encoder =
            self.encoder.take().unwrap_or_else(|| GzEncoder::new(Vec::new(), Compression::new(2)));
        encoder.write_all(self.pending.as_bytes()).expect("in memory");
        self.hasher.update(&self.pending);
        self.size += self.pending.len();
        self.pending.clear();
        encoder
    }

    pub(crate) fn finish(mut self) -> Gzipped {
        let file = IndexFile::new(self.drain().finish().expect("in memory"));
        Gzipped { file, plain_sha256: hex(&self.hasher.finalize()), plain_size: self.size }
    }
}
