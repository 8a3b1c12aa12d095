//! Settings overtake objects. A bucket or a repository that became more open at once would show what
//! the primary has deleted or replaced before it opened them.
//!
//! The primary names the sections that are *early*, and the standby replaces each with one that allows
//! nothing new. If that changes the section, its digest is not the primary's. So the standby is not
//! current, and gets the section again.

use std::collections::{BTreeMap, BTreeSet};

use coffer_access::BucketRules;
use coffer_access::record::{self, REPOSITORY};
use coffer_storage_engine::bucket::{BucketError, BucketInfo, BucketRef};
use coffer_types::BucketId;
use futures::future::BoxFuture;

use super::parse_bucket;
use crate::sites::protocol::{Section, Sections, digest, from_text, to_text};
use crate::sites::revocations::common_rules;
use crate::sites::snapshot::{BUCKET, BucketCopy, SETTINGS};
use crate::sites::{Result, SiteRole, Sites, Snapshot};

/// For the name and the digest of a section that the standby lacks, and a bucket that it may open: the
/// number of the first event that the section does not wait for. It stays, so that a busy bucket gets
/// there. It is unknown during a sweep, which adds events until it ends.
pub(in crate::sites) type Awaited = BTreeMap<(String, String, BucketId), Option<u64>>;

/// The buckets whose objects a section may open.
fn opened_by<'a>(
    snapshot: &'a Snapshot,
    name: &str,
    section: &Section,
) -> Result<Vec<&'a BucketInfo>> {
    let mut names: BTreeSet<String> =
        name.strip_prefix(BUCKET).map(str::to_owned).into_iter().collect();
    if name == REPOSITORY.name() {
        for text in section.values() {
            let repository = record::decode_repository(&from_text(text)?)?;
            if repository.terms.is_public {
                names.insert(repository.bucket.to_string());
            }
        }
    }
    Ok(snapshot.buckets.iter().filter(|it| names.contains(it.name.as_str())).collect())
}

impl Sites {
    /// Those of the `missing` sections before which the standby may lack a change of objects. Call it in
    /// each round, after the standby's greeting.
    pub fn early_sections<'a>(
        &'a self,
        snapshot: &'a Snapshot,
        missing: &'a Sections,
    ) -> BoxFuture<'a, Result<BTreeSet<String>>> {
        Box::pin(async move {
            if !missing.is_empty() {
                // The objects may be in another group than the settings.
                self.engine.barrier().await?;
            }
            let earlier = self.observed().awaited.clone();
            let is_compared = self.history()?.comparison.is_none();
            let (mut awaited, mut early) = (Awaited::new(), BTreeSet::new());
            for (name, section) in missing {
                for info in opened_by(snapshot, name, section)? {
                    let bucket = BucketRef::from(info);
                    let is_swept = self.engine.sweeps(&bucket).is_ok_and(|it| it.is_empty());
                    let feed = self.engine.bucket_feed(&bucket)?;
                    // Nothing was sent yet, and nothing will be before the bucket's section arrives.
                    let Some((reader, backlog)) = feed.standby_backlog()? else { continue };
                    let key = (name.clone(), digest(section), info.id);
                    let end = is_swept.then_some(feed.numbers()?.end);
                    let goal = earlier.get(&key).copied().flatten().or(end);
                    let is_sent = goal.is_some_and(|goal| reader.next >= goal)
                        && reader.scan.is_none()
                        && reader.failed + backlog.lost == 0;
                    if !(is_sent && is_compared) {
                        early.insert(name.clone());
                    }
                    awaited.insert(key, goal);
                }
            }
            self.observed().awaited = awaited;
            Ok(early)
        })
    }

    /// Takes out of the `early` sections what would open something. In a role that receives no objects,
    /// all are early.
    pub(super) fn hold_back(
        &self,
        role: SiteRole,
        sections: &mut Sections,
        early: &BTreeSet<String>,
    ) -> Result<()> {
        self.store.access.refresh()?;
        for (name, section) in sections {
            if role.receives() && !early.contains(name) {
                continue;
            }
            if name.as_str() == REPOSITORY.name() {
                self.keep_private(section)?;
            } else if let Some(copy) = self.narrowed_bucket(role, name, section)? {
                let json = serde_json::to_string(&copy).expect("it has no maps");
                section.insert(SETTINGS.to_owned(), json);
            }
        }
        Ok(())
    }

    /// Also a new repository, since its objects may be older.
    fn keep_private(&self, repositories: &mut Section) -> Result<()> {
        let directory = self.store.access.snapshot();
        for (name, text) in repositories {
            let mut theirs = record::decode_repository(&from_text(text)?)?;
            let own = directory.repositories.by_name.get(name.as_str());
            let is_public =
                own.is_some_and(|it| it.created == theirs.created && it.terms.is_public);
            if theirs.terms.is_public && !is_public {
                theirs.terms.is_public = false;
                theirs.terms.settings.anonymous_publish = false;
                *text = to_text(&record::encode_repository(&theirs));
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
