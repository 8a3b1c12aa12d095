//! `retired_root_key`. Version 1: a list of 32 bytes each, the SHA-256 of every secret that was
//! rotated out under this access key id.

use zeroize::Zeroizing;

use super::RecordError;

pub use coffer_storage_engine::documents::kinds::RETIRED_ROOT_KEY;

pub fn encode(digests: &[[u8; 32]]) -> Zeroizing<Vec<u8>> {
    super::encode(1, &digests)
}

pub fn decode(bytes: &[u8]) -> Result<Vec<[u8; 32]>, RecordError> {
    super::decode(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn golden_bytes_of_version_1() {
        let golden = [&[1, 1][..], &[7; 32]].concat();
        assert_eq!(*encode(&[[7; 32]]), golden);
        assert_eq!(decode(&golden).expect("decodes"), [[7; 32]]);
    }
}
