//! Drives: segments over a file system.

mod buffers;
pub(crate) mod bulk;
pub(crate) mod compaction;
pub mod health;
pub mod layout;
mod leases;
mod local;
pub(crate) mod log;
mod os_file;
pub mod pool;
pub(crate) mod read;
mod reader;
mod refused;
pub mod shards;
mod space;
#[cfg(test)]
pub(crate) mod testing;
#[cfg(test)]
mod tests;
pub(crate) mod verify;

pub use os_file::OsFileSystem;
pub(crate) use os_file::is_media_error;
pub use refused::DriveRefused;

pub(crate) use local::LocalDrive;
