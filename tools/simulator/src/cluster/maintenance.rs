//! Backups, scrubs and offline checks of a cluster, and the full drives and bit rot that they meet.

use std::time::Duration;

use coffer_storage_engine::backup::{BackupError, BackupOptions, Progress};
use coffer_storage_engine::check;
use coffer_storage_engine::format::record::RecordKind;

use super::options::ClusterScenario;
use super::testbed::Testbed;
use crate::disk::Restart;
use crate::fleet::fates::Fate;
use crate::rng::Rng;
use crate::rot::{PieceKind, pieces};
use crate::scenario::{Checked, describe, wrong};
use crate::workload::Backups;

impl Testbed {
    /// A backup may fail, but one that succeeds lacks nothing. Its target is so slow that objects are
    /// deleted and shards are moved meanwhile.
    pub(super) async fn back_up(&self) -> Checked {
        let Some(leader) = self.leader() else { return Ok(()) };
        let Some(node) = self.node(leader) else { return Ok(()) };
        let Some(ports) = self.machine(leader).ports.clone() else { return Ok(()) };
        let backup = async move {
            let engine = node.engine();
            let term = engine.leader_term_of(engine.barrier().await.ok()?)?;
            let repository = Backups::repository(&ports, Duration::from_millis(200));
            let options = BackupOptions { keep: 1, ..BackupOptions::default() };
            let copy = async {
                let snapshot = engine.snapshot(u64::MAX)?;
                let expected = snapshot.rows_digest()?;
                let made = snapshot.back_up(&repository, options, &Progress::default()).await?;
                let differs = Backups::differs(&ports, made.number, expected).await;
                assert!(!differs, "backup {} differs from its snapshot", made.number);
                Ok::<_, BackupError>(made)
            };
            Some(term.scope(Box::pin(copy)).await.map(|made| made.summary.lacking))
        };
        self.note("backup begins", leader);
        match self.spawn_on(leader, backup).await.flatten() {
            Some(Ok(0)) => self.event("backup made", leader),
            Some(Ok(lacking)) => {
                return wrong(format!("a backup on n{leader} lacks {lacking} extents"));
            }
            // Extents that were collected too early look like those of a node that is away.
            failed if self.scenario == ClusterScenario::Backup => {
                return wrong(format!(
                    "no fault explains a failed backup on n{leader}: {failed:?}"
                ));
            }
            failed => self.event("backup failed", failed),
        }
        Ok(())
    }

    pub(super) async fn back_up_under_writes(&self) -> Checked {
        let members = self.members();
        self.put_some(6, &members).await?;
        futures::future::try_join(self.back_up(), self.put_some(6, &members)).await.map(drop)
    }

    /// Another program fills one or all drives of a machine for a while.
    pub(super) async fn fill_drives(&self) -> Checked {
        let number = self.victim();
        let mut drives = self.machine(number).drives.clone();
        if self.chance(1, 2) {
            drives = vec![self.pick(&drives)];
        }
        self.event("drives full", &drives);
        self.ledger.lock().may_be_full = true;
        self.machine(number).state.lock().may_fail = true;
        self.machine(number).fates.lock().extend(drives.into_iter().map(|root| (root, Fate::Full)));
        self.endure().await;
        self.endure().await;
        self.note("space is free again", number);
        self.machine(number).fates.lock().retain(|_, fate| *fate != Fate::Full);
        self.until_healthy().await?;
        self.machine(number).state.lock().may_fail = false;
        Ok(())
    }

    /// Shards rot on one node. No request notices, and a scrub has them repaired.
    pub(super) async fn rot_and_scrub(&self) -> Checked {
        self.put_some(15, &self.members()).await?;
        let number = self.victim();
        self.event("shards rotted", number);
        self.machine(number).has_lost_shards = true;
        self.rot_fragments(number);
        // Until the slowest upload has its row, without which a scrub does not read its shards.
        self.serve_without_errors(17_000).await;
        self.scrub(number).await?;
        self.eventually(async || {
            self.sleep_millis(2_000..=2_000).await;
            self.check_healthy()
        })
        .await?;
        self.machine(number).has_lost_shards = false;
        match self.scrub(number).await? {
            0 => self.check_redundancy().await,
            damaged => {
                wrong(format!("healthy, but a second scrub finds {damaged} damaged extents"))
            }
        }
    }

    fn rot_fragments(&self, number: usize) {
        let machine = self.machine(number);
        let disk = machine.host.disk();
        let mut rng = Rng::new(self.draw(0..=u64::MAX - 1), "rot");
        let kind = PieceKind::RecordPayload(RecordKind::Fragment);
        for piece in
            machine.drives.iter().filter_map(|root| pieces(disk, root).remove(&kind)).flatten()
        {
            if rng.chance(1, 3) {
                piece.rot(disk, &mut rng);
            }
        }
    }

    /// Returns how many damaged extents it has found.
    async fn scrub(&self, number: usize) -> Checked<u64> {
        self.note("scrub", number);
        let node = self.check_node_ready(number)?;
        node.engine().begin_scrub().or_else(|error| wrong(describe(&error)))?;
        self.eventually(async || {
            let scrub = node.engine().scrub().or_else(|error| wrong(describe(&error)))?;
            match scrub.last {
                Some(pass) if scrub.running.is_none() => Ok(pass.damaged),
                _ => wrong(format!("the scrub of n{number} does not end")),
            }
        })
        .await
    }

    /// The offline check must find nothing wrong with a member that was stopped cleanly.
    pub(super) async fn check_offline(&self, number: usize) -> Checked {
        self.event("offline check", number);
        self.stop(number).await?;
        let ports = self.machine(number).reboot(&self.world, Restart::Process);
        match self.spawn_on(number, check(self.engine_config(number), ports)).await {
            Some(Ok(report)) if report.problems.is_empty() => Ok(()),
            other => wrong(format!("the offline check of n{number}: {other:?}")),
        }
    }
}
