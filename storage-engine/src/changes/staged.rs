//! Bodies that are received before anybody knows their keys.

use std::fmt;
use std::pin::Pin;

use coffer_types::{ChecksumValue, GroupId};
use futures::{StreamExt, TryStreamExt, stream};

use crate::bucket::BucketRef;
use crate::extents::Opened;
use crate::metadata::rows::{ExtentRun, cut};
use crate::model::TagRow;
use crate::object::body::Body;
use crate::object::get::ByteStream;
use crate::object::intake::{self, Taken};
use crate::object::{ETag, ObjectError, find};
use crate::store::Store;

/// A body that was received and hashed. A large one is durable; a small one is written with its
/// commit. Dropping it gives its space back, and so does the next start after a crash.
pub struct Staged {
    store: Store,
    pub(super) group: GroupId,
    pub(super) taken: Box<Taken>,
}

pub(crate) async fn stage(
    store: &Store,
    bucket: &BucketRef,
    length: Option<u64>,
    body: Pin<&mut (dyn Body + '_)>,
) -> Result<Staged, ObjectError> {
    store.refuse_if_full()?;
    let group = find::target(store, bucket)?.group;
    let taken = Box::new(intake::take(store, group, length, body).await?);
    Ok(Staged { store: store.clone(), group, taken })
}

impl Staged {
    /// Its bytes.
    pub fn size(&self) -> u64 {
        self.taken.size
    }

    /// The entity tag that its object will have.
    pub fn etag(&self) -> ETag {
        TagRow::Md5(self.taken.verified.md5).to_etag()
    }

    /// The checksums that the body has asked for.
    pub fn checksums(&self) -> &[ChecksumValue] {
        &self.taken.verified.checksums
    }

    /// Opens at most `len` of its bytes, from `first` on. They can be read as long as it exists.
    pub async fn read(&self, first: u64, len: u64) -> Result<ByteStream, ObjectError> {
        let once = |bytes| stream::once(std::future::ready(Ok(bytes))).boxed();
        let whole = self.taken.extents.iter();
        let whole = whole.map(|new| ExtentRun { extent: new.id, offset: 0, len: new.len });
        let runs = cut(&whole.collect::<Vec<_>>(), 0, first, len);
        let Some(run) = runs.first() else { return Ok(stream::empty().boxed()) };
        if let Some(small) = self.taken.small.first() {
            let [first, len] = [run.offset, run.len].map(|it| usize::try_from(it).expect("small"));
            return Ok(once(small.bytes.slice(first..first + len)));
        }
        Ok(match self.store.extents().open(self.group, &runs).await? {
            Opened::Whole(bytes) => once(bytes),
            Opened::Pieces(pieces) => pieces.map_err(ObjectError::from).boxed(),
        })
    }
}

impl fmt::Debug for Staged {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} staged bytes", self.size())
    }
}
