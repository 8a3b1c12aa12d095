//! Where backups are kept: files that are written whole or not at all, one folder deep.

use std::io;
use std::ops::Range;

use bytes::Bytes;
use futures::future::BoxFuture;

/// A place for backups. Names are `file` or `folder/file`. Its futures may block, so whatever uses
/// one runs on a thread of its own.
pub trait Target: Send + Sync {
    /// The names in a folder, each with its length; none if there is no such folder. The top is
    /// `""`, and lists its folders, too.
    fn list<'a>(&'a self, folder: &'a str) -> BoxFuture<'a, io::Result<Vec<(String, u64)>>>;

    /// Exactly these bytes of a file. Fails with `NotFound` if there is no such file, and with
    /// `UnexpectedEof` if it is shorter.
    fn get<'a>(&'a self, name: &'a str, range: Range<u64>) -> BoxFuture<'a, io::Result<Bytes>>;

    /// Writes or replaces a file. When this returns, it is durable.
    fn put<'a>(&'a self, name: &'a str, bytes: Bytes) -> BoxFuture<'a, io::Result<()>>;

    /// Removes a file, if it exists. When this returns, that is durable.
    fn remove<'a>(&'a self, name: &'a str) -> BoxFuture<'a, io::Result<()>>;

    /// Whether writes have shown that it keeps old versions, so that removing a file frees no space.
    fn is_versioned(&self) -> bool {
        false
    }
}
