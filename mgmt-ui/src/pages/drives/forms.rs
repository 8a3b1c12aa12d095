//! Adding a drive, and draining one. Both say beforehand what will happen.

use coffer_mgmt_api::{AddDrive, Drain, DrainDrive};
use leptos::prelude::*;

use super::Page;
use crate::api::{self, Question};
use crate::parts::{self, Field, Input, Sending, Sheet};
use crate::{format, text};

#[derive(Clone)]
pub(super) enum Form {
    Add,
    /// The drive at this path, and what that would mean.
    Drain(String, Drain),
}

/// Asks what a drain would mean, and shows it.
pub(super) fn preview(path: String, page: Page) {
    let question = DrainDrive { path: path.clone(), preview: true };
    let answer = async move { api::call(&(), &question).await };
    page.sending
        .send(answer, Vec::new(), move |drain| page.form.set(Some(Form::Drain(path, drain))));
}

pub(super) fn sheet(form: Form, page: Page) -> AnyView {
    let (page, field) = (Page { sending: Sending::new(), ..page }, Field::new());
    let mut inside = vec![parts::alert(page.sending.failed)];
    let (title, does) = match &form {
        Form::Add => {
            let input = Input {
                help: text::add_drive_why(),
                first: true,
                ..Input::new("path", text::path())
            };
            inside.push(parts::field(field, input));
            (text::add_drive(), text::add_drive())
        }
        Form::Drain(path, Drain { bytes, parity_before, parity_after, gains }) => {
            let mood =
                if parity_after < parity_before { parts::Mood::Warning } else { parts::Mood::Good };
            let why = text::drain_why(format::bytes(*bytes)).into_any();
            inside.push(parts::note(
                mood,
                text::parity_then(parity_before, parity_after),
                why,
                ().into_any(),
            ));
            let rows = gains.iter().map(|gain| {
                parts::row(vec![
                    parts::datum("wrap", gain.path.clone()),
                    parts::datum("r", format::bytes(gain.bytes)),
                ])
            });
            inside.push(parts::table(
                vec![("", text::path()), ("r", text::gets_about())],
                rows.collect(),
            ));
            (text::drain_drive(path), text::drain())
        }
    };
    let submit = move || {
        page.send(match &form {
            Form::Add => Question::of(&(), &AddDrive { path: field.trimmed() }),
            Form::Drain(path, _) => {
                Question::of(&(), &DrainDrive { path: path.clone(), preview: false })
            }
        });
    };
    let sheet = Sheet { title, inside: inside.into_any(), does };
    parts::sheet(sheet, page.sending.works, submit, move || page.form.set(None))
}
