//! The first page of a user who may not see the state of the server: the one bucket that they may
//! use, or the list of buckets, or, if none of those opens for them, another page that does.

use coffer_mgmt_api::{
    Bucket, CreateBucket, Endpoint, GetBackupState, GetPackage, ListAuditEntries, ListBuckets,
    ListGroups, ListImports, ListKmsKeys, ListLimits, ListMetrics, ListPolicies, ListRoles,
    ListSettings, ListTargets, ListTiers, ListUnreadableObjects, ListUsers, Needs, RunSpeedTest,
    TraceRequests,
};
use leptos::prelude::*;
use leptos::task::spawn_local;

use crate::pages::{
    audit, backups, buckets, diagnostics, encryption, imports, limits, live_requests, metrics,
    packages, people, policies, settings, targets, tiers, unreadable,
};
use crate::session::Session;
use crate::{address, api, parts};

/// Pages that only a policy opens, and so show what a user is there for. The first that opens wins.
const PURPOSES: &[(Needs, &str)] = &[
    (GetPackage::LINE.needs, packages::PATH),
    (Needs::Action("coffer:PublishPackage"), packages::PATH),
    (Needs::Action("coffer:AdministerRepository"), packages::PATH),
    (ListUsers::LINE.needs, people::PATH),
    (ListGroups::LINE.needs, "/users?tab=groups"),
    (ListRoles::LINE.needs, "/users?tab=roles"),
    (ListPolicies::LINE.needs, policies::PATH),
    (ListAuditEntries::LINE.needs, audit::PATH),
    (ListMetrics::LINE.needs, metrics::PATH),
    (TraceRequests::LINE.needs, live_requests::PATH),
    (GetBackupState::LINE.needs, backups::PATH),
    (ListImports::LINE.needs, imports::PATH),
    (ListTargets::LINE.needs, targets::PATH),
    (ListTiers::LINE.needs, tiers::PATH),
    (ListKmsKeys::LINE.needs, encryption::PATH),
    (ListLimits::LINE.needs, limits::PATH),
    (ListSettings::LINE.needs, settings::PATH),
    (RunSpeedTest::LINE.needs, diagnostics::PATH),
    (ListUnreadableObjects::LINE.needs, unreadable::PATH),
];

/// The page, until it is known where to go.
pub(crate) fn page() -> AnyView {
    let go = address::navigator();
    let session = Session::get();
    let other = PURPOSES.iter().find(|(needs, _)| session.meets(*needs)).map(|(_, path)| *path);
    let other = other.filter(|_| !session.may::<CreateBucket>());
    spawn_local(async move {
        let listed = api::call(&(), &ListBuckets::default()).await.map(|page| page.buckets);
        let listed = listed.unwrap_or_default();
        // An upload form without a listing is the last resort, since it may be open to everybody.
        let mut usable = listed.iter().filter(|it| lists(it) || (other.is_none() && uploads(it)));
        match (usable.next(), usable.next()) {
            (Some(only), None) => go(&buckets::path_of(&only.name), true),
            (None, _) => go(other.unwrap_or(buckets::PATH), true),
            _ => go(buckets::PATH, true),
        }
    });
    parts::coming()
}

fn lists(bucket: &Bucket) -> bool {
    bucket.content.is_some() || bucket.folder.is_some()
}

fn uploads(bucket: &Bucket) -> bool {
    bucket.writable_prefix.is_some()
}
