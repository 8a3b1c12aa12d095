//! Every setting: its value, where that comes from, and what changing it takes.

use coffer_mgmt_api::{ListSettings, Setting, Settings};
use leptos::prelude::*;

use crate::address::{self, Address};
use crate::parts::{self, Group};
use crate::{browser, live, text};

/// The path of this page.
pub(crate) const PATH: &str = "/settings";

/// A group of settings, by the first parts of their keys.
struct Topic {
    title: fn() -> String,
    sections: &'static [&'static str],
}

/// The first also takes the settings that no other has.
const TOPICS: [Topic; 8] = [
    Topic { title: text::settings_storage, sections: &[] },
    Topic {
        title: text::settings_network,
        sections: &["s3", "management", "tls", "acme", "trusted_proxies"],
    },
    Topic { title: text::cluster, sections: &["cluster"] },
    Topic { title: text::backups, sections: &["backup"] },
    Topic {
        title: text::settings_identity,
        sections: &["sso", "oidc", "github", "web_identity", "ldap"],
    },
    Topic { title: text::settings_logs, sections: &["log", "traces", "audit"] },
    Topic { title: text::settings_packages, sections: &["packages", "mail"] },
    Topic { title: text::settings_limits, sections: &["limits"] },
];

/// The page with only the settings that contain a text.
pub(super) fn path_of(find: &str) -> String {
    address::to(PATH, &[("find", find)])
}

/// The page.
pub(crate) fn page() -> AnyView {
    let (address, go) = (Address::get(), address::navigator());
    let live = live::watch::<ListSettings>();
    let find = move || address.value("find").unwrap_or_default();
    let search = parts::anew(move || {
        let go = go.clone();
        parts::search(text::find_setting(), find(), move |typed| go(&path_of(&typed), true))
    });
    view! {
        {parts::head(text::settings(), text::settings_why(), vec![parts::age(live), search].into_any())}
        {parts::loaded(live, move |settings| groups(settings, &find()))}
    }
    .into_any()
}

fn groups(Settings { mut settings }: Settings, find: &str) -> AnyView {
    let find = browser::folded(find);
    settings.retain(|it| {
        [&it.key, &it.about, &it.change].iter().any(|text| browser::folded(text).contains(&find))
    });
    if settings.is_empty() {
        return parts::nothing(text::nothing_found());
    }
    let changed = settings.extract_if(.., |it| it.source.is_some());
    let mut groups = Vec::from_iter(group(text::settings_changed(), changed.collect()));
    for (index, topic) in TOPICS.iter().enumerate() {
        let members = settings.extract_if(.., |it| topic_of(&it.key) == index);
        groups.extend(group((topic.title)(), members.collect()));
    }
    parts::within("settings", parts::indexed(groups))
}

fn topic_of(key: &str) -> usize {
    let section = key.split('.').next().unwrap_or_default();
    TOPICS.iter().position(|topic| topic.sections.contains(&section)).unwrap_or_default()
}

fn group(title: String, settings: Vec<Setting>) -> Option<Group> {
    (!settings.is_empty()).then(|| {
        let columns = vec![("", text::name()), ("", text::value())];
        let content = parts::table(columns, settings.into_iter().map(row).collect());
        Group { title, summary: String::new(), content }
    })
}

fn row(setting: Setting) -> AnyView {
    let Setting { key, about, value, default, source, change } = setting;
    let source = match source {
        None if value.is_empty() => text::not_set(),
        None => text::the_default(),
        Some(source) if default.is_empty() => text::set_by(source),
        Some(source) => text::set_instead(source, default),
    };
    let name =
        (parts::folded(key, parts::words(&change)), parts::within("sub", parts::words(&about)));
    let value = view! { <code>{value}</code><p class="sub">{source}</p> };
    parts::row(vec![
        parts::cell("wrap", parts::data("", name.into_any())),
        parts::cell("wrap", value.into_any()),
    ])
}
