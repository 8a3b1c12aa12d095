//! Checks the result against the source's listing of current objects. Listings of versions are used
//! far less, and that of SeaweedFS skips keys at the end of a page.

use coffer_storage_engine::import::StoredVersion;
use coffer_types::ObjectKey;

use super::context::Bucket;
use super::error::Result;
use super::key;
use crate::source::Address;
use crate::source::listing::Listed;

pub(super) async fn run(bucket: &Bucket) -> Result<()> {
    let mut listing = bucket.source.list(false, false);
    while let Some(object) = listing.next().await? {
        let key = String::from_utf8(object.key).ok().and_then(|key| ObjectKey::parse(key).ok());
        let Some((key, current)) = key.zip(object.versions.last()) else { continue };
        if has(bucket, &key, current)? {
            continue;
        }
        let mut below = bucket.source.list(true, false).below(key.as_str());
        while let Some(history) = below.next().await? {
            if history.key == key.as_bytes() {
                key::import(bucket, &history).await?;
                break;
            }
        }
        let of = Some(Address { key: key.as_str(), version: None });
        if has(bucket, &key, current)? {
            bucket.note(of, "it is new, or the source's listing of versions skipped it; that may skip deleted keys too");
        } else {
            bucket.miss(of, "the source lists it as current, but not among its versions");
        }
    }
    Ok(())
}

/// Whether the version is here, or its absence is explained.
fn has(bucket: &Bucket, key: &ObjectKey, listed: &Listed) -> Result<bool> {
    let is_same = |StoredVersion { info, .. }: &StoredVersion| {
        info.size == listed.size
            && (info.etag.as_str() == listed.etag
                || info.modified.as_secs() == listed.modified.as_secs())
    };
    Ok(bucket.history(key)?.iter().any(is_same) || key::is_reported(bucket, key))
}
