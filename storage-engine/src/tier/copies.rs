//! Finds out whether another copy of this store uses a tier: a restored backup, or a clone.
//!
//! Each copy keeps a marker in the tier, and removes nothing while there is one that it has not
//! written. A clone knows all markers of its original, so a copy replaces its marker at each start,
//! every hour, and when it is gone. It records the new name first, which the other copy cannot know.
//!
//! ```text
//! original   a ─┬─────────────► finds a gone, writes c ─► sees b
//! clone         └─► writes b, removes a ────────────────► sees c
//! ```
//!
//! A store that finds itself in other directories disowns its markers, because its original may be
//! stopped, and unable to object.

use std::time::Duration;

use bytes::Bytes;
use coffer_types::GroupId;
use futures::TryStreamExt;
use serde::{Deserialize, Serialize};

use super::{WorkError, heartbeat, put_documents, unique_number};
use crate::documents::PutDocument;
use crate::metadata::query;
use crate::metadata::rows::DocumentRow;
use crate::metadata::tables::document_key;
use crate::metadata::tier::{decode_document, encode_document};
use crate::model::kinds::{self, DocumentKind};
use crate::model::{Tier, TierLocation, TierProblem};
use crate::planted::PlantedBug;
use crate::ports::TierStore;
use crate::store::Store;

/// The kind of the documents. Their names are the classes of tiers.
pub(super) const KIND: DocumentKind = kinds::TIER_COPY;
/// The file which shows that a location is still the one that the tier was created in.
const README: &str = "README";
const README_TEXT: &[u8] =
    b"These files hold the objects of a Coffer tier. Do not change, move or expire them.\n";
const HEARTBEATS_PER_MARKER: u32 = 60;
/// Another copy has this long to write its marker again.
const HEARTBEATS_ALONE: u32 = 3;
/// Markers that no listing shows are remembered for a while, since their writes may still arrive.
const UNLISTED_MAX: usize = 8;

/// The document: who this copy is.
#[derive(Default, Serialize, Deserialize)]
struct Identity {
    /// The names of its markers, oldest first.
    markers: Vec<String>,
    /// Where it was when it wrote the last.
    places: Vec<String>,
}

/// Each drive with the inode number of its directory, and the cluster if there is one.
fn places(store: &Store) -> Vec<String> {
    let drives = store.drives().serving();
    let drives = drives.iter().filter_map(|drive| drive.pool().directory_name());
    drives.chain(store.cluster().map(|it| it.topology().cluster.to_string())).collect()
}

fn marker_prefix(tier: &Tier) -> String {
    format!("{}copies/", tier.directory())
}

/// Small files are rewritten often, which costs more in a cold class.
fn standard_class(tier: &Tier) -> TierLocation {
    TierLocation { remote_class: None, ..tier.location.clone() }
}

async fn list_markers(remote: &dyn TierStore, tier: &Tier) -> Result<Vec<String>, TierProblem> {
    let files = remote.list(&tier.location, &marker_prefix(tier), "").await?;
    Ok(files.into_iter().map(|file| file.name).collect())
}

/// Shows that a file can be read, at the least cost.
pub(super) async fn read_first_byte(
    remote: &dyn TierStore,
    tier: &Tier,
    name: &str,
) -> Result<(), TierProblem> {
    remote.get(&tier.location, name, 0..1).await?.try_next().await.map(drop)
}

/// Fails unless the tier's server responds, and has the tier's files.
pub(super) async fn probe(remote: &dyn TierStore, tier: &Tier) -> Result<(), TierProblem> {
    let name = tier.directory() + README;
    match read_first_byte(remote, tier, &name).await {
        Err(TierProblem::Missing) => Err(TierProblem::Unavailable(format!(
            "its bucket no longer has {name}: check that the target {} still leads to the same \
             server; if only that file was deleted, run `coffer tier claim {}`",
            tier.location.target, tier.name
        ))),
        result => result,
    }
}

/// Whether the location has the tier's `README`, or any of its pieces.
pub(super) async fn has_files(store: &Store, tier: &Tier) -> Result<bool, TierProblem> {
    let remote = &**store.extents().tiers().store()?;
    let mut is_found = probe(remote, tier).await.is_ok();
    for group in store.data_groups() {
        is_found = is_found
            || !remote.list(&tier.location, &tier.piece_prefix(group), "").await?.is_empty();
    }
    Ok(is_found)
}

/// Marks the location as the tier's, and removes the markers of other copies. Those that still run
/// write theirs again. This copy's marker stays, because a full tier would reject a new one.
pub(super) async fn claim(store: &Store, tier: &Tier) -> Result<(), TierProblem> {
    let remote = &**store.extents().tiers().store()?;
    let own = identity(store, tier).map(|it| it.markers).unwrap_or_default();
    let (location, name) = (standard_class(tier), tier.directory() + README);
    if probe(remote, tier).await.is_err() {
        remote.put(&location, &name, vec![Bytes::from_static(README_TEXT)]).await?;
    }
    for marker in list_markers(remote, tier).await?.iter().filter(|it| !own.contains(it)) {
        remote.remove(&location, marker).await?;
    }
    Ok(())
}

/// Removes this copy's files from a tier that it no longer uses.
pub(super) async fn leave(store: &Store, tier: &Tier) -> Result<(), WorkError> {
    let (remote, own) = (store.extents().tiers().store()?, identity(store, tier)?.markers);
    put_documents(store, &[PutDocument::new(KIND, tier.class.to_string(), None)]).await?;
    for marker in list_markers(&**remote, tier).await?.iter().filter(|it| own.contains(it)) {
        remote.remove(&tier.location, marker).await?;
    }
    let name = tier.directory() + README;
    if remote.list(&tier.location, &tier.directory(), "").await?.iter().all(|it| it.name == name) {
        remote.remove(&tier.location, &name).await?;
    }
    Ok(())
}

fn identity(store: &Store, tier: &Tier) -> Result<Identity, WorkError> {
    let key = document_key(KIND, &tier.class.to_string());
    let row = query::get::<DocumentRow>(&store.view(GroupId::SYSTEM), &key)?;
    let identity = row.map(|row| decode_document::<Identity>(&row.bytes)).transpose()?;
    let here = places(store);
    Ok(identity.filter(|it| it.places.iter().any(|place| here.contains(place))).unwrap_or_default())
}

/// This copy's marker in one tier, during one term.
#[derive(Default)]
pub(super) struct Registration {
    marker: Option<String>,
    /// Heartbeats since it was written.
    age: u32,
    alone_since: Option<Duration>,
}

impl Registration {
    /// Whether no other copy can be using the tier.
    pub(super) fn is_alone(&self, store: &Store) -> bool {
        let now = store.world().clock.monotonic();
        self.alone_since.is_some_and(|since| now >= since + heartbeat(store) * HEARTBEATS_ALONE)
    }

    /// One heartbeat. Returns the number of other copies.
    pub(super) async fn renew(&mut self, store: &Store, tier: &Tier) -> Result<usize, WorkError> {
        // After an outage, other copies need time to show themselves too.
        let alone_since = self.alone_since.take();
        let remote = &**store.extents().tiers().store()?;
        probe(remote, tier).await?;
        let (listed, mut own) = (list_markers(remote, tier).await?, identity(store, tier)?);
        let is_listed = self.marker.as_ref().is_some_and(|marker| listed.contains(marker));
        let has_marker = own.markers.iter().any(|marker| listed.contains(marker));
        self.age += 1;
        if !is_listed || self.age > HEARTBEATS_PER_MARKER || own.places != places(store) {
            match self.replace_marker(store, tier, &mut own, &listed).await {
                // A full tier rejects the new marker, and needs its removals all the more.
                Err(WorkError::Tier(_)) if has_marker => {
                    self.marker = own.markers.iter().rfind(|it| listed.contains(it)).cloned();
                }
                result => result?,
            }
        }
        let (ours, others): (Vec<_>, Vec<_>) =
            listed.into_iter().partition(|marker| own.markers.contains(marker));
        for old in ours.iter().filter(|marker| self.marker.as_ref() != Some(marker)) {
            // It does no harm, and the next heartbeat tries again.
            let _ = remote.remove(&tier.location, old).await;
        }
        if others.is_empty() || store.limits().planted.is(PlantedBug::OtherCopyIgnored) {
            let now = store.world().clock.monotonic();
            self.alone_since = alone_since.filter(|_| is_listed).or(Some(now));
        }
        Ok(others.len())
    }

    async fn replace_marker(
        &mut self,
        store: &Store,
        tier: &Tier,
        own: &mut Identity,
        listed: &[String],
    ) -> Result<(), WorkError> {
        let marker = format!("{}{:016x}", marker_prefix(tier), unique_number(store));
        let recent = own.markers.split_off(own.markers.len().saturating_sub(UNLISTED_MAX));
        own.markers.retain(|marker| listed.contains(marker));
        own.markers.extend(recent.into_iter().chain([marker.clone()]));
        own.places = places(store);
        let bytes = Some(encode_document(own));
        put_documents(store, &[PutDocument::new(KIND, tier.class.to_string(), bytes)]).await?;
        let body = vec![Bytes::from(own.places.join("\n") + "\n")];
        store.extents().tiers().store()?.put(&standard_class(tier), &marker, body).await?;
        (self.marker, self.age) = (Some(marker), 0);
        Ok(())
    }
}
