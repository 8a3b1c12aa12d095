//! What the buttons act on, on a page whose state the server keeps.

use leptos::prelude::*;

use super::{Field, Sending, act, button};
use crate::api::{self, Question};
use crate::live::Pulse;
use crate::session::Session;

/// A page with the forms `F`.
pub(crate) struct Page<F: 'static> {
    /// The one that is open.
    pub(crate) form: RwSignal<Option<F>>,
    pub(crate) sending: Sending,
    pub(crate) pulse: Pulse,
    pub(crate) session: Session,
}

impl<F> Clone for Page<F> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<F> Copy for Page<F> {}

impl<F: Clone + Send + Sync> Page<F> {
    pub(crate) fn new() -> Self {
        let (form, sending) = (RwSignal::new(None), Sending::new());
        Self { form, sending, pulse: expect_context(), session: Session::get() }
    }

    /// The answer is not needed: what has come of it shows in the state.
    pub(crate) fn send(self, question: Question) {
        self.send_form(question, Vec::new());
    }

    /// The same for a form. An error about one of `fields` is shown there.
    pub(crate) fn send_form(self, question: Question, fields: Vec<(&'static str, Field)>) {
        self.sending.send(api::text_of(question), fields, move |_| {
            self.form.set(None);
            self.pulse.now();
        });
    }

    /// A button that sends.
    pub(crate) fn sender(self, label: String, spoken: String, question: Question) -> AnyView {
        act(label, spoken, false, move || self.send(question.clone()))
    }

    /// A main action of the page, which opens a form.
    pub(crate) fn action(self, class: &'static str, label: String, form: F) -> AnyView {
        button(class, label, move || self.form.set(Some(form.clone())))
    }

    /// A main action of the page, which sends a request.
    pub(crate) fn send_action(self, label: String, request: Question) -> AnyView {
        button("btn", label, move || self.send(request.clone()))
    }

    /// A button that opens a form.
    pub(crate) fn opener(self, label: String, spoken: String, form: F) -> AnyView {
        act(label, spoken, false, move || self.form.set(Some(form.clone())))
    }
}
