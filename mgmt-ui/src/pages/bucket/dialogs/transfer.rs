//! The dialog that copies or moves objects, with its destination picker.

use coffer_mgmt_api::{
    CreateJob, Entry, JobDestination, JobKind, ListBuckets, ListObjects, Objects, OnConflict,
    Versioning,
};
use coffer_types::BucketName;
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::{Form, requests, summary};
use crate::icon;
use crate::pages::bucket::context::suspended_warning;
use crate::pages::bucket::controls;
use crate::pages::bucket::place::parent;
use crate::pages::bucket::target::Target;
use crate::pages::jobs::Tally;
use crate::parts::{self, Field, Input, Sheet};
use crate::{api, format, text};

/// The choice between skipping and replacing objects that exist at the destination.
#[derive(Clone, Copy)]
pub(super) struct ConflictChoice(RwSignal<usize>);

impl ConflictChoice {
    pub(super) fn new() -> Self {
        Self(RwSignal::new(0))
    }

    pub(super) fn view(self) -> AnyView {
        let options = vec![text::conflict_skip(), text::conflict_replace()];
        parts::choose("on-conflict", text::on_conflict(), options, self.0)
    }

    pub(super) fn get(self) -> OnConflict {
        if self.0.get_untracked() == 0 { OnConflict::Skip } else { OnConflict::Replace }
    }
}

pub(super) fn view(form: Form, target: Target, kind: JobKind) -> AnyView {
    let source = form.page.place.get();
    let tally = target.count(&source, false);
    let (bucket, folder, conflict) = (Field::new(), Field::new(), ConflictChoice::new());
    bucket.value.set(source.bucket.to_string());
    folder.value.set(target.base.clone());
    let bucket_input = Input {
        among: Some(bucket_names()),
        ..Input::new("destination-bucket", text::destination_bucket())
    };
    let folder_input = Input {
        optional: true,
        first: true,
        help: text::destination_folder_help(),
        ..Input::new("destination-folder", text::destination_folder())
    };
    let (page, listing) = (form.page, RwSignal::new(None::<Objects>));
    let changes_suspended_bucket = move || {
        let destination = listing.with(|listing| listing.as_ref().map(|it| it.versioning));
        destination == Some(Versioning::Suspended)
            || (kind == JobKind::Move && page.versioning() == Some(Versioning::Suspended))
    };
    let inside = view! {
        {summary(&target, move || tally.with(Tally::objects))}
        {parts::field(bucket, bucket_input)}
        {parts::field(folder, folder_input)}
        {folder_picker(bucket, folder, listing)}
        {conflict.view()}
        {page.acl_note()}
        {suspended_warning(changes_suspended_bucket)}
    };
    let (title, does) = if kind == JobKind::Move {
        (text::move_objects(), text::move_action())
    } else {
        (text::copy_objects(), text::copy())
    };
    form.show(Sheet { title, inside: inside.into_any(), does }, move |form| {
        let Some(bucket) = bucket.read(BucketName::parse) else { return };
        let mut prefix = folder.value.get_untracked();
        if prefix == "/" {
            prefix.clear();
        } else if !prefix.is_empty() && !prefix.ends_with('/') {
            prefix.push('/');
        }
        if bucket == source.bucket && prefix == target.base {
            return folder.wrong.set(Some(text::destination_is_source()));
        }
        let destination = Some(JobDestination { bucket, prefix, on_conflict: conflict.get() });
        let require_versioning = kind == JobKind::Move && form.is_versioned();
        let jobs = requests(&target, kind).map(|request| CreateJob {
            destination: destination.clone(),
            require_versioning,
            ..request
        });
        form.start(&target, jobs.collect());
    })
}

/// The first page of bucket names, as suggestions. Any other name can be typed.
fn bucket_names() -> RwSignal<Vec<String>> {
    let names = RwSignal::new(Vec::new());
    spawn_local(async move {
        if let Ok(page) = api::call(&(), &ListBuckets::default()).await {
            names.set(page.buckets.iter().map(|bucket| bucket.name.to_string()).collect());
        }
    });
    names
}

/// The folders that start with what is typed, as buttons that fill in the field.
fn folder_picker(bucket: Field, folder: Field, listing: RwSignal<Option<Objects>>) -> AnyView {
    let location = Memo::new(move |_| {
        let name = BucketName::parse(bucket.value.get().trim()).ok()?;
        Some((name, folder.value.get()))
    });
    Effect::new(move |_| {
        let requested = location.get();
        let Some((name, prefix)) = requested.clone() else { return listing.set(None) };
        spawn_local(async move {
            // A user may be allowed to write where they cannot list, so a failure is no error.
            let response = api::call(&name, &ListObjects { prefix, ..Default::default() }).await;
            if location.try_get_untracked() == Some(requested) {
                listing.set(response.ok());
            }
        });
    });
    let choice = move |outline, label, prefix: String| {
        controls::button(outline, label, None, move || {
            folder.value.set(prefix.clone());
            folder.wrong.set(None);
        })
    };
    let up = move || {
        let prefix = folder.value.get();
        let above = parent(&prefix).to_owned();
        (!prefix.is_empty()).then(|| choice(icon::SORT_UP, text::parent_folder(), above))
    };
    let folders = move || {
        let Objects { entries, next, .. } = listing.get()?;
        let folders = entries.into_iter().filter_map(|entry| match entry {
            Entry::Folder(prefix) => {
                Some(choice(icon::FOLDER, format::name(&prefix[parent(&prefix).len()..]), prefix))
            }
            Entry::Object(_) => None,
        });
        let more = next.map(|_| view! { <p class="sub">{text::destination_more_folders()}</p> });
        Some((parts::data("folders", folders.collect::<Vec<_>>().into_any()), more))
    };
    parts::within("folder-picker", (parts::anew(up), parts::anew(folders)).into_any())
}
