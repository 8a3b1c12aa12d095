//! Reading the audit, and keeping it within its bounds.
//!
//! Changes do not pass through here: each carries its [`Entry`] in its own command.

use std::sync::Arc;
use std::time::Duration;

use coffer_access::model::entry::REPLACES;
use coffer_access::record::{self, SETTINGS};
use coffer_access::{
    Access, Actor, Authorized, DocumentStore, Entry, IamOf, Properties, action, documents, give_way,
};
use coffer_http_common::folded;
use coffer_storage_engine::Engine;
use coffer_storage_engine::audit::{AuditCursor, Retention};
use coffer_storage_engine::documents::DocumentError;
use coffer_storage_engine::metadata::MetadataError;
use coffer_types::{AccountId, AuditTopic, Timestamp};
use futures::future::BoxFuture;

/// Entries that are read before other tasks get a turn.
const STEP: usize = 250;
/// A page ends when its entries have so many bytes.
const PAGE_BYTES: usize = 1 << 20;
/// It also ends when so many bytes were searched, about 100,000 usual entries.
const SEARCHED_BYTES: usize = 16 << 20;
/// The name of the document that has the settings of the last start.
const LAST_START: &str = "last-start";

/// Which entries to list. Texts match any part of their field, ignoring case and Unicode composition.
#[derive(Clone, Debug, Default)]
pub struct AuditFilter {
    /// Only this topic.
    pub topic: Option<AuditTopic>,
    /// A user, an access key or a session.
    pub who: String,
    /// The action, or what it did to a package, as in `yanked 1.2.0`.
    pub action: String,
    /// The target.
    pub target: String,
    /// The address of the client.
    pub address: String,
    /// Not before this time.
    pub since: Option<Timestamp>,
    /// Before this time.
    pub until: Option<Timestamp>,
}

/// An entry in a list.
#[derive(Clone, Debug)]
pub struct ListedEntry {
    /// Its place; `None` while it is still being counted.
    pub cursor: Option<AuditCursor>,
    /// When it was committed, or last counted.
    pub time: Timestamp,
    /// The entry.
    pub entry: Entry,
}

/// Entries, and where the next page begins.
type Page = (Vec<ListedEntry>, Option<AuditCursor>);

/// The audit of all accounts.
pub struct Audit {
    pub(crate) engine: Engine,
    access: Arc<Access>,
    keep: Retention,
    /// Younger entries are never trimmed.
    grace: Duration,
    /// Held during upkeep, so that nothing is written twice.
    writing: tokio::sync::Mutex<()>,
}

impl Audit {
    /// For an open store.
    pub fn new(engine: Engine, access: Arc<Access>, keep: Retention) -> Self {
        Self { engine, access, keep, grace: Duration::ZERO, writing: tokio::sync::Mutex::default() }
    }

    /// With an audit file, a burst of entries must not be trimmed before it is written there.
    #[must_use]
    pub fn with_file(self, has_file: bool) -> Self {
        Self { grace: if has_file { Duration::from_mins(1) } else { Duration::ZERO }, ..self }
    }

    /// A page of an account's entries, the newest first, and where the next one begins. A page may
    /// be short, or empty, and still have a next one.
    pub fn list<'a>(
        &'a self,
        list: &'a Authorized<action::ListAuditEntries, IamOf>,
        filter: &'a AuditFilter,
        mut after: Option<AuditCursor>,
        limit: usize,
    ) -> BoxFuture<'a, Result<Page, MetadataError>> {
        Box::pin(async move {
            let account = list.input().0;
            let topics = AuditTopic::ALL.into_iter().filter(|topic| filter.has(*topic));
            let trails: Vec<_> = topics.map(|topic| record::trail(account, topic)).collect();
            let mut page = if after.is_none() { self.pending(account, filter) } else { Vec::new() };
            let (mut taken, mut searched) = (0, 0);
            loop {
                let step = self.engine.audit(&trails, after, STEP)?;
                let is_last = step.len() < STEP;
                for stored in step {
                    let is_full = page.len() >= limit || taken >= PAGE_BYTES;
                    if after.is_some() && (is_full || searched >= SEARCHED_BYTES) {
                        return Ok((page, after));
                    }
                    after = Some(stored.cursor);
                    searched += stored.bytes.len();
                    let entry = record::decode_entry(&stored.bytes);
                    let entry = entry.map_err(|_| MetadataError::Row { table: "audit" })?;
                    if filter.matches(stored.time, &entry) {
                        taken += stored.bytes.len();
                        page.push(ListedEntry { cursor: after, time: stored.time, entry });
                    }
                }
                if is_last {
                    return Ok((page, None));
                }
                give_way().await;
            }
        })
    }

    fn pending(&self, account: AccountId, filter: &AuditFilter) -> Vec<ListedEntry> {
        let all = self.access.tally.pending().into_iter().rev();
        all.filter(|(time, entry)| entry.owner == account && filter.matches(*time, entry))
            .map(|(time, entry)| ListedEntry { cursor: None, time, entry })
            .collect()
    }

    /// Removes what is too old or too much, and writes what was counted. Call it once a minute, and
    /// before the store closes. What cannot be written stays counted. In a cluster, the leader
    /// removes, and each node writes its own counts.
    pub fn upkeep(&self) -> BoxFuture<'_, Result<(), DocumentError>> {
        Box::pin(async move {
            let _alone = self.writing.lock().await;
            let trim = self.engine.trim_audit_with_grace(self.keep, self.grace);
            self.access.if_leader(trim).await.transpose()?;
            for (_, entry) in self.access.tally.pending() {
                self.engine.commit(Vec::new(), &entry).await?;
                self.access.tally.written(&entry);
            }
            Ok(())
        })
    }

    /// Records how the settings of this start differ from those of the last one, if they do. No
    /// value may be a secret.
    pub fn note_settings(
        &self,
        root: AccountId,
        now: Properties,
    ) -> BoxFuture<'_, Result<(), DocumentError>> {
        Box::pin(async move {
            let last = self.engine.document(SETTINGS, LAST_START)?;
            let last = last.and_then(|last| record::decode_settings(&last.bytes).ok());
            let last = last.unwrap_or_default();
            if last == now {
                return Ok(());
            }
            let only_in = |these: &Properties, others: &Properties| {
                these.iter().filter(|one| !others.contains(one)).cloned().collect()
            };
            let entry = Entry {
                before: only_in(&last, &now),
                after: only_in(&now, &last),
                ..Entry::new(
                    root,
                    AuditTopic::Settings,
                    "coffer:ChangeSettings",
                    "server".to_owned(),
                )
            };
            let put = documents::write(SETTINGS, LAST_START, record::encode_settings(&now));
            self.engine.commit(vec![put], &entry).await
        })
    }
}

impl AuditFilter {
    fn has(&self, topic: AuditTopic) -> bool {
        self.topic.is_none_or(|wanted| wanted == topic)
    }

    fn matches(&self, time: Timestamp, entry: &Entry) -> bool {
        let Actor { user, key, session, address, .. } = &entry.actor;
        let who = &self.who;
        let replaced = entry.after.iter().find(|(name, _)| name == REPLACES).map(|(_, keys)| keys);
        self.has(entry.topic)
            && self.since.is_none_or(|since| since <= time)
            && self.until.is_none_or(|until| time < until)
            && (is_in(&self.action, Some(&entry.action))
                || is_in(&self.action, package_change(entry).as_ref()))
            && (is_in(&self.target, Some(&entry.target)) || is_in(&self.target, replaced))
            && is_in(&self.address, address.as_ref())
            && (is_in(who, user.as_ref())
                || is_in(who, key.as_ref())
                || is_in(who, session.as_ref()))
    }
}

/// One action covers several operations on a package. The first property names the operation.
fn package_change(entry: &Entry) -> Option<String> {
    let first = entry.after.iter().find(|(name, _)| name != "package");
    let (operation, version) = first.filter(|_| entry.topic == AuditTopic::Packages)?;
    Some(format!("{operation} {version}"))
}

fn is_in(part: &str, field: Option<&impl ToString>) -> bool {
    let part = part.trim();
    let has_it = |field: String| {
        // A page can search 100,000 entries, and nearly all are ASCII.
        if !(part.is_ascii() && field.is_ascii()) {
            return folded(&field).contains(&folded(part));
        }
        let mut pieces = field.as_bytes().windows(part.len());
        pieces.any(|piece| piece.eq_ignore_ascii_case(part.as_bytes()))
    };
    part.is_empty() || field.map(ToString::to_string).is_some_and(has_it)
}
