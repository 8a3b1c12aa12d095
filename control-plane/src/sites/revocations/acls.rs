//! The ACLs of objects are too many for the ledger. A site that steps down sends those that it may have
//! changed, and the primary intersects its own with them.

use coffer_access::acl::Acl;
use coffer_access::internal::EngineAccess;
use coffer_access::record;
use coffer_storage_engine::attributes::{AttributeChange, ChangeAttributes};
use coffer_storage_engine::bucket::BucketRef;
use coffer_storage_engine::feed::VersionIdentity;
use coffer_storage_engine::object::VersionInfo;
use coffer_types::{AccountId, BucketName, ObjectKey};
use serde::{Deserialize, Serialize};

use super::narrow;
use crate::sites::protocol::{Call, Peer, Report};
use crate::sites::{Result, Site, SiteRole, Sites, reject};

/// The versions of one request. Few, because each may cost a flush.
const VERSIONS_AT_ONCE: usize = 100;

/// Versions of a bucket, with their records of access.
#[derive(Serialize, Deserialize)]
pub struct Acls {
    bucket: BucketName,
    versions: Vec<(ObjectKey, VersionIdentity, Option<Vec<u8>>)>,
}

fn record_of(info: &VersionInfo) -> Option<&[u8]> {
    info.attributes.as_ref()?.access.as_deref()
}

/// The change after which `own` grants nothing that `theirs` does not, if one is needed. A record that
/// cannot be read grants nothing.
fn narrowing(
    own: Option<&[u8]>,
    theirs: Option<&[u8]>,
    bucket_owner: AccountId,
) -> Option<AttributeChange> {
    let acl_of = |bytes: Option<&[u8]>| {
        bytes.map_or(Some(Acl::private(bucket_owner)), |it| record::decode_acl(it).ok())
    };
    let (list, other) = (acl_of(own)?, acl_of(theirs));
    let both = narrow::acl(&list, other.as_ref().map_or(&[][..], |it| it.grants.as_slice()));
    if both == list {
        return None;
    }
    if Some(&both) == other.as_ref() {
        return Some(AttributeChange::Access(theirs.map(<[u8]>::to_vec)));
    }
    Some(AttributeChange::Access(Some(record::replace_acl(own?, both).ok()?)))
}

impl Sites {
    /// Makes the primary take away the grants that these versions lack here.
    pub(in crate::sites) async fn send_acls(
        &self,
        peer: &dyn Peer,
        bucket: &BucketName,
        versions: &[VersionInfo],
    ) -> Result<()> {
        let report = self.observed().peer.clone();
        // An earlier release does not know the call.
        if report.is_some_and(|it| !self.shares_history(&it)) {
            return Ok(());
        }
        for some in versions.chunks(VERSIONS_AT_ONCE) {
            let mut acls = Acls { bucket: bucket.clone(), versions: Vec::new() };
            for info in some {
                let access = record_of(info).map(<[u8]>::to_vec);
                acls.versions.push((info.key.clone(), VersionIdentity::of(info), access));
            }
            peer.call(Call::NarrowAcls(acls)).await?;
        }
        Ok(())
    }

    /// Handles [`Call::NarrowAcls`].
    pub(in crate::sites) async fn narrow_acls(
        &self,
        site: &Site,
        from: &Report,
        acls: &Acls,
    ) -> Result<()> {
        let sender = &from.standing;
        if !(site.role.leads() && sender.role == SiteRole::Rejoining && sender.epoch == site.epoch)
        {
            return reject("this site is not the primary of the sender");
        }
        let engine = EngineAccess::engine(&self.store).urgent();
        for (key, identity, theirs) in &acls.versions {
            let Some((bucket, info)) = self.find_version(&acls.bucket, key, identity)? else {
                continue;
            };
            if let Some(change) = narrowing(record_of(&info), theirs.as_deref(), bucket.owner) {
                let (bucket, key) = (BucketRef::from(&bucket), key.clone());
                let (version, expected) = (Some(info.version), Some(info.position));
                let change = ChangeAttributes { bucket, key, version, expected, change };
                engine.change_attributes(change).await?;
            }
        }
        Ok(())
    }
}
