//! Translates ACLs, and lifts the protections of a new bucket for what is public at the source.

use coffer_access::acl::{Acl, AclGrant, Grantee, Ownership, Permission};
use coffer_access::action::BucketSetting;

use super::context::Bucket;
use super::error::Result;
use crate::source::xml::Element;

/// The same grants for the importing account; `None` if they share nothing. Other accounts of the
/// source have no equivalent here.
pub(super) fn translate(
    bucket: &Bucket,
    document: &Element,
    losses: &mut Vec<String>,
) -> Option<Acl> {
    let mut acl = Acl::private(bucket.run.caller.account());
    let owners = [document.text("Owner/ID"), bucket.traits.acl_owner.as_deref()?];
    for grant in document.all("AccessControlList").flat_map(|list| list.all("Grant")) {
        let id = grant.text("Grantee/ID");
        match Grantee::group(grant.text("Grantee/URI"))
            .zip(Permission::parse(grant.text("Permission")))
        {
            Some((grantee, permission)) => {
                let grant = AclGrant { grantee, permission };
                if !acl.grants.contains(&grant) {
                    acl.grants.push(grant);
                }
            }
            None if owners.contains(&id) => {}
            None => losses.push(format!(
                "its grant to the account {id:.64} is not kept: grant that access with a policy"
            )),
        }
    }
    acl.is_shared().then_some(acl)
}

/// The access data of a version.
pub(super) async fn of_object(
    bucket: &Bucket,
    document: &Element,
    losses: &mut Vec<String>,
) -> Result<Option<Vec<u8>>> {
    let Some(acl) = translate(bucket, document, losses) else { return Ok(None) };
    make_way(bucket, &acl).await?;
    let is_hypothetical = bucket.is_dry_run() && bucket.may_open;
    let Some(local) = bucket.local.as_ref().filter(|_| !is_hypothetical) else { return Ok(None) };
    let access = bucket.run.services.access.imported_acl(local, acl);
    Ok(access.inspect_err(|error| losses.push(format!("its ACL is not kept: {error}"))).ok())
}

/// Enables ACLs in a new bucket, and public ones if this one is.
pub(super) async fn make_way(bucket: &Bucket, acl: &Acl) -> Result<()> {
    let services = &bucket.run.services;
    if bucket.may_open && !bucket.is_dry_run() && !services.access.has_acls(&bucket.local()?) {
        let put = bucket.may(BucketSetting::PutBucketOwnershipControls)?;
        services
            .bucket_settings
            .put_bucket_ownership(put, Some(Ownership::BucketOwnerPreferred))
            .await?;
    }
    if acl.is_public() { allow_public(bucket).await } else { Ok(()) }
}

/// Removes the public access block of a new bucket.
pub(super) async fn allow_public(bucket: &Bucket) -> Result<()> {
    if !bucket.may_open {
        return Ok(());
    }
    if !bucket.is_dry_run() {
        let services = &bucket.run.services;
        let put = bucket.may(BucketSetting::PutBucketPublicAccessBlock)?;
        if services.access.bucket_rules(&put).block.is_none() {
            return Ok(());
        }
        services.bucket_settings.put_public_access_block(put, None).await?;
    }
    bucket.note(None, "it allows public access, as it does at the source");
    Ok(())
}
