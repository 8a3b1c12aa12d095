//! Random histories: packets are reordered and lost, nodes crash and are cut off, and voters change.

use std::collections::BTreeMap;

use coffer_storage_engine::replica::{Barrier, SubmitError};
use raft::eraftpb::Entry;
use tokio::sync::oneshot::{self, error::TryRecvError};

use super::group::{Group, Response};
use crate::consensus::Need;

struct History {
    seed: u64,
    random: u64,
    group: Group,
    commands: BTreeMap<String, Response>,
    reads: Vec<Read>,
}

struct Read {
    node: u64,
    /// How many entries some node had applied when it began.
    least: usize,
    response: oneshot::Receiver<Barrier>,
}

impl History {
    fn below(&mut self, bound: usize) -> usize {
        self.random = self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        usize::try_from(self.random >> 33).unwrap() % bound
    }

    fn progress(&self, id: u64) -> usize {
        self.group.nodes[&id].drives.applied.len()
    }

    fn foremost(&self) -> u64 {
        self.group.ids().max_by_key(|id| self.progress(*id)).unwrap()
    }

    fn step(&mut self) {
        let id = 1 + self.below(self.group.nodes.len()) as u64;
        let victim = self.group.leaders().pop().filter(|_| self.below(2) == 0).unwrap_or(id);
        match self.below(1000) {
            0 => self.group.restart(victim),
            1 => self.group.isolated = [victim].into(),
            2 => self.group.isolated.clear(),
            3 => self.group.act(victim, |node| node.driver.begin_handover()),
            4..7 => self.submit(id, &format!("+{id}")),
            7..9 => self.submit(id, &format!("-{victim}")),
            9..25 => self.submit(id, "put"),
            25..50 => {
                let least = self.progress(self.foremost());
                self.reads.push(Read { node: id, least, response: self.group.barrier(id) });
            }
            50..75 => self.group.tick(),
            75..220 => _ = self.group.flush(id),
            220..400 => _ = self.group.apply(id),
            choice if !self.group.network.is_empty() => {
                let at = self.below(self.group.network.len());
                let packet = self.group.network.swap_remove(at);
                if choice < 970 {
                    self.group.deliver(packet);
                }
            }
            _ => self.repair(id),
        }
        self.reads.retain_mut(|read| {
            let result = read.response.try_recv();
            let applied = self.group.nodes[&read.node].drives.applied.len();
            assert!(result.is_err() || applied >= read.least, "seed {}: a stale read", self.seed);
            result == Err(TryRecvError::Empty)
        });
    }

    fn submit(&mut self, id: u64, action: &str) {
        let command = format!("{action} {}", self.commands.len());
        let response = self.group.submit(id, &command, None);
        self.commands.insert(command, response);
    }

    fn repair(&mut self, id: u64) {
        match self.group.nodes[&id].driver.need() {
            Some(Need::Snapshot) => self.group.install_snapshot(id, self.foremost()),
            need => assert_eq!(need, None, "seed {}: node {id} has lost nothing", self.seed),
        }
    }
}

/// Returns the log on which all nodes have agreed.
fn run(seed: u64) -> Vec<Entry> {
    let group = Group::new(if seed.is_multiple_of(2) { 3 } else { 5 });
    let mut history =
        History { seed, random: seed, group, commands: BTreeMap::new(), reads: vec![] };
    for _ in 0..10_000 {
        history.step();
    }
    history.group.isolated.clear();
    for _ in 0..8 {
        history.group.run(20);
        history.group.ids().for_each(|id| history.repair(id));
    }
    let History { mut group, commands, .. } = history;
    assert_eq!(group.leaders().len(), 1, "seed {seed}");
    group.commit(1, "the end");
    let log = group.nodes[&1].drives.applied.clone();
    assert!(
        group.nodes.values().all(|node| node.drives.applied == log),
        "seed {seed}: logs differ"
    );
    for (command, mut response) in commands {
        let expected = match response.try_recv() {
            Ok(Ok(_)) => 1..=1,
            Ok(Err(SubmitError::Unknown)) | Err(TryRecvError::Closed) => 0..=1,
            Ok(Err(_)) => 0..=0,
            Err(TryRecvError::Empty) => panic!("seed {seed}: {command} never ends"),
        };
        assert!(expected.contains(&group.count(1, &command)), "seed {seed}: {command}");
    }
    log
}

/// `PROPTEST_CASES` runs more: there is one history for every eight cases.
#[test]
fn nodes_agree_outcomes_are_true_and_no_read_is_stale() {
    let seeds = u64::from(proptest::test_runner::Config::default().cases).div_ceil(8);
    let entries: usize = (0..seeds).map(|seed| run(seed).len()).sum();
    assert!(entries as u64 > 50 * seeds, "the faults leave too little progress: {entries}");
}

#[test]
fn a_seed_replays() {
    let log = run(1);
    assert!(log.last().unwrap().term > 4, "there must be elections");
    assert_eq!(log, run(1));
}
