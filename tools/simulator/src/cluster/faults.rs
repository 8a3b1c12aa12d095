//! Faults that pass by themselves. Any number of them may overlap, and none may lose data.

use clap::ValueEnum;
use coffer_storage_engine::ports::network::Service;
use futures::future::try_join3;
use tokio::sync::OwnedMutexGuard;

use super::options::ClusterFault;
use super::testbed::Testbed;
use crate::disk::{Aim, Fault, Restart};
use crate::network::{Impaired, Link, LinkFault};
use crate::place::Place;
use crate::scenario::{Checked, wrong};

const SERVICES: [Service; 6] = [
    Service::Consensus,
    Service::Membership,
    Service::Snapshot,
    Service::Drives,
    Service::Shards,
    Service::Maintenance,
];

/// The links from each of some machines to each of some others.
pub(super) fn links(from: &[usize], to: &[usize]) -> Vec<Link> {
    from.iter().flat_map(|&from| to.iter().map(move |&to| Link { from, to })).collect()
}

fn both_ways(some: &[usize], others: &[usize]) -> Vec<Link> {
    [links(some, others), links(others, some)].concat()
}

impl Testbed {
    /// In each round, up to two sequences of passing faults overlap with a change by the operator.
    pub(super) async fn random_faults(&self) -> Checked {
        let mut kinds = self.cluster_options.faults.clone();
        // A few kinds that meet each other often find more than all kinds, each of them rarely.
        while kinds.is_empty() {
            kinds.extend(ClusterFault::value_variants().iter().filter(|_| self.chance(1, 3)));
        }
        self.note("faults", &kinds);
        let (changes, passing): (Vec<_>, Vec<_>) =
            kinds.into_iter().partition(|kind| kind.needs_operator());
        for _ in 0..self.options.cuts.div_ceil(2) {
            let change = (!changes.is_empty()).then(|| self.pick(&changes));
            if matches!(change, Some(ClusterFault::Drive | ClusterFault::Replace)) {
                // The cluster is taken at its word: data is destroyed as soon as it is healthy.
                self.until_healthy().await?;
            }
            let round = try_join3(
                async {
                    if let Some(change) = change { self.inject(change).await } else { Ok(()) }
                },
                self.inject_some(&passing, 2),
                self.inject_some(&passing, self.draw(0..=2)),
            );
            Box::pin(round).await?;
        }
        Ok(())
    }

    async fn step_clock(&self, victim: usize) {
        const HOUR: i64 = 3_600_000;
        let millis: i64 = self.pick(&[500, 60_000, HOUR]) * self.pick(&[1, -1]);
        self.event("clock step", format_args!("n{victim} by {millis} ms"));
        self.machine(victim).host.move_wall_clock(millis);
        // The cluster is not healthy until an error this large is corrected.
        if millis.abs() == HOUR {
            self.endure().await;
            self.machine(victim).host.move_wall_clock(-millis);
        }
    }

    async fn inject_some(&self, kinds: &[ClusterFault], count: u64) -> Checked {
        for _ in (0..count).filter(|_| !kinds.is_empty()) {
            self.sleep_millis(0..=self.pick(&[500, 2_000, 6_000])).await;
            self.inject(self.pick(kinds)).await?;
        }
        Ok(())
    }

    /// A machine; in half of the cases the leader.
    pub(super) fn victim(&self) -> usize {
        self.leader().filter(|_| self.chance(1, 2)).unwrap_or_else(|| self.pick(&self.members()))
    }

    /// Waits until no other fault controls a machine's process. `None` if it is retired by then.
    pub(super) async fn control(&self, number: usize) -> Option<OwnedMutexGuard<()>> {
        let control = std::sync::Arc::clone(&self.machine(number).control);
        let guard = control.lock_owned().await;
        (!self.machine(number).is_retired).then_some(guard)
    }

    /// Waits for as long as a fault lasts: around each of the timeouts that the nodes have.
    pub(super) async fn endure(&self) {
        let longest = match self.draw(0..=39) {
            0..=7 => 500,
            8..=29 => 5_000,
            30..=37 => 15_000,
            38 => 45_000,
            _ => 90_000,
        };
        self.sleep_millis(longest / 3..=longest).await;
    }

    pub(super) fn isolate(&self, number: usize) -> Impaired {
        self.event("partition", number);
        self.network.impair(both_ways(&[number], &self.members_except(&[number])), LinkFault::Cut)
    }

    /// Lets one fault begin and end.
    async fn inject(&self, fault: ClusterFault) -> Checked {
        self.stir().await;
        let victim = self.victim();
        match fault {
            ClusterFault::Partition => {
                self.impair("partition", victim, LinkFault::Cut, false).await;
            }
            ClusterFault::OneWay => self.impair("one-way cut", victim, LinkFault::Cut, true).await,
            ClusterFault::Delay => {
                let delay = LinkFault::Delay { millis: self.pick(&[50, 500, 3_000]) };
                let fault = self.pick(&[delay, LinkFault::Stalled(self.pick(&SERVICES))]);
                self.impair("delay", victim, fault, self.chance(1, 2)).await;
            }
            ClusterFault::Loss if self.chance(1, 2) => self.reset_connections(victim).await,
            ClusterFault::Loss => {
                let loss = LinkFault::Loss { percent: self.pick(&[5, 30, 60]) };
                self.impair("packet loss", victim, loss, false).await;
            }
            ClusterFault::Pause => self.pause(victim, self.endure()).await,
            ClusterFault::Clock => self.step_clock(victim).await,
            ClusterFault::SlowDisk => {
                let process = self.process(victim);
                self.event("slow disk", victim);
                process.set_disk_delay(self.pick(&[20_000, 300_000]));
                self.endure().await;
                process.set_disk_delay(0);
            }
            ClusterFault::PowerCut => self.crash(victim).await,
            ClusterFault::Blackout => self.blackout().await,
            ClusterFault::Restart => self.restart(victim).await?,
            ClusterFault::Backup => self.back_up().await?,
            ClusterFault::Full => self.fill_drives().await?,
            ClusterFault::Drive => self.fail_drive().await?,
            ClusterFault::Join => self.join().await?,
            ClusterFault::Drain => self.drain().await?,
            ClusterFault::Replace => self.replace().await?,
        }
        self.note("end of", fault);
        self.burst.notify_waiters();
        Ok(())
    }

    async fn impair(&self, event: &'static str, victim: usize, fault: LinkFault, is_one_way: bool) {
        let mut some = vec![victim];
        let mut others = self.members_except(&some);
        match self.draw(0..=3) {
            0 => others = vec![self.pick(&others)],
            1 => some.extend(others.extract_if(1.., |_| self.chance(1, 2))),
            _ => {}
        }
        if self.chance(1, 2) {
            std::mem::swap(&mut some, &mut others);
        }
        let arrow = if is_one_way { "->" } else { "<->" };
        self.event(event, format_args!("{some:?} {arrow} {others:?}: {fault:?}"));
        let links = if is_one_way { links(&some, &others) } else { both_ways(&some, &others) };
        let _impaired = self.network.impair(links, fault);
        self.endure().await;
    }

    async fn reset_connections(&self, victim: usize) {
        for _ in 0..self.draw(1..=6) {
            let link = self.pick(&both_ways(&[victim], &self.members_except(&[victim])));
            self.event("connection reset", link);
            self.network.reset(link);
            self.stir().await;
        }
    }

    pub(super) async fn pause(&self, number: usize, meanwhile: impl Future<Output = ()>) {
        let Some(_control) = self.control(number).await else { return };
        self.event("pause", number);
        self.process(number).set_paused(true);
        meanwhile.await;
        self.process(number).set_paused(false);
    }

    /// Ends a process at one of its next disk operations, or else a little later.
    async fn cut_power(&self, number: usize) {
        let nth = self.draw(1..=1 << self.draw(0..=8));
        self.event("node crash", format_args!("n{number} at its disk operation {nth}"));
        let aim = Aim { place: Place::Anywhere, nth, fault: Fault::PowerCut };
        self.machine(number).host.disk().aim(aim);
        self.sleep_millis(0..=self.pick(&[0, 300, 2_000])).await;
        self.process(number).kill();
    }

    pub(super) async fn crash(&self, number: usize) {
        let Some(_control) = self.control(number).await else { return };
        let restart = || self.pick(&[Restart::PowerCut, Restart::PowerCut, Restart::Process]);
        self.cut_power(number).await;
        self.endure().await;
        self.start(number, restart());
        while self.chance(1, 3) {
            // While it recovers, catches up or installs a snapshot.
            self.sleep_millis(0..=self.pick(&[0, 1_000])).await;
            self.cut_power(number).await;
            self.start(number, restart());
        }
    }

    async fn blackout(&self) {
        let mut controlled = Vec::new();
        let mut controls = Vec::new();
        for number in self.members() {
            if let Some(control) = self.control(number).await {
                controlled.push(number);
                controls.push(control);
            }
        }
        self.stir().await;
        self.event("blackout", &controlled);
        for number in &controlled {
            self.process(*number).kill();
        }
        while !controlled.is_empty() {
            let number = self.pick(&controlled);
            controlled.retain(|other| *other != number);
            self.sleep_millis(0..=self.pick(&[100, 4_000])).await;
            self.start(number, Restart::PowerCut);
        }
    }

    async fn restart(&self, number: usize) -> Checked {
        let Some(_control) = self.control(number).await else { return Ok(()) };
        if self.node(number).is_none() {
            return Ok(());
        }
        self.event("clean stop", number);
        self.stop(number).await?;
        self.endure().await;
        self.start(number, self.pick(&[Restart::PowerCut, Restart::Process]));
        Ok(())
    }

    /// Stops a node cleanly. That must end all its tasks and requests.
    pub(super) async fn stop(&self, number: usize) -> Checked {
        self.machine(number).terminate.notify_one();
        let process = self.process(number);
        let has_stopped = async || match process.tasks() {
            tasks if tasks.is_empty() => Ok(()),
            tasks => wrong(format!("n{number} was stopped, but still runs {tasks:?}")),
        };
        self.eventually(has_stopped).await?;
        process.kill();
        Ok(())
    }
}
