//! Plain values that storage, the directory and authorization share. Nothing here reads or writes
//! the store.

pub(crate) mod account;
pub(crate) mod backup_state;
pub(crate) mod client;
pub(crate) mod connections;
pub(crate) mod credentials;
pub(crate) mod denial;
pub(crate) mod entry;
pub(crate) mod grant;
pub(crate) mod identity;
pub(crate) mod job_state;
pub(crate) mod new_bucket;
pub(crate) mod principal;
pub(crate) mod provider;
pub(crate) mod rate;
pub(crate) mod repository;
pub(crate) mod repository_settings;
pub(crate) mod resource;
pub(crate) mod rules;
pub(crate) mod secret;
pub(crate) mod share_state;
pub(crate) mod target;
pub(crate) mod web_identity;
