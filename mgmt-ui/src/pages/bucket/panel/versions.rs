//! The Versions tab: an object's history, with download, compare, restore and permanent delete.

use coffer_mgmt_api::{
    CountObjects, DeleteObjects, Doomed, ListVersions, ObjectCount, RestoreVersion, Selection,
    Version, Versioning, Versions,
};
use leptos::prelude::*;

use super::{Panel, Target, note, preview};
use crate::api::{self, Failed};
use crate::kind::Kind;
use crate::pages::bucket::permissions::{DELETE_VERSION, LIST_VERSIONS, WRITE};
use crate::pages::controls::{self, Confirmation, DELETE_PHRASE, load_once};
use crate::parts::{self, Mood, Sending};
use crate::{address, browser, format, live, text};

/// The state of the tab.
#[derive(Clone, Copy)]
struct History {
    panel: Panel,
    selected: RwSignal<Vec<Version>>,
    question: RwSignal<Option<Question>>,
    restoring: Sending,
}

/// A change that waits for confirmation.
#[derive(Clone)]
enum Question {
    Delete(Vec<Version>),
    /// Without versioning, a restore overwrites the `null` version.
    Overwrite(Version),
}

/// The offer to bypass governance retention, which is made only after that has prevented a delete.
#[derive(Clone, Copy)]
struct Bypass {
    would_help: RwSignal<bool>,
    is_chosen: RwSignal<bool>,
}

pub(super) fn view(panel: Panel) -> AnyView {
    if let Some(why) = panel.page.denied(&[LIST_VERSIONS]) {
        return note(why);
    }
    let history = History {
        panel,
        selected: RwSignal::default(),
        question: RwSignal::new(None),
        restoring: Sending::new(),
    };
    // The cursor of the page; `None` for the newest versions.
    let cursor = RwSignal::new(None::<String>);
    let Target { bucket, key, .. } = panel.target.get_value();
    let live = live::follow::<ListVersions>(move || {
        (bucket.clone(), ListVersions { key: key.clone(), after: cursor.get() })
    });
    let is_off = Memo::new(move |_| panel.page.versioning() == Some(Versioning::Off));
    let bulk_actions = move || {
        let selected = history.selected.get();
        (!selected.is_empty()).then(|| {
            let label = text::version_delete_selected(selected.len());
            let ask = move || history.question.set(Some(Question::Delete(selected.clone())));
            panel.page.button("btn bad", label, &[DELETE_VERSION], ask)
        })
    };
    let dialog =
        move || history.question.get().map(|question| untrack(|| dialog(history, question)));
    view! {
        <section aria-label=text::versions()>
            {parts::anew(move || is_off.get().then(|| note(text::version_not_enabled())))}
            {parts::alert(history.restoring.failed)}
            {parts::loaded(live, move |page| untrack(|| list(history, cursor, page)))}
            {parts::anew(bulk_actions)}
            {parts::anew(dialog)}
        </section>
    }
    .into_any()
}

fn list(
    history: History,
    cursor: RwSignal<Option<String>>,
    Versions { versions, next }: Versions,
) -> AnyView {
    let is_first = cursor.with(Option::is_none);
    let total = if is_first && next.is_none() {
        let stored = versions.iter().filter(|version| !version.delete_marker);
        summary(stored.clone().count() as u64, stored.map(|version| version.size).sum())
    } else {
        let count = count_all(history.panel.target.get_value());
        load_once(count, |count| summary(count.versions, count.bytes))
    };
    let has_markers = versions.iter().any(|version| version.delete_marker);
    let page_button = move |label, after: Option<String>| {
        parts::button("btn", label, move || {
            history.selected.update(Vec::clear);
            cursor.set(after.clone());
        })
    };
    let newest = (!is_first).then(|| page_button(text::version_newest(), None));
    let older = next.map(|next| page_button(text::version_older(), Some(next)));
    let rows: Vec<_> = versions.into_iter().map(|version| row(history, version)).collect();
    view! {
        {total}
        <ul class="timeline">{rows}</ul>
        {has_markers.then(|| note(text::version_marker_about()))}
        <div class="row">{newest}{older}</div>
    }
    .into_any()
}

fn summary(versions: u64, bytes: u64) -> AnyView {
    note(match versions {
        1 => text::version_total_one(format::bytes(bytes)),
        _ => text::version_total(format::count(versions), format::bytes(bytes)),
    })
}

async fn count_all(Target { bucket, key, .. }: Target) -> Result<ObjectCount, Failed> {
    let selection = Selection { keys: vec![key], ..Selection::default() };
    let mut request = CountObjects { selection, all_versions: true, ..CountObjects::default() };
    let mut total = ObjectCount::default();
    loop {
        let count = api::call(&bucket, &request).await?;
        total.versions += count.versions;
        total.bytes += count.bytes;
        request.cursor = count.next;
        if request.cursor.is_none() {
            return Ok(total);
        }
    }
}

fn row(history: History, version: Version) -> AnyView {
    let History { panel, selected, .. } = history;
    let (id, time) = (version.id.clone(), browser::local(version.modified));
    let is_open = match panel.target.get_value().version {
        Some(open) => open == id,
        None => version.latest,
    };
    let title = if version.delete_marker {
        view! { <span data-server="">{time.clone()}</span> }.into_any()
    } else {
        let open = (!version.latest || panel.rewound).then(|| id.clone());
        let link = panel.link(move |place| {
            place.version.clone_from(&open);
            place.section = Some(super::VERSIONS.to_owned());
            place.compare = None;
        });
        let current = is_open.then_some("true");
        view! { <a href=link aria-current=current data-server="">{time.clone()}</a> }.into_any()
    };
    let size = if version.delete_marker {
        parts::badge(Mood::Warning, text::version_marker())
    } else {
        view! { <span class="sub">{format::bytes(version.size)}</span> }.into_any()
    };
    let checkbox = (!panel.rewound).then(|| {
        let (id, version) = (id.clone(), version.clone());
        let is_selected = move || selected.with(|all| all.iter().any(|other| other.id == id));
        let toggle = move |event| {
            selected.update(|all| {
                all.retain(|other| other.id != version.id);
                all.extend(event_target_checked(&event).then(|| version.clone()));
            });
        };
        view! {
            <input type="checkbox" aria-label=text::version_select(&time) prop:checked=is_selected
                on:change=toggle />
        }
    });
    view! {
        <li>
            <div class="row">
                {checkbox}{title}{size}
                {version.latest.then(|| parts::badge(Mood::Plain, text::version_current()))}
            </div>
            <code class="sub" data-server="">{id}</code>
            <div class="row">{actions(history, version, is_open)}</div>
        </li>
    }
    .into_any()
}

fn actions(history: History, version: Version, is_open: bool) -> Vec<AnyView> {
    let panel = history.panel;
    let target = Target { version: Some(version.id.clone()), ..panel.target.get_value() };
    let mut actions = Vec::new();
    if !version.delete_marker {
        let (url, name) = (target.url(&[]), target.file_name().to_owned());
        let link = view! { <a class="link" href=url download=name>{text::download()}</a> };
        actions.push(link.into_any());
    }
    if !version.delete_marker && !is_open {
        actions.push(parts::anew(move || {
            let kind =
                panel.details.with(|details| Some(preview::kind_of(&target, details.as_ref()?)));
            matches!(kind, Some(Kind::Text(_) | Kind::Other)).then(|| {
                let other = target.version.clone();
                let link = panel.link(move |place| {
                    place.preview = true;
                    place.compare.clone_from(&other);
                });
                view! { <a class="link" href=link>{text::version_compare()}</a> }
            })
        }));
    }
    if panel.rewound {
        return actions;
    }
    if !version.delete_marker && !version.latest {
        let version = version.clone();
        actions.push(panel.page.button("link", text::restore(), &[WRITE], move || {
            if untrack(|| panel.page.versioning()) == Some(Versioning::Suspended) {
                history.question.set(Some(Question::Overwrite(version.clone())));
            } else if !history.restoring.works.get_untracked() {
                let restored = restore(panel.target.get_value(), version.id.clone());
                history.restoring.send(restored, Vec::new(), move |()| panel.live.pulse.now());
            }
        }));
    }
    actions.push(panel.page.button("link bad", text::delete(), &[DELETE_VERSION], move || {
        history.question.set(Some(Question::Delete(vec![version.clone()])));
    }));
    actions
}

async fn restore(Target { bucket, key, .. }: Target, version: String) -> Result<(), Failed> {
    api::call(&bucket, &RestoreVersion { key, version }).await.map(drop)
}

fn dialog(history: History, question: Question) -> AnyView {
    let version = match question {
        Question::Delete(versions) => return delete_dialog(history, versions),
        Question::Overwrite(version) => version,
    };
    let confirmation = Confirmation {
        title: text::version_restore_title(),
        inside: view! { <p>{text::version_restore_suspended()}</p> }.into_any(),
        phrase: None,
        action: text::restore(),
    };
    let target = history.panel.target.get_value();
    let restore = move || restore(target.clone(), version.id.clone());
    controls::confirm(confirmation, restore, move || _ = history.question.try_set(None))
}

fn delete_dialog(history: History, versions: Vec<Version>) -> AnyView {
    let (panel, close) = (history.panel, move || _ = history.question.try_set(None));
    let target = panel.target.get_value();
    let line = |version: &Version| {
        let what = if version.delete_marker {
            text::version_marker()
        } else {
            format::bytes(version.size)
        };
        view! { <li data-server="">{text::is_now(browser::local(version.modified), what)}</li> }
    };
    let has_latest = versions.iter().any(|version| version.latest);
    let bypass = Bypass { would_help: RwSignal::new(false), is_chosen: RwSignal::new(false) };
    let bypass_option =
        move || bypass.would_help.get().then(|| panel.page.bypass_option(bypass.is_chosen));
    let inside = view! {
        <p data-server=""><b><bdi>{format::name(target.key.as_str())}</bdi></b></p>
        <ul tabindex="0">{versions.iter().map(line).collect::<Vec<_>>()}</ul>
        <p>{text::bucket_cannot_undo()}" "{has_latest.then(text::version_previous_becomes_current)}</p>
        {parts::anew(bypass_option)}
    };
    let title = match versions.len() {
        1 => text::version_delete_one(),
        count => text::version_delete_many(count),
    };
    let phrase = (versions.len() > 1).then(|| DELETE_PHRASE.to_owned());
    let confirmation =
        Confirmation { title, inside: inside.into_any(), phrase, action: text::version_delete() };
    let (go, place) = (address::navigator(), panel.page.place.get_untracked());
    let delete = move || {
        let (target, versions, go) = (target.clone(), versions.clone(), go.clone());
        let mut place = place.clone();
        async move {
            delete(&target, &versions, bypass).await?;
            history.selected.try_update(Vec::clear);
            // The panel must not stay on a version that is gone.
            let was_deleted = |id: &mut String| versions.iter().any(|version| version.id == *id);
            let gone = [&mut place.version, &mut place.compare].map(|id| id.take_if(was_deleted));
            if gone.iter().any(Option::is_some) {
                go(&place.link(), true);
            }
            Ok(())
        }
    };
    controls::confirm(confirmation, delete, close)
}

/// Deletes every version that it can, and fails with the first reason why one is left.
async fn delete(target: &Target, versions: &[Version], bypass: Bypass) -> Result<(), Failed> {
    let (bypass_governance, mut failed) = (bypass.is_chosen.get_untracked(), Vec::new());
    // Each item repeats the key, which can be 6 KiB as JSON, and a request body is at most 64 KiB.
    for batch in versions.chunks(10) {
        let item = |version: &Version| Doomed {
            key: target.key.clone(),
            version: Some(version.id.clone()),
        };
        let request =
            DeleteObjects { objects: batch.iter().map(item).collect(), bypass_governance };
        failed.extend(api::call(&target.bucket, &request).await?.failed);
    }
    if failed.iter().any(|it| it.bypassable) {
        bypass.would_help.try_set(true);
    }
    let Some(first) = failed.first() else { return Ok(()) };
    Err(Failed::told(match versions.len() {
        1 => first.detail.clone(),
        total => text::buckets_not_deleted(failed.len(), total, &first.detail),
    }))
}
