//! The badges for a bucket's access level, versioning state, object lock and encryption.

use coffer_mgmt_api::{Bucket, BucketAccess, Reach, Versioning};
use leptos::prelude::*;

use crate::parts::{self, Mood};
use crate::text;

/// The badges for the header of a bucket's page.
pub(crate) fn badges(bucket: &Bucket) -> AnyView {
    let versioning = (bucket.versioning != Versioning::Off).then(|| {
        parts::badge(Mood::Plain, text::bucket_versioning_is(versioning_label(bucket.versioning)))
    });
    let access = bucket.access.as_ref().map(|access| {
        let badges = exposure(access);
        if badges.is_empty() { vec![reach(Reach::Private)] } else { badges }
    });
    (access, " ", versioning, protections(bucket)).into_any()
}

/// The ways in which others can have access; none for a bucket whose objects are all private.
pub(super) fn exposure(access: &BucketAccess) -> Vec<AnyView> {
    let level = (access.reach != Reach::Private).then(|| reach(access.reach));
    let objects = (access.objects_can_be_public && access.reach != Reach::Public)
        .then(|| parts::badge(Mood::Warning, text::bucket_objects_can_be_public()));
    level.into_iter().chain(objects).collect()
}

/// Object lock and default encryption, if the bucket has them.
pub(super) fn protections(bucket: &Bucket) -> Vec<AnyView> {
    let labels =
        [bucket.object_lock.then(text::lock), bucket.encryption.is_some().then(text::encrypted)];
    labels.into_iter().flatten().map(|label| parts::badge(Mood::Plain, label)).collect()
}

/// The access level; red if it is public.
pub(crate) fn reach(reach: Reach) -> AnyView {
    parts::badge(if reach == Reach::Public { Mood::Bad } else { Mood::Plain }, reach_label(reach))
}

pub(super) fn reach_label(reach: Reach) -> String {
    match reach {
        Reach::Private => text::bucket_private(),
        Reach::Shared => text::bucket_shared(),
        Reach::Public => text::bucket_public(),
    }
}

/// The versioning state, for a column or field that is labeled "Versioning".
pub(super) fn versioning(versioning: Versioning) -> AnyView {
    let label = versioning_label(versioning);
    match versioning {
        Versioning::Off => view! { <span class="dim">{label}</span> }.into_any(),
        Versioning::Enabled => parts::badge(Mood::Good, label),
        Versioning::Suspended => parts::badge(Mood::Plain, label),
    }
}

/// The name of a versioning state.
pub(crate) fn versioning_label(versioning: Versioning) -> String {
    match versioning {
        Versioning::Off => text::bucket_versioning_off(),
        Versioning::Enabled => text::bucket_versioning_enabled(),
        Versioning::Suspended => text::bucket_versioning_suspended(),
    }
}
