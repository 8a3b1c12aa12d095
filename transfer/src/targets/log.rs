//! Remembers how the last test, import, backup or alert message of each target ended.
//!
//! The log is in memory, and only the leader's is shown. An entry counts only while its
//! target has the same settings, which holds even if another leader changed it in between.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use coffer_control_plane::targets::{Target, Targets};
use coffer_storage_engine::tier::TierStatus;
use coffer_types::{Clock, TargetName, Timestamp};

use crate::sync::lock;

/// The outcomes of the uses of a store's targets. Cheap to clone.
#[derive(Clone)]
pub struct TargetLog {
    targets: Targets,
    clock: Arc<dyn Clock>,
    entries: Arc<Mutex<BTreeMap<TargetName, Entry>>>,
    /// When each unavailable tier was first seen to be so.
    tier_outages: Arc<Mutex<BTreeMap<String, Timestamp>>>,
}

struct Entry {
    target: Target,
    outcomes: Outcomes,
}

/// What is known about a target with its current settings.
#[derive(Clone, Default)]
pub(super) struct Outcomes {
    /// Deliveries before this time had other settings.
    pub(super) saved_at: Timestamp,
    pub(super) last_success: Option<Timestamp>,
    /// Set unless a success has followed.
    pub(super) failure: Option<Failure>,
}

#[derive(Clone)]
pub(super) struct Failure {
    pub(super) since: Timestamp,
    pub(super) last: Timestamp,
    pub(super) error: String,
}

impl Entry {
    fn new(target: &Target) -> Self {
        Self { target: target.clone(), outcomes: Outcomes::default() }
    }
}

impl TargetLog {
    pub(crate) fn new(targets: Targets, clock: Arc<dyn Clock>) -> Self {
        Self { targets, clock, entries: Arc::default(), tier_outages: Arc::default() }
    }

    /// Records a use of a target with these settings, and its error if it failed.
    pub fn record(&self, name: &TargetName, target: &Target, error: Option<String>) {
        let now = self.clock.wall();
        self.change(name, target, |Entry { outcomes, .. }| {
            let since = outcomes.failure.as_ref().map_or(now, |it| it.since);
            outcomes.failure = error.map(|error| Failure { since, last: now, error });
            if outcomes.failure.is_none() {
                outcomes.last_success = Some(now);
            }
        });
    }

    /// Forgets everything about a target that was just created or changed.
    pub fn saved(&self, name: &TargetName, target: &Target) {
        let mut entry = Entry::new(target);
        entry.outcomes.saved_at = self.clock.wall();
        lock(&self.entries).insert(name.clone(), entry);
    }

    /// Forgets a target that was deleted.
    pub fn deleted(&self, name: &TargetName) {
        lock(&self.entries).remove(name);
    }

    /// Takes over the time of a delivery, so that the failure which it has ended does not return
    /// when its rule is deleted.
    pub(super) fn delivered(&self, name: &TargetName, time: Timestamp) {
        let mut entries = lock(&self.entries);
        if let Some(Entry { outcomes, .. }) = entries.get_mut(name)
            && time >= outcomes.saved_at
        {
            outcomes.last_success = outcomes.last_success.max(Some(time));
            outcomes.failure.take_if(|failure| failure.last < time);
        }
    }

    pub(super) fn tier_outages(&self, tiers: &[TierStatus]) -> BTreeMap<String, Timestamp> {
        let (mut known, now) = (lock(&self.tier_outages), self.clock.wall());
        let names = tiers.iter().filter(|it| it.unavailable.is_some()).map(|it| &it.tier.name);
        *known = names.map(|name| (name.clone(), *known.get(name).unwrap_or(&now))).collect();
        known.clone()
    }

    pub(super) fn all(&self) -> BTreeMap<TargetName, Outcomes> {
        let mut entries = lock(&self.entries);
        entries.retain(|name, entry| self.targets.is_current(name, &entry.target));
        entries.iter().map(|(name, entry)| (name.clone(), entry.outcomes.clone())).collect()
    }

    /// A long job may end after its target was changed, and then says nothing about it.
    fn change(&self, name: &TargetName, target: &Target, change: impl FnOnce(&mut Entry)) {
        let mut entries = lock(&self.entries);
        if self.targets.is_current(name, target) {
            let entry = entries.entry(name.clone()).or_insert_with(|| Entry::new(target));
            if entry.target != *target {
                *entry = Entry::new(target);
            }
            change(entry);
        }
    }
}
