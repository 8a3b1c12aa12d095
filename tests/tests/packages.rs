//! The package registries: real clients from an empty project to an install in a second one, and
//! the protocols by hand. The scripts are in `tests/clients/packages/`, and start their own servers.

use std::time::Duration;

use coffer_tests::{client_if_any, installed, package_script};

const LIMIT: Duration = Duration::from_mins(10);

#[test]
fn curl() {
    package_script("with_curl.py").passes(3, LIMIT);
}

#[test]
fn cargo() {
    package_script("with_cargo.py").passes(3, LIMIT);
}

#[test]
fn npm_and_pnpm() {
    let Some(modules) = client_if_any("npm-packages", "npm/node_modules") else { return };
    package_script("with_npm.py").env("CLIENT", &modules).passes(4, LIMIT);
}

#[test]
fn pip_twine_and_uv() {
    package_script("with_pip.py").env("CLIENT", &installed("pypi/bin")).passes(3, LIMIT);
}

#[test]
fn skopeo() {
    let Some(skopeo) = client_if_any("skopeo", "skopeo") else { return };
    package_script("with_skopeo.py").env("CLIENT", &skopeo).passes(2, LIMIT);
}

#[test]
fn recorded_traffic() {
    package_script("recorded.py").passes(1, LIMIT);
}

#[test]
fn repositories() {
    package_script("repositories.py").passes(15, LIMIT);
}

#[test]
fn real_shapes() {
    package_script("real_shapes.py").passes(18, LIMIT);
}

#[test]
fn responses() {
    package_script("responses.py").passes(12, LIMIT);
}

#[test]
fn bad_input() {
    package_script("bad_input.py").passes(25, LIMIT);
}

#[test]
fn intruders() {
    package_script("intruders.py").passes(10, LIMIT);
}

#[test]
fn mending() {
    package_script("mending.py").passes(6, LIMIT);
}

#[test]
fn races() {
    package_script("races.py").passes(9, LIMIT);
}

#[test]
fn crashes() {
    package_script("crashes.py").passes(4, LIMIT);
}

#[test]
fn rights() {
    package_script("rights.py").passes(4, LIMIT);
}
