//! What needs a person, and what that person can do about it.

use coffer_mgmt_api::Need;
use leptos::prelude::*;

use super::Sources;
use crate::pages::{audit, backups, bucket, keys, settings, storage};
use crate::parts::{self, Dialog, Mood};
use crate::{format, text};

/// The card with all alerts.
pub(super) fn card(needs: Vec<Need>, load: storage::Load, sources: Sources) -> AnyView {
    let messages: Vec<_> = needs.iter().filter_map(storage::message_of).cloned().collect();
    let link = parts::link_button("btn", text::show_drives(), storage::PATH.to_owned());
    let mut combined = sources.nodes.with(|nodes| storage::alert(nodes.as_ref(), &messages, link));
    let notes =
        needs.into_iter().filter_map(|need| note(need, sources.help).or_else(|| combined.take()));
    let destinations = sources.deliveries.get().map(|it| it.destinations).unwrap_or_default();
    let notes = notes.chain(destinations.iter().filter_map(bucket::delivery_alert));
    let notes: Vec<_> = notes.chain(load.slowed_writes()).collect();
    let badge = match notes.len() {
        0 => parts::badge(Mood::Good, text::nothing_needs_you()),
        1 => parts::badge(Mood::Warning, text::one_thing_needs_you()),
        more => parts::badge(Mood::Warning, text::things_need_you(more)),
    };
    view! {
        <section class="card c12" aria-label=text::what_needs_you()>
            <header><h2 class="sr">{text::what_needs_you()}</h2>{badge}</header>
            {notes}
            {load.verification()}
        </section>
    }
    .into_any()
}

/// `None` for nodes and drives, which share one alert.
fn note(need: Need, help: RwSignal<Option<Need>>) -> Option<AnyView> {
    let mood = match need {
        Need::WritesRefused { .. } | Need::Damaged { .. } => Mood::Bad,
        _ => Mood::Warning,
    };
    let (what, why, way_out) = match &need {
        Need::WritesRefused { why } => {
            (text::writes_refused(), parts::words(why), text::what_to_do())
        }
        Need::Drives { .. } | Need::Nodes { .. } => return None,
        Need::Damaged { count, .. } => {
            (text::damaged(format::count(*count)), shown(text::damaged_why()), text::what_to_do())
        }
        Need::DriveFull { percent } => {
            (text::drive_full(percent), shown(text::drive_full_why()), text::free_space())
        }
        Need::NotEncrypted => {
            (text::not_encrypted(), shown(text::not_encrypted_why()), text::set_up_tls())
        }
        Need::Certificate { why } => {
            (text::certificate_alert(), parts::words(why), text::what_to_do())
        }
        Need::AuditFile { why } => (text::audit_file_behind(), parts::words(why), text::audit()),
        Need::Policies { count, .. } => {
            let what = text::policy_alert(format::count(*count));
            (what, shown(text::policy_alert_why()), text::what_to_do())
        }
        Need::Clock { why } => (text::clock_alert(), parts::words(why), text::what_to_do()),
        Need::OneCopy => (text::one_copy(), shown(text::one_copy_why()), text::back_up()),
        Need::Provider { why } => (text::identity_provider(), parts::words(why), text::settings()),
        Need::Backup { why } => {
            // The button takes the place of the command.
            let cause = why.split_once(": run `coffer backup create").map_or(&**why, |it| it.0);
            (text::backup_needs_you(), parts::words(cause), text::back_up())
        }
        Need::KeysUnused { keys } => {
            (text::keys_unused(keys.len()), shown(text::keys_unused_why()), text::show_keys())
        }
    };
    let page = match need {
        Need::KeysUnused { .. } => Some(keys::PATH),
        Need::Provider { .. } => Some(settings::PATH),
        Need::AuditFile { .. } => Some(audit::PATH),
        Need::OneCopy | Need::Backup { .. } => Some(backups::PATH),
        _ => None,
    };
    let way_out = if let Some(page) = page {
        view! { <a class="btn" href=page>{way_out}</a> }.into_any()
    } else {
        let explain = move || help.set(Some(need.clone()));
        parts::button("btn", way_out, explain)
    };
    Some(parts::note(mood, what, why, way_out))
}

/// The dialog with the way out.
pub(super) fn explain(need: Need, help: RwSignal<Option<Need>>) -> AnyView {
    let (title, inside) = match need {
        Need::WritesRefused { why } => {
            (text::what_to_do(), (paragraph(parts::words(&why)), check()).into_any())
        }
        Need::Damaged { found, .. } => (text::what_to_do(), (list(found), check()).into_any()),
        Need::Policies { found, .. } => (
            text::what_to_do(),
            (list(found), paragraph(shown(text::policy_alert_help()))).into_any(),
        ),
        Need::DriveFull { .. } => (text::free_space(), free_space()),
        Need::NotEncrypted => (text::set_up_tls(), tls()),
        Need::Certificate { .. } => {
            (text::what_to_do(), paragraph(shown(text::certificate_help())))
        }
        Need::Clock { .. } => (text::what_to_do(), paragraph(shown(text::clock_help()))),
        // Its way out is a page.
        Need::KeysUnused { .. }
        | Need::Drives { .. }
        | Need::Nodes { .. }
        | Need::AuditFile { .. }
        | Need::OneCopy
        | Need::Provider { .. }
        | Need::Backup { .. } => {
            return ().into_any();
        }
    };
    parts::dialog(Dialog { title, inside, does: None }, move |_| help.set(None))
}

fn check() -> AnyView {
    let lines = parts::lines(text::check_drive(), "coffer store check DRIVE\n".to_owned());
    vec![crate::pages::unreadable::link(), paragraph(shown(text::check_why())), lines].into_any()
}

fn free_space() -> AnyView {
    let line = "coffer bucket empty BUCKET --prefix PREFIX\n".to_owned();
    (parts::lines(text::empty_bucket(), line), paragraph(shown(text::empty_why()))).into_any()
}

fn tls() -> AnyView {
    let lines =
        "[tls]\ncert = \"/etc/coffer/cert.pem\"\nkey = \"/etc/coffer/key.pem\"\n".to_owned();
    let proxy = "trusted_proxies = [\"127.0.0.1\"]\n".to_owned();
    (
        parts::lines(text::tls_certificate(), lines),
        paragraph(shown(text::tls_or_proxy())),
        parts::lines(text::tls_proxy(), proxy),
    )
        .into_any()
}

fn list(entries: Vec<String>) -> AnyView {
    let entries = entries.into_iter().map(|entry| view! { <li>{entry}</li> }).collect::<Vec<_>>();
    view! { <ul tabindex="0" data-server="">{entries}</ul> }.into_any()
}

fn paragraph(inside: AnyView) -> AnyView {
    view! { <p>{inside}</p> }.into_any()
}

fn shown(text: String) -> AnyView {
    text.into_any()
}
