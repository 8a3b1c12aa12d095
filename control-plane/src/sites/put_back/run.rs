//! One pass of the primary over all kept buckets: first their settings, then their lists in order.

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use coffer_access::action::ManageSite;
use coffer_access::directory::Directory;
use coffer_access::model::entry::properties;
use coffer_access::record::site::SITE_KEPT;
use coffer_access::{Authorized, Entry, Server, documents};
use coffer_storage_engine::documents::PutDocument;
use coffer_storage_engine::object::ObjectError;
use coffer_types::{BucketName, ObjectKey, Timestamp};
use futures::future::BoxFuture;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::holder::PIECE;
use super::packages::left_whole;
use super::{Step, ask, decode, receipts};
use crate::sites::keep::line::{Change, Line};
use crate::sites::keep::names::Names;
use crate::sites::protocol::{self, Call, Peer, from_text};
use crate::sites::{Result, Site, SiteError, SiteRole, Sites, reject};

/// Of each outcome.
const ITEMS_MAX: u64 = 200;
/// The name of the document with the time of the last pass that could change something.
const LAST_PASS: &str = "last-put-back";
/// A site that has just become the standby needs a round or two for the primary's settings.
const STANDBY_PAUSE: Duration = Duration::from_millis(250);
const STANDBY_ATTEMPTS: u32 = 40;
const REHEARSING: &str = "the standby is rehearsing: first run `coffer site rehearse --end` there";

/// What an operator asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Task {
    /// Finds out what would be put back.
    Preview,
    /// Puts it back.
    PutBack,
    /// Deletes these kept buckets.
    Discard(Vec<BucketName>),
}

/// What a pass has done so far, or would do.
#[derive(Clone, Debug, Default)]
pub struct Tally {
    /// The kept buckets.
    pub kept: Vec<BucketName>,
    /// Versions that are added.
    pub versions: u64,
    /// Their bytes.
    pub bytes: u64,
    /// Deletions and delete markers.
    pub deletions: u64,
    /// Versions whose tags, lock or ACL change.
    pub attributes: u64,
    /// Users, keys, buckets and other settings that are added.
    pub settings: u64,
    /// Changes that the primary has already, or has had.
    pub present: u64,
    /// Changes that are left out on purpose.
    pub left: u64,
    /// Changes that have failed.
    pub failed: u64,
    /// The first deletions, settings, omissions and failures.
    pub items: Vec<Item>,
}

/// One change.
#[derive(Clone, Debug)]
pub struct Item {
    /// `deletion`, `setting`, `left` or `failed`.
    pub outcome: &'static str,
    /// What it is about.
    pub subject: String,
    /// Why it was left, or has failed.
    pub reason: Option<String>,
}

/// What becomes of a change.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    /// With its size.
    Added(u64),
    Deleted,
    Changed,
    Setting,
    Present,
    Left(String),
    Failed(String),
}

/// The outcome for a change that is left out.
pub(super) fn left(reason: &str) -> Outcome {
    Outcome::Left(reason.to_owned())
}

/// One of the two sites.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Holder {
    Primary,
    Standby,
}

impl Holder {
    pub(super) fn other(self) -> Self {
        if self == Self::Primary { Self::Standby } else { Self::Primary }
    }
}

/// A kept bucket, and where it is read.
pub(super) struct Kept {
    pub(super) holder: Holder,
    pub(super) name: BucketName,
}

/// A line that is not about a version.
#[derive(Default, Deserialize)]
#[serde(default)]
struct OtherLine {
    change: String,
    kind: String,
    name: String,
    bucket: String,
    key: String,
    saved: bool,
}

pub(super) struct Run<'a> {
    pub(super) sites: &'a Sites,
    pub(super) site: Option<Site>,
    /// `None` without a pair, and if the other site cannot be reached.
    pub(super) peer: Option<&'a dyn Peer>,
    tally: &'a Mutex<Tally>,
    pub(super) is_preview: bool,
    /// The documents that a preview would have written.
    pub(super) planned: Vec<PutDocument>,
    /// The sections and names of the settings that this pass has added, or would have.
    pub(super) added: BTreeSet<(String, String)>,
    /// The [fingerprints](fingerprint) of all kept versions, and of the null versions that those replaced.
    pub(super) listed: BTreeSet<Digest>,
    /// Those of earlier passes, with the site that has kept the change.
    pub(super) receipts: BTreeSet<(Holder, Digest)>,
    /// Those that were saved with the settings, by kept bucket.
    pub(super) names: BTreeMap<String, Names>,
    /// The primary's, once the settings are put back.
    pub(super) directory: Arc<Directory>,
    /// The names of the repositories whose changes are left out.
    pub(super) left_repositories: BTreeSet<String>,
}

pub(super) type Digest = [u8; 16];

pub(super) fn digest(value: &impl Serialize) -> Digest {
    *blake3::hash(&protocol::encode(value)).as_bytes().first_chunk().expect("a digest is longer")
}

/// Stands for a version in less memory.
pub(super) fn fingerprint(line: &Line, modified: Timestamp) -> Digest {
    digest(&(&line.bucket, &line.key, modified))
}

/// The key of the numbers of a list's lines that were put back.
fn done_key(list: &ObjectKey) -> Result<ObjectKey> {
    ObjectKey::parse(format!("done/{}", list.as_str())).or(Err(SiteError::Malformed))
}

pub(super) fn lines_of(list: &[u8]) -> Vec<&[u8]> {
    list.split(|byte| *byte == b'\n').filter(|line| !line.is_empty()).collect()
}

impl Sites {
    /// Fails unless this caller can put changes back here and now. Returns the record of the pair.
    pub fn check_put_back(&self, allowed: &Authorized<ManageSite, Server>) -> Result<Option<Site>> {
        // It writes for all accounts, and its report names their objects.
        if !allowed.principal().is_account() {
            return Err(SiteError::NotRoot);
        }
        let Some(site) = self.site()? else { return Ok(None) };
        if site.role == SiteRole::Rehearsing {
            return reject(
                "kept changes are put back at the primary, after `coffer site rehearse --end` here",
            );
        }
        if site.role != SiteRole::Primary {
            return reject("kept changes are put back at the primary: run this command there");
        }
        let peer = self.observed().peer.clone();
        if peer.is_some_and(|peer| !self.shares_history(&peer)) {
            return reject("putting changes back needs this release on all nodes of both sites");
        }
        Ok(Some(site))
    }

    /// Records in the audit log who has asked for a task.
    pub fn audit_put_back<'a>(
        &'a self,
        allowed: &'a Authorized<ManageSite, Server>,
        task: &Task,
    ) -> BoxFuture<'a, Result<()>> {
        let what = match task {
            Task::Preview => return Box::pin(std::future::ready(Ok(()))),
            Task::PutBack => "put back",
            Task::Discard(_) => "discarded",
        };
        Box::pin(async move {
            let _changes = self.changes.lock().await;
            let after = properties([("kept changes", what.to_owned())]);
            let put = documents::write(SITE_KEPT, LAST_PASS, protocol::encode(&self.now()).into());
            self.commit(vec![put], Entry { after, ..self.entry(Some(allowed), None, None) }).await
        })
    }

    /// Does a task at the site that [`Self::check_put_back`] has returned. It can be repeated.
    pub fn put_back<'a>(
        &'a self,
        site: Option<Site>,
        task: Task,
        peer: Option<&'a dyn Peer>,
        tally: &'a Mutex<Tally>,
    ) -> BoxFuture<'a, Result<()>> {
        Box::pin(async move {
            let mut run = Run {
                sites: self,
                site,
                peer,
                tally,
                is_preview: task == Task::Preview,
                planned: Vec::new(),
                added: BTreeSet::new(),
                listed: BTreeSet::new(),
                receipts: BTreeSet::new(),
                names: BTreeMap::new(),
                directory: self.store.access.snapshot(),
                left_repositories: BTreeSet::new(),
            };
            let kept = run.find_kept().await?;
            if let Task::Discard(names) = task {
                return run.discard(&kept, names).await;
            }
            run.report_kept(&kept)?;
            run.read_receipts().await?;
            run.settings(&kept).await?;
            let mut lists = Vec::new();
            for kept in &kept {
                let step = Step::Lists { kept: kept.name.clone() };
                for key in run.ask::<Vec<ObjectKey>>(kept.holder, step).await? {
                    run.note_versions(kept, &key).await?;
                    lists.push((kept, key));
                }
            }
            run.check_packages(&lists).await?;
            for (kept, key) in lists {
                run.list(kept, &key).await?;
            }
            Ok(())
        })
    }
}

impl Run<'_> {
    pub(super) async fn ask<T: DeserializeOwned>(&self, holder: Holder, step: Step) -> Result<T> {
        let answer = match holder {
            Holder::Primary => self.sites.serve(self.site.as_ref(), step).await?,
            Holder::Standby => ask(self.peer.ok_or(SiteError::NotPaired)?, step).await?,
        };
        decode(&answer)
    }

    fn tally(&self) -> MutexGuard<'_, Tally> {
        self.tally.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn count(&self, subject: String, outcome: Outcome) {
        let mut guard = self.tally();
        let tally = &mut *guard;
        let (count, shown, reason) = match outcome {
            Outcome::Added(size) => {
                tally.bytes += size;
                (&mut tally.versions, None, None)
            }
            Outcome::Deleted => (&mut tally.deletions, Some("deletion"), None),
            Outcome::Changed => (&mut tally.attributes, None, None),
            Outcome::Setting => (&mut tally.settings, Some("setting"), None),
            Outcome::Present => (&mut tally.present, None, None),
            Outcome::Left(reason) => (&mut tally.left, Some("left"), Some(reason)),
            Outcome::Failed(reason) => (&mut tally.failed, Some("failed"), Some(reason)),
        };
        *count += 1;
        if let Some(outcome) = shown.filter(|_| *count <= ITEMS_MAX) {
            tally.items.push(Item { outcome, subject, reason });
        }
    }

    /// The sites that can be asked.
    pub(super) fn holders(&self) -> Vec<Holder> {
        self.peer.map(|_| Holder::Standby).into_iter().chain([Holder::Primary]).collect()
    }

    /// The standby's kept buckets. If it cannot be reached, that counts as a failure, and the pass goes on
    /// without it.
    async fn kept_at_standby(&mut self) -> Result<Vec<BucketName>> {
        let Some(peer) = self.peer else { return Ok(Vec::new()) };
        let mut attempts = 0;
        loop {
            let role = match peer.call(Call::Hello { digest: None }).await {
                Err(SiteError::Unreachable(error)) => {
                    let reason = format!("it was not asked for its kept changes: {error}");
                    self.count("the other site".to_owned(), Outcome::Failed(reason));
                    self.peer = None;
                    return Ok(Vec::new());
                }
                other => other?.from.standing.role,
            };
            if role == SiteRole::Rehearsing {
                return Err(SiteError::Rejected(REHEARSING.to_owned()));
            }
            attempts += 1;
            let may_wait = attempts < STANDBY_ATTEMPTS
                && matches!(role, SiteRole::Standby | SiteRole::Rejoining | SiteRole::Discarding);
            match self.ask::<Vec<BucketName>>(Holder::Standby, Step::Buckets).await {
                Err(_) if may_wait => {}
                other => return other,
            }
            self.sites.changes.world.runtime.sleep(STANDBY_PAUSE).await;
        }
    }

    async fn find_kept(&mut self) -> Result<Vec<Kept>> {
        let theirs = self.kept_at_standby().await?;
        let mut all: Vec<_> =
            theirs.into_iter().map(|name| Kept { holder: Holder::Standby, name }).collect();
        for name in self.sites.own_kept(self.site.as_ref())? {
            if all.iter().all(|it| it.name != name) {
                all.push(Kept { holder: Holder::Primary, name });
            }
        }
        Ok(all)
    }

    fn report_kept(&self, all: &[Kept]) -> Result<()> {
        for bucket in self.sites.kept_buckets()? {
            if all.iter().all(|it| it.name != bucket.name) {
                let reason = "it only has the name of a kept bucket: delete it like any other";
                self.count(bucket.name.to_string(), left(reason));
            }
        }
        self.tally().kept = all.iter().map(|it| it.name.clone()).collect();
        Ok(())
    }

    async fn discard(&self, all: &[Kept], names: Vec<BucketName>) -> Result<()> {
        if self.peer.is_some() && self.sites.history()?.comparison.is_some() {
            let text = "the sites are being compared, and the standby may keep more: first run \
                        `coffer site status --wait`";
            return Err(SiteError::Rejected(text.to_owned()));
        }
        for kept in names {
            if all.iter().all(|it| it.name != kept) {
                self.count(
                    kept.to_string(),
                    Outcome::Failed("no such kept bucket was found".to_owned()),
                );
                continue;
            }
            for holder in self.holders() {
                self.ask::<bool>(holder, Step::Discard { kept: kept.clone() }).await?;
            }
            self.tally().kept.push(kept);
        }
        Ok(())
    }

    /// All pages of [`Sites::documents_after`].
    pub(super) async fn documents(
        &self,
        site: Holder,
        prefix: &str,
    ) -> Result<Vec<(String, String)>> {
        let mut all = Vec::<(String, String)>::new();
        loop {
            let after = all.last().map(|(name, _)| name.clone()).unwrap_or_default();
            let step = Step::Documents { prefix: prefix.to_owned(), after };
            let page: Vec<(String, String)> = self.ask(site, step).await?;
            if page.is_empty() {
                return Ok(all);
            }
            all.extend(page);
        }
    }

    /// All bytes of a small object; none if there is no such object.
    async fn read(&self, kept: &Kept, key: &ObjectKey) -> Result<Vec<u8>> {
        let mut bytes = Vec::new();
        loop {
            let (name, offset) = (kept.name.clone(), bytes.len() as u64);
            let step =
                Step::Read { kept: name, kept_in: None, key: key.clone(), version: None, offset };
            let piece = from_text(&self.ask::<String>(kept.holder, step).await?)?;
            bytes.extend_from_slice(&piece);
            if piece.len() < PIECE {
                return Ok(bytes);
            }
        }
    }

    async fn note_versions(&mut self, kept: &Kept, key: &ObjectKey) -> Result<()> {
        let list = self.read(kept, key).await?;
        for text in lines_of(&list) {
            if let Ok(line) = serde_json::from_slice::<Line>(text)
                && matches!(line.change, Change::Version | Change::DeleteMarker)
                && let Some(modified) = line.modified
            {
                self.listed.insert(fingerprint(&line, modified));
                let replaced = line.place.as_ref().and_then(|it| it.replaces);
                self.listed.extend(replaced.map(|date| fingerprint(&line, date)));
            }
        }
        Ok(())
    }

    /// A list, and the numbers of its lines that were put back.
    pub(super) async fn read_list(
        &self,
        kept: &Kept,
        key: &ObjectKey,
    ) -> Result<(Vec<u8>, BTreeSet<usize>)> {
        let (list, done) = (self.read(kept, key).await?, self.read(kept, &done_key(key)?).await?);
        let done = match done.as_slice() {
            [] => BTreeSet::new(),
            json => serde_json::from_slice(json).or(Err(SiteError::Malformed))?,
        };
        Ok((list, done))
    }

    async fn list(&mut self, kept: &Kept, key: &ObjectKey) -> Result<()> {
        self.sites.check_role(self.site.as_ref())?;
        let (list, mut done) = self.read_list(kept, key).await?;
        let (earlier, mut versions, mut result) = (done.len(), Vec::new(), Ok(()));
        let mut new_receipts = Vec::new();
        for (number, text) in lines_of(&list).into_iter().enumerate() {
            let Ok(line) = serde_json::from_slice::<Line>(text) else {
                self.report_other(text, key);
                continue;
            };
            let repository = self.repository_of(&line);
            let (was_done, has_receipt) =
                (done.contains(&number), self.has_receipt(kept.holder, &line));
            let outcome = match (line.change, &repository) {
                (Change::Locked, _) => continue,
                _ if was_done || has_receipt => Ok(Outcome::Present),
                (_, Some(it)) if self.left_repositories.contains(it.name.as_str()) => {
                    Ok(left_whole(kept, it))
                }
                _ => self.change(kept, &line).await,
            };
            let outcome = match outcome {
                Ok(outcome) => outcome,
                // The following lines would fail as well.
                Err(
                    error @ (SiteError::Unreachable(_)
                    | SiteError::Object(ObjectError::Metadata(_))),
                ) => {
                    result = Err(error);
                    break;
                }
                Err(error) => Outcome::Failed(match error.source() {
                    Some(cause) => format!("{error}: {cause}"),
                    None => error.to_string(),
                }),
            };
            if matches!(outcome, Outcome::Left(_) | Outcome::Failed(_)) {
                self.left_repositories.extend(repository.map(|it| it.name.to_string()));
            } else {
                if !has_receipt {
                    let is_at_other_site = kept.holder == Holder::Standby && !was_done;
                    new_receipts.extend(receipts::of_line(&line, is_at_other_site));
                }
                if done.insert(number)
                    && let Some(identity) = line.identity().filter(|_| line.kept_as.is_some())
                {
                    versions.push((line.bucket.clone(), line.key.clone(), identity));
                }
            }
            let id = &line.version_id;
            self.count(format!("{}/{}, version {id}", line.bucket, line.key.as_str()), outcome);
        }
        // A failure must not keep the other site from recording its half.
        result = result.and(self.send_receipts(kept.holder, new_receipts).await);
        if !self.is_preview && done.len() > earlier {
            self.ask::<bool>(kept.holder, Step::Release { versions }).await?;
            let step = Step::Done { kept: kept.name.clone(), key: done_key(key)?, lines: done };
            self.ask::<bool>(kept.holder, step).await?;
        }
        result
    }

    fn report_other(&self, text: &[u8], list: &ObjectKey) {
        let line: OtherLine = serde_json::from_slice(text).unwrap_or_default();
        let setting = self.subject(&line.kind, &line.name, None);
        let (subject, outcome) = match line.change.as_str() {
            _ if line.saved => return,
            "undelivered" => (
                format!("an event of {}/{}", line.bucket, line.key),
                left("undelivered events are not sent again"),
            ),
            "settingReplaced" => {
                (setting, left("the sites had different values, and the primary's stays"))
            }
            "settingAdded" | "settingRemoved" => {
                (setting, left("only one site had it: repeat the change if you need it"))
            }
            _ => (list.as_str().to_owned(), Outcome::Failed("a line cannot be read".to_owned())),
        };
        self.count(subject, outcome);
    }
}
