//! The machine that the server runs on: resource limits, signals, standard streams, and the
//! server's own files on the drives.

pub mod address_file;
pub mod cluster_key;
pub mod credentials;
pub mod drive_files;
pub mod earlier_store;
pub mod ephemeral;
pub mod memory;
pub mod new_store;
pub mod open_files;
pub mod owner;
pub mod shell;
pub mod shutdown;
pub mod stdio;
pub mod store_key_file;
