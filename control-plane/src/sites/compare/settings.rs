//! Compares everything except objects, as far as following makes it equal. Only digests are exchanged.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use coffer_access::record::ACCESS_KEY;
use coffer_access::record::share::SHARE;
use coffer_access::record::target::TARGET;
use coffer_storage_engine::keys::{KEY_DOCUMENTS, KeyName};
use coffer_types::{AccountId, BucketName};
use futures::future::try_join;
use serde::{Deserialize, Serialize};

use super::{Both, Bucket, Side, Step, short_digest};
use crate::sites::protocol::Section;
use crate::sites::snapshot::{BUCKET, BUCKETS, BucketCopy, translated};
use crate::sites::{Result, Site, SiteError, Sites};

/// The settings of one reply.
const PAGE: usize = 10_000;
/// The kind of the settings of a bucket.
const BUCKET_KIND: &str = "bucket";
const POLL_MIN: Duration = Duration::from_millis(50);
const POLL_MAX: Duration = Duration::from_secs(1);
/// A setting that has not arrived after this time differs.
const TIMEOUT: Duration = Duration::from_secs(10);
/// Or after this many times the time of reading all, since the primary's rounds take longer too.
const TIMEOUT_IN_READS: u32 = 60;

/// A user, key, bucket or other setting.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct SettingName {
    /// The kind of its document, or `bucket`.
    pub kind: String,
    /// Its name within that.
    pub name: String,
}

impl SettingName {
    fn is_in(&self, sections: &BTreeSet<String>) -> bool {
        sections.contains(&self.kind)
            || (self.kind == BUCKET_KIND && sections.contains(&format!("{BUCKET}{}", self.name)))
    }
}

/// A setting that the sites do not have alike.
#[derive(Clone, Debug)]
pub struct SettingDifference {
    /// Which one.
    pub name: SettingName,
    /// The site that has it, unless both do.
    pub only_at: Option<Side>,
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Setting {
    digest: u128,
    /// Whether a standby keeps it if the primary lacks it.
    stays: bool,
    /// The token of a bucket.
    bucket: Option<u64>,
}

type Settings = BTreeMap<SettingName, Setting>;

/// The settings of both sites.
struct Sides {
    here: Settings,
    there: Settings,
    primary: Option<Side>,
}

impl Sides {
    fn differs(&self, name: &SettingName) -> bool {
        match (self.here.get(name), self.there.get(name)) {
            (Some(here), Some(there)) => here.digest != there.digest,
            (Some(here), None) => !here.stays || self.primary == Some(Side::Here),
            (None, Some(there)) => !there.stays || self.primary == Some(Side::There),
            (None, None) => false,
        }
    }

    fn at_standby(&self, name: &SettingName) -> Option<Setting> {
        let standby = if self.primary == Some(Side::Here) { &self.there } else { &self.here };
        standby.get(name).copied()
    }

    fn difference(&self, name: SettingName) -> SettingDifference {
        let only_at = match (self.here.contains_key(&name), self.there.contains_key(&name)) {
            (true, false) => Some(Side::Here),
            (false, true) => Some(Side::There),
            _ => None,
        };
        SettingDifference { name, only_at }
    }

    /// The buckets whose versions are to be compared. While changes flow, a bucket that only one site
    /// has is either on its way, or among the settings that differ.
    fn buckets(&self) -> Vec<Bucket> {
        let mut all = BTreeSet::new();
        for (own, other) in [(&self.here, &self.there), (&self.there, &self.here)] {
            for (name, setting) in own {
                let Some(token) = setting.bucket else { continue };
                let is_shared = other.get(name).and_then(|it| it.bucket) == Some(token);
                if is_shared || (self.primary.is_none() && !setting.stays) {
                    all.extend(BucketName::parse(&name.name).map(|name| Bucket { name, token }));
                }
            }
        }
        all.into_iter().collect()
    }
}

impl Both<'_> {
    /// The settings that differ, and the buckets whose versions are to be compared. If this comparison
    /// `repairs`, the settings that wait for its end do not count.
    pub(super) async fn compare_settings(
        self,
        primary: Option<Side>,
        repairs: bool,
    ) -> Result<(Vec<SettingDifference>, Vec<Bucket>)> {
        let world = &self.sites.changes.world;
        let began = world.clock.monotonic();
        let mut sides = self.read_sides(primary).await?;
        let read_time = world.clock.monotonic().saturating_sub(began);
        let deadline = began + TIMEOUT.max(read_time * TIMEOUT_IN_READS);
        let mut open = BTreeMap::new();
        for name in sides.here.keys().chain(sides.there.keys()).filter(|it| sides.differs(it)) {
            open.insert(name.clone(), sides.at_standby(name));
        }
        let mut pause = POLL_MIN;
        while primary.is_some() && !open.is_empty() && world.clock.monotonic() < deadline {
            world.runtime.sleep(pause).await;
            pause = POLL_MAX.min(pause * 2);
            sides = self.read_sides(primary).await?;
            let held = if repairs { self.sites.waiting_for_comparison() } else { BTreeSet::new() };
            open.retain(|name, _| sides.differs(name) && !name.is_in(&held));
        }
        // What has changed at the standby does arrive there, and only changes again too soon.
        open.retain(|name, first| sides.at_standby(name) == *first);
        Ok((open.into_keys().map(|name| sides.difference(name)).collect(), sides.buckets()))
    }

    async fn read_sides(self, primary: Option<Side>) -> Result<Sides> {
        let (here, there) =
            try_join(self.read_settings(Side::Here), self.read_settings(Side::There)).await?;
        Ok(Sides { here, there, primary })
    }

    async fn read_settings(self, side: Side) -> Result<Settings> {
        let mut all = Settings::new();
        loop {
            let after = all.last_key_value().map(|(name, _)| name.clone());
            let page: Vec<(SettingName, Setting)> =
                self.ask(side, Step::Settings { after }).await?;
            let is_last = page.len() < PAGE;
            all.extend(page);
            if is_last {
                return Ok(all);
            }
        }
    }
}

impl Sites {
    /// The sections that the standby may apply in full only after the pending comparison.
    fn waiting_for_comparison(&self) -> BTreeSet<String> {
        let observed = self.observed();
        // A section that the standby rejects would not arrive afterwards either.
        if observed.error.is_some() { BTreeSet::new() } else { observed.awaited.sections.clone() }
    }

    pub(super) fn settings_after(
        &self,
        after: Option<&SettingName>,
    ) -> Result<Vec<(SettingName, Setting)>> {
        let all = self.comparable_settings(&self.site()?.ok_or(SiteError::NotPaired)?)?;
        Ok(all.into_iter().filter(|(name, _)| Some(name) > after).take(PAGE).collect())
    }

    fn comparable_settings(&self, site: &Site) -> Result<Settings> {
        let (snapshot, tiers) = (self.snapshot(site)?, self.engine.tiers()?);
        let root_keys = self.root_key_ids(&snapshot);
        let has_tier = |target: &str| tiers.iter().any(|it| it.tier.location.target == target);
        let mut all = Settings::new();
        for (kind, section) in &snapshot.sections {
            // A standby merges those kinds with its own, so they are never equal.
            if kind == BUCKETS || translated::kind_of(kind).is_some_and(|it| it != SHARE) {
                continue;
            }
            if kind == KEY_DOCUMENTS.name() {
                all.extend(self.comparable_keys(section)?);
                continue;
            }
            for (name, text) in section {
                if let Some(bucket) = kind.strip_prefix(BUCKET) {
                    let stays = site.kept.iter().any(|kept| kept.as_str() == bucket);
                    all.insert(named(BUCKET_KIND, bucket), comparable_bucket(text, stays)?);
                } else if kind != ACCESS_KEY.name() || !root_keys.contains(name) {
                    let stays = kind == TARGET.name() && has_tier(name);
                    let setting = Setting { digest: short_digest(text), stays, bucket: None };
                    all.insert(named(kind, name), setting);
                }
            }
        }
        Ok(all)
    }

    /// A standby keeps its built-in keys, and the versions of a key that only it has.
    fn comparable_keys(&self, section: &Section) -> Result<Settings> {
        let owners: BTreeSet<AccountId> =
            section.keys().filter_map(|name| name.split_once('/')?.0.parse().ok()).collect();
        let (mut all, needed) = (Settings::new(), self.keys_of_leftovers()?);
        for owner in owners {
            for key in self.engine.encryption_keys(owner)? {
                let digest = short_digest(&(key.state, key.created, key.rotated));
                let name = named(KEY_DOCUMENTS.name(), &format!("{owner}/{}", key.name));
                let stays = key.name.is_managed()
                    || key.name.as_str() == KeyName::DEFAULT
                    || needed.contains(&name.name);
                all.insert(name, Setting { digest, stays, bucket: None });
            }
        }
        Ok(all)
    }
}

fn named(kind: &str, name: &str) -> SettingName {
    SettingName { kind: kind.to_owned(), name: name.to_owned() }
}

fn comparable_bucket(json: &str, stays: bool) -> Result<Setting> {
    let copy: BucketCopy = serde_json::from_str(json).or(Err(SiteError::Malformed))?;
    Ok(Setting { digest: short_digest(&copy), stays, bucket: Some(copy.token) })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bucket(token: u64, stays: bool) -> Settings {
        let setting = Setting { digest: token.into(), stays, bucket: Some(token) };
        [(named(BUCKET_KIND, "data"), setting)].into()
    }

    /// Whether the bucket differs, and how many buckets have their versions compared.
    fn compare(here: &Settings, there: &Settings, primary: Option<Side>) -> (bool, usize) {
        let sides = Sides { here: here.clone(), there: there.clone(), primary };
        (sides.differs(&named(BUCKET_KIND, "data")), sides.buckets().len())
    }

    #[test]
    fn kept_buckets_do_not_count_and_other_tokens_are_other_buckets() {
        let (none, kept) = (Settings::new(), bucket(1, true));
        assert_eq!(compare(&none, &kept, Some(Side::Here)), (false, 0));
        assert_eq!(compare(&none, &kept, None), (false, 0));
        let [first, second] = [1, 2].map(|token| bucket(token, false));
        assert_eq!(compare(&first, &kept, Some(Side::Here)), (false, 1));
        assert_eq!(compare(&first, &second, None), (true, 2));
    }
}
