//! A rolling upgrade from the previous release, whose nodes support only its level.

use coffer_storage_engine::format::identity::{FORMAT_6, Identity};
use coffer_storage_engine::ports::network::Service;
use coffer_storage_engine::replica::{LEVEL, PREVIOUS_LEVEL};

use super::faults::links;
use super::testbed::Testbed;
use crate::disk::Restart;
use crate::network::LinkFault;
use crate::scenario::{Checked, wrong};

impl Testbed {
    pub(super) async fn upgrade(&self) -> Checked {
        let last = self.victim();
        let others = self.members_except(&[last]);
        // Until the level rises, a node can go back.
        for max_level in [LEVEL, PREVIOUS_LEVEL] {
            self.install(others[0], max_level).await?;
            self.until_healthy().await?;
        }
        for number in &others {
            self.install(*number, LEVEL).await?;
            self.until_healthy().await?;
        }
        // A node that is away may return with any version.
        self.stop(last).await?;
        self.sleep_millis(5_000..=5_000).await;
        self.check_level(&others, PREVIOUS_LEVEL)?;
        // The founder was a single server of this version at first.
        self.check_marks(&self.members_except(&[0]), false)?;

        // If it misses the rise, its drives do not show that the older version is too old.
        let stalled = LinkFault::Stalled(Service::Consensus);
        let lag = self.chance(1, 2).then(|| self.network.impair(links(&others, &[last]), stalled));
        self.start_version(last, LEVEL);
        self.eventually(async || self.check_level(&others, LEVEL)).await?;
        self.event("level raised", LEVEL);
        self.put_some(3, &others).await?;
        self.process(last).kill();
        drop(lag);

        self.reject_and_upgrade(last).await?;
        self.reject_and_upgrade(self.add_machine()).await?;
        self.check_level(&self.members(), LEVEL)?;
        self.eventually(async || self.check_marks(&self.members(), true)).await
    }

    async fn install(&self, number: usize, max_level: u32) -> Checked {
        self.stop(number).await?;
        self.start_version(number, max_level);
        Ok(())
    }

    fn start_version(&self, number: usize, max_level: u32) {
        self.note("version", format_args!("n{number} supports level {max_level}"));
        self.machine(number).max_level = max_level;
        self.start(number, Restart::Process);
    }

    /// The older version must say why it fails, and leave drives with which the newer one works.
    async fn reject_and_upgrade(&self, number: usize) -> Checked {
        let state = self.machine(number).state.clone();
        state.lock().may_fail = true;
        self.start_version(number, PREVIOUS_LEVEL);
        self.eventually(async || match state.lock().failure.take() {
            Some(reason) if reason.contains(&format!("the cluster is at level {LEVEL}")) => Ok(()),
            other => wrong(format!("n{number} is too old, but its failure is {other:?}")),
        })
        .await?;
        self.event("older version rejected", number);
        self.start_version(number, LEVEL);
        state.lock().may_fail = false;
        self.until_healthy().await
    }

    fn check_marks(&self, machines: &[usize], expected: bool) -> Checked {
        for number in machines {
            let machine = self.machine(*number);
            for drive in &machine.drives {
                let bytes =
                    machine.host.disk().bytes_of(&drive.join("drive.id")).unwrap_or_default();
                let is_marked = Identity::parse(&bytes).is_ok_and(|it| it.has_marks(FORMAT_6));
                if is_marked != expected {
                    return wrong(format!("n{number} has the newest format: {is_marked}"));
                }
            }
        }
        Ok(())
    }

    fn check_level(&self, machines: &[usize], expected: u32) -> Checked {
        for number in machines {
            let level = self.node(*number).map(|node| node.status().level);
            if level != Some(expected) {
                return wrong(format!("n{number} is at level {level:?} instead of {expected}"));
            }
        }
        Ok(())
    }
}
