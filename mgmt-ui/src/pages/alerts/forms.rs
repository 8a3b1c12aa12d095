//! Where alerts are sent, and the dialogs that change and test that or silence an alert.

use std::sync::Arc;
use std::time::Duration;

use coffer_mgmt_api::{
    AlertSettings, Alerts, Check, CheckStatus, Checks, ListAlerts, SetAlertSettings, SilenceAlert,
    TestAlerts,
};
use leptos::prelude::*;

use crate::api::{self, Failed, Question};
use crate::document::whole_number;
use crate::pages::controls;
use crate::pages::dialogs::Dialogs;
use crate::parts::{self, Field, Input, Mood, Sending, Sheet};
use crate::{browser, text};

const DAY_SECONDS: u32 = 24 * 60 * 60;
const SILENCE_HOURS: [u64; 5] = [1, 8, 24, 7 * 24, 30 * 24];

pub(super) fn card(settings: &AlertSettings) -> AnyView {
    let or_none = |value: String| if value.is_empty() { text::alerts_none_set() } else { value };
    let facts = parts::facts(vec![
        (text::alerts_target_label(), or_none(target_name(settings))),
        (text::alerts_mail(), or_none(settings.mail.join(", "))),
        (text::alerts_delay(), settings.delay_seconds.to_string()),
        (text::alerts_storage(), settings.storage_percent.to_string()),
        (text::alerts_lag(), settings.lag_seconds.to_string()),
    ]);
    parts::card("long-labels", text::alerts_settings(), ().into_any(), parts::within("in", facts))
}

fn target_name(settings: &AlertSettings) -> String {
    settings.target.as_ref().map(ToString::to_string).unwrap_or_default()
}

pub(super) fn buttons(page: Dialogs, settings: AlertSettings) -> AnyView {
    if !page.session.may::<SetAlertSettings>() {
        return ().into_any();
    }
    let test = move || {
        let tests =
            controls::load_once(async { api::call(&(), &TestAlerts {}).await }, |it: Checks| {
                results(&it)
            });
        page.info(text::alerts_test(), tests)
    };
    let configure = move || form(page, &settings);
    vec![
        page.action("btn", text::alerts_test(), Arc::new(test)),
        page.action("btn main", text::alerts_configure(), Arc::new(configure)),
    ]
    .into_any()
}

fn results(tests: &Checks) -> AnyView {
    if tests.checks.is_empty() {
        return parts::nothing(text::alerts_nowhere());
    }
    let note = |Check { name, status, detail }: &Check| {
        let (mood, title) = match status {
            CheckStatus::Passed => (Mood::Good, text::targets_delivered()),
            _ => (Mood::Bad, text::alerts_unsent()),
        };
        parts::note(
            mood,
            title,
            parts::data("", format!("{name}: {detail}").into_any()),
            ().into_any(),
        )
    };
    tests.checks.iter().map(note).collect::<Vec<_>>().into_any()
}

fn form(page: Dialogs, settings: &AlertSettings) -> AnyView {
    let (sending, old_target) = (Sending::new(), target_name(settings));
    let (target, mail) = (Field::with(&old_target), Field::with(&settings.mail.join(", ")));
    let [delay, storage, lag] =
        [settings.delay_seconds, settings.storage_percent.into(), settings.lag_seconds]
            .map(|value| Field::with(&value.to_string()));
    let target_input = Input::optional("alert-target", text::alerts_target_label());
    let mail_input = Input::optional("alert-mail", text::alerts_mail());
    let inside = vec![
        parts::alert(sending.failed),
        parts::field(target, target_input.help(text::alerts_target_help())),
        parts::field(mail, mail_input.help(text::alerts_mail_help())),
        parts::field(delay, Input::new("alert-delay", text::alerts_delay())),
        parts::field(storage, Input::new("alert-storage", text::alerts_storage())),
        parts::field(lag, Input::new("alert-lag", text::alerts_lag())),
    ];
    let (old, shown_mail) = (settings.clone(), settings.mail.clone());
    let request = move || {
        let addresses = mail.trimmed();
        let addresses = addresses.split([',', ';', ' ']).filter(|it| !it.is_empty());
        let addresses: Vec<_> = addresses.map(str::to_owned).collect();
        let delay = delay.read(|typed| whole_number(typed, 0, DAY_SECONDS));
        let storage = storage.read(|typed| whole_number(typed, 1, 99));
        let lag = lag.read(|typed| whole_number(typed, 1, 30 * DAY_SECONDS));
        // An unchanged field would undo what another user has saved since the dialog opened.
        Some(SetAlertSettings {
            target: Some(target.trimmed()).filter(|name| *name != old_target),
            mail: Some(addresses).filter(|it| *it != old.mail),
            delay_seconds: Some(u64::from(delay?)).filter(|it| *it != old.delay_seconds),
            storage_percent: u8::try_from(storage?).ok().filter(|it| *it != old.storage_percent),
            lag_seconds: Some(u64::from(lag?)).filter(|it| *it != old.lag_seconds),
        })
    };
    let send = move || {
        let Some(request) = request() else { return };
        let fields = vec![
            ("target", target),
            ("mail", mail),
            ("delaySeconds", delay),
            ("storagePercent", storage),
            ("lagSeconds", lag),
        ];
        sending.send(save(request, shown_mail.clone()), fields, move |tests: Checks| {
            page.pulse.now();
            if tests.checks.is_empty() {
                return page.close();
            }
            page.form.set(Some(Arc::new(move || page.info(text::alerts_saved(), results(&tests)))));
        });
    };
    let sheet =
        Sheet { title: text::alerts_settings(), inside: inside.into_any(), does: text::save() };
    parts::sheet(sheet, sending.works, send, move || page.close())
}

/// The list of addresses is replaced as a whole, so it must still be the one that the form showed.
async fn save(request: SetAlertSettings, shown_mail: Vec<String>) -> Result<Checks, Failed> {
    let is_unchanged = |now: Alerts| request.mail.is_none() || now.settings.mail == shown_mail;
    let revision = api::revision_if((), ListAlerts {}, is_unchanged).await?;
    let saved = api::text_of(Question::of(&(), &request).depending_on(revision)).await?;
    api::read::<SetAlertSettings>(&saved)
}

pub(super) fn silence(page: Dialogs, alert: String) -> AnyView {
    let (mut prompt, choice) = (page.prompt(text::alerts_silence_one(&alert)), RwSignal::new(2));
    let labels =
        vec![text::hours(1), text::hours(8), text::one_day(), text::days(7), text::days(30)];
    prompt.add(parts::choose("silence-length", text::alerts_silence_for(), labels, choice));
    prompt.add(parts::within("sub", text::alerts_silence_why().into_any()));
    let request = move || {
        let until =
            browser::now().plus(Duration::from_hours(SILENCE_HOURS[choice.get_untracked()]));
        Question::of(&(), &SilenceAlert { alert: alert.clone(), until })
    };
    prompt.view(text::alerts_silence(), Box::new(request))
}
