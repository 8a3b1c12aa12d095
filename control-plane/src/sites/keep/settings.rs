//! Lists the settings that the primary's first sections replace, and saves those that it lacks.
//!
//! A saved setting is a sealed document named `settings/KEPT-BUCKET/SECTION/NAME`. It has the bytes of
//! the original document, or the JSON of a bucket's settings.

use std::collections::BTreeSet;

use coffer_access::documents;
use coffer_access::record::site::SITE_KEPT;
use coffer_access::record::{ACCESS_KEY, SIGNING_KEY};
use coffer_storage_engine::documents::DocumentKind;
use coffer_storage_engine::keys::KEY_DOCUMENTS;
use coffer_types::{BucketName, Timestamp};
use serde_json::json;
use zeroize::Zeroizing;

use crate::sites::protocol::{Sections, from_text, to_text};
use crate::sites::snapshot::{BUCKET, BUCKETS, SETTINGS, copied, is_for_standby, kinds};
use crate::sites::{Result, Site, Sites};

pub(crate) const PREFIX: &str = "settings/";

/// A setting that only one site had.
pub(crate) struct Saved {
    /// The name of its document.
    pub(crate) id: String,
    pub(crate) kept: String,
    /// The name of a kind of document, [`BUCKETS`] or [`super::names::NAMES`].
    pub(crate) section: String,
    pub(crate) name: String,
    /// In base64.
    pub(crate) value: String,
}

impl Saved {
    /// `None` for other documents.
    pub(crate) fn new(id: String, value: String) -> Option<Self> {
        let (kept, rest) = id.strip_prefix(PREFIX)?.split_once('/')?;
        let (section, name) = rest.split_once('/')?;
        let [kept, section, name] = [kept, section, name].map(str::to_owned);
        Some(Self { id, kept, section, name, value })
    }
}

/// The kind of a section whose documents can be put back. A signing key would make temporary
/// credentials work that the primary has never issued.
pub(crate) fn restorable(section: &str) -> Option<DocumentKind> {
    copied().chain([KEY_DOCUMENTS]).find(|kind| kind.name() == section && *kind != SIGNING_KEY)
}

/// What is saved of an item of this site's sections.
fn value_of(own: &Sections, section: &str, name: &str) -> Result<Option<Zeroizing<Vec<u8>>>> {
    if section == BUCKETS {
        let json = own.get(&format!("{BUCKET}{name}")).and_then(|it| it.get(SETTINGS));
        return Ok(json.map(|json| json.clone().into_bytes().into()));
    }
    let text = restorable(section).and_then(|_| own.get(section)?.get(name));
    text.map(|text| from_text(text)).transpose()
}

impl Sites {
    /// Names each difference by what this site has done. The primary was promoted at `promoted_at`. Call
    /// it under the lock of the changes.
    pub(in crate::sites) async fn list_differences(
        &self,
        site: &Site,
        theirs: &Sections,
        promoted_at: Timestamp,
    ) -> Result<()> {
        let (own, mut lines, mut puts) = (self.snapshot(site)?, Vec::new(), Vec::new());
        let kept = super::bucket_name(site, site.epoch);
        self.save_names(&kept, theirs).await?;
        let (root_keys, all) = (self.root_key_ids(&own), own.sections);
        for (section, theirs) in theirs {
            let Some(own) = all.get(section) else { continue };
            for name in own.keys().chain(theirs.keys()).collect::<BTreeSet<_>>() {
                let (kind, shown) = match section.strip_prefix(BUCKET) {
                    Some(bucket) => ("bucket", bucket),
                    None if section == BUCKETS => ("bucket", name.as_str()),
                    None => (section.as_str(), name.as_str()),
                };
                if (kind == "bucket" && site.kept.iter().any(|kept| kept.as_str() == shown))
                    || (kind == ACCESS_KEY.name() && root_keys.contains(name))
                {
                    continue;
                }
                let (change, value) = match (own.get(name), theirs.get(name)) {
                    (Some(_), None) => ("settingAdded", value_of(&all, section, name)?),
                    // The section of the bucket itself differs too.
                    (Some(own), Some(theirs)) if own != theirs && section != BUCKETS => {
                        ("settingReplaced", None)
                    }
                    (None, Some(text)) if self.has_removed(section, name, text, promoted_at)? => {
                        ("settingRemoved", None)
                    }
                    _ => continue,
                };
                let is_saved = value.is_some();
                let id = format!("{PREFIX}{kept}/{section}/{name}");
                puts.extend(value.map(|value| documents::write(SITE_KEPT, id, value)));
                lines.push(
                    json!({"change": change, "kind": kind, "name": shown, "saved": is_saved}),
                );
            }
        }
        if !lines.is_empty() {
            self.set_kept(&kept, true).await?;
        }
        puts.extend(is_for_standby(theirs).then(|| super::flag(super::followed(&kept))));
        self.put_in_batches(puts).await?;
        self.write_list(site, lines).await
    }

    /// Whether this site has had an item that only the primary has. Otherwise the primary has added it.
    fn has_removed(
        &self,
        section: &str,
        name: &str,
        text: &str,
        promoted_at: Timestamp,
    ) -> Result<bool> {
        match kinds().find(|kind| kind.name() == section) {
            Some(kind) => self.was_removed(kind, name),
            // The token of a bucket is the time of its creation.
            None => Ok(section == BUCKETS
                && text.parse::<u64>().is_ok_and(|token| token < promoted_at.as_millis())),
        }
    }

    /// In the order of their ids.
    pub(in crate::sites) fn saved_settings(&self) -> Result<Vec<Saved>> {
        let mut all = self.engine.documents(SITE_KEPT)?;
        all.retain(|it| it.name.starts_with(PREFIX));
        Ok(all.into_iter().filter_map(|it| Saved::new(it.name, to_text(&it.bytes))).collect())
    }

    /// Removes the saved settings with these ids, and those of kept buckets that no longer exist.
    pub(in crate::sites) async fn forget_settings(&self, ids: &[String]) -> Result<()> {
        let kept: Vec<BucketName> = self.kept_buckets()?.into_iter().map(|it| it.name).collect();
        let mut saved = self.saved_settings()?;
        saved.retain(|it| ids.contains(&it.id) || kept.iter().all(|name| name.as_str() != it.kept));
        let puts: Vec<_> = saved.iter().map(|it| documents::remove(SITE_KEPT, &it.id)).collect();
        self.put_in_batches(puts).await
    }
}
