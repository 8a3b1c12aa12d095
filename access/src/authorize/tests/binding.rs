//! Proofs that depend on a stored version, while that version is replaced.

use std::future::ready;
use std::sync::Mutex;

use coffer_storage_engine::attributes::{Attributes, FoundAttributes, UploadAttributes};
use coffer_storage_engine::object::{ETag, ObjectError, VersionId};
use coffer_types::{UploadId, VersionSeq};

use super::*;
use crate::Lookup;
use crate::acl::{CannedAcl, ObjectAccess, Ownership};
use crate::record::encode_access;
use crate::store::bound::until_stable;

/// The one object of a bucket, and how often it was looked up.
#[derive(Clone, Default)]
struct Slot(Arc<Mutex<SlotState>>);

#[derive(Default)]
struct SlotState {
    current: Option<FoundAttributes>,
    lookups: usize,
}

impl Slot {
    fn state(&self) -> std::sync::MutexGuard<'_, SlotState> {
        self.0.lock().expect("not poisoned")
    }

    fn write(&self, position: u64, acl: CannedAcl) {
        let access = ObjectAccess { acl: acl.expand(ADA, ADA), writer: Some(ADA) };
        let attributes =
            Attributes { access: Some(encode_access(&access)), ..Attributes::default() };
        let (version, position) = (VersionId::Null, VersionSeq(position));
        let etag = ETag::new("tag");
        self.state().current = Some(FoundAttributes { version, position, etag, attributes });
    }

    fn current(&self) -> Result<FoundAttributes, ObjectError> {
        self.state().current.clone().ok_or(ObjectError::NoSuchKey { delete_marker: None })
    }

    /// Reads as the engine does, and returns the position of what it found.
    async fn read(
        &self,
        access: &Access,
        proof: Authorized<action::GetObject, GetObject>,
    ) -> Result<u64, ObjectError> {
        let call = |get: GetObject| {
            ready(self.current().and_then(|found| match get.options.expected {
                Some(expected) if expected != found.position => Err(ObjectError::Conflict),
                _ => Ok(found.position.0),
            }))
        };
        until_stable(access, proof, call).await
    }
}

impl Lookup for Slot {
    fn version(
        &self,
        _: &BucketRef,
        _: &ObjectKey,
        _: Option<VersionId>,
    ) -> Result<FoundAttributes, ObjectError> {
        self.state().lookups += 1;
        self.current()
    }

    fn upload(
        &self,
        _: &BucketRef,
        _: &ObjectKey,
        _: UploadId,
    ) -> Result<UploadAttributes, ObjectError> {
        Err(ObjectError::NoSuchUpload)
    }

    fn is_suspended(&self, _: &BucketName) -> bool {
        false
    }

    fn has_object_lock(&self, _: &BucketName) -> bool {
        false
    }
}

/// Ada's bucket with a public policy for listing, and this ownership.
fn bucket_with(ownership: Ownership) -> (Access, Slot) {
    let listable = r#""Effect": "Allow", "Principal": "*", "Action": "s3:ListBucket",
        "Resource": "arn:aws:s3:::photos""#;
    let (slot, directory) = (Slot::default(), with_policy(listable, None).snapshot());
    let access = Access::new(Directory::clone(&directory), Some(Box::new(slot.clone())));
    let id = bucket_of_ada().id().expect("it was looked up");
    let rules =
        BucketRules { ownership: Some(ownership), ..BucketRules::clone(&access.rules_of(id)) };
    access.change(|directory| Arc::make_mut(&mut directory.rules).insert(id, Arc::new(rules)));
    (access, slot)
}

fn anonymous_read(access: &Access) -> Result<Authorized<action::GetObject, GetObject>, Denied> {
    access.authorize_or_missing(&Principal::Anonymous, FROM, action::GetObject, object_of_ada())
}

#[tokio::test]
async fn an_overwrite_is_decided_again() {
    let (access, slot) = bucket_with(Ownership::ObjectWriter);
    slot.write(1, CannedAcl::PublicRead);
    let [first, second] = [(); 2].map(|()| anonymous_read(&access).expect("it is public"));
    slot.write(2, CannedAcl::PublicRead);
    assert_eq!(slot.read(&access, first).await.expect("it is public too"), 2);
    slot.write(3, CannedAcl::Private);
    let read = slot.read(&access, second).await;
    assert!(matches!(read, Err(ObjectError::NotPermitted("s3:GetObject"))), "{read:?}");
}

#[tokio::test]
async fn the_proof_for_a_missing_object_does_not_open_a_new_one() {
    let (access, slot) = bucket_with(Ownership::ObjectWriter);
    let strict = access.authorize(&Principal::Anonymous, FROM, action::GetObject, object_of_ada());
    assert!(strict.is_err());
    let [first, second] = [(); 2].map(|()| anonymous_read(&access).expect("it may be listed"));
    assert!(matches!(slot.read(&access, first).await, Err(ObjectError::NoSuchKey { .. })));
    slot.write(1, CannedAcl::Private);
    assert!(matches!(slot.read(&access, second).await, Err(ObjectError::NotPermitted(_))));
}

#[test]
fn nothing_is_looked_up_where_it_cannot_matter() {
    let (access, slot) = bucket_with(Ownership::BucketOwnerEnforced);
    slot.write(1, CannedAcl::PublicRead);
    assert!(anonymous_read(&access).is_err());
    let own = access.authorize(&holder(ADA), FROM, action::GetObject, object_of_ada());
    assert_eq!(own.expect("it is hers").position(), None);
    assert_eq!(slot.state().lookups, 0);
}
