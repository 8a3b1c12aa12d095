//! The machine that the server runs on: resource limits, signals, standard streams, and the
//! server's own files on the drives.

pub(crate) mod address_file;
pub(crate) mod cluster_key;
pub(crate) mod credentials;
pub(crate) mod drive_files;
pub(crate) mod ephemeral;
pub(crate) mod memory;
pub(crate) mod new_store;
pub(crate) mod open_files;
pub(crate) mod owner;
pub(crate) mod shell;
pub(crate) mod shutdown;
pub(crate) mod stdio;
