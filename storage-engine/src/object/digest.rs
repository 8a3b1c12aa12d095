//! Digests of a body, computed while its bytes arrive.
//!
//! The MD5 is the entity tag. It is updated later than the other digests, because it may be
//! computed together with those of other bodies. Checksums that the sender claims are compared
//! before anything is committed. Reads verify the CRC64 of each 64 KiB block. The CRC64 of the
//! whole body is computed by the caller, and is the checksum of a body for which no other was
//! requested.

use bytes::Bytes;
use coffer_types::{ChecksumAlgorithm, ChecksumValue};
use crc_fast::CrcAlgorithm;
use xxhash_rust::xxh3::Xxh3Default;
use xxhash_rust::xxh64::Xxh64;

use super::ObjectError;
use super::body::ExpectedDigests;
use crate::md5::{Backlog, Md5, PooledMd5};
use crate::metadata::MetadataError;
use crate::store::Store;

/// A checksum that is being computed.
#[allow(clippy::large_enum_variant)] // a few per upload; boxing would cost more
enum Running {
    Crc(ChecksumAlgorithm, crc_fast::Digest),
    Sha(ChecksumAlgorithm, aws_lc_rs::digest::Context),
    Md5(Md5),
    Xxh64(Xxh64),
    /// With 64 or 128 bits. Boxed, because its state is larger than all others together.
    Xxh3(ChecksumAlgorithm, Box<Xxh3Default>),
}

impl Running {
    fn new(algorithm: ChecksumAlgorithm) -> Self {
        use aws_lc_rs::digest::{Context, SHA1_FOR_LEGACY_USE_ONLY, SHA256, SHA512};
        let crc = |kind| Self::Crc(algorithm, crc_fast::Digest::new(kind));
        match algorithm {
            ChecksumAlgorithm::Crc32 => crc(CrcAlgorithm::Crc32IsoHdlc),
            ChecksumAlgorithm::Crc32c => crc(CrcAlgorithm::Crc32Iscsi),
            ChecksumAlgorithm::Crc64Nvme => crc(CrcAlgorithm::Crc64Nvme),
            ChecksumAlgorithm::Sha1 => {
                Self::Sha(algorithm, Context::new(&SHA1_FOR_LEGACY_USE_ONLY))
            }
            ChecksumAlgorithm::Sha256 => Self::Sha(algorithm, Context::new(&SHA256)),
            ChecksumAlgorithm::Sha512 => Self::Sha(algorithm, Context::new(&SHA512)),
            ChecksumAlgorithm::Md5 => Self::Md5(Md5::new()),
            ChecksumAlgorithm::XxHash64 => Self::Xxh64(Xxh64::new(0)),
            ChecksumAlgorithm::XxHash3 | ChecksumAlgorithm::XxHash128 => {
                Self::Xxh3(algorithm, Box::default())
            }
        }
    }

    fn update(&mut self, bytes: &[u8]) {
        match self {
            Self::Crc(_, digest) => digest.update(bytes),
            Self::Sha(_, context) => context.update(bytes),
            Self::Md5(md5) => md5.update(bytes),
            Self::Xxh64(state) => state.update(bytes),
            Self::Xxh3(_, state) => state.update(bytes),
        }
    }

    fn finish(self) -> ChecksumValue {
        let value = match self {
            Self::Crc(algorithm, digest) => {
                let value = digest.finalize().to_be_bytes();
                ChecksumValue::new(algorithm, &value[8 - algorithm.len()..])
            }
            Self::Sha(algorithm, context) => {
                ChecksumValue::new(algorithm, context.finish().as_ref())
            }
            Self::Md5(md5) => ChecksumValue::new(ChecksumAlgorithm::Md5, &md5.finish()),
            Self::Xxh64(state) => {
                ChecksumValue::new(ChecksumAlgorithm::XxHash64, &state.digest().to_be_bytes())
            }
            Self::Xxh3(algorithm @ ChecksumAlgorithm::XxHash128, state) => {
                ChecksumValue::new(algorithm, &state.digest128().to_be_bytes())
            }
            Self::Xxh3(algorithm, state) => {
                ChecksumValue::new(algorithm, &state.digest().to_be_bytes())
            }
        };
        value.expect("the digest has the length of its algorithm")
    }
}

/// All digests of one body.
pub(crate) struct Digests {
    md5: Md5Place,
    running: Vec<Running>,
    /// Whether to return the CRC64: it was requested, or no other was.
    keeps_crc64: bool,
    len: u64,
}

/// Where the MD5 of a body is.
enum Md5Place {
    Here(Md5),
    Pooled(PooledMd5),
}

/// Digests of a whole body, which match those that its sender claimed.
pub(crate) struct Verified {
    pub(crate) md5: [u8; 16],
    /// The requested ones; the CRC64 if none was requested.
    pub(crate) checksums: Vec<ChecksumValue>,
    /// Plain CRC64-NVME.
    pub(crate) crc64: u64,
}

impl Digests {
    pub(crate) fn new(mut algorithms: Vec<ChecksumAlgorithm>) -> Self {
        algorithms.sort_unstable();
        algorithms.dedup();
        let asked = algorithms.len();
        algorithms.retain(|algorithm| *algorithm != ChecksumAlgorithm::Crc64Nvme);
        let keeps_crc64 = algorithms.is_empty() || algorithms.len() < asked;
        let running = algorithms.into_iter().map(Running::new).collect();
        Self { md5: Md5Place::Here(Md5::new()), running, keeps_crc64, len: 0 }
    }

    /// The number of bytes so far.
    pub(crate) fn len(&self) -> u64 {
        self.len
    }

    /// Updates all digests except the MD5.
    pub(crate) fn update(&mut self, bytes: &[u8]) {
        for running in &mut self.running {
            running.update(bytes);
        }
        self.len += bytes.len() as u64;
    }

    /// Updates the MD5: here while the pieces are short in total, in the pool from the first long
    /// ones on. The call waits only if the pool is far behind.
    pub(crate) async fn update_md5(
        &mut self,
        store: &Store,
        pieces: &[Bytes],
    ) -> Result<(), MetadataError> {
        let limits = store.limits();
        if let Md5Place::Here(md5) = &self.md5
            && pieces.iter().map(Bytes::len).sum::<usize>() >= limits.md5_apart_min
        {
            let backlog = Backlog {
                per_body: limits.fragment_max,
                total: limits.queue_bytes / 4,
                deferred: 2 * limits.fragment_max,
            };
            self.md5 = Md5Place::Pooled(store.md5_pool().resume(md5.clone(), backlog));
        }
        match &mut self.md5 {
            Md5Place::Here(md5) => {
                for piece in pieces {
                    md5.update(piece);
                }
            }
            Md5Place::Pooled(md5) => {
                md5.update(pieces).await.map_err(|_| MetadataError::Unavailable)?;
            }
        }
        Ok(())
    }

    /// Has the MD5 catch up and free its pieces in the background, even if no more arrive.
    pub(crate) fn drain_md5(&self) {
        if let Md5Place::Pooled(md5) = &self.md5 {
            md5.drain();
        }
    }

    /// Finishes the digests, and compares them with those that the sender claimed.
    pub(crate) async fn verify(
        self,
        expected: &ExpectedDigests,
        crc64: u64,
    ) -> Result<Verified, ObjectError> {
        let md5 = match self.md5 {
            Md5Place::Here(md5) => md5.finish(),
            Md5Place::Pooled(md5) => md5.finish().await.map_err(|_| MetadataError::Unavailable)?,
        };
        if expected.md5.is_some_and(|expected| expected != md5) {
            return Err(ObjectError::Md5Mismatch);
        }
        let mut checksums: Vec<_> = self.running.into_iter().map(Running::finish).collect();
        if self.keeps_crc64 {
            checksums.push(crc64_value(crc64));
        }
        for wanted in &expected.checksums {
            let algorithm = wanted.algorithm();
            let actual = checksums.iter().find(|actual| actual.algorithm() == algorithm);
            if let Some(actual) = actual.filter(|actual| *actual != wanted) {
                return Err(ObjectError::ChecksumMismatch { actual: actual.clone() });
            }
        }
        Ok(Verified { md5, checksums, crc64 })
    }
}

/// A CRC64-NVME as a checksum.
pub(crate) fn crc64_value(crc64: u64) -> ChecksumValue {
    ChecksumValue::new(ChecksumAlgorithm::Crc64Nvme, &crc64.to_be_bytes()).expect("eight bytes")
}

/// The checksum of bytes that are in memory, in one or several pieces.
pub fn checksum_of(algorithm: ChecksumAlgorithm, pieces: &[impl AsRef<[u8]>]) -> ChecksumValue {
    let mut running = Running::new(algorithm);
    for piece in pieces {
        running.update(piece.as_ref());
    }
    running.finish()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::drive::testing::TestRuntime;

    fn digests(algorithm: ChecksumAlgorithm, pieces: [&'static [u8]; 2]) -> Digests {
        let mut digests = Digests::new(vec![algorithm]);
        for piece in pieces {
            digests.update(piece);
            if let Md5Place::Here(md5) = &mut digests.md5 {
                md5.update(piece);
            }
        }
        digests
    }

    /// The check values of the algorithms' catalogues, for the text "123456789".
    #[test]
    fn known_answers() {
        let cases: [(ChecksumAlgorithm, &[u8]); 3] = [
            (ChecksumAlgorithm::Crc32, &[0xcb, 0xf4, 0x39, 0x26]),
            (ChecksumAlgorithm::Crc32c, &[0xe3, 0x06, 0x92, 0x83]),
            (ChecksumAlgorithm::Crc64Nvme, &[0xae, 0x8b, 0x14, 0x86, 0x0a, 0x79, 0x98, 0x88]),
        ];
        for (algorithm, answer) in cases {
            let digests = digests(algorithm, [b"1234", b"56789"]);
            let crc64 = crate::format::crc64(b"123456789");
            let expected = ExpectedDigests::default();
            let verified = TestRuntime::default().run(digests.verify(&expected, crc64));
            let verified = verified.unwrap_or_else(|error| panic!("{error}"));
            assert_eq!(verified.checksums[0].as_bytes(), answer, "{algorithm:?}");
            assert_eq!(verified.md5[..4], [0x25, 0xf9, 0xe7, 0x94]);
        }
    }

    #[test]
    fn a_wrong_claim_is_named() {
        let claim = |md5, checksums| {
            let digests = digests(ChecksumAlgorithm::Sha256, [b"x", b""]);
            let expected = ExpectedDigests { md5, checksums };
            TestRuntime::default().run(digests.verify(&expected, 0)).err()
        };
        assert!(matches!(claim(Some([0; 16]), Vec::new()), Some(ObjectError::Md5Mismatch)));
        let wrong = ChecksumValue::new(ChecksumAlgorithm::Sha256, &[0; 32]).expect("32 bytes");
        assert!(matches!(claim(None, vec![wrong]), Some(ObjectError::ChecksumMismatch { .. })));
    }
}
