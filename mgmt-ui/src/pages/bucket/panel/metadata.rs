//! The dialog that edits an object's content headers and user-defined metadata.

use std::collections::BTreeMap;

use coffer_mgmt_api::{EDITABLE_HEADERS, ObjectDetails, Tag, UpdateMetadata};
use leptos::prelude::*;

use super::{Panel, note};
use crate::api::{self, Failed};
use crate::parts::{self, Field, Input, Pairs, Sending, Sheet};
use crate::text;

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
    let entries = Pairs::new(metadata.into_iter().map(|(key, value)| Tag { key, value }).collect());
    let sending = Sending::new();
    let inside = view! {
        {parts::alert(sending.failed)}
        {note(text::panel_metadata_about())}
        {panel.page.suspended_warning()}
        <div class="header-fields" data-server="">{inputs.collect::<Vec<_>>()}</div>
        {entries.view(text::panel_user_metadata(), text::panel_add_metadata())}
    };
    let save = move || {
        let typed = fields.iter().map(|(name, field)| ((*name).to_owned(), field.trimmed()));
        // `collect` would add a copy of the sorting code to the console.
        let mut headers = BTreeMap::new();
        headers.extend(typed.filter(|(_, value)| !value.is_empty()));
        let (key, revision) = (key.clone(), revision.clone());
        let (bucket, entries) = (panel.target.get_value().bucket, entries.filled());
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

/// The rows by name. Blank rows are skipped, and the prefix `x-amz-meta-` is optional.
fn collect(entries: Vec<Tag>) -> Result<BTreeMap<String, String>, Failed> {
    let mut metadata = BTreeMap::new();
    for Tag { key, value } in entries {
        let name = key.trim().to_ascii_lowercase();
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
