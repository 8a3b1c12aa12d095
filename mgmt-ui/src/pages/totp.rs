//! The dialogs that turn the user's own two-factor authentication on and off.

use coffer_mgmt_api::{ConfirmTotp, DisableTotp, EnrollTotp, Hidden, Me, TotpEnrollment};
use leptos::prelude::*;

use super::shares::qr_code;
use crate::api::{self, Question};
use crate::parts::{self, Field, Input, Sending, Sheet};
use crate::session::{SIGNED_IN, Session};
use crate::{browser, text};

/// The field for a one-time code.
pub(super) fn code_field(code: Field, first: bool) -> AnyView {
    // The sign-in form keeps this field when the name changes to a user who needs no code.
    let input = Input::optional("code", text::totp_code());
    parts::field(code, Input { fill: "one-time-code", first, ..input })
}

/// Whether the user who is signed in has a second factor.
pub(super) fn is_enabled() -> bool {
    Session::get().me.with_untracked(|me| me.as_ref().is_some_and(|me| me.has_totp))
}

#[derive(Clone, Copy)]
struct Form {
    session: Session,
    is_open: RwSignal<bool>,
    password: Field,
    code: Field,
    sending: Sending,
}

pub(super) fn dialog(is_open: RwSignal<bool>) -> AnyView {
    let form = Form {
        session: Session::get(),
        is_open,
        password: Field::new(),
        code: Field::new(),
        sending: Sending::new(),
    };
    if is_enabled() {
        return form.disable();
    }
    let enrollment = RwSignal::new(None);
    parts::anew(move || match enrollment.get() {
        None => form.enroll(enrollment),
        Some(enrollment) => form.confirm(&enrollment),
    })
}

impl Form {
    fn enroll(self, enrollment: RwSignal<Option<TotpEnrollment>>) -> AnyView {
        self.sheet(
            text::totp_is_off(),
            vec![self.password_field()],
            text::totp_set_up(),
            move || {
                let request = EnrollTotp { password: typed(self.password) };
                let response = async move { api::call(&(), &request).await };
                self.sending.send(response, self.fields(), move |new| enrollment.set(Some(new)));
            },
        )
    }

    fn confirm(self, enrollment: &TotpEnrollment) -> AnyView {
        let inside = vec![
            qr_code(enrollment.uri.expose(), text::totp_qr_code()).into_any(),
            parts::copy_field(text::totp_key(), enrollment.secret.expose().to_owned()),
            code_field(self.code, true),
        ];
        self.sheet(text::totp_scan(), inside, text::totp_turn_on(), move || {
            self.switch(Question::of(&(), &ConfirmTotp { code: typed(self.code) }), true);
        })
    }

    fn disable(self) -> AnyView {
        let inside = vec![self.password_field(), code_field(self.code, false)];
        self.sheet(text::totp_is_on(), inside, text::totp_turn_off(), move || {
            let request = DisableTotp { password: typed(self.password), code: typed(self.code) };
            self.switch(Question::of(&(), &request), false);
        })
    }

    fn switch(self, request: Question, has_totp: bool) {
        self.sending.send(api::text_of(request), self.fields(), move |_| {
            self.is_open.set(false);
            browser::tell_other_tabs(SIGNED_IN);
            if let Some(me) = self.session.me.get_untracked() {
                self.session.enter(Me { has_totp, ..me });
            }
        });
    }

    fn sheet(
        self,
        about: String,
        mut inside: Vec<AnyView>,
        does: String,
        send: impl Fn() + 'static,
    ) -> AnyView {
        inside.insert(0, parts::within("", about.into_any()));
        inside.insert(0, parts::alert(self.sending.failed));
        let sheet = Sheet { title: text::totp(), inside: inside.into_any(), does };
        parts::sheet(sheet, self.sending.works, send, move || self.is_open.set(false))
    }

    fn password_field(self) -> AnyView {
        let input = Input::new("old-password", text::present_password());
        let input = Input { fill: "current-password", first: true, ..input };
        let name = self.session.me.get_untracked().map(|me| me.name).unwrap_or_default();
        (parts::known_name(name), parts::field(self.password, input)).into_any()
    }

    fn fields(self) -> Vec<(&'static str, Field)> {
        vec![("password", self.password), ("code", self.code)]
    }
}

fn typed(field: Field) -> Hidden {
    Hidden::new(field.value.get_untracked())
}
