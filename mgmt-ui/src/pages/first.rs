//! The first page of whoever may not see the state of the server: the one bucket that they may use,
//! or else the list of buckets.

use coffer_mgmt_api::ListBuckets;
use leptos::prelude::*;
use leptos::task::spawn_local;

use crate::pages::buckets;
use crate::{address, api, parts};

/// The page, until it is known where to go.
pub(crate) fn page() -> AnyView {
    let go = address::navigator();
    spawn_local(async move {
        let buckets = api::call(&(), &ListBuckets::default()).await.map(|page| page.buckets);
        match buckets.as_deref() {
            Ok([only]) => go(&buckets::path_of(&only.name), true),
            _ => go(buckets::PATH, true),
        }
    });
    parts::coming()
}
