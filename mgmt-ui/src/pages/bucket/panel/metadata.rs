//! The dialog that edits an object's content headers and user-defined metadata.

use std::collections::BTreeMap;

use coffer_mgmt_api::{EDITABLE_HEADERS, ObjectDetails, UpdateMetadata};
use leptos::prelude::*;

use super::{Panel, note};
use crate::api::{self, Failed};
use crate::parts::{self, Field, Input, Sending, Sheet};
use crate::{browser, text};

/// One row of user-defined metadata, as typed.
#[derive(Clone, Default)]
struct Entry {
    name: String,
    value: String,
}

/// A header name as it is usually written, such as `Content-Type`.
pub(super) fn header_name(name: &str) -> String {
    let capitalized = name.split('-').map(|word| {
        let (first, rest) = word.split_at_checked(1).unwrap_or(("", word));
        first.to_ascii_uppercase() + rest
    });
    capitalized.collect::<Vec<_>>().join("-")
}

/// The dialog. Saving fails if the object is no longer the one that `details` describes.
pub(super) fn dialog(
    panel: Panel,
    details: ObjectDetails,
    close: impl Fn() + Copy + 'static,
) -> AnyView {
    let ObjectDetails { key, revision, headers, metadata, .. } = details;
    let fields = EDITABLE_HEADERS.map(|name| {
        let field = Field::new();
        field.value.set(headers.get(name).cloned().unwrap_or_default());
        (name, field)
    });
    let inputs = fields.iter().map(|(name, field)| {
        parts::field(*field, Input { optional: true, ..Input::new(name, header_name(name)) })
    });
    let entries: Vec<_> = metadata.into_iter().map(|(name, value)| Entry { name, value }).collect();
    let (entries, sending) = (RwSignal::new(entries), Sending::new());
    let rows = move || {
        let all = entries.get().into_iter().enumerate();
        all.map(|(index, entry)| row(entries, index, entry)).collect::<Vec<_>>()
    };
    let add = move || {
        entries.update(|entries| entries.push(Entry::default()));
        request_animation_frame(|| {
            if let Some(input) = browser::find(".metadata-row:last-of-type input") {
                let _ = input.focus();
            }
        });
    };
    let inside = view! {
        {parts::alert(sending.failed)}
        {note(text::panel_metadata_about())}
        {panel.page.suspended_warning()}
        <div class="header-fields" data-server="">{inputs.collect::<Vec<_>>()}</div>
        <fieldset class="metadata-rows">
            <legend>{text::panel_user_metadata()}</legend>
            {parts::anew(rows)}
            {parts::button("btn", text::panel_add_metadata(), add)}
        </fieldset>
    };
    let save = move || {
        let headers = fields.iter().map(|(name, field)| ((*name).to_owned(), field.trimmed()));
        let headers = headers.filter(|(_, value)| !value.is_empty()).collect();
        let (key, revision) = (key.clone(), revision.clone());
        let (bucket, entries) = (panel.target.get_value().bucket, entries.get_untracked());
        let saved = async move {
            let metadata = collect(entries)?;
            api::call(&bucket, &UpdateMetadata { key, revision, headers, metadata }).await
        };
        sending.send(saved, fields.to_vec(), move |details| {
            panel.live.value.try_set(Some(details));
            panel.live.pulse.now();
            close();
        });
    };
    let sheet =
        Sheet { title: text::panel_edit_metadata(), inside: inside.into_any(), does: text::save() };
    parts::sheet(sheet, sending.works, save, close)
}

fn row(entries: RwSignal<Vec<Entry>>, index: usize, entry: Entry) -> AnyView {
    // Typing must not redraw the rows, which would take the focus away.
    let input = move |label: String, value: String, field: fn(&mut Entry) -> &mut String| {
        let typed = move |event| {
            entries.update_untracked(|all| *field(&mut all[index]) = event_target_value(&event));
        };
        let placeholder = label.clone();
        view! {
            <input type="text" aria-label=label placeholder=placeholder autocomplete="off"
                autocapitalize="off" spellcheck="false" prop:value=value on:input=typed />
        }
        .into_any()
    };
    let remove = move || entries.update(|all| _ = all.remove(index));
    view! {
        <div class="field metadata-row">
            {input(text::panel_metadata_key(index + 1), entry.name, |entry| &mut entry.name)}
            {input(text::panel_metadata_value(index + 1), entry.value, |entry| &mut entry.value)}
            {parts::act(text::panel_remove(), text::panel_remove_row(index + 1), true, remove)}
        </div>
    }
    .into_any()
}

/// The rows by name. Blank rows are skipped, and the prefix `x-amz-meta-` is optional.
fn collect(entries: Vec<Entry>) -> Result<BTreeMap<String, String>, Failed> {
    let mut metadata = BTreeMap::new();
    for Entry { name, value } in entries {
        let name = name.trim().to_ascii_lowercase();
        let name = name.strip_prefix("x-amz-meta-").unwrap_or(&name);
        if name.is_empty() && value.trim().is_empty() {
            continue;
        }
        if metadata.insert(name.to_owned(), value.trim().to_owned()).is_some() {
            return Err(Failed::told(text::panel_duplicate_key(name)));
        }
    }
    Ok(metadata)
}
