//! What deployments and applications that come from MinIO rely on. The scripts are in
//! `tests/clients/iam/`.

use std::time::Duration;

use coffer_tests::iam_script;

const LIMIT: Duration = Duration::from_mins(5);

#[test]
fn provisioning() {
    iam_script("provisioning.py").arg("OneNode").passes(5, LIMIT);
}

#[test]
fn provisioning_in_a_cluster() {
    iam_script("provisioning.py").arg("ThreeNodes").passes(1, LIMIT);
}

#[test]
fn variables_and_probes() {
    iam_script("minio_deployment.py").passes(3, LIMIT);
}

#[test]
fn sessions_without_a_role() {
    iam_script("own_sessions.py").passes(6, LIMIT);
}

#[test]
fn habits() {
    iam_script("minio_habits.py").passes(16, LIMIT);
}
