//! The form that publishes a file. Its fields are those of the schema's publish route.

use std::collections::BTreeMap;
use std::rc::Rc;

use coffer_mgmt_api::{GetPublishForm, PublishArtifact, PublishForm, Tag};
use coffer_types::RepositoryName;
use leptos::prelude::*;
use leptos::task::spawn_local;
use web_sys::File;

use super::upload::{Job, Phase, Published, Upload};
use crate::address::Address;
use crate::api::{self, Failed};
use crate::pages::controls;
use crate::pages::packages::{paths, upload_form};
use crate::parts::{self, Field, Input, Mood, Pairs, Sending};
use crate::{browser, format, package_name, text};

pub(super) fn view(at: RepositoryName) -> AnyView {
    let (repository, address) = (at.clone(), Address::get());
    let inputs = async move { api::call(&repository, &GetPublishForm {}).await };
    let form = controls::load_once(inputs, move |inputs| {
        if !inputs.can_publish {
            return parts::within("sub", text::publish_no_route().into_any());
        }
        Form::new(at.clone(), inputs, &address.value("package").unwrap_or_default()).view()
    });
    parts::card("publish", text::publish_title(), ().into_any(), parts::within("in", form))
}

/// What the user has entered.
struct Form {
    at: RepositoryName,
    name_template: String,
    fields: Vec<(String, Field)>,
    description: Field,
    labels: Pairs,
    file: StoredValue<Option<File>, LocalStorage>,
}

impl Form {
    fn new(at: RepositoryName, inputs: PublishForm, package: &str) -> Self {
        let mut known = package_name::split(&inputs.package_name, package).unwrap_or_default();
        let field = |name: String| {
            let field = Field::new();
            field.value.set(known.remove(&name).unwrap_or_default());
            (name, field)
        };
        Self {
            at,
            fields: inputs.fields.into_iter().map(field).collect(),
            name_template: inputs.package_name,
            description: Field::new(),
            labels: Pairs::new(Vec::new()),
            file: StoredValue::new_local(None),
        }
    }

    fn inputs(&self) -> AnyView {
        let fields = self.fields.iter().enumerate().map(|(index, (name, field))| {
            parts::field(*field, Input::new(&format!("field-{index}"), format::capitalized(name)))
        });
        let description = Input::new("description", text::publish_description());
        let file = self.file;
        vec![
            parts::data("fields", fields.collect::<Vec<_>>().into_any()),
            parts::field(self.description, Input { optional: true, ..description }),
            self.labels.view(text::labels(), text::label_add()),
            parts::file_field(
                Input::new("file", text::publish_file()),
                Box::new(move |chosen| file.set_value(chosen)),
            ),
        ]
        .into_any()
    }

    fn job(&self) -> Result<Job, Failed> {
        let file = self.file.get_value().ok_or_else(|| Failed::told(text::publish_no_file()))?;
        let (mut fields, mut labels) = (BTreeMap::new(), BTreeMap::new());
        for (name, field) in &self.fields {
            fields.insert(name.clone(), field.trimmed());
        }
        for Tag { key, value } in self.labels.filled() {
            let key = key.trim();
            if key.is_empty() || labels.insert(key.to_owned(), value).is_some() {
                return Err(Failed::told(text::label_keys_invalid()));
            }
        }
        let package = package_name::compose(&self.name_template, &fields);
        let description = self.description.trimmed();
        let request = PublishArtifact { fields, description, labels, digest: None };
        Ok(Job { repository: self.at.clone(), package, request, file })
    }

    fn view(self) -> AnyView {
        let (sending, published) = (Sending::new(), RwSignal::new(None));
        let (inputs, at) = (self.inputs(), self.at.clone());
        let success = parts::anew(move || published.get().map(|published| success(&at, published)));
        upload_form::view(
            inputs,
            sending,
            Rc::new(move || start(&self, sending, published)),
            success,
            move || published.set(None),
        )
    }
}

/// Starts the upload, and returns its progress bar.
fn start(form: &Form, sending: Sending, published: RwSignal<Option<Published>>) -> AnyView {
    published.set(None);
    let (job, upload) = (form.job(), Upload::new());
    let size = job.as_ref().map_or(0, |job| browser::whole(job.file.size()));
    spawn_local(async move {
        let result = async { upload.run(job?).await }.await;
        if !upload.is_canceled() {
            sending.works.set(false);
            match result {
                Ok(stored) => published.set(Some(stored)),
                Err(failed) => sending.failed.set(Some(failed)),
            }
        }
    });
    let status = move || match upload.phase.get() {
        Phase::Hashing => text::publish_hashing(),
        Phase::Sending => {
            text::upload_bytes(format::bytes(upload.bytes.get()), format::bytes(size))
        }
        Phase::Waiting(why) => text::upload_retrying(format::sentence(&why)),
    };
    upload_form::progress(upload.bytes, size, parts::anew(status), sending)
}

fn success(at: &RepositoryName, published: Published) -> AnyView {
    let Published { package, digest, is_new } = published;
    let what = if is_new { text::publish_done() } else { text::publish_done_before() };
    let to = paths::of_package(at, &package);
    let open = (!package.is_empty()).then(|| parts::link_button("btn", text::view_package(), to));
    let why = text::digests_match().into_any();
    let inside = vec![
        parts::note(Mood::Good, what, why, open.into_any()),
        parts::copy_field(text::digest(), digest),
    ];
    view! { <div role="status">{inside}</div> }.into_any()
}
