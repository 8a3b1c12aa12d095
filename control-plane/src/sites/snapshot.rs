//! Everything except objects that a standby gets, as sections that are compared by digest.

pub(super) mod translated;

use std::collections::{BTreeMap, BTreeSet};

use coffer_access::record::share::SHARE;
use coffer_access::record::{self, ACCESS_KEY, BUCKET_RULES, REPOSITORY_NAME};
use coffer_access::setting::reports::{Inventories, Logging, Route};
use coffer_access::{BucketRules, KeyLineage, SettingField};
use coffer_storage_engine::attributes::LockConfiguration;
use coffer_storage_engine::bucket::{
    BucketError, BucketInfo, Compression, ListBuckets, Versioning,
};
use coffer_storage_engine::configuration::BucketConfiguration;
use coffer_storage_engine::documents::kinds::{DocumentKind, Standby};
use coffer_storage_engine::keys::BucketEncryption;
use coffer_storage_engine::lifecycle::LifecycleRules;
use coffer_types::{AccountId, BucketId, BucketName, WriterEpoch};
use serde::{Deserialize, Serialize};

use super::buckets::Waiting;
use super::protocol::{self, Digests, Fingerprint, Section, Sections, to_text};
use super::{Result, Site, SiteError, SiteRole, Sites};

/// The section with the token of each bucket.
pub(super) const BUCKETS: &str = "buckets";
/// Begins the name of a bucket's section, which has the one item [`SETTINGS`].
pub(super) const BUCKET: &str = "bucket/";
pub(super) const SETTINGS: &str = "settings";
/// A site below this level rejects the section of [`REPOSITORY_NAME`], and the [`translated`] ones.
const KINDS_LEVEL: u32 = 11;
/// No bucket has this id.
const NO_BUCKET: BucketId = BucketId { epoch: WriterEpoch(0), counter: 0 };

/// All kinds of document that only the primary may change.
pub(super) fn kinds() -> impl Iterator<Item = DocumentKind> + Clone {
    let all = DocumentKind::ALL.iter().copied();
    all.filter(|kind| matches!(kind.standby(), Standby::Copied | Standby::Adapted))
}

/// Those that are copied as they are.
pub(super) fn copied() -> impl Iterator<Item = DocumentKind> {
    kinds().filter(|kind| kind.standby() == Standby::Copied)
}

/// Whether a site accepts a section. One that still sets aside what only it has needs its buckets and
/// encryption keys for that, but it serves reads, so revocations must not wait. In a rehearsal, it
/// applies only the rules from the sections of buckets, and closes the buckets that were deleted.
pub(super) fn takes(role: SiteRole, section: &str) -> bool {
    role.receives()
        || role.rehearses()
        || (role == SiteRole::Rejoining && copied().any(|kind| kind.name() == section))
}

/// Whether the primary chose these sections for a standby, so that they include every bucket that
/// differs. The receiver's role does not tell: it may have changed while they were on their way.
pub(super) fn is_for_standby(sections: &Sections) -> bool {
    sections.keys().any(|name| !takes(SiteRole::Rejoining, name))
}

/// The settings of a bucket.
#[derive(Serialize, Deserialize)]
pub(super) struct BucketCopy {
    /// The same at both sites, and another for a later bucket of the same name.
    pub(super) token: u64,
    pub(super) owner: AccountId,
    pub(super) location: Option<String>,
    pub(super) versioning: Versioning,
    pub(super) lock: Option<LockConfiguration>,
    pub(super) encryption: Option<BucketEncryption>,
    /// Left out if unset, so that sites of different versions compute the same digest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) compression: Option<Compression>,
    pub(super) lifecycle: Option<LifecycleRules>,
    /// Its `bucket_rules` record in base64, without the ids of buckets.
    pub(super) rules: String,
    pub(super) waiting: Waiting,
}

impl BucketCopy {
    /// Those that the engine enforces. The quota is among the settings that wait for a promotion.
    pub(super) fn configuration(&self) -> BucketConfiguration {
        BucketConfiguration {
            versioning: self.versioning,
            lock: self.lock,
            encryption: self.encryption.clone(),
            lifecycle: self.lifecycle.clone(),
            quota: None,
            compression: self.compression,
        }
    }
}

/// The settings of a store at one moment.
pub struct Snapshot {
    pub(super) sections: Sections,
    pub(super) buckets: Vec<BucketInfo>,
    pub(super) root_key: Option<Fingerprint>,
    digests: Digests,
}

impl Snapshot {
    /// The digests of its sections.
    pub fn digests(&self) -> &Digests {
        &self.digests
    }

    /// The sections that a site with these digests lacks, and takes in its role.
    pub fn missing(&self, applied: &Digests, role: SiteRole) -> Sections {
        let missing = self.sections.iter();
        let missing =
            missing.filter(|(name, _)| takes(role, name) && !self.has_arrived(name, applied));
        missing.map(|(name, section)| (name.clone(), section.clone())).collect()
    }

    /// The names of the sections that a standby with these digests lacks.
    pub fn unapplied(&self, applied: &Digests) -> BTreeSet<String> {
        self.digests.keys().filter(|name| !self.has_arrived(name, applied)).cloned().collect()
    }

    pub(super) fn has_arrived(&self, section: &str, applied: &Digests) -> bool {
        self.digests.get(section) == applied.get(section)
    }
}

impl Sites {
    /// Reads all of them.
    pub fn snapshot(&self, site: &Site) -> Result<Snapshot> {
        let mut root_key = None;
        let peer_level = self.observed().peer.as_ref().map(|peer| peer.level);
        let omits_lineage = peer_level.is_some_and(|level| level < KeyLineage::LEVEL);
        let omits_new_kinds = peer_level.is_some_and(|level| level < KINDS_LEVEL);
        let (view, mut sections) = (self.engine.document_view(), Sections::new());
        for kind in kinds().filter(|kind| ![BUCKET_RULES, SHARE].contains(kind)) {
            if kind == REPOSITORY_NAME && omits_new_kinds {
                continue;
            }
            let mut section = Section::new();
            for document in view.documents(kind)? {
                let bytes = if kind == ACCESS_KEY && omits_lineage {
                    record::access_key_without_lineage(&document.bytes)?
                } else {
                    document.bytes
                };
                section.insert(document.name, to_text(&bytes));
            }
            if kind == ACCESS_KEY {
                root_key = self.share_root_key(&mut section, site.since)?;
            }
            sections.insert(kind.name().to_owned(), section);
        }
        drop(view);
        let (mut tokens, mut buckets) = (Section::new(), Vec::new());
        for bucket in self.buckets()? {
            let copy = match self.copy_of(&bucket) {
                // It was deleted meanwhile.
                Err(SiteError::Bucket(BucketError::NotFound(_))) => continue,
                other => other?,
            };
            tokens.insert(bucket.name.to_string(), copy.token.to_string());
            let json = serde_json::to_string(&copy).expect("it has no maps");
            sections.insert(format!("{BUCKET}{}", bucket.name), [(SETTINGS.into(), json)].into());
            buckets.push(bucket);
        }
        sections.insert(BUCKETS.to_owned(), tokens);
        if !omits_new_kinds {
            sections.extend(self.translated_sections(site, &buckets)?);
        }
        let digests: BTreeMap<_, _> =
            sections.iter().map(|(name, it)| (name.clone(), protocol::digest(it))).collect();
        Ok(Snapshot { sections, buckets, root_key, digests })
    }

    /// The buckets of all accounts.
    pub(super) fn buckets(&self) -> Result<Vec<BucketInfo>> {
        let mut all = Vec::new();
        for owner in self.engine.bucket_owners()?.into_keys() {
            let mut list = ListBuckets { owner, prefix: String::new(), after: None, limit: 1_000 };
            loop {
                let page = self.engine.list_buckets(&list)?;
                list.after = page.buckets.last().map(|bucket| bucket.name.to_string());
                all.extend(page.buckets);
                if !page.truncated {
                    break;
                }
            }
        }
        Ok(all)
    }

    fn copy_of(&self, bucket: &BucketInfo) -> Result<BucketCopy> {
        let note = self.note(bucket)?;
        let mut rules = BucketRules::clone(&self.store.access.rules_of(bucket.id));
        // A report must not go to a later bucket with its destination's name, at either site.
        self.map_reports(&mut rules, NO_BUCKET, |route, found| {
            (found == route.destination_id).then_some(NO_BUCKET)
        });
        // The quota is among the settings that wait.
        let BucketConfiguration { versioning, lock, encryption, lifecycle, quota: _, compression } =
            self.engine.configuration(&bucket.into())?;
        Ok(BucketCopy {
            token: note.token,
            owner: bucket.owner,
            location: bucket.location.clone(),
            versioning,
            lock,
            encryption,
            compression,
            lifecycle,
            rules: to_text(&record::encode_rules(&bucket.name, &rules)),
            waiting: note.waiting.map_or_else(|| self.in_effect(bucket), Ok)?,
        })
    }

    /// Replaces the ids of buckets in reports. `destination` gets the id of the bucket that has the
    /// name of a route's destination. Routes for which there is none are removed.
    pub(super) fn map_reports(
        &self,
        rules: &mut BucketRules,
        source_id: BucketId,
        destination: impl Fn(&Route, BucketId) -> Option<BucketId>,
    ) {
        let id_of = |name: &BucketName| self.engine.bucket(name).ok().map(|bucket| bucket.id);
        let map = |route: &mut Route| {
            let id = id_of(&route.destination.bucket).and_then(|found| destination(route, found));
            id.map(|id| (route.source_id, route.destination_id) = (source_id, id)).is_some()
        };
        let logging = rules.setting::<Logging>().map(|it| Logging::clone(it));
        let logging = logging.and_then(|mut it| map(&mut it.route).then_some(it));
        Logging::set(&mut rules.simple, logging);
        let mut inventories = rules.setting::<Inventories>().map(|it| Inventories::clone(it));
        if let Some(all) = &mut inventories {
            all.0.retain_mut(|it| map(&mut it.route));
        }
        Inventories::set(&mut rules.simple, inventories);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Otherwise replicas would arrive in a bucket that the next message replaces.
    #[test]
    fn sections_for_a_rejoining_site_do_not_end_its_divergence() {
        let names = ["user", "encryption-key", BUCKETS, "bucket/again"];
        let sections: Sections = names.map(|name| (name.to_owned(), Section::new())).into();
        let digests = sections.iter().map(|(name, it)| (name.clone(), protocol::digest(it)));
        let digests = digests.collect();
        let snapshot = Snapshot { sections, buckets: Vec::new(), root_key: None, digests };

        let early = snapshot.missing(&Digests::new(), SiteRole::Rejoining);
        assert!(early.contains_key("user") && !is_for_standby(&early));
        assert!(is_for_standby(&snapshot.missing(&Digests::new(), SiteRole::Standby)));

        // One bucket has failed, and is sent again by itself.
        let mut applied = snapshot.digests.clone();
        applied.remove("bucket/again");
        assert!(is_for_standby(&snapshot.missing(&applied, SiteRole::Standby)));
    }
}
