//! The rules of a document as sentences, and the buttons that add, select and remove them.

use leptos::prelude::*;
use serde_json::Value;

use super::Document;
use crate::document::{Preset, RuleSummary, Schema};
use crate::parts::{act, button, within};
use crate::{browser, format, text};

/// The rules of a stored document.
pub(crate) fn rule_list(schema: &Schema, json: &str) -> AnyView {
    let rules = (schema.read)(json).map(|reading| reading.rules).unwrap_or_default();
    list(rules.into_iter().map(|rule| item(rule, ().into_any())).collect())
}

/// The rules of the text, while it is valid.
pub(super) fn editable_list(document: Document) -> Option<AnyView> {
    let rules = document.reading.get().ok()?.rules;
    let row = |(index, rule): (usize, RuleSummary)| {
        let edit = act(text::change(), text::change_this(&rule.name), false, move || {
            if document.may_leave_rule() {
                open(document, Some(index));
            }
        });
        let remove =
            act(text::panel_remove(), text::document_remove(&rule.name), true, move || {
                if document.selected.get_untracked() != Some(index) && !document.may_leave_rule() {
                    return;
                }
                change(document, &mut |rules| {
                    if index < rules.len() {
                        rules.remove(index);
                    }
                });
                open(document, None);
            });
        item(rule, (edit, remove).into_any())
    };
    Some(list(rules.into_iter().enumerate().map(row).collect()))
}

/// The buttons that add a rule.
pub(super) fn presets(document: Document) -> AnyView {
    let add = |preset: &'static Preset| {
        button("btn", (preset.label)(), move || {
            if !document.may_leave_rule() {
                return;
            }
            let mut index = None;
            change(document, &mut |rules| {
                index = Some(rules.len());
                rules.extend(serde_json::from_str(preset.json).ok());
            });
            open(document, index);
        })
    };
    within("row", document.schema.presets.iter().map(add).collect::<Vec<_>>().into_any())
}

fn change(document: Document, change: &mut dyn FnMut(&mut Vec<Value>)) {
    if let Some(text) = document.schema.change_rules(&document.text.get_untracked(), change) {
        document.text.set(text);
    }
}

/// Selects a rule, and moves the focus to its first field.
fn open(document: Document, rule: Option<usize>) {
    document.select(rule);
    browser::focus_soon(format!("#{}-rule input", document.id));
}

fn list(items: Vec<AnyView>) -> AnyView {
    view! { <ul class="timeline rules">{items}</ul> }.into_any()
}

fn item(RuleSummary { name, sentence }: RuleSummary, buttons: AnyView) -> AnyView {
    view! {
        <li>
            <div class="row"><b data-server="">{name}</b>{buttons}</div>
            <span data-server="">{format::without_bidi(&sentence)}</span>
        </li>
    }
    .into_any()
}
