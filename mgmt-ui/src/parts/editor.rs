//! A text area with line numbers, for documents that the server checks while they are edited.

use leptos::html;
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::anew;
use crate::browser;

/// How long typing must pause before the text is checked, in milliseconds.
const PAUSE: i32 = 300;
/// Later lines get no number, so that a huge paste does not freeze the page.
const NUMBERED_MAX: u64 = 5_000;

/// The text area and its content.
#[derive(Clone, Copy)]
pub(crate) struct Editor {
    id: &'static str,
    text: RwSignal<String>,
    pub(super) element: NodeRef<html::Textarea>,
}

impl Editor {
    pub(crate) fn new(id: &'static str, text: RwSignal<String>) -> Self {
        Self { id, text, element: NodeRef::new() }
    }

    /// The field, with the lines in `wrong` marked. `below` should have an element with the id
    /// `{id}-about`, which describes the field to screen readers.
    pub(crate) fn view(self, label: String, wrong: Signal<Vec<u64>>, below: AnyView) -> AnyView {
        let Self { id, text, element } = self;
        let gutter = NodeRef::<html::Div>::new();
        let scrolled = move |_| {
            if let (Some(gutter), Some(element)) = (gutter.get_untracked(), element.get_untracked())
            {
                gutter.set_scroll_top(element.scroll_top());
            }
        };
        let is_wrong = move || wrong.with(|lines| !lines.is_empty()).to_string();
        view! {
            <div class="field">
                <label for=id>{label}</label>
                <div class="editor">
                    <div class="gutter" aria-hidden="true" node_ref=gutter>
                        {self.line_numbers(wrong)}
                    </div>
                    <textarea id=id spellcheck="false" autocapitalize="off" wrap="off"
                        node_ref=element on:scroll=scrolled
                        aria-describedby=format!("{id}-about") aria-invalid=is_wrong
                        prop:value=move || text.get()
                        on:input=move |event| text.set(event_target_value(&event))></textarea>
                </div>
                {below}
            </div>
        }
        .into_any()
    }

    fn line_numbers(self, wrong: Signal<Vec<u64>>) -> AnyView {
        let count = Memo::new(move |_| self.text.with(|text| text.split('\n').count() as u64));
        let wrong = Memo::new(move |_| wrong.get());
        anew(move || {
            let wrong = wrong.get();
            let number = |line: u64| {
                let class = if wrong.contains(&line) { "wrong" } else { "" };
                view! { <i class=class data-line=line.to_string()></i> }.into_any()
            };
            (1..=count.get().min(NUMBERED_MAX)).map(number).collect::<Vec<_>>()
        })
    }

    /// Puts the cursor at the start of a line, counted from 1, and scrolls it into view.
    pub(crate) fn go_to_line(self, line: u64) {
        let Some(element) = self.element.get_untracked() else { return };
        let text = element.value();
        let before = text.split_inclusive('\n').zip(1..line);
        let offset: usize = before.map(|(text, _)| text.encode_utf16().count()).sum();
        let offset = u32::try_from(offset).unwrap_or(u32::MAX);
        // Browsers scroll to the cursor when a text area gains the focus.
        let _ = element.blur();
        let _ = element.set_selection_range(offset, offset);
        let _ = element.focus();
    }
}

/// Runs `check` whenever typing pauses. `done` only receives results for the current text.
pub(crate) fn check_while_typing<F: Future + 'static>(
    text: RwSignal<String>,
    check: impl Fn(String) -> F + Clone + 'static,
    done: impl Fn(F::Output) + Copy + 'static,
) {
    let turn = StoredValue::new(0_u32);
    Effect::new(move |_| {
        let (text, check) = (text.get(), check.clone());
        turn.update_value(|turn| *turn += 1);
        let this = turn.try_get_value();
        spawn_local(async move {
            browser::sleep(PAUSE).await;
            // The user may type again, or leave the page, before there is a result.
            if turn.try_get_value() != this {
                return;
            }
            let result = check(text).await;
            if turn.try_get_value() == this {
                done(result);
            }
        });
    });
}
