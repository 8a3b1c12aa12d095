//! Rows of keys and values, for metadata and tags.

use coffer_mgmt_api::Tag;
use leptos::prelude::*;

use super::{act, anew, button, facts};
use crate::{browser, format, text};

/// The rows as typed.
#[derive(Clone, Copy)]
pub(crate) struct Pairs(RwSignal<Vec<Tag>>);

impl Pairs {
    pub(crate) fn new(pairs: Vec<Tag>) -> Self {
        Self(RwSignal::new(pairs))
    }

    /// The rows that are not empty.
    pub(crate) fn filled(self) -> Vec<Tag> {
        self.0.get_untracked().into_iter().filter(|pair| *pair != Tag::default()).collect()
    }

    /// The rows, and a button with the label `add` that adds one.
    pub(crate) fn view(self, legend: String, add: String) -> AnyView {
        let rows = move || {
            let all = self.0.get().into_iter().enumerate();
            all.map(|(index, pair)| self.row(index, pair)).collect::<Vec<_>>()
        };
        let add = button("btn", add, move || {
            self.0.update(|pairs| pairs.push(Tag::default()));
            browser::focus_soon(".metadata-row:last-of-type input".to_owned());
        });
        view! { <fieldset class="metadata-rows"><legend>{legend}</legend>{anew(rows)}{add}</fieldset> }
            .into_any()
    }

    fn row(self, index: usize, pair: Tag) -> AnyView {
        // Typing must not redraw the rows, which would take the focus away.
        let input = move |label: String, value: String, field: fn(&mut Tag) -> &mut String| {
            let typed = move |event| {
                self.0.update_untracked(|all| *field(&mut all[index]) = event_target_value(&event));
            };
            let placeholder = label.clone();
            view! {
                <input type="text" aria-label=label placeholder=placeholder autocomplete="off"
                    autocapitalize="off" spellcheck="false" prop:value=value on:input=typed />
            }
            .into_any()
        };
        let remove = move || self.0.update(|all| _ = all.remove(index));
        view! {
            <div class="field metadata-row">
                {input(text::panel_metadata_key(index + 1), pair.key, |pair| &mut pair.key)}
                {input(text::panel_metadata_value(index + 1), pair.value, |pair| &mut pair.value)}
                {act(text::panel_remove(), text::panel_remove_row(index + 1), true, remove)}
            </div>
        }
        .into_any()
    }
}

/// Stored tags, or a sentence that says there are none.
pub(crate) fn tag_list(tags: &[Tag]) -> AnyView {
    if tags.is_empty() {
        return view! { <p>{text::tags_none()}</p> }.into_any();
    }
    let pairs = tags.iter().map(|tag| (format::name(&tag.key), format::name(&tag.value)));
    super::data("", facts(pairs.collect()))
}
