//! The releases of a cache that advisories affect.

use std::cmp::Reverse;

use coffer_package_types::{AdvisoryProfile, AffectedRelease, Sources};

use crate::advisories::Table;
use crate::cache::contents::{self, CachedVersion};
use crate::cache::{Cache, Item, is_release};
use crate::failure::Failure;
use crate::store::Writer;
use crate::usage::Reads;

/// The most severe first. `sources` decides which of them count as blocked.
pub(super) async fn releases(
    writer: &Writer,
    table: &Table,
    sources: &Sources,
) -> Result<Vec<AffectedRelease>, Failure> {
    let mut rules = Cache::without_client(&writer.shared, writer.objects.repository())?.rules();
    let (held, mut all) = (contents::versions(writer, None).await?, Vec::new());
    for versions in held.chunk_by(|a, b| a.package == b.package) {
        coffer_http_common::yield_now().await;
        let package = &versions[0].package;
        let mut known = table.advisories(package);
        if known.is_empty() {
            continue;
        }
        known.sort_by_key(|it| Reverse((it.malware, it.severity)));
        let reads = Reads::load(writer, package).await?;
        for held @ CachedVersion { version, stored, .. } in
            versions.iter().filter(|it| is_release(&it.version))
        {
            let advisories: Vec<_> =
                known.iter().filter(|it| rules.is_in(&it.range, version)).cloned().collect();
            if advisories.is_empty() || !has_code(writer, held).await? {
                continue;
            }
            all.push(AffectedRelease {
                package: package.clone(),
                version: version.clone(),
                last_download: reads.last_date(version, *stored),
                blocked: advisories
                    .iter()
                    .any(|it| rules.is_blocked_by(sources, it, package, version)),
                excepted_until: rules.excepted_until(sources, &advisories, package, version),
                advisories,
            });
        }
    }
    all.sort_by_key(|it| Reverse((it.advisories[0].malware, it.advisories[0].severity)));
    Ok(all)
}

/// Go and Maven read the descriptors of many versions that they never download.
async fn has_code(writer: &Writer, held: &CachedVersion) -> Result<bool, Failure> {
    let profile = AdvisoryProfile::of(writer.repository().format);
    let names = writer.first(&Item::file(&held.package, &held.version, "").path(), 100).await?;
    Ok(names.iter().any(|it| !profile.is_descriptor(it)))
}
