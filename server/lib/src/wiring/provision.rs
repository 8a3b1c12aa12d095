//! Applies the `provision.*` settings to an open store.

use std::sync::Arc;

use coffer_access::Store;
use coffer_control_plane::{BucketSettings, ChangeQueue, Iam, Provision, ProvisionFailure};
use coffer_environment::failure::Failure;

use super::OpenStore;

/// The parts of a store that provisioning changes.
pub(super) struct Provisioner {
    changes: ChangeQueue,
    iam: Iam,
    buckets: BucketSettings,
    store: Store,
}

impl Provisioner {
    pub(super) fn of(open: &OpenStore) -> Self {
        Self {
            changes: open.changes.clone(),
            iam: open.iam.clone(),
            buckets: open.bucket_settings.clone(),
            store: Store::new(open.engine.clone(), Arc::clone(&open.access)),
        }
    }

    pub(super) async fn apply(&self, provision: &Provision) -> Vec<ProvisionFailure> {
        provision.apply(&self.changes, &self.iam, &self.buckets, &self.store).await
    }

    /// Fails if a retry may succeed, and otherwise warns of what needs an operator.
    pub(super) async fn apply_or_retry(&self, provision: &Provision) -> Result<(), Failure> {
        let failures = self.apply(provision).await;
        if let Some(failure) = failures.iter().find(|failure| failure.is_transient()) {
            return Err(Failure::from_error(failure));
        }
        warn(&failures);
        Ok(())
    }
}

/// Failures do not stop the server: freeing space or creating a missing policy needs it running.
pub(super) fn warn(failures: &[ProvisionFailure]) {
    for failure in failures {
        tracing::warn!("{}", Failure::from_error(failure));
    }
}
