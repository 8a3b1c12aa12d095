//! Makes a standby's versions equal to the primary's. What it lacks or has differently is left to the
//! hidden rule, which alone sends objects. What only it has, it sets aside.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use coffer_storage_engine::attributes::RetentionMode;
use coffer_storage_engine::bucket::{BucketInfo, BucketRef};
use coffer_storage_engine::feed::{FeedReader, ReplicaRecord, Scope, VersionIdentity};
use coffer_types::Timestamp;
use futures::future::{BoxFuture, Either, select, try_join_all};
use serde::{Deserialize, Serialize};

use super::versions::{Held, Locks};
use super::walk::Difference;
use super::{Both, Bucket, Name, Side, Step, unless_deleted};
use crate::sites::{Extras, Result, Sites, buckets, not_following};

/// The error of a key that waits to be sent again. An attempt that fails replaces it.
pub(super) const REPAIR: &str = "it differs at the standby, and is being sent again";
/// The keys whose records are corrected at once, so that they share flushes.
const KEYS_AT_ONCE: usize = 64;
/// The versions of one request. Few, because the primary looks for each just before.
const EXTRAS_AT_ONCE: usize = 100;
/// How long a request waits for work that may copy terabytes.
const WAIT: Duration = Duration::from_secs(2);

/// How far a standby is with the versions of a request.
#[derive(Serialize, Deserialize)]
pub(super) enum Aside {
    /// It is still working on earlier ones, and has ignored these.
    Busy,
    Begun,
    Done,
}

impl Locks {
    /// Whether a version with these locks would lose protection by getting the `other` retention.
    fn outlasts(self, other: Self, now: Timestamp) -> bool {
        self.retention.filter(|own| own.until > now).is_some_and(|own| {
            other.retention.is_none_or(|other| {
                other.until < own.until
                    || (own.mode == RetentionMode::Compliance && other.mode != own.mode)
            })
        })
    }

    /// Whether the standby is to get the primary's hold, and its retention.
    fn to_send(self, standby: Self, extras: Extras, now: Timestamp) -> (bool, bool) {
        let may_lift = extras == Extras::Delete;
        (
            self.hold != standby.hold && (may_lift || self.hold),
            self.retention != standby.retention && (may_lift || !standby.outlasts(self, now)),
        )
    }
}

impl Both<'_> {
    /// Makes the standby set aside those of these versions that only it has. A locked one that has
    /// stayed once would only be copied again, so those are left out unless this `is_first`.
    pub(super) async fn remove_extras(
        self,
        bucket: &Bucket,
        differences: &[Difference],
        (extras, is_first): (Extras, bool),
    ) -> Result<()> {
        let (mut others, mut markers) = (Vec::new(), Vec::new());
        for Difference { name, here, there } in differences {
            let is_tried = there.entry().is_some_and(|it| is_first || it.locks == Locks::default());
            match here {
                Held::No if is_tried => others.push(name.clone()),
                Held::Rewritten if is_tried => markers.push(name.clone()),
                _ => {}
            }
        }
        // A marker whose bytes the primary has is not worth keeping.
        for (all, extras) in [(others, extras), (markers, Extras::Delete)] {
            for names in all.chunks(EXTRAS_AT_ONCE) {
                self.remove_at_standby(bucket, names.to_vec(), extras).await?;
            }
        }
        Ok(())
    }

    async fn remove_at_standby(
        self,
        bucket: &Bucket,
        mut names: Vec<Name>,
        extras: Extras,
    ) -> Result<()> {
        loop {
            // A restore brings a version back with its identity. If that happens after this look, the
            // next pass finds that the standby lacks it.
            let mut found = self.find(Side::Here, bucket, names.clone()).await?.into_iter();
            names.retain(|_| found.next().and_then(Held::entry).is_none());
            let step = Step::SetAside { bucket: bucket.clone(), versions: names.clone(), extras };
            match self.ask::<Aside>(Side::There, step).await? {
                Aside::Busy => {}
                Aside::Begun => names.clear(),
                Aside::Done => return Ok(()),
            }
        }
    }
}

impl Sites {
    /// The work outlives the request. If it fails later, the next request gets its error. Without
    /// `extras`, the primary has these versions too, and only damaged ones are removed.
    pub(super) async fn begin_setting_aside(
        &self,
        bucket: Bucket,
        names: Vec<Name>,
        extras: Option<Extras>,
    ) -> Result<Aside> {
        let runtime = &self.changes.world.runtime;
        let turn = pin!(Arc::clone(&self.setting_aside).lock_owned());
        let Either::Left((mut failure, _)) = select(turn, runtime.sleep(WAIT)).await else {
            return Ok(Aside::Busy);
        };
        if let Some(error) = failure.take() {
            return Err(error);
        }
        let sites = self.clone();
        let work = async move {
            *failure = unless_deleted(sites.set_named_aside(&bucket, &names, extras).await).err();
        };
        runtime.spawn("site-repair", Box::pin(work));
        let end = pin!(Arc::clone(&self.setting_aside).lock_owned());
        match select(end, runtime.sleep(WAIT)).await {
            Either::Left((mut failure, _)) => failure.take().map_or(Ok(Aside::Done), Err),
            Either::Right(_) => Ok(Aside::Begun),
        }
    }

    async fn set_named_aside(
        &self,
        bucket: &Bucket,
        names: &[Name],
        extras: Option<Extras>,
    ) -> Result<()> {
        let site = self.site()?.filter(|it| it.role.receives()).ok_or_else(not_following)?;
        let info = self.compared_bucket(bucket)?;
        let versions = self.versions_named(&info, names)?;
        let Some(extras) = extras else {
            return Box::pin(self.delete_damaged(&site, &info, &versions)).await;
        };
        if !versions.is_empty() {
            Box::pin(self.set_aside(&site, &info, versions, extras)).await?;
        }
        Ok(())
    }

    /// Makes the hidden rule send those of these versions again that this site has.
    pub(super) async fn send_again(
        &self,
        bucket: &Bucket,
        differences: &[Difference],
        extras: Extras,
    ) -> Result<()> {
        let info = self.compared_bucket(bucket)?;
        let readers = self.engine.bucket_feed(&BucketRef::from(&info))?.with_standby().readers()?;
        let Some(reader) = readers.into_iter().find(|it| it.reader.destination.is_standby()) else {
            return Ok(());
        };
        let keys: Vec<&[Difference]> =
            differences.chunk_by(|a, b| a.name.key == b.name.key).collect();
        for some in keys.chunks(KEYS_AT_ONCE) {
            let mut work = Vec::new();
            for of_key in some {
                work.push(self.send_key_again(&info, &reader, of_key, extras));
            }
            try_join_all(work).await?;
        }
        Ok(())
    }

    fn send_key_again<'a>(
        &'a self,
        bucket: &'a BucketInfo,
        reader: &'a FeedReader,
        of_key: &'a [Difference],
        extras: Extras,
    ) -> BoxFuture<'a, Result<()>> {
        Box::pin(async move {
            let key = &of_key[0].name.key;
            let records = self.corrected_records(bucket, reader, of_key, extras)?;
            if !records.is_empty() {
                let work: Vec<_> =
                    records.into_iter().map(|it| reader.set_record(key, it)).collect();
                try_join_all(work).await?;
                // A retry also sends the ACL and the class.
                reader.set_failure(key, Some(REPAIR.to_owned())).await?;
            }
            Ok(())
        })
    }

    fn corrected_records(
        &self,
        bucket: &BucketInfo,
        reader: &FeedReader,
        of_key: &[Difference],
        extras: Extras,
    ) -> Result<Vec<ReplicaRecord>> {
        let (versions, now) = (reader.key(&of_key[0].name.key, Scope::All)?.versions, self.now());
        let mut records = Vec::new();
        for difference in of_key.iter().filter(|it| it.is_unequal()) {
            let Some(here) = difference.here.entry() else { continue };
            let index = versions.binary_search_by_key(&here.position, |it| it.info.position.0);
            // A version that has changed since has an event of its own.
            let own = index.ok().map(|index| &versions[index]);
            let Some(own) = own.filter(|it| self.entry_of(bucket, &it.info) == here) else {
                continue;
            };
            let version = VersionIdentity::of(&own.info);
            let Some(there) = difference.there.entry() else {
                records.push(ReplicaRecord { version, remote: None, attributes: None });
                continue;
            };
            // An attribute is sent if its time differs, and this time prevails over the standby's.
            let mut attributes = own.attributes.clone();
            let (hold, retention) = here.locks.to_send(there.locks, extras, now);
            attributes.changed.tags = now;
            if hold {
                attributes.changed.hold = now;
            }
            if retention {
                attributes.changed.retention = now;
            }
            let remote = own.remote().map_or_else(|| version.id.to_string(), str::to_owned);
            records.push(ReplicaRecord {
                version,
                remote: Some(remote),
                attributes: Some(attributes),
            });
        }
        Ok(records)
    }

    /// Makes the hidden rule ask the standby about each version of a bucket.
    pub(super) async fn scan_again(&self, bucket: &Bucket) -> Result<()> {
        let feed = self.engine.bucket_feed(&BucketRef::from(&self.compared_bucket(bucket)?))?;
        buckets::compare(&feed).await
    }

    /// The same for each bucket that is not doing so. A standby of the previous release allows no more.
    pub fn scan_all_again(&self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async move {
            for feed in self.engine.bucket_feeds()? {
                let scan = feed.standby_backlog()?.and_then(|(reader, _)| reader.scan);
                if !scan.is_some_and(|it| it.verifies) {
                    buckets::compare(&feed).await?;
                }
            }
            Ok(())
        })
    }
}

#[cfg(test)]
mod tests {
    use coffer_storage_engine::attributes::Retention;

    use super::*;

    #[test]
    fn a_lock_of_the_standby_is_lifted_only_if_the_primary_has_had_it() {
        let now = Timestamp::from_millis(10);
        let until = |millis, mode| Locks {
            hold: false,
            retention: Some(Retention { mode, until: Timestamp::from_millis(millis) }),
        };
        let (none, held) = (Locks::default(), Locks { hold: true, retention: None });
        let [expired, short, long] = [5, 20, 30].map(|it| until(it, RetentionMode::Governance));
        let strict = until(20, RetentionMode::Compliance);
        for (weak, strong) in [(none, held), (none, short), (short, long), (short, strict)] {
            let differs = (weak.hold != strong.hold, weak.retention != strong.retention);
            assert_eq!(weak.to_send(strong, Extras::Keep, now), (false, false));
            assert_eq!(weak.to_send(strong, Extras::Delete, now), differs);
            assert_eq!(strong.to_send(weak, Extras::Keep, now), differs);
        }
        assert_eq!(long.to_send(strict, Extras::Keep, now), (false, false));
        assert_eq!(none.to_send(expired, Extras::Keep, now), (false, true));
    }
}
