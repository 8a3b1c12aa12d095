//! Runs `coffer site put-back` in a task of the leader. Only that node's memory has the progress: a pass
//! that is interrupted is run again.

use std::sync::{Arc, Mutex};

use coffer_control_plane::sites::SiteError;
use coffer_control_plane::sites::protocol::Peer;
use coffer_control_plane::sites::put_back::{Item, Tally, Task};
use coffer_mgmt_api::{PutBack, PutBackItem, PutBackKept};
use coffer_storage_engine::replica::LeaderTerm;
use futures::future::BoxFuture;

use super::{Allowed, SiteService};
use crate::sync::lock;

const INTERRUPTED: &str = "it was interrupted: run the command again";

/// The last pass of this node.
#[derive(Default)]
pub(super) struct PutBacks(Mutex<Option<Arc<Pass>>>);

/// Its task has the only other reference to it.
struct Pass {
    id: u64,
    is_preview: bool,
    tally: Mutex<Tally>,
    /// Why it has not succeeded. That is set in advance, for a task that never ends by itself.
    error: Mutex<Option<String>>,
}

fn is_running(pass: &Arc<Pass>) -> bool {
    Arc::strong_count(pass) > 1
}

fn describe(pass: &Arc<Pass>) -> PutBack {
    // First, so that the numbers of a pass that has ended are final.
    let running = is_running(pass);
    let tally = lock(&pass.tally).clone();
    let item = |Item { outcome, subject, reason }| PutBackItem {
        outcome: outcome.to_owned(),
        subject,
        reason,
    };
    PutBack {
        id: format!("{:016x}", pass.id),
        dry_run: pass.is_preview,
        running,
        error: lock(&pass.error).clone().filter(|_| !running),
        kept: tally.kept,
        versions: tally.versions,
        bytes: tally.bytes,
        deletions: tally.deletions,
        attributes: tally.attributes,
        settings: tally.settings,
        present: tally.present,
        left: tally.left,
        failed: tally.failed,
        items: tally.items.into_iter().map(item).collect(),
    }
}

impl PutBacks {
    fn begin(&self, id: u64, is_preview: bool) -> Result<Arc<Pass>, SiteError> {
        let mut last = lock(&self.0);
        if last.as_ref().is_some_and(is_running) {
            let text = "an earlier `coffer site put-back` is still running: try again later";
            return Err(SiteError::Rejected(text.to_owned()));
        }
        let (tally, error) = (Mutex::default(), Mutex::new(Some(INTERRUPTED.to_owned())));
        Ok(Arc::clone(last.insert(Arc::new(Pass { id, is_preview, tally, error }))))
    }
}

impl SiteService {
    /// Begins to put kept changes back, to preview that, or to discard them.
    pub fn put_back<'a>(
        &'a self,
        allowed: &'a Allowed,
        request: &'a PutBackKept,
    ) -> BoxFuture<'a, Result<PutBack, SiteError>> {
        Box::pin(async move {
            let site = self.sites.check_put_back(allowed)?;
            let task = match (request.dry_run, request.discard.is_empty()) {
                (true, _) => Task::Preview,
                (false, true) => Task::PutBack,
                (false, false) => Task::Discard(request.discard.clone()),
            };
            let contact = site.as_ref().map(|it| self.contact(it)).transpose()?;
            let sites = self.sites.clone();
            let pass = self.put_backs.begin(self.world.rand.next_u64(), request.dry_run)?;
            sites.audit_put_back(allowed, &task).await?;
            let begun = describe(&pass);
            let work = async move {
                let peer = contact.as_ref().map(|it| it as &dyn Peer);
                let result = sites.put_back(site, task, peer, &pass.tally).await;
                *lock(&pass.error) = result.err().map(|error| error.to_string());
            };
            self.world.runtime.spawn("put-back", Box::pin(LeaderTerm::inherit(work)));
            Ok(begun)
        })
    }

    /// How far the last pass is.
    pub fn last_put_back(&self, allowed: &Allowed) -> Result<PutBack, SiteError> {
        self.sites.check_put_back(allowed)?;
        lock(&self.put_backs.0).as_ref().map(describe).ok_or_else(|| {
            let text = "this node has put nothing back since its start: run `coffer site put-back`";
            SiteError::Rejected(text.to_owned())
        })
    }
}
