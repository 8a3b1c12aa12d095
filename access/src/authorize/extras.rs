//! The actions that a request needs in addition to its own, because of what it sets.

use coffer_storage_engine::attributes::AttributeChange;

use crate::action::{Action, ObjectSetting};
use crate::model::resource::Requested;

/// The further actions that must be allowed on the same resource.
pub(super) fn extra_actions(requested: Requested<'_>) -> Vec<&'static str> {
    let needed = |all: &[(bool, &'static str)]| {
        all.iter().filter(|(is_needed, _)| *is_needed).map(|(_, action)| *action).collect()
    };
    match requested {
        Requested::Write(options) => options.attributes.as_ref().map_or_else(Vec::new, |it| {
            needed(&[
                (!it.tags.is_empty(), "s3:PutObjectTagging"),
                (it.access.is_some(), "s3:PutObjectAcl"),
                (it.retention.is_some(), "s3:PutObjectRetention"),
                (it.legal_hold.is_some(), "s3:PutObjectLegalHold"),
            ])
        }),
        Requested::Bucket(new) => {
            let shares = new.acl.as_ref().is_some_and(|acl| !acl.is_owner_only(new.bucket.owner));
            let enables_acls = new.ownership.is_some_and(crate::acl::Ownership::enables_acls);
            needed(&[
                (shares, "s3:PutBucketAcl"),
                (enables_acls, "s3:PutBucketOwnershipControls"),
                (new.bucket.object_lock, "s3:PutBucketObjectLockConfiguration"),
                (new.bucket.object_lock, "s3:PutBucketVersioning"),
                (!new.tags.is_empty(), "s3:TagResource"),
            ])
        }
        Requested::Bypass
        | Requested::Change(AttributeChange::Retention { bypass_governance: true, .. }) => {
            vec![ObjectSetting::BypassGovernanceRetention.name()]
        }
        Requested::Nothing | Requested::Change(_) | Requested::Acl(_) | Requested::Upload(_) => {
            Vec::new()
        }
    }
}
