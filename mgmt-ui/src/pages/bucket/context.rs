//! What the parts of a bucket's page share.

use std::collections::BTreeSet;

use coffer_mgmt_api::{Bucket, Versioning};
use leptos::prelude::*;

use super::permissions::BYPASS_GOVERNANCE;
use super::place::parent;
use super::target::{Item, Target};
use super::{Place, controls};
use crate::live::Live;
use crate::parts::{self, Mood};
use crate::text;

/// An operation on selected objects that needs a dialog.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    Rename,
    Copy,
    Move,
    Delete,
    Restore,
    Share,
}

/// A dialog of the page.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum OpenDialog {
    NewFolder,
    Rewind,
    Action(Action, Target),
}

/// The selected rows, on all pages of the folder.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Selected {
    /// The rows that are ticked or, with `everything_under`, those that are not.
    pub(super) items: BTreeSet<Item>,
    /// If set, every key with this prefix is selected, whether or not its row has been loaded.
    pub(super) everything_under: Option<String>,
}

impl Selected {
    pub(super) fn contains(&self, item: &Item) -> bool {
        self.items.contains(item) != self.everything_under.is_some()
    }

    pub(super) fn set(&mut self, item: Item, is_selected: bool) {
        if is_selected == self.everything_under.is_some() {
            self.items.remove(&item);
        } else {
            self.items.insert(item);
        }
    }
}

/// The state of a bucket's page.
#[derive(Clone, Copy)]
pub(super) struct BucketPage {
    pub(super) place: Memo<Place>,
    /// Fails with 403 for a user who may use only a prefix of the bucket.
    pub(super) bucket: Live<Bucket>,
    /// The bucket, also for such a user.
    pub(super) entry: Memo<Option<Bucket>>,
    /// What the last listing reported, which such a user does get.
    pub(super) listed_versioning: RwSignal<Option<Versioning>>,
    /// The actions that the user may not use in this bucket.
    pub(super) denied_actions: Memo<Vec<&'static str>>,
    pub(super) dialog: RwSignal<Option<OpenDialog>>,
    pub(super) selected: RwSignal<Selected>,
}

impl BucketPage {
    /// Names the first of `actions` that the user may not use in this bucket.
    pub(super) fn denied(self, actions: &[&str]) -> Option<String> {
        self.denied_actions.with(|denied| {
            actions.iter().find(|action| denied.contains(action)).map(text::needs_permission)
        })
    }

    /// Makes the calling view render again when the user's permissions turn out to be different.
    pub(super) fn track_permissions(self) {
        self.denied_actions.with(|_| ());
    }

    /// A button that is disabled, and says why, unless the user may use all of `actions` here.
    pub(super) fn button(
        self,
        class: &'static str,
        label: String,
        actions: &'static [&'static str],
        on_click: impl Fn() + 'static,
    ) -> AnyView {
        controls::guarded(
            class,
            label,
            Signal::derive(move || self.denied(actions)),
            Box::new(on_click),
        )
    }

    /// Opens the dialog of `action` for the current version of one object.
    pub(super) fn open_dialog(self, action: Action, key: &str) {
        self.open_for(action, Target::one(parent(key), Item::object(key)));
    }

    /// Opens the dialog of `action` for any objects and folders.
    pub(super) fn open_for(self, action: Action, target: Target) {
        self.dialog.set(Some(OpenDialog::Action(action, target)));
    }

    /// The bucket's versioning state; `None` while it is not known.
    pub(super) fn versioning(self) -> Option<Versioning> {
        let known = self.bucket.value.with(|bucket| bucket.as_ref().map(|it| it.versioning));
        known.or_else(|| self.listed_versioning.get())
    }

    /// Whether the bucket is known to hold previous versions, or to have held them.
    pub(super) fn has_versions(self) -> bool {
        self.versioning().is_some_and(|versioning| versioning != Versioning::Off)
    }

    /// Whether the bucket is known to have object lock.
    pub(super) fn has_lock(self) -> bool {
        self.bucket.value.with(|bucket| bucket.as_ref().is_some_and(|it| it.object_lock))
    }

    /// The checkbox that bypasses governance retention, for users who may do that.
    pub(super) fn bypass_option(self, bypass: RwSignal<bool>) -> Option<AnyView> {
        let is_allowed = self.denied(&[BYPASS_GOVERNANCE]).is_none();
        is_allowed.then(|| parts::checkbox(text::retention_bypass(), bypass))
    }

    /// In a bucket with ACLs, the note that a copied or moved object loses its ACL.
    pub(super) fn acl_note(self) -> Option<AnyView> {
        let access = self.bucket.value.with_untracked(|bucket| bucket.as_ref()?.access.clone())?;
        access
            .acls_enabled
            .then(|| view! { <p class="sub">{text::acl_not_copied()}</p> }.into_any())
    }

    /// While versioning is suspended, the warning that a change destroys the null version.
    pub(super) fn suspended_warning(self) -> AnyView {
        suspended_warning(move || self.versioning() == Some(Versioning::Suspended))
    }

    /// The selection, as the target of an action.
    pub(super) fn target(self) -> Target {
        let base = self.place.with(|place| place.prefix.clone());
        let Selected { items, everything_under } = self.selected.get();
        let items = items.into_iter().collect();
        match everything_under {
            Some(prefix) => Target { except: items, ..Target::one(&base, Item::folder(&prefix)) },
            None => Target { base, items, except: Vec::new() },
        }
    }
}

/// The warning that a change destroys the null version, while `is_shown` returns true.
pub(super) fn suspended_warning(is_shown: impl Fn() -> bool + Send + Sync + 'static) -> AnyView {
    let is_shown = Memo::new(move |_| is_shown());
    let note = || {
        let why = text::write_while_suspended().into_any();
        parts::note(Mood::Warning, text::versioning_is_suspended(), why, ().into_any())
    };
    parts::anew(move || is_shown.get().then(note))
}
