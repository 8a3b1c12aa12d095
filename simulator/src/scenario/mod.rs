//! Scenarios: long sequences of events that random operations are too unlikely to produce.
//!
//! A scenario fixes only the outline, such as "fill, empty, write again". The seed picks the drives,
//! the parity, the sizes, the order and timing of the steps, and the power cuts in between.
//!
//! ```text
//! space, drives (outlines) ─► rig: starts, power cuts, loss of drives ─► site: volumes, faults
//!                              └─► process: requests ─► ledger: what each key may hold
//! ```

mod drives;
mod ledger;
mod process;
mod rig;
mod site;
mod space;
mod uploads;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::str::FromStr;

use self::rig::Rig;
use crate::run::{Failure, FailureKind, RunOptions, RunReport, words};

/// The result of a step: an error is a violated invariant.
type Checked<T = ()> = Result<T, Failure>;

fn wrong<T>(text: impl Into<String>) -> Checked<T> {
    Err(Failure::new(FailureKind::Wrong, text))
}

/// The outline of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scenario {
    /// Drives fill up and are emptied again, with little or much metadata.
    Full,
    /// The same on drives where overwriting needs space, with and without snapshots.
    CopyOnWrite,
    /// Large drives are added to a full store.
    Grow,
    /// Data rots unnoticed, then drives are drained.
    RotDrain,
    /// Other drives fail while one that has returned is catching up.
    CatchUp,
    /// Uploads are in progress while drives return, join, leave or fail.
    Spanning,
    /// A failure within the parity stops writes, and drives are added.
    Outage,
}

impl Scenario {
    /// Every scenario.
    pub const ALL: [Self; 7] = [
        Self::Full,
        Self::CopyOnWrite,
        Self::Grow,
        Self::RotDrain,
        Self::CatchUp,
        Self::Spanning,
        Self::Outage,
    ];

    /// Its name on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Self::Full => "full",
            Self::CopyOnWrite => "copy-on-write",
            Self::Grow => "grow",
            Self::RotDrain => "rot-drain",
            Self::CatchUp => "catch-up",
            Self::Spanning => "spanning",
            Self::Outage => "outage",
        }
    }

    /// The scenario that a seed runs; `None` if there is none to choose from.
    pub fn pick(seed: u64, from: &[Self]) -> Option<Self> {
        from.get(usize::try_from(seed.checked_rem(from.len() as u64)?).ok()?).copied()
    }

    fn play(self, rig: &mut Rig) -> Checked {
        match self {
            Self::Full => space::full(rig),
            Self::CopyOnWrite => space::copy_on_write(rig),
            Self::Grow => space::grow(rig),
            Self::RotDrain => drives::rot_then_drain(rig),
            Self::CatchUp => drives::failure_during_catch_up(rig),
            Self::Spanning => uploads::span_changes(rig),
            Self::Outage => drives::outage(rig),
        }
    }
}

impl FromStr for Scenario {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let names = || Self::ALL.map(Self::name).join(", ");
        let found = Self::ALL.into_iter().find(|scenario| scenario.name() == text);
        found.ok_or_else(|| format!("unknown scenario {text:?}; choose from {}", names()))
    }
}

/// Runs the scenario that the seed picks from those in the options.
pub(crate) fn run(seed: u64, options: &RunOptions) -> RunReport {
    let scenario = Scenario::pick(seed, &options.scenarios).expect("the caller has checked");
    let as_failure = |panic: Box<_>| Failure::new(FailureKind::Panic, words(&*panic));
    let mut rig = Rig::new(seed, options);
    let played = catch_unwind(AssertUnwindSafe(|| scenario.play(&mut rig)));
    let failure = played.unwrap_or_else(|panic| Err(as_failure(panic))).err();
    let (report, history) = (rig.report(), rig.site.history());
    // Dropping what is left of a world that panicked may panic again.
    let dropped = catch_unwind(AssertUnwindSafe(|| drop(rig))).map_err(as_failure);
    let failure = failure.or(dropped.err()).map(|Failure { kind, text }| {
        Failure::new(kind, format!("{}: {text}\n  after: {history}", scenario.name()))
    });
    RunReport { failure, ..report }
}
