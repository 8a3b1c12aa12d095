//! When the histories of two sites differ, a revocation from either side wins.
//!
//! ```text
//! directory, buckets, keys ─► items ─► ledger ─► offer ─┐ the other site
//! documents ◄─ merge, narrow ◄─ the news among them ◄───┘ this site
//! ```
//!
//! Invariant: a merge only takes rights away. The exception is a revoked root key, whose place the other
//! site's root key takes.

mod acls;
mod items;
mod ledger;
mod merge;
mod narrow;
mod withhold;

use std::collections::BTreeMap;
use std::sync::Arc;

use coffer_access::directory::Directory;
use coffer_access::model::entry::properties;
use coffer_access::model::identity::Who;
use coffer_access::record::share::{self, SHARE};
use coffer_access::record::site::SITE_LEDGER;
use coffer_access::record::{self, ACCESS_KEY, BUCKET_RULES};
use coffer_access::{
    AccessKey, BucketRules, Credentials, DocumentStore, Entry, KeyOrigin, documents,
};
use coffer_storage_engine::bucket::{BucketInfo, BucketRef};
use coffer_storage_engine::documents::DocumentKind;
use coffer_storage_engine::keys::{KEY_DOCUMENTS, KeyChange, KeyName, KeyRef, KeyState};
use coffer_types::AuditTopic;
use futures::future::BoxFuture;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

pub use self::acls::Acls;
pub(super) use self::acls::VersionAcl;
use self::items::{Item, Setting, State, States};
pub use self::ledger::Stamps;
use self::ledger::{Ledger, Remote};
use self::merge::{Merge, Successor};
pub(super) use self::withhold::GRANTING;
use super::buckets::BucketNote;
use super::protocol::{self, Call, Peer, Report, from_text, to_text};
use super::snapshot::{BUCKETS, copied};
use super::{Result, SiteError, Sites};
use crate::iam::retired_keys;

/// An answer ends once it has so many bytes, which is well below what a client reads.
const ANSWER_BYTES: usize = 8 << 20;
/// The revocations that one audit entry names.
const NAMES_PER_ENTRY: usize = 50;

/// Asks a site for the items that it may have revoked.
#[derive(Serialize, Deserialize)]
pub struct Request {
    /// The [parts](Ledger::parts) of the caller's items. Positions would not do: a standby stores marks
    /// whose settings it may never get.
    parts: Vec<u64>,
    /// The last item of the previous answer.
    after: Option<Item>,
}

#[derive(Default, Serialize, Deserialize)]
struct Answer {
    fork: u64,
    items: Vec<Remote>,
    has_more: bool,
    /// The record of its root key in base64, if it has revoked the caller's.
    root_key: Option<String>,
}

/// This site at one moment. Its ledger is stored, and up to date.
struct Stamped {
    directory: Directory,
    states: States,
    ledger: Ledger,
    position: u64,
}

/// The item that exists as long as a document does. Keys are too many to have two.
fn item_of(kind: DocumentKind, name: String) -> Item {
    if kind == ACCESS_KEY { Item::Key(name) } else { Item::Document(kind.name().to_owned(), name) }
}

/// What is left of the rules `own` if they may allow nothing that `theirs` do not.
pub(super) fn common_rules(own: BucketRules, theirs: &BucketRules, of: &BucketRef) -> BucketRules {
    Setting::ALL.iter().fold(own, |own, it| narrow::rules(own, &it.state(theirs), of))
}

impl Sites {
    /// Whether this site has had a document that it now lacks.
    pub(super) fn was_removed(&self, kind: DocumentKind, name: &str) -> Result<bool> {
        let item = item_of(kind, name.to_owned());
        let record = self.engine.document(SITE_LEDGER, &ledger::name_of(&item))?;
        Ok(Ledger::read(record.as_slice()).has_had(&item))
    }

    /// The sections and names of the documents and buckets that this site had by this position.
    pub(super) fn settings_at(&self, position: u64) -> Result<Vec<(String, String)>> {
        let ledger = Ledger::read(&self.engine.documents(SITE_LEDGER)?);
        let settings = ledger.had_by(position).filter_map(|item| match item {
            Item::Document(kind, name) => Some((kind.clone(), name.clone())),
            Item::Key(id) => Some((ACCESS_KEY.name().to_owned(), id.clone())),
            Item::Bucket(name, ..) => Some((BUCKETS.to_owned(), name.to_string())),
            _ => None,
        });
        Ok(settings.collect())
    }

    /// Records that the items which differ from the ledger have changed at this position. Call it under
    /// the lock of the changes.
    pub(super) async fn stamp_changes(&self, position: u64) -> Result<()> {
        self.stamp(position).await.map(drop)
    }

    /// The same at a standby, which also learns of the primary's changes.
    pub(super) async fn stamp_received(&self, position: u64, stamps: &Stamps) -> Result<()> {
        let mut ledger = self.stamp(position).await?.ledger;
        // Before its promotion, the primary has also recorded what it lost by following this site.
        ledger.learn(stamps, self.history()?.epoch_start()..=position, self.token());
        self.put_in_batches(ledger.save()).await
    }

    /// See [`Ledger::stamps`].
    pub(super) fn stamps(&self, from: u64, released: Option<u64>) -> Result<Stamps> {
        Ok(Ledger::read(&self.engine.documents(SITE_LEDGER)?).stamps(from, released))
    }

    async fn stamp(&self, position: u64) -> Result<Stamped> {
        let (directory, states) = self.read_items()?;
        let mut ledger = Ledger::read(&self.engine.documents(SITE_LEDGER)?);
        ledger.stamp(&states, position, self.token());
        self.put_in_batches(ledger.save()).await?;
        self.observed().awaited.stamped_at = position;
        Ok(Stamped { directory, states, ledger, position })
    }

    /// The same for changes that no mark covers yet.
    async fn stamp_unmarked(&self) -> Result<Stamped> {
        self.stamp(self.history()?.tip().position + 1).await
    }

    /// All items, and a directory that also has the keys of closed accounts, which may be opened again.
    fn read_items(&self) -> Result<(Directory, States)> {
        self.store.access.refresh()?;
        let mut directory = Directory::clone(&self.store.access.snapshot());
        for document in self.engine.documents(ACCESS_KEY)? {
            if !directory.keys.contains_key(document.name.as_str()) {
                let key = record::decode_access_key(&document.bytes)?;
                let Some(account) = directory.accounts.get(&key.account()) else { continue };
                let key = Arc::new(key.of(Arc::clone(account))?);
                Arc::make_mut(&mut directory.keys).insert(document.name.into(), key);
            }
        }
        let mut states = items::of_directory(&directory);
        for kind in copied().chain([KEY_DOCUMENTS]).filter(|kind| *kind != ACCESS_KEY) {
            let names = self.engine.documents(kind)?.into_iter().map(|it| it.name);
            states.extend(names.map(|name| (item_of(kind, name), State::Enabled(true))));
        }
        for document in self.engine.documents(SHARE)? {
            let Ok(link) = share::decode(&document.bytes) else { continue };
            // A link without its key's fingerprint is revoked.
            if matches!(link.creator.who, Who::User(_)) || link.creator.key_fingerprint.is_some() {
                states.insert(Item::Share(document.name), State::Enabled(true));
            }
        }
        for owner in directory.accounts.keys() {
            // A managed key cannot be disabled.
            for key in
                self.engine.encryption_keys(*owner)?.iter().filter(|it| !it.name.is_managed())
            {
                let item = Item::EncryptionKey(*owner, key.name.to_string(), key.created);
                states.insert(item, State::Enabled(key.state == KeyState::Enabled));
            }
        }
        let is_rehearsing = self.site()?.is_some_and(|site| site.role.rehearses());
        for bucket in self.buckets()? {
            let note = self.note(&bucket)?;
            // What a rehearsal changes is no revocation.
            let rules = match note.rules.filter(|_| is_rehearsing) {
                Some(text) => Arc::new(record::decode_rules(&from_text(&text)?)?),
                None => self.store.access.rules_of(bucket.id),
            };
            let item = |setting| Item::Bucket(bucket.name.clone(), note.token, setting);
            states.extend(Setting::ALL.map(|setting| (item(setting), setting.state(&rules))));
        }
        Ok((directory, states))
    }

    /// The answer to [`Call::Revocations`].
    pub(super) async fn revocations(
        &self,
        from: &Report,
        request: &Request,
    ) -> Result<Box<RawValue>> {
        let Stamped { states, ledger, .. } = {
            let _changes = self.changes.lock().await;
            self.stamp_unmarked().await?
        };
        let fork = self.history()?.fork(&from.standing.history);
        let (mut answer, mut bytes) = (Answer { fork, ..Answer::default() }, 0);
        let offered = ledger.offer(&states, &request.parts, fork);
        for remote in offered.filter(|it| Some(&it.item) > request.after.as_ref()) {
            if bytes > ANSWER_BYTES {
                answer.has_more = true;
                break;
            }
            bytes += protocol::encode(&remote).len();
            answer.items.push(remote);
        }
        if let Some(theirs) = &from.root_key {
            let (item, state) =
                (Item::Key(theirs.id.to_string()), State::of_root_key(theirs.secret.clone()));
            if ledger.has_had(&item) && states.get(&item) != Some(&state) {
                let own = self.store.access.keys_of(self.root(), KeyOrigin::Root).pop();
                answer.root_key = own.map(|key| to_text(&record::encode_access_key(&key)));
            }
        }
        Ok(protocol::answer(&answer))
    }

    /// Takes away, durably and in any role, the rights that the other site has revoked. Each of its
    /// changes is merged once, so what is granted here afterwards stays.
    pub fn merge_revocations<'a>(&'a self, peer: &'a dyn Peer) -> BoxFuture<'a, Result<()>> {
        Box::pin(async move {
            let report = self.observed().peer.clone();
            if report.is_none_or(|it| !self.shares_history(&it)) {
                return Ok(());
            }
            // The lock is not held during a call, because the other site may be calling too.
            let ledger = {
                let _changes = self.changes.lock().await;
                self.stamp_unmarked().await?.ledger
            };
            let (parts, mut after, mut news) = (ledger.parts(), None, Vec::new());
            let last = loop {
                let call = Call::Revocations(Request { parts: parts.clone(), after });
                let mut answer: Answer = protocol::ask(peer, call).await?;
                after = answer.items.last().map(|it| it.item.clone());
                ledger.keep_news(&mut answer.items, answer.fork);
                news.append(&mut answer.items);
                if !answer.has_more {
                    break answer;
                }
            };
            if news.is_empty() {
                return Ok(());
            }
            let _changes = self.changes.lock().await;
            let own = self.stamp_unmarked().await?;
            own.ledger.keep_news(&mut news, last.fork);
            self.merge_news(own, &news, last.root_key.as_deref()).await
        })
    }

    /// The ledger is written last, so that an interrupted merge is repeated.
    async fn merge_news(
        &self,
        own: Stamped,
        news: &[Remote],
        root_key: Option<&str>,
    ) -> Result<()> {
        let successor = root_key.map(|text| self.successor(&own, text)).transpose()?.flatten();
        let Stamped { directory, states, mut ledger, position } = own;
        let differing: BTreeMap<_, _> = (news.iter())
            .map(|it| (&it.item, it.state.as_ref()))
            .filter(|(item, theirs)| states.get(*item) != *theirs)
            .collect();
        let mut merge = Merge::new(directory.clone(), successor, self.now());
        for (item, theirs) in &differing {
            merge.apply(item, *theirs);
        }
        // A standby that follows again has to get the primary's settings anew.
        self.applied().clear();
        let stored = self.store_merge(merge, &states, &differing).await;
        self.reload()?;
        stored?;
        let mut changed = ledger.stamp_merge(news, &self.read_items()?.1, position);
        changed.retain(|item| !matches!(item, Item::Document(..) | Item::Labels(_)));
        let mut puts = ledger.save();
        for items in changed.chunks(NAMES_PER_ENTRY) {
            let names: Vec<_> = items.iter().map(|item| item.describe(&directory)).collect();
            let (action, revoked) = ("coffer:MergeRevocations", names.join(", "));
            let mut entry = Entry::new(self.root(), AuditTopic::Identity, action, "server".into());
            entry.after = properties([("revoked or restricted", revoked.clone())]);
            // Each changed item has a write.
            self.engine.urgent().commit(puts.pop().into_iter().collect(), &entry).await?;
            tracing::info!(revoked, "the other site's revocations were merged");
        }
        self.put_in_batches(puts).await
    }

    async fn store_merge(
        &self,
        merge: Merge,
        own: &States,
        theirs: &BTreeMap<&Item, Option<&State>>,
    ) -> Result<()> {
        self.put_identity(merge.draft.into_puts()).await?;
        for bucket in self.buckets()? {
            let token = self.note(&bucket)?.token;
            let changed = Setting::ALL.into_iter().filter_map(|it| {
                let state = *theirs.get(&Item::Bucket(bucket.name.clone(), token, it))?;
                Some(state.cloned().unwrap_or_else(|| it.state_when_deleted()))
            });
            let changed: Vec<State> = changed.collect();
            self.narrow_bucket(&bucket, &changed).await?;
        }
        let enabled = Some(&State::Enabled(true));
        for item in theirs.keys().copied() {
            // It is never deleted, because objects need it.
            if let Item::EncryptionKey(owner, name, _) = item
                && own.get(item) == enabled
            {
                let name = KeyName::parse(name.as_str()).or(Err(SiteError::Malformed))?;
                let key = KeyRef { owner: *owner, name };
                self.engine.change_encryption_key(&key, KeyChange::Disable).await?;
            }
        }
        Ok(())
    }

    /// Takes away all that the rules of a bucket allow. Its data and its denials stay.
    pub(super) async fn revoke_bucket(&self, info: &BucketInfo) -> Result<()> {
        self.narrow_bucket(info, &Setting::ALL.map(Setting::state_when_deleted)).await
    }

    async fn narrow_bucket(&self, info: &BucketInfo, settings: &[State]) -> Result<()> {
        let (bucket, note) = (BucketRef::from(info), self.note(info)?);
        if settings.is_empty() {
            return Ok(());
        }
        let narrowed = |own: BucketRules| {
            let rules = settings.iter().fold(own, |own, it| narrow::rules(own, it, &bucket));
            record::encode_rules(&info.name, &rules)
        };
        let bytes = narrowed(BucketRules::clone(&self.store.access.rules_of(info.id)));
        self.put_in_batches(vec![documents::write(BUCKET_RULES, record::name_of(info.id), bytes)])
            .await?;
        // Otherwise a promotion, or the end of a rehearsal, would bring the old rules back.
        let Some(text) = &note.rules else { return Ok(()) };
        let rules = Some(to_text(&narrowed(record::decode_rules(&from_text(text)?)?)));
        self.set_note(info, &BucketNote { rules, ..note }).await
    }

    /// The other site's root key as this site's, unless it was revoked here.
    fn successor(&self, own: &Stamped, text: &str) -> Result<Option<Successor>> {
        let access = &self.store.access;
        let (account, old) = access.root().zip(access.root_key()).ok_or(SiteError::Changed)?;
        let theirs = record::decode_access_key(&from_text(text)?)?.of(Arc::clone(&account))?;
        let key = AccessKey::new(theirs.id, theirs.secret, account, KeyOrigin::Root);
        let (id, secret) = (key.id.to_string(), key.secret.clone());
        let item = Item::Key(id.clone());
        let is_valid = id == old.access_key
            || !own.ledger.has_had(&item)
            || own.states.get(&item) == Some(&State::of_key(&key));
        let credentials = Credentials { access_key: id, secret };
        if !is_valid || retired_keys::is_retired_root_key(&self.engine, &credentials)? {
            return Ok(None);
        }
        Ok(Some(Successor { key, retirement: retired_keys::retire(&self.engine, &old)? }))
    }
}

#[cfg(test)]
mod tests;
