//! Plain CRC-64/NVME, with the fastest instructions that the processor has.

#[cfg(target_arch = "x86_64")]
mod avx2;

use crc_fast::{CrcAlgorithm, Digest};

/// Shorter inputs do not repay the setup of a digest and of wide vectors.
const LONG: usize = 4 << 10;

/// The checksum of bytes that arrive in pieces.
#[derive(Clone, Debug)]
pub(crate) struct Crc64(Digest);

impl Crc64 {
    pub(crate) fn new() -> Self {
        Self(Digest::new(CrcAlgorithm::Crc64Nvme))
    }

    pub(crate) fn update(&mut self, bytes: &[u8]) {
        #[cfg(target_arch = "x86_64")]
        let bytes = if bytes.len() < LONG { bytes } else { avx2::consume(&mut self.0, bytes) };
        self.0.update(bytes);
    }

    pub(crate) fn finalize(&self) -> u64 {
        self.0.finalize()
    }
}

/// Plain CRC-64/NVME.
pub fn crc64(bytes: &[u8]) -> u64 {
    if bytes.len() < LONG {
        return crc_fast::crc64_nvme(bytes);
    }
    let mut crc = Crc64::new();
    crc.update(bytes);
    crc.finalize()
}

/// Plain CRC-64/NVME of parts that follow each other.
pub fn crc64_parts(parts: &[&[u8]]) -> u64 {
    if let [one] = parts {
        return crc64(one);
    }
    let mut crc = Crc64::new();
    for part in parts {
        crc.update(part);
    }
    crc.finalize()
}

#[cfg(test)]
mod tests {
    use proptest::array::uniform3;
    use proptest::prelude::*;

    use super::*;

    fn noise(len: usize) -> Vec<u8> {
        let mut bytes = vec![0; len];
        blake3::Hasher::new().finalize_xof().fill(&mut bytes);
        bytes
    }

    #[test]
    fn any_length_and_alignment_gives_the_checksum_of_the_library() {
        let bytes = noise(17 * LONG);
        for len in (LONG - 1..LONG + 600).chain([0, 1, 16 * LONG]) {
            let bytes = &bytes[len % 61..][..len];
            assert_eq!(crc64(bytes), crc_fast::crc64_nvme(bytes), "{len} bytes");
        }
    }

    proptest! {
        #[test]
        fn parts_give_the_checksum_of_the_whole(mut cuts in uniform3(0..6 * LONG)) {
            cuts.sort_unstable();
            let [start, middle, end] = cuts;
            let bytes = noise(end);
            let parts = [&bytes[start..middle], &bytes[middle..]];
            prop_assert_eq!(crc64_parts(&parts), crc_fast::crc64_nvme(&bytes[start..]));
        }
    }
}
