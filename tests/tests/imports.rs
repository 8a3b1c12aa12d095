//! Targets and imports of buckets. The scripts are in `tests/clients/imports/`.

use std::time::Duration;

use coffer_tests::import_script;

const LIMIT: Duration = Duration::from_mins(5);

#[test]
fn from_another_store() {
    import_script("buckets.py").arg("Imports").passes(19, LIMIT);
}
