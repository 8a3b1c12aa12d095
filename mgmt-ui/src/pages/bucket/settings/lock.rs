//! The card that enables object lock and sets the default retention.

use coffer_mgmt_api::{
    BucketSettingName, BucketSettings, DefaultRetention, SetObjectLock, Versioning,
};
use leptos::prelude::*;

use super::card::{Card, Edit};
use super::{Settings, note, statement};
use crate::document::whole_number;
use crate::pages::bucket::lock::{self, ModePicker};
use crate::pages::buckets::{irreversible_lock, retention_period};
use crate::pages::controls::Phrase;
use crate::parts::{self, Field, Input};
use crate::text;

/// The position of years among the units.
const YEARS: usize = 1;

pub(super) const CARD: Card = Card {
    setting: BucketSettingName::ObjectLock,
    id: "lock",
    read_action: "s3:GetBucketObjectLockConfiguration",
    write_action: "s3:PutBucketObjectLockConfiguration",
    title: text::lock,
    about: text::lock_about,
    edit_label: text::lock_edit,
    summary,
    obstacle,
    form,
};

fn summary(_: Settings, stored: &BucketSettings) -> AnyView {
    statement(match stored.object_lock.map(|lock| lock.default_retention) {
        None => text::lock_is_off(),
        Some(None) => text::lock_is_on(),
        Some(Some(default)) => {
            text::lock_is_on_with(retention_period(default), lock::mode_word(default.mode))
        }
    })
}

fn obstacle(settings: Settings, _: &BucketSettings) -> Option<String> {
    (settings.page.versioning() != Some(Versioning::Enabled)).then(text::lock_needs_versioning)
}

fn form(edit: Edit, stored: BucketSettings) -> AnyView {
    let enables = stored.object_lock.is_none();
    let current = stored.object_lock.and_then(|lock| lock.default_retention);
    let (mode, period) = (ModePicker::new(current.map(|it| it.mode)), Field::new());
    let length = current.and_then(|it| it.years.or(it.days));
    period.value.set(length.map(|length| length.to_string()).unwrap_or_default());
    let unit = RwSignal::new(if current.is_some_and(|it| it.years.is_some()) { YEARS } else { 0 });
    let has_default = Memo::new(move |_| mode.get().is_some());
    let period_fields = move || {
        let units = vec![text::lock_unit_days(), text::lock_unit_years()];
        let length = parts::field(period, Input::new("lock-period", text::lock_period()));
        let unit = parts::choose("lock-unit", text::lock_unit(), units, unit);
        (parts::within("fields", (length, unit).into_any()), note(text::lock_default_about()))
    };
    let phrase = Phrase::new("lock-confirmation", edit.settings.name.get_value().to_string());
    let is_irreversible = Memo::new(move |_| enables || mode.is_compliance());
    let fields = (
        enables.then(irreversible_lock),
        mode.view("lock-mode", text::lock_default()),
        parts::anew(move || has_default.get().then(|| untrack(period_fields))),
        parts::anew(move || is_irreversible.get().then(|| phrase.view(false))),
    );
    edit.simple_form(fields.into_any(), move || {
        let mut default_retention = None;
        if let Some(mode) = untrack(|| mode.get()) {
            let Some(length) = period.read(|typed| whole_number(typed, 1, u32::MAX)) else {
                return;
            };
            let in_years = unit.get_untracked() == YEARS;
            let (days, years) = ((!in_years).then_some(length), in_years.then_some(length));
            default_retention = Some(DefaultRetention { mode, days, years });
        }
        if !is_irreversible.get_untracked() || phrase.check() {
            let fields =
                vec![("defaultRetention.days", period), ("defaultRetention.years", period)];
            edit.save(edit.request(&SetObjectLock { default_retention }), fields);
        }
    })
}
