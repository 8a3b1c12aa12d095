//! Tiers: other S3 stores that hold the data of a storage class, with failures first.

mod forms;

use std::sync::Arc;

use coffer_mgmt_api::{
    CreateTier, DeleteTier, ListTiers, ReleaseTierBackups, TierInfo, Tiers, UpdateTier,
};
use leptos::prelude::*;

use super::deliveries::detail;
use super::dialogs::Dialogs;
use crate::api::Question;
use crate::parts::{self, Mood};
use crate::{browser, format, live, manual, text};

/// Its address.
pub(crate) const PATH: &str = "/tiers";

/// The page.
pub(crate) fn page() -> AnyView {
    let (page, live) = (Dialogs::new(), live::watch::<ListTiers>());
    parts::flag("coffer tier claim", text::tiers_claim());
    parts::flag("coffer tier drain", text::drain());
    parts::flag("coffer tier drain --cancel", text::keep());
    parts::flag("coffer object unreadable", text::unreadable_objects());
    let guide = format!("{}/operations/tiers", manual::PATH);
    let mut actions = vec![parts::age(live), parts::link_button("link", text::site_help(), guide)];
    if page.session.may::<ReleaseTierBackups>() {
        actions.push(parts::anew(move || release_button(&live.value.get()?, page)));
    }
    if page.session.may::<CreateTier>() {
        let draw = Arc::new(move || forms::create(page));
        actions.push(page.action("btn main", text::tiers_new(), draw));
    }
    let head =
        parts::head(text::tiers(), text::tiers_why(), parts::within("row", actions.into_any()));
    vec![head, parts::loaded(live, move |tiers| content(tiers, page)), page.outlet()].into_any()
}

fn release_button(all: &Tiers, page: Dialogs) -> Option<AnyView> {
    let (count, oldest) = (all.dependent_backups, all.oldest_dependent_backup?);
    let draw = Arc::new(move || forms::release_backups(page, count, oldest));
    Some(page.action("btn", text::tiers_release(), draw))
}

fn content(mut all: Tiers, page: Dialogs) -> AnyView {
    if all.tiers.is_empty() {
        return parts::within("card", parts::nothing(text::tiers_none()));
    }
    all.tiers.sort_by_key(|tier| tier.problems.is_empty());
    let notes: Vec<_> = all.tiers.iter().filter_map(|tier| waiting_note(tier, page)).collect();
    let columns = vec![
        ("", text::panel_storage_class()),
        ("", text::tiers_stored()),
        ("wide", text::tiers_queued()),
        ("wide", text::tiers_deleted()),
        ("health", text::state()),
        ("unseen", text::change()),
    ];
    let table = parts::table(columns, all.tiers.iter().map(|tier| row(tier, page)).collect());
    let mut content = vec![figures(&all)];
    content.extend((!notes.is_empty()).then(|| parts::within("card", notes.into_any())));
    content.push(parts::within("card", table));
    content.into_any()
}

fn figures(all: &Tiers) -> AnyView {
    let sum = |value: fn(&TierInfo) -> u64| all.tiers.iter().map(value).sum::<u64>();
    let restoring = text::tiers_restoring(format::count(sum(|tier| tier.restoring)));
    let oldest = all.oldest_dependent_backup.map(browser::local).map(text::tiers_oldest_backup);
    parts::figures(vec![
        parts::figure(text::tiers_bytes(), format::bytes(sum(|tier| tier.bytes)), String::new()),
        parts::figure(text::versions(), format::count(sum(|tier| tier.versions)), String::new()),
        parts::figure(text::tiers_waiting(), format::count(sum(|tier| tier.queued)), restoring),
        parts::figure(
            text::tiers_backups(),
            format::count(all.dependent_backups),
            oldest.unwrap_or_default(),
        ),
    ])
}

/// Says what does not move until the tier is confirmed.
fn waiting_note(tier: &TierInfo, page: Dialogs) -> Option<AnyView> {
    if tier.draining || (tier.confirmed.is_some() && tier.waiting_buckets.is_empty()) {
        return None;
    }
    let class = &tier.class;
    let (mood, title, why) = if tier.waiting_buckets.is_empty() {
        (Mood::Plain, text::tiers_unconfirmed(class), text::tiers_unconfirmed_why())
    } else {
        let names: Vec<_> = tier.waiting_buckets.iter().map(ToString::to_string).collect();
        (Mood::Warning, text::tiers_rules_wait(class), text::tiers_rules_wait_why(names.join(", ")))
    };
    let class = class.clone();
    let draw = Arc::new(move || forms::confirm(page, &class));
    let button = || page.action("btn", text::lifecycle_preview(), draw);
    let button = page.session.may::<UpdateTier>().then(button);
    Some(parts::note(mood, title, why.into_any(), button.into_any()))
}

fn row(tier: &TierInfo, page: Dialogs) -> AnyView {
    let two_lines = |first: String, second: String| {
        vec![parts::within("whole", first.into_any()), detail(&second)]
    };
    let location = format!("{}/{}/{}", tier.target, tier.bucket, tier.directory);
    let name = two_lines(tier.class.to_string(), location);
    let mut state = vec![badge(&tier.state)];
    state.extend(tier.problems.iter().map(|it| parts::within("sub", parts::words(it))));
    let checked = tier.checked.map(browser::local);
    state.push(detail(&checked.map_or_else(text::tiers_unchecked, text::tiers_checked)));
    let stored =
        two_lines(format::bytes(tier.bytes), text::tiers_versions(format::count(tier.versions)));
    let waiting =
        two_lines(format::count(tier.queued), text::tiers_restoring(format::count(tier.restoring)));
    // A failed upload counts until the tier has confirmed that it left no file.
    let is_inexact = tier.deleted_files > 0 && !tier.problems.is_empty();
    let files = format::count(tier.deleted_files);
    let files = if is_inexact { text::tiers_at_most(files) } else { files };
    let deleted = two_lines(files, format::bytes(tier.deleted_bytes));
    parts::row(vec![
        parts::cell("wrap", parts::data("", name.into_any())),
        parts::rounded("", Some(tier.bytes), stored.into_any()),
        parts::rounded("wide", Some(tier.queued), waiting.into_any()),
        parts::rounded("wide", Some(tier.deleted_files), deleted.into_any()),
        parts::cell("wrap health", state.into_any()),
        parts::cell("acts wrap", buttons(tier, page).into_any()),
    ])
}

fn badge(state: &str) -> AnyView {
    let (mood, label) = match state {
        "unavailable" => (Mood::Bad, text::tiers_unavailable()),
        "damaged" => (Mood::Bad, text::tiers_damaged()),
        "failing" => (Mood::Bad, text::delivery_failing()),
        "draining" => (Mood::Plain, text::leaving()),
        "drained" => (Mood::Plain, text::tiers_drained()),
        "shared" => (Mood::Warning, text::tiers_shared()),
        "moving" => (Mood::Plain, text::tiers_moving()),
        "healthy" => (Mood::Good, text::serving()),
        other => (Mood::Plain, format::capitalized(other)),
    };
    parts::badge(mood, label)
}

fn buttons(tier: &TierInfo, page: Dialogs) -> Vec<AnyView> {
    let (class, mut buttons) = (&tier.class, Vec::new());
    if page.session.may::<UpdateTier>() {
        let update = |label, title, effect, request: UpdateTier| {
            page.confirm_button(label, title, effect, Question::of(class, &request))
        };
        let edited = tier.clone();
        let draw = Arc::new(move || forms::edit(page, &edited));
        buttons.push(page.opener(text::change(), text::tiers_edit_one(class), draw));
        if tier.other_copies > 0 {
            let claimed = tier.clone();
            let draw = Arc::new(move || forms::claim(page, &claimed));
            buttons.push(page.opener(text::tiers_claim(), text::tiers_claim_one(class), draw));
        }
        let toggle = UpdateTier { draining: Some(!tier.draining), ..UpdateTier::default() };
        if tier.draining {
            let (title, effect) = (text::tiers_keep_one(class), text::tiers_keep_effect());
            buttons.push(update(text::keep(), title, effect, toggle));
        } else {
            let confirmed = class.clone();
            let draw = Arc::new(move || forms::confirm(page, &confirmed));
            buttons.push(page.opener(text::tiers_confirm(), text::tiers_confirm_one(class), draw));
            let effect = text::tiers_drain_effect(format::bytes(tier.bytes));
            buttons.push(update(text::drain(), text::tiers_drain_one(class), effect, toggle));
        }
    }
    if page.session.may::<DeleteTier>() {
        let deleted = class.clone();
        let draw = Arc::new(move || forms::delete(page, &deleted));
        buttons.push(page.opener(text::delete(), text::tiers_delete_one(class), draw));
    }
    buttons
}
