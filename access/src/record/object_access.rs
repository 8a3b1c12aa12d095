//! `Attributes::access` of a version or an upload, version 1: owner: 32 bytes · a list of grants ·
//! writer: 0, or 1 and 32 bytes. A grant is its grantee (0 and 32 bytes for an account, or the
//! number of a group) and the number of its permission.

use coffer_storage_engine::attributes::Attributes;
use coffer_types::AccountId;

use super::RecordError;
use crate::acl::{Acl, ObjectAccess};

/// Encodes the owner and the access control list of a version.
pub(crate) fn encode_access(access: &ObjectAccess) -> Vec<u8> {
    super::encode(1, access).to_vec()
}

/// Decodes the access control list of a version.
pub fn decode_acl(bytes: &[u8]) -> Result<Acl, RecordError> {
    super::decode::<ObjectAccess>(bytes).map(|access| access.acl)
}

/// The record of a version with another access control list.
pub fn replace_acl(bytes: &[u8], acl: Acl) -> Result<Vec<u8>, RecordError> {
    Ok(encode_access(&ObjectAccess { acl, ..super::decode(bytes)? }))
}

/// The owner and the list of a version in a bucket of `bucket_owner`. Bytes that do not decode
/// grant nothing, and leave the version to the bucket's owner, who can replace them.
pub(crate) fn access_of(attributes: &Attributes, bucket_owner: AccountId) -> ObjectAccess {
    let Some(bytes) = &attributes.access else { return ObjectAccess::private(bucket_owner) };
    super::decode(bytes).unwrap_or_else(|error| {
        tracing::warn!(%error, "the ACL of an object cannot be read, so it grants nothing");
        let acl = Acl { owner: bucket_owner, grants: Vec::new() };
        ObjectAccess { acl, writer: Some(bucket_owner) }
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::acl::CannedAcl;

    #[test]
    fn golden_bytes() {
        let (owner, other) = (AccountId::from_bytes([7; 32]), AccountId::from_bytes([9; 32]));
        let mut acl = CannedAcl::PublicRead.expand(owner, other);
        // Stored lists may have the group first, and keep their order.
        acl.grants.reverse();
        assert!(acl.is_equivalent(&CannedAcl::PublicRead.expand(owner, other)));
        assert!(!acl.is_equivalent(&CannedAcl::PublicReadWrite.expand(owner, other)));
        let access = ObjectAccess { acl, writer: Some(other) };
        let golden = [&[1][..], &[7; 32], &[2, 1, 0, 0], &[7; 32], &[4, 1], &[9; 32]].concat();
        assert_eq!(encode_access(&access), golden);
        let stored = |bytes| Attributes { access: Some(bytes), ..Attributes::default() };
        assert_eq!(access_of(&stored(golden), other), access);
        assert_eq!(access_of(&stored(vec![2]), other).acl, Acl { owner: other, grants: vec![] });
    }
}
