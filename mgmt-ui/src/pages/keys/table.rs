//! The table of access keys.

use coffer_mgmt_api::{AccessKey, AccessKeyState, AccessKeys, KeySource, grants_from_policy};
use coffer_types::UserName;
use leptos::prelude::*;

use super::acts::{Acts, Open};
use super::ends;
use crate::pages::controls::disabled_button;
use crate::parts::{self, Mood};
use crate::{address, browser, format, policy, text};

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
        ("wide", text::key_owner()),
        ("wider", text::iam_description()),
        ("wider", text::permissions()),
        ("wide", text::last_used()),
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
        None => text::never().into_any(),
        Some(day) if format::is_long_ago(now, day) => {
            parts::badge(Mood::Warning, format::day(now, day))
        }
        Some(day) => format::day(now, day).into_any(),
    };
    let (mood, state) = state(&key);
    let permissions = match key.policy.as_deref().map(grants_from_policy) {
        None if key.user.is_none() => {
            parts::cell("wrap dim wider", text::key_full_access().into_any())
        }
        None => parts::cell("wrap dim wider", text::same_as_owner().into_any()),
        Some(None) => parts::cell("wrap dim wider", text::custom_policy().into_any()),
        Some(Some(grants)) => parts::datum("wrap dim wider", policy::summary(&grants)),
    };
    let (id, about, ends) = (key.id.to_string(), description(&key), ends::when(key.ends, now));
    let user = key.user.as_ref().map_or_else(text::the_account, ToString::to_string);
    // After a rotation, only the expiry tells the old key from the new one.
    let expiry = key.ends.filter(|_| key.state != AccessKeyState::Expired);
    let expiry = expiry.map(|_| text::key_expires(&ends));
    let below = [Some(user), Some(about.clone()).filter(|about| !about.is_empty()), expiry];
    let below = parts::narrow(below.into_iter().flatten().collect::<Vec<_>>().join(" · "));
    let end = match key.source {
        KeySource::Start => text::from_the_start().into_any(),
        KeySource::Settings => text::from_the_settings().into_any(),
        KeySource::Made => buttons(key, acts),
    };
    parts::row(vec![
        parts::cell("mono", parts::data("", vec![id.into_any(), below].into_any())),
        parts::cell("wrap wide", whose),
        parts::datum("wrap dim wider", about),
        permissions,
        parts::cell("dim wide", used),
        parts::cell("dim wider", ends.into_any()),
        parts::cell("", parts::badge(mood, state)),
        parts::cell("acts dim iam-actions", end),
    ])
}

/// The state that the server reports, in words.
pub(super) fn state(key: &AccessKey) -> (Mood, String) {
    match key.state {
        AccessKeyState::Active if key.warnings.is_empty() => (Mood::Good, text::active()),
        AccessKeyState::Active => (Mood::Warning, text::warning()),
        AccessKeyState::Expired => (Mood::Plain, text::ended()),
        AccessKeyState::Inactive => (Mood::Warning, text::key_inactive()),
        AccessKeyState::OwnerDisabled => (Mood::Warning, text::key_owner_disabled()),
    }
}

/// What a key is for, and the key that it came from.
fn description(key: &AccessKey) -> String {
    let lineage =
        key.ends_with.map(text::key_ends_with).or_else(|| key.created_by.map(text::key_created_by));
    let about = Some(key.about.clone()).filter(|about| !about.is_empty());
    about.into_iter().chain(lineage).collect::<Vec<_>>().join(" · ")
}

fn buttons(key: AccessKey, acts: Acts) -> AnyView {
    let (id, allowed) = (key.id, key.allowed);
    let change = allowed.update.then(|| {
        let (switched, changed) = (key.clone(), key.clone());
        let (label, spoken) = if key.active {
            (text::key_deactivate(), text::key_deactivate_this(id))
        } else {
            (text::key_activate(), text::key_activate_this(id))
        };
        let switch = if key.active || allowed.activate {
            parts::act(label, spoken, false, move || acts.switch(&switched))
        } else {
            disabled_button("link", label, text::key_activate_denied())
        };
        let change = parts::act(text::change(), text::change_this(id), false, move || {
            acts.open.set(Some(Open::Change(changed.clone())));
        });
        (switch, change)
    });
    let rotate = allowed.rotate.then(|| {
        let key = key.clone();
        parts::act(text::rotate_key(), text::rotate_this(id), false, move || {
            acts.open.set(Some(Open::Rotate(key.clone())));
        })
    });
    let delete = allowed.delete.then(|| {
        parts::act(text::delete(), text::delete_one(id), true, move || {
            acts.open.set(Some(Open::Delete(key.clone())));
        })
    });
    (change, rotate, delete).into_any()
}
