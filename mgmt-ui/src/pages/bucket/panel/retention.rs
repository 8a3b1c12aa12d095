//! The sections of the panel for a version's retention and legal hold.
//!
//! Their requests name the version that the panel showed, so that a newer one is never locked by
//! accident.

use coffer_mgmt_api::{ObjectDetails, Retention, RetentionMode, SetLegalHold, SetRetention};
use coffer_types::{Timestamp, calendar};
use leptos::prelude::*;

use super::attributes::{Attribute, Change, Shown};
use crate::api::Question;
use crate::pages::bucket::lock::{self, ModePicker};
use crate::pages::bucket::permissions::{SET_HOLD, SET_RETENTION};
use crate::pages::controls::Phrase;
use crate::parts::{self, Field, Input, Sheet};
use crate::{browser, text};

/// What to type before a retention in compliance mode is set.
const COMPLIANCE_PHRASE: &str = "compliance";

pub(super) const RETENTION: Attribute = Attribute {
    title: text::retention,
    actions: &[SET_RETENTION],
    show: |details| {
        details.lockable.then(|| {
            if !details.may_read_retention {
                return Shown::unreadable("s3:GetObjectRetention");
            }
            let inside = sentence(lock::retention_sentence(details.retention.as_ref()));
            Shown { inside, button: Some(text::retention_edit()) }
        })
    },
    is_same: |one, two| one.retention == two.retention,
    dialog: retention_dialog,
};

pub(super) const LEGAL_HOLD: Attribute = Attribute {
    title: text::hold,
    actions: &[SET_HOLD],
    show: |details| {
        details.lockable.then(|| {
            if !details.may_read_legal_hold {
                return Shown::unreadable("s3:GetObjectLegalHold");
            }
            let inside = sentence(lock::hold_sentence(details.legal_hold.as_ref()));
            Shown { inside, button: Some(hold_label(details)) }
        })
    },
    is_same: |one, two| one.legal_hold == two.legal_hold,
    dialog: hold_dialog,
};

fn sentence(text: String) -> AnyView {
    view! { <p>{text}</p> }.into_any()
}

fn is_held(details: &ObjectDetails) -> bool {
    details.legal_hold.as_ref().is_some_and(|hold| hold.on)
}

fn hold_label(details: &ObjectDetails) -> String {
    if is_held(details) { text::hold_lift() } else { text::hold_place() }
}

fn hold_dialog(change: Change, details: ObjectDetails) -> AnyView {
    let (on, label) = (!is_held(&details), hold_label(&details));
    let about = if on { text::hold_place_about() } else { text::hold_lift_about() };
    let request = SetLegalHold { key: details.key, version_id: Some(details.version_id), on };
    let request = Question::of(&change.panel.target.get_value().bucket, &request);
    let sheet = Sheet { title: label.clone(), inside: sentence(about), does: label };
    let submit = move || change.save(request.clone(), Vec::new());
    change.sheet(sheet, Signal::stored(true), Box::new(submit))
}

fn retention_dialog(change: Change, details: ObjectDetails) -> AnyView {
    let current = details.retention.filter(lock::is_active);
    let (mode, until) = (ModePicker::new(current.map(|it| it.mode)), Field::new());
    until.value.set(current.map(|it| browser::local(it.until)).unwrap_or_default());
    let (bypass, phrase) =
        (RwSignal::new(false), Phrase::new("confirmation", COMPLIANCE_PHRASE.to_owned()));
    let has_mode = Memo::new(move |_| mode.get().is_some());
    let until_field = move || {
        let input = Input::new("retain-until", text::retention_until());
        parts::field(until, Input { help: text::retention_until_help(), ..input })
    };
    let is_governed = current.is_some_and(|it| it.mode == RetentionMode::Governance);
    // No request can change or remove compliance mode.
    let mode_field = if current.is_some_and(|it| it.mode == RetentionMode::Compliance) {
        parts::warnings(&[text::retention_compliance_about()])
    } else {
        mode.view("retention-mode", text::retention_mode())
    };
    let inside = (
        sentence(lock::retention_sentence(details.retention.as_ref())),
        mode_field,
        parts::anew(move || has_mode.get().then(|| untrack(until_field))),
        is_governed.then(|| change.panel.page.bypass_option(bypass)),
        parts::anew(move || mode.is_compliance().then(|| phrase.view(false))),
    );
    let submit = move || {
        let mut retention = None;
        if let Some(mode) = untrack(|| mode.get()) {
            // The field has whole seconds, so parsing it again would shorten the retention.
            let unchanged =
                current.map(|it| it.until).filter(|it| browser::local(*it) == until.trimmed());
            let Some(until) = unchanged.or_else(|| until.read(future_time)) else { return };
            if mode == RetentionMode::Compliance && !phrase.check() {
                return;
            }
            retention = Some(Retention { mode, until });
        }
        let (key, version_id) = (details.key.clone(), Some(details.version_id.clone()));
        let request =
            SetRetention { key, version_id, retention, bypass_governance: bypass.get_untracked() };
        let bucket = change.panel.target.get_value().bucket;
        change.save(Question::of(&bucket, &request), vec![("retention.until", until)]);
    };
    let sheet =
        Sheet { title: text::retention_edit(), inside: inside.into_any(), does: text::save() };
    change.sheet(sheet, Signal::stored(true), Box::new(submit))
}

/// Parses a date with an optional time, in the browser's time zone.
fn future_time(typed: &str) -> Result<Timestamp, String> {
    let (date, time) = typed.split_once([' ', 'T']).unwrap_or((typed, "00:00"));
    // Browsers accept February 30, and move it into March.
    let parsed = calendar::parse_day(date)
        .and_then(|_| browser::time_in(&format!("{date}T{}", time.trim())));
    parsed.filter(|time| *time > browser::now()).ok_or_else(text::retention_bad_time)
}
