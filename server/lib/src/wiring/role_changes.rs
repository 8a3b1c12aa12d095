//! Applies the configured accounts and the `provision.*` settings when a standby becomes the primary.
//!
//! Unlike a start, a promotion closes no account: an incomplete configuration must not lock out the
//! primary's clients in the middle of a failover.

use std::sync::Arc;
use std::time::Duration;

use coffer_access::Access;
use coffer_cluster::{Agreement, Node};
use coffer_control_plane::{Bootstrap, BootstrapAccount, ChangeQueue, Provision};
use coffer_environment::config::Settings;
use coffer_environment::failure::Failure;
use coffer_storage_engine::Engine;
use coffer_storage_engine::jobs::{self, JobSpec, Step};
use tokio::time::sleep;

use super::OpenStore;
use super::provision::Provisioner;

const INTERVAL: Duration = Duration::from_millis(250);

/// The job that follows the role of this site.
pub(crate) struct RoleChanges {
    accounts: Vec<BootstrapAccount>,
    provision: Provision,
    engine: Engine,
    /// `None` without peers.
    node: Option<Node>,
    access: Arc<Access>,
    changes: ChangeQueue,
    provisioner: Provisioner,
}

impl RoleChanges {
    pub(crate) fn of(settings: &Settings, store: &OpenStore) -> Self {
        Self {
            accounts: settings.bootstrap_accounts.clone(),
            provision: settings.provision.clone(),
            engine: store.engine.urgent(),
            node: store.member.as_ref().map(|member| member.node.clone()),
            access: Arc::clone(&store.access),
            changes: store.changes.clone(),
            provisioner: Provisioner::of(store),
        }
    }

    /// Runs until it is dropped.
    pub(crate) async fn run(self) {
        self.engine.run_job(JobSpec::leader("role-changes"), || self.follow()).await;
    }

    async fn follow(&self) {
        // A task's term is the leader's until the role changes, and a primary's start needs no repeat.
        let term = self.engine.leader_term().filter(|_| !self.access.is_standby());
        let mut applied = term.map(|term| term.0);
        loop {
            let (step, current) = (Step::begin(), self.access.task_term());
            let result = if current == applied { Ok(true) } else { self.apply().await };
            match result {
                Ok(true) => {
                    applied = current;
                    step.succeed();
                }
                Ok(false) => step.postpone(),
                Err(error) => step.fail(&error.to_string()),
            }
            jobs::pause(sleep(INTERVAL)).await;
        }
    }

    /// Returns false while it waits for all nodes to have the same settings.
    async fn apply(&self) -> Result<bool, Failure> {
        let changes = self.changes.lock().await;
        let noted = Bootstrap::note_as_standby(&self.engine, &self.accounts).await;
        noted.and_then(|()| self.access.refresh()).map_err(|error| Failure::from_error(&error))?;
        if !self.access.is_standby() {
            if self.node.as_ref().is_some_and(|it| !matches!(it.settings_agree(), Agreement::All)) {
                return Ok(false);
            }
            let bootstrap = Bootstrap::new(&self.access);
            let opened = bootstrap.open_accounts(&self.engine, self.accounts.clone()).await;
            opened.map_err(|error| Failure::from_error(&error))?;
        }
        drop(changes);
        self.provisioner.apply_or_retry(&self.provision).await.map(|()| true)
    }
}
