//! Targets that receive events. The scripts are in `tests/clients/events/`.

use std::time::Duration;

use coffer_tests::event_script;

const LIMIT: Duration = Duration::from_mins(5);

#[test]
fn targets() {
    event_script("targets.py").passes(9, LIMIT);
}
