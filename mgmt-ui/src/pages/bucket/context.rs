//! What the parts of a bucket's page share.

use coffer_mgmt_api::{Bucket, Versioning};
use leptos::prelude::*;

use super::Place;
use crate::live::Live;

/// An operation that needs a dialog.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    Rename,
    Copy,
    Move,
    Delete,
}

/// The state of a bucket's page.
#[derive(Clone, Copy)]
pub(super) struct BucketPage {
    pub(super) place: Memo<Place>,
    /// Fails with 403 for a user who may use only a prefix of the bucket.
    pub(super) bucket: Live<Bucket>,
    /// The open dialog.
    pub(super) dialog: RwSignal<Option<(Action, String)>>,
}

impl BucketPage {
    /// Opens the dialog of `action` for the current version of one object.
    pub(super) fn open_dialog(self, action: Action, key: &str) {
        self.dialog.set(Some((action, key.to_owned())));
    }

    /// The bucket's versioning state; `None` while it is not known.
    pub(super) fn versioning(self) -> Option<Versioning> {
        self.bucket.value.with(|bucket| bucket.as_ref().map(|bucket| bucket.versioning))
    }
}
