//! The field for the key prefix of a rule or a report.

use coffer_types::BucketName;
use leptos::prelude::*;

use crate::location::Expected;
use crate::parts::LocationField;

/// A location that need not end at a folder.
#[derive(Clone, Copy)]
pub(super) struct PrefixField {
    pub(super) location: LocationField,
    stored: StoredValue<String>,
}

impl PrefixField {
    pub(super) fn new(stored: &str, bucket: Signal<Option<BucketName>>) -> Self {
        let location = LocationField::new(stored, bucket, Expected::Key);
        Self { location, stored: StoredValue::new(stored.to_owned()) }
    }

    /// An unchanged prefix is kept as it is: S3 clients can store one that begins with a slash.
    pub(super) fn read(self) -> Option<String> {
        let stored = self.stored.get_value();
        if self.location.field.value.get_untracked() == stored {
            return Some(stored);
        }
        self.location.read_path()
    }
}
