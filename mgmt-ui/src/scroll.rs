//! Scroll positions. The browser cannot restore them, or find an anchor, because a page gets its
//! content only after the navigation has finished.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;

use leptos::prelude::*;
use leptos::task::spawn_local;
use web_sys::ScrollRestoration;

use crate::browser;

/// How many pages' positions are remembered.
const MAX_POSITIONS: usize = 100;
/// A page has this many attempts, `RETRY_MILLIS` apart, to load its content.
const ATTEMPTS: u32 = 200;
const RETRY_MILLIS: i32 = 25;

struct Position {
    url: String,
    offset: f64,
}

thread_local! {
    /// Newest first.
    static POSITIONS: RefCell<VecDeque<Position>> = RefCell::default();
    /// Counts navigations, so that waiting for one page does not scroll the next.
    static NAVIGATION: Cell<u64> = Cell::default();
}

/// Turns off the browser's own restoration.
pub(crate) fn take_over() {
    if let Ok(history) = window().history() {
        let _ = history.set_scroll_restoration(ScrollRestoration::Manual);
    }
}

/// Records the position of the page at `url`, which is being left.
pub(crate) fn remember(url: String) {
    NAVIGATION.set(NAVIGATION.get() + 1);
    let offset = window().scroll_y().unwrap_or_default();
    POSITIONS.with_borrow_mut(|positions| {
        positions.retain(|position| position.url != url);
        positions.push_front(Position { url, offset });
        positions.truncate(MAX_POSITIONS);
    });
}

/// Returns to the recorded position of `url` once the page is tall enough.
pub(crate) fn restore(url: &str) {
    let offset = POSITIONS.with_borrow(|positions| {
        positions.iter().find(|position| position.url == url).map(|position| position.offset)
    });
    let Some(offset) = offset else { return to_anchor() };
    retry(move || {
        let root = document().document_element()?;
        let furthest = f64::from(root.scroll_height() - root.client_height());
        // Offsets are fractional, heights are rounded.
        (furthest + 1.0 >= offset).then(|| window().scroll_to_with_x_and_y(0.0, offset))
    });
}

/// Scrolls to the element that the URL's fragment names, once it exists.
pub(crate) fn to_anchor() {
    let fragment = location_hash().filter(|fragment| !fragment.is_empty());
    let Some(Ok(id)) = fragment.map(|fragment| js_sys::decode_uri_component(&fragment)) else {
        return;
    };
    let id = String::from(id);
    retry(move || document().get_element_by_id(&id).map(|element| element.scroll_into_view()));
}

/// Calls `attempt` until it succeeds, time runs out, or the user navigates again.
fn retry(attempt: impl Fn() -> Option<()> + 'static) {
    let navigation = NAVIGATION.get();
    spawn_local(async move {
        for _ in 0..ATTEMPTS {
            browser::sleep(RETRY_MILLIS).await;
            if NAVIGATION.get() != navigation || attempt().is_some() {
                return;
            }
        }
    });
}
