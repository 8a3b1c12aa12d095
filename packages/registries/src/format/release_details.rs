//! Adds what a format knows about its releases to a package of the management API.

use coffer_package_types::{Package, PackageDetail};

use crate::community::Keyring;
use crate::conventions::Conventions;
use crate::facts::Detail;
use crate::failure::{Failure, if_readable};
use crate::readme;
use crate::record::Record;
use crate::store::Reader;

/// Notes can be long, so only this many versions get them.
const NOTES_MAX: usize = 20;

/// Fills in the notes of the newest versions, and the details of the latest.
pub(super) async fn add(
    package: &mut Package,
    record: &Record,
    format: &dyn Conventions,
    reader: &Reader,
) -> Result<(), Failure> {
    for shown in package.versions.iter_mut().filter(|it| it.kept_until.is_none()).take(NOTES_MAX) {
        if let Some(version) = record.version(&shown.version) {
            shown.notes = readme::html(&format.version_facts(version).notes);
        }
    }
    let Some(latest) = format.latest(record) else { return Ok(()) };
    let mut details = format.version_facts(latest).details;
    if let Some(signer) = format.signer(latest) {
        let keyring = if_readable(Keyring::load(reader).await)?;
        let value = match keyring.and_then(|keys| keys.get(&signer)) {
            None => "Unknown key".to_owned(),
            Some(key) if key.label.is_empty() => "Trusted key".to_owned(),
            Some(key) => format!("Trusted key: {}", key.label),
        };
        details.push(Detail { label: "Trust", value });
    }
    let view = |Detail { label, value }| PackageDetail { label: label.to_owned(), value };
    package.details = details.into_iter().map(view).collect();
    Ok(())
}
