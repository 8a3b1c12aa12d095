//! Adding a drive, draining one, and the pace of that. Each says beforehand what will happen.

use coffer_mgmt_api::{AddDrive, Drain, DrainDrive, Gain, SetPace};
use leptos::prelude::*;

use super::Page;
use crate::api::{self, Question};
use crate::parts::{self, Field, Input, Sending, Sheet};
use crate::{format, text};

#[derive(Clone)]
pub(super) enum Form {
    /// To this node, in a cluster.
    Add(Option<String>),
    /// The request that starts it, and what that would mean.
    Drain(DrainDrive, Drain),
    /// The pace as it is now.
    Pace(u8),
}

/// The paces to choose from.
const PACES: [u8; 5] = [0, 10, 33, 66, 100];

/// Asks what a drain would mean, and shows it.
pub(super) fn preview(request: DrainDrive, page: Page) {
    let question = DrainDrive { preview: true, ..request.clone() };
    let answer = async move { api::call(&(), &question).await };
    page.sending
        .send(answer, Vec::new(), move |drain| page.form.set(Some(Form::Drain(request, drain))));
}

pub(super) fn sheet(form: Form, page: Page) -> AnyView {
    let (page, field) = (Page { sending: Sending::new(), ..page }, Field::new());
    let mut inside = vec![parts::alert(page.sending.failed)];
    let chosen = RwSignal::new(0);
    let (title, does) = match &form {
        Form::Pace(now) => {
            chosen.set(PACES.iter().position(|it| it >= now).unwrap_or_default());
            let name = |it: &u8| if *it == 0 { text::paused() } else { format!("{it}%") };
            let options = PACES.iter().map(name).collect();
            inside.push(parts::choose("pace", text::share_of_time(), options, chosen));
            inside.push(parts::words(&text::pace_why()));
            (text::set_pace(), text::set_pace())
        }
        Form::Add(_) => {
            let input = Input {
                help: text::add_drive_why(),
                first: true,
                ..Input::new("path", text::drive_path())
            };
            inside.push(parts::field(field, input));
            (text::add_drive(), text::add_drive())
        }
        Form::Drain(request, drain) => {
            let why = text::drain_why(format::bytes(drain.bytes));
            let targets = if request.node.is_some() { text::nodes() } else { text::drive_path() };
            inside.push(drain_effect(drain, why, targets));
            (text::drain_drive(&request.path), text::drain())
        }
    };
    let submit = move || {
        page.send(match &form {
            Form::Add(node) => {
                Question::of(&(), &AddDrive { path: field.trimmed(), node: node.clone() })
            }
            Form::Pace(_) => {
                let percent = PACES.get(chosen.get_untracked()).copied().unwrap_or_default();
                Question::of(&(), &SetPace { percent })
            }
            Form::Drain(request, _) => Question::of(&(), request),
        });
    };
    let sheet = Sheet { title, inside: inside.into_any(), does };
    parts::sheet(sheet, page.sending.works, submit, move || page.form.set(None))
}

/// The parity afterwards, and where the data goes. `targets` is the heading of that column.
pub(crate) fn drain_effect(drain: &Drain, why: String, targets: String) -> AnyView {
    let Drain { parity_before, parity_after, gains, .. } = drain;
    let mood = if parity_after < parity_before { parts::Mood::Warning } else { parts::Mood::Good };
    let parity = text::parity_then(parity_before, parity_after);
    vec![parts::note(mood, parity, why.into_any(), ().into_any()), increases(gains, targets)]
        .into_any()
}

/// How much more each remaining drive will hold. That can be nothing, if the parity drops.
fn increases(gains: &[Gain], targets: String) -> AnyView {
    if gains.iter().all(|gain| gain.bytes == 0) {
        return parts::within("sub", text::drain_needs_no_space().into_any());
    }
    let rows = gains.iter().map(|gain| {
        parts::row(vec![
            parts::datum("wrap", gain.path.clone()),
            parts::datum("r", format::bytes(gain.bytes)),
        ])
    });
    parts::table(vec![("", targets), ("r", text::gets_about())], rows.collect())
}
