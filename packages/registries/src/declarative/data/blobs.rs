//! Content-addressed blobs, and the locators through which unused ones are collected.
//!
//! A blob is stored at its store's templated path. Its locator records that path, so the blob is
//! still found after the template changes. A locator is rewritten whenever the blob is uploaded, or
//! gains or loses a reference: a sweep deletes a blob only if the locator is the one it saw.

use std::pin::pin;

use bytes::Bytes;
use coffer_repo_schema::{BlobStore, Document, Schema, Value};
use coffer_storage_engine::changes::Staged;
use coffer_storage_engine::object::body::ExpectedDigests;
use coffer_storage_engine::object::{ETag, ObjectError};
use coffer_types::{ChecksumAlgorithm, Timestamp};
use futures::{Stream, StreamExt};
use serde::{Deserialize, Serialize};

use super::view::View;
use crate::declarative::loaded::{self, Loaded};
use crate::digest::{Algorithm, Digest, checksum};
use crate::failure::{Failure, Kind, quoted};
use crate::json;
use crate::store::{Commit, Expect, Reader, Stored, Wanted, Writer, noted};

/// Followed by `STORE/HEX`.
pub(crate) const LOCATORS: &str = ".coffer/declarative/blobs/";
/// The metadata of a blob's object that names its store.
pub(crate) const STORE_NOTE: &str = "store";

/// A stored blob.
#[derive(Clone, Debug)]
pub(crate) struct Blob {
    pub(crate) store: String,
    /// `sha256:` and 64 hexadecimal digits.
    pub(crate) digest: String,
    pub(crate) size: u64,
    pub(crate) path: String,
}

impl Blob {
    pub(super) fn hex(&self) -> &str {
        self.digest.trim_start_matches("sha256:")
    }
}

/// Where a blob is, and when it was last uploaded, referenced or released.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Locator {
    pub(crate) path: String,
    pub(crate) size: u64,
    pub(crate) time: Timestamp,
    /// Gives every rewrite a new entity tag.
    id: String,
}

/// What is known about a blob before it arrives.
#[derive(Default)]
pub(crate) struct Upload<'a> {
    pub(crate) length: Option<u64>,
    /// A blob with another digest is not stored.
    pub(crate) expected: Option<&'a str>,
    /// Further digests that it must have, from the headers of a request.
    pub(crate) claimed: ExpectedDigests,
}

/// The hexadecimal digits of a digest that is written with or without `sha256:`.
fn hex_of(digest: &str) -> Option<String> {
    let hex = digest.strip_prefix("sha256:").unwrap_or(digest);
    (hex.len() == 64 && hex.bytes().all(|byte| byte.is_ascii_hexdigit()))
        .then(|| hex.to_ascii_lowercase())
}

fn parse_digest(digest: &str) -> Result<Digest, Failure> {
    hex_of(digest).map(Digest::sha256).ok_or_else(|| {
        let message =
            format!("{} is not a SHA-256 digest of 64 hexadecimal digits", quoted(digest));
        Failure::invalid(message).coded("INVALID_DIGEST")
    })
}

/// The digest as `sha256:` and lower-case digits.
pub(crate) fn canonical_digest(digest: &str) -> Result<String, Failure> {
    Ok(parse_digest(digest)?.to_string())
}

/// Where a blob is, unless it was stored under an earlier schema.
pub(crate) fn templated_path(store: &BlobStore, digest: &str) -> Result<String, Failure> {
    Ok(store.path_of(&parse_digest(digest)?.hex))
}

fn locator_path(store: &str, hex: &str) -> String {
    format!("{LOCATORS}{store}/{hex}")
}

pub(crate) async fn read_locator(
    reader: &Reader,
    store: &str,
    hex: &str,
) -> Result<Option<(Locator, ETag)>, Failure> {
    reader.json(&locator_path(store, hex)).await
}

/// The blobs that a document keeps alive, as hexadecimal digits.
pub(crate) fn references(schema: &Schema, document: &Document, value: &Value) -> Vec<String> {
    let marks =
        schema.gc.mark_blobs_by.iter().filter(|mark| schema[mark.document].name == document.name);
    marks.flat_map(|mark| mark.strings_in(value)).filter_map(hex_of).collect()
}

impl View<'_> {
    pub(crate) async fn find_blob(
        self,
        store: &BlobStore,
        digest: &str,
    ) -> Result<Option<Blob>, Failure> {
        let (digest, reader) = (parse_digest(digest)?, self.source.reader);
        self.source.spend()?;
        let path = store.path_of(&digest.hex);
        let (path, size) = match reader.head(&path).await? {
            Some(info) => (path, info.size),
            None => match read_locator(reader, &store.name, &digest.hex).await? {
                Some((locator, _)) => (locator.path, locator.size),
                None => return Ok(None),
            },
        };
        Ok(Some(Blob { store: store.name.clone(), digest: digest.to_string(), size, path }))
    }

    pub(crate) async fn blob(self, store: &BlobStore, digest: &str) -> Result<Blob, Failure> {
        self.find_blob(store, digest).await?.ok_or_else(|| not_found(store, digest))
    }

    /// Reads the stored bytes, and fails unless they have this digest.
    pub(crate) async fn verify_blob(self, store: &BlobStore, digest: &str) -> Result<(), Failure> {
        let blob = self.blob(store, digest).await?;
        let problem = match self.source.reader.hash(&blob.path, Algorithm::Sha256).await {
            Ok((found, _)) if found.to_string() == blob.digest => return Ok(()),
            Ok((found, _)) => format!("has the digest {found}"),
            Err(ObjectError::Corrupt) => "is damaged".to_owned(),
            Err(ObjectError::NoSuchKey { .. }) => return Err(not_found(store, digest)),
            Err(error) => return Err(error.into()),
        };
        let message =
            format!("the stored blob {} {problem}: upload it again to repair it", blob.digest);
        Err(Failure::new(Kind::Unprocessable, message).coded("DIGEST_MISMATCH"))
    }
}

fn not_found(store: &BlobStore, digest: &str) -> Failure {
    let message = format!("the blob store {} has no blob {digest}", store.name);
    Failure::not_found(message).coded("BLOB_NOT_FOUND")
}

/// Stores a blob durably. It is collected after the grace period unless a document refers to it.
pub(crate) async fn put_blob(
    writer: &Writer,
    loaded: &Loaded,
    store: &BlobStore,
    upload: Upload<'_>,
    body: impl Stream<Item = Result<Bytes, Failure>> + Send,
) -> Result<Blob, Failure> {
    let expected = upload.expected.map(parse_digest).transpose()?;
    let wanted = Wanted::artifact(upload.length).expecting(upload.claimed);
    let staged = receive(writer, store, wanted, body).await?;
    let hex = checksum(staged.checksums(), ChecksumAlgorithm::Sha256);
    let digest = Digest::sha256(hex.expect("an artifact is staged with its SHA-256"));
    if let Some(expected) = expected.filter(|expected| *expected != digest) {
        let message = format!("the blob has the digest {digest}, not {expected}: send it again");
        return Err(Failure::invalid(message).coded("DIGEST_MISMATCH"));
    }
    let (path, size) = (store.path_of(&digest.hex), staged.size());
    let blob = Blob { store: store.name.clone(), digest: digest.to_string(), size, path };

    // An intact copy is kept, which saves a second version in a versioned bucket.
    if has_intact_copy(writer, &blob, &digest).await? {
        let mut commit = begin_put(writer, loaded, &blob).await?;
        commit.require(&blob.path, Expect::Something)?;
        if commit.try_finish(&[]).await? {
            return Ok(blob);
        }
    }
    let mut commit = begin_put(writer, loaded, &blob).await?;
    let target = Stored::at(&blob.path, "application/octet-stream");
    commit.put(target.noting(STORE_NOTE, store.name.clone()), staged)?;
    if commit.try_finish(&[]).await? { Ok(blob) } else { Err(loaded::replaced()) }
}

async fn receive(
    writer: &Writer,
    store: &BlobStore,
    wanted: Wanted,
    body: impl Stream<Item = Result<Bytes, Failure>> + Send,
) -> Result<Staged, Failure> {
    let check_max = |size: u64| {
        if size <= store.max_blob_bytes {
            return Ok(());
        }
        let message = format!(
            "a blob of the store {} has at most {} bytes",
            store.name, store.max_blob_bytes
        );
        Err(Failure::new(Kind::TooLarge, message).coded("BLOB_TOO_LARGE"))
    };
    check_max(wanted.length.unwrap_or(0))?;
    let mut received = 0;
    let bounded = pin!(body.map(|piece| {
        let piece = piece?;
        received += piece.len() as u64;
        check_max(received).map(|()| piece)
    }));
    let staged = writer.stage(bounded, wanted).await?;
    if staged.size() < store.min_blob_bytes {
        let message = format!(
            "a blob of the store {} has at least {} bytes",
            store.name, store.min_blob_bytes
        );
        return Err(Failure::invalid(message).coded("BLOB_TOO_SMALL"));
    }
    Ok(staged)
}

async fn has_intact_copy(reader: &Reader, blob: &Blob, digest: &Digest) -> Result<bool, Failure> {
    let Some(stored) = reader.head(&blob.path).await? else { return Ok(false) };
    // Two locators for one object would let a sweep of either store delete it under the other.
    if let Some(owner) = noted(&stored, STORE_NOTE).filter(|owner| *owner != blob.store) {
        return Err(Failure::new(
            Kind::Conflict,
            format!(
                "{} belongs to the blob store {owner}, which had this root before: give the store \
                 {} another root",
                blob.path, blob.store
            ),
        ));
    }
    Ok(reader.intact(&blob.path, digest).await.is_some())
}

/// A commit that points the locator at the blob, and deletes a copy at an earlier path.
async fn begin_put<'w>(
    writer: &'w Writer,
    loaded: &Loaded,
    blob: &Blob,
) -> Result<Commit<'w>, Failure> {
    let mut commit = writer.begin();
    commit.require(loaded::PATH, Expect::Tag(loaded.etag.clone()))?;
    if let Some((earlier, _)) = read_locator(writer, &blob.store, blob.hex()).await?
        && earlier.path != blob.path
    {
        commit.delete(&earlier.path)?;
    }
    put_locator(&mut commit, blob).await?;
    Ok(commit)
}

async fn put_locator(commit: &mut Commit<'_>, blob: &Blob) -> Result<(), Failure> {
    let shared = &commit.writer.shared;
    let locator = Locator {
        path: blob.path.clone(),
        size: blob.size,
        time: shared.now(),
        id: shared.new_id(),
    };
    commit
        .put_bytes(Stored::json(&locator_path(&blob.store, blob.hex())), json::bytes(&locator))
        .await
}

/// The copies of a blob, one for each store that has it.
pub(super) async fn locate(
    reader: &Reader,
    schema: &Schema,
    hex: &str,
) -> Result<Vec<Blob>, Failure> {
    let mut copies = Vec::new();
    for store in &schema.blob_stores {
        if let Some((locator, _)) = read_locator(reader, &store.name, hex).await?
            && reader.has(&locator.path).await?
        {
            let (store, digest) = (store.name.clone(), format!("sha256:{hex}"));
            copies.push(Blob { store, digest, size: locator.size, path: locator.path });
        }
    }
    Ok(copies)
}

/// Restarts a blob's grace period. The commit is rejected if the blob is collected or moved first.
pub(super) async fn renew(commit: &mut Commit<'_>, blob: &Blob) -> Result<(), Failure> {
    commit.require(&blob.path, Expect::Something)?;
    put_locator(commit, blob).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn golden_locator() {
        let golden = r#"{"path":"blobs/ab","size":3,"time":7,"id":"01"}"#;
        let locator: Locator = serde_json::from_str(golden).expect("valid");
        assert_eq!(json::bytes(&locator), golden.as_bytes());
    }

    #[test]
    fn a_digest_cannot_name_another_path() {
        let hex = "aB".repeat(32);
        assert_eq!(hex_of(&format!("sha256:{hex}")), Some("ab".repeat(32)));
        for wrong in [&hex[1..], &format!("../{}", &hex[3..]), &format!("sha512:{hex}"), ""] {
            assert_eq!(hex_of(wrong), None, "{wrong}");
        }
    }
}
