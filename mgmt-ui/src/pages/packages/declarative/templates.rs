//! Templates for parts of a schema. A filled template is merged into the editor's text, so it is
//! checked and reviewed like any other edit.

use coffer_mgmt_api::{ListSchemaTemplates, MergeSchemaTemplate, SchemaTemplate};
use leptos::prelude::*;

use super::schema;
use crate::pages::controls;
use crate::parts::{self, Editor, Sending, Sheet};
use crate::{api, text};

type Page = parts::Page<SchemaTemplate>;

/// The list of templates. `document` is the schema being edited.
pub(super) fn card(document: RwSignal<String>) -> AnyView {
    let page = Page::new();
    let all = async { api::call(&(), &ListSchemaTemplates {}).await };
    let list = controls::load_once(all, move |all| {
        all.templates
            .into_iter()
            .map(|template| entry(template, page))
            .collect::<Vec<_>>()
            .into_any()
    });
    let inside = vec![
        parts::alert(page.sending.failed),
        list,
        parts::anew(move || page.form.get().map(|template| fill_in(template, document, page))),
    ];
    parts::card("", text::templates(), ().into_any(), parts::within("in", inside.into_any()))
}

fn entry(template: SchemaTemplate, page: Page) -> AnyView {
    let SchemaTemplate { kind, description, document } = template.clone();
    let spoken = |label| text::does_to(label, &kind);
    let file = format!("{kind}.json");
    let download = move || page.sending.failed.set(schema::save(&file, &document).err());
    let title = vec![
        parts::data("mono grow", kind.clone().into_any()),
        page.opener(text::template_use(), spoken(text::template_use()), template),
        parts::act(text::download(), spoken(text::download()), false, download),
    ];
    let about = parts::within("sub", parts::words(&description));
    parts::within("template", vec![parts::within("row", title.into_any()), about].into_any())
}

fn fill_in(template: SchemaTemplate, document: RwSignal<String>, page: Page) -> AnyView {
    let SchemaTemplate { kind, document: fragment, .. } = template;
    let (fragment, sending) = (RwSignal::new(fragment), Sending::new());
    let help = view! { <p id="template-about">{text::template_help()}</p> }.into_any();
    let editor = Editor::new("template", fragment);
    let field = editor.view(text::document_json(), Signal::derive(Vec::new), help);
    let sheet = Sheet {
        title: text::template_title(&kind),
        inside: vec![parts::alert(sending.failed), field].into_any(),
        does: text::template_add(),
    };
    let merge = move || {
        let request = MergeSchemaTemplate {
            document: document.get_untracked(),
            kind: kind.clone(),
            fragment: fragment.get_untracked(),
        };
        sending.send(async move { api::call(&(), &request).await }, Vec::new(), move |merged| {
            // After Cancel, the dialog's signals are gone, and the response must not be applied.
            if !fragment.is_disposed() {
                document.set(merged.document);
                page.form.set(None);
            }
        });
    };
    parts::sheet(sheet, sending.works, merge, move || page.form.set(None))
}
