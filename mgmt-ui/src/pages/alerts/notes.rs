//! One alert as a note: what is wrong, since when, and the way to fix it.

use coffer_mgmt_api::{Alert, AlertKind as Kind, GetBucketReplication, GetNotifications, Severity};
use coffer_types::BucketName;
use leptos::prelude::*;

use crate::pages::bucket::{Place, Tab};
use crate::pages::{
    audit, backups, keys, packages, sections, settings, site, storage, targets, tiers,
};
use crate::parts::{self, Dialog, Mood};
use crate::session::Session;
use crate::{browser, format, text};

/// The alert whose dialog is open.
pub(crate) type Help = RwSignal<Option<Alert>>;

pub(crate) fn mood(alert: &Alert) -> Mood {
    match alert.severity {
        Severity::Critical => Mood::Bad,
        Severity::Warning | Severity::Info => Mood::Warning,
    }
}

/// `more` is a further button.
pub(crate) fn note(alert: &Alert, help: Help, more: AnyView) -> AnyView {
    let action = if let Some((label, page)) = page_of(alert) {
        parts::link_button("btn", label, page)
    } else {
        let label = match alert.known_kind() {
            Some(Kind::StorageFull) => text::free_space(),
            Some(Kind::NotEncrypted) => text::set_up_tls(),
            _ => text::what_to_do(),
        };
        let alert = alert.clone();
        parts::button("btn", label, move || help.set(Some(alert.clone())))
    };
    let silence = alert.silenced_until.map(|end| text::alerts_silenced_until(browser::local(end)));
    let mood = if silence.is_some() { Mood::Plain } else { mood(alert) };
    let why = (cause(alert), since(alert), silence.map(|text| (" ", text))).into_any();
    parts::note(mood, title(alert), why, parts::within("row", vec![more, action].into_any()))
}

/// A sentence that follows another.
pub(crate) fn since(alert: &Alert) -> AnyView {
    alert.since.map(|time| (" ", text::alerts_since(browser::local(time)))).into_any()
}

/// A sentence of the server that another can follow: it has a full stop even after a command.
pub(crate) fn stated(text: &str) -> AnyView {
    parts::words(&if text.ends_with('`') { format!("{text}.") } else { text.to_owned() })
}

fn title(alert: &Alert) -> String {
    let value = alert.value.unwrap_or_default();
    let Some(kind) = alert.known_kind() else { return text::alerts_other() };
    match kind {
        Kind::WritesRefused => text::writes_refused(),
        Kind::Damaged => text::damaged(format::count(value)),
        Kind::NoLeader => text::no_leader(),
        Kind::Nodes | Kind::Drives | Kind::SharedDevices => text::storage_alert(),
        Kind::StorageFull => text::drive_full(value),
        Kind::KeyService => text::key_service_alert(),
        Kind::Tier => text::tiers_alert(),
        Kind::Job => text::alerts_job(),
        Kind::Site => text::site_alert(),
        Kind::Replication => text::alerts_replication(),
        Kind::Notification => text::alerts_notification(),
        Kind::Target => text::alerts_target(),
        Kind::Repository => text::alerts_repository(),
        Kind::Report => text::alerts_report(),
        Kind::Provider => text::identity_provider(),
        Kind::Certificate => text::certificate_alert(),
        Kind::Policies => text::policy_alert(format::count(value)),
        Kind::Provisioning => text::alerts_provisioning(),
        Kind::AuditFile => text::audit_file_behind(),
        Kind::Clock => text::clock_alert(),
        Kind::AlertDelivery => text::alerts_unsent(),
        Kind::Backup | Kind::BackupKey | Kind::BackupTiers | Kind::NoBackup => {
            text::backup_needs_you()
        }
        Kind::Paused => text::restore_paused(),
        Kind::WritesSlowed => text::writes_slowed(),
        Kind::NotEncrypted => text::not_encrypted(),
        Kind::OneCopy => text::one_copy(),
        Kind::KeysUnused => text::keys_unused(value),
    }
}

/// The server's sentence, unless the title has said that already.
fn cause(alert: &Alert) -> AnyView {
    let own = match alert.known_kind().filter(|_| alert.node.is_none()) {
        Some(Kind::Damaged) => text::damaged_why(),
        Some(Kind::StorageFull) => text::drive_full_why(),
        Some(Kind::NotEncrypted) => text::not_encrypted_why(),
        Some(Kind::Policies) => text::policy_alert_why(),
        Some(Kind::OneCopy) => {
            return (stated(&alert.message), " ", text::one_copy_why()).into_any();
        }
        Some(Kind::KeysUnused) => text::keys_unused_why(),
        Some(Kind::WritesSlowed) => text::writes_slowed_why(),
        // These have a button, or say what to do by themselves.
        Some(Kind::NoBackup | Kind::Paused | Kind::WritesRefused) => return stated(&alert.message),
        _ => {
            let more = parts::folded_messages(&alert.details).filter(|_| page_of(alert).is_some());
            return (stated(&alert.sentence()), more).into_any();
        }
    };
    own.into_any()
}

/// The label and address of the page on which an alert is fixed, if the user may open one.
fn page_of(alert: &Alert) -> Option<(String, String)> {
    let session = Session::get();
    let (label, page) = match alert.known_kind()? {
        Kind::NoLeader | Kind::Nodes | Kind::Drives | Kind::SharedDevices => {
            (text::show_drives(), storage::PATH)
        }
        Kind::KeysUnused => (text::show_keys(), keys::PATH),
        Kind::Provider => (text::settings(), settings::PATH),
        Kind::AuditFile => (text::audit(), audit::PATH),
        Kind::Backup | Kind::BackupKey | Kind::BackupTiers | Kind::NoBackup | Kind::OneCopy => {
            (text::back_up(), backups::PATH)
        }
        Kind::Paused => (text::backups(), backups::PATH),
        Kind::Site => (text::site(), site::PATH),
        Kind::Target => (text::targets(), targets::PATH),
        Kind::Tier => (text::tiers(), tiers::PATH),
        Kind::Repository => (text::packages(), packages::PATH),
        kind @ (Kind::Replication | Kind::Notification) => {
            // The subject of a deleted bucket does not parse: another may have its name by now.
            let bucket = BucketName::parse(alert.subject.as_ref()?.split('/').next()?).ok()?;
            let (tab, may_open) = match kind {
                Kind::Replication => (Tab::Replication, session.may::<GetBucketReplication>()),
                _ => (Tab::Events, session.may::<GetNotifications>()),
            };
            return may_open.then(|| (text::alerts_open(), Place::root(bucket).on_tab(tab).link()));
        }
        _ => return None,
    };
    let may_open = sections::all().any(|section| section.path == page && section.is_for(session));
    may_open.then(|| (label, page.to_owned()))
}

/// The dialog that says how to fix an alert.
pub(crate) fn explain(alert: &Alert, help: Help) -> AnyView {
    let details = (!alert.details.is_empty()).then(|| list(alert.details.clone()));
    let sentence = || paragraph(parts::words(&alert.sentence()));
    let (title, inside) = match alert.known_kind() {
        Some(Kind::StorageFull) => (text::free_space(), free_space()),
        Some(Kind::NotEncrypted) => (text::set_up_tls(), tls()),
        Some(Kind::WritesRefused) => (text::what_to_do(), (sentence(), check()).into_any()),
        Some(Kind::Damaged) => (text::what_to_do(), check()),
        Some(Kind::Policies) => (text::what_to_do(), paragraph(shown(text::policy_alert_help()))),
        Some(Kind::Certificate) => (text::what_to_do(), paragraph(shown(text::certificate_help()))),
        Some(Kind::Clock) => (text::what_to_do(), paragraph(shown(text::clock_help()))),
        _ => (text::what_to_do(), sentence()),
    };
    let inside = (details, inside).into_any();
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
