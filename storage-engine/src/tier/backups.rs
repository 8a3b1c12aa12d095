//! The backups that refer to pieces without containing them. Each has a *pin*: a document that keeps
//! the pieces which existed at its position from being removed.

use std::collections::{BTreeMap, BTreeSet};

use coffer_types::{ExtentId, GroupId, Timestamp};
use serde::{Deserialize, Serialize};

use super::put_documents;
use crate::documents::{self, DocumentError, PutDocument};
use crate::format::backup::{Manifest, Summary, WriterId};
use crate::metadata::tier::{decode_document, encode_document};
use crate::model::PieceId;
use crate::model::kinds::{self, DocumentKind};
use crate::store::Store;

/// The kind of the documents. Their names are the hashes of manifests.
pub(crate) const KIND: DocumentKind = kinds::TIER_BACKUP;

/// What a backup needs.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Pin {
    /// The same for all backups to a target, until it is taken over.
    chain: Option<u64>,
    time: Timestamp,
    /// By group number.
    positions: Vec<u64>,
    /// Another copy of the store may have made the backup, so its positions are from another log.
    is_foreign: bool,
}

pub(crate) fn chain_of(manifest: &Manifest) -> Option<u64> {
    WriterId::parse(&manifest.writer).link.map(|link| link.chain)
}

impl Pin {
    pub(crate) fn of(manifest: &Manifest) -> Self {
        let positions = manifest.groups.iter().map(|rows| rows.index).collect();
        Self {
            chain: chain_of(manifest),
            time: manifest.summary.time,
            positions,
            is_foreign: false,
        }
    }

    /// `None` if the backup can be restored without any tier.
    pub(crate) fn needed_by(manifest: &Manifest) -> Option<Self> {
        let Summary { tiered, lacking, .. } = manifest.summary;
        (tiered.left_out() > 0 || (tiered.bytes > 0 && lacking > 0)).then(|| Self::of(manifest))
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        encode_document(self)
    }

    /// Whether the backup was made between the upload of a piece and its deletion. Another copy shares
    /// the pieces from before the two diverged, and does not see this one's deletions.
    pub(super) fn covers(&self, group: GroupId, piece: ExtentId, deleted_at: u64) -> bool {
        let lifetime =
            PieceId::position(piece)..if self.is_foreign { u64::MAX } else { deleted_at };
        self.positions.get(usize::from(group.0)).is_some_and(|position| lifetime.contains(position))
    }
}

/// The backups that cannot be restored completely without the tiers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DependentBackups {
    /// How many there are.
    pub count: usize,
    /// When the oldest was made.
    pub oldest: Option<Timestamp>,
}

/// All pins, by name.
pub(super) fn pins(store: &Store) -> Result<BTreeMap<String, Pin>, DocumentError> {
    let documents = documents::access::list(store, KIND)?.into_iter();
    documents.map(|it| Ok((it.name, decode_document(&it.bytes)?))).collect()
}

pub(crate) fn dependent(store: &Store) -> Result<DependentBackups, DocumentError> {
    let pins = pins(store)?;
    Ok(DependentBackups { count: pins.len(), oldest: pins.values().map(|pin| pin.time).min() })
}

pub(crate) async fn pin(store: &Store, name: String, pin: &Pin) -> Result<(), DocumentError> {
    put_documents(store, &[PutDocument::new(KIND, name, Some(pin.encode()))]).await.map(drop)
}

/// What pruning has seen of a backup target.
#[derive(Default)]
pub(crate) struct TargetContents {
    /// The manifests that stay, with the pins that they need.
    pub(crate) kept: BTreeMap<String, Option<Pin>>,
    pub(crate) removed: BTreeSet<String>,
    pub(crate) chains: BTreeSet<u64>,
}

/// Makes the pins of a target those of its backups. A restored store also learns of later ones so.
pub(crate) async fn follow(store: &Store, target: TargetContents) -> Result<(), DocumentError> {
    let pins = pins(store)?;
    let is_gone = |name: &String, pin: &Pin| {
        let was_there = pin.chain.is_some_and(|chain| target.chains.contains(&chain));
        (was_there || target.removed.contains(name)) && !target.kept.contains_key(name)
    };
    // New pins come first, because these writes may take several commands.
    let added = target.kept.iter().filter(|(name, _)| !pins.contains_key(*name));
    let foreign = |pin: &Pin| Pin { is_foreign: true, ..pin.clone() }.encode();
    let added = added.filter_map(|(name, pin)| Some((name, Some(foreign(pin.as_ref()?)))));
    let gone = pins.iter().filter(|(name, pin)| is_gone(name, pin)).map(|(name, _)| (name, None));
    let puts: Vec<_> =
        added.chain(gone).map(|(name, it)| PutDocument::new(KIND, name.clone(), it)).collect();
    write(store, &puts).await
}

/// Gives up the backups from before a time, whose targets are no longer used. Returns their number.
pub(crate) async fn release(store: &Store, before: Timestamp) -> Result<usize, DocumentError> {
    let old = pins(store)?.into_iter().filter(|(_, pin)| pin.time < before);
    let puts: Vec<_> = old.map(|(name, _)| PutDocument::new(KIND, name, None)).collect();
    write(store, &puts).await.map(|()| puts.len())
}

async fn write(store: &Store, puts: &[PutDocument]) -> Result<(), DocumentError> {
    // A pin takes far less than a quarter of a kibibyte.
    for some in puts.chunks(16 * super::batch_len(store)) {
        put_documents(store, some).await?;
    }
    Ok(())
}
