//! One short seed of the drill for each shape of a store, and one for a pair. The drill is in
//! `tests/clients/drill/`, and `make drill` runs many long seeds.

use std::time::Duration;

use coffer_tests::drill_script;

/// These wait for timers, for up to a minute.
const SLOW: &str = "pack,drain_node";

fn run(deployment: &str, seed: u32, steps: u32) {
    let options = [
        deployment.to_owned(),
        format!("--seeds={seed}"),
        format!("--steps={steps}"),
        format!("--without={SLOW}"),
    ];
    let script = options.iter().fold(drill_script(), |script, option| script.arg(option));
    let output = script.prints(Duration::from_mins(10));
    println!("{output}");
    assert!(output.contains(&format!("seed-{seed} passed")), "the seed did not run");
}

#[test]
fn on_one_drive() {
    run("--shape=one-drive", 953, 40);
}

#[test]
fn on_six_drives() {
    run("--shape=six-drives", 285, 25);
}

#[test]
fn in_a_cluster() {
    run("--shape=three-nodes", 308, 20);
}

#[test]
fn at_two_sites() {
    run("--sites", 290, 12);
}
