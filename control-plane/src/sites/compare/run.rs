//! A whole comparison: the settings, and then the versions of each bucket in both directions.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};

use coffer_types::{BucketName, ObjectKey};
use futures::future::BoxFuture;
use futures::{StreamExt, stream};

use super::settings::SettingDifference;
use super::versions::Held;
use super::walk::{Difference, Walk};
use super::{Both, Bucket, Remaining, Side, Situation, Step, unless_deleted};
use crate::sites::protocol::Peer;
use crate::sites::{Extras, Result, SiteError, Sites};

/// Most of the time of a small bucket is spent waiting.
const BUCKETS_AT_ONCE: usize = 8;
/// The differences that wait for the backlog together.
const BATCH: usize = 4_000;
/// If the standby lacks more versions of a bucket, a scan sends the others. It asks about each
/// version, but does not count them as failed keys.
const MISSING_MAX: u64 = 1_000;
/// The second repair catches what has crossed a client's change in the first.
const REPAIRS: u32 = 2;
const EXAMPLES: usize = 3;
const BUCKETS_REMEMBERED: usize = 20;

/// The versions with one kind of difference.
#[derive(Clone, Debug, Default)]
pub struct Count {
    /// How many.
    pub versions: u64,
    /// The first of their keys.
    pub examples: Vec<ObjectKey>,
}

/// How the versions of a bucket differ.
#[derive(Clone, Debug)]
pub struct BucketFindings {
    /// Its name.
    pub name: BucketName,
    /// Those that only this site has.
    pub only_here: Count,
    /// Those that only the other has.
    pub only_there: Count,
    /// Those that both have, with other attributes, in another order, or unreadable at a site.
    pub different: Count,
}

/// The differences that remain, and how many were repaired.
#[derive(Clone, Debug, Default)]
pub struct Findings {
    /// By name. Two buckets have the same name if each site has created its own.
    pub buckets: Vec<BucketFindings>,
    /// By kind and name.
    pub settings: Vec<SettingDifference>,
    /// The versions that differ no longer.
    pub repaired_versions: u64,
    /// The settings that differ no longer.
    pub repaired_settings: u64,
}

impl Count {
    pub(super) fn add(&mut self, key: &ObjectKey) {
        self.versions += 1;
        if self.examples.len() < EXAMPLES && !self.examples.contains(key) {
            self.examples.push(key.clone());
        }
    }
}

impl BucketFindings {
    fn new(bucket: &Bucket) -> Self {
        let (only_here, only_there, different) = Default::default();
        Self { name: bucket.name.clone(), only_here, only_there, different }
    }

    fn total(&self) -> u64 {
        self.only_here.versions + self.only_there.versions + self.different.versions
    }

    fn add(&mut self, difference: &Difference) {
        let count = match (difference.here, difference.there) {
            (Held::Yes(_), Held::Yes(_)) => &mut self.different,
            (Held::Yes(_), _) => &mut self.only_here,
            _ => &mut self.only_there,
        };
        count.add(&difference.name.key);
    }
}

#[derive(Clone, Copy)]
struct Run<'a> {
    both: Both<'a>,
    primary: Option<Side>,
    /// `None` if it does not repair.
    extras: Option<Extras>,
    checks_damage: bool,
    compared: &'a AtomicU64,
}

impl Sites {
    /// Compares both sites, and counts the versions in `compared`. If it `repairs`, it is the comparison
    /// that is pending at this primary. Drop the future when the situation changes. Only if it
    /// `checks_damage` does it wait until both sites know which versions they cannot read.
    pub fn compare_sites<'a>(
        &'a self,
        peer: &'a dyn Peer,
        situation: Situation,
        repairs: bool,
        checks_damage: bool,
        compared: &'a AtomicU64,
    ) -> BoxFuture<'a, Result<Findings>> {
        Box::pin(async move {
            let Situation { primary, comparison, .. } = situation;
            let own = comparison.filter(|_| repairs && primary == Some(Side::Here));
            let (both, extras) = (Both { sites: self, peer }, own.map(|it| it.extras));
            let findings = Run { both, primary, extras, checks_damage, compared }.all().await?;
            // Otherwise differences are expected.
            if primary.is_some() && comparison == own {
                let names = findings.buckets.iter().take(BUCKETS_REMEMBERED);
                let remaining = Remaining {
                    buckets: names.map(|it| it.name.clone()).collect(),
                    versions: findings.buckets.iter().map(BucketFindings::total).sum(),
                    settings: findings.settings.len() as u64,
                };
                for side in [Side::Here, Side::There] {
                    both.ask::<bool>(side, Step::Remember(remaining.clone())).await?;
                }
            }
            Ok(findings)
        })
    }
}

impl<'a> Run<'a> {
    async fn all(self) -> Result<Findings> {
        let (mut settings, mut buckets) =
            self.both.compare_settings(self.primary, self.extras.is_some()).await?;
        let found = settings.len();
        if self.extras.is_some() && found > 0 {
            self.both.ask::<bool>(Side::There, Step::ApplyAgain).await?;
            (settings, buckets) =
                self.both.compare_settings(self.primary, self.extras.is_some()).await?;
            // A bucket that arrives later would never be compared.
            let error = self.both.sites.observed().error.clone();
            if let Some(error) = error.filter(|_| !settings.is_empty()) {
                return Err(SiteError::Rejected(error));
            }
        }
        let repaired_settings = found.saturating_sub(settings.len()) as u64;
        let mut findings = Findings { settings, repaired_settings, ..Findings::default() };
        let replaced = if self.checks_damage && self.extras.is_some() {
            Box::pin(self.both.replace_damaged()).await?
        } else {
            BTreeMap::new()
        };
        let mut all = BTreeMap::new();
        let work: Vec<_> = buckets.into_iter().map(|bucket| self.bucket(bucket)).collect();
        let mut results = stream::iter(work).buffer_unordered(BUCKETS_AT_ONCE).boxed();
        while let Some(result) = results.next().await {
            let (bucket, remaining, repaired) = result?;
            let sent = replaced.get(&bucket).copied().unwrap_or(0);
            findings.repaired_versions +=
                repaired + sent.saturating_sub(remaining.only_here.versions);
            all.insert(bucket, remaining);
        }
        if self.checks_damage {
            for (bucket, unreadable) in Box::pin(self.both.count_unreadable()).await? {
                let Some(BucketFindings { different, .. }) = all.get_mut(&bucket) else { continue };
                different.versions += unreadable.versions;
                different.examples.extend(unreadable.examples);
                different.examples.truncate(EXAMPLES);
            }
        }
        findings.buckets = all.into_values().filter(|it| it.total() > 0).collect();
        Ok(findings)
    }

    /// Returns what remains, and how many versions were repaired.
    fn bucket(self, bucket: Bucket) -> BoxFuture<'a, Result<(Bucket, BucketFindings, u64)>> {
        Box::pin(async move {
            let mut counted = 0;
            let repair = self.extras.map(|extras| (extras, true));
            let mut findings = self.pass(&bucket, repair, &mut counted).await?;
            let found = findings.total();
            for repairs in 1..=REPAIRS {
                let Some(extras) = self.extras.filter(|_| findings.total() > 0) else { break };
                let repair = (repairs < REPAIRS).then_some((extras, false));
                findings = self.pass(&bucket, repair, &mut counted).await?;
            }
            let repaired = found.saturating_sub(findings.total());
            Ok((bucket, findings, repaired))
        })
    }

    /// Returns what differed before the repair, whose flag says whether it is the first.
    async fn pass(
        self,
        bucket: &Bucket,
        repair: Option<(Extras, bool)>,
        counted: &mut u64,
    ) -> Result<BucketFindings> {
        let (both, sites) = (self.both, self.both.sites);
        let mut findings = BucketFindings::new(bucket);
        if let Some(primary) = self.primary
            && both.drain(primary, bucket).await?.is_none()
        {
            return Ok(findings);
        }
        // The standby's null version must be set aside before the primary's replaces it.
        for lister in [Side::There, Side::Here] {
            let (mut walk, mut batch) = (Walk::new(both, bucket, lister), Vec::new());
            while !walk.is_done {
                let mut found = walk.step().await?;
                // The second walk finds what both sites have.
                found.retain(|it| lister == Side::Here || it.here.entry().is_none());
                batch.append(&mut found);
                self.compared.fetch_add(walk.versions.saturating_sub(*counted), Ordering::Relaxed);
                *counted = walk.versions.max(*counted);
                if batch.len() < BATCH && !walk.is_done {
                    continue;
                }
                let mut found = self.confirm(bucket, std::mem::take(&mut batch)).await?;
                for difference in &found {
                    findings.add(difference);
                }
                let Some(repair) = repair.filter(|_| !found.is_empty()) else { continue };
                both.remove_extras(bucket, &found, repair).await?;
                let is_scanned = findings.only_here.versions > MISSING_MAX;
                found.retain(|it| {
                    it.here.entry().is_some() && !(is_scanned && it.there.entry().is_none())
                });
                unless_deleted(sites.send_again(bucket, &found, repair.0).await)?;
            }
            if walk.is_equal {
                break;
            }
        }
        if repair.is_some() && findings.only_here.versions > MISSING_MAX {
            unless_deleted(sites.scan_again(bucket).await)?;
        }
        Ok(findings)
    }

    async fn confirm(self, bucket: &Bucket, mut found: Vec<Difference>) -> Result<Vec<Difference>> {
        if let Some(primary) = self.primary {
            return self.both.confirm(primary, bucket, found).await;
        }
        found.retain(|it| it.here != Held::Rewritten && it.there != Held::Rewritten);
        Ok(found)
    }
}
