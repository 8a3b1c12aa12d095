//! Stores a site's [`History`], and advances that of a primary.

use coffer_access::documents;
use coffer_access::record::site::{PAIR, SITE, SITE_PROGRESS, decode_site};
use coffer_storage_engine::bucket::{BucketRef, BucketStats};
use coffer_storage_engine::documents::Document;
use coffer_types::Timestamp;
use futures::future::BoxFuture;
use serde::{Deserialize, Serialize};

use super::protocol::{self, HISTORY_LEVEL, Report};
use super::{
    Activity, Comparison, Extras, History, Relation, Result, Site, SiteError, Sites, Snapshot,
    Standing,
};

/// The names of two documents of the kind [`SITE_PROGRESS`].
pub(super) const HISTORY: &str = "history";
pub(super) const LAST_SEEN: &str = "last-seen";

/// What a primary had when it last found a change, or when its leader started.
#[derive(Default, Serialize, Deserialize)]
struct LastSeen {
    digest: String,
    time: Timestamp,
}

pub(super) fn decode<T: Default + for<'a> Deserialize<'a>>(stored: Option<&Document>) -> Result<T> {
    let decoded = stored.map(|it| serde_json::from_slice(&it.bytes));
    Ok(decoded.transpose().or(Err(SiteError::Malformed))?.unwrap_or_default())
}

impl Sites {
    /// The history of the pair, as this site knows it.
    pub fn history(&self) -> Result<History> {
        decode(self.engine.document(SITE_PROGRESS, HISTORY)?.as_ref())
    }

    pub(super) fn site_with_history(&self) -> Result<Option<(Site, History)>> {
        let view = self.engine.document_view();
        let Some(site) = view.document(SITE, PAIR)? else { return Ok(None) };
        let history = decode(view.document(SITE_PROGRESS, HISTORY)?.as_ref())?;
        Ok(Some((decode_site(&site.bytes)?, history)))
    }

    pub(super) fn standing(&self, site: &Site, history: History) -> Standing {
        let observed = self.observed();
        Standing {
            store: self.store_id(),
            role: site.role,
            epoch: site.epoch,
            serial: site.serial,
            peer_serial: site.peer_serial,
            ready_for: observed.ready_for,
            drained_for: observed.drained_for,
            history,
            activity: observed.activity,
            now: self.now(),
        }
    }

    /// Records that this primary has accepted changes, if it has. Writes do not do that themselves,
    /// so that a pair does not slow them down.
    pub fn note_changes<'a>(&'a self, snapshot: &'a Snapshot) -> BoxFuture<'a, Result<()>> {
        Box::pin(async move {
            let settings = protocol::digest(snapshot.digests());
            let digest = self.digest_with_objects(&settings, snapshot)?;
            let seen: LastSeen = decode(self.engine.document(SITE_PROGRESS, LAST_SEEN)?.as_ref())?;
            let earlier = self.observed().settings.clone();
            let (has_changed, now) = (seen.digest != digest, self.now());
            if !has_changed && earlier.is_some() {
                return Ok(());
            }
            let _changes = self.changes.lock().await;
            if earlier.as_ref() != Some(&settings) {
                self.stamp_changes(self.history()?.tip().position + 1).await?;
            }
            let note = |site: &mut Site, history: &mut History| {
                if has_changed && site.role.leads() {
                    history.has_unmarked_changes = true;
                    // A new leader finds the last changes of the one before it.
                    history.changed_at =
                        if earlier.is_some() { now } else { history.changed_at.max(seen.time) };
                }
                Ok(())
            };
            let bytes = protocol::encode(&LastSeen { digest, time: now }).into();
            self.update(None, vec![documents::write(SITE_PROGRESS, LAST_SEEN, bytes)], note)
                .await?;
            let mut observed = self.observed();
            if observed.settings.replace(settings).is_some() {
                observed.activity = observed.activity.max(Activity::Used);
            }
            Ok(())
        })
    }

    /// The counters stand in for the feed of a bucket that the standby does not have yet.
    fn digest_with_objects(&self, settings: &str, snapshot: &Snapshot) -> Result<String> {
        let mut buckets = Vec::new();
        for info in &snapshot.buckets {
            let events = self.engine.bucket_feed(&BucketRef::from(info))?.numbers()?.end;
            // It may have been deleted meanwhile, which the next snapshot shows.
            let stats = self.engine.bucket_stats(&info.name).ok();
            let counters = |it: BucketStats| [it.versions, it.delete_markers, it.bytes];
            buckets.push((events, stats.map(counters)));
        }
        Ok(protocol::digest_of(&protocol::encode(&(settings, buckets))))
    }

    /// Makes a mark if one `is_due`, or if changes have been noted. Returns `false` if that has to wait
    /// until the standby has the last one.
    pub fn mark(&self, is_due: bool) -> BoxFuture<'_, Result<bool>> {
        Box::pin(async move {
            let (anchor, span) = {
                let observed = self.observed();
                let peer = observed.peer.as_ref();
                if peer.is_some_and(|peer| !self.shares_history(peer)) {
                    return Ok(true);
                }
                let follower = peer.filter(|_| observed.relation == Relation::Following);
                (follower.map(|it| it.standing.history.anchor()), observed.span)
            };
            let history = self.history()?;
            if !(is_due || history.has_unmarked_changes || history.tip().position == 0) {
                return Ok(true);
            }
            let (_changes, mut made) = (self.changes.lock().await, None);
            let mark = |site: &mut Site, history: &mut History| {
                if site.role.leads() && anchor == Some(history.tip()) {
                    // Nothing is known about the time before the first mark.
                    if history.tip().position == 0 {
                        history.require_comparison(Extras::Keep, self.now());
                    }
                    made = Some(history.mark(span, &self.store_id(), site.epoch, self.token()));
                }
                Ok(())
            };
            self.update(None, Vec::new(), mark).await?;
            self.observed().span = made.or(span);
            Ok(made.is_some())
        })
    }

    /// Whether the site that sent this report has the last mark of this one.
    pub fn is_confirmed_by(&self, peer: &Report) -> Result<bool> {
        Ok(!self.shares_history(peer) || peer.standing.history.anchor() == self.history()?.tip())
    }

    /// Whether all nodes of both sites keep a history.
    pub fn shares_history(&self, peer: &Report) -> bool {
        peer.level.min(self.level()) >= HISTORY_LEVEL
    }

    /// Keeps the standby from counting as current until it has been compared.
    pub fn require_comparison(&self, extras: Extras) -> BoxFuture<'_, Result<()>> {
        self.change_history(move |history| history.require_comparison(extras, self.now()))
    }

    /// Records that this comparison has found and repaired all differences.
    pub fn finish_comparison(&self, comparison: Comparison) -> BoxFuture<'_, Result<()>> {
        self.change_history(move |history| history.finish_comparison(comparison))
    }

    fn change_history<'a>(
        &'a self,
        change: impl FnOnce(&mut History) + Send + 'a,
    ) -> BoxFuture<'a, Result<()>> {
        Box::pin(async move {
            let _changes = self.changes.lock().await;
            let change = |_: &mut Site, history: &mut History| {
                change(history);
                Ok(())
            };
            self.update(None, Vec::new(), change).await.map(drop)
        })
    }

    /// Virtual machines that were forked with their memory may draw the same numbers.
    pub(super) fn token(&self) -> u64 {
        self.changes.world.rand.next_u64() ^ self.now().as_millis()
    }
}
