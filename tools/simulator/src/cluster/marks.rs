//! A new leader relies on the redundancy mark. Its first report of health must already be true.

use coffer_storage_engine::engine::inspection::ExtentPlacement;
use coffer_storage_engine::format::record::RecordKind;
use coffer_types::WriterEpoch;

use super::convergence::check_full_redundancy;
use super::testbed::Testbed;
use crate::disk::Restart;
use crate::rot::{PieceKind, pieces};
use crate::scenario::{Checked, describe, wrong};

impl Testbed {
    pub(super) async fn fail_after_mark(&self, victim: usize) -> Checked {
        let others = self.members_except(&[victim]);
        let witness = self.pick(&others);
        self.put_some(10, &others).await?;
        self.eventually(async || {
            self.put_some(1, &others).await?;
            if self.marked_extents(witness)?.len() < 3 {
                wrong("the mark does not advance")
            } else {
                Ok(())
            }
        })
        .await?;
        self.event("node crash", victim);
        self.process(victim).kill();
        self.until_leader(&others).await?;
        let before = self.marked_extents(witness)?;
        self.put_some(5, &others).await?;
        self.sleep_millis(0..=6_000).await;
        let has_moved = |new: &&ExtentPlacement| {
            before.iter().any(|old| old.id == new.id && old.shards != new.shards)
        };
        if let Some(moved) = self.marked_extents(witness)?.iter().find(has_moved) {
            return wrong(format!("{:?} has moved, and is still marked", moved.id));
        }

        if self.chance(1, 3) {
            self.delete_segment(victim).await;
        }
        let written = self.extents_on(witness)?;
        self.start(victim, Restart::PowerCut);
        self.until_healthy().await?;
        self.machine(victim).has_lost_shards = false;
        self.machine(victim).state.lock().may_fail = false;
        self.check_first_health(&written).await
    }

    async fn check_first_health(&self, written: &[ExtentPlacement]) -> Checked {
        let leader = self.check_node_ready(self.until_leader(&self.members()).await?)?;
        let used_mark = leader.engine().inspect_relies_on_mark();
        self.ledger.count(if used_mark {
            "healthy from a mark"
        } else {
            "healthy from a full count"
        });
        let Some(mut inventory) = self.inventory(leader.engine()) else {
            return wrong("the extents cannot be read");
        };
        // Uploads that were still running are counted when their epoch closes.
        inventory.extents.retain(|extent| written.iter().any(|it| it.id == extent.id));
        check_full_redundancy(&inventory)?;
        if used_mark && self.chance(1, 2) {
            let full_count = async {
                while leader.engine().inspect_relies_on_mark() {
                    self.sleep_millis(50..=50).await;
                }
            };
            if self.within(60_000, full_count).await.is_none() {
                return wrong("no full count follows the short one");
            }
            self.sleep_millis(100..=100).await;
            // Only balancing is a reason to drop it.
            let is_kept = leader.engine().inspect_marked_floor() > Some(WriterEpoch(0));
            self.ledger.count(if is_kept {
                "mark kept by a full pass"
            } else {
                "mark dropped by a full pass"
            });
        }
        Ok(())
    }

    fn extents_on(&self, number: usize) -> Checked<Vec<ExtentPlacement>> {
        let Some(node) = self.node(number) else { return Ok(Vec::new()) };
        node.engine().inspect_extents().or_else(|error| wrong(describe(&error)))
    }

    fn marked_extents(&self, number: usize) -> Checked<Vec<ExtentPlacement>> {
        let floor = self.node(number).and_then(|node| node.engine().inspect_marked_floor());
        let mut extents = self.extents_on(number)?;
        extents.retain(|extent| extent.id.epoch < floor.unwrap_or(WriterEpoch(0)));
        Ok(extents)
    }

    async fn delete_segment(&self, number: usize) {
        let ports = self.machine(number).reboot(&self.world, Restart::PowerCut);
        let root = self.pick(&self.machine(number).drives);
        let kind = PieceKind::RecordPayload(RecordKind::Fragment);
        let Some(fragments) = pieces(self.machine(number).host.disk(), &root).remove(&kind) else {
            return;
        };
        let path = self.pick(&fragments).path;
        self.event("segment deleted", &path);
        self.machine(number).has_lost_shards = true;
        self.machine(number).state.lock().may_fail = true;
        let delete = async move {
            ports.file_system.remove_file(&path).expect("it exists");
            ports
                .file_system
                .sync_dir(path.parent().expect("it is on a drive"))
                .expect("the drive works");
        };
        self.spawn_on(number, delete).await;
    }
}
