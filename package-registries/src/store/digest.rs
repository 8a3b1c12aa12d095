//! Digests, and finding equal bytes by them.
//!
//! A small object that is named by a digest says at which path such bytes were last put. It is only
//! a hint: bytes are hashed again before they are shared, so that a new file never inherits damage.

use std::fmt;

use coffer_storage_engine::object::{ETag, ObjectError, ReadCondition, VersionInfo};
use coffer_types::package::Checked;
use coffer_types::{ChecksumAlgorithm, ChecksumValue, ObjectKey};
use futures::TryStreamExt;
use sha2::digest::common::hazmat::SerializableState;
use sha2::{Digest as _, Sha256, Sha512};

use super::{Commit, Reader, Stored, Writer, noted};
use crate::failure::{Failure, Kind};
use crate::text::hex;

/// In how many repositories of a bucket equal bytes are looked for.
const NEIGHBOURS_MAX: usize = 64;
/// Objects with more parts or bytes take too many rows to be shared in one commit.
const SHARED_MAX: (u16, u64) = (500, 32 << 30);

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

    fn hint(&self) -> String {
        format!(".coffer/digests/{self}")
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

/// An object of the same bucket whose bytes can be shared.
pub(crate) struct Twin {
    pub(super) key: ObjectKey,
    pub(super) etag: ETag,
}

impl Twin {
    pub(crate) fn of(info: VersionInfo) -> Option<Self> {
        let fits = info.parts.count() <= SHARED_MAX.0 && info.size <= SHARED_MAX.1;
        fits.then_some(Self { key: info.key, etag: info.etag })
    }
}

impl Reader {
    /// Reads an object, and hashes it.
    pub(crate) async fn hash(
        &self,
        path: &str,
        algorithm: Algorithm,
    ) -> Result<(Digest, VersionInfo), ObjectError> {
        let mut read = self.0.get(path, None, ReadCondition::default()).await?;
        let mut hasher = Hasher::new(algorithm);
        while let Some(piece) = read.body.try_next().await? {
            hasher.update(&piece);
            // Bytes from the cache are always ready, and others want to be served meanwhile.
            coffer_http_common::yield_now().await;
        }
        Ok((hasher.finish(), read.info))
    }

    /// The object, if all of it can be read and has this digest.
    pub(crate) async fn intact(&self, path: &str, digest: &Digest) -> Option<VersionInfo> {
        let (found, info) = self.hash(path, digest.algorithm).await.ok()?;
        (found == *digest).then_some(info)
    }

    /// Fails with a sentence unless the object has this digest, and counts it.
    pub(crate) async fn verify(
        &self,
        path: &str,
        digest: &Digest,
        done: &mut Checked,
    ) -> Result<(), Failure> {
        let wrong = match self.hash(path, digest.algorithm).await {
            Ok((found, info)) if found == *digest => {
                (done.objects, done.bytes) = (done.objects + 1, done.bytes + info.size);
                return Ok(());
            }
            Ok((found, _)) => format!("has the digest {found}, not {digest}"),
            Err(ObjectError::NoSuchKey { .. }) => "is missing".to_owned(),
            Err(error) => format!("cannot be read ({error})"),
        };
        let message = format!("{path} {wrong}: publishing the same bytes again mends it");
        Err(Failure::new(Kind::Conflict, message))
    }

    /// Where bytes with this digest were last put.
    pub(crate) async fn hint(&self, digest: &Digest) -> Option<String> {
        let info = self.head(&digest.hint()).await.ok()??;
        noted(&info, "path").map(str::to_owned)
    }
}

impl Writer {
    /// The repositories of its bucket, this one first.
    pub(crate) fn neighbours(&self) -> impl Iterator<Item = Reader> + use<> {
        self.objects.neighbours().into_iter().take(NEIGHBOURS_MAX).map(Reader)
    }

    /// An intact object with this digest, other than the one at `own`.
    pub(crate) async fn twin(&self, digest: &Digest, own: &str) -> Option<Twin> {
        for (at, reader) in self.neighbours().enumerate() {
            if let Some(path) = reader.hint(digest).await.filter(|path| at > 0 || path != own)
                && let Some(info) = reader.intact(&path, digest).await
            {
                return Twin::of(info);
            }
        }
        None
    }
}

impl Commit<'_> {
    /// Notes that bytes with this digest lie at a path.
    pub(crate) async fn put_hint(&mut self, digest: &Digest, path: &str) -> Result<(), Failure> {
        let hint = digest.hint();
        self.put_bytes(Stored::at(&hint, "text/plain").noting("path", path.to_owned()), "").await
    }

    /// Removes that note, unless it names another path.
    pub(crate) async fn delete_hint(&mut self, digest: &Digest, path: &str) -> Result<(), Failure> {
        if self.writer.hint(digest).await.as_deref() == Some(path) {
            self.delete(&digest.hint())?;
        }
        Ok(())
    }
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
