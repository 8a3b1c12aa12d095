//! The settings of buckets that this crate stores: policy, block of public access, object
//! ownership, access control list, and the [simple settings](coffer_access::SimpleSetting). Those that the
//! engine enforces are changed through [`Store`](coffer_access::Store).

mod acl;
mod audited;
mod create;
mod locks;
mod rules;
mod simple;

use coffer_access::acl::Ownership;

pub use self::locks::WriteLocks;
pub use self::rules::SeenPolicy;
use crate::changes::ChangeQueue;

/// Creates buckets and changes their settings. Cheap to clone. A change that has begun is finished
/// even if its future is dropped.
#[derive(Clone)]
pub struct BucketSettings {
    pub(crate) changes: ChangeQueue,
    defaults: BucketDefaults,
    /// For the writes of S3 by the name of their bucket, and for those of the management API by their path.
    pub write_locks: WriteLocks,
}

/// The settings that new buckets start with.
#[derive(Clone, Copy, Debug)]
pub struct BucketDefaults {
    /// Whether they block public access.
    pub block_public_access: bool,
    /// The object ownership of those that are created without one.
    pub ownership: Ownership,
}

impl Default for BucketDefaults {
    fn default() -> Self {
        Self { block_public_access: true, ownership: Ownership::default() }
    }
}

impl BucketSettings {
    /// For the store of this queue.
    pub fn new(changes: ChangeQueue, defaults: BucketDefaults) -> Self {
        Self { changes, defaults, write_locks: WriteLocks::default() }
    }
}

#[cfg(test)]
mod tests;
