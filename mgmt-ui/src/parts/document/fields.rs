//! The form fields of a document. They are drawn again only when the text was changed elsewhere, so
//! that typing keeps the focus.

use leptos::prelude::*;
use serde_json::Value;

use super::Document;
use crate::document::{Choice, FieldSpec, Kind, Location};
use crate::parts::{Field, Input, LocationField, field, within};
use crate::text;

/// The fields outside the list of rules.
pub(super) fn of_document(document: Document) -> Option<AnyView> {
    let (json, specs) = (reloaded(document)?, document.schema.top);
    (!specs.is_empty()).then(|| within("fields", untrack(|| all(document, &json, None, specs))))
}

/// The fields of the selected rule, if the text has it.
pub(super) fn of_selected_rule(document: Document) -> Option<AnyView> {
    let (json, index) = (reloaded(document)?, document.selected.get_untracked()?);
    json.get(document.schema.list)?.get(index)?;
    let fields = untrack(|| all(document, &json, Some(index), document.schema.fields));
    let id = format!("{}-rule", document.id);
    let legend = text::document_entry(index + 1);
    Some(
        view! { <fieldset id=id class="fields"><legend>{legend}</legend>{fields}</fieldset> }
            .into_any(),
    )
}

fn reloaded(document: Document) -> Option<Value> {
    document.reload.track();
    document.text.with_untracked(|text| serde_json::from_str(text).ok())
}

fn all(
    document: Document,
    json: &Value,
    rule: Option<usize>,
    specs: &'static [FieldSpec],
) -> AnyView {
    let fields = specs.iter().flat_map(|spec| {
        let heading = spec.heading.map(|heading| view! { <h3>{heading()}</h3> }.into_any());
        heading.into_iter().chain([one(document, json, Location { rule, spec })])
    });
    fields.collect::<Vec<_>>().into_any()
}

fn one(document: Document, json: &Value, location: Location) -> AnyView {
    let spec = location.spec;
    let shown = spec.kind.show(document.schema.get(json, location));
    let prefix =
        matches!(spec.kind, Kind::Prefix).then(|| LocationField::prefix(&shown, document.bucket));
    let state = prefix.map_or_else(|| Field::with(&shown), |it| it.field);
    let rejected = document.rejected.get().filter(|it| it.location.spec.path == spec.path);
    state.wrong.set(rejected.map(|rejection| rejection.why));
    let write = move |typed: String| {
        let parsed = match prefix {
            Some(prefix) => read_prefix(prefix, &typed).and_then(|path| spec.kind.parse(&path)),
            None => spec.kind.parse(&typed),
        };
        document.invalid.update(|paths| {
            paths.retain(|path| *path != spec.path);
            paths.extend(parsed.is_err().then_some(spec.path));
        });
        state.wrong.set(parsed.as_ref().err().cloned());
        let text = document.text.get_untracked();
        if let Some(text) = parsed.ok().and_then(|new| document.schema.set(&text, location, new)) {
            document.text.set(text);
        }
    };
    let (id, label) = (format!("{}-{}", document.id, spec.path), (spec.label)());
    let wrong = move || state.wrong.get();
    match spec.kind {
        Kind::Flag { .. } => view! {
            <div class="field flag">
                <label class="check">
                    <input type="checkbox" prop:checked=state.value.get().eq("true")
                        on:change=move |event| write(event_target_checked(&event).to_string()) />
                    {label}
                </label>
                <p class="wrong" data-server="">{wrong}</p>
            </div>
        }
        .into_any(),
        Kind::Choice(choices) => view! {
            <div class="field">
                <label for=id.clone()>{label}</label>
                <select id=id on:change=move |event| write(event_target_value(&event))>
                    {options(choices, &state.value.get())}
                </select>
                <p class="wrong" data-server="">{wrong}</p>
            </div>
        }
        .into_any(),
        _ => {
            let first = state.wrong.with(Option::is_some);
            let input =
                Input { help: (spec.help)(), optional: true, first, ..Input::new(&id, label) };
            let inside = match prefix {
                Some(prefix) => within("form", prefix.view(input)),
                None => field(state, input),
            };
            view! { <div on:input=move |event| write(event_target_value(&event))>{inside}</div> }
                .into_any()
        }
    }
}

/// A stray slash or space must not widen a rule that deletes to the whole bucket.
fn read_prefix(prefix: LocationField, typed: &str) -> Result<String, String> {
    let path = prefix.parse_path(typed)?;
    if path.is_empty() && !typed.is_empty() { Err(text::rule_prefix_is_root()) } else { Ok(path) }
}

fn options(choices: &[Choice], chosen: &str) -> Vec<AnyView> {
    let option = |choice: &Choice| {
        let is_chosen = choice.value == chosen;
        view! { <option value=choice.value prop:selected=is_chosen>{(choice.label)()}</option> }
            .into_any()
    };
    choices.iter().map(option).collect()
}
