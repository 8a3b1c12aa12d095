//! Settings overtake objects. A right that took effect at once would show what the primary had deleted
//! or replaced before it granted that right.
//!
//! The primary names the sections that are *early*, and the standby replaces each with one that allows
//! nothing new. If that changes the section, its digest is not the primary's. So the standby is not
//! current, and gets the section again.
//!
//! The section of a bucket waits for that bucket, and the [`GRANTING`] kinds wait for all buckets. Those
//! may change faster than the backlog is sent, so each item is also released by its place in the ledger.

use std::collections::{BTreeMap, BTreeSet};

use coffer_access::BucketRules;
use coffer_access::record;
use coffer_storage_engine::bucket::{BucketError, BucketRef};
use coffer_storage_engine::feed::BucketFeed;
use coffer_types::BucketId;
use futures::future::BoxFuture;

use super::parse_bucket;
use crate::sites::protocol::{
    Call, Peer, Reply, Report, Section, Sections, digest, from_text, to_text,
};
use crate::sites::revocations::{GRANTING, Stamps, common_rules};
use crate::sites::snapshot::{BUCKET, BucketCopy, SETTINGS};
use crate::sites::{Result, SiteRole, Sites, Snapshot};

/// For something that waits, and a bucket: the number of the first event that it does not wait for.
/// That stays, so that a busy bucket gets there. It is unknown during a sweep, which adds events until
/// it ends.
type Goals = BTreeMap<(String, Option<BucketId>), Option<u64>>;

/// What a primary remembers between its rounds.
#[derive(Clone, Debug, Default)]
pub(in crate::sites) struct Awaited {
    /// The early sections of the last round.
    pub(in crate::sites) sections: BTreeSet<String>,
    /// Whether the standby has held back a part of them.
    pub(in crate::sites) is_held: bool,
    /// The position of the last look for changes of the ledger.
    pub(in crate::sites) stamped_at: u64,
    /// The standby knows the ledger's changes before this position.
    unsent_from: u64,
    /// The items that had changed by this position are released next.
    checkpoint: Option<u64>,
    goals: Goals,
}

/// One round's look at the backlogs.
struct Backlogs<'a> {
    sites: &'a Sites,
    feeds: Vec<BucketFeed>,
    is_compared: bool,
    earlier: Goals,
    goals: Goals,
}

impl Backlogs<'_> {
    /// Whether the standby has the changes that a bucket, or all, had when `waiter` was first named.
    fn are_sent(&mut self, waiter: &str, bucket: Option<&str>) -> Result<bool> {
        let mut are_sent = true;
        for feed in &self.feeds {
            if bucket.is_some_and(|name| name != feed.bucket().name().as_str()) {
                continue;
            }
            let is_swept = self.sites.engine.sweeps(feed.bucket()).is_ok_and(|it| it.is_empty());
            // Nothing was sent yet, and nothing will be before the bucket's section arrives.
            let Some((reader, backlog)) = feed.standby_backlog()? else { continue };
            if feed.is_orphaned()? {
                // The standby still has this deleted bucket. A later one of its name does not open it.
                are_sent &= bucket.is_some();
                continue;
            }
            let key = (waiter.to_owned(), feed.bucket().id());
            let end = is_swept.then_some(feed.numbers()?.end);
            let goal = self.earlier.get(&key).copied().flatten().or(end);
            are_sent &= goal.is_some_and(|goal| reader.next >= goal)
                && reader.scan.is_none()
                && reader.failed + backlog.lost == 0
                && self.is_compared;
            self.goals.insert(key, goal);
        }
        Ok(are_sent)
    }
}

impl Sites {
    /// Sends the `missing` sections, and the ledger's news. Returns the reply, unless there was nothing
    /// to send, and the early sections. Call it in each round, once the standby has the last mark. One
    /// that `is_blank` has applied nothing since its start, and may have been rolled back.
    pub fn send_settings<'a>(
        &'a self,
        peer: &'a dyn Peer,
        snapshot: &'a Snapshot,
        missing: Sections,
        is_blank: bool,
    ) -> BoxFuture<'a, Result<(Option<Reply>, BTreeSet<String>)>> {
        Box::pin(async move {
            let tip = self.history()?.tip().position;
            if !missing.is_empty() {
                // The objects may be in another group than the settings.
                self.engine.barrier().await?;
            }
            let (early, released) = self.early_sections(&missing, tip)?;
            let (from, stamped_at) = {
                let mut observed = self.observed();
                if is_blank {
                    observed.awaited.unsent_from = 0;
                }
                observed.awaited.is_held &= !early.is_empty();
                (observed.awaited.unsent_from, observed.awaited.stamped_at)
            };
            let has_news = from <= stamped_at.min(tip) || released.is_some();
            if missing.is_empty() && !has_news {
                return Ok((None, early));
            }
            let stamps = if has_news { self.stamps(from, released)? } else { Stamps::default() };
            let call = Call::Sync { sections: missing, early: early.clone(), stamps };
            let reply = peer.call(call).await?;
            let unapplied = reply.applied.as_ref().map(|it| snapshot.unapplied(it));
            let mut observed = self.observed();
            observed.awaited.is_held = unapplied.is_some_and(|it| !it.is_disjoint(&early));
            observed.awaited.unsent_from = tip + 1;
            Ok((Some(reply), early))
        })
    }

    /// The sections before which the standby may lack a change of objects, and the position up to which
    /// their items need not wait all the same.
    fn early_sections(
        &self,
        missing: &Sections,
        tip: u64,
    ) -> Result<(BTreeSet<String>, Option<u64>)> {
        let Awaited { stamped_at, checkpoint, goals, .. } = self.observed().awaited.clone();
        let mut backlogs = Backlogs {
            sites: self,
            feeds: if missing.is_empty() { Vec::new() } else { self.engine.bucket_feeds()? },
            is_compared: self.history()?.comparison.is_none(),
            earlier: goals,
            goals: Goals::new(),
        };
        let (mut early, mut released, mut next) = (BTreeSet::new(), None, None);
        for (name, section) in missing {
            if let Some(bucket) = name.strip_prefix(BUCKET)
                && !backlogs.are_sent(&format!("{name} {}", digest(section)), Some(bucket))?
            {
                early.insert(name.clone());
            }
        }
        if GRANTING.iter().any(|kind| missing.contains_key(kind.name())) {
            let position = checkpoint.unwrap_or(tip);
            if backlogs.are_sent(&position.to_string(), None)? {
                released = Some(position);
            } else {
                next = Some(position);
            }
            // Later changes wait for all that the backlogs have now.
            backlogs.earlier.clear();
            if released.is_some_and(|it| stamped_at <= it) || backlogs.are_sent("now", None)? {
                (released, next) = (None, None);
            } else {
                early.extend(GRANTING.map(|kind| kind.name().to_owned()));
            }
        }
        let awaited = &mut self.observed().awaited;
        (awaited.checkpoint, awaited.goals) = (next, backlogs.goals);
        awaited.sections.clone_from(&early);
        Ok((early, released))
    }

    /// Takes out of the `early` sections what would give a right. In a role that receives no objects,
    /// all are early.
    pub(super) fn hold_back(
        &self,
        role: SiteRole,
        primary: &Report,
        sections: &mut Sections,
        early: &BTreeSet<String>,
        stamps: &Stamps,
    ) -> Result<()> {
        self.store.access.refresh()?;
        let is_early = |name: &str| !role.receives() || early.contains(name);
        if GRANTING.iter().any(|kind| sections.contains_key(kind.name()) && is_early(kind.name())) {
            let none = Stamps::default();
            self.withhold_grants(primary, sections, if role.receives() { stamps } else { &none })?;
        }
        for (name, section) in sections.iter_mut().filter(|(name, _)| is_early(name)) {
            if let Some(copy) = self.narrowed_bucket(role, name, section)? {
                let json = serde_json::to_string(&copy).expect("it has no maps");
                section.insert(SETTINGS.to_owned(), json);
            }
        }
        Ok(())
    }

    /// `None` if the section opens no bucket that this site has. One that cannot be read fails later,
    /// without holding up the others.
    fn narrowed_bucket(
        &self,
        role: SiteRole,
        name: &str,
        section: &Section,
    ) -> Result<Option<BucketCopy>> {
        let decode =
            |text: &str| -> Result<BucketRules> { Ok(record::decode_rules(&from_text(text)?)?) };
        let Ok((name, copy)) = parse_bucket(name, section) else { return Ok(None) };
        let Ok(theirs) = decode(&copy.rules) else { return Ok(None) };
        let info = match self.engine.bucket(&name) {
            Err(BucketError::NotFound(_)) => return Ok(None),
            other => other?,
        };
        let note = self.note(&info)?;
        if note.token != copy.token {
            return Ok(None);
        }
        // What a rehearsal has opened does not count.
        let own = match note.rules.filter(|_| role.rehearses()) {
            Some(text) => decode(&text)?,
            None => BucketRules::clone(&self.store.access.rules_of(info.id)),
        };
        // The simple settings grant nothing.
        let own = BucketRules { simple: theirs.simple.clone(), ..own };
        let both = common_rules(own, &theirs, &BucketRef::from(&info));
        let rules = to_text(&record::encode_rules(&name, &both));
        Ok((rules != copy.rules).then_some(BucketCopy { rules, ..copy }))
    }
}
