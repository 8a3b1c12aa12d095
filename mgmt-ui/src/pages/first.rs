//! The first page of whoever may not see the state of the server: the one bucket that they may use,
//! or the list of buckets, or, if they have none, another page that they may use.

use coffer_mgmt_api::{CreateBucket, ListBuckets};
use leptos::prelude::*;
use leptos::task::spawn_local;

use crate::pages::{
    audit, backups, buckets, live_requests, metrics, packages, people, policies, sections,
};
use crate::session::Session;
use crate::{address, api, parts};

/// Pages that only a policy opens, and so show what a user is there for.
const PURPOSES: [&str; 7] = [
    packages::PATH,
    people::PATH,
    policies::PATH,
    audit::PATH,
    metrics::PATH,
    live_requests::PATH,
    backups::PATH,
];

/// The page, until it is known where to go.
pub(crate) fn page() -> AnyView {
    let go = address::navigator();
    let session = Session::get();
    let other = sections::all().find(|it| PURPOSES.contains(&it.path) && it.is_for(session));
    let other = other.filter(|_| !session.may::<CreateBucket>());
    spawn_local(async move {
        let buckets = api::call(&(), &ListBuckets::default()).await.map(|page| page.buckets);
        match buckets.as_deref() {
            Ok([only]) => go(&buckets::path_of(&only.name), true),
            Ok([]) | Err(_) => go(other.map_or(buckets::PATH, |it| it.path), true),
            Ok(_) => go(buckets::PATH, true),
        }
    });
    parts::coming()
}
