//! The leader's rounds. Both sites greet each other in each; the primary also sends its marks and the
//! settings that differ. That has its own connection, so a revocation never waits for objects.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use coffer_control_plane::sites::protocol::{self, Call, Digests, Peer, Progress, Reply};
use coffer_control_plane::sites::{Extras, Relation, Site, SiteError, SiteRole, Snapshot, reject};
use coffer_storage_engine::jobs::{self, Step};
use coffer_types::Timestamp;
use futures::future::{BoxFuture, Either, select};

use super::link::Contact;
use super::{SiteService, role_text};

const INTERVAL: Duration = Duration::from_millis(500);
/// While writes are stopped at both sites.
const SWITCH_INTERVAL: Duration = Duration::from_millis(100);
/// Between the marks that deliveries wait for. Each costs a flush at both sites.
const MARK_INTERVAL: Duration = Duration::from_millis(40);
/// A standby that was rolled back needs two greetings before it can get a new mark.
const GREETINGS_MAX: u32 = 3;
/// Reading all settings may take one part in this many of the time.
const SNAPSHOT_TIME_SHARE: u32 = 20;
const START_ATTEMPTS: u32 = 10;
const SAVE_INTERVAL: Duration = Duration::from_secs(30);
/// Between the merges of a site that follows no other.
const MERGE_INTERVAL: Duration = Duration::from_secs(3);
/// How long a handover also waits for the users' own notifications and replication.
const USER_BACKLOG_TIMEOUT: Duration = Duration::from_secs(10);

/// Its times are on the monotonic clock.
#[derive(Default)]
struct Job {
    contact: Option<Arc<Contact>>,
    /// How long the last snapshot took.
    snapshot_time: Duration,
    next_save: Duration,
    next_merge: Duration,
    /// Whether the last round has merged the revocations of a site that has stepped down.
    has_merged: bool,
}

fn not_receiving(role: SiteRole) -> SiteError {
    SiteError::Rejected(format!("the other site does not receive: it is {}", role_text(role)))
}

impl SiteService {
    /// Keeps the pair going until the future is dropped. Call it in a job of the leader.
    pub fn run(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            self.sites.begin_term();
            let mut job = Job::default();
            loop {
                // What fails here is reported by the alert about the pair.
                let step = Step::begin();
                let error = self.round(&mut job).await.err().map(|error| error.to_string());
                step.succeed();
                let earlier = std::mem::replace(&mut self.sites.observed().error, error.clone());
                match (earlier, error) {
                    (None, Some(error)) => {
                        tracing::info!(error, "the other site is not being updated");
                    }
                    (Some(_), None) => tracing::info!("the other site is being updated again"),
                    _ => {}
                }
                let role = self.sites.site().ok().flatten().map(|site| site.role);
                let pause = match role {
                    Some(SiteRole::HandingOver | SiteRole::TakingOver | SiteRole::Promoting) => {
                        SWITCH_INTERVAL
                    }
                    _ => INTERVAL.max(job.snapshot_time * SNAPSHOT_TIME_SHARE),
                };
                jobs::pause(self.send_marks(&job, pause)).await;
            }
        })
    }

    /// Learns whether the other site has taken over, or has changes that this one has lost. Call it
    /// before the first write is accepted.
    pub fn check_at_start(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            // Another node of this cluster may change the record first.
            for _ in 0..START_ATTEMPTS {
                let Ok(Some(site)) = self.sites.site() else { return };
                if !site.role.leads() {
                    return;
                }
                match self.greet(&site).await {
                    Ok(()) => return,
                    Err(SiteError::Document(_) | SiteError::Metadata(_)) => {
                        self.world.runtime.sleep(INTERVAL).await;
                    }
                    Err(error) => {
                        tracing::info!(%error, "cannot ask the other site whether it has taken over");
                        // So that the first write is not dated before this start. The rounds repeat it.
                        if let Ok(snapshot) = self.sites.snapshot(&site) {
                            self.sites.note_changes(&snapshot).await.ok();
                        }
                        return;
                    }
                }
            }
        })
    }

    /// Returns once the standby has a mark that was made after this call. If this site is later rolled
    /// back to before the changes that it has now, the standby can therefore tell.
    pub(crate) async fn until_marked(&self) {
        let mut ticket = 0;
        self.marks.requested.send_modify(|last| {
            *last += 1;
            ticket = *last;
        });
        self.marks.confirmed.subscribe().wait_for(|last| *last >= ticket).await.ok();
    }

    /// Whether objects may be sent to the other site.
    pub(crate) fn is_followed(&self) -> bool {
        let observed = self.sites.observed();
        let peer = observed.peer.as_ref().map(|peer| &peer.standing);
        observed.relation == Relation::Following
            && peer.is_some_and(|it| it.role.receives() && it.history.stepped_down_for.is_none())
    }

    /// Whether this site has changes that may not count, which the users' rules must not pass on.
    pub(crate) fn is_superseded(&self) -> bool {
        let role = self.sites.site().ok().flatten().map(|site| site.role);
        matches!(role, Some(SiteRole::Rejoining | SiteRole::Diverged))
    }

    /// Exchanges reports with the site that this record names.
    pub(super) async fn greet(&self, site: &Site) -> Result<(), SiteError> {
        self.contact(site)?.call(Call::Hello { digest: None }).await.map(drop)
    }

    async fn round(&self, job: &mut Job) -> Result<(), SiteError> {
        let began = self.world.clock.wall();
        // A store without a pair pays for no read barrier.
        if self.sites.site()?.is_none() {
            return Ok(());
        }
        let Some(site) = self.sites.current_site().await? else { return Ok(()) };
        let contact = match job.contact.take().filter(|it| it.site.peer == site.peer) {
            Some(contact) => contact,
            None => Arc::new(self.contact(&site)?),
        };
        job.contact = Some(Arc::clone(&contact));
        self.sites.advance(&site, &*contact).await?;
        if self.sites.site()?.as_ref() != Some(&site) {
            return Ok(());
        }
        // Also while the other site is away, so that a time which was withdrawn does not return.
        if self.world.clock.monotonic() >= job.next_save {
            self.sites.save_progress().await?;
            let is_known = self.sites.observed().progress.replicated_until.is_some();
            job.next_save = self.world.clock.monotonic() + SAVE_INTERVAL * u32::from(is_known);
        }
        let result = if site.role.leads() {
            self.lead(job, &contact, &site, began).await
        } else {
            contact.call(Call::Hello { digest: None }).await.map(drop)
        };
        // Both sites still serve reads, so revocations do not wait for the operator.
        let is_apart = self.sites.observed().relation == Relation::Conflict;
        if (is_apart || site.role == SiteRole::Restored)
            && !matches!(result, Err(SiteError::Unreachable(_)))
            && self.world.clock.monotonic() >= job.next_merge
        {
            job.next_merge = self.world.clock.monotonic() + MERGE_INTERVAL;
            self.sites.merge_revocations(&*contact).await?;
        }
        result
    }

    async fn lead(
        &self,
        job: &mut Job,
        contact: &Contact,
        site: &Site,
        began: Timestamp,
    ) -> Result<(), SiteError> {
        let start = self.world.clock.monotonic();
        let snapshot = self.sites.snapshot(site)?;
        job.snapshot_time = self.world.clock.monotonic().saturating_sub(start);
        self.sites.note_changes(&snapshot).await?;
        if self.sites.has_lost_changes()? {
            self.sites.require_comparison(Extras::Delete).await?;
        }
        let sent = self.send(job, contact, site, &snapshot).await;
        self.measure(site, &snapshot, began, matches!(sent, Ok(true)))?;
        sent.map(drop)
    }

    /// Returns whether the standby has the whole snapshot afterwards. Settings that wait for objects are
    /// no error, which would stop the comparison that they may wait for.
    async fn send(
        &self,
        job: &mut Job,
        contact: &Contact,
        site: &Site,
        snapshot: &Snapshot,
    ) -> Result<bool, SiteError> {
        // A mark after deliveries shows a standby that is rolled back to before them.
        let Progress { backlog, failed_keys, pending_buckets, .. } = self.sites.observed().progress;
        let is_due = backlog + failed_keys + pending_buckets > 0 && self.is_followed();
        let has_merged = std::mem::take(&mut job.has_merged);
        // Secrets are sent only to a server that has just proved its identity.
        let reply = self.confirm(contact, Some(snapshot), is_due).await?;
        let (role, is_same_epoch) =
            (reply.from.standing.role, reply.from.standing.epoch == site.epoch);
        if reply.from.standing.history.stepped_down_for.is_some() && !has_merged {
            // This snapshot would undo them there.
            self.sites.merge_revocations(contact).await?;
            job.has_merged = true;
            return Err(SiteError::Rejected("the other site is becoming the standby".to_owned()));
        }
        if !is_same_epoch {
            return Err(not_receiving(role));
        }
        let sections = reply.applied.as_ref().map(|applied| snapshot.missing(applied, role));
        let is_blank = reply.applied.as_ref().is_some_and(Digests::is_empty);
        let sections = sections.unwrap_or_default();
        let (synced, early) =
            self.sites.send_settings(contact, snapshot, sections, is_blank).await?;
        let reply = synced.unwrap_or(reply);
        if !role.receives() {
            return Err(not_receiving(role));
        }
        let applied: &Digests = reply.applied.as_ref().unwrap_or(snapshot.digests());
        self.sites.start_sending(snapshot, applied).await?;
        let unapplied = snapshot.unapplied(applied);
        if reply.problems.is_empty() && unapplied.is_subset(&early) {
            return Ok(unapplied.is_empty());
        }
        let problem = reply.problems.first().map_or("it has lost them meanwhile", String::as_str);
        Err(SiteError::Rejected(format!("the standby has not applied all settings: {problem}")))
    }

    /// Greets the standby until it has a mark that covers all changes which were noted or waited for.
    async fn confirm(
        &self,
        contact: &Contact,
        snapshot: Option<&Snapshot>,
        is_due: bool,
    ) -> Result<Reply, SiteError> {
        let ticket = *self.marks.requested.borrow();
        let mut is_due = is_due || ticket > *self.marks.confirmed.borrow();
        for _ in 0..GREETINGS_MAX {
            let is_marked = self.sites.mark(is_due).await?;
            is_due &= !is_marked;
            let digest = snapshot.map(|it| protocol::digest(it.digests()));
            let reply = contact.call(Call::Hello { digest }).await?;
            let relation = self.sites.observed().relation;
            match relation {
                Relation::Following => {}
                Relation::Conflict => return reject("the histories of the sites conflict"),
                Relation::Unsettled => return Err(not_receiving(reply.from.standing.role)),
            }
            if is_marked && self.sites.is_confirmed_by(&reply.from)? {
                self.marks.confirmed.send_replace(ticket);
                return Ok(reply);
            }
        }
        Err(SiteError::Rejected("the standby has not recorded this site's history".to_owned()))
    }

    /// Waits for the next round, and meanwhile sends the marks that deliveries wait for.
    async fn send_marks(&self, job: &Job, pause: Duration) {
        let (mut end, mut requests) =
            (self.world.runtime.sleep(pause), self.marks.requested.subscribe());
        while let Some(contact) = job.contact.as_ref().filter(|_| self.is_followed()) {
            let confirmed = *self.marks.confirmed.borrow();
            let request = async { requests.wait_for(|last| *last > confirmed).await.is_ok() };
            if let Either::Left(_) = select(&mut end, pin!(request)).await {
                return;
            }
            // The next round meets an error again, and reports it.
            if self.confirm(contact, None, true).await.is_err() {
                break;
            }
            self.world.runtime.sleep(MARK_INTERVAL).await;
        }
        end.await;
    }

    /// `site` was read before the snapshot. If it has stopped writes, the backlog is therefore final.
    fn measure(
        &self,
        site: &Site,
        snapshot: &Snapshot,
        began: Timestamp,
        has_settings: bool,
    ) -> Result<(), SiteError> {
        let progress = self.sites.measure(snapshot, began)?;
        let until = progress.replicated_until.filter(|_| has_settings);
        let is_drained = site.role == SiteRole::HandingOver
            && until.is_some()
            && progress.backlog == 0
            && (began.since(site.since) > USER_BACKLOG_TIMEOUT
                || !self.sites.has_user_backlog()?);
        if self.sites.site()?.is_some_and(|now| now.epoch == site.epoch) {
            let mut observed = self.sites.observed();
            let earlier = observed.progress.replicated_until.filter(|it| *it <= began);
            let replicated_until = until.or(earlier);
            observed.progress = Progress { replicated_until, ..progress };
            observed.drained_for = is_drained.then_some(site.peer_serial);
            // Writes go on until the standby has all that preceded its request. What has been written
            // since then takes no longer to send than that did, if the link keeps up.
            let lag = until.map(|until| self.world.clock.wall().since(until));
            let asking = observed.peer.as_ref().filter(|peer| {
                lag.is_some_and(|lag| {
                    peer.handover.is_none_or(|[waited, left]| lag <= waited.min(left))
                }) && peer.standing.role == SiteRole::TakingOver
            });
            observed.ready_for = asking.map(|peer| peer.standing.serial);
        }
        Ok(())
    }
}
