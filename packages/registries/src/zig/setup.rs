//! What users paste: setup lines, install lines and manifest entries.
//!
//! Names, versions and hashes are validated at upload, and need no quoting.

use coffer_package_types::Setup;

use super::release::{Release, tarball_path};
use crate::conventions::{KEY, Place, SECRET, setup};

/// Follows the install line of a private package, which saves a signed URL in the manifest.
const EXPIRY_NOTE: &str = "# The saved URL expires in an hour. On other machines, run this without --save before building.";

pub(super) fn clients(place: &Place<'_>) -> Vec<Setup> {
    let url = place.url();
    // A repository's name may start with a digit, but a variable's may not.
    let prefix =
        if place.name().starts_with(|first: char| first.is_ascii_digit()) { "_" } else { "" };
    let variable = format!("{prefix}{}_URL", place.variable());
    let zig = [
        format!("{variable}={url}"),
        format!(
            "# curl --fail-with-body -u \"{KEY}:{SECRET}\" -F package=@package.tar.gz \"${variable}/api/v1/packages\""
        ),
        format!("# {}", install(place, "OWNER/REPO", "VERSION")),
    ];
    let zion = [
        format!("export ZION_REGISTRY_URL={url}"),
        format!("export ZION_REGISTRY_TOKEN=\"{KEY}:{SECRET}\""),
    ];
    let coffer = [
        format!("# echo \"{KEY}:{SECRET}\" | coffer package login {url}"),
        format!("# coffer package publish --registry {url}"),
    ];
    vec![setup("zig", &zig), setup("zion", &zion), setup("coffer", &coffer)]
}

pub(super) fn install(place: &Place<'_>, package: &str, version: &str) -> String {
    let url = place.url();
    if place.repository.terms.is_public {
        return format!("zig fetch --save {url}/{}", tarball_path(package, version));
    }
    // Zig saves the URL in the manifest, so it must not contain the key's secret.
    format!(
        "zig fetch --save \"$(curl -fsS -u \"{KEY}:{SECRET}\" {url}/api/v1/packages/{package}/url/{version})\"\n{EXPIRY_NOTE}"
    )
}

/// An entry for `.dependencies` in `build.zig.zon`.
pub(super) fn zon_entry(release: &Release, url: &str) -> String {
    let Release { zig_name, zig_hash, .. } = release;
    format!(".{zig_name} = .{{\n    .url = \"{url}\",\n    .hash = \"{zig_hash}\",\n}},")
}
