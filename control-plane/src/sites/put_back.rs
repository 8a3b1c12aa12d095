//! Puts kept changes back at the primary. It reads them from the site that has kept them, which is the
//! standby, or the primary itself after a switch back. The primary's own need neither the other site nor
//! a pair.
//!
//! Nothing is overwritten or hidden that the primary has written since the histories forked. The kept
//! bucket records below `done/` which lines were put back, so that what is deleted afterwards stays so.
//! The other site has receipts for the same purpose.

mod holder;
mod objects;
mod packages;
mod receipts;
mod rights;
mod run;
mod settings;
pub(super) mod winner;

use std::collections::BTreeSet;

use coffer_storage_engine::feed::VersionIdentity;
use coffer_storage_engine::object::VersionId;
use coffer_types::{BucketName, ObjectKey};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use self::run::Digest;
pub use self::run::{Item, Tally, Task};
use super::keep::line::Line;
use super::protocol::{self, Call, Peer, Report};
use super::{Result, Site, SiteError, SiteRole, Sites};

const NOT_YET: &str = "the sites are not a primary and its standby yet: see `coffer site status`";

/// What one site asks the other.
#[derive(Serialize, Deserialize)]
pub struct Request(Step);

/// Each names the function that answers it.
#[derive(Serialize, Deserialize)]
enum Step {
    /// [`Sites::own_kept`].
    Buckets,
    /// [`Sites::lists`].
    Lists { kept: BucketName },
    /// [`Sites::read_piece`].
    Read {
        kept: BucketName,
        kept_in: Option<BucketName>,
        key: ObjectKey,
        version: Option<VersionId>,
        offset: u64,
    },
    /// [`Sites::open_copy`].
    Open { kept: BucketName, line: Box<Line> },
    /// [`Sites::write_object`] for the numbers of a list's lines that were put back.
    Done { kept: BucketName, key: ObjectKey, lines: BTreeSet<usize> },
    /// [`Sites::release`].
    Release { versions: Vec<(BucketName, ObjectKey, VersionIdentity)> },
    /// [`Sites::store_receipts`].
    Receipts { receipts: Vec<Digest> },
    /// [`Sites::documents_after`].
    Documents { prefix: String, after: String },
    /// [`Sites::forget_settings`].
    Forget { ids: Vec<String> },
    /// [`Sites::discard`].
    Discard { kept: BucketName },
    /// [`Sites::has_deleted`].
    HasDeleted { section: String, name: String, token: u64 },
    /// [`Sites::backlog_page`]. Only this and the next are asked by a site that rejoins.
    Backlog { bucket: BucketName, from: u64 },
    /// The ACL of a version.
    Acl { bucket: BucketName, key: ObjectKey, version: VersionIdentity },
}

/// Why a step has failed is part of the answer, since the other steps can go on.
type Answer = std::result::Result<Box<RawValue>, String>;

async fn ask(peer: &dyn Peer, step: Step) -> Result<Box<RawValue>> {
    let answer: Answer = protocol::ask(peer, Call::PutBack(Request(step))).await?;
    answer.map_err(|error| SiteError::Rejected(format!("at the other site: {error}")))
}

fn decode<T: serde::de::DeserializeOwned>(answer: &RawValue) -> Result<T> {
    serde_json::from_str(answer.get()).or(Err(SiteError::Malformed))
}

impl Sites {
    pub(super) async fn answer_put_back(
        &self,
        site: &Site,
        from: &Report,
        request: Request,
    ) -> Result<Box<RawValue>> {
        let (Request(step), sender) = (request, &from.standing);
        let is_entitled = match step {
            Step::Backlog { .. } | Step::Acl { .. } => {
                site.role.leads() && sender.role == SiteRole::Rejoining
            }
            _ => site.role.receives() && !site.has_diverged && sender.role == SiteRole::Primary,
        };
        if !is_entitled || sender.epoch != site.epoch {
            return Err(SiteError::Rejected(NOT_YET.to_owned()));
        }
        let answer: Answer = self.serve(Some(site), step).await.map_err(|error| error.to_string());
        Ok(protocol::answer(&answer))
    }

    async fn serve(&self, site: Option<&Site>, step: Step) -> Result<Box<RawValue>> {
        use protocol::answer;
        match step {
            Step::Buckets => return Ok(answer(&self.own_kept(site)?)),
            Step::Lists { kept } => return Ok(answer(&self.lists(self.kept(site, &kept)?).await?)),
            Step::Read { kept, kept_in, key, version, offset } => {
                let bucket = self.kept_or_key_bucket(site, &kept, kept_in.as_ref())?;
                return Ok(answer(&self.read_piece(&bucket, &key, version, offset).await?));
            }
            Step::Open { kept, line } => {
                let bucket = self.kept_or_key_bucket(site, &kept, line.kept_in.as_ref())?;
                return Ok(answer(&self.open_copy(&bucket, &line).await?));
            }
            Step::Documents { prefix, after } => {
                return Ok(answer(&self.documents_after(&prefix, &after)?));
            }
            Step::HasDeleted { section, name, token } => {
                return Ok(answer(&self.has_deleted(&section, &name, token)?));
            }
            Step::Backlog { bucket, from } => {
                return Ok(answer(&self.backlog_page(&bucket, from)?));
            }
            Step::Acl { bucket, key, version } => {
                let found = self.find_version(&bucket, &key, &version)?;
                return Ok(answer(&found.and_then(|(_, info)| info.attributes?.access)));
            }
            Step::Done { kept, key, lines } => {
                self.write_object(self.kept(site, &kept)?, key, protocol::encode(&lines)).await?;
            }
            Step::Release { versions } => self.release(versions).await?,
            Step::Receipts { receipts } => self.store_receipts(&receipts).await?,
            Step::Forget { ids } => {
                let _changes = self.changes.lock().await;
                self.forget_settings(&ids).await?;
            }
            Step::Discard { kept } => self.discard(site, &kept).await?,
        }
        Ok(answer(&true))
    }
}
