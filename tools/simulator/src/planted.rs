//! A test of the simulator itself: plants bugs in the engine, and counts how many seeds it takes to
//! find each of them.

use std::fmt;

use coffer_storage_engine::{Planted, PlantedBug};

use crate::cluster::options::{ClusterOptions, ClusterScenario};
use crate::failure::{Failure, FailureKind};
use crate::options::{RunOptions, Scenario};
use crate::run::run;

/// Seeds within which every bug must be found.
pub const SEEDS_MAX: u64 = 200;
/// How often the search for a bug is repeated, each time with other seeds.
const TRIALS: u64 = 5;

/// The bugs that show with one drive.
pub const BUGS: [PlantedBug; 16] = [
    PlantedBug::TombstoneDroppedEarly,
    PlantedBug::SkippedFlush,
    PlantedBug::UnsyncedSegmentHeader,
    PlantedBug::TailPageRewritten,
    PlantedBug::AnswerBeforeFlush,
    PlantedBug::RecycleBeforeDump,
    PlantedBug::ReplayWithoutGenerationCheck,
    PlantedBug::AppendBehindOldTail,
    PlantedBug::SwallowedFlushError,
    PlantedBug::CopyWithoutReference,
    PlantedBug::CompressedRangeShared,
    PlantedBug::SweepBeyondDrop,
    PlantedBug::DropBeyondMoment,
    PlantedBug::EntryWithoutChange,
    PlantedBug::HalfCommitted,
    PlantedBug::RecycleUnderBackup,
];

/// Those that take several.
pub const DRIVE_BUGS: [PlantedBug; 11] = [
    PlantedBug::AnswerBeforeAllCopies,
    PlantedBug::SegmentOutlivesCopy,
    PlantedBug::LastBatchNotRepeated,
    PlantedBug::StartNumberNotWritten,
    PlantedBug::RosterOnOneDrive,
    PlantedBug::IndexCopyWithGap,
    PlantedBug::TwoShardsOnOneDrive,
    PlantedBug::DamagedBlockDecoded,
    PlantedBug::FreedBeforeSwap,
    PlantedBug::SkipCountedAsHealed,
    PlantedBug::ReturnedDriveBelieved,
];

/// Those that take a scenario.
pub const SCENARIO_BUGS: [(PlantedBug, Scenario); 17] = [
    (PlantedBug::TierUploadNotVerified, Scenario::Tiers),
    (PlantedBug::TierBytesTrusted, Scenario::Tiers),
    (PlantedBug::RemovedUnderBackup, Scenario::Tiers),
    (PlantedBug::OtherCopyIgnored, Scenario::Tiers),
    (PlantedBug::MemberNotVerified, Scenario::Packs),
    (PlantedBug::DeletedMemberForgotten, Scenario::Packs),
    (PlantedBug::OlderIndexCopyAdopted, Scenario::Crash),
    (PlantedBug::StaleMarkTrusted, Scenario::Crash),
    (PlantedBug::ExtentsAfterMarkSkipped, Scenario::Crash),
    (PlantedBug::StaleStopRecordTrusted, Scenario::CleanStop),
    (PlantedBug::AdoptedCopiesNotCompared, Scenario::CleanStop),
    (PlantedBug::StaleLayoutCommitted, Scenario::Spanning),
    (PlantedBug::DrainWithoutVerifying, Scenario::RotDrain),
    (PlantedBug::FreeSegmentsKept, Scenario::Full),
    (PlantedBug::WritersNotSlowed, Scenario::Overwrites),
    (PlantedBug::ExpiryByClockAlone, Scenario::Retention),
    (PlantedBug::RetentionByClockAlone, Scenario::Retention),
];

/// Those that take a cluster.
pub const CLUSTER_BUGS: [(PlantedBug, ClusterScenario); 17] = [
    (PlantedBug::LossUnderClusterMarkIgnored, ClusterScenario::Marks),
    (PlantedBug::ClusterMarkKeptAcrossMoves, ClusterScenario::Marks),
    (PlantedBug::AcknowledgedBeforeQuorum, ClusterScenario::StaleLeader),
    (PlantedBug::VoteNotFlushed, ClusterScenario::Election),
    (PlantedBug::NoBarrier, ClusterScenario::Random),
    (PlantedBug::BarrierIdReused, ClusterScenario::StaleLeader),
    (PlantedBug::CommandResentEarly, ClusterScenario::StaleLeader),
    (PlantedBug::ClosedEpochAccepted, ClusterScenario::SlowUpload),
    (PlantedBug::DeposedMoverObeyed, ClusterScenario::StaleRebalancer),
    (PlantedBug::LockedWriteInLaterTerm, ClusterScenario::StaleLeader),
    (PlantedBug::ShardConfirmedAcrossRestart, ClusterScenario::SlowUpload),
    (PlantedBug::RemoteReaderIgnored, ClusterScenario::Calm),
    (PlantedBug::TooManyShardsOnNode, ClusterScenario::Calm),
    (PlantedBug::OrphansKept, ClusterScenario::Failover),
    (PlantedBug::AppliedByOwnClock, ClusterScenario::Calm),
    (PlantedBug::CollectedUnderBackup, ClusterScenario::Backup),
    (PlantedBug::DamagedBlockSent, ClusterScenario::Rot),
];

/// Every bug.
pub fn all() -> impl Iterator<Item = PlantedBug> {
    BUGS.into_iter()
        .chain(DRIVE_BUGS)
        .chain(SCENARIO_BUGS.map(|(bug, _)| bug))
        .chain(CLUSTER_BUGS.map(|(bug, _)| bug))
}

/// How a bug was found.
#[derive(Clone, Debug)]
pub struct Hunt {
    /// The bug.
    pub bug: PlantedBug,
    /// For each trial, the number of seeds up to the one that failed; `None` if none of
    /// [`SEEDS_MAX`] did.
    pub seeds: Vec<Option<u64>>,
    /// What the first failing run saw.
    pub failure: Option<(u64, Failure)>,
}

/// Looks for a bug in several trials.
pub fn hunt(bug: PlantedBug, options: &RunOptions) -> Hunt {
    let drives = DRIVE_BUGS.contains(&bug).then_some(2..=5);
    let scenarios = SCENARIO_BUGS.iter().filter(|it| it.0 == bug).map(|it| it.1).collect();
    let cluster = CLUSTER_BUGS.iter().find(|(listed, _)| *listed == bug).map(|(_, scenario)| {
        ClusterOptions { scenarios: vec![*scenario], ..ClusterOptions::default() }
    });
    let options =
        RunOptions { planted: Planted::one(bug), drives, scenarios, cluster, ..options.clone() };
    let mut found = Hunt { bug, seeds: Vec::new(), failure: None };
    for trial in 0..TRIALS {
        let first = trial * SEEDS_MAX;
        let failing = (first..first + SEEDS_MAX).find_map(|seed| {
            let failure = run(seed, &options).failure;
            let failure = failure.filter(|f| f.kind != FailureKind::Undecided)?;
            Some((seed, failure))
        });
        found.seeds.push(failing.as_ref().map(|(seed, _)| seed - first + 1));
        found.failure = found.failure.or(failing);
    }
    found
}

impl Hunt {
    /// Whether every trial found it.
    pub fn always_found(&self) -> bool {
        self.seeds.iter().all(Option::is_some)
    }

    /// The median number of seeds that a trial needed.
    pub fn median(&self) -> Option<u64> {
        let mut seeds: Vec<_> = self.seeds.iter().map(|seeds| seeds.unwrap_or(u64::MAX)).collect();
        seeds.sort_unstable();
        Some(seeds[seeds.len() / 2]).filter(|seeds| *seeds != u64::MAX)
    }
}

impl fmt::Display for Hunt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = format!("{:?}", self.bug);
        let found = self.seeds.iter().flatten().count();
        let median = self.median().map_or("-".to_owned(), |seeds| seeds.to_string());
        write!(f, "{name:<30} found in {found} of {TRIALS} trials, median {median} seeds")?;
        if let Some((seed, failure)) = &self.failure {
            let text: String = failure.text.chars().take(100).collect();
            write!(f, "; seed {seed}: {:?}: {text}", failure.kind)?;
        }
        Ok(())
    }
}
