//! A policy being edited: its text, its first error or its warnings, and the names of actions.

use coffer_mgmt_api::{CheckPolicy, ListActions, Mistake};
use coffer_types::BucketName;
use leptos::ev;
use leptos::html;
use leptos::prelude::*;
use leptos::task::spawn_local;
use wasm_bindgen::JsCast;

use super::{Editor, Field, Input, Mood, anew, badge, check_while_typing, diff, field, words};
use crate::{api, text, unsaved};

const ARN: &str = "arn:aws:s3:::";

/// What is being written.
#[derive(Clone, Copy)]
pub(crate) struct Draft {
    /// The text as typed.
    pub(crate) text: RwSignal<String>,
    /// The stored text that the edits started from. Set it after saving.
    pub(crate) saved: RwSignal<String>,
    /// What is wrong with it.
    pub(crate) mistake: RwSignal<Option<Mistake>>,
    /// Whether the grants form shows input that is not in the text, because it is invalid.
    pub(super) form_is_invalid: RwSignal<bool>,
    /// What may not work as its author expects.
    warnings: RwSignal<Vec<String>>,
    /// The actions that can be inserted.
    actions: RwSignal<Vec<String>>,
}

impl Draft {
    /// One that begins with this text.
    pub(crate) fn new(text: String, actions: RwSignal<Vec<String>>) -> Self {
        let (mistake, warnings) = (RwSignal::new(None), RwSignal::new(Vec::new()));
        let (saved, form_is_invalid) = (RwSignal::new(text.clone()), RwSignal::new(false));
        Self { text: RwSignal::new(text), saved, mistake, form_is_invalid, warnings, actions }
    }

    /// Whether the text differs from the saved one. Reactive.
    pub(crate) fn is_changed(self) -> bool {
        self.text.with(|text| self.saved.with(|saved| text != saved))
    }

    /// Whether no error is known, in the text or in its grants form. Reactive.
    pub(crate) fn is_valid(self) -> bool {
        self.mistake.with(Option::is_none) && !self.form_is_invalid.get()
    }

    /// Goes back to the saved text.
    pub(crate) fn discard(self) {
        self.text.set(self.saved.get_untracked());
    }

    /// Asks before a navigation discards unsaved edits.
    pub(crate) fn guarded(self) -> Self {
        unsaved::guard(move || self.is_changed());
        self
    }

    /// The differences to the saved text, while there are any.
    pub(crate) fn changes(self) -> AnyView {
        anew(move || self.is_changed().then(|| diff::view(&self.saved.get(), &self.text.get())))
    }

    /// Asks the server for the first mistake whenever somebody stops typing. An empty text has none.
    pub(crate) fn checked(self) -> Self {
        self.checked_for(None)
    }

    /// The same for the policy of a bucket, if one is given.
    pub(crate) fn checked_for(self, bucket: Option<BucketName>) -> Self {
        let check = move |text: String| {
            let bucket = bucket.clone();
            async move {
                if text.trim().is_empty() {
                    return None;
                }
                api::call(&(), &CheckPolicy { text, bucket }).await.ok()
            }
        };
        check_while_typing(self.text, check, move |checked| {
            let found = checked.map(|checked| (checked.mistake, checked.warnings));
            let (mistake, warnings) = found.unwrap_or_default();
            self.mistake.set(mistake);
            self.warnings.set(warnings);
        });
        self
    }

    /// The fields.
    pub(crate) fn view(self) -> AnyView {
        let editor = Editor::new("policy", self.text);
        let mistake = move || {
            self.mistake.get().map(|Mistake { line, column, problem }| {
                view! { {text::at_line(line, column)}" "{words(&problem)} }
            })
        };
        let wrong = move || self.mistake.with(|it| it.iter().map(|it| it.line).collect());
        let below = view! {
            <p id="policy-about" class="wrong" aria-live="polite">{anew(mistake)}</p>
            <div aria-live="polite">{anew(move || warnings(&self.warnings.get()))}</div>
        };
        let field = editor.view(text::policy(), Signal::derive(wrong), below.into_any());
        vec![field, self.completion(editor.element)].into_any()
    }

    /// The field that suggests actions and bucket ARNs. The one that is chosen goes where the cursor is in the text.
    fn completion(self, element: NodeRef<html::Textarea>) -> AnyView {
        let action = Field::new();
        let (buckets, names) = (super::grants::BucketNames::load(), RwSignal::new(Vec::new()));
        Effect::new(move |_| {
            let arns = |bucket| [format!("{ARN}{bucket}"), format!("{ARN}{bucket}/*")];
            let resources = buckets.names.get().into_iter().flat_map(arns);
            names.set(self.actions.get().into_iter().chain(resources).collect::<Vec<_>>());
        });
        let take = move || {
            let name = action.trimmed();
            let text = element.get_untracked();
            let text = text.filter(|_| names.with_untracked(|all| all.contains(&name)));
            if let Some(text) = text {
                action.value.set(String::new());
                insert(&text, &name);
            }
        };
        let typed = move |event: ev::KeyboardEvent| {
            if event.key() == "Enter" {
                event.prevent_default();
                take();
            }
        };
        let input = Input {
            help: text::insert_action_why(),
            optional: true,
            among: Some(names),
            ..Input::new("policy-action", text::insert_action())
        };
        view! { <div on:change=move |_| take() on:keydown=typed>{field(action, input)}</div> }
            .into_any()
    }
}

/// The warnings of a policy, one paragraph each.
pub(crate) fn warnings(all: &[String]) -> AnyView {
    let one = |warning: &String| {
        view! { <p>{badge(Mood::Warning, text::warning())}" "{words(warning)}</p> }.into_any()
    };
    all.iter().map(one).collect::<Vec<_>>().into_any()
}

/// Types a name into a text, in quotes unless there is one before the cursor. The browser can undo
/// it.
fn insert(element: &web_sys::HtmlTextAreaElement, name: &str) {
    let cursor = element.selection_start().ok().flatten().and_then(|at| usize::try_from(at).ok());
    let before = cursor.and_then(|at| element.value().encode_utf16().nth(at.checked_sub(1)?));
    let is_open = before == Some(u16::from(b'"'));
    let typed = if is_open { name.to_owned() } else { format!("\"{name}\"") };
    let _ = element.focus();
    let document = document().unchecked_into::<web_sys::HtmlDocument>();
    let _ = document.exec_command_with_show_ui_and_value("insertText", false, &typed);
}

/// The names of all actions, as soon as the server has told them.
pub(crate) fn actions() -> RwSignal<Vec<String>> {
    let names = RwSignal::new(Vec::new());
    spawn_local(async move {
        if let Ok(actions) = api::call(&(), &ListActions {}).await {
            names.set(actions.actions);
        }
    });
    names
}
