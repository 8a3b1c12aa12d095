//! The listing of a folder: a page of 200 lines at most, and what is selected, also on other pages.

use std::collections::BTreeSet;

use coffer_mgmt_api::{
    DeleteObjects, EmptyBucket, Entry, ListBuckets, ListObjects, ListVersions, Object, Objects,
    Versioning,
};
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::delete::{self, Picked};
use super::{Place, Shown};
use crate::address;
use crate::api::{self, Failed};
use crate::icon::{self, icon};
use crate::live::{self, Live};
use crate::parts::{self, Mood};
use crate::session::Session;
use crate::{browser, format, text};

/// The card with the listing.
pub(super) fn listing(place: Memo<Place>, bucket: Shown) -> AnyView {
    let question = move || {
        place.with(|place| {
            let (after, deleted) = (place.after.clone(), place.deleted);
            (place.bucket.clone(), ListObjects { prefix: place.listed(), after, deleted })
        })
    };
    let live = live::follow::<ListObjects>(question);
    lead(place, live);
    let picked = RwSignal::new(Picked::new());
    let folder = Memo::new(move |_| place.with(|place| place.prefix.clone()));
    Effect::new(move |_| {
        folder.track();
        picked.set(Picked::new());
    });
    view! {
        <section class="card" aria-label=text::objects()>
            <header>{search(place, folder)}{versions(place, bucket)}{actions(place, picked, live, bucket)}</header>
            {parts::kept(live, move || table(place, live, picked))}
        </section>
    }
    .into_any()
}

/// Leads whoever may not see the top of a bucket to a folder that they may see, if there is one.
fn lead(place: Memo<Place>, live: Live<Objects>) {
    let go = address::navigator();
    let refused = move || live.failed.with(|it| it.as_ref().map(Failed::status)) == Some(403);
    Effect::new(move |_| {
        let (top, go) = (place.get_untracked(), go.clone());
        if refused() && top.listed().is_empty() {
            spawn_local(async move {
                let list = ListBuckets { prefix: top.bucket.to_string(), after: None };
                let all = api::call(&(), &list).await.map(|page| page.buckets).unwrap_or_default();
                let folder =
                    all.into_iter().find(|it| it.name == top.bucket).and_then(|it| it.folder);
                let is_still_there = place.try_get_untracked().as_ref() == Some(&top);
                if let Some(folder) = folder.filter(|_| is_still_there) {
                    go(&top.folder(&folder).link(), true);
                }
            });
        }
    });
}

/// The search field. It begins anew in each folder.
fn search(place: Memo<Place>, folder: Memo<String>) -> AnyView {
    let go = address::navigator();
    let view = move || {
        folder.track();
        let (go, find) = (go.clone(), place.with_untracked(|place| place.find.clone()));
        parts::search(text::find_object(), find, move |typed| {
            go(&place.with_untracked(|place| place.search(&typed)).link(), true);
        })
    };
    parts::anew(view)
}

/// The switch that shows deleted objects, where there may be some.
fn versions(place: Memo<Place>, bucket: Shown) -> AnyView {
    let may = Session::get().may::<ListVersions>();
    let has = Memo::new(move |_| {
        may && bucket
            .value
            .with(|it| it.as_ref().is_some_and(|it| it.versioning != Versioning::Off))
    });
    let view = move || {
        has.get().then(|| {
            let shows = place.with(|place| place.deleted);
            let other = place.with(|place| Place { deleted: !shows, after: None, ..place.clone() });
            let label = if shows { text::hide_deleted() } else { text::show_deleted() };
            view! { <a class="btn" href=other.link()>{label}</a> }
        })
    };
    parts::anew(view)
}

/// What can be done with what is selected.
fn actions(
    place: Memo<Place>,
    picked: RwSignal<Picked>,
    live: Live<Objects>,
    bucket: Shown,
) -> AnyView {
    let asks = RwSignal::new(false);
    let count = Memo::new(move |_| picked.with(BTreeSet::len));
    let buttons = move || {
        (count.get() > 0).then(|| {
            view! {
                <span class="spacer"></span>
                <span class="state sel" role="status">{text::selected(count.get())}</span>
                {parts::button("btn", text::select_none(), move || picked.set(Picked::new()))}
                <button class="btn bad" type="button" aria-keyshortcuts="Delete"
                    on:click=move |_| asks.set(true)>
                    {icon(icon::DELETE)}{text::delete()}
                </button>
            }
        })
    };
    let dialog = move || {
        asks.get().then(|| {
            let bucket_of = untrack(|| bucket.value.get());
            let restorable = bucket_of.map(|it| it.versioning == Versioning::Enabled);
            let done = move |sure| {
                asks.set(false);
                if sure {
                    delete::picked(place.get_untracked().bucket, picked, live);
                }
            };
            delete::ask(&picked.get_untracked(), restorable, done)
        })
    };
    view! { {parts::anew(buttons)}{parts::anew(dialog)} }.into_any()
}

fn table(place: Memo<Place>, live: Live<Objects>, picked: RwSignal<Picked>) -> AnyView {
    let entries = move || {
        let page = live.value.get();
        page.map(|page| page.entries).unwrap_or_default()
    };
    let may = May::get();
    let names = move || entries().into_iter().filter_map(move |entry| may.name_of(&entry));
    let is_empty = Memo::new(move |_| entries().is_empty());
    let all = move || {
        let mut names = names().peekable();
        names.peek().is_some() && picked.with(|picked| names.all(|name| picked.contains(&name)))
    };
    let select_all = move |_| {
        let remove = untrack(all);
        picked.update(|picked| {
            for name in untrack(names) {
                if remove {
                    picked.remove(&name)
                } else {
                    picked.insert(name)
                };
            }
        });
    };
    let next = Memo::new(move |_| live.value.with(|page| page.as_ref()?.next.clone()));
    let pages = move || {
        let (next, place) = (next.get(), place.get());
        let next = next.map(|next| Place { after: Some(next), ..place.clone() }.link());
        let first = place.after.is_some().then(|| Place { after: None, ..place }.link());
        let any = next.is_some() || first.is_some();
        any.then(|| {
            view! {
                <p class="pages">
                    {first.map(|first| view! { <a class="btn" href=first>{text::first_page()}</a> })}
                    {next.map(|next| view! { <a class="btn" href=next>{text::next_page()}</a> })}
                </p>
            }
        })
    };
    let key = |entry: &Entry| match entry {
        Entry::Folder(prefix) => (prefix.clone(), 0, 0),
        Entry::Object(object) => {
            (object.key.to_string(), object.size + 1, object.modified.as_millis())
        }
    };
    view! {
        <table class="table objects">
            <thead><tr>
                <th class="tight">{(may.objects || may.folders).then(|| view! {
                    <input type="checkbox" aria-label=text::select_all() prop:checked=all
                        on:change=select_all />
                })}</th>
                <th>{text::name()}</th>
                <th class="r">{text::size()}</th>
                <th class="wide">{text::changed()}</th>
            </tr></thead>
            <tbody>
                <For each=entries key=key children=move |entry| row(place, entry, picked, may) />
            </tbody>
        </table>
        {parts::anew(move || is_empty.get().then(|| empty(&place.get())))}
        {parts::anew(pages)}
    }
    .into_any()
}

/// What may be deleted here, and so can be selected.
#[derive(Clone, Copy)]
struct May {
    objects: bool,
    folders: bool,
}

impl May {
    fn get() -> Self {
        let session = Session::get();
        Self { objects: session.may::<DeleteObjects>(), folders: session.may::<EmptyBucket>() }
    }

    /// The name under which an entry is selected; `None` if it cannot be.
    fn name_of(self, entry: &Entry) -> Option<(bool, String)> {
        match entry {
            Entry::Folder(prefix) => self.folders.then(|| (true, prefix.clone())),
            Entry::Object(object) => {
                (self.objects && !object.deleted).then(|| (false, object.key.to_string()))
            }
        }
    }
}

fn row(place: Memo<Place>, entry: Entry, picked: RwSignal<Picked>, may: May) -> AnyView {
    let name = may.name_of(&entry);
    let (full, outline) = match &entry {
        Entry::Folder(prefix) => (prefix.clone(), icon::FOLDER),
        Entry::Object(object) => (object.key.to_string(), icon::FILE),
    };
    let shown = place.with_untracked(|place| full.strip_prefix(&place.prefix).map(format::name));
    let shown = shown.filter(|shown| !shown.is_empty()).unwrap_or_else(|| format::name(&full));
    let link = {
        let (entry, full) = (entry.clone(), full.clone());
        move || {
            place.with(|place| match entry {
                Entry::Folder(_) => place.folder(&full).link(),
                Entry::Object(_) => place.object(Some(&full)).link(),
            })
        }
    };
    let current = {
        let full = full.clone();
        move || place.with(|place| place.key.as_ref() == Some(&full)).to_string()
    };
    let (size, changed, deleted) = match entry {
        Entry::Folder(_) => (String::new(), String::new(), false),
        Entry::Object(Object { size, modified, deleted, .. }) => {
            let size = if deleted { String::new() } else { format::bytes(size) };
            (size, format::ago(browser::now(), modified), deleted)
        }
    };
    let tick = name.map(|name| {
        let (has, label) = (name.clone(), text::select(&shown));
        view! {
            <input type="checkbox" aria-label=label
                prop:checked=move || picked.with(|picked| picked.contains(&has))
                on:change=move |_| picked.update(|picked| {
                    if !picked.remove(&name) {
                        picked.insert(name.clone());
                    }
                }) />
        }
    });
    view! {
        <tr aria-selected=current>
            <td class="tight">{tick}</td>
            <td>
                <a class="name" href=link>{icon(outline)}<bdi data-server="">{shown}</bdi></a>
                {deleted.then(|| parts::badge(Mood::Plain, text::deleted()))}
            </td>
            <td class="r">{size}</td>
            <td class="dim wide">{changed}</td>
        </tr>
    }
    .into_any()
}

/// What an empty listing says, and how to fill it.
fn empty(place: &Place) -> AnyView {
    if !place.find.is_empty() {
        return view! { <p class="empty">{text::no_such_name()}</p> }.into_any();
    }
    let target = format::shell(&format!("s3://{}/{}", place.bucket, place.prefix));
    view! {
        <div class="empty">
            <p>{text::nothing_here()}</p>
            {parts::lines(text::lines_for_your_shell(), parts::aws(&format!("cp --recursive . {target}")))}
        </div>
    }
    .into_any()
}
