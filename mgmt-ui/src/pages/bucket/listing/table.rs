//! The listing's table, with its sortable headers.

use coffer_mgmt_api::SortBy;
use leptos::prelude::*;

use super::row::{self, Row};
use super::{Context, Listing};
use crate::icon::{self, icon};
use crate::pages::bucket::query::{Column, Layout};
use crate::pages::bucket::{BucketPage, Place, Selected};
use crate::{parts, text};

pub(super) fn view(context: Context, listing: Memo<Listing>) -> AnyView {
    let page = context.page;
    let layout = Memo::new(move |_| page.place.with(|place| place.layout.clone()));
    let has_rows = Memo::new(move |_| listing.with(|listing| !listing.rows.is_empty()));
    parts::anew(move || {
        let layout = layout.get();
        has_rows.get().then(|| untrack(|| table(context, listing, layout)))
    })
}

fn table(context: Context, listing: Memo<Listing>, layout: Layout) -> AnyView {
    let page = context.page;
    let header = |class, label, sort| header(page, &layout, class, label, sort);
    let headers = (
        header("", text::name(), SortBy::Name),
        layout
            .shows(Column::Type)
            .then(|| view! { <th class="type wide">{text::column_type()}</th> }),
        layout.shows(Column::Size).then(|| header("size r", text::size(), SortBy::Size)),
        layout
            .shows(Column::Modified)
            .then(|| header("modified wide", text::changed(), SortBy::Modified)),
    );
    let rows = move || listing.with(|listing| listing.rows.clone());
    view! {
        <table class="table objects">
            <thead><tr><th class="tight">{select_page(page, listing)}</th>{headers}
                <th class="more unseen">{text::rule_actions()}</th></tr></thead>
            <tbody>
                <For each=rows key=Row::clone children=move |it| row::view(context, &layout, it) />
            </tbody>
        </table>
    }
    .into_any()
}

fn header(
    page: BucketPage,
    layout: &Layout,
    class: &'static str,
    label: String,
    sort: SortBy,
) -> AnyView {
    let (order, outline) = match (layout.sort == sort, layout.descending) {
        (false, _) => (None, icon::SORT),
        (true, false) => (Some("ascending"), icon::SORT_UP),
        (true, true) => (Some("descending"), icon::SORT_DOWN),
    };
    let link = move || {
        let sorted = |it: &Place| Place { layout: it.layout.sorted_by(sort), ..it.first_page() };
        page.place.with(sorted).link()
    };
    view! { <th class=class aria-sort=order><a href=link>{label}{icon(outline)}</a></th> }
        .into_any()
}

/// The checkbox that selects the rows of this page.
fn select_page(page: BucketPage, listing: Memo<Listing>) -> AnyView {
    let is_checked = move || {
        page.selected.with(|selected| {
            listing.with(|it| it.rows.iter().all(|row| selected.contains(&row.item)))
        })
    };
    let change = move |event| {
        let is_checked = event_target_checked(&event);
        page.selected.update(|selected| {
            // No row would show that the other pages are still selected.
            if !is_checked && selected.everything_under.is_some() {
                *selected = Selected::default();
            }
            for row in listing.get_untracked().rows {
                selected.set(row.item, is_checked);
            }
        });
    };
    view! {
        <input type="checkbox" aria-label=text::select_page() prop:checked=is_checked
            on:change=change />
    }
    .into_any()
}
