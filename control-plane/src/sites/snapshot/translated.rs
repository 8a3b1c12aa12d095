//! The documents that a standby does not store as they are: share links, and the merged kinds.
//!
//! Each site has its own ids for buckets. In a section, an id is therefore a digest of the bucket's
//! name and token, or [`NO_BUCKET`] if the bucket was deleted.
//!
//! Sites below level 11 exchanged no share links. A former primary can still have some that the other
//! site has never seen, and so cannot have revoked. It keeps those until it is the primary again.

use std::collections::{BTreeMap, BTreeSet};

use coffer_access::documents;
use coffer_access::record::retired_root_key::{self, RETIRED_ROOT_KEY};
use coffer_access::record::share::{self, SHARE};
use coffer_access::record::site::SITE_PROGRESS;
use coffer_access::record::target::IMPORT_STATE;
use coffer_access::record::{self, SETTINGS};
use coffer_storage_engine::bucket::BucketInfo;
use coffer_storage_engine::documents::{Document, DocumentKind};
use coffer_types::BucketId;
use serde_json::{Value, json};
use zeroize::Zeroizing;

use super::{KINDS_LEVEL, NO_BUCKET};
use crate::provision::MARKER;
use crate::sites::protocol::{self, Section, Sections, from_text, to_text};
use crate::sites::{Result, Site, SiteError, Sites};

const KINDS: [DocumentKind; 4] = [SHARE, RETIRED_ROOT_KEY, IMPORT_STATE, SETTINGS];
/// The name of the note that says which links the other site has never had.
const LINKS: &str = "share-links";
/// Its content if those are the links that are older than the note.
const OLDER_ONES: &[u8] = &[1];
/// Its content once this site has sent its links.
const NONE: &[u8] = &[0];

type Bytes = Zeroizing<Vec<u8>>;

/// The kind of a section, if it is one of these.
pub(in crate::sites) fn kind_of(section: &str) -> Option<DocumentKind> {
    KINDS.into_iter().find(|kind| kind.name() == section)
}

/// Replaces the ids of buckets in a document. `None` if it cannot be read, or `map` lacks one.
fn map_buckets(
    kind: DocumentKind,
    bytes: Bytes,
    map: impl Fn(BucketId) -> Option<BucketId>,
) -> Option<Bytes> {
    if kind == SHARE {
        let mut link = share::decode(&bytes).ok()?;
        link.bucket_id = map(link.bucket_id)?;
        return Some(share::encode(&link));
    }
    if kind != IMPORT_STATE {
        return Some(bytes);
    }
    // The state of a bucket's import names it in `bucket`, and a finished move names its own in `ids`.
    let mut state: Value = serde_json::from_slice(&bytes).ok()?;
    for (name, value) in state.as_object_mut().into_iter().flatten() {
        let ids = match (name.as_str(), value) {
            ("bucket", id) => std::slice::from_mut(id),
            ("ids", Value::Array(ids)) => ids.as_mut_slice(),
            _ => continue,
        };
        for id in ids {
            if let Ok(old) = serde_json::from_value::<BucketId>(id.clone()) {
                *id = json!(map(old)?);
            }
        }
    }
    Some(protocol::encode(&state).into())
}

/// What a standby stores if it has a document of this name already.
fn combine(kind: DocumentKind, own: &Bytes, theirs: Bytes) -> Result<Bytes> {
    if kind == RETIRED_ROOT_KEY {
        let mut all: BTreeSet<_> = retired_root_key::decode(own)?.into_iter().collect();
        all.extend(retired_root_key::decode(&theirs)?);
        return Ok(retired_root_key::encode(&Vec::from_iter(all)));
    }
    Ok(if kind == SETTINGS { own.clone() } else { theirs })
}

impl Sites {
    /// The sections of these kinds. Only a site that leads has those of the merged ones.
    pub(super) fn translated_sections(
        &self,
        site: &Site,
        buckets: &[BucketInfo],
    ) -> Result<Sections> {
        let ids: BTreeMap<_, _> = self.portable_ids(buckets)?.into_iter().collect();
        let portable = |id: BucketId| Some(ids.get(&id).copied().unwrap_or(NO_BUCKET));
        let has_sent = self.links_note()?.is_some_and(|note| note.bytes.as_slice() == NONE);
        let mut sections = Sections::new();
        for kind in KINDS {
            let stored = match (kind == SHARE, site.role.leads()) {
                (true, false) => self.exchanged_links()?,
                (true, true) if !has_sent => continue,
                (false, false) => continue,
                (_, true) => self.engine.documents(kind)?,
            };
            let mut section = Section::new();
            for Document { name, mut bytes, .. } in stored {
                if kind == SETTINGS {
                    if !name.starts_with(MARKER) {
                        continue;
                    }
                    // Its content is about this site's declarations. At the other site, it would make an
                    // outdated secret look like a new one.
                    bytes = record::encode_settings(&Vec::new());
                }
                // What cannot be read has no effect here either.
                section.extend(map_buckets(kind, bytes, portable).map(|it| (name, to_text(&it))));
            }
            sections.insert(kind.name().to_owned(), section);
        }
        Ok(sections)
    }

    /// Stores one of these sections. Call it once the buckets of the same message exist.
    pub(in crate::sites) async fn apply_translated(
        &self,
        kind: DocumentKind,
        theirs: &Section,
    ) -> Result<()> {
        let mut puts = Vec::new();
        if kind == SHARE {
            if self.links_note()?.is_none() {
                self.set_links_note(OLDER_ONES).await?;
            }
            let links = self.exchanged_links()?.into_iter();
            let revoked = links.filter(|link| !theirs.contains_key(&link.name));
            puts.extend(revoked.map(|link| documents::remove(SHARE, link.name)));
        }
        let ids = self.portable_ids(&self.buckets()?)?.into_iter().chain([(NO_BUCKET, NO_BUCKET)]);
        let ids: BTreeMap<_, _> = ids.map(|(local, portable)| (portable, local)).collect();
        let mut result = Ok(());
        for (name, text) in theirs {
            let Some(bytes) = map_buckets(kind, from_text(text)?, |id| ids.get(&id).copied())
            else {
                result = Err(SiteError::Rejected(format!("the bucket of {name} has not arrived")));
                continue;
            };
            let own = self.engine.document(kind, name)?.map(|it| it.bytes);
            let bytes = match &own {
                Some(own) => combine(kind, own, bytes)?,
                None => bytes,
            };
            if own.as_ref() != Some(&bytes) {
                puts.push(documents::write(kind, name, bytes));
            }
        }
        self.put_in_batches(puts).await?;
        result
    }

    /// Lets later snapshots include the share links, if the standby takes them. From then on, a link
    /// that the other site lacks may have been revoked there.
    pub(in crate::sites) async fn begin_sending_links(&self) -> Result<()> {
        let takes_them = self.observed().peer.as_ref().is_some_and(|it| it.level >= KINDS_LEVEL);
        if takes_them && self.links_note()?.is_none_or(|note| note.bytes.as_slice() != NONE) {
            self.set_links_note(NONE).await?;
        }
        Ok(())
    }

    /// The links that this site has sent or received.
    fn exchanged_links(&self) -> Result<Vec<Document>> {
        let Some(note) = self.links_note()? else { return Ok(Vec::new()) };
        let mut links = self.engine.documents(SHARE)?;
        // A revision is a position of the log.
        links.retain(|link| note.bytes.as_slice() == NONE || link.revision > note.revision);
        Ok(links)
    }

    fn links_note(&self) -> Result<Option<Document>> {
        Ok(self.engine.document(SITE_PROGRESS, LINKS)?)
    }

    async fn set_links_note(&self, content: &[u8]) -> Result<()> {
        let note = documents::write(SITE_PROGRESS, LINKS, content.to_vec().into());
        self.put_in_batches(vec![note]).await
    }

    /// The id of each bucket here, and in sections.
    fn portable_ids(&self, buckets: &[BucketInfo]) -> Result<Vec<(BucketId, BucketId)>> {
        let mut all = Vec::new();
        for bucket in buckets {
            let seed = format!("{} {}", bucket.name, self.note(bucket)?.token);
            let digest = blake3::hash(seed.as_bytes());
            let id = digest.as_bytes().first_chunk().expect("a digest is longer than an id");
            all.push((bucket.id, BucketId::from_bytes(*id)));
        }
        Ok(all)
    }
}

#[cfg(test)]
mod tests {
    use coffer_storage_engine::documents::kinds::Standby;

    use super::*;

    #[test]
    fn every_merged_kind_has_a_section() {
        for kind in DocumentKind::ALL.iter().filter(|kind| kind.standby() == Standby::Merged) {
            assert_eq!(kind_of(kind.name()), Some(*kind));
        }
    }

    #[test]
    fn the_state_of_imports_names_the_buckets_of_its_site() {
        let (here, there) = (BucketId::from_bytes([1; 12]), BucketId::from_bytes([2; 12]));
        let mapped = |state: Value| {
            let map = |id: BucketId| (id == here).then_some(there);
            let bytes = map_buckets(IMPORT_STATE, protocol::encode(&state).into(), map)?;
            serde_json::from_slice::<Value>(&bytes).ok()
        };
        assert_eq!(mapped(json!({"bucket": here})), Some(json!({"bucket": there})));
        assert_eq!(mapped(json!({"ids": [here]})), Some(json!({"ids": [there]})));
        assert_eq!(mapped(json!({"ids": [here, there]})), None);
        for other in [json!({"bucket": null}), json!({"file": {"user/anna": "1"}}), json!(7)] {
            assert_eq!(mapped(other.clone()), Some(other));
        }
    }

    #[test]
    fn a_secret_that_either_site_has_retired_stays_retired() {
        let own = retired_root_key::encode(&[[1; 32], [3; 32]]);
        let theirs = retired_root_key::encode(&[[2; 32], [3; 32]]);
        let both = combine(RETIRED_ROOT_KEY, &own, theirs).expect("both decode");
        assert_eq!(both, retired_root_key::encode(&[[1; 32], [2; 32], [3; 32]]));
    }
}
