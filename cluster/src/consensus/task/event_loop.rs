//! Passes events to the driver in batches, and carries out what it decides.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use coffer_storage_engine::consensus_log::ConsensusLog;
use coffer_storage_engine::replica::{Leadership, Replica, Topology};
use futures::future::{Either, select};
use tokio::sync::{mpsc, oneshot};

use super::disk::{Disk, Job};
use super::engine::{Applier, members_of};
use super::links::Links;
use super::{EVENTS_MAX, Event, Shared};
use crate::consensus::driver::{Driver, PassedBarrier, TICK};
use crate::consensus::status::{Need, RaftState};

const HANDOVER_TIMEOUT: Duration = Duration::from_secs(3);

pub(super) struct EventLoop {
    driver: Driver,
    replica: Replica,
    /// The one from which the driver's members are derived.
    topology: Arc<Topology>,
    links: Links,
    disk: Disk,
    applier: Applier,
    handovers: Vec<Handover>,
    stops: Vec<oneshot::Sender<()>>,
    publisher: Publisher,
    shared: Arc<Shared>,
}

struct Handover {
    deadline: Duration,
    reply: oneshot::Sender<bool>,
}

impl EventLoop {
    pub(super) fn new(
        shared: &Arc<Shared>,
        driver: Driver,
        replica: Replica,
        file: ConsensusLog,
    ) -> Self {
        let topology = replica.topology();
        Self {
            driver,
            links: Links::start(shared),
            disk: Disk::start(shared, file),
            applier: Applier::start(shared, replica.clone()),
            replica,
            topology,
            handovers: Vec::new(),
            stops: Vec::new(),
            publisher: Publisher { shared: Arc::clone(shared), leadership: Leadership::default() },
            shared: Arc::clone(shared),
        }
    }

    pub(super) async fn run(mut self, mut inbox: mpsc::Receiver<Event>) {
        let world = self.shared.world.clone();
        let mut timer = world.runtime.sleep(Duration::ZERO);
        let mut events = Vec::new();
        while self.stops.is_empty() {
            // The timer comes first, so that load cannot delay heartbeats. Missed ticks are not made
            // up for: a process that was paused reads its messages before it suspects the leader.
            let is_tick = matches!(
                select(&mut timer, pin!(inbox.recv_many(&mut events, EVENTS_MAX))).await,
                Either::Left(_)
            );
            let now = world.clock.monotonic();
            self.driver.set_time(now);
            if Arc::strong_count(&self.shared.holds) > 1 {
                self.driver.hold_log();
            }
            for event in events.drain(..) {
                self.handle(event, now);
            }
            if is_tick {
                timer = world.runtime.sleep(TICK);
                self.tick(now);
            }
            self.carry_out(is_tick);
            self.finish_handovers(now);
        }
        // Everything that callers wait for ends before the drives are waited for.
        let Self { driver, replica, links, disk, applier, publisher, stops, .. } = self;
        drop((inbox, driver, replica, links, applier, publisher));
        disk.close().await;
        drop(stops);
    }

    fn handle(&mut self, event: Event, now: Duration) {
        let driver = &mut self.driver;
        match event {
            Event::Submit(submission) => driver.submit(submission),
            Event::Barrier(reply) => driver.barrier(reply),
            Event::HandOver { is_stopping, reply } => {
                if is_stopping {
                    driver.prepare_to_stop();
                }
                let deadline = if driver.leads() { now + HANDOVER_TIMEOUT } else { now };
                self.handovers.push(Handover { deadline, reply });
                driver.begin_handover();
            }
            Event::Stop(reply) => self.stops.push(reply),
            Event::Received { hello, messages } => {
                if driver.receive(&hello, messages) {
                    self.links.heard_from(&hello, driver, now);
                }
            }
            Event::Testify(reply) => drop(reply.send(driver.testimony())),
            Event::Flushed => {
                self.driver.set_drives(self.replica.drive_quorum());
                self.driver.flushed();
            }
            Event::FlushFailed(reason) => driver.flush_failed(reason),
            Event::LogDamaged { reason, ends_write } => driver.log_damaged(&reason, ends_write),
            Event::ShortOfSpace(is_short) => driver.set_short_of_space(is_short),
            Event::Fetched(entries) => driver.fetched(entries),
            Event::Applied { entries, outcomes } => {
                let topology = self.replica.topology();
                if !Arc::ptr_eq(&topology, &self.topology) {
                    driver.set_members(members_of(&topology));
                    self.topology = topology;
                }
                for (entry, outcome) in entries.iter().zip(outcomes) {
                    driver.applied(entry, outcome);
                }
            }
            Event::ApplyFailed(reason) => driver.apply_failed(reason),
        }
    }

    fn tick(&mut self, now: Duration) {
        self.driver.set_drives(self.replica.drive_quorum());
        self.driver.avoid_leading(self.shared.avoids_leading.load(Ordering::Relaxed));
        self.driver.tick();
        if !self.handovers.is_empty() {
            self.driver.begin_handover();
        }
        self.links.maintain(&self.driver, now);
    }

    fn carry_out(&mut self, is_tick: bool) {
        let output = self.driver.poll();
        self.links.send(output.messages);
        for job in output.write.map(Job::Write).into_iter().chain(output.read.map(Job::Read)) {
            self.disk.begin(job);
        }
        self.applier.apply(output.committed);
        // A caller that passes a barrier relies on the leadership that is published.
        self.publisher.publish(&self.driver, is_tick);
        for PassedBarrier { reply, barrier } in output.barriers {
            let _ = reply.send(barrier);
        }
    }

    fn finish_handovers(&mut self, now: Duration) {
        if self.handovers.is_empty() {
            return;
        }
        // The successor may need this node's vote, so stepping down is not enough.
        let leads = self.driver.leads();
        let is_over = (!leads && self.driver.leadership().leader.is_some())
            || self.driver.other_voters().next().is_none();
        for handover in self.handovers.extract_if(.., |next| is_over || now >= next.deadline) {
            let _ = handover.reply.send(!leads);
        }
    }
}

/// Shows the driver's state to the rest of the node, and withdraws it when the driver ends.
struct Publisher {
    shared: Arc<Shared>,
    leadership: Leadership,
}

impl Publisher {
    fn publish(&mut self, driver: &Driver, is_tick: bool) {
        let leadership = driver.leadership();
        if is_tick || leadership != self.leadership {
            self.shared.state.store(Arc::new(driver.status()));
        }
        if leadership != self.leadership {
            if let Some(leader) = leadership.leader {
                tracing::info!(%leader, term = leadership.term, "the cluster has a leader");
            }
            self.leadership = leadership;
            self.shared.leadership.send_replace(leadership);
        }
    }
}

impl Drop for Publisher {
    fn drop(&mut self) {
        let last = RaftState::clone(&self.shared.state.load());
        let reason = "the consensus has stopped on an internal error; restart the node".to_owned();
        let need = std::thread::panicking().then_some(Need::Repair { reason });
        let state = RaftState { leader: None, is_leader: false, caught_up_at: None, need, ..last };
        self.shared.state.store(Arc::new(state));
        self.shared.leadership.send_replace(Leadership { leader: None, ..self.leadership });
    }
}
