//! `site`, named `pair`, encrypted, version 1: the fields of [`Site`], with the other site as the
//! bytes of a `target` record, which has versions of its own.
//!
//! `site-bucket` is what a site remembers about a bucket, by its name, and `site-progress` the history of the
//! pair and what the other site has. Both are JSON.

use coffer_types::{AccessKeyId, BucketName, Timestamp};
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use super::RecordError;
use super::target::{decode_target, encode_target};
use crate::model::site::{Site, SiteRole};

pub use coffer_storage_engine::documents::kinds::{
    SITE, SITE_BUCKET, SITE_KEPT, SITE_LEDGER, SITE_PROGRESS,
};

/// The name of the only [`SITE`].
pub const PAIR: &str = "pair";

#[derive(Serialize, Deserialize)]
struct SiteV1<'a> {
    role: SiteRole,
    since: Timestamp,
    epoch: u64,
    serial: u64,
    peer_serial: u64,
    deadline: Timestamp,
    url: String,
    peer: &'a [u8],
    key: AccessKeyId,
    peer_store: String,
    kept: Vec<BucketName>,
    has_diverged: bool,
}

pub fn encode_site(site: &Site) -> Zeroizing<Vec<u8>> {
    let peer = encode_target(&site.peer);
    let record = SiteV1 {
        role: site.role,
        since: site.since,
        epoch: site.epoch,
        serial: site.serial,
        peer_serial: site.peer_serial,
        deadline: site.deadline,
        url: site.url.clone(),
        peer: &peer,
        key: site.key,
        peer_store: site.peer_store.clone(),
        kept: site.kept.clone(),
        has_diverged: site.has_diverged,
    };
    super::encode(1, &record)
}

pub fn decode_site(bytes: &[u8]) -> Result<Site, RecordError> {
    let record: SiteV1<'_> = super::decode(bytes)?;
    Ok(Site {
        role: record.role,
        since: record.since,
        epoch: record.epoch,
        serial: record.serial,
        peer_serial: record.peer_serial,
        deadline: record.deadline,
        url: record.url,
        peer: decode_target(record.peer)?,
        key: record.key,
        peer_store: record.peer_store,
        kept: record.kept,
        has_diverged: record.has_diverged,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn version_1_keeps_its_bytes() {
        let target = b"\x01\x01u\x00\x00\x00\x01r\x01k\x01s\x00\x00";
        let bytes =
            [b"\x01\x03\x05\x06\x07\x08\x09\x01a\x0e", &target[..], b"\x01k\x01p\x01\x03abc\x01"]
                .concat();
        let site = decode_site(&bytes).unwrap();
        assert_eq!((site.role, site.epoch, site.secret()), (SiteRole::Standby, 6, "s"));
        assert_eq!(decode_site(&encode_site(&site)).unwrap(), site);
    }
}
