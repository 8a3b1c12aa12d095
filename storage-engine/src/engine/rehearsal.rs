//! The calls of a [rehearsal](crate::rehearsal). In a cluster, it is begun and discarded within a
//! leader's term.

use futures::future::BoxFuture;

use super::Engine;
use crate::metadata::MetadataError;
use crate::rehearsal::{self, BucketChanges};

impl Engine {
    /// Begins a rehearsal, unless one is on; one that is half discarded is finished first. From now
    /// on, buckets and objects change only under
    /// [`WriteFence::for_rehearsal`](super::WriteFence::for_rehearsal), for all callers.
    pub fn begin_rehearsal(&self) -> BoxFuture<'_, Result<(), MetadataError>> {
        Box::pin(rehearsal::begin(&self.store))
    }

    /// Whether a rehearsal has begun, and is not completely discarded.
    pub fn is_rehearsing(&self) -> Result<bool, MetadataError> {
        rehearsal::is_on(&self.store)
    }

    /// The buckets that the rehearsal has changed, by name. It reads only counters.
    pub fn rehearsal_changes(&self) -> Result<Vec<BucketChanges>, MetadataError> {
        rehearsal::changes(&self.store)
    }

    /// Undoes what the rehearsal has done to buckets and objects, but not to documents. Call it again
    /// after an error or a restart. No write of the rehearsal takes effect afterwards.
    pub fn discard_rehearsal(&self) -> BoxFuture<'_, Result<(), MetadataError>> {
        Box::pin(rehearsal::discard(&self.store))
    }
}
