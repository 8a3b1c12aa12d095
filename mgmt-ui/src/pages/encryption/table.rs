//! The table of encryption keys, with the buttons that each state allows.

use coffer_mgmt_api::{
    CancelKmsKeyDeletion, DeleteKmsKey, DisableKmsKey, EnableKmsKey, Endpoint, KmsKey, KmsKeyName,
    KmsKeyState, RotateKmsKey, ScheduleKmsKeyDeletion,
};
use leptos::prelude::*;

use super::dialogs::{Form, Step};
use super::{Page, default_of, is_usable, state_label};
use crate::api::Question;
use crate::parts::{self, Mood};
use crate::{browser, format, text};

pub(super) fn view(keys: Vec<KmsKey>, page: Page) -> AnyView {
    if keys.is_empty() {
        return parts::nothing(text::kms_none());
    }
    let columns = vec![
        ("", text::name()),
        ("", text::state()),
        ("wide", text::kms_default_of()),
        ("wider", text::kms_rotated()),
        ("unseen", text::change()),
    ];
    parts::table(columns, keys.into_iter().map(|key| row(key, page)).collect())
}

fn row(key: KmsKey, page: Page) -> AnyView {
    let mood = match key.state {
        KmsKeyState::Enabled if is_usable(&key) => Mood::Good,
        KmsKeyState::Disabled => Mood::Warning,
        KmsKeyState::Enabled | KmsKeyState::PendingDeletion => Mood::Bad,
    };
    let below = |text: String| view! { <p class="sub">{text}</p> }.into_any();
    let purpose =
        key.managed.then(text::kms_managed).or_else(|| key.default.then(text::kms_default));
    let deletable = key.deletable_at.map(browser::local).map(text::kms_deletable_at).map(below);
    let external =
        key.external.as_ref().map(|it| below(text::kms_external(&it.service_key, it.version)));
    let name =
        (parts::data("name", key.name.clone().into_any()), purpose.map(below), external, deletable);
    let rotated = key.rotated_at.map_or_else(text::never, |it| format::ago(browser::now(), it));
    parts::row(vec![
        parts::cell("wrap", name.into_any()),
        parts::cell("", parts::badge(mood, state_label(&key))),
        parts::datum("wrap dim wide", default_of(&key)),
        parts::cell("dim wider", rotated.into_any()),
        parts::cell("acts iam-actions", buttons(key, page).into_any()),
    ])
}

fn buttons(key: KmsKey, page: Page) -> Vec<AnyView> {
    let Ok(name) = KmsKeyName::parse(&key.name) else { return Vec::new() };
    let opener = |label: String, step| {
        let spoken = text::is_now(&label, &name);
        page.opener(
            label,
            spoken,
            Form::Key { step, name: name.clone(), key: Box::new(key.clone()) },
        )
    };
    let sender =
        |label: String, request| page.sender(label.clone(), text::is_now(label, &name), request);
    let may = |needs| page.session.meets(needs);
    let is_pending = key.state == KmsKeyState::PendingDeletion;
    let is_enabled = key.state == KmsKeyState::Enabled;
    let buttons = [
        Some(opener(text::kms_used_by(), Step::Usage)),
        (is_enabled && may(RotateKmsKey::LINE.needs))
            .then(|| opener(text::rotate_key(), Step::Rotate)),
        (is_enabled && !key.managed && may(DisableKmsKey::LINE.needs))
            .then(|| opener(text::kms_disable(), Step::Disable)),
        (key.state == KmsKeyState::Disabled && may(EnableKmsKey::LINE.needs))
            .then(|| sender(text::kms_enable(), Question::of(&name, &EnableKmsKey {}))),
        (!is_pending && !key.managed && may(ScheduleKmsKeyDeletion::LINE.needs))
            .then(|| opener(text::kms_schedule(), Step::Schedule)),
        (is_pending && may(CancelKmsKeyDeletion::LINE.needs))
            .then(|| sender(text::kms_cancel(), Question::of(&name, &CancelKmsKeyDeletion {}))),
        (key.deletable && may(DeleteKmsKey::LINE.needs))
            .then(|| opener(text::delete(), Step::Delete)),
    ];
    buttons.into_iter().flatten().collect()
}
