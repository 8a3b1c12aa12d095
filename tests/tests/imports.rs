//! Targets and imports of buckets. The scripts are in `tests/clients/imports/`.

use std::time::Duration;

use coffer_tests::{import_script, installed};

const LIMIT: Duration = Duration::from_mins(5);

#[test]
fn from_another_store() {
    import_script("buckets.py").arg("Imports").passes(20, LIMIT);
}

#[test]
fn cut_over() {
    import_script("cut_over.py").arg("CutOver").passes(13, LIMIT);
}

#[test]
fn leaving_minio() {
    let [minio, mc] = ["conda/minio/bin/minio", "bin/mc"].map(installed);
    import_script("leaving_minio.py").env("MINIO", &minio).env("MC", &mc).passes(10, 3 * LIMIT);
}
