//! The pages, one route each, and the shell around them.

pub(crate) mod audit;
pub(crate) mod backups;
pub(crate) mod bucket;
pub(crate) mod buckets;
pub(crate) mod connect;
pub(crate) mod drives;
pub(crate) mod first;
pub(crate) mod gallery;
pub(crate) mod jobs;
pub(crate) mod keyboard;
pub(crate) mod keys;
pub(crate) mod metrics;
pub(crate) mod not_found;
pub(crate) mod overview;
pub(crate) mod packages;
pub(crate) mod palette;
pub(crate) mod password;
pub(crate) mod people;
pub(crate) mod policies;
pub(crate) mod sections;
pub(crate) mod sessions;
pub(crate) mod settings;
pub(crate) mod shares;
pub(crate) mod shell;
pub(crate) mod sign_in;
pub(crate) mod welcome;
