//! Tests of frames and formats, and of encryption in a whole engine.

pub(crate) mod engine;
mod formats;
mod frames;

use coffer_types::Rand;

/// The same byte again and again.
#[derive(Debug)]
struct Fixed(u8);

impl Rand for Fixed {
    fn fill(&self, out: &mut [u8]) {
        out.fill(self.0);
    }
}

/// Bytes that follow from a seed, and in which no two frames are alike.
fn pattern(seed: u64, len: usize) -> Vec<u8> {
    let mut bytes = vec![0; len];
    blake3::Hasher::new().update(&seed.to_le_bytes()).finalize_xof().fill(&mut bytes);
    bytes
}
