//! What an operator does: founding a cluster, and changing its nodes and drives.

use std::path::Path;

use coffer_cluster::ChangeError;
use coffer_storage_engine::Engine;
use coffer_storage_engine::replica::PREVIOUS_LEVEL;
use futures::future::join_all;

use super::objects::{PLAIN, VERSIONED};
use super::options::{ClusterFault, ClusterScenario};
use super::requests::Method;
use super::testbed::Testbed;
use crate::disk::Restart;
use crate::fleet::fates::Fate;
use crate::network::address;
use crate::scenario::{Checked, describe, wrong};

const NODES_MIN: usize = 3;
const NODES_MAX: usize = 7;

/// A subcommand of `coffer node`.
#[derive(Clone, Copy, Debug)]
pub(super) enum NodeCommand {
    Drain,
    CancelDrain,
    Remove,
}

impl Testbed {
    /// Starts the nodes in any order, and waits until the buckets exist.
    pub(super) async fn found(&self) -> Checked {
        let count = match (self.scenario, self.cluster_options.nodes.clone()) {
            (
                ClusterScenario::Election
                | ClusterScenario::Rebuild
                | ClusterScenario::Grow
                | ClusterScenario::LostDrives,
                _,
            ) => 3,
            (ClusterScenario::Zones, None) => self.draw(4..=6),
            (ClusterScenario::StaleRebalancer, _) => 4,
            (_, Some(nodes)) => self.draw(nodes),
            (ClusterScenario::Random, None) => self.pick(&[3, 3, 3, 3, 3, 4, 4, 5, 5, 6, 7]),
            (_, None) => self.pick(&[3, 3, 3, 4, 5]),
        };
        let machines: Vec<_> = (0..count).map(|_| self.add_machine()).collect();
        self.note("heal after", self.heal_after);
        if self.scenario == ClusterScenario::Upgrade {
            for number in &machines {
                self.machine(*number).max_level = PREVIOUS_LEVEL;
            }
        }
        if self.chance(1, 4) {
            self.write_without_peers().await?;
        }
        let faults = &self.cluster_options.faults;
        let has_crashes = self.scenario == ClusterScenario::Random
            && (faults.is_empty() || faults.contains(&ClusterFault::PowerCut))
            && self.chance(1, 4);
        let start = async |number| {
            self.sleep_millis(0..=1_000).await;
            self.start(number, Restart::PowerCut);
            if has_crashes && self.chance(1, 2) {
                self.sleep_millis(0..=2_000).await;
                self.crash(number).await;
            }
        };
        join_all(machines.into_iter().map(start)).await;
        self.eventually(async || self.check_ready()).await?;
        for bucket in [PLAIN, VERSIONED] {
            let create =
                async || self.call(self.leader().unwrap_or(0), Method::CreateBucket, bucket).await;
            self.eventually(create).await?;
        }
        self.note("founded with nodes:", count);
        Ok(())
    }

    /// Gives the founder a store from before the cluster.
    async fn write_without_peers(&self) -> Checked {
        self.event("store grown", 0);
        let ports = self.machine(0).reboot(&self.world, Restart::Process);
        let opening = Box::pin(Engine::open(self.engine_config(0), ports));
        let Some(Ok((engine, _))) = self.spawn_on(0, opening).await else {
            return wrong("a store without peers does not open");
        };
        self.expect_availability(true);
        let send = |method, key: &str| {
            self.spawn_on(0, self.request_to(0, engine.clone(), method, key).run())
        };
        for bucket in [PLAIN, VERSIONED] {
            send(Method::CreateBucket, bucket).await;
        }
        for _ in 0..self.draw(1..=40) {
            send(Method::Put, &self.random_key(Method::Put)).await;
        }
        self.expect_availability(false);
        let extents = engine.inspect_extents().or_else(|error| wrong(describe(&error)))?;
        self.unspread.replace(extents.iter().map(|extent| extent.id).collect());
        if self.chance(1, 2) {
            self.spawn_on(0, async move { engine.close().await }).await;
        }
        Ok(())
    }

    pub(super) async fn join(&self) -> Checked {
        if self.members().len() >= NODES_MAX {
            return Ok(());
        }
        let number = self.add_machine();
        self.event("node joined", number);
        self.start(number, Restart::Process);
        self.eventually(async || self.check_node_ready(number).map(drop)).await
    }

    /// Gives a command to any node, until one accepts it or the target has left.
    pub(super) async fn command(&self, command: NodeCommand, target: usize) -> Checked {
        self.note("command", format_args!("{command:?} n{target}"));
        self.machine(target).state.lock().may_leave = true;
        self.eventually(async || {
            let number = self.pick(&self.members_except(&[target]));
            let node = self.check_node_ready(number)?;
            let call = async move {
                match command {
                    NodeCommand::Drain => node.drain(&address(target)).await,
                    NodeCommand::CancelDrain => node.cancel_drain(&address(target)).await,
                    NodeCommand::Remove => node.remove(&address(target)).await,
                }
            };
            match self.spawn_on(number, call).await {
                Some(Ok(_)) => Ok(()),
                Some(Err(ChangeError::UnknownNode(_))) if self.has_left(target) => Ok(()),
                other => wrong(format!("{command:?} n{target} through n{number}: {other:?}")),
            }
        })
        .await
    }

    pub(super) fn has_left(&self, number: usize) -> bool {
        let id = self.machine(number).state.lock().id;
        let nodes = self.members().into_iter().filter_map(|number| self.node(number));
        let mut topologies = nodes.filter_map(|node| node.engine().topology());
        id.is_some_and(|id| topologies.any(|topology| topology.removed.contains(&id)))
    }

    /// Switches a machine off for good.
    pub(super) async fn retire(&self, number: usize) {
        let _control = self.control(number).await;
        self.note("switched off", number);
        self.machine(number).is_retired = true;
        self.process(number).kill();
    }

    pub(super) async fn drain(&self) -> Checked {
        if self.members().len() == NODES_MIN {
            self.join().await?;
        }
        let number = self.victim();
        self.command(NodeCommand::Drain, number).await?;
        if self.chance(1, 4) {
            self.sleep_millis(0..=2_000).await;
            self.command(NodeCommand::CancelDrain, number).await?;
            if !self.has_left(number) {
                self.event("drain cancelled", number);
                return Ok(());
            }
        }
        let has_left = async || {
            if self.has_left(number) {
                Ok(())
            } else {
                wrong(format!("n{number} is still draining"))
            }
        };
        self.eventually(has_left).await?;
        self.event("node drained", number);
        self.retire(number).await;
        Ok(())
    }

    pub(super) async fn replace(&self) -> Checked {
        let number = self.victim();
        self.event("node destroyed", number);
        self.retire(number).await;
        self.endure().await;
        if self.members().len() < NODES_MIN || self.chance(1, 2) {
            self.join().await?;
        }
        self.command(NodeCommand::Remove, number).await
    }

    pub(super) async fn fail_drive(&self) -> Checked {
        let number = self.victim();
        let drives = self.machine(number).drives.clone();
        let root = self.pick(&drives);
        let fate = self.pick(&[Fate::Gone, Fate::Dead, Fate::ReadOnly, Fate::Unflushed]);
        self.event("drive failed", format_args!("{} {fate:?}", root.display()));
        self.machine(number).state.lock().may_fail = true;
        self.machine(number).fates.lock().insert(root.clone(), fate);
        self.endure().await;
        if drives.len() > 1 && self.chance(1, 2) {
            self.replace_drive(number, &root).await?;
        } else {
            self.note("drive returns", &root);
            self.machine(number).fates.lock().remove(&root);
        }
        self.eventually(async || {
            if self.node(number).is_some_and(|node| node.engine().failure().is_some()) {
                let _control = self.control(number).await;
                self.start(number, Restart::Process);
            }
            self.sleep_millis(2_000..=2_000).await;
            self.check_healthy()
        })
        .await?;
        self.machine(number).state.lock().may_fail = false;
        Ok(())
    }

    async fn replace_drive(&self, number: usize, old: &Path) -> Checked {
        let _control = self.control(number).await;
        self.event("drive replaced", old);
        self.machine(number).fates.lock().insert(old.to_owned(), Fate::Gone);
        self.machine(number).drives.retain(|root| root != old);
        self.machine(number).add_drive();
        self.stop(number).await?;
        self.start(number, Restart::Process);
        Ok(())
    }
}
