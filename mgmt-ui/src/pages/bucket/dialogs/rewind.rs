//! The dialogs that rewind the listing to an earlier time and restore objects.

use coffer_mgmt_api::{CreateJob, JobKind};
use coffer_types::Timestamp;
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::clock::Skew;
use super::{Form, requests, summary};
use crate::api::Failed;
use crate::pages::bucket::Place;
use crate::pages::bucket::target::Target;
use crate::pages::jobs::Tally;
use crate::parts::{self, Sheet};
use crate::{browser, text};

const MINUTE_MILLIS: u64 = 60_000;

pub(super) fn choose_time(form: Form) -> AnyView {
    let field_value = |time| browser::local(time).replace(' ', "T");
    // Versions are dated by the server, whose clock may differ from the browser's.
    let skew = RwSignal::new(None::<Skew>);
    let now = move || skew.get_untracked().unwrap_or_default().server_time();
    let minutes_ago = move |minutes: u64| {
        Timestamp::from_millis(now().as_millis().saturating_sub(minutes * MINUTE_MILLIS))
    };
    let as_of = form.page.place.get().as_of;
    let default_value = move || field_value(as_of.unwrap_or_else(|| minutes_ago(5)));
    let initial = default_value();
    let time = RwSignal::new(initial.clone());
    spawn_local(async move {
        let measured = Skew::measure().await;
        if skew.try_set(Some(measured)).is_none() && time.get_untracked() == initial {
            time.set(default_value());
        }
    });
    let is_measuring = move || skew.with(Option::is_none);
    let presets = [
        (1, text::minutes(1)),
        (60, text::hours(1)),
        (1_440, text::one_day()),
        (10_080, text::days(7)),
    ];
    let presets = presets.map(|(minutes, span)| {
        let choose = move || time.set(field_value(minutes_ago(minutes)));
        view! {
            <button class="btn" type="button" disabled=is_measuring on:click=move |_| choose()>
                {text::ago(span)}
            </button>
        }
    });
    let inside = view! {
        <p>{text::rewind_about()}</p>
        <div class="field">
            <label for="as-of">{text::rewind_time()}</label>
            <input id="as-of" type="datetime-local" step="1" required=true bind:value=time />
        </div>
        {parts::within("row", Vec::from(presets).into_any())}
    };
    let sheet = Sheet { title: text::rewind(), inside: inside.into_any(), does: text::rewind() };
    form.show_blocked(sheet, is_measuring, move |form| {
        let now = now();
        let Some(chosen) = browser::time_in(&time.get_untracked()).filter(|it| *it <= now) else {
            return form.sending.failed.set(Some(Failed::told(text::rewind_future())));
        };
        // Times are displayed in whole seconds, so the chosen second is included to its end.
        let as_of = Some(Timestamp::from_millis(chosen.as_millis() + 999).min(now));
        let place = form.page.place.with_untracked(Place::first_page);
        (form.go)(&Place { as_of, deleted: false, ..place }.link(), false);
        form.page.dialog.set(None);
    })
}

/// Restores the versions of the rewound time or, in the present, the deleted objects.
pub(super) fn restore(form: Form, target: Target) -> AnyView {
    let place = form.page.place.get();
    let as_of = place.as_of;
    let tally = target.count_restorable(&place);
    let about = match as_of {
        Some(time) => text::restore_as_of(browser::local(time)),
        None => text::restore_deleted(),
    };
    let count = move || tally.with(Tally::objects);
    let inside = view! { {summary(&target, count)}<p>{about}</p> }.into_any();
    form.show(
        Sheet { title: text::restore_objects(), inside, does: text::restore() },
        move |form| {
            let counted_at = tally.with_untracked(Tally::counted_at);
            let jobs = requests(&target, JobKind::Restore).map(|job| CreateJob {
                as_of,
                counted_at: counted_at.clone(),
                ..job
            });
            form.start(&target, jobs.collect());
        },
    )
}
