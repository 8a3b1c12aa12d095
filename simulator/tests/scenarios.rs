//! Scenarios with full and changing drives. `make test` and `make soak` run many more seeds.

use coffer_simulator::{RunOptions, RunReport, Scenario, run};

fn play(scenario: Scenario, seed: u64) -> RunReport {
    run(seed, &RunOptions { scenarios: vec![scenario], ..RunOptions::default() })
}

#[test]
fn a_scenario_replays_event_by_event() {
    for scenario in [Scenario::CatchUp, Scenario::Spanning] {
        let (first, again, other) = (play(scenario, 1), play(scenario, 1), play(scenario, 2));
        assert_eq!(first.trace, again.trace, "{}", scenario.name());
        assert_ne!(first.trace, other.trace, "{}", scenario.name());
    }
}

#[test]
fn seeds_that_once_failed() {
    for (scenario, seed, event) in [
        (Scenario::CatchUp, 1, "failed in catch-up"),
        (Scenario::RotDrain, 2, "drained after rot"),
        (Scenario::Spanning, 1, "claim tested"),
        (Scenario::Spanning, 26, "upload over return"),
        (Scenario::Outage, 1, "outage"),
    ] {
        let report = play(scenario, seed);
        assert_eq!(report.failure, None, "seed {seed}");
        assert!(report.drive_events.contains_key(event), "seed {seed} has no {event:?}");
    }
}
