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
    versions: Vec<VersionAcl>,
}

/// A version, and its record of access unless it is private.
#[derive(Clone, Serialize, Deserialize)]
pub(in crate::sites) struct VersionAcl(ObjectKey, VersionIdentity, Option<Vec<u8>>);

impl VersionAcl {
    pub(in crate::sites) fn of(info: &VersionInfo) -> Self {
        Self(info.key.clone(), VersionIdentity::of(info), record_of(info).map(<[u8]>::to_vec))
    }

    /// For a version whose ACL has changed, and which is gone since. The change may have closed it.
    pub(in crate::sites) fn private(key: &ObjectKey, version: &VersionIdentity) -> Self {
        Self(key.clone(), version.clone(), None)
    }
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
        versions: &[VersionAcl],
    ) -> Result<()> {
        let report = self.observed().peer.clone();
        // An earlier release does not know the call.
        if report.is_some_and(|it| !self.shares_history(&it)) {
            return Ok(());
        }
        for some in versions.chunks(VERSIONS_AT_ONCE) {
            let acls = Acls { bucket: bucket.clone(), versions: some.to_vec() };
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
        for VersionAcl(key, identity, theirs) in &acls.versions {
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
