//! What the buttons of the page do.

use coffer_mgmt_api::{AccessKey, ChangeAccessKey};
use leptos::prelude::*;
use leptos::task::spawn_local;

use crate::api::{self, Failed};
use crate::live::Pulse;

/// What is open above the page.
#[derive(Clone)]
pub(super) enum Open {
    /// The form for this key.
    Change(AccessKey),
    /// The form that rotates it.
    Rotate(AccessKey),
    /// The question about deleting it.
    Delete(AccessKey),
}

/// What all parts of the page share.
#[derive(Clone, Copy)]
pub(crate) struct Acts {
    pub(super) pulse: Pulse,
    pub(super) open: RwSignal<Option<Open>>,
    /// Why something was not done.
    pub(super) failed: RwSignal<Option<Failed>>,
}

impl Acts {
    /// Nothing is open.
    pub(crate) fn new(pulse: Pulse) -> Self {
        Self { pulse, open: RwSignal::new(None), failed: RwSignal::new(None) }
    }

    /// Closes what is open.
    pub(super) fn close(self) {
        self.open.set(None);
    }

    /// Deactivates or activates a key. It does not ask first, because a leak is urgent.
    pub(super) fn switch(self, key: &AccessKey) {
        let id = key.id;
        let change = ChangeAccessKey { active: !key.active, ..same(key) };
        spawn_local(async move {
            self.failed.set(api::call(&id, &change).await.err());
            self.pulse.now();
        });
    }
}

/// What changes nothing of a key as it was read.
pub(super) fn same(key: &AccessKey) -> ChangeAccessKey {
    ChangeAccessKey {
        active: key.active,
        about: key.about.clone(),
        ends: key.ends,
        policy: key.policy.clone(),
        seen: Some(key.changed),
    }
}
