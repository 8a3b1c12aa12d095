//! Bodies that are received before anybody knows their keys.

use std::fmt;
use std::pin::Pin;

use coffer_types::{ChecksumValue, GroupId};
use futures::future::BoxFuture;
use futures::{StreamExt, TryStreamExt, stream};

use crate::bucket::BucketRef;
use crate::extents::Opened;
use crate::keys::{self, EncryptionInfo, EncryptionRequest, Span};
use crate::metadata::rows::ExtentRun;
use crate::object::body::Body;
use crate::object::get::ByteStream;
use crate::object::get::content::{Content, StoredBody, once};
use crate::object::intake::{self, Reception, Taken};
use crate::object::{ETag, ObjectError, find};
use crate::store::Store;

/// A body that was received, hashed, and encrypted as requested or as its bucket does by default.
/// A large one is durable; a small one is written with its commit.
/// Dropping it gives its space back, and so does the next start after a crash.
pub struct Staged {
    store: Store,
    pub(super) group: GroupId,
    pub(super) taken: Box<Taken>,
}

pub(crate) async fn stage(
    store: &Store,
    bucket: &BucketRef,
    length: Option<u64>,
    encryption: Option<&EncryptionRequest>,
    body: Pin<&mut (dyn Body + '_)>,
) -> Result<Staged, ObjectError> {
    store.admit_upload()?;
    let target = find::target(store, bucket)?;
    let (group, encryption) = (target.group, keys::effective(store, &target.row, encryption));
    let compression = store.compression_of(&target.row);
    drop(target);
    let key = keys::for_write(store, bucket, encryption).await?;
    let how =
        Reception { group, announced: length, algorithms: body.algorithms(), key, compression };
    let taken = Box::new(intake::take_with(store, how, body).await?);
    Ok(Staged { store: store.clone(), group, taken })
}

impl Staged {
    /// Its bytes.
    pub fn size(&self) -> u64 {
        self.taken.size
    }

    /// The entity tag that its object will have.
    pub fn etag(&self) -> ETag {
        self.taken.recorded().etag.to_etag()
    }

    /// Its MD5, which is not the entity tag if a named key encrypts it.
    pub fn md5(&self) -> [u8; 16] {
        self.taken.verified.md5
    }

    /// How it is encrypted, if it is.
    pub fn encryption(&self) -> Option<EncryptionInfo> {
        self.taken.encryption()
    }

    /// The checksums that the body has asked for.
    pub fn checksums(&self) -> &[ChecksumValue] {
        &self.taken.verified.checksums
    }

    /// Opens at most `len` of its bytes, from `first` on. They can be read as long as it exists.
    pub fn read(&self, first: u64, len: u64) -> BoxFuture<'_, Result<ByteStream, ObjectError>> {
        Box::pin(async move {
            let Taken { size, extents, small, key, frames, .. } = &*self.taken;
            let whole =
                extents.iter().map(|new| ExtentRun { extent: new.id, offset: 0, len: new.len });
            let range = Span { first, len: len.min(size.saturating_sub(first)) };
            let (extents, frames) = (&whole.collect::<Vec<_>>(), frames.as_deref());
            let body = StoredBody { extents, size: *size, key: key.clone(), frames };
            let content = Content::of_body(&self.store, body, range)?;
            let stored = match (small.first(), content.runs.first()) {
                (Some(small), Some(run)) => {
                    let [first, len] =
                        [run.offset, run.len].map(|it| usize::try_from(it).expect("small"));
                    Some(Opened::Whole(small.bytes.slice(first..first + len)))
                }
                _ => content.read(&self.store, self.group).await?,
            };
            let Some(stored) = stored else { return Ok(stream::empty().boxed()) };
            Ok(match content.decode(&self.store, stored)? {
                Opened::Whole(bytes) => once(bytes),
                Opened::Pieces(pieces) => pieces.map_err(ObjectError::from).boxed(),
            })
        })
    }
}

impl fmt::Debug for Staged {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} staged bytes", self.size())
    }
}
