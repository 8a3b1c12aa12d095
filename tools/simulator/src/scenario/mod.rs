//! Scenarios: long sequences of events that random operations are too unlikely to produce.
//!
//! A scenario fixes only the outline, such as "fill, empty, write again". The seed picks the drives,
//! the parity, the sizes, the order and timing of the steps, and the power cuts in between.
//!
//! ```text
//! outlines ─► rig: starts, power cuts, loss of drives ─► site: volumes, faults
//!              └─► process: requests ─► ledger: what each key may hold
//! ```

mod backups;
mod clean_stop;
mod crash;
mod deliveries;
mod drives;
mod key_service;
mod ledger;
mod packs;
pub(crate) mod panics;
mod process;
mod rehearsal;
mod retention;
mod rig;
mod site;
mod space;
mod tiers;
mod uploads;

use std::error::Error;
use std::panic::{AssertUnwindSafe, catch_unwind};

pub(crate) use self::process::describe;
use self::rig::Rig;
use crate::failure::{Failure, FailureKind, words};
use crate::options::{RunOptions, Scenario};
use crate::report::RunReport;

/// The result of a step: an error is a violated invariant.
pub(crate) type Checked<T = ()> = Result<T, Failure>;

pub(crate) fn wrong<T>(text: impl Into<String>) -> Checked<T> {
    Err(Failure::new(FailureKind::Wrong, text))
}

/// For sound drives with enough space, on which no request may fail.
fn done<T>(result: Result<T, impl Error + 'static>) -> Checked<T> {
    result.or_else(|error| wrong(format!("a request fails: {}", describe(&error))))
}

fn play(scenario: Scenario, rig: &mut Rig) -> Checked {
    match scenario {
        Scenario::Full => space::full(rig),
        Scenario::CopyOnWrite => space::copy_on_write(rig),
        Scenario::Overwrites => space::overwrites(rig),
        Scenario::Grow => space::grow(rig),
        Scenario::Rebuild => space::rebuild(rig),
        Scenario::RotDrain => drives::rot_then_drain(rig),
        Scenario::CatchUp => drives::failure_during_catch_up(rig),
        Scenario::Spanning => uploads::span_changes(rig),
        Scenario::Outage => drives::outage(rig),
        Scenario::Retention => retention::clock_jumps(rig),
        Scenario::Backups => backups::incremental(rig),
        Scenario::CleanStop => clean_stop::changes_while_stopped(rig),
        Scenario::DriveIndexRot => clean_stop::drive_index_rots(rig),
        Scenario::Crash => crash::changes_after_crash(rig),
        Scenario::Feed => deliveries::feed::readers(rig),
        Scenario::Replicas => deliveries::replicas::converge(rig),
        Scenario::Packs => packs::small_objects(rig),
        Scenario::KeyService => key_service::rotations_and_outages(rig),
        Scenario::Tiers => tiers::moves_and_faults(rig),
        Scenario::Rehearsal => rehearsal::discards(rig),
        Scenario::Panics => panics::in_each_job(rig),
    }
}

/// Runs the scenario that the seed picks from those in the options.
pub(crate) fn run(seed: u64, options: &RunOptions) -> RunReport {
    let scenario = Scenario::pick(seed, &options.scenarios).expect("the caller has checked");
    let as_failure = |panic: Box<_>| Failure::new(FailureKind::Panic, words(&*panic));
    let mut rig = Rig::new(seed, options);
    let played = catch_unwind(AssertUnwindSafe(|| play(scenario, &mut rig)));
    let failure = played.unwrap_or_else(|panic| Err(as_failure(panic))).err();
    let (report, history) = (rig.report(), rig.site.history());
    // Dropping what is left of a world that panicked may panic again.
    let dropped = catch_unwind(AssertUnwindSafe(|| drop(rig))).map_err(as_failure);
    let failure = failure.or(dropped.err()).map(|Failure { kind, text }| {
        Failure::new(kind, format!("{}: {text}\n  after: {history}", scenario.name()))
    });
    RunReport { failure, ..report }
}
