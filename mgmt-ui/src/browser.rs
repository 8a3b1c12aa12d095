//! What the console asks of the browser, and what the browser may refuse: a private window keeps
//! nothing, and a page without TLS has no clipboard.

use coffer_types::Timestamp;
use js_sys::Promise;
use js_sys::futures::JsFuture;
use leptos::prelude::*;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{Blob, Element, HtmlElement, Url};

const THEME: &str = "theme";

/// The form in which a search compares text: it ignores case, Unicode composition and outer spaces.
pub(crate) fn folded(text: &str) -> String {
    js_sys::JsString::from(text.trim().to_lowercase()).normalize("NFD").into()
}

/// The time on this machine, which may differ from the server's.
pub(crate) fn now() -> Timestamp {
    #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)] // a positive whole number
    let millis = js_sys::Date::now() as u64;
    Timestamp::from_millis(millis)
}

/// A time as `2026-12-24 13:57:42`, in the zone of this machine.
pub(crate) fn local(time: Timestamp) -> String {
    #[allow(clippy::cast_precision_loss)] // exact for the next 280,000 years
    let date = js_sys::Date::new(&JsValue::from_f64(time.as_millis() as f64));
    let (year, month, day) = (date.get_full_year(), date.get_month() + 1, date.get_date());
    let (hour, minute, second) = (date.get_hours(), date.get_minutes(), date.get_seconds());
    format!("{year}-{month:02}-{day:02} {hour:02}:{minute:02}:{second:02}")
}

/// How many milliseconds local time is ahead of UTC.
#[allow(clippy::cast_possible_truncation)] // whole minutes
pub(crate) fn utc_offset() -> i64 {
    -60_000 * js_sys::Date::new_0().get_timezone_offset() as i64
}

/// A number that tells tabs apart. It is not a secret.
pub(crate) fn random() -> u32 {
    whole(js_sys::Math::random() * f64::from(u32::MAX)).try_into().unwrap_or_default()
}

/// Downloads a text as a file.
pub(crate) fn save_text(name: &str, text: &str) -> Result<(), JsValue> {
    save(name, &js_sys::Array::of1(&text.into()))
}

/// The time that a field for date and time has; `None` if it has none.
pub(crate) fn time_in(field: &str) -> Option<Timestamp> {
    let millis = js_sys::Date::parse(field);
    #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)] // before 1970 is 1970
    (!millis.is_nan()).then(|| Timestamp::from_millis(millis as u64))
}

/// The path and query in the address bar.
pub(crate) fn here() -> String {
    let address = location();
    format!("{}{}", address.pathname().unwrap_or_default(), address.search().unwrap_or_default())
}

/// A text as it may stand in a path or a query.
pub(crate) fn encode(text: &str) -> String {
    js_sys::encode_uri_component(text).into()
}

/// Waits.
pub(crate) async fn sleep(milliseconds: i32) {
    let ended = Promise::new(&mut |resolve, _| {
        let window = window();
        let _ =
            window.set_timeout_with_callback_and_timeout_and_arguments_0(&resolve, milliseconds);
    });
    let _ = JsFuture::from(ended).await;
}

/// Takes what stands behind the `#` out of the address bar and out of the history.
pub(crate) fn take_secret() -> Option<String> {
    let secret = location_hash().filter(|secret| !secret.is_empty())?;
    let history = window().history().ok()?;
    history.replace_state_with_url(&JsValue::NULL, "", Some(&here())).ok()?;
    Some(secret)
}

/// Changes between light and dark. Who chooses what the system has follows the system again.
pub(crate) fn change_theme() {
    let Some(root) = document().document_element() else {
        return;
    };
    let system = window().match_media("(prefers-color-scheme: dark)").ok().flatten();
    let system = if system.is_some_and(|query| query.matches()) { "dark" } else { "light" };
    let shown = root.get_attribute("data-theme").unwrap_or_else(|| system.to_owned());
    let next = if shown == "dark" { "light" } else { "dark" };
    prefer(&root, THEME, Some(next).filter(|next| *next != system));
}

/// Changes between usual and compact rows.
pub(crate) fn change_density() {
    if let Some(root) = document().document_element() {
        prefer(&root, "density", (!root.has_attribute("data-density")).then_some("compact"));
    }
}

/// Causes a `storage` event with this key in the other tabs of this browser, which share the cookie.
pub(crate) fn tell_other_tabs(key: &str) {
    if let Ok(Some(shared)) = window().local_storage() {
        let _ = shared.set_item(key, &now().as_millis().to_string());
    }
}

/// Notes a choice of the user for later visits from this browser.
pub(crate) fn remember(name: &str) {
    if let Ok(Some(kept)) = window().local_storage() {
        let _ = kept.set_item(name, "yes");
    }
}

/// Whether [`remember`] has noted it.
pub(crate) fn is_remembered(name: &str) -> bool {
    window().local_storage().ok().flatten().and_then(|kept| kept.get_item(name).ok()?).is_some()
}

/// Keeps a value for this tab, across reloads. Returns the one that it replaces.
pub(crate) fn replace_in_tab(name: &str, value: &str) -> Option<String> {
    let kept = window().session_storage().ok()??;
    let earlier = kept.get_item(name).ok()?;
    let _ = kept.set_item(name, value);
    earlier
}

/// Sets or removes a preference, for the stylesheet and for the next visit.
fn prefer(root: &Element, name: &str, value: Option<&str>) {
    let (attribute, kept) = (format!("data-{name}"), window().local_storage().ok().flatten());
    let _ = match value {
        None => (root.remove_attribute(&attribute), kept.map(|kept| kept.remove_item(name))),
        Some(value) => {
            (root.set_attribute(&attribute, value), kept.map(|kept| kept.set_item(name, value)))
        }
    };
}

/// The first element of the page that a selector matches.
pub(crate) fn find(selector: &str) -> Option<HtmlElement> {
    Some(document().query_selector(selector).ok()??.unchecked_into())
}

/// Focuses the first element that a selector matches, once pending changes have been drawn.
pub(crate) fn focus_soon(selector: String) {
    request_animation_frame(move || {
        if let Some(element) = find(&selector) {
            let _ = element.focus();
        }
    });
}

/// A dialog that is removed, rather than closed, leaves nothing focused. Then the page takes the focus.
pub(crate) fn recover_focus() {
    request_animation_frame(|| {
        if document().active_element().is_none_or(|it| it.tag_name() == "BODY") {
            _ = find("main").map(|main| main.focus());
        }
    });
}

/// Scrolls to the error at the top of the open dialog or of the page, once it has been drawn.
pub(crate) fn reveal_error() {
    request_animation_frame(|| {
        if let Some(error) = find("dialog[open] h2 + .alert").or_else(|| find("main > .alert")) {
            error.scroll_into_view_with_bool(false);
        }
    });
}

/// Call before an element is redrawn: if it has the focus, so will its replacement.
pub(crate) fn keep_focus(selector: String) {
    if document().active_element().is_some_and(|it| it.matches(&selector).unwrap_or(false)) {
        focus_soon(selector);
    }
}

/// Hands a URL to the browser's download manager.
pub(crate) fn download(url: &str, name: &str) -> Result<(), JsValue> {
    let link = document().create_element("a")?;
    link.set_attribute("href", url)?;
    link.set_attribute("download", name)?;
    link.unchecked_into::<HtmlElement>().click();
    Ok(())
}

/// Saves texts, one after the other, as a file of this name.
pub(crate) fn save(name: &str, texts: &js_sys::Array) -> Result<(), JsValue> {
    let url = Url::create_object_url_with_blob(&Blob::new_with_str_sequence(texts)?)?;
    download(&url, name)?;
    Url::revoke_object_url(&url)
}

/// The content of a file as text. A byte order mark is dropped.
pub(crate) async fn read_text(file: &Blob) -> Option<String> {
    JsFuture::from(file.text()).await.ok()?.as_string()
}

/// Copies the text of an element. Without TLS there is no clipboard for pages; then the text is
/// selected and copied as by hand. Returns whether it worked.
pub(crate) async fn copy(element: &Element) -> bool {
    let text = element.text_content().unwrap_or_default();
    if window().is_secure_context() {
        let written = window().navigator().clipboard().write_text(&text);
        if JsFuture::from(written).await.is_ok() {
            return true;
        }
    }
    let Ok(Some(selection)) = window().get_selection() else {
        return false;
    };
    selection.select_all_children(element).is_ok()
        && document()
            .unchecked_into::<web_sys::HtmlDocument>()
            .exec_command("copy")
            .unwrap_or(false)
}

/// JavaScript has no whole numbers, but sizes are.
#[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)]
pub(crate) fn whole(size: f64) -> u64 {
    size as u64
}
