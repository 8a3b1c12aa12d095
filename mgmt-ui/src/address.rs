//! The current URL and navigation, on top of `leptos_router`. Everything here needs a `<Router>`
//! in context; the route table is in `app`.

use std::cell::RefCell;

use leptos::ev;
use leptos::prelude::*;
use leptos_router::NavigateOptions;
use leptos_router::hooks::{use_location, use_navigate};
use wasm_bindgen::closure::Closure;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{Element, MouseEvent, Url, UrlSearchParams};

use crate::browser::{self, encode};
use crate::{scroll, unsaved, way};

thread_local! {
    /// The URL of the page on screen. During `popstate` the address bar already has the next one.
    static SHOWN: RefCell<String> = RefCell::default();
}

/// The current URL, as signals.
#[derive(Clone, Copy)]
pub(crate) struct Address {
    /// The path, still percent-encoded.
    pub(crate) path: Memo<String>,
    /// The raw query string. The router's parsed query is decoded twice, which would turn the
    /// object key `100%25` into `100%`.
    search: Memo<String>,
}

impl Address {
    /// The router's current location.
    pub(crate) fn get() -> Self {
        let location = use_location();
        Self { path: location.pathname, search: location.search }
    }

    /// The value of a parameter; `None` if it is missing or empty.
    pub(crate) fn value(self, name: &str) -> Option<String> {
        let search = self.search.get();
        let value = UrlSearchParams::new_with_str(&search).ok()?.get(name);
        value.filter(|value| !value.is_empty())
    }

    /// This address with another value of one parameter, and at the first page.
    pub(crate) fn with(self, name: &str, value: &str) -> String {
        let path = self.path.get_untracked();
        let Ok(all) = UrlSearchParams::new_with_str(&self.search.get()) else { return path };
        all.delete("after");
        if value.is_empty() {
            all.delete(name);
        } else {
            all.set(name, value);
        }
        format!("{path}?{}", String::from(all.to_string()))
    }
}

/// The address of a page with these parameters; empty ones are left out.
pub(crate) fn to(path: &str, parameters: &[(&str, &str)]) -> String {
    let there = parameters.iter().filter(|(_, value)| !value.is_empty());
    let pairs: Vec<String> =
        there.map(|(name, value)| format!("{name}={}", encode(value))).collect();
    if pairs.is_empty() { path.to_owned() } else { format!("{path}?{}", pairs.join("&")) }
}

/// Returns a function that navigates to a path with an optional query. If its second argument is
/// true, the current history entry is replaced and the scroll position is kept, so that typing in
/// a search field does not add an entry per keystroke. Otherwise it asks before it discards unsaved
/// edits.
pub(crate) fn navigator() -> impl Fn(&str, bool) + Clone + Send + Sync + 'static {
    let navigate = use_navigate();
    move |to, replace| {
        let Some(url) = resolve(to) else { return };
        let target = format!("{}{}{}", url.pathname(), url.search(), url.hash());
        let replace = replace || target == current_url();
        if !replace && !unsaved::confirm_leaving() {
            return;
        }
        let previous = SHOWN.replace(target.clone());
        if !replace {
            scroll::remember(previous);
        }
        // The URL is absolute because the router trims trailing slashes from a relative one, even
        // in its query.
        navigate(&url.href(), NavigateOptions { replace, scroll: !replace, ..Default::default() });
        // The router pushes no entry if the target equals the last URL in its own copy of the
        // history, and that copy is stale after the forward button or a replaced entry.
        if current_url() != target {
            push_entry(&target);
        }
        scroll::to_anchor();
    }
}

/// Resolves `to` against the console's origin, and makes its path canonical.
fn resolve(to: &str) -> Option<Url> {
    let url = Url::new_with_base(to, &location().origin().ok()?).ok()?;
    url.set_pathname(way::canonical(&url.pathname()));
    Some(url)
}

/// The path, query and fragment in the address bar.
fn current_url() -> String {
    browser::here() + &location().hash().unwrap_or_default()
}

fn push_entry(url: &str) {
    if let Ok(history) = window().history() {
        let _ = history.push_state_with_url(&JsValue::NULL, "", Some(url));
    }
}

/// Makes the initial URL canonical, and handles Back and Forward. Call it before the router is
/// mounted, so that the router sees the corrected URL and never sees a cancelled navigation.
pub(crate) fn manage_history() {
    if let Some(url) = location().href().ok().and_then(|href| resolve(&href))
        && let Ok(history) = window().history()
    {
        let _ = history.replace_state_with_url(&JsValue::NULL, "", Some(&url.href()));
    }
    SHOWN.set(current_url());
    scroll::take_over();
    let _ = window_event_listener(ev::popstate, |event| {
        if !unsaved::confirm_leaving() {
            event.stop_immediate_propagation();
            SHOWN.with_borrow(|url| push_entry(url));
            return;
        }
        let url = current_url();
        scroll::remember(SHOWN.replace(url.clone()));
        scroll::restore(&url);
    });
}

/// Sends clicks on the console's own links through [`navigator`], and leaves all other links to
/// the browser.
///
/// This runs on the document, ahead of the router's click handler on the window, and bypasses it.
/// That handler decodes `%25` in paths, updates the address bar only after the new page has
/// rendered, and also captures README links to `/s3/` or `/metrics` on this origin.
pub(crate) fn handle_link_clicks() {
    let navigate = navigator();
    let on_click = Closure::<dyn Fn(MouseEvent)>::new(move |event: MouseEvent| {
        let Ok(Some(link)) = event_target::<Element>(&event).closest("a[href]") else { return };
        event.stop_propagation();
        // With a modifier key, the browser opens the link in another tab or window.
        let modified = event.ctrl_key() || event.meta_key() || event.shift_key() || event.alt_key();
        let href = link.get_attribute("href").unwrap_or_default();
        if href.starts_with('/')
            && !modified
            && !link.matches("[download], [target]").unwrap_or(false)
        {
            event.prevent_default();
            navigate(&href, false);
        }
    });
    let on_click = on_click.into_js_value();
    let _ = document().add_event_listener_with_callback("click", on_click.unchecked_ref());
}

/// The address of a list with the form for something new above it.
pub(crate) fn of_new(path: &str) -> String {
    to(path, &[("new", "yes")])
}

/// Opens that form whenever the address asks for it, and takes the wish out of the address.
pub(crate) fn on_new(open: Box<dyn Fn()>) {
    let (address, go) = (Address::get(), navigator());
    Effect::new(move |_| {
        if address.value("new").is_some() {
            go(&address.with("new", ""), true);
            open();
        }
    });
}
