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
    /// A text that is taken literally.
    stored: Option<StoredValue<String>>,
}

impl LocationField {
    pub(crate) fn new(text: &str, within: Signal<Option<BucketName>>, expected: Expected) -> Self {
        Self { field: Field::with(text), within, expected, stored: None }
    }

    /// The prefix of a rule, which need not end at a folder. While it is unchanged it is literal:
    /// S3 clients can store one that begins with a slash.
    pub(crate) fn prefix(stored: &str, within: Signal<Option<BucketName>>) -> Self {
        let field = Self::new(stored, within, Expected::Key);
        Self { stored: Some(StoredValue::new(stored.to_owned())), ..field }
    }

    /// What the text means. Reactive.
    pub(crate) fn get(self) -> Result<Location, String> {
        self.field.value.with(|typed| self.parse(typed))
    }

    fn parse(self, typed: &str) -> Result<Location, String> {
        let is_stored = self.stored.is_some_and(|stored| stored.with_value(|it| it == typed));
        match self.within.get() {
            Some(bucket) if is_stored => Ok(Location { bucket, path: typed.to_owned() }),
            within => Location::parse(typed, within.as_ref(), self.expected),
        }
    }

    /// The path that `typed` means, which cannot be in another bucket.
    pub(super) fn parse_path(self, typed: &str) -> Result<String, String> {
        let parsed = untrack(|| self.parse(typed));
        let Location { bucket, path } = parsed.map_err(|error| format::sentence(&error))?;
        match self.within.get_untracked() {
            Some(within) if within != bucket => Err(text::location_is_elsewhere(&within)),
            _ => Ok(path),
        }
    }

    /// The location for a submitted form. If there is none, the field says why.
    pub(crate) fn read(self) -> Option<Location> {
        let read = untrack(|| self.get());
        self.field.wrong.set(read.as_ref().err().map(|error| format::sentence(error)));
        read.ok()
    }

    /// Like [`Self::read`], for a path that cannot be in another bucket.
    pub(crate) fn read_path(self) -> Option<String> {
        let read = self.parse_path(&self.field.value.get_untracked());
        self.field.wrong.set(read.as_ref().err().cloned());
        read.ok()
    }

    pub(crate) fn view(self, input: Input) -> AnyView {
        let reading = move || {
            let shown = format::name(&self.get().ok()?.to_string());
            Some(view! { {text::location_is()}" "<code data-server="">{shown}</code> })
        };
        view! { {field(self.field, input)}<p class="sub location">{anew(reading)}</p> }.into_any()
    }
}
