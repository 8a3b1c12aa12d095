//! The field for a place in a bucket. It shows how it has read the text.

use coffer_types::BucketName;
use leptos::prelude::*;

use super::{Field, Input, anew, field};
use crate::location::{Expected, Location};
use crate::{format, text};

/// The state of such a field.
#[derive(Clone, Copy)]
pub(crate) struct LocationField {
    pub(crate) field: Field,
    /// The bucket of a path that names none; see [`Location::parse`].
    within: Signal<Option<BucketName>>,
    expected: Expected,
}

impl LocationField {
    pub(crate) fn new(text: &str, within: Signal<Option<BucketName>>, expected: Expected) -> Self {
        Self { field: Field::with(text), within, expected }
    }

    /// What the text means. Reactive.
    pub(crate) fn get(self) -> Result<Location, String> {
        let within = self.within.get();
        self.field.value.with(|typed| Location::parse(typed, within.as_ref(), self.expected))
    }

    /// The location for a submitted form. If there is none, the field says why.
    pub(crate) fn read(self) -> Option<Location> {
        let read = untrack(|| self.get());
        self.field.wrong.set(read.as_ref().err().map(|error| format::sentence(error)));
        read.ok()
    }

    /// Like [`Self::read`], for a path that cannot be in another bucket.
    pub(crate) fn read_path(self) -> Option<String> {
        let Location { bucket, path } = self.read()?;
        let other = self.within.get_untracked().filter(|within| *within != bucket);
        self.field.wrong.set(other.as_ref().map(text::location_is_elsewhere));
        other.is_none().then_some(path)
    }

    pub(crate) fn view(self, input: Input) -> AnyView {
        let reading = move || {
            let shown = format::name(&self.get().ok()?.to_string());
            Some(view! { {text::location_is()}" "<code data-server="">{shown}</code> })
        };
        view! { {field(self.field, input)}<p class="sub location">{anew(reading)}</p> }.into_any()
    }
}
