//! Creating, changing and deleting tiers. The document is the commit point; the groups follow it.

use bytes::Bytes;
use coffer_types::{BucketName, GroupId, ObjectKey};
use futures::TryStreamExt;

use super::{copies, propose, put_documents, status, unique_number};
use crate::documents::{DocumentError, PutDocument};
use crate::error::ErrorKind;
use crate::metadata::command::TierCommand;
use crate::metadata::tier::{StoredTier, TIER, TierRow, encode_document};
use crate::metadata::{MetadataError, Outcome};
use crate::model::{TIER_CLASSES, Tier, TierLocation, TierProblem};
use crate::object::find;
use crate::ports::TierStore;
use crate::store::Store;
use crate::store::paused::Paused;

/// A tier to create. [`Tier`] explains the fields.
#[derive(Clone, Debug)]
#[allow(missing_docs)]
pub struct NewTier {
    pub class: u8,
    pub name: String,
    pub location: TierLocation,
    pub alias: Option<String>,
    pub keep_deleted_days: u32,
}

/// What to change about a tier.
#[derive(Clone, Debug, Default)]
pub struct TierChange {
    /// Also moves what was labelled, or had a rule, before the tier.
    pub confirm: bool,
    /// Begins or cancels a drain.
    pub is_draining: Option<bool>,
    /// Declares that other copies of the store are gone.
    pub claim: bool,
    /// Lets a claim accept a location that has none of the tier's files.
    pub force: bool,
    /// Sets the alias, or removes it if it is empty.
    pub alias: Option<String>,
    /// See [`Tier::keep_deleted_days`].
    pub keep_deleted_days: Option<u32>,
}

/// Why a tier was not created, changed or deleted.
#[derive(Debug, thiserror::Error)]
pub enum TierError {
    /// The class has no tier.
    #[error("this storage class has no tier: see `coffer tier list`")]
    NotFound,
    /// The class has a tier.
    #[error("this storage class has a tier already: drain and delete it first")]
    Exists,
    /// The class is the standard one, or unknown.
    #[error("this storage class cannot have a tier")]
    InvalidClass,
    /// A request to the tier's server has failed.
    #[error("{step} failed: {problem}")]
    Remote {
        /// What was tried.
        step: &'static str,
        /// What went wrong.
        problem: TierProblem,
    },
    /// The location is in this store or its other site, so its files could move to the tier again,
    /// without end.
    #[error("that bucket is in this store or its other site: a tier must be in another one")]
    OwnBucket,
    /// New pieces would go to a location that is probably a wrong one.
    #[error(
        "its bucket has none of its files: check that its target leads to the right server. If they \
         are lost for good, claim it with --force, and run `coffer scrub`"
    )]
    NoFiles,
    /// Nothing moves to a tier that is draining.
    #[error("the tier is draining: first run `coffer tier drain --cancel`")]
    Draining,
    /// Versions still have bytes in the tier.
    #[error("the tier still holds objects: run `coffer tier drain`, and wait until it is drained")]
    NotEmpty,
    /// Deleted pieces are still in the tier.
    #[error(
        "the tier still has {0} files of deleted or drained objects, which backups may need: wait \
         until they are removed, or leave them there with --force"
    )]
    HasDeleted(u64),
    /// The store failed, or the tier was changed meanwhile.
    #[error(transparent)]
    Document(#[from] DocumentError),
}

impl From<MetadataError> for TierError {
    fn from(error: MetadataError) -> Self {
        Self::Document(error.into())
    }
}

impl TierError {
    /// What the caller can do.
    pub fn kind(&self) -> ErrorKind {
        match self {
            Self::NotFound => ErrorKind::NotFound,
            Self::InvalidClass | Self::OwnBucket | Self::Remote { .. } => ErrorKind::Invalid,
            Self::Exists
            | Self::NoFiles
            | Self::Draining
            | Self::NotEmpty
            | Self::HasDeleted(_) => ErrorKind::Conflict,
            Self::Document(error) => error.kind(),
        }
    }
}

fn failed(step: &'static str) -> impl Fn(TierProblem) -> TierError {
    move |problem| TierError::Remote { step, problem }
}

fn remote(store: &Store) -> Result<&dyn TierStore, TierError> {
    Ok(&**store.extents().tiers().store().map_err(failed("connecting"))?)
}

pub(super) fn get(store: &Store, class: u8) -> Result<StoredTier, TierError> {
    StoredTier::get(&store.view(GroupId::SYSTEM), class)?.ok_or(TierError::NotFound)
}

/// Tests the location, and then creates the tier.
pub(crate) async fn create(store: &Store, new: NewTier) -> Result<(), TierError> {
    let NewTier { class, name, location, alias, keep_deleted_days } = new;
    if !TIER_CLASSES.contains(&class) {
        return Err(TierError::InvalidClass);
    }
    if StoredTier::get(&store.view(GroupId::SYSTEM), class)?.is_some() {
        return Err(TierError::Exists);
    }
    let tier = Tier {
        class,
        name,
        id: unique_number(store),
        location,
        alias,
        keep_deleted_days,
        confirmed: None,
        is_draining: false,
        created: store.world().clock.wall(),
    };
    test(store, &tier).await?;
    copies::claim(store, &tier).await.map_err(failed("writing a file"))?;
    replace(store, 0, tier).await.map(drop)
}

/// Makes each kind of request that the tier will need.
async fn test(store: &Store, tier: &Tier) -> Result<(), TierError> {
    const LEN: u8 = 64;
    let (remote, at, name) = (remote(store)?, &tier.location, tier.test_file());
    let body: Bytes = (0..LEN).map(|_| store.rand().next_u64().to_le_bytes()[0]).collect();
    remote.put(at, &name, vec![body.clone()]).await.map_err(failed("writing a test file"))?;
    let used = async {
        store.barrier().await?;
        if has_object(store, &at.bucket, &name) {
            return Err(TierError::OwnBucket);
        }
        let read = async {
            let pieces: Vec<_> = remote.get(at, &name, 8..24).await?.try_collect().await?;
            (pieces.concat() == body[8..24]).then_some(()).ok_or(TierProblem::Corrupt)
        };
        read.await.map_err(failed("reading a range of the test file"))?;
        let list = async {
            let files = remote.list(at, &tier.directory(), "").await?;
            let file = files.iter().find(|file| file.name == name).ok_or(TierProblem::Missing)?;
            (file.len == u64::from(LEN)).then_some(()).ok_or(TierProblem::Corrupt)
        };
        list.await.map_err(failed("listing the test file"))
    };
    let used = used.await;
    let removed = remote.remove(at, &name).await.map_err(failed("deleting the test file"));
    used.and(removed)
}

fn has_object(store: &Store, bucket: &str, key: &str) -> bool {
    let target = BucketName::parse(bucket).ok().and_then(|it| find::target(store, &it.into()).ok());
    let named = target.zip(ObjectKey::parse(key).ok());
    named.is_some_and(|(target, key)| find::version(&target, &key, None).is_ok())
}

pub(crate) async fn change(store: &Store, class: u8, change: TierChange) -> Result<(), TierError> {
    let StoredTier { mut tier, revision } = get(store, class)?;
    tier.is_draining = change.is_draining.unwrap_or(tier.is_draining);
    tier.keep_deleted_days = change.keep_deleted_days.unwrap_or(tier.keep_deleted_days);
    tier.alias = change.alias.or(tier.alias).filter(|alias| !alias.is_empty());
    match (change.confirm, tier.is_draining) {
        (true, true) => return Err(TierError::Draining),
        (true, false) => tier.confirmed = Some(store.world().clock.wall()),
        // Labels that are set during the drain are not queued, so they will need a confirmation.
        (false, true) => tier.confirmed = None,
        (false, false) => {}
    }
    if change.claim {
        if !change.force
            && status::counts(store, class)?.pieces > 0
            && !copies::has_files(store, &tier).await.map_err(failed("listing its files"))?
        {
            return Err(TierError::NoFiles);
        }
        copies::claim(store, &tier).await.map_err(failed("claiming the tier"))?;
    }
    replace(store, revision, tier).await?;
    if change.confirm || change.claim {
        resume(store, class).await?;
    }
    Ok(())
}

async fn resume(store: &Store, class: u8) -> Result<(), TierError> {
    let part = Paused::Tier(class);
    if store.is_paused(part)? {
        put_documents(&store.unaudited(), &[PutDocument::new(Paused::KIND, part.name(), None)])
            .await?;
    }
    Ok(())
}

/// Deletes an empty tier. With `force`, pieces that await their removal stay where they are.
pub(crate) async fn delete(store: &Store, class: u8, force: bool) -> Result<(), TierError> {
    let StoredTier { tier, mut revision } = get(store, class)?;
    let counts = status::counts(store, class)?;
    if counts.pieces > 0 {
        return Err(TierError::NotEmpty);
    }
    if counts.deleted_pieces > 0 && !force {
        return Err(TierError::HasDeleted(counts.deleted_pieces));
    }
    // Once every group has closed the tier and is empty, only a new revision could add a piece.
    let (tier, unaudited) =
        (Tier { is_draining: true, confirmed: None, ..tier }, store.unaudited());
    revision = replace(&unaudited, revision, tier.clone()).await?;
    for group in store.data_groups() {
        loop {
            match propose(store, group, class, TierCommand::Clear).await? {
                Outcome::Swept { idle: true, .. } => break,
                Outcome::Swept { .. } => {}
                _ => return Err(TierError::NotEmpty),
            }
        }
    }
    put_documents(store, &[write(class, revision, None)]).await?;
    resume(store, class).await?;
    if let Err(error) = copies::leave(&unaudited, &tier).await {
        tracing::info!(tier = tier.name, %error, "the marker files of a deleted tier stay");
    }
    Ok(())
}

fn write(class: u8, revision: u64, tier: Option<&Tier>) -> PutDocument {
    let put = PutDocument::new(TIER, class.to_string(), tier.map(encode_document));
    PutDocument { expected_revision: Some(revision), ..put }
}

/// Returns the new revision, once all groups follow it.
async fn replace(store: &Store, revision: u64, tier: Tier) -> Result<u64, TierError> {
    let revision = put_documents(store, &[write(tier.class, revision, Some(&tier))]).await?;
    configure_groups(store, &StoredTier { tier, revision }).await?;
    Ok(revision)
}

pub(super) async fn configure_groups(
    store: &Store,
    stored: &StoredTier,
) -> Result<(), MetadataError> {
    let StoredTier { ref tier, revision } = *stored;
    for group in store.data_groups() {
        if TierRow::read(&store.view(group), tier.class)?.revision < revision {
            let (is_open, confirmed) = (!tier.is_draining, tier.confirmed);
            let command = TierCommand::Configure { revision, is_open, confirmed };
            propose(store, group, tier.class, command).await?;
        }
    }
    Ok(())
}
