//! Tells differences from changes that are on their way. A difference counts if it is the same after
//! the primary has sent all that preceded it, and no client has changed the version since.

use std::collections::BTreeSet;
use std::time::Duration;

use coffer_storage_engine::bucket::BucketRef;
use coffer_storage_engine::feed::EventSubject;
use coffer_types::{ObjectKey, Timestamp};
use futures::future::try_join;
use serde::{Deserialize, Serialize};

use super::repair::REPAIR;
use super::versions::PAGE;
use super::walk::Difference;
use super::{Both, Bucket, Name, Side, Step};
use crate::sites::protocol::Call;
use crate::sites::{Result, SiteError, Sites};

const POLL_MIN: Duration = Duration::from_millis(20);
const POLL_MAX: Duration = Duration::from_millis(200);
/// A bucket gets its hidden rule in the round after its settings have arrived.
const RULE_TIMEOUT: Duration = Duration::from_secs(30);
/// A version that changes so often in a row is sent with each change anyway.
const LOOKS: u32 = 3;

/// The hidden reader of a bucket.
#[derive(Serialize, Deserialize)]
pub(super) struct Backlog {
    /// The number of the next event.
    end: u64,
    /// The first event that it has not finished; `None` while there is no reader.
    next: Option<u64>,
    /// Whether it has work that no event stands for.
    is_busy: bool,
}

impl Sites {
    pub(super) async fn backlog_of(&self, bucket: &Bucket) -> Result<Backlog> {
        let bucket = BucketRef::from(&self.compared_bucket(bucket)?);
        // First, because a sweep adds events until it ends.
        let is_swept = self.engine.sweeps(&bucket)?.is_empty();
        let feed = self.engine.bucket_feed(&bucket)?;
        let end = feed.numbers()?.end;
        let Some((reader, backlog)) = feed.standby_backlog()? else {
            return Ok(Backlog { end, next: None, is_busy: false });
        };
        let (mut is_busy, mut after) =
            (!is_swept || reader.scan.is_some() || backlog.lost > 0, None);
        while !is_busy && reader.failed > 0 {
            let mut failures = feed.failures(&reader, after.as_ref(), PAGE)?;
            is_busy = failures.iter().any(|it| it.error == REPAIR);
            let Some(last) = failures.pop() else { break };
            after = Some(last.key);
            self.yield_thread().await;
        }
        Ok(Backlog { end, next: Some(reader.next), is_busy })
    }

    /// The indexes of the versions that have such an event.
    pub(super) async fn touched_since(
        &self,
        bucket: &Bucket,
        mut next: u64,
        names: &[Name],
    ) -> Result<BTreeSet<usize>> {
        let feed = self.engine.bucket_feed(&BucketRef::from(&self.compared_bucket(bucket)?))?;
        let (end, mut touched) = (feed.numbers()?.end, BTreeSet::new());
        while next < end {
            let mut changed = BTreeSet::<(ObjectKey, Timestamp)>::new();
            let events = feed.events(next, PAGE)?;
            next = events.last().map_or(end, |last| last.number + 1);
            for event in events {
                if let EventSubject::Version(change) = event.subject {
                    changed.insert((change.key, change.version.modified));
                }
            }
            for (index, name) in names.iter().enumerate() {
                if changed.contains(&(name.key.clone(), name.version.modified)) {
                    touched.insert(index);
                }
            }
            self.yield_thread().await;
        }
        Ok(touched)
    }
}

impl Both<'_> {
    /// Waits until the primary has tried to send all that a bucket has now. Returns the number of the
    /// first later event, or `None` if the bucket was deleted.
    pub(super) async fn drain(self, primary: Side, bucket: &Bucket) -> Result<Option<u64>> {
        let world = &self.sites.changes.world;
        let (began, mut pause, mut goal) = (world.clock.monotonic(), POLL_MIN, None);
        loop {
            let step = Step::Backlog { bucket: bucket.clone() };
            let backlog: Option<Backlog> = self.ask(primary, step).await?;
            let Some(Backlog { end, next, is_busy }) = backlog else { return Ok(None) };
            if let Some(next) = next.filter(|_| !is_busy)
                && next >= *goal.get_or_insert(end)
            {
                return Ok(goal);
            }
            if next.is_none() && world.clock.monotonic() > began + RULE_TIMEOUT {
                let text = format!("the standby has not applied the settings of {}", bucket.name);
                return Err(SiteError::Rejected(text));
            }
            world.runtime.sleep(pause).await;
            if pause == POLL_MAX {
                // Otherwise this would wait for as long as the standby is away.
                self.peer.call(Call::Hello { digest: None }).await?;
            }
            pause = POLL_MAX.min(pause * 2);
        }
    }

    /// Those of these differences that replication does not end.
    pub(super) async fn confirm(
        self,
        primary: Side,
        bucket: &Bucket,
        mut open: Vec<Difference>,
    ) -> Result<Vec<Difference>> {
        let mut confirmed = Vec::new();
        for _ in 0..LOOKS {
            if open.is_empty() {
                break;
            }
            let Some(since) = self.drain(primary, bucket).await? else { return Ok(Vec::new()) };
            let mut earlier = std::mem::take(&mut open);
            while !earlier.is_empty() {
                let page: Vec<Difference> = earlier.drain(..PAGE.min(earlier.len())).collect();
                let versions: Vec<Name> = page.iter().map(|it| it.name.clone()).collect();
                let here = self.find(Side::Here, bucket, versions.clone());
                let there = self.find(Side::There, bucket, versions.clone());
                let (here, there) = try_join(here, there).await?;
                // Tags that change back and forth can look the same twice.
                let step = Step::Touched { bucket: bucket.clone(), since, versions };
                let touched: BTreeSet<usize> = self.ask(primary, step).await?;
                for (index, before) in page.into_iter().enumerate() {
                    let (here, there) = (here[index], there[index]);
                    let is_same = (here, there) == (before.here, before.there);
                    let now = Difference { name: before.name, here, there };
                    if is_same && !touched.contains(&index) {
                        confirmed.push(now);
                    } else if now.is_unequal() {
                        open.push(now);
                    }
                }
            }
        }
        Ok(confirmed)
    }
}
