//! The listing of a folder: one page of it, from a plain listing or from a search.

mod actions;
mod allowed;
mod focus;
mod footer;
mod menu;
mod row;
mod table;
mod toolbar;

use coffer_mgmt_api::{Entry, ListObjects, Objects, SearchObjects, SearchResults, Versioning};
use leptos::prelude::*;

pub(super) use toolbar::rewind_banner;

use self::focus::FocusTarget;
use self::footer::Trail;
use self::row::Row;
use super::{BucketPage, Selected, permissions, query};
use crate::api::Failed;
use crate::live::{self, Live};
use crate::{browser, parts, text};

/// A search is polled like a plain listing if the bucket has no more rows than this to scan.
const POLLED_ROWS_MAX: u64 = 5_000;

/// Where the rows come from.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Source {
    Listing,
    /// A search, which waits for the size of the bucket.
    Undecided,
    Search {
        is_polled: bool,
    },
}

fn source_of(page: BucketPage) -> Source {
    if !page.place.with(query::needs_search) {
        return Source::Listing;
    }
    let bucket = page.bucket.value.get();
    if bucket.is_none() && page.bucket.failed.with(Option::is_none) {
        return Source::Undecided;
    }
    let rows = bucket.and_then(|it| it.content).map(|it| it.versions + it.delete_markers);
    Source::Search { is_polled: rows.is_some_and(|rows| rows <= POLLED_ROWS_MAX) }
}

/// One page of rows.
#[derive(Clone, Debug, Default, PartialEq)]
struct Listing {
    rows: Vec<Row>,
    next: Option<String>,
    versioning: Option<Versioning>,
    /// Set if the page comes from a search.
    scan: Option<Scan>,
}

/// How far a search got.
#[derive(Clone, Debug, PartialEq)]
struct Scan {
    scanned: u64,
    is_complete: bool,
    stopped_at: Option<String>,
}

impl Listing {
    fn of_objects(objects: Objects, folder: &str) -> Self {
        let Objects { entries, next, versioning } = objects;
        Self { rows: rows(entries, &[], folder), next, versioning: Some(versioning), scan: None }
    }

    fn of_search(results: SearchResults, folder: &str) -> Self {
        let SearchResults { scanned, complete, stopped_at, .. } = results;
        Self {
            rows: rows(results.entries, &results.deleted_folders, folder),
            next: results.next,
            versioning: Some(results.versioning),
            scan: Some(Scan { scanned, is_complete: complete, stopped_at }),
        }
    }
}

/// The rows for `entries`, folders first, and without the empty object that stands for the folder itself.
fn rows(entries: Vec<Entry>, deleted_folders: &[String], folder: &str) -> Vec<Row> {
    let rows = entries.into_iter().map(|entry| Row::new(entry, deleted_folders));
    let (mut folders, objects): (Vec<_>, Vec<_>) = rows
        .filter(|row| row.item.key != folder || row.size > 0)
        .partition(|row| row.item.is_folder);
    folders.extend(objects);
    folders
}

/// The card with the listing. `last_opened` is the key whose row gets the focus back.
pub(super) fn view(page: BucketPage, last_opened: Memo<Option<String>>) -> AnyView {
    let place = page.place;
    // An action must not apply to rows that another folder, search or time no longer lists.
    let scope = Memo::new(move |_| {
        place.with(|it| (it.prefix.clone(), it.filters.clone(), it.deleted, it.as_of))
    });
    Effect::watch(move || scope.get(), move |_, _, _| page.selected.set(Selected::default()), true);
    let context = Context {
        page,
        last_opened,
        trail: Trail::new(),
        focus: FocusTarget::new(),
        menu_row: RwSignal::new(None),
    };
    let failed = RwSignal::new(None);
    let source = Memo::new(move |_| source_of(page));
    let content = move || {
        let source = source.get();
        untrack(|| match source {
            Source::Listing => listed(context),
            Source::Undecided => parts::coming(),
            Source::Search { is_polled } => searched(context, is_polled),
        })
    };
    view! {
        <section class="card listing" aria-label=text::objects()
            on:click=move |event| context.focus.remember(&event)>
            {toolbar::view(page)}{actions::bar(page, failed)}{parts::anew(content)}
            {menu::view(page, context.menu_row, failed)}
        </section>
    }
    .into_any()
}

/// What the table needs besides its rows.
#[derive(Clone, Copy)]
struct Context {
    page: BucketPage,
    last_opened: Memo<Option<String>>,
    trail: Trail,
    focus: FocusTarget,
    /// The row whose menu was opened last.
    menu_row: RwSignal<Option<Row>>,
}

fn listed(context: Context) -> AnyView {
    let live = live::follow::<ListObjects>(move || {
        let place = context.page.place.get();
        let request = ListObjects { prefix: place.listed(), after: place.after, deleted: false };
        (place.bucket, request)
    });
    content(context, live, Listing::of_objects)
}

fn searched(context: Context, is_polled: bool) -> AnyView {
    let request =
        move || context.page.place.with(|place| (place.bucket.clone(), query::search(place)));
    if is_polled {
        return content(context, live::follow::<SearchObjects>(request), Listing::of_search);
    }
    let live = live::follow_on_demand::<SearchObjects>(request);
    let is_loaded = Memo::new(move |_| live.value.with(Option::is_some));
    let age = move || {
        is_loaded.get().then(|| {
            let time = move || text::as_of(browser::local(live.seen.get()));
            let refresh = parts::button("link", text::search_refresh(), move || live.pulse.now());
            view! { <p class="scan caution sub">{time}" "{refresh}</p> }
        })
    };
    (parts::anew(age), content(context, live, Listing::of_search)).into_any()
}

fn content<T: Clone + Send + Sync>(
    context: Context,
    live: Live<T>,
    convert: fn(T, &str) -> Listing,
) -> AnyView {
    let place = context.page.place;
    let listing = Memo::new(move |_| {
        let folder = place.with_untracked(|place| place.prefix.clone());
        live.value.get().map(|value| convert(value, &folder)).unwrap_or_default()
    });
    Effect::new(move |_| {
        if let Some(versioning) = listing.with(|listing| listing.versioning) {
            context.page.listed_versioning.set(Some(versioning));
        }
    });
    let is_writable = RwSignal::new(false);
    let allowed = allowed::folders(place, live.failed, is_writable);
    let rows = move || {
        context.focus.restore();
        let warning = footer::partial_sort_warning(context, listing);
        (warning, table::view(context, listing), footer::view(context, listing)).into_any()
    };
    let is_upload_only = Memo::new(move |_| {
        live.failed.with(|failed| failed.as_ref().map(Failed::status)) == Some(403)
            && context.page.denied(&[permissions::LIST]).is_some()
            && context.page.denied(&[permissions::WRITE]).is_none()
    });
    parts::anew(move || match allowed.get().as_slice() {
        [] if is_upload_only.get() && is_writable.get() => parts::nothing(text::upload_only()),
        [] if is_upload_only.get() => parts::nothing(text::upload_limited()),
        [] => parts::kept(live, rows),
        folders => allowed::view(&place.get(), folders),
    })
}
