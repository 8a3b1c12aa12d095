//! What a program must know about the objects of a repository in order to copy them.

pub use crate::manage::{DEFAULT_BUCKET, check_prefix};
pub use crate::store::MARKER;
use crate::{oci, usage};

/// Whether the object at this path holds statistics, on which no other object depends.
pub fn is_counter(path: &str) -> bool {
    path.starts_with(usage::PREFIX)
}

/// Whether the object at this path belongs to an unfinished upload, which a copy cannot continue.
pub fn is_upload_state(path: &str) -> bool {
    oci::Image::is_upload(path)
}
