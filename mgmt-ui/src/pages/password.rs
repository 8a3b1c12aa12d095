//! The own password.

use coffer_mgmt_api::{ChangePassword, Hidden};
use leptos::prelude::*;

use super::totp;
use crate::parts::{self, Dialog, Field, Input, Sending, Sheet};
use crate::session::Session;
use crate::{api, text};

/// How far somebody is.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Step {
    /// Types both passwords.
    Asks,
    /// The new one holds.
    Done,
}

/// What is open; nothing without a step.
pub(crate) fn shown(step: RwSignal<Option<Step>>) -> AnyView {
    let view =
        move || step.get().map(|now| if now == Step::Asks { form(step) } else { changed(step) });
    parts::anew(view)
}

fn form(step: RwSignal<Option<Step>>) -> AnyView {
    let (old, new, sending) = (Field::new(), Field::new(), Sending::new());
    let name = Session::get().me.with_untracked(|me| me.as_ref().map(|me| me.name.clone()));
    let code = totp::is_enabled().then(Field::new);
    let present = Input {
        fill: "current-password",
        first: true,
        ..Input::new("old-password", text::present_password())
    };
    let next = Input {
        help: text::password_rules(),
        fill: "new-password",
        ..Input::new("new-password", text::new_password())
    };
    let inside = view! {
        {parts::alert(sending.failed)}
        {parts::known_name(name.unwrap_or_default())}
        {parts::field(old, present)}
        {parts::field(new, next)}
        {code.map(|code| totp::code_field(code, false))}
    };
    let title = text::change_password();
    let sheet = Sheet { title, inside: inside.into_any(), does: text::save() };
    let send = move || {
        let hidden = |field: Field| Hidden::new(field.value.get_untracked());
        let change = ChangePassword { old: hidden(old), new: hidden(new), code: code.map(hidden) };
        let answer = async move { api::call(&(), &change).await };
        // What is wrong with a password is the same for all requests that have one.
        let fields = vec![("old", old), ("new", new), ("password", new)];
        sending.send(answer, fields, move |()| step.set(Some(Step::Done)));
    };
    parts::sheet(sheet, sending.works, send, move || step.set(None))
}

fn changed(step: RwSignal<Option<Step>>) -> AnyView {
    let inside = view! { <p>{text::others_signed_out()}</p> }.into_any();
    let dialog = Dialog { title: text::password_changed(), inside, does: None };
    parts::dialog(dialog, move |_| step.set(None))
}
