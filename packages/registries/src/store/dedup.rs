//! Deduplication: finds an object with equal bytes by its digest.
//!
//! A small object that is named by a digest says at which path such bytes were last put. It is only
//! a hint: bytes are hashed again before they are shared, so that a new file never inherits damage.

use std::sync::Arc;

use bytes::Bytes;
use coffer_package_types::Checked;
use coffer_storage_engine::object::{ETag, ObjectError, ReadCondition, VersionInfo};
use coffer_types::ObjectKey;
use futures::TryStreamExt;

use super::{Commit, Reader, Stored, Wanted, Writer, noted};
use crate::digest::{Algorithm, Digest, Hasher};
use crate::failure::{Failure, Kind};

/// In how many repositories of a bucket equal bytes are looked for.
const NEIGHBOURS_MAX: usize = 64;
/// Objects with more parts or bytes take too many rows to be shared in one commit.
const SHARED_MAX: (u16, u64) = (500, 32 << 30);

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

fn hint_path(digest: &Digest) -> String {
    format!(".coffer/digests/{digest}")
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
            Err(error) => {
                let is_damage = match &error {
                    ObjectError::Tier(tier) => tier.problem.is_damage(),
                    ObjectError::Corrupt | ObjectError::Missing | ObjectError::Unreadable(_) => {
                        true
                    }
                    _ => false,
                };
                if !is_damage {
                    let message = format!("{path} could not be checked: {error}");
                    return Err(Failure::new(Kind::Conflict, message));
                }
                format!("cannot be read ({error})")
            }
        };
        let message = format!("{path} {wrong}: publishing the same bytes again repairs it");
        Err(Failure::new(Kind::Conflict, message))
    }

    /// Where bytes with this digest were last put.
    pub(crate) async fn hint(&self, digest: &Digest) -> Option<String> {
        let info = self.head(&hint_path(digest)).await.ok()??;
        noted(&info, "path").map(str::to_owned)
    }
}

impl Writer {
    /// The repositories of its bucket, this one first.
    pub(crate) fn neighbours(&self) -> impl Iterator<Item = Reader> + use<> {
        let shared = Arc::clone(&self.shared);
        let all = self.objects.neighbours().into_iter().take(NEIGHBOURS_MAX);
        all.map(move |it| Reader::new(&shared, it))
    }

    /// An intact object with this digest, other than the one at `own`.
    pub(crate) async fn twin(&self, digest: &Digest, own: &str) -> Option<Twin> {
        for (at, reader) in self.neighbours().enumerate() {
            if let Some(path) = reader.hint(digest).await.filter(|path| at > 0 || path != own)
                // A new file must neither inherit a storage class, nor wait for a download from its tier.
                && reader.head(&path).await.is_ok_and(|it| it.is_some_and(|it| it.class == 0))
                && let Some(info) = reader.intact(&path, digest).await
            {
                // A shared object keeps its encryption, which must be what a new body would get.
                let new = self.stage_bytes(Bytes::new(), Wanted::default()).await.ok()?;
                let is_protected_alike = info.encryption == new.encryption();
                return Twin::of(info).filter(|_| is_protected_alike);
            }
        }
        None
    }
}

impl Commit<'_> {
    /// Notes that bytes with this digest lie at a path.
    pub(crate) async fn put_hint(&mut self, digest: &Digest, path: &str) -> Result<(), Failure> {
        let hint = hint_path(digest);
        self.put_bytes(Stored::at(&hint, "text/plain").noting("path", path.to_owned()), "").await
    }

    /// Removes that note, unless it names another path.
    pub(crate) async fn delete_hint(&mut self, digest: &Digest, path: &str) -> Result<(), Failure> {
        if self.writer.hint(digest).await.as_deref() == Some(path) {
            self.delete(&hint_path(digest))?;
        }
        Ok(())
    }
}
