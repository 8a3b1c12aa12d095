//! ACLs, object ownership and the public access block.

use coffer_access::PublicAccessBlock;
use coffer_access::acl::{Acl, AclGrant, AclRequest, CannedAcl, Grantee, Ownership, Permission};
use coffer_mgmt_api::{self as api, AclPermission, ObjectOwnership};

use crate::failure::Failure;

/// Parses the fields `canned` and `grants`.
pub(crate) fn parse(
    canned: Option<&str>,
    grants: Option<&[api::AclGrant]>,
) -> Result<AclRequest, Failure> {
    match (canned, grants) {
        (Some(name), None) => CannedAcl::parse(name).map(AclRequest::Canned).ok_or_else(|| {
            let names = CannedAcl::ALL.map(CannedAcl::name).join(", ");
            Failure::invalid_setting("canned", format!("{name:?} is not one of {names}"))
        }),
        (None, Some(grants)) => {
            let grants = grants.iter().enumerate().map(|(index, grant)| parse_grant(index, grant));
            Ok(AclRequest::Grants { owner: None, grants: grants.collect::<Result<_, _>>()? })
        }
        _ => Err(Failure::invalid_setting("canned", "give either canned or grants")),
    }
}

fn parse_grant(index: usize, grant: &api::AclGrant) -> Result<AclGrant, Failure> {
    let group = Grantee::GROUPS.into_iter().find(|group| shown_grantee(*group) == grant.grantee);
    let grantee = group.or_else(|| grant.grantee.parse().ok().map(Grantee::Account));
    let grantee = grantee.ok_or_else(|| {
        let problem = "expected allUsers, authenticatedUsers, or an account ID of 64 hex digits";
        Failure::invalid_setting(&format!("grants[{index}].grantee"), problem)
    })?;
    let permission = match grant.permission {
        AclPermission::Read => Permission::Read,
        AclPermission::Write => Permission::Write,
        AclPermission::ReadAcl => Permission::ReadAcp,
        AclPermission::WriteAcl => Permission::WriteAcp,
        AclPermission::FullControl => Permission::FullControl,
    };
    Ok(AclGrant { grantee, permission })
}

pub(crate) fn shown(acl: &Acl, enabled: bool) -> api::Acl {
    let grants = acl.grants.iter().map(|grant| api::AclGrant {
        grantee: shown_grantee(grant.grantee),
        permission: match grant.permission {
            Permission::Read => AclPermission::Read,
            Permission::Write => AclPermission::Write,
            Permission::ReadAcp => AclPermission::ReadAcl,
            Permission::WriteAcp => AclPermission::WriteAcl,
            Permission::FullControl => AclPermission::FullControl,
        },
    });
    api::Acl { owner: acl.owner.to_string(), grants: grants.collect(), enabled }
}

fn shown_grantee(grantee: Grantee) -> String {
    match grantee {
        Grantee::Account(id) => id.to_string(),
        Grantee::AllUsers => api::AclGrant::ALL_USERS.to_owned(),
        Grantee::AuthenticatedUsers => api::AclGrant::AUTHENTICATED_USERS.to_owned(),
        Grantee::LogDelivery => api::AclGrant::LOG_DELIVERY.to_owned(),
    }
}

pub(crate) fn parse_ownership(ownership: ObjectOwnership) -> Ownership {
    match ownership {
        ObjectOwnership::BucketOwnerEnforced => Ownership::BucketOwnerEnforced,
        ObjectOwnership::BucketOwnerPreferred => Ownership::BucketOwnerPreferred,
        ObjectOwnership::ObjectWriter => Ownership::ObjectWriter,
    }
}

pub(crate) fn shown_ownership(ownership: Ownership) -> ObjectOwnership {
    match ownership {
        Ownership::BucketOwnerEnforced => ObjectOwnership::BucketOwnerEnforced,
        Ownership::BucketOwnerPreferred => ObjectOwnership::BucketOwnerPreferred,
        Ownership::ObjectWriter => ObjectOwnership::ObjectWriter,
    }
}

pub(crate) fn parse_block(block: api::PublicAccessBlock) -> PublicAccessBlock {
    PublicAccessBlock {
        acls: block.block_public_acls,
        ignore_acls: block.ignore_public_acls,
        policy: block.block_public_policy,
        restrict: block.restrict_public_buckets,
    }
}

pub(crate) fn shown_block(block: PublicAccessBlock) -> api::PublicAccessBlock {
    api::PublicAccessBlock {
        block_public_acls: block.acls,
        ignore_public_acls: block.ignore_acls,
        block_public_policy: block.policy,
        restrict_public_buckets: block.restrict,
    }
}
