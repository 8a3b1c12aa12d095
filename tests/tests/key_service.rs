//! The store key and named keys in a real Vault. The script is in `tests/clients/iam/`.

use std::time::Duration;

use coffer_tests::{iam_script, installed};

fn with_vault(class: &str, tests: usize) {
    iam_script("key_service.py")
        .env("VAULT", &installed("bin/vault"))
        .arg(class)
        .passes(tests, Duration::from_mins(5));
}

#[test]
fn store_key() {
    with_vault("StoreKey", 6);
}

#[test]
fn named_keys() {
    with_vault("NamedKeys", 5);
}

#[test]
fn signing_in() {
    with_vault("SigningIn", 4);
}

#[test]
fn several_servers() {
    with_vault("SeveralServers", 2);
}
