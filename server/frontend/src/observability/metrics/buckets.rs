//! Metrics of what bucket settings do: lifecycle rules, tiers and encryption.

use std::fmt;

use coffer_storage_engine::keys::{EncryptionCounters, KeyServiceState, KeyServiceStatus};
use coffer_storage_engine::lifecycle::LifecycleCounters;
use coffer_storage_engine::tier::TierStatus;

use super::MetricWriter;

impl MetricWriter<'_, '_> {
    pub(super) fn lifecycle(&mut self, counters: &LifecycleCounters) -> Result<(), fmt::Error> {
        let removed = &counters.removed;
        self.counters(
            "lifecycle_removed",
            "Objects, noncurrent versions, delete markers and uploads that lifecycle rules removed",
            "kind",
            &[
                ("current", removed.current),
                ("noncurrent", removed.noncurrent),
                ("delete_marker", removed.markers),
                ("upload", removed.uploads),
            ],
        )?;
        self.counter(
            "lifecycle_removed_bytes",
            "Bytes that lifecycle rules removed",
            removed.bytes,
        )?;
        let help = "Versions whose storage class a lifecycle rule changed";
        self.counter("lifecycle_transitions", help, removed.transitions)?;
        let help = "Times that a version was due but kept because of its object lock";
        self.counter("lifecycle_locked", help, counters.locked)?;
        let help = "Steps of the lifecycle job that failed and are retried";
        self.counter("lifecycle_failures", help, counters.failures)
    }

    pub(super) fn tiers(&mut self, tiers: &[TierStatus]) -> Result<(), fmt::Error> {
        if tiers.is_empty() {
            return Ok(());
        }
        let mut gauge = |name, help, value: fn(&TierStatus) -> u64| {
            self.gauges(
                name,
                help,
                "class",
                tiers.iter().map(|it| (it.tier.name.clone(), value(it))),
            )
        };
        let help = "1 unless this node has found the tier unavailable";
        gauge("tier_up", help, |it| it.unavailable.is_none().into())?;
        gauge("tier_bytes", "Stored bytes of the versions in a tier", |it| it.counts.bytes)?;
        gauge("tier_versions", "Versions in a tier", |it| it.counts.versions)?;
        gauge("tier_queued_versions", "Versions that wait to move to a tier", |it| {
            it.counts.queued
        })?;
        let help = "Versions that wait to be restored from a tier";
        gauge("tier_restoring_versions", help, |it| it.counts.restoring)?;
        let help = "Bytes of deleted versions that are still in a tier";
        gauge("tier_deleted_bytes", help, |it| it.counts.deleted_bytes)?;
        let help = "Files of a tier that are missing or corrupt";
        gauge("tier_damaged_files", help, |it| it.counts.damaged)
    }

    pub(super) fn key_service(&mut self, status: &KeyServiceStatus) -> Result<(), fmt::Error> {
        if status.state == KeyServiceState::NotConfigured && status.unusable_keys == 0 {
            return Ok(());
        }
        let is_up = status.state == KeyServiceState::Available;
        self.gauge("key_service_up", "1 while the key service accepts this node", is_up.into())?;
        let help = "Named keys that this node cannot use because of the key service";
        self.gauge("key_service_unusable_keys", help, status.unusable_keys)
    }

    pub(super) fn encryption(&mut self, counters: &EncryptionCounters) -> Result<(), fmt::Error> {
        self.counter("encrypted_bytes", "Object bytes encrypted", counters.encrypted_bytes)?;
        self.counter("decrypted_bytes", "Object bytes decrypted", counters.decrypted_bytes)?;
        self.counters(
            "encryption_failures",
            "Reads and writes that failed for an unavailable key, a wrong customer key, or altered data",
            "reason",
            &[
                ("key_unavailable", counters.unavailable_keys),
                ("wrong_customer_key", counters.wrong_customer_keys),
                ("authentication", counters.failed_frames),
            ],
        )
    }
}
