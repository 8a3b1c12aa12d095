//! The editor for a document with rules: a form and its JSON side by side, each following the other.

mod fields;
mod rules;

use coffer_types::{BucketName, json_error};
use leptos::prelude::*;
use serde::de::DeserializeOwned;

pub(crate) use self::rules::rule_list;
use super::form::at_field;
use super::{anew, warnings, words};
use crate::api::Failed;
use crate::document::{Location, Reading, Schema};
use crate::{browser, text, unsaved};

/// A document that is being edited.
#[derive(Clone, Copy)]
pub(crate) struct Document {
    schema: &'static Schema,
    /// Distinguishes the ids of its fields from those of other editors on the page.
    id: &'static str,
    /// The bucket that its prefixes are in.
    bucket: Signal<Option<BucketName>>,
    /// The JSON as typed.
    pub(crate) text: RwSignal<String>,
    /// What the text says, or why it is invalid.
    reading: Memo<Result<Reading, String>>,
    /// The rule whose fields are shown.
    selected: RwSignal<Option<usize>>,
    /// Notified when the fields must be filled from the text again.
    reload: Trigger,
    /// The paths of the fields whose input is invalid, and so is not in the text.
    invalid: RwSignal<Vec<&'static str>>,
    /// The field that the server rejected.
    rejected: RwSignal<Option<Rejection>>,
}

#[derive(Clone)]
struct Rejection {
    location: Location,
    why: String,
}

impl Document {
    /// An editor that starts with `json`. An error in `failed` that names a field moves there.
    pub(crate) fn new(
        schema: &'static Schema,
        id: &'static str,
        json: String,
        failed: RwSignal<Option<Failed>>,
    ) -> Self {
        let text = RwSignal::new(json.clone());
        unsaved::guard(move || text.with_untracked(|text| *text != json));
        let read = move |_: Option<&_>| {
            text.with(|text| {
                (schema.read)(text).map_err(|error| json_error::describe(text, &error))
            })
        };
        let document = Self {
            schema,
            id,
            bucket: Signal::stored(None),
            text,
            reading: Memo::new(read),
            selected: RwSignal::new(None),
            reload: Trigger::new(),
            invalid: RwSignal::default(),
            rejected: RwSignal::new(None),
        };
        Effect::new(move |_| {
            if let Some(Failed::Problem(problem)) = failed.get()
                && let Some(location) = problem.field.as_ref().and_then(|path| schema.locate(path))
            {
                failed.set(None);
                document.select(location.rule);
                let why = at_field(&problem);
                document.rejected.set(Some(Rejection { location, why }));
            }
        });
        document
    }

    pub(crate) fn in_bucket(self, bucket: BucketName) -> Self {
        Self { bucket: Signal::stored(Some(bucket)), ..self }
    }

    /// Whether the text is valid and has everything that the form shows. Reactive.
    pub(crate) fn is_valid(self) -> bool {
        self.reading.with(Result::is_ok) && self.invalid.with(Vec::is_empty)
    }

    /// The document, if it is valid. `T` must be the schema's type.
    pub(crate) fn parse<T: DeserializeOwned>(self) -> Option<T> {
        let is_valid = untrack(|| self.is_valid());
        self.text.with_untracked(|text| serde_json::from_str(text).ok()).filter(|_| is_valid)
    }

    /// Whether another rule may be selected; if not, an invalid field takes the focus. The text has
    /// what that field held before it became invalid, such as 1 for "1,000", and must not be saved.
    fn may_leave_rule(self) -> bool {
        let invalid = self.invalid.with_untracked(|paths| paths.first().copied());
        if let Some(path) = invalid {
            browser::focus_soon(format!("[id='{}-{path}']", self.id));
        }
        invalid.is_none()
    }

    /// Shows the fields of a rule, and fills all fields from the text.
    fn select(self, rule: Option<usize>) {
        self.selected.set(rule);
        self.invalid.set(Vec::new());
        self.rejected.set(None);
        self.reload.notify();
    }

    /// The form and the JSON.
    pub(crate) fn view(self) -> AnyView {
        let (id, about) = (format!("{}-json", self.id), format!("{}-json-about", self.id));
        let is_wrong = move || self.reading.with(Result::is_err).to_string();
        let mistake = move || self.reading.with(|it| it.as_ref().err().map(|why| words(why)));
        let advice =
            move || self.reading.with(|it| it.as_ref().ok().map(|it| warnings(&it.warnings)));
        let typed = move |event| {
            self.text.set(event_target_value(&event));
            self.select(self.selected.get_untracked());
        };
        view! {
            <div class="pair document">
                <div class="form">
                    {anew(move || fields::of_document(self))}
                    {anew(move || rules::editable_list(self))}
                    {anew(move || fields::of_selected_rule(self))}
                    {rules::presets(self)}
                </div>
                <div class="field">
                    <label for=id.clone()>{text::document_json()}</label>
                    <textarea id=id class="preview" spellcheck="false" autocapitalize="off"
                        aria-describedby=about.clone() aria-invalid=is_wrong
                        prop:value=move || self.text.get() on:input=typed></textarea>
                    <p id=about class="wrong" aria-live="polite">{anew(mistake)}</p>
                </div>
            </div>
            <div class="advice" aria-live="polite">{anew(advice)}</div>
        }
        .into_any()
    }
}
