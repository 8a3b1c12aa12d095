//! The schema as it is stored, to read, copy and download.

use coffer_mgmt_api::{GetRepositoryOpenApi, GetSchema};
use coffer_types::RepositoryName;
use leptos::prelude::*;

use crate::api::{self, Failed};
use crate::pages::packages::{paths, repositories};
use crate::parts::{self, Sending};
use crate::{browser, live, text};

/// The value of the parameter `tab` for this view.
pub(super) const TAB: &str = "schema";
/// The same for the editor.
pub(super) const EDIT_TAB: &str = "edit";

pub(super) fn view(at: RepositoryName) -> AnyView {
    let (sending, may_edit) =
        (Sending::new(), repositories::allows(at.clone(), |it| it.may_administer));
    let repository = at.clone();
    let live = live::follow(move || (repository.clone(), GetSchema {}));
    let card = parts::loaded(live, move |stored| {
        let (file, document) = (format!("{at}.schema.json"), stored.document.clone());
        let export = move || sending.failed.set(save(&file, &document).err());
        let mut buttons = vec![
            parts::button("btn", text::download(), export),
            openapi_button(at.clone(), sending),
        ];
        if may_edit.get() {
            let to = paths::of_repository(&at, EDIT_TAB);
            buttons.push(parts::link_button("btn", text::schema_edit(), to));
        }
        let lines = parts::lines(text::document_json(), stored.document);
        let inside = view! { <div class="in"><div class="raw" tabindex="0">{lines}</div></div> };
        let buttons = parts::within("row spacer", buttons.into_any());
        parts::card("", text::schema(), buttons, inside.into_any())
    });
    vec![parts::alert(sending.failed), card].into_any()
}

fn openapi_button(at: RepositoryName, sending: Sending) -> AnyView {
    parts::button("btn", text::download_openapi(), move || {
        let at = at.clone();
        let download = async move {
            let openapi = api::call(&at, &GetRepositoryOpenApi {}).await?;
            save(&format!("{at}.openapi.json"), &openapi.document)
        };
        sending.send(download, Vec::new(), drop);
    })
}

/// Downloads a text as a file.
pub(super) fn save(name: &str, content: &str) -> Result<(), Failed> {
    let saved = browser::save(name, &js_sys::Array::of1(&content.into()));
    saved.map_err(|_| Failed::told(text::download_failed()))
}
