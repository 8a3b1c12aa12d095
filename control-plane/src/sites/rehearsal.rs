//! A rehearsal lets applications write to the standby. The engine can undo all that they do to buckets
//! and objects. Users and keys stay the primary's, and the rules of buckets come back from their notes.

use std::collections::BTreeSet;

use coffer_access::action::ManageSite;
use coffer_access::internal::EngineAccess;
use coffer_access::record::{BUCKET_RULES, name_of};
use coffer_access::{Authorized, Server, documents};
pub use coffer_storage_engine::rehearsal::BucketChanges;
use coffer_types::Timestamp;
use futures::future::BoxFuture;

use super::{Result, Site, SiteError, SiteRole, Sites, reject};

type Allowed = Authorized<ManageSite, Server>;

impl Sites {
    /// Makes this standby accept writes that it will discard.
    pub fn begin_rehearsal<'a>(&'a self, allowed: &'a Allowed) -> BoxFuture<'a, Result<()>> {
        Box::pin(async move {
            let _changes = self.changes.lock().await;
            let site = self.site()?.ok_or(SiteError::NotPaired)?;
            if site.role != SiteRole::Rehearsing {
                self.check_rehearsal(&site)?;
                self.engine.begin_rehearsal().await?;
                let role = SiteRole::Rehearsing;
                self.change(Some(allowed), |site| Ok(Some(Site { role, ..site.clone() }))).await?;
            }
            for bucket in self.buckets()? {
                if let Some(waiting) = self.note(&bucket)?.waiting {
                    // As a write of the rehearsal.
                    self.own_repositories(self.store.engine(), &bucket, &waiting).await?;
                }
            }
            Ok(())
        })
    }

    fn check_rehearsal(&self, site: &Site) -> Result<()> {
        if site.role != SiteRole::Standby {
            return reject("only a standby can rehearse: see `coffer site status`");
        }
        let (peer, is_complete) = {
            let observed = self.observed();
            (observed.peer.clone(), observed.progress.replicated_until.is_some())
        };
        if peer.is_some_and(|it| !self.shares_history(&it)) || self.history()?.tip().position == 0 {
            return reject("a rehearsal needs this release on all nodes of both sites");
        }
        let mut has_rules = true;
        for bucket in self.buckets()?.iter().filter(|it| !site.kept.contains(&it.name)) {
            has_rules &= self.note(bucket)?.rules.is_some();
        }
        if site.has_diverged || !is_complete || !has_rules {
            return reject(
                "this standby has no complete copy yet: run `coffer site status --wait` at the primary",
            );
        }
        Ok(())
    }

    /// Rejects writes from now on. The next rounds discard those of the rehearsal.
    pub fn end_rehearsal<'a>(&'a self, allowed: &'a Allowed) -> BoxFuture<'a, Result<()>> {
        let next = |site: &Site| match site.role {
            SiteRole::Rehearsing | SiteRole::Discarding => Ok(Some(Site {
                role: SiteRole::Discarding,
                deadline: Timestamp::default(),
                ..site.clone()
            })),
            _ => Err(SiteError::Rejected("this site is not rehearsing".to_owned())),
        };
        Box::pin(async move {
            let _changes = self.changes.lock().await;
            self.change(Some(allowed), next).await.map(drop)
        })
    }

    /// What applications have changed in the rehearsal.
    pub fn rehearsal_changes(&self) -> Result<Vec<BucketChanges>> {
        Ok(self.engine.rehearsal_changes()?)
    }

    /// Undoes a rehearsal, if there is one. Call it once the role has an ordinary fence again.
    pub(super) async fn discard_rehearsal(&self) -> Result<()> {
        if !self.engine.is_rehearsing()? {
            return Ok(());
        }
        // Also first, because after the engine's last step nothing shows that there was a rehearsal.
        self.restore_rules().await?;
        self.engine.discard_rehearsal().await?;
        self.restore_rules().await
    }

    /// Gives each bucket the primary's rules again, closes the kept ones, and removes the rules of
    /// buckets that are gone.
    async fn restore_rules(&self) -> Result<()> {
        let _changes = self.changes.lock().await;
        let (site, buckets) = (self.site()?.ok_or(SiteError::NotPaired)?, self.buckets()?);
        for bucket in &buckets {
            if let Some(rules) = self.note(bucket)?.rules {
                self.apply_rules(bucket, &rules).await?;
            } else if site.kept.contains(&bucket.name) {
                self.close_bucket(bucket).await?;
            }
        }
        let existing: BTreeSet<_> = buckets.iter().map(|bucket| name_of(bucket.id)).collect();
        let stored = self.engine.documents(BUCKET_RULES)?.into_iter();
        let orphans = stored.filter(|it| !existing.contains(&it.name));
        self.put_in_batches(orphans.map(|it| documents::remove(BUCKET_RULES, it.name)).collect())
            .await?;
        self.reload()
    }
}
