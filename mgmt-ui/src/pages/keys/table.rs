//! The table of access keys.

use coffer_mgmt_api::{AccessKey, AccessKeys, ChangeAccessKey, DeleteAccessKey, KeySource};
use coffer_types::UserName;
use leptos::prelude::*;

use super::acts::{Acts, Open};
use super::ends;
use crate::parts::{self, Mood};
use crate::session::Session;
use crate::{address, browser, format, text};

/// The path of the page.
pub(crate) const PATH: &str = "/keys";

/// The table. `user` is the one whose keys they are, if it has those of one alone.
pub(crate) fn table(keys: AccessKeys, user: Option<&UserName>, acts: Acts) -> AnyView {
    if keys.keys.is_empty() {
        return parts::nothing(text::no_keys());
    }
    let next = keys.next.map(|next| {
        let user = user.map(UserName::as_str).unwrap_or_default();
        parts::next_page(address::to(PATH, &[("user", user), ("after", &next)]))
    });
    let columns = vec![
        ("", text::access_key()),
        ("wide", text::whose()),
        ("wider", text::what_for()),
        ("wide", text::used_or_made()),
        ("wider", text::ends()),
        ("", text::state()),
        ("unseen", text::change()),
    ];
    (parts::table(columns, keys.keys.into_iter().map(|key| row(key, acts)).collect()), next)
        .into_any()
}

fn row(key: AccessKey, acts: Acts) -> AnyView {
    let now = browser::now();
    let whose = match &key.user {
        Some(user) => parts::data("", user.to_string().into_any()),
        None => text::the_account().into_any(),
    };
    let used = match key.used {
        None => text::not_known().into_any(),
        Some(day) if format::is_long_ago(now, day) => {
            parts::badge(Mood::Warning, format::day(now, day))
        }
        Some(day) => format::day(now, day).into_any(),
    };
    let has_ended = key.ends.is_some_and(|ends| ends <= now);
    let state = if has_ended {
        parts::badge(Mood::Plain, text::ended())
    } else if key.active && !key.warnings.is_empty() {
        parts::badge(Mood::Warning, text::warning())
    } else if key.active && key.policy.is_some() {
        parts::badge(Mood::Good, text::active_limited())
    } else {
        parts::gets_in(key.active)
    };
    let (id, about, ends) = (key.id.to_string(), key.about.clone(), ends::when(key.ends, now));
    let user = key.user.as_ref().map_or_else(text::the_account, ToString::to_string);
    let below = parts::narrow(if about.is_empty() { user } else { format!("{user} · {about}") });
    let end = match key.source {
        KeySource::Start => text::from_the_start().into_any(),
        KeySource::Settings => text::from_the_settings().into_any(),
        KeySource::Made => buttons(key, acts),
    };
    parts::row(vec![
        parts::cell("mono", parts::data("", vec![id.into_any(), below].into_any())),
        parts::cell("wrap wide", whose),
        parts::datum("wrap dim wider", about),
        parts::cell("dim wide", used),
        parts::cell("dim wider", ends.into_any()),
        parts::cell("", state),
        parts::cell("acts dim", end),
    ])
}

fn buttons(key: AccessKey, acts: Acts) -> AnyView {
    let session = Session::get();
    let id = key.id;
    let change = session.may::<ChangeAccessKey>().then(|| {
        let (switched, changed) = (key.clone(), key.clone());
        let (label, spoken) = if key.active {
            (text::lock(), text::lock_this(id))
        } else {
            (text::unlock(), text::unlock_this(id))
        };
        let switch = parts::act(label, spoken, false, move || acts.switch(&switched));
        let change = parts::act(text::change(), text::change_this(id), false, move || {
            acts.open.set(Some(Open::Change(changed.clone())));
        });
        (switch, change)
    });
    let delete = session.may::<DeleteAccessKey>().then(|| {
        parts::act(text::delete(), text::delete_one(id), true, move || {
            acts.open.set(Some(Open::Delete(key.clone())));
        })
    });
    (change, delete).into_any()
}
