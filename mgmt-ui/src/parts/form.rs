//! Forms: labelled fields that say what is wrong with them.

use std::fmt::Display;

use coffer_mgmt_api::Problem;
use leptos::html;
use leptos::prelude::*;
use web_sys::{File, HtmlInputElement};

use super::flags::with_labels;
use crate::api::Failed;
use crate::{browser, format};

/// What stands in a field, and what is wrong with it.
#[derive(Clone, Copy)]
pub(crate) struct Field {
    /// The text as typed.
    pub(crate) value: RwSignal<String>,
    /// What the server says about it.
    pub(crate) wrong: RwSignal<Option<String>>,
}

impl Field {
    /// An empty one.
    pub(crate) fn new() -> Self {
        Self::with("")
    }

    /// One that starts with a text.
    pub(crate) fn with(text: &str) -> Self {
        Self { value: RwSignal::new(text.to_owned()), wrong: RwSignal::new(None) }
    }

    /// The text without the spaces that come with pasting.
    pub(crate) fn trimmed(self) -> String {
        self.value.with_untracked(|value| value.trim().to_owned())
    }

    /// What is typed, if it is what belongs there. Otherwise the field says why not.
    pub(crate) fn read<T, E: Display>(self, parse: fn(&str) -> Result<T, E>) -> Option<T> {
        match parse(&self.trimmed()) {
            Ok(read) => {
                self.wrong.set(None);
                Some(read)
            }
            Err(error) => {
                self.wrong.set(Some(format::sentence(&error.to_string())));
                None
            }
        }
    }
}

/// Shows a problem with one of these fields there, and others above the form.
pub(crate) fn tell(failed: Failed, fields: &[(&str, Field)], above: RwSignal<Option<Failed>>) {
    if let Failed::Problem(problem) = &failed {
        let name = problem.field.as_deref();
        if let Some((_, field)) = fields.iter().find(|(field, _)| name == Some(*field)) {
            field.wrong.set(Some(at_field(problem)));
            return;
        }
    }
    above.set(Some(failed));
    browser::reveal_error();
}

/// The server's sentence for display at its field, where the field's path would only be noise.
pub(super) fn at_field(problem: &Problem) -> String {
    let path = format!("invalid field {}: ", problem.field.as_deref().unwrap_or_default());
    format::sentence(problem.detail.strip_prefix(&path).unwrap_or(&problem.detail))
}

/// How a field looks and behaves.
pub(crate) struct Input {
    /// Its id in the page.
    pub(crate) id: String,
    /// What belongs there.
    pub(crate) label: String,
    /// More about it, or nothing.
    pub(crate) help: String,
    /// What a password manager may put there, such as `username`. Those with `password` in their
    /// name are not shown while typing.
    pub(crate) fill: &'static str,
    /// Whether it has the focus when the page opens.
    pub(crate) first: bool,
    /// Whether it may stay empty.
    pub(crate) optional: bool,
    /// What can be chosen instead of typing it.
    pub(crate) among: Option<RwSignal<Vec<String>>>,
}

impl Input {
    /// One that has to be filled in, by hand.
    pub(crate) fn new(id: &str, label: String) -> Self {
        let (help, among) = Default::default();
        Self { id: id.to_owned(), label, help, fill: "off", first: false, optional: false, among }
    }

    /// One that may stay empty.
    pub(crate) fn optional(id: &str, label: String) -> Self {
        Self { optional: true, ..Self::new(id, label) }
    }

    /// Adds a line of help.
    pub(crate) fn help(self, help: String) -> Self {
        Self { help, ..self }
    }
}

/// A field with its label above, and below it help or what is wrong.
pub(crate) fn field(field: Field, input: Input) -> AnyView {
    let Input { id, label, help, fill, first, optional, among } = input;
    let element = NodeRef::<html::Input>::new();
    if first {
        element.on_load(|element| {
            let _ = element.focus();
        });
    }
    let kind = if fill.contains("password") { "password" } else { "text" };
    let about = format!("{id}-about");
    let is_wrong = move || field.wrong.with(Option::is_some);
    let required = !optional;
    let list = among.map(|_| format!("{id}-list"));
    let choices = among.map(|names| choices(format!("{id}-list"), names));
    view! {
        <div class="field">
            <label for=id.clone()>{label}</label>
            <input id=id.clone() name=id type=kind autocomplete=fill autocapitalize="off" list=list
                spellcheck="false" required=required node_ref=element aria-describedby=about.clone()
                aria-invalid=move || is_wrong().to_string() bind:value=field.value
                on:beforeinput=move |_| field.wrong.set(None) />
            {choices}
            <p id=about class=move || if is_wrong() { "wrong" } else { "" }
                data-server=move || is_wrong().then_some("")>
                {move || field.wrong.get().map_or_else(|| help.clone(), |it| with_labels(&it))}
            </p>
        </div>
    }
    .into_any()
}

/// A field for several lines of prose. It shows neither help nor errors.
pub(crate) fn text_area(field: Field, input: Input) -> AnyView {
    let Input { id, label, optional, .. } = input;
    let required = !optional;
    view! {
        <div class="field">
            <label for=id.clone()>{label}</label>
            <textarea class="prose" id=id rows="4" required=required bind:value=field.value></textarea>
        </div>
    }
    .into_any()
}

/// A field for choosing one file. `chosen` receives `None` if the choice is cleared.
pub(crate) fn file_field(input: Input, chosen: Box<dyn Fn(Option<File>)>) -> AnyView {
    let Input { id, label, help, optional, .. } = input;
    let changed = move |event| {
        chosen(event_target::<HtmlInputElement>(&event).files().and_then(|files| files.get(0)));
    };
    let (about, required) = (format!("{id}-about"), !optional);
    view! {
        <div class="field">
            <label for=id.clone()>{label}</label>
            <input id=id type="file" required=required aria-describedby=about.clone()
                on:change=changed />
            <p id=about>{help}</p>
        </div>
    }
    .into_any()
}

/// What a browser offers below a field.
fn choices(id: String, names: RwSignal<Vec<String>>) -> AnyView {
    let options = move || {
        let names = names.get().into_iter();
        names.map(|name| view! { <option value=name></option> }).collect::<Vec<_>>()
    };
    view! { <datalist id=id>{options}</datalist> }.into_any()
}

/// The name that belongs to a password, for the password manager: it is not on the form.
pub(crate) fn known_name(name: String) -> AnyView {
    view! { <input type="text" name="username" autocomplete="username" value=name hidden=true /> }
        .into_any()
}

/// A box to tick.
pub(crate) fn checkbox(label: String, ticked: RwSignal<bool>) -> AnyView {
    view! { <label class="check"><input type="checkbox" bind:checked=ticked />{label}</label> }
        .into_any()
}

/// The one black button of a form. While it works it cannot be pressed again.
pub(crate) fn submit(label: String, works: RwSignal<bool>) -> AnyView {
    view! {
        <button class="btn main" type="submit" disabled=move || works.get()>{label}</button>
    }
    .into_any()
}
