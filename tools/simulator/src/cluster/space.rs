//! Repairs and growth of a cluster whose drives are small, and mostly full.

use std::collections::BTreeMap;
use std::time::Duration;

use coffer_storage_engine::engine::inspection::ExtentPlacement;
use coffer_types::ExtentId;

use super::objects::PLAIN;
use super::requests::{Method, Request};
use super::testbed::{SMALL_DRIVE, Testbed};
use crate::disk::Restart;
use crate::scenario::{Checked, describe, wrong};

impl Testbed {
    pub(super) async fn rebuild_without_space(&self) -> Checked {
        self.fill_to(self.draw(55..=70)).await?;
        if self.check_node_ready(0)?.engine().rebuild_fits() != Some(false) {
            return wrong("status does not say that a rebuild would not fit");
        }
        let victim = self.victim();
        let survivor = self.pick(&self.members_except(&[victim]));
        self.event("node crash", victim);
        self.process(victim).kill();
        self.sleep_millis(6_000..=6_000).await;
        self.serve_without_errors(25_000).await;
        self.put_large(survivor).await?;
        if !self.check_node_ready(survivor)?.engine().shard_safety().lacks_space {
            return wrong("status does not say that the rebuild lacks space");
        }
        // Clients may use up the reserve. The node's return must end that outage too.
        if self.chance(1, 2) {
            self.fill_completely(survivor).await;
        }
        self.start(victim, Restart::PowerCut);
        self.until_uploads_fit(2).await?;
        self.delete_some().await?;
        self.until_uploads_fit(2).await
    }

    /// Leaves less dead space than compaction tolerates on a drive that is not full.
    async fn delete_some(&self) -> Checked {
        let keys: Vec<_> = self.ledger.lock().history.keys().cloned().collect();
        for key in keys.iter().filter(|key| key.contains("/large-")).step_by(5) {
            self.eventually(async || self.call(0, Method::Delete, key).await).await?;
        }
        Ok(())
    }

    pub(super) async fn grow_when_full(&self) -> Checked {
        self.fill_completely(0).await;
        self.join().await?;
        self.until_uploads_fit(8).await?;
        // Two nodes in one zone would take the new capacity away again.
        for (number, zone) in self.members().into_iter().zip(["a", "b", "c", "a"]) {
            self.machine(number).zone = Some(zone.to_owned());
            self.start(number, Restart::Process);
        }
        self.until_healthy().await?;
        let status = self.check_node_ready(0)?.status();
        if status.tolerates_zone == Some(true) || !status.warnings.concat().contains("not fit") {
            return wrong(format!("zones that do not fit are accepted\n{}", self.describe()));
        }
        // The uploads above took the first space that was freed. Rebalancing must free more, also
        // after the restart; until then, an upload can meet a full drive and has to be repeated.
        self.eventually(async || match self.usable()? {
            bytes if bytes < SMALL_DRIVE / 8 => wrong(format!("only {bytes} bytes are usable")),
            _ => Ok(()),
        })
        .await
    }

    pub(super) async fn wipe(&self) -> Checked {
        self.fill_to(self.draw(70..=80)).await?;
        let victim = self.victim();
        let observer = self.pick(&self.members_except(&[victim]));
        let before = self.placements(observer)?;
        self.event("node wiped", victim);
        self.process(victim).kill();
        self.replace_disk(victim);
        self.sleep_millis(0..=10_000).await;
        self.start(victim, Restart::PowerCut);
        self.eventually(async || self.check_node_ready(victim)).await?;
        if self.chance(1, 2) {
            self.restart_once_allowed(observer).await?;
        }
        self.until_healthy().await?;
        let is_recoded = |new: &ExtentPlacement| {
            before.get(&new.id).is_some_and(|old| {
                // Those of a store from before the cluster may still have been on their way.
                old.needed > 1 && (old.needed, old.shards.len()) != (new.needed, new.shards.len())
            })
        };
        match self.placements(observer)?.into_values().find(is_recoded) {
            Some(extent) => wrong(format!("{:?} was coded again", extent.id)),
            None => Ok(()),
        }
    }

    /// What a rollout does. Everything must be readable meanwhile.
    async fn restart_once_allowed(&self, number: usize) -> Checked {
        self.eventually(async || {
            let node = self.check_node_ready(number)?;
            let own = node.status().nodes.into_iter().find(|other| other.id == node.id());
            own.and_then(|own| own.stop_blocker).map_or(Ok(()), |why| wrong(why.to_string()))
        })
        .await?;
        self.event("stopped once allowed", number);
        self.stop(number).await?;
        self.sleep_millis(5_000..=5_000).await;
        self.read_everything(&self.members_except(&[number])).await?;
        self.start(number, Restart::Process);
        Ok(())
    }

    fn replace_disk(&self, number: usize) {
        let mut machine = self.machine(number);
        machine.drives.clear();
        machine.add_drive_of(SMALL_DRIVE);
        machine.state.lock().id = None;
    }

    fn placements(&self, number: usize) -> Checked<BTreeMap<ExtentId, ExtentPlacement>> {
        let extents = self.check_node_ready(number)?.engine().inspect_extents();
        let extents = extents.or_else(|error| wrong(describe(&error)))?;
        Ok(extents.into_iter().map(|extent| (extent.id, extent)).collect())
    }

    fn usable(&self) -> Checked<u64> {
        let status = self.check_node_ready(0)?.engine().status();
        status.map(|status| status.safety.usable).or_else(|error| wrong(describe(&error)))
    }

    async fn fill_to(&self, percent: u64) -> Checked {
        let empty = self.usable()?;
        self.note("usable KiB, and percent to fill", (empty >> 10, percent));
        while self.usable()? > empty / 100 * (100 - percent) {
            self.put_large(0).await?;
            // The nodes report their space twice a second.
            self.sleep_millis(200..=200).await;
        }
        self.until_healthy().await
    }

    async fn fill_completely(&self, number: usize) {
        self.ledger.lock().may_be_full = true;
        while self.put_large(number).await.is_ok() {}
        self.event("cluster full", ());
    }

    async fn until_uploads_fit(&self, count: usize) -> Checked {
        for _ in 0..count {
            self.eventually(async || self.put_large(self.pick(&self.members())).await).await?;
        }
        Ok(())
    }

    /// Adds an object of several fragments, under a new key.
    pub(super) async fn put_large(&self, number: usize) -> Checked {
        let key = format!("{PLAIN}/large-{}", self.ledger.lock().history.len());
        // A request that stalls gets a long body.
        let stall = Duration::from_millis(1);
        if let Some(request) = self.request(number, Method::Put, &key)
            && self.spawn_on(number, Request { stall, ..request }.run()).await == Some(true)
        {
            return Ok(());
        }
        wrong(format!("{key} is rejected on n{number} at {:.3?}", self.world.now()))
    }
}
