//! The Settings and Lifecycle tabs of a bucket: one card per subject, each in a module of its own.

mod acl;
mod block;
mod card;
mod compression;
mod cors;
mod delete;
mod encryption;
mod lifecycle;
mod lock;
mod oversight;
mod policy;
mod public_access;
mod reports;
mod rules;
mod tags;
pub(super) mod uploads;
mod users;
mod versioning;
mod website;

use coffer_mgmt_api::{Bucket, BucketAccess, BucketSettings, GetBucketSettings};
use coffer_types::BucketName;
use leptos::prelude::*;

use super::BucketPage;
use crate::live::{self, Live};
use crate::parts::{self, Group};
use crate::text;

/// The cards of a tab, in the order in which they are shown.
type Cards = &'static [fn(Settings) -> AnyView];

/// An entry of the Settings tab's index.
struct Topic {
    title: fn() -> String,
    summary: fn() -> String,
    cards: Cards,
}

const TOPICS: [Topic; 6] = [
    Topic {
        title: text::topic_protection,
        summary: text::topic_protection_has,
        cards: &[
            versioning::card,
            |settings| lock::CARD.view(settings),
            |settings| encryption::CARD.view(settings),
        ],
    },
    Topic {
        title: text::topic_permissions,
        summary: text::topic_permissions_has,
        cards: &[
            public_access::card,
            |settings| block::CARD.view(settings),
            policy::card,
            |settings| acl::OWNERSHIP_CARD.view(settings),
            |settings| acl::ACL_CARD.view(settings),
            users::card,
        ],
    },
    Topic {
        title: text::topic_web,
        summary: text::topic_web_has,
        cards: &[|settings| cors::CARD.view(settings), |settings| website::CARD.view(settings)],
    },
    Topic {
        title: text::topic_management,
        summary: text::topic_management_has,
        cards: &[
            |settings| tags::CARD.view(settings),
            compression::card,
            oversight::quota_card,
            uploads::card,
            oversight::audit_card,
        ],
    },
    Topic {
        title: text::topic_reports,
        summary: text::topic_reports_has,
        cards: &[
            |settings| reports::LOGGING_CARD.view(settings),
            |settings| reports::INVENTORY_CARD.view(settings),
        ],
    },
    Topic {
        title: text::topic_danger,
        summary: text::bucket_empty_or_delete,
        cards: &[delete::card],
    },
];
const LIFECYCLE_CARDS: Cards =
    &[|settings| lifecycle::CARD.view(settings), lifecycle::progress::card];

/// What the cards share.
#[derive(Clone, Copy)]
struct Settings {
    page: BucketPage,
    name: StoredValue<BucketName>,
    bucket: Live<Bucket>,
    stored: Live<BucketSettings>,
    /// `None` if the user may not read the bucket's access status.
    access: Memo<Option<BucketAccess>>,
    /// Notified when a card has written the policy, which need not change `access`.
    policy_saved: Trigger,
}

/// The Settings tab.
pub(super) fn settings_tab(page: BucketPage) -> AnyView {
    view(page, "bucket-settings", |settings| {
        let groups = TOPICS.iter().map(|topic| Group {
            title: (topic.title)(),
            summary: (topic.summary)(),
            content: draw(topic.cards, settings),
        });
        parts::indexed(groups.collect())
    })
}

/// The Lifecycle tab.
pub(super) fn lifecycle_tab(page: BucketPage) -> AnyView {
    view(page, "bucket-settings lifecycle", |settings| draw(LIFECYCLE_CARDS, settings))
}

fn view(page: BucketPage, class: &'static str, content: fn(Settings) -> AnyView) -> AnyView {
    let (bucket, name) = (page.bucket, page.place.with_untracked(|place| place.bucket.clone()));
    let settings = Settings {
        page,
        name: StoredValue::new(name.clone()),
        bucket,
        stored: live::follow::<GetBucketSettings>(move || (name.clone(), GetBucketSettings {})),
        access: Memo::new(move |_| bucket.value.with(|bucket| bucket.as_ref()?.access.clone())),
        policy_saved: Trigger::new(),
    };
    // The cards outlive a refresh of the bucket, so open dialogs and edits stay.
    parts::kept(bucket, move || parts::within(class, content(settings)))
}

fn draw(cards: Cards, settings: Settings) -> AnyView {
    cards.iter().map(|card| card(settings)).collect::<Vec<_>>().into_any()
}

fn section(title: String, inside: impl IntoAny) -> AnyView {
    parts::card("", title, ().into_any(), parts::within("in", inside.into_any()))
}

fn note(text: String) -> AnyView {
    view! { <p class="sub">{text}</p> }.into_any()
}

fn statement(text: String) -> AnyView {
    view! { <p>{text}</p> }.into_any()
}
