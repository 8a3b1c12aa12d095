//! The requests, buttons and dialogs of a view that belongs to one repository.

use std::sync::Arc;

use coffer_mgmt_api::Endpoint;
use coffer_types::RepositoryName;
use leptos::prelude::*;

use crate::api::Question;
use crate::live::{self, Live};
use crate::pages::controls;
use crate::parts::{self, Dialog, Field, Input, Page, Sending, Sheet};
use crate::{format, text};

/// Draws the open dialog. It is not an enum per view, so that all views share one copy of this code.
type Modal = Arc<dyn Fn() -> AnyView + Send + Sync>;

/// What the parts of a view share.
#[derive(Clone, Copy)]
pub(super) struct Scope {
    repository: StoredValue<RepositoryName>,
    page: Page<Modal>,
}

impl Scope {
    pub(super) fn new(repository: RepositoryName) -> Self {
        Self { repository: StoredValue::new(repository), page: Page::new() }
    }

    pub(super) fn repository(self) -> RepositoryName {
        self.repository.get_value()
    }

    pub(super) fn may<E: Endpoint>(self) -> bool {
        self.page.session.may::<E>()
    }

    pub(super) fn request<E: Endpoint<At = RepositoryName>>(self, request: &E) -> Question {
        Question::of(&self.repository(), request)
    }

    /// The response to a request, kept up to date.
    pub(super) fn follow<E>(self, request: E) -> Live<E::Answer>
    where
        E: Endpoint<At = RepositoryName> + Clone + Sync,
        E::Answer: Sync,
    {
        let repository = self.repository();
        live::follow(move || (repository.clone(), request.clone()))
    }

    /// The content, with the error of the last button above it, and the open dialog.
    pub(super) fn view(self, mut content: Vec<AnyView>) -> AnyView {
        content.insert(0, parts::alert(self.page.sending.failed));
        content.push(parts::anew(move || self.page.form.get().map(|draw| untrack(|| draw()))));
        content.into_any()
    }

    /// A button that sends a request. `subject` tells it from its siblings, and may be empty.
    pub(super) fn send_button(self, label: String, subject: &str, request: Question) -> AnyView {
        let name = accessible_name(&label, subject);
        self.page.sender(label, name, request)
    }

    /// The same after a confirmation that explains the `effect`.
    pub(super) fn confirm_button(
        self,
        label: String,
        subject: &str,
        effect: String,
        request: Question,
    ) -> AnyView {
        let (title, action) = (accessible_name(&label, subject), label.clone());
        self.dialog_button(label, subject, move || {
            let close = move || self.close();
            controls::confirm_request(
                title.clone(),
                effect.clone(),
                action.clone(),
                request.clone(),
                close,
            )
        })
    }

    /// A button that opens a [`Prompt`] or an [`info`](Self::info) dialog.
    pub(super) fn dialog_button(
        self,
        label: String,
        subject: &str,
        draw: impl Fn() -> AnyView + Send + Sync + 'static,
    ) -> AnyView {
        let name = accessible_name(&label, subject);
        self.page.opener(label, name, Arc::new(draw))
    }

    /// A dialog without a form.
    pub(super) fn info(self, title: String, inside: AnyView) -> AnyView {
        parts::dialog(Dialog { title, inside, does: None }, move |_| self.close())
    }

    /// Starts a dialog whose form sends one request.
    pub(super) fn prompt(self, title: String) -> Prompt {
        // Its errors are shown in the dialog, not behind it.
        let page = Page { sending: Sending::new(), ..self.page };
        Prompt { page, title, controls: vec![parts::alert(page.sending.failed)] }
    }

    fn close(self) {
        self.page.form.set(None);
    }
}

fn accessible_name(label: &str, subject: &str) -> String {
    if subject.is_empty() { label.to_owned() } else { text::does_to(label, format::name(subject)) }
}

/// A dialog with a form, while its controls are being added.
pub(super) struct Prompt {
    page: Page<Modal>,
    title: String,
    controls: Vec<AnyView>,
}

impl Prompt {
    pub(super) fn add(&mut self, control: AnyView) {
        self.controls.push(control);
    }

    pub(super) fn field(&mut self, input: Input, value: &str) -> Field {
        let field = Field::with(value);
        self.add(parts::field(field, input));
        field
    }

    pub(super) fn view(self, action: String, request: Box<dyn Fn() -> Question>) -> AnyView {
        let Self { page, title, controls } = self;
        let sheet = Sheet { title, inside: controls.into_any(), does: action };
        parts::sheet(
            sheet,
            page.sending.works,
            move || page.send(request()),
            move || page.form.set(None),
        )
    }
}
