//! A bucket's page: the object browser with its panel, and the tabs for rules and settings.

mod acl;
mod breadcrumb;
mod context;
mod controls;
mod deliveries;
mod dialogs;
mod listing;
mod lock;
mod panel;
mod permissions;
mod place;
mod query;
mod settings;
mod split;
mod target;
mod upload;

use coffer_mgmt_api::GetBucket;
use leptos::prelude::*;

pub(crate) use breadcrumb::crumbs;
use context::{Action, BucketPage, OpenDialog, Selected};
pub(crate) use place::{Place, Tab};

use crate::api::Failed;
use crate::{icon, live, pages, parts, text};

/// The page.
pub(crate) fn page() -> AnyView {
    let place = Place::get();
    // The page is rebuilt for another bucket, but not for another folder.
    let bucket = Memo::new(move |_| place.with(|place| place.as_ref().map(|it| it.bucket.clone())));
    parts::anew(move || match bucket.get().and_then(|_| place.get_untracked()) {
        None => pages::not_found::page(),
        Some(first) => untrack(|| view(Memo::new(move |_| place.get().unwrap_or(first.clone())))),
    })
}

fn view(place: Memo<Place>) -> AnyView {
    let name = place.with(|place| place.bucket.clone());
    let title = name.to_string();
    let followed = name.clone();
    let bucket = live::follow::<GetBucket>(move || (followed.clone(), GetBucket {}));
    let entry = permissions::entry(name, bucket);
    let page = BucketPage {
        place,
        bucket,
        entry,
        listed_versioning: RwSignal::new(None),
        denied_actions: permissions::denied_actions(entry, place),
        dialog: RwSignal::new(None),
        selected: RwSignal::new(Selected::default()),
    };
    let tab = Memo::new(move |_| place.with(|place| place.tab));
    let exists =
        Memo::new(move |_| bucket.failed.with(|it| it.as_ref().map(Failed::status)) != Some(404));
    let is_writable = Memo::new(move |_| {
        exists.get() && tab.get() == Tab::Objects && place.with(|place| place.as_of.is_none())
    });
    let summary = move || {
        let content = bucket.value.with(|bucket| bucket.as_ref()?.content)?;
        let summary = pages::jobs::objects_and_size(content.objects, content.bytes);
        let has_previous = content.versions > content.objects;
        Some(if has_previous { text::with_previous_versions(summary) } else { summary })
    };
    let badges = move || bucket.value.with(|bucket| bucket.as_ref().map(pages::buckets::badges));
    let content = move || match tab.get() {
        Tab::Objects => untrack(|| split::view(page)),
        Tab::Lifecycle => untrack(|| settings::lifecycle_tab(page)),
        Tab::Events => untrack(|| deliveries::notifications::tab(page)),
        Tab::Replication => untrack(|| deliveries::replication::tab(page)),
        Tab::Settings => untrack(|| settings::settings_tab(page)),
    };
    let create = move || {
        page.track_permissions();
        is_writable.get().then(|| untrack(|| create_buttons(page)))
    };
    view! {
        <div class="head">
            <div class="grow">
                <h1 data-server="">{title}</h1>
                <div class="bucket-summary"><span class="sub">{summary}</span>{parts::anew(badges)}</div>
            </div>
            {parts::age(bucket)}
            {parts::anew(create)}
        </div>
        {parts::anew(move || exists.get().then(|| untrack(|| tabs(page, tab))))}
        {parts::anew(content)}
        {dialogs::view(page)}
    }
    .into_any()
}

fn create_buttons(page: BucketPage) -> AnyView {
    let denied = page.denied(&[permissions::WRITE]);
    let upload = denied.is_none().then(|| upload::buttons(page.place));
    let open = move || page.dialog.set(Some(OpenDialog::NewFolder));
    let new_folder = controls::button(icon::NEW_FOLDER, text::new_folder(), denied.clone(), open);
    let upload =
        upload.unwrap_or_else(|| controls::button(icon::UPLOAD, text::upload(), denied, || ()));
    parts::within("row", (new_folder, upload).into_any())
}

/// Whether a tab has anything for this user. Reactive.
fn is_offered(page: BucketPage, tab: Tab) -> bool {
    let is_readable = page.bucket.failed.with(|it| it.as_ref().map(Failed::status)) != Some(403);
    let may = |action: &str| page.denied(&[action]).is_none();
    match tab {
        Tab::Objects => true,
        Tab::Lifecycle => is_readable && may(permissions::READ_LIFECYCLE),
        Tab::Events => may(permissions::READ_NOTIFICATIONS),
        Tab::Replication => may(permissions::READ_REPLICATION),
        Tab::Settings => is_readable,
    }
}

fn tabs(page: BucketPage, tab: Memo<Tab>) -> AnyView {
    let tabs = [
        (Tab::Objects, text::objects()),
        (Tab::Lifecycle, text::lifecycle()),
        (Tab::Events, text::panel_events()),
        (Tab::Replication, text::replication()),
        (Tab::Settings, text::settings()),
    ];
    let links = tabs.map(|(this, label)| {
        let link = move || page.place.with(|place| place.on_tab(this).link());
        let current = move || (tab.get() == this).then_some("page");
        let is_shown = Memo::new(move |_| tab.get() == this || is_offered(page, this));
        parts::anew(move || {
            let label = label.clone();
            is_shown.get().then(|| view! { <a href=link aria-current=current>{label}</a> })
        })
    });
    view! { <nav class="tabs bucket-tabs" aria-label=text::bucket()>{Vec::from(links)}</nav> }
        .into_any()
}
