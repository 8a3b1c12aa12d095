//! The keys that work on every page. A page offers one of its own by `aria-keyshortcuts` on a button.

use leptos::ev::{self, KeyboardEvent};
use leptos::prelude::*;
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement};

use super::{palette, sections};
use crate::icon::{self, icon};
use crate::parts::{self, Dialog};
use crate::session::Session;
use crate::{address, browser, text};

/// Where keys mean something else.
const TYPING: &str = "input:not([type=checkbox], [type=file]), textarea, select, video, audio";

/// Where the focus is after opening a page or sorting. From there, the down arrow enters the table.
const ABOVE_ROWS: &str = "body, .side a, .crumbs a, thead *";

/// Listens to keys. Returns the button of the palette, and what keys open.
pub(crate) fn listen(session: Session) -> AnyView {
    let (finds, helps, goes) = (RwSignal::new(false), RwSignal::new(false), RwSignal::new(false));
    let go = address::navigator();
    let keys = window_event_listener(ev::keydown, move |event: KeyboardEvent| {
        // A browser that fills a form in sends events without a key.
        if !event.is_instance_of::<KeyboardEvent>() || browser::find("dialog[open]").is_some() {
            return;
        }
        let (key, focus) = (event.key(), event_target::<Element>(&event));
        let (commands, after_g) = (event.ctrl_key() || event.meta_key(), goes.get_untracked());
        goes.set(false);
        match key.as_str() {
            "k" if commands => finds.set(true),
            _ if commands || event.alt_key() || focus.matches(TYPING).unwrap_or(true) => return,
            _ if after_g => match sections::all().find(|it| it.key == key && it.is_for(session)) {
                Some(section) => go(section.path, false),
                None => return,
            },
            "g" => goes.set(true),
            "?" => helps.set(true),
            _ if on_the_page(&key, &focus).is_some() => {}
            _ => return,
        }
        event.prevent_default();
    });
    on_cleanup(move || keys.remove());
    let recent = RwSignal::new(Vec::new());
    session.on_leave(move || {
        finds.set(false);
        recent.set(Vec::new());
    });
    view! {
        <button class="btn jump" type="button" aria-label=text::go_to() aria-keyshortcuts="Control+K"
            on:click=move |_| finds.set(true)>
            {icon(icon::FIND)}<span class="wide">{text::go_to()}</span>
        </button>
        {parts::anew(move || finds.get().then(|| untrack(|| palette::dialog(finds, recent))))}
        {parts::anew(move || helps.get().then(|| help(session, helps)))}
    }
    .into_any()
}

/// Does what a key means in a table or for a button; `None` if it means nothing here.
fn on_the_page(key: &str, focus: &Element) -> Option<()> {
    let row = || focus.closest("tbody tr").ok()?;
    let within = |row: Element, what: &str| {
        Some(row.query_selector(what).ok()??.unchecked_into::<HtmlElement>())
    };
    let kind = focus.tag_name();
    match key {
        "ArrowDown" if focus.matches(ABOVE_ROWS).ok()? => {
            browser::find("main tbody a.name")?.focus().ok()?;
        }
        "ArrowDown" => within(row()?.next_element_sibling()?, &kind)?.focus().ok()?,
        "ArrowUp" => within(row()?.previous_element_sibling()?, &kind)?.focus().ok()?,
        " " if kind == "A" => within(row()?, "[type=checkbox]")?.click(),
        "u" | "Delete" => browser::find(&format!("[aria-keyshortcuts={key}]"))?.click(),
        _ => return None,
    }
    Some(())
}

fn help(session: Session, opened: RwSignal<bool>) -> AnyView {
    let everywhere = [
        ("Ctrl+K", text::go_to_what()),
        ("/", text::key_find()),
        ("↑ ↓ Space", text::key_rows()),
        ("u", text::upload()),
        ("Del", text::key_delete()),
        ("Esc", text::close()),
    ];
    let mut keys = Vec::from(everywhere.map(|(key, does)| (key.to_owned(), does)));
    let offered = sections::all().filter(|it| !it.key.is_empty() && it.is_for(session));
    keys.extend(offered.map(|section| (format!("g {}", section.key), (section.name)())));
    let dialog = Dialog { title: text::keyboard(), inside: parts::facts(keys), does: None };
    parts::dialog(dialog, move |_| opened.set(false))
}
