//! The Settings tab of a bucket: one card per subject, each in a module of its own.

mod delete;
mod policy;
mod public_access;
mod rules;
mod users;
mod versioning;

use coffer_mgmt_api::{Bucket, BucketAccess};
use coffer_types::BucketName;
use leptos::prelude::*;

use super::BucketPage;
use crate::live::Live;
use crate::parts;

/// The cards, in the order in which they are shown.
const SECTIONS: [fn(Settings) -> AnyView; 5] =
    [versioning::card, public_access::card, policy::card, users::card, delete::card];

/// What the cards share.
#[derive(Clone, Copy)]
struct Settings {
    page: BucketPage,
    name: StoredValue<BucketName>,
    bucket: Live<Bucket>,
    /// `None` if the user may not read the bucket's access status.
    access: Memo<Option<BucketAccess>>,
    /// Notified when a card has written the policy, which need not change `access`.
    policy_saved: Trigger,
}

/// The tab.
pub(super) fn view(page: BucketPage) -> AnyView {
    let bucket = page.bucket;
    let settings = Settings {
        page,
        name: StoredValue::new(page.place.with_untracked(|place| place.bucket.clone())),
        bucket,
        access: Memo::new(move |_| bucket.value.with(|bucket| bucket.as_ref()?.access.clone())),
        policy_saved: Trigger::new(),
    };
    // The cards outlive a refresh of the bucket, so open dialogs and edits stay.
    parts::kept(bucket, move || {
        let cards = SECTIONS.into_iter().map(|card| card(settings)).collect::<Vec<_>>();
        parts::within("bucket-settings", cards.into_any())
    })
}

fn section(title: String, inside: impl IntoAny) -> AnyView {
    parts::card("", title, ().into_any(), parts::within("in", inside.into_any()))
}

fn note(text: String) -> AnyView {
    view! { <p class="sub">{text}</p> }.into_any()
}
