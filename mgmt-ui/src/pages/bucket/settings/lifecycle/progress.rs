//! The card that shows whether the lifecycle rules are keeping up.

use coffer_mgmt_api::{GetLifecycleStatus, LifecycleStatus};
use leptos::prelude::*;

use super::super::{Settings, note, section};
use crate::parts::{self, Mood};
use crate::{browser, format, live, text};

/// The card, while the bucket has rules that the user may read.
pub(in super::super) fn card(settings: Settings) -> AnyView {
    let has_rules = Memo::new(move |_| {
        settings.stored.value.with(|it| it.as_ref().is_some_and(|it| !it.lifecycle.is_empty()))
    });
    let card = move || {
        let name = settings.name.get_value();
        let live =
            live::follow::<GetLifecycleStatus>(move || (name.clone(), GetLifecycleStatus {}));
        let about = note(text::lifecycle_progress_about());
        section(text::lifecycle_progress(), (about, parts::loaded(live, status)))
    };
    parts::anew(move || has_rules.get().then(|| untrack(card)))
}

fn status(status: LifecycleStatus) -> AnyView {
    let counts = text::lifecycle_counts(
        format::count(status.due.saturating_sub(status.done)),
        format::count(status.done),
    );
    let scanning = status.scanning.then(|| parts::badge(Mood::Plain, text::lifecycle_checking()));
    let mut facts = vec![
        (text::lifecycle_bytes(), format::bytes(status.bytes)),
        (text::lifecycle_last(), status.last_done_at.map_or_else(text::never, browser::local)),
        (
            text::lifecycle_next(),
            status.next_due_at.map_or_else(text::setting_none, browser::local),
        ),
    ];
    let pending =
        [(text::lifecycle_waiting(), status.waiting), (text::lifecycle_locked(), status.locked)];
    let pending = pending.into_iter().filter(|(_, count)| *count > 0);
    facts.extend(pending.map(|(name, count)| (name, format::count(count))));
    let delay = status
        .delayed_to
        .map(|date| parts::warnings(&[text::lifecycle_delayed(browser::local(date))]));
    view! { <p><b>{counts}</b>" "{scanning}</p>{parts::facts(facts)}{delay} }.into_any()
}
