//! The cards of the Lifecycle tab: the rules with their editor, and their progress.

pub(super) mod preview;
pub(super) mod progress;

use coffer_mgmt_api::{
    BucketSettingName, BucketSettings, DeleteLifecycle, LifecycleRule, SetLifecycle,
};
use leptos::prelude::*;

use super::card::{Card, Edit, no_obstacle};
use super::{Settings, statement};
use crate::document::schemas::LIFECYCLE;
use crate::document::to_json;
use crate::parts::{self, Dialog};
use crate::text;

pub(super) const CARD: Card = Card {
    setting: BucketSettingName::Lifecycle,
    id: "lifecycle",
    read_action: "s3:GetLifecycleConfiguration",
    write_action: "s3:PutLifecycleConfiguration",
    title: text::lifecycle_rules,
    about: text::lifecycle_about,
    edit_label: text::lifecycle_edit,
    summary,
    obstacle: no_obstacle,
    form,
};

fn summary(_: Settings, stored: &BucketSettings) -> AnyView {
    if stored.lifecycle.is_empty() {
        return statement(text::lifecycle_none());
    }
    parts::rule_list(&LIFECYCLE, &to_json(&SetLifecycle { rules: stored.lifecycle.clone() }))
}

fn form(edit: Edit, stored: BucketSettings) -> AnyView {
    let old = SetLifecycle { rules: stored.lifecycle };
    let document = edit.document(&LIFECYCLE, to_json(&old));
    let pending = RwSignal::new(None::<SetLifecycle>);
    let submit = move || match document.parse::<SetLifecycle>() {
        Some(it) if it.rules.is_empty() => edit.save(edit.request(&DeleteLifecycle {}), Vec::new()),
        parsed => pending.set(parsed),
    };
    let dialog = move || {
        pending.get().map(|request| untrack(|| confirm(edit, &old.rules, request, pending)))
    };
    // The dialog has a form of its own, whose events must not reach the editor's.
    (
        edit.document_form(document, preview::controls(edit, document), Box::new(submit)),
        parts::anew(dialog),
    )
        .into_any()
}

/// Saved rules delete without asking again, so this shows what they would delete first. Periods end
/// at midnight, so it looks one day ahead. New and changed rules are also followed to their end.
fn confirm(
    edit: Edit,
    old: &[LifecycleRule],
    request: SetLifecycle,
    pending: RwSignal<Option<SetLifecycle>>,
) -> AnyView {
    let close = move || _ = pending.try_set(None);
    let preview = preview::run(edit, request.rules.clone(), preview::after(1), Box::new(close));
    let eventually = LifecycleRule::widened(old, &request.rules).map(|changed| {
        let preview = preview::run(edit, changed, Some(preview::LAST_DATE), Box::new(close));
        (statement(text::lifecycle_save_eventually()), preview)
    });
    let dialog = Dialog {
        title: text::lifecycle_save_title(),
        inside: (statement(text::lifecycle_save_about()), preview, eventually).into_any(),
        does: Some(text::lifecycle_save()),
    };
    parts::dialog(dialog, move |is_confirmed| {
        close();
        if is_confirmed {
            edit.save(edit.request(&request), Vec::new());
        }
    })
}
