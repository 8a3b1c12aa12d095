//! The package registries: real clients from an empty project to an install in a second one, and
//! the protocols by hand. The scripts are in `tests/clients/packages/`, and start their own servers.

use std::time::Duration;

use coffer_tests::{installed, package_script};

const LIMIT: Duration = Duration::from_mins(10);

#[test]
fn parallel_scripts_get_distinct_ports() {
    package_script("distinct_ports.py").passes(1, LIMIT);
}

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
    let modules = installed("npm/node_modules");
    package_script("with_npm.py").env("CLIENT", &modules).passes(4, LIMIT);
}

#[test]
fn pip_twine_and_uv() {
    package_script("with_pip.py").env("CLIENT", &installed("pypi/bin")).passes(3, LIMIT);
}

#[test]
fn zig_fetch_and_build() {
    package_script("with_zig.py").env("CLIENT", &installed("zig-0.15.2/ziglang")).passes(5, LIMIT);
}

#[test]
fn zig_uploads() {
    package_script("zig_uploads.py").passes(17, LIMIT);
}

#[test]
fn zig_rejected_uploads() {
    package_script("zig_rejections.py").passes(9, LIMIT);
}

#[test]
fn skopeo() {
    let skopeo = installed("bin/skopeo");
    package_script("with_skopeo.py").env("CLIENT", &skopeo).passes(2, LIMIT);
}

#[test]
fn recorded_traffic() {
    package_script("recorded.py").passes(1, LIMIT);
}

#[test]
fn repositories() {
    package_script("repositories.py").passes(16, LIMIT);
}

#[test]
fn imports() {
    package_script("imports.py").passes(26, LIMIT);
}

#[test]
fn imports_of_each_format() {
    package_script("imports_formats.py").passes(5, LIMIT);
}

#[test]
fn imports_from_a_failing_source() {
    package_script("imports_faults.py").passes(12, LIMIT);
}

#[test]
fn imports_of_one_index() {
    package_script("imports_indexes.py").passes(9, LIMIT);
}

#[test]
fn lock_files_install_after_an_import() {
    let modules = installed("npm/node_modules");
    let script = package_script("imports_locked.py").env("NPM_MODULES", &modules);
    script.env("PYPI_BIN", &installed("pypi/bin")).passes(2, LIMIT);
}

#[test]
fn site_replica() {
    package_script("site_replica.py").passes(4, LIMIT);
}

#[test]
fn caches() {
    package_script("caches.py").passes(15, LIMIT);
}

#[test]
fn advisories() {
    package_script("advisories.py").passes(17, LIMIT);
}

#[test]
fn audits() {
    let modules = installed("npm/node_modules");
    package_script("audits.py").env("CLIENT", &modules).arg("Audits").passes(7, LIMIT);
}

#[test]
fn nuget() {
    package_script("nuget.py").passes(13, LIMIT);
}

#[test]
fn conda() {
    package_script("conda_channels.py").passes(16, LIMIT);
}

#[test]
fn hugging_face() {
    package_script("hub.py").passes(14, LIMIT);
}

#[test]
fn promotion() {
    let npm = installed("npm/node_modules/.bin");
    let clients = std::env::join_paths([npm, installed("pypi/bin")]).expect("no separators");
    package_script("promotion.py").env("CLIENT", clients.as_ref()).passes(14, LIMIT);
}

#[test]
fn rpm_addresses() {
    package_script("rpm_addresses.py").passes(6, LIMIT);
}

#[test]
fn groups() {
    package_script("groups.py").passes(21, LIMIT);
}

#[test]
fn group_members() {
    package_script("group_members.py").passes(14, LIMIT);
}

#[test]
fn outages() {
    package_script("outages.py").passes(15, LIMIT);
}

#[test]
fn go_modules_are_packed_as_go_packs_them() {
    package_script("with_go.py").passes(1, LIMIT);
}

#[test]
fn costly_inputs() {
    package_script("costly_inputs.py").passes(7, LIMIT);
}

#[test]
fn maven_snapshots() {
    package_script("snapshots.py").passes(2, LIMIT);
}

#[test]
fn hosted_formats() {
    package_script("hosted_formats.py").passes(7, LIMIT);
}

#[test]
fn cleanup() {
    package_script("cleanup.py").passes(6, LIMIT);
}

#[test]
fn deletions() {
    package_script("deletions.py").passes(6, LIMIT);
}

#[test]
fn repository_settings() {
    package_script("repository_settings.py").passes(13, LIMIT);
}

#[test]
fn guests() {
    package_script("guests.py").passes(13, LIMIT);
}

#[test]
fn zig_accounts() {
    package_script("zig_accounts.py").passes(10, LIMIT);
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
fn community() {
    package_script("community.py").passes(20, LIMIT);
}

#[test]
fn rights() {
    package_script("rights.py").passes(5, LIMIT);
}

#[test]
fn export_and_import() {
    package_script("transfer.py").passes(10, LIMIT);
}

#[test]
fn search() {
    package_script("search.py").passes(17, LIMIT);
}

#[test]
fn usage_statistics() {
    package_script("usage.py").passes(9, LIMIT);
}

#[test]
fn zig_publishing_commands() {
    package_script("zig_cli.py").passes(9, LIMIT);
}

#[test]
fn zepplin_configuration() {
    package_script("zig_config.py").passes(4, LIMIT);
}

#[test]
fn zig_api() {
    package_script("zig_api.py").passes(15, LIMIT);
}

#[test]
fn zig_stored_layout() {
    package_script("zig_layout.py").passes(1, LIMIT);
}

#[test]
fn health_and_metrics() {
    package_script("monitoring.py").passes(3, LIMIT);
}

#[test]
fn community_recovery() {
    package_script("community_recovery.py").passes(5, LIMIT);
}

#[test]
fn zig_downloads() {
    package_script("zig_downloads.py").passes(7, LIMIT);
}

#[test]
fn many_and_slow() {
    package_script("many_and_slow.py").passes(3, LIMIT);
}

#[test]
fn zion() {
    let zig = installed("zig-0.15.2/ziglang");
    package_script("with_zion.py").env("CLIENT", &zig).passes(7, LIMIT);
}

#[test]
fn release_display() {
    package_script("release_display.py").passes(6, LIMIT);
}

#[test]
fn readmes() {
    package_script("readmes.py").passes(4, LIMIT);
}

#[test]
fn site_pages() {
    package_script("site_pages.py").passes(17, LIMIT);
}
