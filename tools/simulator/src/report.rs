//! The result of one run: its counts, and its failure if it had one.

use std::collections::BTreeMap;

use crate::disk::{Counts, Fault};
use crate::failure::Failure;
use crate::place::Place;
use crate::rot::RotTable;

/// What a run has shown.
#[derive(Clone, Debug)]
pub struct RunReport {
    /// The seed that replays it.
    pub seed: u64,
    /// Operations that were answered.
    pub operations: u64,
    /// Starts that succeeded.
    pub starts: u64,
    /// Power cuts by the place they were aimed at.
    pub cuts: BTreeMap<Place, u64>,
    /// Kills, failed flushes and failed writes.
    pub other_faults: BTreeMap<Fault, u64>,
    /// What happened to drives and nodes.
    pub drive_events: BTreeMap<&'static str, u64>,
    /// What the disk did to data that was not flushed.
    pub disk_faults: Counts,
    /// Checkpoints, of processes that no fault ended.
    pub checkpoints: u64,
    /// Dumps, of the same processes.
    pub dumps: u64,
    /// Indexes rebuilt from a dump and the log.
    pub rebuilt: u64,
    /// What rot did.
    pub rot: RotTable,
    /// A hash of all events, and how many there were.
    pub trace: (u64, u64),
    /// What the clients of a cluster saw, one JSON object per line, if the options ask for it.
    pub history: String,
    /// The promise that was broken, if any.
    pub failure: Option<Failure>,
}

impl RunReport {
    pub(crate) fn new(seed: u64) -> Self {
        Self {
            seed,
            operations: 0,
            starts: 0,
            cuts: BTreeMap::new(),
            other_faults: BTreeMap::new(),
            drive_events: BTreeMap::new(),
            disk_faults: Counts::default(),
            checkpoints: 0,
            dumps: 0,
            rebuilt: 0,
            rot: RotTable::default(),
            trace: (0, 0),
            history: String::new(),
            failure: None,
        }
    }
}
