//! The dialog that copies or moves objects, with its destination picker.

use coffer_mgmt_api::{
    CreateJob, Entry, JobDestination, JobKind, ListObjects, Objects, OnConflict, Versioning,
};
use coffer_types::BucketName;
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::{Form, requests, summary};
use crate::icon;
use crate::location::{Expected, Location};
use crate::pages::bucket::context::suspended_warning;
use crate::pages::bucket::controls;
use crate::pages::bucket::place::parent;
use crate::pages::bucket::target::Target;
use crate::pages::jobs::{DestinationBucket, Tally};
use crate::parts::{self, BucketNames, Field, Input, LocationField, Sheet};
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
    let (bucket, conflict) = (Field::with(source.bucket.as_str()), ConflictChoice::new());
    let within = Signal::derive(move || BucketName::parse(bucket.value.get().trim()).ok());
    let folder = LocationField::new(&target.base, within, Expected::Folder);
    let destination = DestinationBucket::follow(source.bucket.clone(), move || {
        folder.get().ok().map(|it| it.bucket)
    });
    let bucket_input = Input {
        among: Some(BucketNames::load().names),
        ..Input::new("destination-bucket", text::destination_bucket())
    };
    let folder_input = Input {
        optional: true,
        first: true,
        help: text::destination_folder_help(),
        ..Input::new("destination-folder", text::destination_folder())
    };
    let page = form.page;
    let changes_suspended_bucket = move || {
        destination.versioning() == Some(Versioning::Suspended)
            || (kind == JobKind::Move && page.versioning() == Some(Versioning::Suspended))
    };
    let inside = view! {
        {summary(&target, move || tally.with(Tally::objects))}
        {parts::field(bucket, bucket_input)}
        {folder.view(folder_input)}
        {destination.exposure()}
        {folder_picker(bucket, within, folder.field)}
        {conflict.view()}
        {page.acl_note()}
        {suspended_warning(changes_suspended_bucket)}
    };
    let (title, does) = if kind == JobKind::Move {
        (text::move_objects(), text::move_action())
    } else {
        (text::copy_objects(), text::copy())
    };
    let sheet = Sheet { title, inside: inside.into_any(), does };
    form.show_blocked(
        sheet,
        move || destination.is_loading(),
        move |form| {
            if bucket.read(BucketName::parse).is_none() {
                return;
            }
            let Some(Location { bucket, path: prefix }) = folder.read() else { return };
            if bucket == source.bucket && prefix == target.base {
                return folder.field.wrong.set(Some(text::destination_is_source()));
            }
            let destination = Some(JobDestination { bucket, prefix, on_conflict: conflict.get() });
            let require_versioning = kind == JobKind::Move && form.is_versioned();
            let counted_at =
                tally.with_untracked(Tally::counted_at).filter(|_| kind == JobKind::Move);
            let jobs = requests(&target, kind).map(|request| CreateJob {
                destination: destination.clone(),
                require_versioning,
                counted_at: counted_at.clone(),
                ..request
            });
            form.start(&target, jobs.collect());
        },
    )
}

/// The folders that start with what is typed, as buttons that fill in the field.
fn folder_picker(bucket: Field, within: Signal<Option<BucketName>>, folder: Field) -> AnyView {
    let listing = RwSignal::new(None::<Objects>);
    let location = Memo::new(move |_| {
        Location::parse(&folder.value.get(), within.get().as_ref(), Expected::Key).ok()
    });
    Effect::new(move |_| {
        let requested = location.get();
        let Some(Location { bucket: name, path: prefix }) = requested.clone() else {
            return listing.set(None);
        };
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
            // The typed text may have named another bucket.
            if let Some(location) = location.get_untracked() {
                bucket.value.set(location.bucket.to_string());
            }
            folder.value.set(prefix.clone());
            folder.wrong.set(None);
        })
    };
    let up = move || {
        let prefix = location.get()?.path;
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
