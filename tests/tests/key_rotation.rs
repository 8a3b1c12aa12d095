//! Rotating the store key and the root key, and the mark that a rotation leaves on the drives. The
//! scripts are in `tests/clients/iam/`.

use std::time::Duration;

use coffer_tests::iam_script;

const LIMIT: Duration = Duration::from_mins(5);

#[test]
fn store_key() {
    iam_script("key_rotation.py").arg("StoreKey").passes(4, LIMIT);
}

#[test]
fn root_key() {
    iam_script("key_rotation.py").arg("RootKey").passes(3, LIMIT);
}

#[test]
fn after_failures() {
    iam_script("key_rotation.py").arg("Failures").passes(7, LIMIT);
}

#[test]
fn in_a_cluster() {
    iam_script("key_rotation_cluster.py").passes(6, LIMIT);
}

#[test]
fn a_rotation_marks_the_drives() {
    iam_script("drive_marks.py").passes(2, LIMIT);
}
