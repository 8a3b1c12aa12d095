//! Every setting: its value, where that comes from, and what changing it takes.

use coffer_mgmt_api::{ListSettings, Setting, Settings};
use leptos::prelude::*;

use crate::address::{self, Address};
use crate::{live, parts, text};

/// The path of this page.
pub(crate) const PATH: &str = "/settings";

/// The page.
pub(crate) fn page() -> AnyView {
    let (address, go) = (Address::get(), address::navigator());
    let live = live::watch::<ListSettings>();
    let find = move || address.value("find").unwrap_or_default();
    let search = parts::search(text::find_setting(), untrack(find), move |typed| {
        go(&address::to(PATH, &[("find", &typed)]), true);
    });
    view! {
        {parts::head(text::settings(), text::settings_why(), parts::age(live))}
        <section class="card">
            <header>{search}</header>
            {parts::loaded(live, move |settings| table(settings, &find()))}
        </section>
    }
    .into_any()
}

fn table(settings: Settings, find: &str) -> AnyView {
    let find = find.trim().to_ascii_lowercase();
    let is_wanted = |it: &Setting| {
        [&it.key, &it.about, &it.change]
            .iter()
            .any(|text| text.to_ascii_lowercase().contains(&find))
    };
    let rows: Vec<_> = settings.settings.into_iter().filter(is_wanted).map(row).collect();
    if rows.is_empty() {
        return parts::nothing(text::nothing_found());
    }
    parts::table(vec![("", text::name()), ("", text::value()), ("wide", text::to_change())], rows)
}

fn row(setting: Setting) -> AnyView {
    let Setting { key, about, value, default, source, change } = setting;
    let source = match source {
        None if value.is_empty() => text::not_set(),
        None => text::the_default(),
        Some(source) if default.is_empty() => text::set_by(source),
        Some(source) => text::set_instead(source, default),
    };
    let pair = |code: String, below: String| {
        let both = view! { <code>{code}</code><p class="sub" data-server="">{below}</p> };
        parts::cell("wrap", both.into_any())
    };
    let change = parts::cell("wrap sub wide", parts::words(&change));
    parts::row(vec![pair(key, about), pair(value, source), change])
}
