//! The dialogs that ask for a name: "New folder" and "Rename".

use coffer_mgmt_api::{CreateJob, Entry, JobDestination, JobKind, ListObjects, OnConflict};
use coffer_types::{BucketName, ObjectKey};
use gloo_net::http::Method;
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::transfer::ConflictChoice;
use super::{Form, requests};
use crate::api::Failed;
use crate::pages::bucket::place::parent;
use crate::pages::bucket::target::{Item, Target};
use crate::parts::{self, Field, Input, Sheet};
use crate::{api, format, s3, text};

/// Creates the empty object with a trailing slash that S3 consoles use as a folder.
pub(super) fn new_folder(form: Form) -> AnyView {
    let name = Field::new();
    let input = Input { first: true, ..Input::new("folder-name", text::new_folder_name()) };
    let inside = parts::field(name, input);
    form.show(Sheet { title: text::new_folder(), inside, does: text::create() }, move |form| {
        let (page, place) = (form.page, form.page.place.get_untracked());
        let Some(key) = key_in(&place.prefix, name, true) else { return };
        let create = async move {
            let only_if_new = [("if-none-match".to_owned(), "*".to_owned())];
            s3::call(Method::PUT, &s3::url(&place.bucket, &key, &[]), &only_if_new, "").await
        };
        let create = async move {
            match create.await {
                Err(failed) if failed.status() == 412 => Ok(false),
                response => response.map(|_| true),
            }
        };
        form.sending.send(create, Vec::new(), move |is_created| {
            if is_created {
                page.bucket.pulse.now();
                page.dialog.set(None);
            } else {
                name.wrong.set(Some(text::new_folder_exists()));
            }
        });
    })
}

pub(super) fn rename(form: Form, item: Item) -> AnyView {
    let (name, conflict) = (Field::new(), ConflictChoice::new());
    let folder = parent(&item.key).to_owned();
    let old_name = &item.key[folder.len()..];
    name.value.set(old_name.strip_suffix('/').unwrap_or(old_name).to_owned());
    let help = text::rename_help();
    let input = Input { first: true, help, ..Input::new("new-name", text::rename_new_name()) };
    let sheet = Sheet {
        title: if item.is_folder { text::rename_folder() } else { text::rename_object() },
        inside: (
            parts::field(name, input),
            (!item.is_folder).then(|| conflict.view()),
            form.page.acl_note(),
            form.page.suspended_warning(),
        )
            .into_any(),
        does: text::rename_action(),
    };
    // With the old key as the base, the destination prefix replaces all of it.
    let target = Target::one(&item.key, item.clone());
    form.show(sheet, move |form| {
        let Some(prefix) = key_in(&folder, name, item.is_folder) else { return };
        if prefix == item.key {
            return name.wrong.set(Some(text::rename_unchanged()));
        }
        let (bucket, on_conflict) = (form.page.place.get_untracked().bucket, conflict.get());
        let to = JobDestination { bucket, prefix, on_conflict };
        let require_versioning = form.is_versioned();
        let moves = requests(&target, JobKind::Move).map(|job| CreateJob {
            destination: Some(to.clone()),
            require_versioning,
            ..job
        });
        let moves = moves.collect();
        if on_conflict == OnConflict::Replace {
            return form.start(&target, moves);
        }
        let (form, target, is_folder) = (form.clone(), target.clone(), item.is_folder);
        form.sending.works.set(true);
        spawn_local(async move {
            let is_taken = exists(&to.bucket, &to.prefix, is_folder).await;
            if form.sending.works.is_disposed() {
                return;
            }
            form.sending.works.set(false);
            match is_taken {
                Ok(true) if is_folder => name.wrong.set(Some(text::rename_folder_exists())),
                Ok(true) => name.wrong.set(Some(text::rename_exists())),
                // The job keeps an existing object by itself, but it would merge two folders.
                Err(failed) if is_folder => form.sending.failed.set(Some(failed)),
                Ok(false) | Err(_) => form.start(&target, moves),
            }
        });
    })
}

/// Whether an object has this key, or whether this folder holds anything.
async fn exists(bucket: &BucketName, key: &str, is_folder: bool) -> Result<bool, Failed> {
    let request = ListObjects { prefix: key.to_owned(), ..Default::default() };
    let has_key = |entry: &Entry| matches!(entry, Entry::Object(it) if it.key.as_str() == key);
    Ok(api::call(bucket, &request).await?.entries.iter().any(|entry| is_folder || has_key(entry)))
}

/// The key for the typed name in `folder`. If there is none, the field says why.
fn key_in(folder: &str, field: Field, is_folder: bool) -> Option<String> {
    let name = field.trimmed();
    let name = name.strip_suffix('/').filter(|_| is_folder).unwrap_or(&name);
    let key = format!("{folder}{name}{}", if is_folder { "/" } else { "" });
    let problem = if name.contains('/') || matches!(name, "" | "." | "..") {
        Some(text::object_name_rules())
    } else {
        ObjectKey::parse(key.as_str()).err().map(|error| format::sentence(&error.to_string()))
    };
    let is_valid = problem.is_none();
    field.wrong.set(problem);
    is_valid.then_some(key)
}
