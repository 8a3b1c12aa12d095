//! The schema editor. The server checks the text while it is edited; saving shows the differences
//! first, and never overwrites a revision that the user has not seen.

use coffer_mgmt_api::{
    CheckSchema, GetSchema, LoadSchema, PreviewRetention, SchemaReport, StoredSchema,
};
use coffer_types::RepositoryName;
use leptos::prelude::*;
use web_sys::File;

use super::{describe, maintenance, templates};
use crate::api::{self, CHANGED, Failed};
use crate::pages::controls;
use crate::pages::packages::upstream_test::Test;
use crate::parts::{self, Editor, Input, Mood, Sending, Sheet};
use crate::{browser, json_source, text, unsaved};

/// Findings of one kind that are listed. Locating each one reads the whole text.
const LISTED_MAX: usize = 50;

/// The state of the editor.
#[derive(Clone, Copy)]
struct Draft {
    at: StoredValue<RepositoryName>,
    text: RwSignal<String>,
    /// The stored revision that the text will replace.
    base: RwSignal<String>,
    base_etag: StoredValue<String>,
    /// The result of the last check that has finished.
    checked: RwSignal<Option<Checked>>,
    is_reviewing: RwSignal<bool>,
    is_saved: RwSignal<bool>,
    test: Test,
}

/// A text and the server's verdict on it.
#[derive(Clone)]
struct Checked {
    text: String,
    result: Result<SchemaReport, Failed>,
}

pub(super) fn view(at: RepositoryName) -> AnyView {
    let repository = at.clone();
    let stored = async move { api::call(&repository, &GetSchema {}).await };
    controls::load_once(stored, move |stored| Draft::new(at.clone(), stored).view())
}

/// A text as a text area holds it. Otherwise the first keystroke would change every line.
fn normalized(text: &str) -> String {
    text.trim_start_matches('\u{feff}').replace("\r\n", "\n")
}

impl Draft {
    fn new(at: RepositoryName, stored: StoredSchema) -> Self {
        let text = normalized(&stored.document);
        let draft = Self {
            at: StoredValue::new(at),
            base: RwSignal::new(text.clone()),
            text: RwSignal::new(text),
            base_etag: StoredValue::new(stored.etag),
            checked: RwSignal::new(None),
            is_reviewing: RwSignal::new(false),
            is_saved: RwSignal::new(false),
            test: Test::new(),
        };
        let check = |text: String| async move {
            let request = CheckSchema { document: text };
            Checked { result: api::call(&(), &request).await, text: request.document }
        };
        parts::check_while_typing(draft.text, check, move |it| draft.checked.set(Some(it)));
        unsaved::guard(move || draft.is_changed());
        draft
    }

    fn is_changed(self) -> bool {
        self.text.with(|text| self.base.with(|base| text != base))
    }

    /// Whether the current text may be saved; `None` until it has been checked. If the check itself
    /// failed, it may: the server checks it again before storing it.
    fn verdict(self) -> Option<bool> {
        self.checked.with(|checked| {
            let checked = checked.as_ref().filter(|it| self.text.with(|text| *text == it.text))?;
            Some(checked.result.as_ref().map_or(true, |report| report.valid))
        })
    }

    fn view(self) -> AnyView {
        let editor = Editor::new("schema", self.text);
        let wrong = move || {
            self.checked.with(|checked| {
                let Some(Checked { text, result: Ok(report) }) = checked else { return Vec::new() };
                let problems = report.problems.iter().take(LISTED_MAX);
                problems.map(|it| json_source::line_of(text, &it.path) as u64).collect()
            })
        };
        let findings = parts::anew(move || self.checked.get().map(|it| findings(it, editor)));
        let below = view! { <div id="schema-about" aria-live="polite">{findings}</div> };
        let field = editor.view(text::document_json(), Signal::derive(wrong), below.into_any());
        let inside = parts::within("in", vec![field, self.file_field()].into_any());
        let is_blocked = move || !self.is_changed() || self.verdict() != Some(true);
        let buttons = view! {
            <span role="status">{parts::anew(move || self.status())}</span>
            <button class="btn main" type="button" disabled=is_blocked
                on:click=move |_| self.is_reviewing.set(true)>{text::save()}</button>
        };
        let buttons = parts::within("row spacer", buttons.into_any());
        let card = parts::card("schema-editor", text::schema_edit(), buttons, inside);
        vec![
            self.test.view(),
            parts::within("split", vec![card, templates::card(self.text)].into_any()),
            parts::anew(move || {
                let document = Some(self.is_reviewing.get().then(|| self.text.get())?);
                let change = PreviewRetention { document, unfollow: false };
                Some(maintenance::after_preview(self.at.get_value(), change, move |it| {
                    self.review(it)
                }))
            }),
        ]
        .into_any()
    }

    fn status(self) -> AnyView {
        if !self.is_changed() && self.is_saved.get() {
            return parts::badge(Mood::Good, text::is_saved());
        }
        let has_failed = self.checked.with(|it| it.as_ref().is_some_and(|it| it.result.is_err()));
        match self.verdict() {
            None => parts::badge(Mood::Plain, text::schema_checking()),
            Some(_) if has_failed => parts::badge(Mood::Warning, text::schema_unchecked()),
            Some(true) => parts::badge(Mood::Good, text::schema_valid()),
            Some(false) => parts::badge(Mood::Bad, text::schema_invalid()),
        }
    }

    fn file_field(self) -> AnyView {
        let sending = Sending::new();
        let chosen = move |file: Option<File>| {
            let Some(file) = file else { return };
            let read = async move {
                browser::read_text(&file).await.ok_or_else(|| Failed::told(text::unreadable_file()))
            };
            sending.send(read, Vec::new(), move |text| self.text.set(normalized(&text)));
        };
        let input = Input { optional: true, ..Input::new("schema-file", text::schema_from_file()) };
        vec![parts::file_field(input, Box::new(chosen)), parts::alert(sending.failed)].into_any()
    }

    /// The dialog that shows the differences and saves them.
    fn review(self, warning: AnyView) -> AnyView {
        let (sending, is_stale) = (Sending::new(), RwSignal::new(false));
        let save = move || {
            let (at, document) = (self.at.get_value(), self.text.get_untracked());
            let request = LoadSchema { document, if_match: Some(self.base_etag.get_value()) };
            let load = async move {
                let response = api::call(&at, &request).await;
                if response.as_ref().is_err_and(|failed| failed.is(CHANGED)) {
                    self.rebase(api::call(&at, &GetSchema {}).await?);
                    is_stale.set(true);
                    return Ok(());
                }
                self.rebase(response?);
                self.is_saved.set(true);
                self.test.run(at);
                self.is_reviewing.set(false);
                Ok(())
            };
            sending.send(load, Vec::new(), drop);
        };
        let stale = move || {
            let why = || parts::within("", text::schema_changed_meanwhile().into_any());
            is_stale.get().then(|| parts::meanwhile_view(why()))
        };
        let inside = vec![
            parts::alert(sending.failed),
            parts::anew(stale),
            warning,
            parts::anew(move || parts::diff::view(&self.base.get(), &self.text.get())),
        ];
        let (title, does) = (text::policy_review(), text::policy_save_changes());
        let sheet = Sheet { title, inside: inside.into_any(), does };
        parts::sheet(sheet, sending.works, save, move || self.is_reviewing.set(false))
    }

    fn rebase(self, stored: StoredSchema) {
        self.base.set(normalized(&stored.document));
        self.base_etag.set_value(stored.etag);
    }
}

/// The problems and warnings of a check, each with a button that leads to its line.
fn findings(Checked { text: document, result }: Checked, editor: Editor) -> AnyView {
    let report = match result {
        Ok(report) => report,
        Err(failed) => return parts::alert(RwSignal::new(Some(failed))),
    };
    let mut shown = Vec::new();
    for (mood, list) in [(Mood::Bad, report.problems), (Mood::Warning, report.warnings)] {
        for problem in list.iter().take(LISTED_MAX) {
            let line = json_source::line_of(&document, &problem.path) as u64;
            let go = parts::button("btn", text::go_to_line(line), move || editor.go_to_line(line));
            shown.push(describe::finding(mood, problem, go));
        }
        if list.len() > LISTED_MAX {
            shown.push(parts::nothing(text::and_more(list.len() - LISTED_MAX)));
        }
    }
    shown.into_any()
}
