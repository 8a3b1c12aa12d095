//! The primary's users, keys and policies without the rights that a standby does not have yet. That is a
//! merge in which the standby's older state counts as a revocation.

use std::collections::BTreeSet;

use coffer_access::record::share::SHARE;
use coffer_access::record::{
    ACCESS_KEY, BEARER_TOKEN, ENTITY_DETAILS, GROUP, POLICY, POLICY_HISTORY, REPOSITORY, ROLE, USER,
};
use coffer_access::{KeyOrigin, documents};
use coffer_storage_engine::documents::{DocumentKind, PutDocument};
use coffer_storage_engine::keys::KEY_DOCUMENTS;
use coffer_types::Timestamp;

use super::Stamps;
use super::items::{self, Item, State};
use super::merge::Merge;
use crate::sites::protocol::{Report, Sections, from_text, to_text};
use crate::sites::snapshot::copied;
use crate::sites::{Result, Sites};

/// The kinds of document that can give access to any bucket.
pub(in crate::sites) const GRANTING: [DocumentKind; 11] = [
    USER,
    GROUP,
    ROLE,
    POLICY,
    POLICY_HISTORY,
    ENTITY_DETAILS,
    ACCESS_KEY,
    BEARER_TOKEN,
    REPOSITORY,
    SHARE,
    KEY_DOCUMENTS,
];

impl Sites {
    /// Leaves in these sections only the rights that this site has, or that `stamps` release.
    pub(in crate::sites) fn withhold_grants(
        &self,
        primary: &Report,
        sections: &mut Sections,
        stamps: &Stamps,
    ) -> Result<()> {
        let (own, released) = (self.read_items()?.1, stamps.released());
        let is_new =
            |item: &Item, state: Option<&State>| own.get(item) != state && !released(item, state);
        if let Some(links) = sections.get_mut(SHARE.name()) {
            let stored = self.engine.documents(SHARE)?.into_iter().map(|it| it.name);
            let (stored, live) = (stored.collect::<BTreeSet<_>>(), State::Enabled(true));
            links.retain(|id, _| {
                stored.contains(id) || !is_new(&Item::Share(id.clone()), Some(&live))
            });
        }
        let enabled = Some(&State::Enabled(true));
        for item in own.keys().filter(|item| is_new(item, enabled)) {
            // A key that is disabled here stays as it is.
            if let Item::EncryptionKey(owner, name, _) = item
                && let Some(section) = sections.get_mut(KEY_DOCUMENTS.name())
                && let Some(text) = section.get_mut(&format!("{owner}/{name}"))
                && let Some(stored) =
                    self.engine.document(KEY_DOCUMENTS, &format!("{owner}/{name}"))?
            {
                *text = to_text(&stored.bytes);
            }
        }
        let directory = self.store.access.preview(&self.engine, &self.writes_of(sections)?)?;
        let theirs = items::of_directory(&directory);
        let waits = |item: &&Item| match item {
            // It gives no right of its own.
            Item::SigningKey(_) => false,
            // A pair needs its root keys, and an account is closed without its configured key.
            Item::Key(id) => {
                directory.keys.get(id.as_str()).is_some_and(|it| it.origin == KeyOrigin::Made)
                    && primary.root_key.as_ref().is_none_or(|it| it.id.as_str() != id.as_str())
            }
            _ => true,
        };
        // A fixed time gives the same documents in each round, so that they are written once.
        let mut merge = Merge::new((*directory).clone(), None, Timestamp::default());
        for item in own.keys().chain(theirs.keys()).filter(waits).collect::<BTreeSet<_>>() {
            match item {
                _ if !is_new(item, theirs.get(item)) => {}
                // Neither the old labels nor the new ones are known to allow less.
                Item::Labels(holder) if own.contains_key(item) => merge.suspend(holder),
                _ => _ = merge.apply(item, own.get(item)),
            }
        }
        // The denials of a detached policy stay as inline policies, whose section may not have been sent.
        if !sections.contains_key(ENTITY_DETAILS.name()) {
            let stored = self.engine.documents(ENTITY_DETAILS)?.into_iter();
            let section = stored.map(|it| (it.name, to_text(&it.bytes))).collect();
            sections.insert(ENTITY_DETAILS.name().to_owned(), section);
        }
        for PutDocument { kind, name, bytes, .. } in merge.draft.into_puts() {
            let Some(section) = sections.get_mut(kind.name()) else { continue };
            match bytes {
                Some(bytes) => section.insert(name, to_text(&bytes)),
                None => section.remove(&name),
            };
        }
        Ok(())
    }

    /// What would make this site's documents those of the sections. Its root key stays, because the root
    /// account is closed without one.
    fn writes_of(&self, sections: &Sections) -> Result<Vec<PutDocument>> {
        let mut puts = Vec::new();
        for (kind, section) in copied().filter_map(|it| Some((it, sections.get(it.name())?))) {
            let stored = self.engine.documents(kind)?.into_iter();
            let removed = stored.filter(|it| !section.contains_key(&it.name));
            puts.extend(removed.map(|it| documents::remove(kind, it.name)));
            for (name, text) in section {
                puts.push(documents::write(kind, name, from_text(text)?));
            }
        }
        if let Some(root) = self.root_key() {
            puts.retain(|put| put.kind != ACCESS_KEY || put.name != root.id.as_str());
        }
        Ok(puts)
    }
}
