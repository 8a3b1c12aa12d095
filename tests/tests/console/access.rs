//! Users, access keys, policies and sessions in the console.

use super::plays;

#[test]
fn users() {
    plays("people", 5);
}

#[test]
fn access_keys() {
    plays("keys", 2);
}

#[test]
fn roles_and_tokens() {
    plays("roles", 2);
}

#[test]
fn oversight() {
    plays("oversight", 4);
}

#[test]
fn policies() {
    plays("policies", 3);
}

#[test]
fn two_factor_authentication() {
    plays("totp", 1);
}

#[test]
fn sessions() {
    plays("sessions", 2);
}
