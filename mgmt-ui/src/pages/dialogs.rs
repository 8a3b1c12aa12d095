//! The buttons of a page that open dialogs, and the dialog that is open.

use std::sync::Arc;

use futures::future::LocalBoxFuture;
use leptos::prelude::*;

use super::controls;
use crate::api::{self, Failed, Question};
use crate::browser;
use crate::parts::{self, Dialog, Field, Input, Page, Sending, Sheet};

/// It holds a function that draws the open dialog. That is not an enum per page, so that all pages
/// share one copy of this code.
pub(crate) type Dialogs = Page<Arc<dyn Fn() -> AnyView + Send + Sync>>;

impl Dialogs {
    /// The place of the open dialog.
    pub(crate) fn outlet(self) -> AnyView {
        parts::anew(move || self.form.get().map(|draw| untrack(|| draw())))
    }

    /// A button that sends a request, after a confirmation that explains the `effect`. `title` is
    /// also the button's accessible name.
    pub(crate) fn confirm_button(
        self,
        label: String,
        title: String,
        effect: String,
        request: Question,
    ) -> AnyView {
        let (button, name) = (label.clone(), title.clone());
        let draw = move || {
            let close = move || self.close();
            controls::confirm_request(
                title.clone(),
                effect.clone(),
                label.clone(),
                request.clone(),
                close,
            )
        };
        self.opener(button, name, Arc::new(draw))
    }

    /// A dialog without a form.
    pub(crate) fn info(self, title: String, inside: AnyView) -> AnyView {
        parts::dialog(Dialog { title, inside, does: None }, move |_| self.close())
    }

    /// Starts a dialog whose form sends one request.
    pub(crate) fn prompt(self, title: String) -> Prompt {
        // Its errors are shown in the dialog, not behind it.
        let page = Self { sending: Sending::new(), ..self };
        Prompt {
            page,
            title,
            controls: vec![parts::alert(page.sending.failed)],
            is_done: None,
            result: None,
            revision: None,
        }
    }

    pub(crate) fn close(self) {
        self.form.set(None);
        browser::recover_focus();
    }
}

/// A dialog with a form, while its controls are being added.
pub(crate) struct Prompt {
    page: Dialogs,
    title: String,
    controls: Vec<AnyView>,
    /// Set when the request succeeds, for a page on which the effect does not show.
    pub(crate) is_done: Option<RwSignal<bool>>,
    /// Gets the text of the response after the form has closed, and may open a dialog about it.
    pub(crate) result: Option<fn(Dialogs, &str)>,
    /// Makes the request conditional; see [`api::revision_if`].
    pub(crate) revision: Option<ReadRevision>,
}

type ReadRevision = Box<dyn Fn() -> LocalBoxFuture<'static, Result<Option<String>, Failed>>>;

impl Prompt {
    pub(crate) fn add(&mut self, control: AnyView) {
        self.controls.push(control);
    }

    pub(crate) fn field(&mut self, input: Input, value: &str) -> Field {
        let field = Field::with(value);
        self.add(parts::field(field, input));
        field
    }

    /// Disables the submit button until the returned signal is cleared.
    pub(crate) fn block(&self) -> RwSignal<bool> {
        self.page.sending.works.set(true);
        self.page.sending.works
    }

    pub(crate) fn view(self, action: String, request: Box<dyn Fn() -> Question>) -> AnyView {
        self.validated(action, Box::new(move || Some(request())))
    }

    /// Like [`Self::view`]. `request` returns `None` if a field is invalid.
    pub(crate) fn validated(
        self,
        action: String,
        request: Box<dyn Fn() -> Option<Question>>,
    ) -> AnyView {
        let Self { page, title, controls, is_done, result, revision } = self;
        let sheet = Sheet { title, inside: controls.into_any(), does: action };
        let submit = move || {
            if let Some(request) = request() {
                let read = revision.as_ref().map(|read| read());
                let sent = async move {
                    let revision = match read {
                        Some(read) => read.await?,
                        None => None,
                    };
                    api::text_of(request.depending_on(revision)).await
                };
                page.sending.send(sent, Vec::new(), move |response| {
                    if let Some(is_done) = is_done {
                        is_done.try_set(true);
                    }
                    page.close();
                    page.pulse.now();
                    if let Some(result) = result {
                        result(page, &response);
                    }
                });
            }
        };
        parts::sheet(sheet, page.sending.works, submit, move || page.close())
    }
}
