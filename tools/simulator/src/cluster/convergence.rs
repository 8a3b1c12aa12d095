//! What a cluster must reach by itself once the faults have ended, and the final test of its claims.

use std::collections::BTreeMap;

use coffer_cluster::Node;

use super::inventory::Inventory;
use super::objects::VERSIONED;
use super::requests::Method;
use super::testbed::Testbed;
use crate::disk::Restart;
use crate::scenario::{Checked, describe, wrong};

impl Testbed {
    pub(super) fn check_node_ready(&self, number: usize) -> Checked<Node> {
        let Some(node) = self.node(number) else { return wrong(format!("n{number} does not run")) };
        node.readiness().or_else(|reason| wrong(format!("n{number} is not ready: {reason}")))?;
        Ok(node)
    }

    pub(super) fn check_ready(&self) -> Checked {
        self.members().into_iter().try_for_each(|number| self.check_node_ready(number).map(drop))
    }

    pub(super) fn check_healthy(&self) -> Checked {
        let members = self.members();
        for number in &members {
            let status = self.check_node_ready(*number)?.status();
            if !status.healthy || status.tolerates == 0 || status.nodes.len() != members.len() {
                return wrong(format!("n{number} does not report a healthy cluster"));
            }
        }
        Ok(())
    }

    pub(super) async fn until_healthy(&self) -> Checked {
        self.eventually(async || self.check_healthy()).await
    }

    /// Waits for equal tables, full redundancy and no leaked space. Then every node must serve.
    pub(super) async fn converge(&self) -> Checked {
        self.note("the faults have ended; members:", self.members());
        self.eventually(async || self.check_converged()).await?;
        self.note("converged; leader:", self.leader());
        self.expect_availability(true);
        self.read_everything(&self.members()).await?;
        for number in self.members() {
            self.call(number, Method::Put, &self.random_key(Method::Put)).await?;
        }
        self.expect_availability(false);
        Ok(())
    }

    fn check_converged(&self) -> Checked {
        self.check_healthy()?;
        let members = self.members();
        if let Some(busy) =
            members.iter().find(|number| self.process(**number).tasks().contains(&"request"))
        {
            return wrong(format!("a request on n{busy} does not end"));
        }
        let first = self.check_node_ready(members[0])?;
        let Some(inventory) = self.inventory(first.engine()) else {
            return wrong("the extents cannot be read");
        };
        check_full_redundancy(&inventory)?;
        check_no_leak(&inventory)?;
        let tables =
            |node: &Node| node.engine().inspect_tables().or_else(|error| wrong(describe(&error)));
        let expected = tables(&first)?;
        if expected.iter().any(|group| group.tables.contains_key("gc")) {
            return wrong("extents still wait for garbage collection");
        }
        for number in members {
            let node = self.check_node_ready(number)?;
            if tables(&node)? != expected {
                return wrong(format!("the tables of n{number} differ"));
            }
            match node.engine().status().map(|status| status.damage) {
                Ok(damage) if damage.is_empty() => {}
                damage => return wrong(format!("n{number} reports damage: {damage:?}")),
            }
        }
        match first.engine().inspect_invariants() {
            Ok(problems) if problems.is_empty() => Ok(()),
            problems => wrong(format!("the tables contradict each other: {problems:?}")),
        }
    }

    pub(super) async fn read_everything(&self, machines: &[usize]) -> Checked {
        let keys: Vec<_> = self.ledger.lock().history.keys().cloned().collect();
        for key in keys {
            self.call(self.pick(machines), Method::Get, &key).await?;
        }
        self.call(self.pick(machines), Method::VerifyVersions, VERSIONED).await
    }

    /// All machines lose power, and as many stay off as the status says that the cluster tolerates.
    pub(super) async fn survive_blackout(&self) -> Checked {
        self.until_healthy().await?;
        let mut survivors = self.members();
        for _ in 0..self.check_node_ready(self.pick(&survivors))?.status().tolerates {
            let lost = self.pick(&survivors);
            survivors.retain(|number| *number != lost);
        }
        if self.chance(1, 6) {
            self.check_offline(self.pick(&survivors)).await?;
        }
        self.note("last blackout; survivors:", &survivors);
        for number in self.members() {
            self.process(number).kill();
        }
        for number in &survivors {
            self.start(*number, Restart::PowerCut);
        }
        let key = self.random_key(Method::Put);
        for number in &survivors {
            self.eventually(async || self.check_node_ready(*number)).await?;
        }
        self.eventually(async || self.read_everything(&survivors).await).await?;
        self.eventually(async || self.call(self.pick(&survivors), Method::Put, &key).await).await
    }
}

pub(super) fn check_full_redundancy(inventory: &Inventory) -> Checked {
    let parity = usize::from(inventory.topology.parity);
    for extent in &inventory.extents {
        let is_full =
            extent.shards.keys().all(|slot| inventory.has_shard(extent, *slot) == Some(true))
                && extent.shards.len() >= extent.needed + parity
                && inventory.survives_a_node(extent);
        if !is_full {
            return wrong(format!(
                "healthy with parity {parity}, but {}",
                inventory.describe(extent)
            ));
        }
    }
    Ok(())
}

fn check_no_leak(inventory: &Inventory) -> Checked {
    let rows: BTreeMap<_, _> = inventory.extents.iter().map(|extent| (extent.id, extent)).collect();
    for (drive, extents) in &inventory.drives {
        let slot = inventory.topology.slot_of(*drive);
        for (id, shards) in extents {
            let row = rows.get(id);
            let wanted = row.zip(slot).and_then(|(row, slot)| row.shards.get(&slot));
            if let Some(leaked) = shards.iter().find(|held| Some(&held.shard) != wanted) {
                return wrong(format!(
                    "leaked space: {leaked:?} of {id:?} on {:?}; row: {:?}; open epochs: {:?}",
                    slot.map(|slot| inventory.describe_slot(slot)),
                    row.map(|row| inventory.describe(row)),
                    inventory.topology.open_epochs.keys()
                ));
            }
        }
    }
    Ok(())
}
