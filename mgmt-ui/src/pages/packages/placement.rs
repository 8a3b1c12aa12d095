//! Where a new repository keeps its objects. The default nearly always works, so these controls
//! appear only when the server rejects it.

use coffer_mgmt_api::CreateRepository;
use coffer_package_types::{Capabilities, SignaturePolicy};
use coffer_types::PackageFormat;
use leptos::prelude::*;

use super::settings;
use crate::api::Failed;
use crate::location::{Expected, Location};
use crate::parts::{self, Input, LocationField};
use crate::text;

/// A message that names one of these is about the repository's place.
const SUBJECTS: [&str; 3] = ["bucket", "prefix", "--signatures"];

#[derive(Clone, Copy)]
pub(super) struct Placement {
    location: LocationField,
    take_over: RwSignal<bool>,
    /// A position in [`SignaturePolicy::ALL`], counted from 1. The server rejects a takeover with 0.
    signatures: RwSignal<usize>,
}

impl Placement {
    pub(super) fn new() -> Self {
        Self {
            location: LocationField::new("", Signal::derive(|| None), Expected::Folder),
            take_over: RwSignal::new(false),
            signatures: RwSignal::new(0),
        }
    }

    /// `format` is a position in [`PackageFormat::ALL`].
    pub(super) fn view(self, failed: RwSignal<Option<Failed>>, format: RwSignal<usize>) -> AnyView {
        parts::flag("--bucket", text::repository_location());
        parts::flag("--prefix", text::repository_location());
        parts::flag("--take-over", text::repository_take_over());
        parts::flag("--signatures", text::signatures());
        let is_shown = Memo::new(move |was_shown: Option<&bool>| {
            let message = failed.get().map(|it| it.words().0).unwrap_or_default();
            was_shown == Some(&true) || SUBJECTS.into_iter().any(|it| message.contains(it))
        });
        let controls = move || {
            let input = Input::optional("repository-location", text::repository_location());
            vec![
                self.location.view(input.help(text::repository_location_help())),
                parts::checkbox(text::repository_take_over(), self.take_over),
            ]
        };
        let signatures = move || {
            self.asks_signatures(PackageFormat::ALL[format.get()]).then(|| {
                let mut labels = vec![text::signatures_unchosen()];
                labels.extend(settings::signature_labels());
                parts::choose("signatures", text::signatures(), labels, self.signatures)
            })
        };
        vec![
            parts::anew(move || is_shown.get().then(|| untrack(controls))),
            parts::anew(signatures),
        ]
        .into_any()
    }

    fn asks_signatures(self, format: PackageFormat) -> bool {
        self.take_over.get() && Capabilities::of(format).has_signatures
    }

    /// Adds the choices to a request. `None` if the location is invalid.
    pub(super) fn apply(self, mut create: CreateRepository) -> Option<CreateRepository> {
        if !self.location.field.trimmed().is_empty() {
            let Location { bucket, path } = self.location.read()?;
            create.bucket = Some(bucket);
            create.prefix = Some(path).filter(|it| !it.is_empty());
        }
        create.take_over = self.take_over.get_untracked();
        if untrack(|| self.asks_signatures(create.format)) {
            let chosen = self.signatures.get_untracked().checked_sub(1);
            create.terms.settings.signatures = chosen.map(|it| SignaturePolicy::ALL[it]);
        }
        Some(create)
    }
}
