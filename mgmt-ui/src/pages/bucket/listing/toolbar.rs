//! The controls above the listing: search, filters, columns, deleted objects and rewind.

use std::time::Duration;

use leptos::prelude::*;

use crate::icon::{self, icon};
use crate::location::{Expected, Location};
use crate::pages::bucket::place::parent;
use crate::pages::bucket::query::{Column, Filters};
use crate::pages::bucket::target::{Item, Target};
use crate::pages::bucket::{Action, BucketPage, OpenDialog, Place, controls, permissions};
use crate::{address, browser, format, parts, size_input, text};

/// A search is a scan on the server, so it waits for a pause in typing.
const TYPING_PAUSE: Duration = Duration::from_millis(200);

pub(super) fn view(page: BucketPage) -> AnyView {
    let place = page.place;
    let is_filtered = Memo::new(move |_| {
        place.with(|place| place.filters.has_range() || place.filters.recursive)
    });
    let (shows_filters, shows_columns) = (RwSignal::new(false), RwSignal::new(false));
    Effect::new(move |_| {
        if is_filtered.get() {
            shows_filters.set(true);
        }
    });
    let up = Memo::new(move |_| {
        place.with(|it| (!it.prefix.is_empty()).then(|| it.folder(parent(&it.prefix)).link()))
    });
    let up = move || {
        up.get().map(|link| {
            view! {
                <a class="icon" href=link aria-label=text::parent_folder()
                    title=text::parent_folder()>{icon(icon::SORT_UP)}</a>
            }
        })
    };
    let folder = move || place.with(|place| format::name(&place.prefix));
    let offers_history = Memo::new(move |_| {
        let is_current = place.with(|place| place.as_of.is_none());
        is_current && (page.has_versions() || place.with(|place| place.deleted))
    });
    view! {
        <header>
            {parts::anew(up)}
            <bdi class="open-folder" data-server="">{folder}</bdi>
            {search(place)}
            {disclosure(text::search_filters(), shows_filters)}
            {disclosure(text::choose_columns(), shows_columns)}
            <span class="spacer"></span>
            {parts::anew(move || offers_history.get().then(|| history(page)))}
        </header>
        {parts::anew(move || shows_filters.get().then(|| untrack(|| filters(place))))}
        {parts::anew(move || shows_columns.get().then(|| untrack(|| columns(place))))}
    }
    .into_any()
}

fn disclosure(label: String, is_open: RwSignal<bool>) -> AnyView {
    view! {
        <button class="btn" type="button" aria-expanded=move || is_open.get().to_string()
            on:click=move |_| is_open.update(|is_open| *is_open = !*is_open)>{label}</button>
    }
    .into_any()
}

/// The search field. A pasted S3 URI goes straight to its location.
fn search(place: Memo<Place>) -> AnyView {
    let typed = StoredValue::new(String::new());
    let submitted = StoredValue::new(None::<(String, String)>);
    // The field is rebuilt when its folder or text changes by anything but typing.
    let current = Memo::new(move |_| place.with(|it| (it.prefix.clone(), it.filters.text.clone())));
    let generation = Memo::new(move |last: Option<&u32>| {
        let is_own = Some(current.get()) == submitted.try_update_value(Option::take).flatten();
        last.map_or(0, |last| last + u32::from(!is_own))
    });
    let go = address::navigator();
    let submit = move |text: String| {
        if typed.try_get_value().as_ref() != Some(&text) {
            return;
        }
        // The panel stays open, because it may hold an unsaved edit.
        let mut next = Place { after: None, ..place.get_untracked() };
        let is_uri = text
            .split_once("://")
            .is_some_and(|(scheme, rest)| !scheme.contains('/') && rest.contains('/'));
        if is_uri && let Ok(location) = Location::parse(&text, None, Expected::Key) {
            return go(&next.at_location(location).link(), false);
        }
        submitted.set_value(Some((next.prefix.clone(), text.clone())));
        next.filters.text = text;
        go(&next.link(), true);
    };
    parts::anew(move || {
        generation.with(|_| ());
        let (submit, (_, text)) = (submit.clone(), current.get_untracked());
        typed.set_value(text.clone());
        parts::search(text::search_objects(), text, move |text| {
            typed.set_value(text.clone());
            let submit = submit.clone();
            set_timeout(move || submit(text), TYPING_PAUSE);
        })
    })
}

fn filters(place: Memo<Place>) -> AnyView {
    let options = |options: &[(&str, String)]| {
        options.iter().map(|(value, label)| ((*value).to_owned(), label.clone())).collect()
    };
    let matching = options(&[
        ("", text::match_contains()),
        ("start", text::match_start()),
        ("suffix", text::match_suffix()),
        ("prefix", text::match_prefix()),
    ]);
    let scopes = options(&[("", text::search_this_folder()), ("yes", text::search_all_below())]);
    let invalid = move || {
        let is_invalid = |size: &str| !size.is_empty() && size_input::parse(size).is_none();
        place
            .with(|it| is_invalid(&it.filters.min_size) || is_invalid(&it.filters.max_size))
            .then(text::search_invalid_size)
    };
    let cleared = Memo::new(move |_| {
        place.with(|it| (it.filters != Filters::default()).then(|| it.folder(&it.prefix).link()))
    });
    let clear = move || {
        cleared.get().map(|link| view! { <a class="btn" href=link>{text::search_clear()}</a> })
    };
    view! {
        <div class="filters options">
            {parts::filter_among("match", text::match_name(), matching)}
            {parts::filter_among("recursive", text::search_scope(), scopes)}
            {parts::filter("minSize", "text", text::search_min_size())}
            {parts::filter("maxSize", "text", text::search_max_size())}
            {parts::filter("from", "date", text::search_modified_from())}
            {parts::filter("to", "date", text::search_modified_to())}
            {parts::anew(clear)}
            <p class="invalid" role="alert">{invalid}</p>
        </div>
    }
    .into_any()
}

fn columns(place: Memo<Place>) -> AnyView {
    let boxes = Column::ALL.map(|column| {
        let label = match column {
            Column::Type => text::column_type(),
            Column::Size => text::size(),
            Column::Modified => text::changed(),
            Column::Thumbnail => text::column_thumbnails(),
        };
        toggle(
            place,
            label,
            move |it| it.layout.shows(column),
            move |it| Place { layout: it.layout.toggled(column), ..it.clone() },
        )
    });
    parts::within("row options", Vec::from(boxes).into_any())
}

/// A checkbox whose state is in the URL.
fn toggle(
    place: Memo<Place>,
    label: String,
    is_checked: impl Fn(&Place) -> bool + Copy + Send + 'static,
    toggled: impl Fn(&Place) -> Place + Copy + 'static,
) -> AnyView {
    let go = address::navigator();
    view! {
        <label class="check">
            <input type="checkbox" prop:checked=move || place.with(is_checked)
                on:change=move |_| go(&place.with_untracked(toggled).link(), true) />
            {label}
        </label>
    }
    .into_any()
}

/// "Show deleted" and "Rewind".
fn history(page: BucketPage) -> AnyView {
    let denied = page.denied(&[permissions::LIST_VERSIONS]);
    let toggled = |place: &Place| Place { deleted: !place.deleted, after: None, ..place.clone() };
    let deleted = denied
        .is_none()
        .then(|| toggle(page.place, text::show_deleted(), |it| it.deleted, toggled));
    let open = move || page.dialog.set(Some(OpenDialog::Rewind));
    (deleted, controls::button(icon::REWIND, text::rewind(), denied, open)).into_any()
}

/// Marks the page while it shows an earlier time.
pub(in crate::pages::bucket) fn rewind_banner(page: BucketPage) -> AnyView {
    let as_of = Memo::new(move |_| page.place.with(|place| place.as_of));
    let restore_all = move || {
        let prefix = page.place.with_untracked(|place| place.prefix.clone());
        page.open_for(Action::Restore, Target::one(&prefix, Item::folder(&prefix)));
    };
    let change = move || page.dialog.set(Some(OpenDialog::Rewind));
    let exit = move || page.place.with(|it| Place { as_of: None, ..it.first_page() }.link());
    parts::anew(move || {
        let time = browser::local(as_of.get()?);
        let denied = page.denied(&[permissions::WRITE]);
        Some(view! {
            <section class="rewound" aria-label=text::rewind()>
                <p role="status"><b>{text::rewound_to(time)}</b>" "{text::rewound_read_only()}</p>
                {controls::button(icon::RESTORE, text::restore_all(), denied, restore_all)}
                {controls::button(icon::REWIND, text::rewind_change(), None, change)}
                <a class="btn" href=exit>{text::rewind_exit()}</a>
            </section>
        })
    })
}
