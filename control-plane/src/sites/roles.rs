//! The changes of a site's role. Each is decided from its own record and the other site's report, and
//! is durable before the other site learns of it.

use std::time::Duration;

use coffer_access::action::{Action, ManageSite};
use coffer_access::model::entry::properties;
use coffer_access::record::site::{PAIR, SITE, SITE_PROGRESS, encode_site};
use coffer_access::{Authorized, DocumentStore, Entry, Server, documents};
use coffer_storage_engine::documents::PutDocument;
use coffer_storage_engine::engine::WriteFence;
use coffer_types::{AuditTopic, Timestamp};
use futures::future::BoxFuture;

use super::protocol::{Progress, Report};
use super::{Result, Site, SiteError, SiteRole, Sites, keep, read_site, snapshot};

/// The record after a report of the other site; `None` if that changes nothing.
fn after_report(own: &Site, own_store: &str, peer: &Report) -> Option<Site> {
    use SiteRole::{HandingOver, Primary, Promoting, Rejoining, Restored, Standby, TakingOver};
    let with = |role, epoch| Site { role, epoch, ..own.clone() };
    let is_news = peer.epoch == own.epoch && peer.serial > own.peer_serial;
    match (own.role, peer.role) {
        (Restored, _) => None,
        // If both were forced equally often, any rule will do that both sites share.
        (role, other) if role.leads() && other.leads() => {
            ((peer.epoch, peer.store.as_str()) > (own.epoch, own_store)).then(|| {
                let mut site = with(Rejoining, peer.epoch);
                site.kept.push(keep::bucket_name(own, peer.epoch));
                site
            })
        }
        (role, other) if other.leads() && peer.epoch > own.epoch => {
            Some(with(if role == Rejoining { Rejoining } else { Standby }, peer.epoch))
        }
        (Primary | HandingOver, TakingOver) if is_news => {
            Some(Site { peer_serial: peer.serial, ..with(HandingOver, own.epoch) })
        }
        (HandingOver, Standby) if is_news => {
            Some(Site { peer_serial: peer.serial, ..with(Primary, own.epoch) })
        }
        (TakingOver, HandingOver) if peer.drained_for == Some(own.serial) => {
            Some(with(Promoting, own.epoch + 1))
        }
        _ => None,
    }
}

/// The writes that store a record over this revision, with the fence of its role.
pub(super) fn puts(site: &Site, revision: u64) -> Vec<PutDocument> {
    let other = &site.peer.url;
    let reason = match site.role {
        SiteRole::Primary => None,
        SiteRole::HandingOver => Some(format!(
            "this site is handing over to the new primary at {other}: write there. If that one is lost, run `coffer site promote --force` here"
        )),
        SiteRole::Promoting => Some("this site is being promoted: try again".to_owned()),
        SiteRole::Rejoining | SiteRole::Standby | SiteRole::TakingOver => {
            Some(format!("this site is a read-only standby: write to the primary at {other}"))
        }
        SiteRole::Restored => Some(format!(
            "this store was restored from the backup of a paired site, and is read-only: write to \
             {other}, or run `coffer site unpair` here"
        )),
    };
    let kinds = snapshot::kinds().map(|kind| kind.name().to_owned()).collect();
    let fence = reason.map(|reason| WriteFence { reason, kinds }.encode().into());
    let record = documents::write(SITE, PAIR, encode_site(site));
    vec![
        PutDocument { expected_revision: Some(revision), ..record },
        PutDocument { bytes: fence, ..documents::remove(WriteFence::KIND, WriteFence::NAME) },
    ]
}

impl Sites {
    /// Acts on a report of the other site. Returns the record as it is afterwards.
    pub fn observe<'a>(&'a self, peer: &'a Report) -> BoxFuture<'a, Result<Site>> {
        Box::pin(async move {
            let (mut site, store) = (self.site()?.ok_or(SiteError::NotPaired)?, self.store_id());
            if peer.store != site.peer_store {
                let error = "the other store is not the one that this site was paired with";
                return Err(SiteError::Rejected(error.to_owned()));
            }
            if after_report(&site, &store, peer).is_some() {
                let _changes = self.changes.lock().await;
                let is_drained = self.observed().drained_for.is_some();
                let noted = |mut next: Site| {
                    next.has_diverged |= next.role == SiteRole::Rejoining && !is_drained;
                    next
                };
                site = self
                    .change(None, |site| Ok(after_report(site, &store, peer).map(noted)))
                    .await?;
            }
            let mut observed = self.observed();
            if site.role.receives() && peer.role.leads() && peer.epoch == site.epoch {
                let known = observed.progress.replicated_until.filter(|it| *it <= self.now());
                let replicated_until = peer.progress.replicated_until.or(known);
                observed.progress = Progress { replicated_until, ..peer.progress };
            }
            (observed.peer, observed.last_contact) = (Some(peer.clone()), Some(self.now()));
            Ok(site)
        })
    }

    /// Asks the primary to hand over within this time. Without one, takes over at once.
    pub fn promote<'a>(
        &'a self,
        allowed: &'a Authorized<ManageSite, Server>,
        timeout: Option<Duration>,
    ) -> BoxFuture<'a, Result<()>> {
        let next = move |site: &Site| {
            let reject = |text: &str| Err(SiteError::Rejected(text.to_owned()));
            match (site.role, timeout) {
                (SiteRole::Primary, _) => reject("this site is the primary already"),
                (SiteRole::Restored, _) => reject(
                    "this store was restored, and the other site has newer data: promote that one. If it is lost, run `coffer site unpair` here",
                ),
                (SiteRole::Promoting, _) | (SiteRole::TakingOver, Some(_)) => Ok(None),
                (_, None) => Ok(Some(Site {
                    role: SiteRole::Promoting,
                    // The other site may have completed the handover, and so have the next epoch.
                    epoch: site.epoch + if site.role == SiteRole::HandingOver { 2 } else { 1 },
                    ..site.clone()
                })),
                (SiteRole::Standby, Some(timeout)) => {
                    let deadline = self.now().plus(timeout);
                    Ok(Some(Site { role: SiteRole::TakingOver, deadline, ..site.clone() }))
                }
                (SiteRole::HandingOver | SiteRole::Rejoining, Some(_)) => reject(
                    "this site is still becoming the standby: see `coffer site status`, or use --force if the other site is lost",
                ),
            }
        };
        Box::pin(async move {
            let _changes = self.changes.lock().await;
            self.change(Some(allowed), next).await.map(drop)
        })
    }

    /// Does the work that a passing role stands for, and moves on to the next role.
    pub fn advance<'a>(&'a self, site: &'a Site) -> BoxFuture<'a, Result<()>> {
        Box::pin(async move {
            let mut next = match site.role {
                SiteRole::Promoting => Site { role: SiteRole::Primary, ..site.clone() },
                SiteRole::Rejoining => {
                    self.rejoin(site).await?;
                    Site { role: SiteRole::Standby, ..site.clone() }
                }
                SiteRole::TakingOver if self.now() > site.deadline => {
                    Site { role: SiteRole::Standby, ..site.clone() }
                }
                _ => return Ok(()),
            };
            let _changes = self.changes.lock().await;
            if self.site()?.as_ref() != Some(site) {
                return Ok(());
            }
            match site.role {
                SiteRole::Promoting => {
                    self.prepare_for_writes(site, true).await?;
                    (next.kept, next.has_diverged) = (Vec::new(), false);
                }
                SiteRole::Rejoining => self.remove_standby_rules().await?,
                _ => {}
            }
            self.change(None, |now| Ok((now == site).then_some(next))).await.map(drop)
        })
    }

    /// Stores what `next` makes of the record. Call it under the lock of the changes.
    pub(super) async fn change(
        &self,
        allowed: Option<&Authorized<ManageSite, Server>>,
        next: impl FnOnce(&Site) -> Result<Option<Site>>,
    ) -> Result<Site> {
        let (old, revision) = read_site(&self.engine)?.ok_or(SiteError::NotPaired)?;
        let Some(mut new) = next(&old)? else { return Ok(old) };
        if new.role != old.role {
            (new.since, new.serial) = (self.now(), old.serial + 1);
        }
        let mut puts = puts(&new, revision);
        if new.epoch != old.epoch {
            puts.push(documents::remove(SITE_PROGRESS, PAIR));
        }
        // With a condition for each write, any node can give way at its start, not only the leader.
        for put in puts.iter_mut().filter(|put| put.expected_revision.is_none()) {
            let stored = self.engine.document(put.kind, &put.name)?;
            put.expected_revision = Some(stored.map_or(0, |it| it.revision));
        }
        self.commit(puts, self.entry(allowed, Some(&old), Some(&new))).await?;
        if new.epoch != old.epoch {
            self.begin_term();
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
        allowed: Option<&Authorized<ManageSite, Server>>,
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

#[cfg(test)]
mod tests;
