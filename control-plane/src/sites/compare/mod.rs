//! Compares everything that two sites have, and makes a standby equal to its primary.
//!
//! One site drives a comparison. It puts each `Step` to either site, itself included, so the same
//! code finds what only this site has and what only the other has.
//!
//! | Module | Job |
//! |---|---|
//! | `versions` | what one site answers about its versions |
//! | `walk` | finds the versions of one site that the other lacks, or has differently |
//! | `backlog` | tells those from changes that are on their way |
//! | `settings` | the same for everything except objects |
//! | `damage` | counts the versions that a site cannot read, and replaces those of the standby |
//! | `repair` | sends versions again, and sets aside those that only the standby has |
//! | `run` | a whole comparison |

mod backlog;
mod damage;
mod repair;
mod run;
mod settings;
mod versions;
mod walk;

use coffer_access::documents;
use coffer_access::record::site::SITE_PROGRESS;
use coffer_storage_engine::bucket::{BucketError, BucketInfo};
use coffer_storage_engine::feed::VersionIdentity;
use coffer_storage_engine::object::ObjectError;
use coffer_types::{BucketName, ObjectKey};
use futures::future::BoxFuture;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

pub use self::run::{BucketFindings, Count, Findings};
pub use self::settings::{SettingDifference, SettingName};
use super::protocol::{self, Call, Peer, Report, answer};
use super::{Comparison, Extras, Relation, Result, Site, SiteError, SiteRole, Sites, marks};

/// The name of the document of the kind [`SITE_PROGRESS`] that has [`Remaining`].
const REMAINING: &str = "differences";

/// A step of a comparison, or of its repair.
#[derive(Serialize, Deserialize)]
pub struct Request(Box<Step>);

#[derive(Serialize, Deserialize)]
enum Step {
    /// The next settings, as digests.
    Settings { after: Option<SettingName> },
    /// The digests of so many pages of versions.
    Digests { bucket: Bucket, after: Option<Cursor>, pages: usize },
    /// One page of versions.
    List { bucket: Bucket, after: Option<Cursor> },
    /// What the site has of these versions.
    Find { bucket: Bucket, versions: Vec<Name> },
    /// How far the primary has sent a bucket.
    Backlog { bucket: Bucket },
    /// Which of these versions have an event at the primary, from this number on.
    Touched { bucket: Bucket, since: u64, versions: Vec<Name> },
    /// Stores the result.
    Remember(Remaining),
    /// Makes the standby ask for all settings again.
    ApplyAgain,
    /// Makes the standby give up these versions.
    SetAside { bucket: Bucket, versions: Vec<Name>, extras: Extras },
    /// One page of the versions that the site knows to be unreadable.
    Unreadable { cursor: Vec<u8> },
    /// Makes the standby delete these versions if they are damaged, so that it takes them again.
    DeleteDamaged { bucket: Bucket, versions: Vec<Name> },
}

/// A bucket as both sites know it. A site whose bucket of this name has another token lacks it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Bucket {
    name: BucketName,
    token: u64,
}

/// A version as both sites know it.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Name {
    key: ObjectKey,
    version: VersionIdentity,
}

/// A place in the versions of a bucket: behind a version of a key, or behind all of them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Cursor {
    key: ObjectKey,
    version: Option<VersionIdentity>,
}

/// One site of the pair.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    /// The one that drives the comparison.
    Here,
    /// The other one.
    There,
}

impl Side {
    fn other(self) -> Self {
        if self == Self::Here { Self::There } else { Self::Here }
    }
}

/// What a comparison depends on. It must be abandoned when this changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Situation {
    epoch: u64,
    role: SiteRole,
    /// The site whose changes flow to the other, if any do.
    pub primary: Option<Side>,
    /// The comparison that is pending at that site.
    pub comparison: Option<Comparison>,
}

/// What differed after the last comparison of a primary and its standby. Both sites store it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Remaining {
    /// The first of the buckets whose versions differed.
    pub buckets: Vec<BucketName>,
    /// How many versions differed.
    pub versions: u64,
    /// How many settings differed.
    pub settings: u64,
}

/// The way to both sites.
#[derive(Clone, Copy)]
struct Both<'a> {
    sites: &'a Sites,
    peer: &'a dyn Peer,
}

impl<'a> Both<'a> {
    fn ask<T: DeserializeOwned + Send + 'a>(
        self,
        side: Side,
        step: Step,
    ) -> BoxFuture<'a, Result<T>> {
        Box::pin(async move {
            if side == Side::There {
                return protocol::ask(self.peer, Call::Compare(Request(Box::new(step)))).await;
            }
            let answer = self.sites.answer_step(step).await?;
            serde_json::from_str(answer.get()).or(Err(SiteError::Malformed))
        })
    }
}

/// Clients may delete a bucket at any moment.
fn unless_deleted<T: Default>(result: Result<T>) -> Result<T> {
    match result {
        Err(
            SiteError::Object(ObjectError::NoSuchBucket(_))
            | SiteError::Bucket(BucketError::NotFound(_)),
        ) => Ok(T::default()),
        other => other,
    }
}

fn short_digest(value: &impl Serialize) -> u128 {
    let digest = blake3::hash(&protocol::encode(value));
    u128::from_le_bytes(*digest.as_bytes().first_chunk().expect("a digest has 32 bytes"))
}

impl Sites {
    /// The situation at this moment.
    pub fn situation(&self) -> Result<Situation> {
        let (site, history) = self.site_with_history()?.ok_or(SiteError::NotPaired)?;
        let observed = self.observed();
        let peer = observed.peer.as_ref().filter(|_| observed.relation == Relation::Following);
        let flows = |primary: SiteRole, standby: SiteRole, of_standby: &super::History| {
            // The buckets of a site that is being promoted may have no hidden rule yet.
            primary.leads()
                && primary != SiteRole::Promoting
                && standby.receives()
                && of_standby.stepped_down_for.is_none()
        };
        let (primary, comparison) = match peer.map(|it| &it.standing) {
            Some(it) if flows(site.role, it.role, &it.history) => {
                (Some(Side::Here), history.comparison)
            }
            Some(it) if flows(it.role, site.role, &history) => {
                (Some(Side::There), it.history.comparison)
            }
            _ => (None, None),
        };
        Ok(Situation { epoch: site.epoch, role: site.role, primary, comparison })
    }

    /// What differed after the last comparison.
    pub fn remaining_differences(&self) -> Result<Remaining> {
        marks::decode(self.engine.document(SITE_PROGRESS, REMAINING)?.as_ref())
    }

    pub(super) async fn answer_comparison(
        &self,
        site: &Site,
        from: &Report,
        Request(step): Request,
    ) -> Result<Box<RawValue>> {
        if matches!(*step, Step::ApplyAgain | Step::SetAside { .. } | Step::DeleteDamaged { .. }) {
            let (primary, own) = (&from.standing, self.history()?);
            let follows = site.role.receives()
                && own.stepped_down_for.is_none()
                && primary.role.leads()
                && primary.epoch == site.epoch
                && primary.history.contains(own.tip());
            if !follows {
                return Err(super::not_following());
            }
        }
        self.answer_step(*step).await
    }

    fn answer_step(&self, step: Step) -> BoxFuture<'_, Result<Box<RawValue>>> {
        Box::pin(async move {
            Ok(match step {
                Step::Settings { after } => answer(&self.settings_after(after.as_ref())?),
                Step::Digests { bucket, after, pages } => {
                    answer(&unless_deleted(self.page_digests(&bucket, after, pages).await)?)
                }
                Step::List { bucket, after } => {
                    answer(&unless_deleted(self.list_page(&bucket, after.as_ref()).await)?)
                }
                Step::Find { bucket, versions } => {
                    answer(&unless_deleted(self.find_versions(&bucket, &versions))?)
                }
                Step::Backlog { bucket } => {
                    answer(&unless_deleted(self.backlog_of(&bucket).await.map(Some))?)
                }
                Step::Touched { bucket, since, versions } => {
                    answer(&unless_deleted(self.touched_since(&bucket, since, &versions).await)?)
                }
                Step::Remember(remaining) => {
                    if self.remaining_differences()? != remaining {
                        let bytes = protocol::encode(&remaining).into();
                        let put = documents::write(SITE_PROGRESS, REMAINING, bytes);
                        self.put_in_batches(vec![put]).await?;
                    }
                    answer(&true)
                }
                Step::ApplyAgain => {
                    self.applied().clear();
                    answer(&true)
                }
                Step::SetAside { bucket, versions, extras } => {
                    answer(&self.begin_setting_aside(bucket, versions, Some(extras)).await?)
                }
                Step::Unreadable { cursor } => answer(&self.unreadable_page(cursor).await?),
                Step::DeleteDamaged { bucket, versions } => {
                    answer(&self.begin_setting_aside(bucket, versions, None).await?)
                }
            })
        })
    }

    fn compared_bucket(&self, bucket: &Bucket) -> Result<BucketInfo> {
        let info = self.engine.bucket(&bucket.name)?;
        if self.note(&info)?.token != bucket.token {
            return Err(BucketError::NotFound(info.name).into());
        }
        Ok(info)
    }
}
