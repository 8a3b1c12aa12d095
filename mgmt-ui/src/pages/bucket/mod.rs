//! A bucket: its folders and objects, and beside them the bucket itself or one object.

mod context;
mod delete;
mod panel;
mod place;
mod settings;
mod table;

use coffer_mgmt_api::{GetBucket, RestoreVersion, Versioning};
use leptos::ev;
use leptos::prelude::*;
use leptos::task::spawn_local;
use web_sys::{DragEvent, HtmlInputElement};

use context::{Action, BucketPage};
pub(crate) use place::{Place, Tab};

use crate::icon::{self, icon};
use crate::live::{self, Live};
use crate::session::Session;
use crate::uploads::{self, Item, Uploads};
use crate::{format, pages, parts, text};

type Bucket = coffer_mgmt_api::Bucket;

/// The page.
pub(crate) fn page() -> AnyView {
    let place = Place::get();
    // Another bucket is another page; another folder is not.
    let bucket = Memo::new(move |_| place.with(|place| place.as_ref().map(|it| it.bucket.clone())));
    let view = move || match bucket.get().and_then(|_| place.get_untracked()) {
        None => pages::not_found::page(),
        Some(first) => untrack(|| of(Memo::new(move |_| place.get().unwrap_or(first.clone())))),
    };
    parts::anew(view)
}

fn of(place: Memo<Place>) -> AnyView {
    let bucket = place.with(|place| place.bucket.clone());
    let live = {
        let bucket = bucket.clone();
        live::follow::<GetBucket>(move || (bucket.clone(), GetBucket {}))
    };
    let beside = Memo::new(move |_| place.with(|place| (place.key.clone(), place.version.clone())));
    let page = BucketPage { place, bucket: live, dialog: RwSignal::new(None) };
    let tab = Memo::new(move |_| place.with(|place| place.tab));
    let side = move || match (tab.get(), beside.get()) {
        (Tab::Settings, _) => untrack(|| settings::view(page)),
        (_, (Some(key), version)) => untrack(|| panel::view(page, &key, version)),
        (_, (None, _)) => ().into_any(),
    };
    // Whoever may put objects may restore old ones.
    let may = Session::get().may::<RestoreVersion>();
    let facts = move || live.value.get().map(|bucket| facts(&bucket));
    view! {
        <div class="head">
            <div class="grow">
                <h1 data-server="">{bucket.to_string()}</h1>
                <p class="sub">{facts}</p>
            </div>
            {parts::age(live)}
            {may.then(|| upload(place))}
        </div>
        <div class="split">{table::listing(place, live)}{parts::anew(side)}</div>
    }
    .into_any()
}

/// What is in the bucket, in a line.
fn facts(bucket: &Bucket) -> String {
    let Some(content) = bucket.content else {
        return text::hidden();
    };
    let objects = match content.objects {
        1 => text::one_object(),
        count => text::some_objects(format::count(count)),
    };
    let bytes = format::bytes(content.bytes);
    match bucket.versioning {
        Versioning::Enabled => text::with_versions(objects, bytes),
        Versioning::Off | Versioning::Suspended => text::without_versions(objects, bytes),
    }
}

/// The buttons that choose files, and everything else that brings some: dropping and pasting.
fn upload(place: Memo<Place>) -> AnyView {
    let uploads: Uploads = expect_context();
    let begin = move |items: Vec<Item>| {
        let place = place.get_untracked();
        uploads.begin(place.bucket, &place.prefix, items);
    };
    let chosen = move |event: ev::Event| {
        let input: HtmlInputElement = event_target(&event);
        begin(uploads::chosen(input.files()));
        // So that the same file can be chosen again.
        input.set_value("");
    };
    let over = RwSignal::new(false);
    let dragged = window_event_listener(ev::dragover, move |event: DragEvent| {
        event.prevent_default();
        over.set(true);
    });
    let left = window_event_listener(ev::dragleave, move |event: DragEvent| {
        // Only the way out of the window has no element that is entered.
        if event.related_target().is_none() {
            over.set(false);
        }
    });
    let drop = window_event_listener(ev::drop, move |event: DragEvent| {
        event.prevent_default();
        over.set(false);
        if let Some(transfer) = event.data_transfer() {
            let items = uploads::dropped(&transfer);
            spawn_local(async move { begin(items.await) });
        }
    });
    let paste = window_event_listener(ev::paste, move |event| {
        begin(uploads::chosen(event.clipboard_data().and_then(|data| data.files())));
    });
    on_cleanup(move || {
        dragged.remove();
        left.remove();
        drop.remove();
        paste.remove();
    });
    view! {
        <div class="row">
            <label class="btn">
                {text::upload_folder()}
                <input class="sr" type="file" multiple=true prop:webkitdirectory=true
                    on:change=chosen />
            </label>
            <label class="btn main">
                {icon(icon::UPLOAD)}{text::upload()}
                <input class="sr" type="file" multiple=true aria-keyshortcuts="u" on:change=chosen />
            </label>
        </div>
        {parts::anew(move || over.get().then(|| view! { <p class="drop">{text::drop_here()}</p> }))}
    }
    .into_any()
}

/// The way to the folder, for the bar on top.
pub(crate) fn crumbs(place: Place) -> AnyView {
    let mut way = place.way();
    let last = way.pop().map(|(name, _)| name);
    let links = way.into_iter().map(|(name, place)| {
        view! { <a href=place.link() data-server="">{format::name(&name)}</a>" / " }
    });
    view! {
        <a href=pages::buckets::PATH>{text::buckets()}</a>" / "
        {links.collect::<Vec<_>>()}
        <b data-server="">{last.map(|name| format::name(&name))}</b>
    }
    .into_any()
}

/// What a part of the page needs to change the bucket and to show what became of it.
type Shown = Live<Bucket>;
