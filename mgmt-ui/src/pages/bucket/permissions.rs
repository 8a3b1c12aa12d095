//! What the user may do in the open bucket.

use coffer_mgmt_api::{Bucket, ListBuckets, Needs};
use coffer_types::BucketName;
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::Place;
use crate::api::{self, Failed};
use crate::live::Live;
use crate::session::Session;

pub(super) const LIST: &str = "s3:ListBucket";
pub(super) const READ: &str = "s3:GetObject";
pub(super) const WRITE: &str = "s3:PutObject";
pub(super) const DELETE: &str = "s3:DeleteObject";
pub(super) const DELETE_VERSION: &str = "s3:DeleteObjectVersion";
pub(super) const LIST_VERSIONS: &str = "s3:ListBucketVersions";
pub(super) const LIST_UPLOADS: &str = "s3:ListBucketMultipartUploads";
pub(super) const SHARE: &str = "coffer:CreateShare";
pub(super) const SET_VERSIONING: &str = "s3:PutBucketVersioning";
pub(super) const SET_COMPRESSION: &str = "coffer:SetBucketCompression";
pub(super) const EMPTY_BUCKET: &str = "coffer:EmptyBucket";
pub(super) const DELETE_BUCKET: &str = "s3:DeleteBucket";
pub(super) const SET_TAGS: &str = "s3:PutObjectTagging";
pub(super) const SET_ACL: &str = "s3:PutObjectAcl";
pub(super) const SET_RETENTION: &str = "s3:PutObjectRetention";
pub(super) const SET_HOLD: &str = "s3:PutObjectLegalHold";
pub(super) const BYPASS_GOVERNANCE: &str = "s3:BypassGovernanceRetention";
pub(super) const RESTORE_FROM_TIER: &str = "s3:RestoreObject";
pub(super) const READ_LIFECYCLE: &str = "s3:GetLifecycleConfiguration";
pub(super) const READ_NOTIFICATIONS: &str = "s3:GetBucketNotification";
pub(super) const READ_REPLICATION: &str = "s3:GetReplicationConfiguration";

const ALL: [&str; 21] = [
    LIST_UPLOADS,
    LIST,
    READ,
    WRITE,
    DELETE,
    DELETE_VERSION,
    LIST_VERSIONS,
    SHARE,
    SET_VERSIONING,
    SET_COMPRESSION,
    EMPTY_BUCKET,
    DELETE_BUCKET,
    SET_TAGS,
    SET_ACL,
    SET_RETENTION,
    SET_HOLD,
    BYPASS_GOVERNANCE,
    RESTORE_FROM_TIER,
    READ_LIFECYCLE,
    READ_NOTIFICATIONS,
    READ_REPLICATION,
];

/// The open bucket. A user who may use only a prefix cannot read it, but finds it in the bucket list.
pub(super) fn entry(name: BucketName, bucket: Live<Bucket>) -> Memo<Option<Bucket>> {
    let listed = RwSignal::new(None::<Bucket>);
    let is_unreadable =
        Memo::new(move |_| bucket.failed.with(|it| it.as_ref().map(Failed::status)) == Some(403));
    Effect::new(move |_| {
        if is_unreadable.get() {
            let name = name.clone();
            spawn_local(async move { _ = listed.try_set(list_entry(&name).await) });
        }
    });
    Memo::new(move |_| bucket.value.get().or_else(|| listed.get()))
}

/// The actions that the user may not use anywhere in the bucket, and sharing if it is denied at
/// `place`. Until the server has reported them, these are the actions that the user may not use in
/// any bucket.
pub(super) fn denied_actions(
    entry: Memo<Option<Bucket>>,
    place: Memo<Place>,
) -> Memo<Vec<&'static str>> {
    let session = Session::get();
    Memo::new(move |_| {
        let (entry, path) =
            (entry.get(), place.with(|it| it.key.clone().unwrap_or_else(|| it.listed())));
        let is_allowed = |action: &'static str| match &entry {
            Some(entry)
                if action == SHARE
                    && entry.unshareable_folders.iter().any(|it| path.starts_with(it)) =>
            {
                false
            }
            Some(entry) => entry.allowed_actions.iter().any(|it| it == action),
            None => session.meets(Needs::Action(action)),
        };
        ALL.into_iter().filter(|action| !is_allowed(action)).collect()
    })
}

/// The bucket's entry in the user's bucket list.
pub(super) async fn list_entry(name: &BucketName) -> Option<Bucket> {
    let request = ListBuckets { prefix: name.to_string(), ..Default::default() };
    api::call(&(), &request).await.ok()?.buckets.into_iter().find(|bucket| bucket.name == *name)
}
