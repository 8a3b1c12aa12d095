//! Counts what unsaved lifecycle rules would delete.

use coffer_mgmt_api::{
    LifecyclePreview, LifecycleRule, PreviewLifecycle, SetLifecycle, Versioning,
};
use coffer_types::Timestamp;
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::super::card::Edit;
use super::super::{Settings, note, statement};
use crate::pages::bucket::controls::guarded;
use crate::pages::bucket::permissions::LIST_VERSIONS;
use crate::parts::{self, Document};
use crate::{api, browser, format, text};

/// How many days a preview can look ahead.
const HORIZONS: [u32; 5] = [0, 7, 30, 90, 365];
/// The last date that a rule can name, 9999-12-31. By then every rule is due.
pub(super) const LAST_DATE: Timestamp = Timestamp::from_millis(253_402_214_400_000);

/// The button, and the result until the rules or the time change.
pub(super) fn controls(edit: Edit, document: Document) -> AnyView {
    let (horizon, asked) = (RwSignal::new(0), RwSignal::new(None::<SetLifecycle>));
    Effect::new(move |_| {
        document.text.track();
        asked.set(None);
    });
    let labels = HORIZONS.map(|days| match days {
        0 => text::lifecycle_now(),
        _ => text::lifecycle_within(format::days(days)),
    });
    let obstacle = Signal::derive(move || {
        let invalid = || (!document.is_valid()).then(text::lifecycle_fix_first);
        edit.settings.page.denied(&[LIST_VERSIONS]).or_else(invalid)
    });
    let start = move || {
        edit.sending.failed.set(None);
        asked.set(document.parse());
    };
    let result = move || {
        let (rules, days) = (asked.get()?.rules, HORIZONS[horizon.get()]);
        Some(untrack(|| run(edit, rules, after(days), Box::new(move || _ = asked.try_set(None)))))
    };
    let when = parts::choose("lifecycle-at", text::lifecycle_preview_at(), labels.into(), horizon);
    let button = guarded("btn", text::lifecycle_preview(), obstacle, Box::new(start));
    (parts::within("row trial", (when, button).into_any()), parts::anew(result)).into_any()
}

/// The time in `days`. For now it is `None`: the server then uses its own clock, which is the one
/// that counts.
pub(super) fn after(days: u32) -> Option<Timestamp> {
    let ahead = u64::from(days) * format::DAY;
    (days > 0).then(|| Timestamp::from_millis(browser::now().as_millis() + ahead))
}

/// Counts what is due by `at`, for as long as the view is mounted. If the server rejects the
/// rules, the editor gets the error and `dismiss` is called.
pub(super) fn run(
    edit: Edit,
    rules: Vec<LifecycleRule>,
    at: Option<Timestamp>,
    dismiss: Box<dyn Fn()>,
) -> AnyView {
    let reject = move |why| {
        edit.sending.failed.set(Some(why));
        dismiss();
    };
    let request = PreviewLifecycle { rules, at, cursor: None };
    count(edit.settings, request, edit.settings.page.versioning(), Some(Box::new(reject)))
}

/// Counts what the stored rules would expire while versioning is suspended, if they expire anything.
pub(in super::super) fn if_suspended(settings: Settings) -> Option<AnyView> {
    let stored = settings.stored.value;
    let rules =
        stored.with_untracked(|it| Some(LifecycleRule::expirations(&it.as_ref()?.lifecycle)));
    let rules = rules.filter(|rules| !rules.is_empty())?;
    let request = PreviewLifecycle { rules, at: Some(LAST_DATE), cursor: None };
    let counts = count(settings, request, Some(Versioning::Suspended), None);
    Some((statement(text::lifecycle_if_suspended()), counts).into_any())
}

fn count(
    settings: Settings,
    mut request: PreviewLifecycle,
    versioning: Option<Versioning>,
    reject: Option<Box<dyn Fn(api::Failed)>>,
) -> AnyView {
    if let Some(why) = settings.page.denied(&[LIST_VERSIONS]) {
        return note(why);
    }
    let (found, failed) = (RwSignal::new(None), RwSignal::new(None));
    let name = settings.name.get_value();
    spawn_local(async move {
        let mut total = LifecyclePreview::default();
        loop {
            let response = api::call(&name, &request).await;
            match response {
                _ if found.is_disposed() => return,
                Ok(page) => total.add(page),
                Err(why) => {
                    return match reject.filter(|_| why.status() == 400) {
                        Some(reject) => reject(why),
                        None => failed.set(Some(why)),
                    };
                }
            }
            found.set(Some(total.clone()));
            request.cursor = total.next.take();
            if request.cursor.is_none() {
                return;
            }
        }
    });
    let shown = move || match found.get() {
        _ if failed.with(Option::is_some) => parts::alert(failed),
        None => note(text::counting()),
        Some(found) => result(found, versioning),
    };
    view! { <div class="form outcome" role="status">{parts::anew(shown)}</div> }.into_any()
}

fn result(found: LifecyclePreview, versioning: Option<Versioning>) -> AnyView {
    let counts = [
        (text::lifecycle_current(), found.objects),
        (text::lifecycle_noncurrent(), found.noncurrent_versions),
        (text::lifecycle_markers(), found.delete_markers),
        (text::lifecycle_uploads(), found.uploads),
    ];
    let counts = counts.into_iter().filter(|(_, count)| *count > 0);
    let mut facts: Vec<_> = counts.map(|(name, count)| (name, format::count(count))).collect();
    let (is_counting, size) = (found.next.is_some(), format::bytes(found.bytes));
    let headline = match found.objects + found.noncurrent_versions {
        _ if is_counting => text::lifecycle_scanning(format::count(found.scanned)),
        0 if facts.is_empty() => text::lifecycle_would_delete_nothing(),
        1 => text::lifecycle_would_delete(text::lifecycle_one_version(), size),
        count => text::lifecycle_would_delete(text::lifecycle_versions(format::count(count)), size),
    };
    facts.extend(
        (found.locked > 0).then(|| (text::lifecycle_locked(), format::count(found.locked))),
    );
    let keys: Vec<_> = found.first_keys.iter().map(|key| format::name(key)).collect();
    facts.extend((!keys.is_empty()).then(|| (text::lifecycle_first_keys(), keys.join("\n"))));
    let consequence = versioning.filter(|_| found.objects > 0).map(|versioning| match versioning {
        Versioning::Off => parts::warnings(&[text::lifecycle_expiry_is_final()]),
        Versioning::Suspended => parts::warnings(&[text::lifecycle_expiry_is_suspended()]),
        Versioning::Enabled => note(text::lifecycle_expiry_is_reversible()),
    });
    let facts = (!facts.is_empty()).then(|| parts::facts(facts));
    view! { <p><b>{headline}</b></p>{facts}{consequence} }.into_any()
}
