//! What replication keeps, leaves out, and does after a restore. The scripts are in
//! `tests/clients/events/`.

use std::time::Duration;

use coffer_tests::event_script;

const LIMIT: Duration = Duration::from_mins(5);

#[test]
fn restores_destroy_nothing_at_a_coffer_store() {
    event_script("recovery.py").arg("ToCoffer").passes(2, LIMIT);
}

#[test]
fn restores_destroy_nothing_at_another_store() {
    event_script("recovery.py").arg("ToAnotherStore").passes(2, LIMIT);
}

#[test]
fn restores_keep_later_attributes_and_fill_a_destination() {
    event_script("recovery.py").arg("BetweenCofferStores").passes(5, LIMIT);
}

#[test]
fn contents_of_replicas() {
    event_script("replica_contents.py").passes(8, LIMIT);
}
