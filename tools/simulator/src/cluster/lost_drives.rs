//! Three nodes of two drives, which start without one of them: when that is safe, and when it is not.

use std::path::PathBuf;

use super::requests::Method;
use super::testbed::Testbed;
use crate::disk::Restart;
use crate::fleet::fates::Fate;
use crate::scenario::{Checked, wrong};

/// Longer than a node waits before it asks a leader for a new raft id.
const DECISION_MILLIS: u64 = 15_000;

/// A node, the drive that it loses first, and its other one.
struct Mirror {
    node: usize,
    first: PathBuf,
    second: PathBuf,
}

impl Testbed {
    pub(super) async fn lose_drives(&self) -> Checked {
        self.lose_drives_in_blackout().await?;
        self.return_with_older_drive().await?;
        self.return_with_older_drives_together().await
    }

    /// Waits for a healthy cluster, and returns its nodes in a random order.
    async fn mirrors(&self) -> Checked<[Mirror; 3]> {
        self.until_healthy().await?;
        self.put_some(2, &self.members()).await?;
        let first = self.victim();
        let second = self.pick(&self.members_except(&[first]));
        Ok([first, second, self.members_except(&[first, second])[0]].map(|node| {
            let mut drives = self.machine(node).drives.clone();
            drives.rotate_left(self.chance(1, 2).into());
            self.machine(node).state.lock().may_fail = true;
            Mirror { node, first: drives[0].clone(), second: drives[1].clone() }
        }))
    }

    fn set_missing(&self, node: usize, root: Option<&PathBuf>) {
        self.note("missing drive", (node, root));
        let fates = self.machine(node).fates.clone();
        *fates.lock() = root.map(|root| (root.clone(), Fate::Gone)).into_iter().collect();
    }

    /// Takes effect at the next start.
    fn replace_missing(&self, node: usize) {
        let mut machine = self.machine(node);
        let fates = machine.fates.clone();
        machine.drives.retain(|root| !fates.lock().contains_key(root));
        machine.add_drive();
    }

    fn raft_id(&self, number: usize) -> Option<u64> {
        let node = self.node(number)?;
        Some(node.engine().topology()?.nodes.get(&node.id())?.raft_id)
    }

    async fn cut_all_power(&self) {
        self.stir().await;
        self.event("blackout", ());
        self.members().into_iter().for_each(|number| self.process(number).kill());
    }

    async fn start_in_turn(&self, mirrors: &[&Mirror]) {
        for mirror in mirrors {
            self.sleep_millis(0..=self.pick(&[0, 2_000])).await;
            self.start(mirror.node, Restart::PowerCut);
        }
    }

    async fn check_waiting(&self, mirrors: &[&Mirror]) -> Checked {
        self.sleep_millis(DECISION_MILLIS..=DECISION_MILLIS).await;
        match mirrors.iter().find(|mirror| self.node(mirror.node).is_some()) {
            Some(Mirror { node, .. }) => wrong(format!("n{node} has started unconfirmed")),
            None => Ok(()),
        }
    }

    /// What status promises: a power cut, and as many drives as the parity.
    async fn lose_drives_in_blackout(&self) -> Checked {
        let [a, b, c] = &self.mirrors().await?;
        let raft_ids = || [a, b].map(|mirror| self.raft_id(mirror.node));
        let before = raft_ids();
        self.cut_all_power().await;
        let is_replaced = self.chance(1, 2);
        for mirror in [a, b] {
            self.set_missing(mirror.node, Some(&mirror.first));
            if is_replaced {
                self.replace_missing(mirror.node);
            }
        }
        self.start_in_turn(&[a, c, b]).await;
        if self.chance(1, 2) {
            // Perhaps between its confirmation and the record of its witness.
            self.watch_for(|| self.node(b.node)).await;
            self.sleep_millis(0..=200).await;
            self.start(b.node, Restart::PowerCut);
        }
        self.eventually(async || self.check_ready()).await?;
        self.eventually(async || self.read_everything(&self.members()).await).await?;
        if raft_ids()[0] != before[0] && raft_ids()[1] != before[1] {
            return wrong("both nodes have given up their raft ids");
        }
        self.event("started on half of the drives", raft_ids());
        if !is_replaced {
            for mirror in [&a, &b] {
                self.set_missing(mirror.node, None);
            }
        }
        Ok(())
    }

    /// Node `a` commits on one drive with `b`. Its other drive and `c` know nothing of that.
    async fn return_with_older_drive(&self) -> Checked {
        let [a, b, c] = &self.mirrors().await?;
        let before = self.raft_id(a.node);
        self.process(c.node).kill();
        self.set_missing(a.node, Some(&a.first));
        self.put_some(3, &[a.node, b.node]).await?;
        self.cut_all_power().await;
        self.set_missing(a.node, Some(&a.second));
        self.start_in_turn(&[a, c]).await;
        self.check_waiting(&[a]).await?;
        if self.chance(1, 2) {
            // The wait has changed nothing, so the newer drive is still of use.
            self.set_missing(a.node, None);
            self.until_leader(&[a.node, c.node]).await?;
            self.event("newer drive returned", a.node);
            self.start_in_turn(&[b]).await;
            return Ok(());
        }
        self.replace_missing(a.node);
        self.start_in_turn(&[a, b]).await;
        self.eventually(async || self.check_ready()).await?;
        if self.raft_id(a.node) == before {
            return wrong(format!("n{} keeps its raft id on an outdated drive", a.node));
        }
        self.event("rejoined with an older drive", a.node);
        Ok(())
    }

    /// Without `c`, both others lose a drive, perhaps at once, and return with only those drives.
    async fn return_with_older_drives_together(&self) -> Checked {
        let [a, b, c] = &self.mirrors().await?;
        self.process(c.node).kill();
        self.put_some(1, &[a.node, b.node]).await?;
        self.set_missing(a.node, Some(&a.first));
        self.sleep_millis(0..=self.pick(&[0, 3_000])).await;
        self.set_missing(b.node, Some(&b.first));
        self.sleep_millis(3_000..=3_000).await;
        // Two drives are too few for an upload, but a deletion needs only the log.
        let key = self.random_key(Method::Delete);
        let has_committed = self.call(a.node, Method::Delete, &key).await.is_ok();
        self.cut_all_power().await;
        for mirror in [&a, &b] {
            self.set_missing(mirror.node, Some(&mirror.second));
        }
        self.start_in_turn(&[c, a, b]).await;
        if has_committed {
            self.event("older drives rejected", ());
            self.check_waiting(&[a, b]).await?;
        } else {
            self.event("no commit without a witness", ());
            self.sleep_millis(DECISION_MILLIS..=DECISION_MILLIS).await;
        }
        let have_started = [a, b].map(|mirror| self.node(mirror.node).is_some());
        for (mirror, has_started) in [a, b].into_iter().zip(have_started) {
            if has_started {
                self.replace_missing(mirror.node);
            } else {
                self.set_missing(mirror.node, None);
            }
            self.start(mirror.node, Restart::Process);
        }
        self.until_healthy().await
    }
}
