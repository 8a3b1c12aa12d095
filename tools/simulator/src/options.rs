//! The options of a run, and the scenarios that they can select.

use std::ops::RangeInclusive;
use std::str::FromStr;

use crate::cluster::options::ClusterOptions;
use crate::place::Place;

/// What a run does.
#[derive(Clone, Debug)]
pub struct RunOptions {
    /// Operations of clients.
    pub operations: u64,
    /// The most faults that end a process.
    pub cuts: u64,
    /// Where faults are aimed; empty for everywhere.
    pub places: Vec<Place>,
    /// When the run is over, lets one piece of each kind of data rot, one at a time.
    pub rot: bool,
    /// With how many drives a store begins whose drives come and go; `None` for one that stays.
    pub drives: Option<RangeInclusive<u64>>,
    /// Runs one of these scenarios, chosen by the seed, instead of random operations.
    pub scenarios: Vec<Scenario>,
    /// Scenarios use the product's own limits, on drives of 100 MiB and more.
    pub real_sizes: bool,
    /// Runs several nodes instead of one store.
    pub cluster: Option<ClusterOptions>,
    /// Prints every event.
    pub trace: bool,
    /// The bug to plant in the engine.
    #[cfg(feature = "planted-bugs")]
    pub planted: coffer_storage_engine::Planted,
}

impl Default for RunOptions {
    fn default() -> Self {
        Self {
            operations: 200,
            cuts: 4,
            places: Vec::new(),
            rot: false,
            drives: None,
            scenarios: Vec::new(),
            real_sizes: false,
            cluster: None,
            trace: false,
            #[cfg(feature = "planted-bugs")]
            planted: coffer_storage_engine::Planted::default(),
        }
    }
}

/// The outline of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scenario {
    /// Drives fill up and are emptied again, with little or much metadata.
    Full,
    /// The same on drives where overwriting needs space, with and without snapshots.
    CopyOnWrite,
    /// Many clients replace the objects of a store that was full, after a part of them was deleted.
    Overwrites,
    /// Large drives are added to a full store.
    Grow,
    /// A drive is lost, and its data does not fit on the others.
    Rebuild,
    /// Data rots unnoticed, then drives are drained.
    RotDrain,
    /// Other drives fail while one that has returned is catching up.
    CatchUp,
    /// Uploads are in progress while drives return, join, leave or fail.
    Spanning,
    /// A failure within the parity stops writes, and drives are added.
    Outage,
    /// Lifecycle rules and object locks, while the clock jumps ahead and back.
    Retention,
    /// Incremental backups are compared with their snapshots, and restored.
    Backups,
    /// Files are deleted, corrupted or rolled back after a clean stop.
    CleanStop,
    /// The same after a crash of a store with long indexes.
    Crash,
    /// The readers of a bucket's feed fall behind and catch up.
    Feed,
    /// Two buckets are written at once, and replicate to each other.
    Replicas,
    /// Each background job panics in turn.
    Panics,
    /// A drive index rots while the store is stopped, and other drives fail before that is found.
    DriveIndexRot,
    /// Small objects are packed, deleted, backed up and damaged.
    Packs,
    /// A key service wraps the keys, and rotates them, revokes them and is sealed.
    KeyService,
    /// Versions move to a tier and back, while it fails and other copies of the store use it.
    Tiers,
    /// Clients change buckets and objects during a rehearsal, which is then discarded.
    Rehearsal,
}

impl Scenario {
    /// The scenarios of `all`. Adding one changes which of them each seed runs.
    pub const ALL: [Self; 13] = [
        Self::Full,
        Self::CopyOnWrite,
        Self::Grow,
        Self::Rebuild,
        Self::RotDrain,
        Self::CatchUp,
        Self::Spanning,
        Self::Outage,
        Self::Retention,
        Self::Backups,
        Self::CleanStop,
        Self::Overwrites,
        Self::Packs,
    ];

    /// Its name on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Self::Full => "full",
            Self::CopyOnWrite => "copy-on-write",
            Self::Overwrites => "overwrites",
            Self::Grow => "grow",
            Self::Rebuild => "rebuild",
            Self::RotDrain => "rot-drain",
            Self::CatchUp => "catch-up",
            Self::Spanning => "spanning",
            Self::Outage => "outage",
            Self::Retention => "retention",
            Self::Backups => "backups",
            Self::CleanStop => "clean-stop",
            Self::Crash => "crash",
            Self::Feed => "feed",
            Self::Replicas => "replicas",
            Self::Panics => "panics",
            Self::DriveIndexRot => "drive-index-rot",
            Self::Packs => "packs",
            Self::KeyService => "key-service",
            Self::Tiers => "tiers",
            Self::Rehearsal => "rehearsal",
        }
    }

    /// The scenario that a seed runs; `None` if there is none to choose from.
    pub fn pick(seed: u64, from: &[Self]) -> Option<Self> {
        from.get(usize::try_from(seed.checked_rem(from.len() as u64)?).ok()?).copied()
    }
}

impl FromStr for Scenario {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let others = [
            Self::Feed,
            Self::Replicas,
            Self::Crash,
            Self::Panics,
            Self::DriveIndexRot,
            Self::KeyService,
            Self::Tiers,
            Self::Rehearsal,
        ];
        let known = || Self::ALL.into_iter().chain(others);
        let names = || known().map(Self::name).collect::<Vec<_>>().join(", ");
        let found = known().find(|scenario| scenario.name() == text);
        found.ok_or_else(|| format!("unknown scenario {text:?}; choose from {}", names()))
    }
}
