//! The changes of a site's role: those that [`decide`] makes of the other site's reports, and those
//! that operators ask for. Each is durable before the other site learns of it.

use std::time::Duration;

use coffer_access::action::{Action, ManageSite};
use coffer_access::model::entry::properties;
use coffer_access::record::BUCKET_RULES;
use coffer_access::record::site::{PAIR, SITE, SITE_PROGRESS, encode_site};
use coffer_access::{Authorized, DocumentStore, Entry, Server, documents};
use coffer_storage_engine::documents::PutDocument;
use coffer_storage_engine::engine::WriteFence;
use coffer_types::{AuditTopic, Timestamp};
use futures::future::BoxFuture;

use super::decision::decide;
use super::marks::{self, HISTORY};
use super::protocol::{self, HISTORY_LEVEL, Peer, Progress, Report};
use super::{
    Activity, Asked, History, Relation, Result, Site, SiteError, SiteRole, Sites, keep, read_site,
    reject, snapshot,
};

type Allowed = Authorized<ManageSite, Server>;

/// How an operator makes a site the primary.
#[derive(Clone, Copy)]
pub struct Promotion {
    /// The time that the primary has for a handover. Without one, this site takes over at once.
    pub timeout: Option<Duration>,
    /// Whether the writes of a rehearsal may be discarded.
    pub ends_rehearsal: bool,
}

/// The fence of a role, at a site of this level.
fn fence(site: &Site, level: u32) -> Option<Vec<u8>> {
    let other = &site.peer.url;
    let names = snapshot::kinds().map(|kind| kind.name().to_owned());
    let lasting = |reason| WriteFence { reason, kinds: names.clone().collect() }.encode();
    let passing = |reason| match level {
        HISTORY_LEVEL.. => WriteFence::while_switching(reason, names.clone().collect()),
        _ => lasting(reason),
    };
    Some(match site.role {
        SiteRole::Primary => return None,
        SiteRole::HandingOver => passing(format!(
            "this site is handing over to the new primary at {other}: write there. If that one is lost, run `coffer site promote --force` here"
        )),
        SiteRole::TakingOver | SiteRole::Promoting => {
            passing("this site is being promoted: try again".to_owned())
        }
        SiteRole::Rejoining | SiteRole::Standby | SiteRole::Discarding => {
            lasting(format!("this site is a read-only standby: write to the primary at {other}"))
        }
        SiteRole::Restored => lasting(format!(
            "this store was restored from the backup of a paired site, and is read-only: write to \
             {other}, or run `coffer site unpair` here"
        )),
        SiteRole::Diverged => lasting(format!(
            "this site is read-only, because its history conflicts with that of {other}: see \
             `coffer site status`"
        )),
        SiteRole::Rehearsing => WriteFence::for_rehearsal(
            format!(
                "this site is rehearsing, and could not undo this kind of change: make it at the \
                 primary at {other}"
            ),
            names.filter(|name| name != BUCKET_RULES.name()).collect(),
        ),
    })
}

/// The writes that store a record over this revision, with the fence of its role.
pub(super) fn puts(site: &Site, revision: u64, level: u32) -> Vec<PutDocument> {
    let (record, bytes) = (documents::write(SITE, PAIR, encode_site(site)), fence(site, level));
    let fence = documents::remove(WriteFence::KIND, WriteFence::NAME);
    vec![
        PutDocument { expected_revision: Some(revision), ..record },
        PutDocument { bytes: bytes.map(Into::into), ..fence },
    ]
}

impl Sites {
    /// Acts on a report of the other site, which is a reply if this site has `asked` for it. Returns
    /// the record as it is afterwards.
    pub fn observe<'a>(
        &'a self,
        peer: &'a Report,
        asked: Option<Asked>,
    ) -> BoxFuture<'a, Result<Site>> {
        Box::pin(async move {
            let stored = self.site()?.ok_or(SiteError::NotPaired)?;
            if peer.standing.store != stored.peer_store {
                return reject("the other store is not the one that this site was paired with");
            }
            if stored.role.leads() && peer.standing.role.leads() {
                self.note_changes(&self.snapshot(&stored)?).await?;
            }
            let (mut site, history) = self.site_with_history()?.ok_or(SiteError::NotPaired)?;
            let own = self.standing(&site, history);
            let (next, mut relation) = decide(&own, &peer.standing, asked, self.token());
            if next != own {
                let _changes = self.changes.lock().await;
                let step = |site: &mut Site, history: &mut History| {
                    relation = self.take_step(site, history, peer, asked);
                    Ok(())
                };
                site = self.update(None, Vec::new(), step).await?;
            }
            let mut observed = self.observed();
            if site.role.receives() && relation == Some(Relation::Following) {
                let known = observed.progress.replicated_until.filter(|it| *it <= self.now());
                let replicated_until = peer.progress.replicated_until.or(known);
                observed.progress = Progress { replicated_until, ..peer.progress };
            }
            // A late request says nothing new.
            if relation.is_some() || observed.peer.is_none() {
                observed.peer = Some(peer.clone());
            }
            observed.relation = relation.unwrap_or(observed.relation);
            observed.last_contact = Some(self.now());
            Ok(site)
        })
    }

    fn take_step(
        &self,
        site: &mut Site,
        history: &mut History,
        peer: &Report,
        asked: Option<Asked>,
    ) -> Option<Relation> {
        let own = self.standing(site, history.clone());
        let (next, relation) = decide(&own, &peer.standing, asked, self.token());
        // The older nodes of this cluster could not read that role.
        if next.role == SiteRole::Diverged && self.level() < HISTORY_LEVEL {
            return relation;
        }
        (site.role, site.epoch, site.peer_serial) = (next.role, next.epoch, next.peer_serial);
        *history = next.history;
        if next.epoch > own.epoch && next.role == SiteRole::Rejoining {
            site.kept.push(keep::bucket_name(site, next.epoch));
            site.has_diverged |= history.stepped_down_for.is_some();
        }
        relation
    }

    /// Begins to make this site the primary.
    pub fn promote<'a>(
        &'a self,
        allowed: &'a Allowed,
        Promotion { timeout, ends_rehearsal }: Promotion,
    ) -> BoxFuture<'a, Result<()>> {
        use SiteRole::{
            Discarding, Diverged, HandingOver, Primary, Promoting, Rehearsing, Rejoining, Restored,
            Standby, TakingOver,
        };
        let next = move |site: &mut Site, history: &mut History| {
            match (site.role, timeout) {
                (Primary, _) => return reject("this site is the primary already"),
                (Restored, _) => {
                    return reject(
                        "this store was restored, and the other site has newer data: promote that one. If it is lost, run `coffer site unpair` here",
                    );
                }
                (Rehearsing, _) if !ends_rehearsal => {
                    return reject(
                        "this site is rehearsing, and a promotion discards the rehearsal's writes: confirm that, or first run `coffer site rehearse --end`",
                    );
                }
                (Promoting, _) | (TakingOver, Some(_)) => {}
                (_, None) => self.begin_epoch(site, history),
                (Standby | Rehearsing | Discarding, Some(timeout)) => {
                    site.role = if site.role == Standby { TakingOver } else { Discarding };
                    site.deadline = self.now().plus(timeout);
                }
                (HandingOver | Rejoining, Some(_)) => {
                    return reject(
                        "this site is still becoming the standby: see `coffer site status`, or use --force if the other site is lost",
                    );
                }
                (Diverged, Some(_)) => {
                    return reject("the sites have diverged: see `coffer site resolve`");
                }
            }
            Ok(())
        };
        Box::pin(async move {
            let _changes = self.changes.lock().await;
            self.update(Some(allowed), Vec::new(), next).await.map(drop)
        })
    }

    /// Ends a conflict in favor of this site, unless the other's [anchor](History::anchor) has another
    /// `id` by now.
    pub fn resolve<'a>(&'a self, allowed: &'a Allowed, id: &'a str) -> BoxFuture<'a, Result<()>> {
        let next = move |site: &mut Site, history: &mut History| {
            let peer = {
                let observed = self.observed();
                let peer =
                    observed.peer.as_ref().filter(|_| observed.relation == Relation::Conflict);
                peer.map(|it| (it.standing.history.anchor(), it.standing.role))
            };
            let Some((anchor, role)) = peer else { return reject("the sites are not in conflict") };
            if anchor.id() != id {
                return reject("the other site has changed since it was shown: look at it again");
            }
            if site.role.rehearses() || role.rehearses() {
                return reject(
                    "a rehearsal hides what the standby has: first run `coffer site rehearse --end` there",
                );
            }
            self.begin_epoch(site, history);
            history.overruled = Some(anchor);
            Ok(())
        };
        Box::pin(async move {
            let _changes = self.changes.lock().await;
            self.update(Some(allowed), Vec::new(), next).await.map(drop)
        })
    }

    fn begin_epoch(&self, site: &mut Site, history: &mut History) {
        let theirs = self.observed().peer.as_ref().map_or(0, |it| it.standing.epoch);
        // The other site may have completed the handover, and so have the next epoch.
        site.epoch = theirs.max(site.epoch + u64::from(site.role == SiteRole::HandingOver)) + 1;
        if site.role != SiteRole::Primary {
            site.role = SiteRole::Promoting;
        }
        history.promote(&self.store_id(), site.epoch, self.token(), self.now());
    }

    /// Does the work that a passing role stands for, and moves on to the next role.
    pub fn advance<'a>(&'a self, site: &'a Site, peer: &'a dyn Peer) -> BoxFuture<'a, Result<()>> {
        Box::pin(async move {
            let is_asking = self.now() <= site.deadline;
            let role = match site.role {
                SiteRole::Promoting => {
                    self.discard_rehearsal().await?;
                    SiteRole::Primary
                }
                SiteRole::Rejoining => {
                    self.rejoin(site, peer).await?;
                    SiteRole::Standby
                }
                SiteRole::Discarding => {
                    self.discard_rehearsal().await?;
                    if self.now() <= site.deadline {
                        SiteRole::TakingOver
                    } else {
                        SiteRole::Standby
                    }
                }
                SiteRole::TakingOver if !is_asking => SiteRole::Standby,
                // The beginning of a rehearsal was interrupted.
                SiteRole::Standby if self.engine.is_rehearsing()? => SiteRole::Discarding,
                _ => return Ok(()),
            };
            let _changes = self.changes.lock().await;
            if self.site()?.as_ref() != Some(site) {
                return Ok(());
            }
            let mut next = Site { role, ..site.clone() };
            match site.role {
                SiteRole::Promoting => {
                    self.prepare_for_writes(site, true).await?;
                    (next.kept, next.has_diverged) = (Vec::new(), false);
                }
                // Only the rules of the primary's buckets were applied meanwhile.
                SiteRole::Discarding => self.applied().clear(),
                SiteRole::Rejoining => self.remove_standby_rules().await?,
                _ => {}
            }
            // Only a promotion during a rehearsal leaves a deadline for a later role.
            if role != SiteRole::TakingOver {
                next.deadline = Timestamp::default();
            }
            self.change(None, |now| Ok((now == site).then_some(next))).await.map(drop)
        })
    }

    /// Stores what `next` makes of the record. Call it under the lock of the changes.
    pub(super) async fn change(
        &self,
        allowed: Option<&Allowed>,
        next: impl FnOnce(&Site) -> Result<Option<Site>>,
    ) -> Result<Site> {
        let change = |site: &mut Site, _: &mut History| {
            if let Some(next) = next(site)? {
                *site = next;
            }
            Ok(())
        };
        self.update(allowed, Vec::new(), change).await
    }

    /// The same for the record and the history, in one command with further writes.
    pub(super) async fn update(
        &self,
        allowed: Option<&Allowed>,
        mut writes: Vec<PutDocument>,
        change: impl FnOnce(&mut Site, &mut History) -> Result<()>,
    ) -> Result<Site> {
        let stored = self.engine.document(SITE_PROGRESS, HISTORY)?;
        let (old, revision) = read_site(&self.engine)?.ok_or(SiteError::NotPaired)?;
        let earlier: History = marks::decode(stored.as_ref())?;
        let (mut new, mut history) = (old.clone(), earlier.clone());
        change(&mut new, &mut history)?;
        if new == old && history == earlier && writes.is_empty() {
            return Ok(old);
        }
        // Also if it is unchanged, so that its revision covers the record.
        let write = documents::write(SITE_PROGRESS, HISTORY, protocol::encode(&history).into());
        let expected_revision = Some(stored.map_or(0, |it| it.revision));
        writes.push(PutDocument { expected_revision, ..write });
        let is_progress_void = new.epoch != old.epoch
            || history.comparison.is_some_and(|it| Some(it) != earlier.comparison);
        if is_progress_void {
            self.observed().progress.replicated_until = None;
            writes.push(documents::remove(SITE_PROGRESS, PAIR));
        }
        if new.role != old.role {
            (new.since, new.serial) = (self.now(), old.serial + 1);
        }
        if new != old {
            writes.extend(puts(&new, revision, self.level()));
        }
        // With a condition for each write, any node can step down at its start, not only the leader.
        for put in writes.iter_mut().filter(|put| put.expected_revision.is_none()) {
            let stored = self.engine.document(put.kind, &put.name)?;
            put.expected_revision = Some(stored.map_or(0, |it| it.revision));
        }
        if new == old {
            DocumentStore::put_documents(&self.engine.urgent(), writes).await?;
            return Ok(old);
        }
        self.commit(writes, self.entry(allowed, Some(&old), Some(&new))).await?;
        if new.epoch != old.epoch {
            self.begin_term();
            if new.role.leads() {
                self.observed().activity = Activity::Chosen;
            }
        }
        if new.role != old.role {
            tracing::info!(role = ?new.role, epoch = new.epoch, "this site has a new role");
        }
        Ok(new)
    }

    /// A full drive must not keep a site from stopping its writes.
    pub(super) async fn commit(&self, puts: Vec<PutDocument>, entry: Entry) -> Result<()> {
        self.engine.urgent().commit(puts, &entry).await?;
        self.reload()
    }

    pub(super) fn entry(
        &self,
        allowed: Option<&Allowed>,
        old: Option<&Site>,
        new: Option<&Site>,
    ) -> Entry {
        let described = |site: &Site| {
            let (role, epoch) = (format!("{:?}", site.role), site.epoch.to_string());
            properties([("role", role), ("epoch", epoch), ("other site", site.peer.url.clone())])
        };
        let entry = match allowed {
            Some(allowed) => self.store.access.entry(AuditTopic::Settings, allowed),
            None => {
                Entry::new(self.root(), AuditTopic::Settings, ManageSite.name(), "server".into())
            }
        };
        let [before, after] = [old, new].map(|site| site.map(described).unwrap_or_default());
        Entry { before, after, ..entry }
    }

    pub(super) fn root(&self) -> coffer_types::AccountId {
        self.store.access.root().expect("an open store has a root account").id
    }
}

impl super::Observed {
    /// The seconds by which the standby is behind at this time. Until it has had everything once,
    /// they count from the last change of role.
    pub fn lag_seconds(&self, site: &Site, now: Timestamp) -> u64 {
        now.since(self.progress.replicated_until.unwrap_or(site.since)).as_secs()
    }
}
