//! Remembers what was put back, at the site that has *not* kept it. A rollback of the site with the kept
//! bucket erases `done/`, may undo a discard, and may make it keep the same changes again.
//!
//! A receipt is the digest of a change. The documents `receipts/DIGEST` have them one after the other,
//! and outlast the kept bucket.

use coffer_access::documents;
use coffer_access::record::site::SITE_KEPT;

use super::Step;
use super::run::{Digest, Holder, Run, digest};
use crate::sites::keep::line::{Change, Line};
use crate::sites::protocol::{digest_of, from_text};
use crate::sites::{Result, Sites};

const PREFIX: &str = "receipts/";
const PER_DOCUMENT: usize = 1_000;

/// The receipt for a change as its site has stored it. It does not cover the same version once that was
/// put back, which may be kept again because it never reached the other site.
fn of_write(line: &Line) -> Digest {
    digest(&(of_version(line), line.position, &line.attributes, &line.acl))
}

/// The receipt for a version, however it got to its site. Only a site that has had it may store this.
fn of_version(line: &Line) -> Digest {
    digest(&(line.change, &line.bucket, &line.key, &line.version_id, line.modified))
}

/// The receipt for a line that was put back. `is_at_other_site` says that the site which stores the
/// receipt has the change now. Repeating the deletion of a version does no harm, so that needs none.
pub(super) fn of_line(line: &Line, is_at_other_site: bool) -> Option<Digest> {
    match line.change {
        Change::Deletion => None,
        Change::Version | Change::DeleteMarker if is_at_other_site => Some(of_version(line)),
        _ => Some(of_write(line)),
    }
}

impl Sites {
    pub(super) async fn store_receipts(&self, receipts: &[Digest]) -> Result<()> {
        let put = |some: &[Digest]| {
            let bytes = some.as_flattened().to_vec();
            documents::write(SITE_KEPT, format!("{PREFIX}{:.32}", digest_of(&bytes)), bytes.into())
        };
        let puts = receipts.chunks(PER_DOCUMENT).map(put).collect();
        self.put_in_batches(puts).await
    }

    /// For a site that sets changes aside. Those may be what it has put back, and then a receipt would
    /// pass them off as deleted on purpose.
    pub(in crate::sites) async fn remove_receipts(&self) -> Result<()> {
        let mut all = self.engine.documents(SITE_KEPT)?;
        all.retain(|it| it.name.starts_with(PREFIX));
        let puts = all.iter().map(|it| documents::remove(SITE_KEPT, &it.name)).collect();
        self.put_in_batches(puts).await
    }
}

impl Run<'_> {
    pub(super) async fn read_receipts(&mut self) -> Result<()> {
        for site in self.holders() {
            for (_, text) in self.documents(site, PREFIX).await? {
                let bytes = from_text(&text)?;
                let (receipts, _): (&[Digest], _) = bytes.as_chunks();
                self.receipts.extend(receipts.iter().map(|it| (site.other(), *it)));
            }
        }
        Ok(())
    }

    pub(super) fn has_receipt(&self, holder: Holder, line: &Line) -> bool {
        [of_write(line), of_version(line)].iter().any(|it| self.receipts.contains(&(holder, *it)))
    }

    /// Stores receipts for what `holder` has kept, if the other site can be reached.
    pub(super) async fn send_receipts(&self, holder: Holder, receipts: Vec<Digest>) -> Result<()> {
        if !self.is_preview && !receipts.is_empty() && self.peer.is_some() {
            self.ask::<bool>(holder.other(), Step::Receipts { receipts }).await?;
        }
        Ok(())
    }
}
