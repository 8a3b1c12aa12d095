//! One endpoint a file, or those of one path: look up, decide, do, answer.
#![allow(clippy::unused_async_trait_impl)] // handlers have one shape, also those that never wait

mod access_keys;
pub(crate) mod advisories;
pub(crate) mod alerts;
pub(crate) mod audit;
mod backups;
mod bucket;
mod bucket_settings;
mod buckets;
mod caller;
mod community;
mod create_bucket;
pub(crate) mod declarative;
mod delete_bucket;
mod delete_objects;
mod deliveries;
mod diagnostics;
pub(crate) mod downloads;
pub(crate) mod drives;
mod empty;
mod groups;
mod imports;
mod jobs;
mod key_rotation;
mod keys;
mod limits;
mod me;
mod metrics;
mod minio_import;
mod nodes;
mod object_attributes;
mod object_details;
mod objects;
mod overview;
mod package_search;
mod package_usage;
mod packages;
mod parts;
mod policies;
mod readers;
pub(crate) mod release;
mod repositories;
mod restore;
mod revoke_session;
mod roles;
pub(crate) mod scrub;
mod search;
mod sessions;
mod settings;
mod shares;
mod sign_in;
mod sign_in_by_link;
mod sign_in_link;
mod sign_out;
mod site;
mod site_put_back;
mod site_verification;
pub(crate) mod sso;
mod streamed;
mod sweeps;
mod targets;
mod tiers;
mod tokens;
mod totp;
pub(crate) mod try_access;
mod uploads;
mod users;
mod versioning;
mod versions;

use coffer_mgmt_api::Sweep;
use coffer_storage_engine::bucket::SweepProgress;

/// The most lines of a page.
const PAGE: usize = 200;

/// Converts sweeps to the API's type.
fn shown(sweeps: Vec<SweepProgress>) -> Vec<Sweep> {
    let shown = sweeps.into_iter().map(|progress| Sweep {
        prefix: progress.prefix,
        swept_versions: progress.swept.versions,
        swept_delete_markers: progress.swept.delete_markers,
        swept_bytes: progress.swept.bytes,
        versions_done: progress.versions_done,
    });
    shown.collect()
}
