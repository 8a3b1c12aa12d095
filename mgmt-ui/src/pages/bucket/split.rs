//! The Objects tab: the listing, the panel beside it, and how the focus moves between them.

use leptos::ev;
use leptos::prelude::*;
use web_sys::Element;

use super::{BucketPage, Place, listing, panel, settings};
use crate::{address, browser, parts};

/// Elements in which Escape has a meaning of its own.
const EDITORS: &str = "input:not([type=checkbox]), textarea, select";

/// The content of the tab.
pub(super) fn view(page: BucketPage) -> AnyView {
    let place = page.place;
    let key = Memo::new(move |_| place.with(|place| place.key.clone()));
    let version = Memo::new(move |_| place.with(|place| (place.version.clone(), place.as_of)));
    let last_opened = Memo::new(move |last: Option<&Option<String>>| {
        key.get().or_else(|| last.cloned().flatten())
    });
    let panel = move || {
        let (key, (version, _)) = (key.get()?, version.get());
        Some(untrack(|| panel::view(page, &key, version)))
    };
    let class = move || match place.with(|place| (place.key.is_some(), place.preview)) {
        (false, _) => "split browser",
        (true, false) => "split browser with-panel",
        (true, true) => "split browser only-panel",
    };
    close_on_escape(place);
    move_focus(key);
    view! {
        {listing::rewind_banner(page)}
        {page.suspended_warning()}
        <div class=class>{listing::view(page, last_opened)}{parts::anew(panel)}</div>
        {settings::uploads::of_folder(page)}
    }
    .into_any()
}

/// Escape closes one layer: the full-width view first, then the panel.
fn close_on_escape(place: Memo<Place>) {
    let go = address::navigator();
    let listener = window_event_listener(ev::keydown, move |event| {
        let is_editing = event_target::<Element>(&event).matches(EDITORS).unwrap_or(false);
        if is_editing || event.key() != "Escape" {
            return;
        }
        let place = place.get_untracked();
        if place.key.is_none() || browser::find("dialog[open], :popover-open").is_some() {
            return;
        }
        let next = if place.preview {
            Place { preview: false, compare: None, section: None, ..place }
        } else {
            place.object(None)
        };
        go(&next.link(), false);
    });
    on_cleanup(move || listener.remove());
}

/// Returns the focus to its row when the panel closes. On a narrow screen the panel replaces the
/// listing, so it takes the focus when it opens.
fn move_focus(key: Memo<Option<String>>) {
    Effect::new(move |was_open: Option<bool>| {
        let is_open = key.with(Option::is_some);
        if was_open.is_some_and(|was_open| was_open != is_open) {
            request_animation_frame(move || {
                let is_hidden = browser::find(".listing").is_some_and(|it| it.offset_width() == 0);
                let next = match (is_open, is_hidden) {
                    (false, _) => browser::find(".listing [data-last-opened]"),
                    (true, true) => browser::find(".browser > aside :is(a, button)"),
                    (true, false) => None,
                };
                let _ = next.map(|element| element.focus());
            });
        }
        is_open
    });
}
