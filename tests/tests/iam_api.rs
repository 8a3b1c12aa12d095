//! The IAM API, bucket quotas and rate limits. The scripts are in `tests/clients/iam/`.

use std::time::Duration;

use coffer_tests::iam_script;

const LIMIT: Duration = Duration::from_mins(5);

#[test]
fn boto3_manages_each_resource() {
    iam_script("resources.py").passes(8, LIMIT);
}

#[test]
fn bad_and_unauthorized_calls_are_rejected() {
    iam_script("rejections.py").passes(5, LIMIT);
}

#[test]
fn paths_tags_and_managed_policies() {
    iam_script("aws_conventions.py").passes(11, LIMIT);
}

#[test]
fn access_logs_and_inventories() {
    iam_script("reports.py").arg("OneNode").passes(9, LIMIT);
}

#[test]
fn access_logs_and_inventories_in_a_cluster() {
    iam_script("reports.py").arg("ThreeNodes").passes(1, LIMIT);
}

#[test]
fn quotas_and_rate_limits() {
    iam_script("limits.py").passes(10, LIMIT);
}

#[test]
fn through_any_node() {
    iam_script("three_nodes.py").passes(5, LIMIT);
}

#[test]
fn two_factor_authentication() {
    iam_script("totp.py").arg("OneNode").passes(6, LIMIT);
}

#[test]
fn users_and_keys_move_in_from_minio() {
    iam_script("minio_import.py").passes(11, LIMIT);
}

#[test]
fn a_key_is_created_with_a_given_id_and_secret() {
    iam_script("given_keys.py").passes(4, LIMIT);
}

#[test]
fn keys_end_with_the_key_that_created_them() {
    iam_script("key_lineage.py").passes(5, LIMIT);
}

#[test]
fn commands_lose_no_concurrent_change() {
    iam_script("concurrent_changes.py").passes(4, LIMIT);
}

#[test]
fn an_export_loses_no_deny() {
    iam_script("exports.py").passes(3, LIMIT);
}
