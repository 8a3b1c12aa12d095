//! What the site that has won knows about its own changes since the histories forked.

use std::collections::BTreeSet;

use coffer_access::record::site::SITE_BUCKET;
use coffer_storage_engine::feed::{EventKind, EventSubject, VersionIdentity};
use coffer_types::{BucketName, ObjectKey, Timestamp};
use serde::{Deserialize, Serialize};

use super::{Step, ask, decode};
use crate::sites::buckets::BucketNote;
use crate::sites::keep::settings::restorable;
use crate::sites::protocol::{Call, Peer};
use crate::sites::{Result, SiteError, Sites};

const PAGE: usize = 1_000;

/// The versions of a bucket, by key and date, that the winner's backlog names. It has sent nothing
/// since the fork.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Unsent {
    pub(crate) deleted: BTreeSet<(ObjectKey, Timestamp)>,
    with_new_acl: BTreeSet<(ObjectKey, Timestamp)>,
    /// Whether the backlog has all its changes.
    is_complete: bool,
    /// The event with which the next page begins.
    next: Option<u64>,
}

impl Unsent {
    /// Whether the winner is known not to have changed the ACL of a version.
    pub(crate) fn has_same_acl(&self, key: &ObjectKey, modified: Timestamp) -> bool {
        self.is_complete && !self.with_new_acl.contains(&(key.clone(), modified))
    }
}

/// The ACL that a version has at the winner.
pub(crate) async fn acl(
    peer: &dyn Peer,
    bucket: &BucketName,
    key: &ObjectKey,
    version: &VersionIdentity,
) -> Result<Option<Vec<u8>>> {
    let step = Step::Acl { bucket: bucket.clone(), key: key.clone(), version: version.clone() };
    decode(&ask(peer, step).await?)
}

impl Sites {
    pub(in crate::sites) async fn unsent_at_winner(
        &self,
        peer: &dyn Peer,
        bucket: &BucketName,
    ) -> Result<Unsent> {
        let winner = peer.call(Call::Hello { digest: None }).await?.from;
        if !self.shares_history(&winner) {
            return Ok(Unsent::default());
        }
        let mut all = Unsent { is_complete: true, next: Some(0), ..Unsent::default() };
        while let Some(from) = all.next {
            let answer = ask(peer, Step::Backlog { bucket: bucket.clone(), from }).await?;
            let page: Unsent = decode(&answer)?;
            all.deleted.extend(page.deleted);
            all.with_new_acl.extend(page.with_new_acl);
            (all.is_complete, all.next) = (all.is_complete && page.is_complete, page.next);
        }
        Ok(all)
    }

    /// The feed of a deleted bucket stays until the standby has followed.
    pub(super) fn backlog_page(&self, bucket: &BucketName, from: u64) -> Result<Unsent> {
        let (mut page, mut feeds) = (Unsent::default(), self.engine.bucket_feeds()?);
        feeds.retain(|feed| feed.bucket().name() == bucket);
        // Of several buckets with this name, the first is the one that the other site can have had.
        let Some(feed) = feeds.iter().min_by_key(|feed| feed.bucket().id()) else {
            return Ok(page);
        };
        let Some((reader, backlog)) = feed.standby_backlog()? else { return Ok(page) };
        let events = feed.events(from.max(reader.next), PAGE)?;
        page.is_complete = feeds.len() == 1 && backlog.lost + reader.failed == 0;
        page.next = events.last().map(|last| last.number + 1);
        for event in events {
            let EventSubject::Version(change) = event.subject else { continue };
            let versions = match change.kind {
                EventKind::Removed => &mut page.deleted,
                EventKind::AccessChanged => &mut page.with_new_acl,
                _ => continue,
            };
            versions.insert((change.key, change.version.modified));
        }
        Ok(page)
    }

    /// Whether this site has had a setting, or the bucket with this token, and has deleted it.
    pub(super) fn has_deleted(&self, section: &str, name: &str, token: u64) -> Result<bool> {
        if let Some(kind) = restorable(section) {
            return self.was_removed(kind, name);
        }
        // A primary leaves the note of a bucket behind.
        let Some(note) = self.engine.document(SITE_BUCKET, name)? else { return Ok(false) };
        let note: BucketNote = serde_json::from_slice(&note.bytes).or(Err(SiteError::Malformed))?;
        Ok(note.token == token)
    }
}
