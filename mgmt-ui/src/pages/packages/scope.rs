//! The requests, buttons and dialogs of a view that belongs to one repository.

use std::sync::Arc;

use coffer_mgmt_api::Endpoint;
use coffer_types::RepositoryName;
use leptos::prelude::*;

use crate::api::Question;
use crate::live::{self, Live};
use crate::pages::dialogs::{Dialogs, Prompt};
use crate::{format, parts, text};

/// What the parts of a view share.
#[derive(Clone, Copy)]
pub(super) struct Scope {
    repository: StoredValue<RepositoryName>,
    pub(super) page: Dialogs,
}

impl Scope {
    pub(super) fn new(repository: RepositoryName) -> Self {
        Self { repository: StoredValue::new(repository), page: Dialogs::new() }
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
        content.push(self.page.outlet());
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
        let name = accessible_name(&label, subject);
        self.page.confirm_button(label, name, effect, request)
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
        self.page.info(title, inside)
    }

    /// Starts a dialog whose form sends one request.
    pub(super) fn prompt(self, title: String) -> Prompt {
        self.page.prompt(title)
    }
}

fn accessible_name(label: &str, subject: &str) -> String {
    if subject.is_empty() { label.to_owned() } else { text::does_to(label, format::name(subject)) }
}
