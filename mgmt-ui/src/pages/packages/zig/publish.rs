//! The form that publishes a Zig package. By default, the server reads the version from the archive.

use std::rc::Rc;

use coffer_mgmt_api::{PUBLISH_RELEASE, PublishedRelease};
use coffer_types::RepositoryName;
use leptos::prelude::*;
use leptos::task::spawn_local;
use wasm_bindgen::JsValue;
use web_sys::{File, FormData};

use crate::address::Address;
use crate::api::Failed;
use crate::pages::packages::{paths, upload_form};
use crate::parts::{self, Field, Input, Mood, Sending};
use crate::xhr::Put;
use crate::{browser, format, text};

type ChosenFile = StoredValue<Option<File>, LocalStorage>;

/// What the user has entered.
struct Form {
    url: String,
    /// By their names in the request.
    fields: Vec<(String, Field)>,
    archive: ChosenFile,
    signature: ChosenFile,
}

pub(super) fn view(repository: RepositoryName) -> AnyView {
    let (sending, published) = (Sending::new(), RwSignal::new(None));
    let mut form = Form {
        url: PUBLISH_RELEASE.path.replace("{repository}", repository.as_str()),
        fields: Vec::new(),
        archive: StoredValue::new_local(None),
        signature: StoredValue::new_local(None),
    };
    let inputs = form.inputs(&Address::get().value("package").unwrap_or_default());
    let success = parts::anew(move || published.get().map(|release| success(&repository, release)));
    let form = upload_form::view(
        inputs,
        sending,
        Rc::new(move || form.start(sending, published)),
        success,
        move || published.set(None),
    );
    parts::card("publish", text::release_publish(), ().into_any(), parts::within("in", form))
}

impl Form {
    fn inputs(&mut self, package: &str) -> AnyView {
        let file = |input, chosen: ChosenFile| {
            parts::file_field(input, Box::new(move |file| chosen.set_value(file)))
        };
        let notes = Field::new();
        self.fields.push(("notes".to_owned(), notes));
        let details = vec![
            self.field(Input::optional("topics", text::release_topics()), ""),
            self.field(Input::optional("category", text::release_category()), ""),
            self.field(Input::optional("license", text::release_license()), ""),
            self.field(Input::optional("homepage", text::release_homepage()), ""),
        ];
        vec![
            file(
                Input::new("archive", text::release_archive()).help(text::release_archive_help()),
                self.archive,
            ),
            self.field(
                Input::optional("name", text::release_package()).help(text::release_package_help()),
                package,
            ),
            self.field(
                Input::optional("tag", text::release_tag()).help(text::release_tag_help()),
                "",
            ),
            self.field(Input::optional("description", text::publish_description()), ""),
            parts::within("fields", details.into_any()),
            parts::text_area(notes, Input::optional("notes", text::release_notes_optional())),
            file(
                Input::optional("signature", text::release_signature())
                    .help(text::release_signature_help()),
                self.signature,
            ),
        ]
        .into_any()
    }

    fn field(&mut self, input: Input, value: &str) -> AnyView {
        let field = Field::with(value);
        self.fields.push((input.id.clone(), field));
        parts::field(field, input)
    }

    fn body(&self) -> Result<FormData, JsValue> {
        let body = FormData::new()?;
        for (name, field) in self.fields.iter().filter(|(_, field)| !field.trimmed().is_empty()) {
            body.append_with_str(name, &field.trimmed())?;
        }
        // The archive is last, so that the server can check the rest before it receives it.
        for (name, chosen) in [("signature", self.signature), ("package", self.archive)] {
            if let Some(file) = chosen.get_value() {
                body.append_with_blob(name, &file)?;
            }
        }
        Ok(body)
    }

    /// Starts the upload, and returns its progress bar.
    fn start(&self, sending: Sending, published: RwSignal<Option<PublishedRelease>>) -> AnyView {
        published.set(None);
        let size = self.archive.get_value().map_or(0, |file| browser::whole(file.size()));
        let (sent, request) = (RwSignal::new(0), Put::open(&self.url, []));
        let body = self.body().map_err(|_| Failed::told(text::unreadable_file()));
        let running = StoredValue::new_local(request.clone().ok());
        on_cleanup(move || _ = running.try_with_value(|request| request.as_ref().map(Put::abort)));
        let upload = async move {
            let (request, body) = (request?, body?);
            let response =
                request.send(&body, Box::new(move |bytes| _ = sent.try_set(bytes))).await?;
            serde_json::from_str(&response).map_err(|_| Failed::Away)
        };
        spawn_local(async move {
            let result = upload.await;
            if sent.is_disposed() {
                return;
            }
            sending.works.set(false);
            match result {
                Ok(release) => published.set(Some(release)),
                // A browser also reports an early rejection of a large body as a network error.
                Err(Failed::Away) => {
                    sending.failed.set(Some(Failed::told(text::release_interrupted())));
                }
                Err(failed) => sending.failed.set(Some(failed)),
            }
        });
        let status = parts::anew(move || match sent.get() {
            sent if sent < size => text::upload_bytes(format::bytes(sent), format::bytes(size)),
            _ => text::release_checking(),
        });
        upload_form::progress(sent, size, status, sending)
    }
}

fn success(repository: &RepositoryName, release: PublishedRelease) -> AnyView {
    let PublishedRelease { name, version, zig_hash, warnings } = release;
    let open =
        parts::link_button("btn", text::view_package(), paths::of_package(repository, &name));
    let mut inside = vec![
        parts::note(Mood::Good, text::release_published(name, version), ().into_any(), open),
        parts::copy_field(text::zig_hash(), zig_hash),
    ];
    inside.extend(warnings.into_iter().map(|warning| {
        let warning = parts::data("", warning.into_any());
        parts::note(Mood::Warning, text::release_warning(), warning, ().into_any())
    }));
    view! { <div role="status">{inside}</div> }.into_any()
}
