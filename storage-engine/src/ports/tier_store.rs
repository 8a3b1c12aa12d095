//! The servers that hold tiers.

use std::ops::Range;

use bytes::Bytes;
use futures::future::BoxFuture;
use futures::stream::BoxStream;

use crate::model::{TierLocation, TierProblem};

/// The result of a call. Every call ends once it has made no progress for a while.
pub type TierCall<'a, T> = BoxFuture<'a, Result<T, TierProblem>>;

/// The unverified bytes of a file.
pub type TierBody = BoxStream<'static, Result<Bytes, TierProblem>>;

/// A file in a listing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TierFile {
    /// Its whole name.
    pub name: String,
    /// Its length.
    pub len: u64,
}

/// Reaches the location of any tier. Names include the location's prefix.
pub trait TierStore: Send + Sync {
    /// Writes a file with its checksum. It is durable when this returns.
    fn put<'a>(&'a self, at: &'a TierLocation, name: &'a str, body: Vec<Bytes>)
    -> TierCall<'a, ()>;

    /// Whether the server is known to reject a file whose bytes do not match their checksum. To find
    /// out, this may write and remove the file `test`.
    fn verifies_checksums<'a>(&'a self, at: &'a TierLocation, test: &'a str)
    -> BoxFuture<'a, bool>;

    /// Begins to read a range that is not empty. The body ends early if the file does.
    fn get<'a>(
        &'a self,
        at: &'a TierLocation,
        name: &'a str,
        range: Range<u64>,
    ) -> TierCall<'a, TierBody>;

    /// The next files with a prefix, in ascending order; none only at the end.
    fn list<'a>(
        &'a self,
        at: &'a TierLocation,
        prefix: &'a str,
        after: &'a str,
    ) -> TierCall<'a, Vec<TierFile>>;

    /// Removes a file, if it exists.
    fn remove<'a>(&'a self, at: &'a TierLocation, name: &'a str) -> TierCall<'a, ()>;
}
