//! Saves the settings of a repository without overwriting what the user has not seen.
//!
//! A setting has the same JSON pointer in a [`ChangeRepository`] and in a [`Repository`]. Only the
//! settings that a request replaces are compared, so changes to others are no conflict.

use coffer_mgmt_api::{ChangeRepository, ListRepositories, Repository};
use coffer_types::RepositoryName;
use leptos::prelude::*;
use serde::Serialize;
use serde_json::Value;

use crate::api::{self, Failed, Question};
use crate::{parts, text};

/// A setting that a request replaces.
pub(crate) struct Setting {
    pub(crate) label: String,
    pub(crate) pointer: String,
}

impl Setting {
    /// The only setting of a request. A switch has none: another user can only have flipped it the
    /// same way.
    pub(super) fn of(label: &str, change: &ChangeRepository) -> Option<Self> {
        // A secret cannot be compared, but it must not go to a server that the user has not seen.
        Some(if change.sources.upstream_secret.is_some() {
            Self { label: text::upstream_url(), pointer: "/sources/upstream".to_owned() }
        } else {
            Self { label: label.to_owned(), pointer: first_pointer(&json(change))? }
        })
    }
}

/// What the user of a form has seen.
#[derive(Clone, Copy)]
pub(crate) struct Baseline {
    stored: StoredValue<Value>,
    /// The labels and values of what has changed since. Once shown, they may be overwritten.
    conflicts: RwSignal<Vec<(String, String)>>,
}

impl Baseline {
    pub(crate) fn new(repository: &Repository) -> Self {
        Self { stored: StoredValue::new(json(repository)), conflicts: RwSignal::new(Vec::new()) }
    }

    pub(crate) async fn save(
        self,
        name: RepositoryName,
        change: ChangeRepository,
        settings: Vec<Setting>,
    ) -> Result<Repository, Failed> {
        let before = self.stored.try_get_value().ok_or(Failed::Away)?;
        let shown = self.conflicts.try_get_untracked().unwrap_or_default();
        let (all, revision) = api::call_to_edit(&(), &ListRepositories {}).await?;
        let (now, sent) =
            (json(&all.repositories.iter().find(|it| it.name == name)), json(&change));
        let conflict = |Setting { label, pointer }: Setting| {
            let [before, now, sent] = [&before, &now, &sent].map(|it| value_at(it, &pointer));
            // After a lost response, the server already has what is sent again.
            (now != before && now != sent).then_some((label, now))
        };
        let conflicts: Vec<_> = settings.into_iter().filter_map(conflict).collect();
        if conflicts.iter().any(|it| !shown.contains(it)) {
            self.conflicts.try_set(conflicts);
            return Err(Failed::told(text::setting_changed()));
        }
        let response = api::text_of(Question::of(&name, &change).depending_on(revision)).await?;
        let saved = api::read::<ChangeRepository>(&response)?;
        self.stored.try_set_value(json(&saved));
        self.conflicts.try_set(Vec::new());
        Ok(saved)
    }

    /// The current values of the settings that are in conflict.
    pub(crate) fn view(self) -> AnyView {
        parts::anew(move || {
            Some(self.conflicts.get()).filter(|it| !it.is_empty()).map(parts::meanwhile)
        })
    }
}

fn json(value: &impl Serialize) -> Value {
    serde_json::to_value(value).expect("the types of the API are JSON")
}

fn first_pointer(value: &Value) -> Option<String> {
    match value {
        Value::Null | Value::Bool(_) => None,
        Value::Object(fields) => {
            fields.iter().find_map(|(name, it)| Some(format!("/{name}{}", first_pointer(it)?)))
        }
        _ => Some(String::new()),
    }
}

/// A setting as text. The server omits some that are empty or 0.
fn value_at(root: &Value, pointer: &str) -> String {
    let unit = if pointer.ends_with("Seconds") { " s" } else { "" };
    match root.pointer(pointer) {
        Some(Value::String(text)) if !text.is_empty() => text.clone(),
        Some(Value::Number(number)) if number.as_u64() != Some(0) => format!("{number}{unit}"),
        Some(Value::Array(items)) if !items.is_empty() => {
            items.iter().filter_map(Value::as_str).collect::<Vec<_>>().join(", ")
        }
        _ => text::setting_none(),
    }
}
