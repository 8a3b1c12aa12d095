//! What the address bar says. Links and the browser's own buttons change it, and pages follow. A
//! router library would do the same, but its size does not fit into the budget of the console.

use leptos::ev;
use leptos::prelude::*;
use wasm_bindgen::JsValue;
use web_sys::{Element, UrlSearchParams};

use crate::browser::{self, encode};

/// The address of this tab.
#[derive(Clone, Copy)]
pub(crate) struct Address {
    whole: RwSignal<String>,
    /// What stands before the `?`.
    pub(crate) path: Memo<String>,
    search: Memo<String>,
}

impl Address {
    /// Follows the address bar, and takes over the links to other pages of the console.
    pub(crate) fn begin() -> Self {
        let whole = RwSignal::new(browser::here());
        let part =
            |at| Memo::new(move |_| whole.get().splitn(2, '?').nth(at).unwrap_or("").to_owned());
        let address = Self { whole, path: part(0), search: part(1) };
        window_event_listener_untyped("popstate", move |_| whole.set(browser::here()));
        window_event_listener(ev::click, move |event| {
            // With one of these keys, a link opens in another tab or window.
            let elsewhere =
                event.ctrl_key() || event.meta_key() || event.shift_key() || event.alt_key();
            let link = event_target::<Element>(&event).closest("a[href^='/']:not([download])");
            if !elsewhere
                && let Some(to) = link.ok().flatten().and_then(|it| it.get_attribute("href"))
            {
                event.prevent_default();
                address.go(&to, false);
            }
        });
        address
    }

    /// That of this page.
    pub(crate) fn get() -> Self {
        expect_context()
    }

    fn go(self, to: &str, stays: bool) {
        let Ok(history) = window().history() else { return };
        if stays || to == browser::here() {
            let _ = history.replace_state_with_url(&JsValue::NULL, "", Some(to));
        } else {
            let _ = history.push_state_with_url(&JsValue::NULL, "", Some(to));
            window().scroll_to_with_x_and_y(0.0, 0.0);
        }
        self.whole.set(browser::here());
    }

    /// The value of a parameter; `None` if it is missing or empty.
    pub(crate) fn value(self, name: &str) -> Option<String> {
        let search = self.search.get();
        let value = UrlSearchParams::new_with_str(&search).ok()?.get(name);
        value.filter(|value| !value.is_empty())
    }

    /// This address with another value of one parameter, and at the first page.
    pub(crate) fn with(self, name: &str, value: &str) -> String {
        let path = location().pathname().unwrap_or_default();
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

/// What goes to another address. `stays` says that it takes the place of the one before in the
/// history: what somebody types is not a page for each letter.
pub(crate) fn navigator() -> impl Fn(&str, bool) + Clone + Send + Sync + 'static {
    let address = Address::get();
    move |to, stays| address.go(to, stays)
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
