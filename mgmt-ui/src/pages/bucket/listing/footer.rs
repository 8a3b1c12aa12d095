//! What follows the table: why it is empty, how far a search got, and the links to other pages.

use std::collections::BTreeMap;

use coffer_mgmt_api::SortBy;
use leptos::prelude::*;

use super::{Context, Listing, Scan};
use crate::pages::bucket::{BucketPage, Place, permissions};
use crate::{format, parts, text};

/// The previous page of each page that was reached with "Next page", both as URLs. Cursors only
/// lead forward, so a page opened from a link can go back only to the first page.
#[derive(Clone, Copy)]
pub(super) struct Trail(StoredValue<BTreeMap<String, String>>);

impl Trail {
    pub(super) fn new() -> Self {
        Self(StoredValue::new(BTreeMap::new()))
    }
}

pub(super) fn view(context: Context, listing: Memo<Listing>) -> AnyView {
    let page = context.page;
    let place = Memo::new(move |_| page.place.with(|place| place.object(None)));
    let is_empty = Memo::new(move |_| listing.with(|it| it.rows.is_empty() && it.next.is_none()));
    let next = Memo::new(move |_| listing.with(|listing| listing.next.clone()));
    let scan = Memo::new(move |_| listing.with(|listing| listing.scan.clone()));
    let has_versions = Memo::new(move |_| page.has_versions());
    let empty = move || is_empty.get().then(|| empty(page, &place.get(), has_versions.get()));
    let progress = move || {
        let scan = scan.get().filter(|scan| !place.with(|place| is_partial_sort(place, scan)))?;
        let scanned = format::count(scan.scanned);
        let message = if scan.is_complete {
            place.with(|it| it.filters.is_selective()).then(|| text::search_scanned(scanned))?
        } else {
            text::search_stopped(scanned, last_key(&scan))
        };
        Some(view! { <p class="scan sub" role="status">{message}</p> })
    };
    let pages = move || {
        let is_partial = scan.with(|scan| scan.as_ref().is_some_and(|scan| !scan.is_complete));
        pages(context.trail, &place.get(), next.get(), is_partial)
    };
    (parts::anew(empty), parts::anew(progress), parts::anew(pages)).into_any()
}

fn pages(trail: Trail, place: &Place, next: Option<String>, is_partial: bool) -> Option<AnyView> {
    let here = place.link();
    let previous = trail.0.with_value(|trail| trail.get(&here).cloned());
    let next = next.map(|cursor| Place { after: Some(cursor), ..place.clone() }.link());
    if let Some(next) = next.clone() {
        trail.0.update_value(|trail| drop(trail.insert(next, here)));
    }
    let first = place.after.is_some().then(|| place.first_page().link());
    let is_search = is_partial && place.filters.is_selective();
    let onward = if is_search { text::search_continue() } else { text::next_page() };
    let links = [(first, text::first_page()), (previous, text::previous_page()), (next, onward)];
    let links: Vec<_> = links
        .into_iter()
        .filter_map(|(url, label)| url.map(|url| view! { <a class="btn" href=url>{label}</a> }))
        .collect();
    (!links.is_empty()).then(|| view! { <p class="pages">{links}</p> }.into_any())
}

/// The warning that only a part of the folder is sorted. It belongs above the rows, because the
/// first one would pass for the largest or newest object.
pub(super) fn partial_sort_warning(context: Context, listing: Memo<Listing>) -> AnyView {
    let message = Memo::new(move |_| {
        let scan = listing.with(|listing| listing.scan.clone())?;
        let is_partial = context.page.place.with(|place| is_partial_sort(place, &scan));
        is_partial
            .then(|| text::search_sorted_in_part(format::count(scan.scanned), last_key(&scan)))
    });
    parts::anew(move || {
        message.get().map(|message| view! { <p class="scan caution" role="status">{message}</p> })
    })
}

fn is_partial_sort(place: &Place, scan: &Scan) -> bool {
    !scan.is_complete && (place.layout.sort != SortBy::Name || place.layout.descending)
}

fn last_key(scan: &Scan) -> String {
    format::name(scan.stopped_at.as_deref().unwrap_or_default())
}

fn empty(page: BucketPage, place: &Place, has_versions: bool) -> AnyView {
    if !place.filters.text.is_empty() || place.filters.has_range() || place.after.is_some() {
        let wider = (!place.filters.recursive).then(|| {
            let mut wider = place.first_page();
            wider.filters.recursive = true;
            view! { <a class="btn" href=wider.link()>{text::search_subfolders()}</a> }
        });
        return view! { <div class="empty"><p>{text::search_no_match()}</p>{wider}</div> }
            .into_any();
    }
    if place.as_of.is_some() {
        return parts::nothing(text::rewind_empty());
    }
    let may_list_versions = page.denied(&[permissions::LIST_VERSIONS]).is_none();
    let deleted = (has_versions && may_list_versions && !place.deleted).then(|| {
        let link = Place { deleted: true, ..place.clone() }.link();
        view! { <p><a href=link>{text::look_for_deleted()}</a></p> }
    });
    let upload = page.denied(&[permissions::WRITE]).is_none().then(|| {
        let target = format::shell(&format!("s3://{}/{}", place.bucket, place.prefix));
        let command = parts::aws(&format!("cp --recursive YOUR-FOLDER {target}"));
        view! { <p>{text::how_to_upload()}</p>{parts::lines(text::lines_for_your_shell(), command)} }
    });
    view! { <div class="empty"><p><b>{text::no_objects()}</b></p>{deleted}{upload}</div> }
        .into_any()
}
