//! Finds the versions of one site that the other lacks, or has differently.
//!
//! Both sites digest the pages that follow a cursor. Only for a page that differs does one site list
//! its versions, and the other look each of them up. That needs no order that the sites agree on, and
//! sends nothing about what only the other site has. A walk in the other direction finds that.

use coffer_storage_engine::bucket::BucketInfo;
use coffer_storage_engine::object::VersionInfo;
use futures::future::try_join;

use super::versions::{Held, PAGES_MAX, Page, PageDigest};
use super::{Both, Bucket, Cursor, Name, Side, Step};
use crate::sites::protocol::Peer;
use crate::sites::revocations::VersionAcl;
use crate::sites::{Result, Sites};

/// A version that the sites do not have alike. If its entries are equal, its place in its key differs.
pub(super) struct Difference {
    pub(super) name: Name,
    pub(super) here: Held,
    pub(super) there: Held,
}

impl Difference {
    /// Whether anything but its place differs.
    pub(super) fn is_unequal(&self) -> bool {
        self.here.entry().map(|it| it.digest) != self.there.entry().map(|it| it.digest)
    }
}

/// A pass over the versions that one site has in a bucket.
pub(super) struct Walk<'a> {
    both: Both<'a>,
    bucket: &'a Bucket,
    lister: Side,
    after: Option<Cursor>,
    /// Doubles while pages are equal, since those behind one that differs are read in vain.
    pages: usize,
    /// How many versions it has passed.
    pub(super) versions: u64,
    pub(super) is_done: bool,
    /// Whether all pages were equal. Then the other site has no further versions either.
    pub(super) is_equal: bool,
}

impl<'a> Walk<'a> {
    pub(super) fn new(both: Both<'a>, bucket: &'a Bucket, lister: Side) -> Self {
        let (is_done, is_equal) = (false, true);
        Self { both, bucket, lister, after: None, pages: 1, versions: 0, is_done, is_equal }
    }

    /// Advances by at least one page, and returns the differences of at most one.
    pub(super) async fn step(&mut self) -> Result<Vec<Difference>> {
        let (both, lister) = (self.both, self.lister);
        let [own, other] = [lister, lister.other()].map(|side| {
            let (bucket, after) = (self.bucket.clone(), self.after.clone());
            both.ask::<Vec<PageDigest>>(side, Step::Digests { bucket, after, pages: self.pages })
        });
        let (own, other) = try_join(own, other).await?;
        let equal = own.iter().zip(&other).take_while(|(own, other)| own == other).count();
        for page in &own[..equal] {
            self.advance(page.versions, page.next.clone());
        }
        if equal > 0 && equal == own.len() {
            self.pages = PAGES_MAX.min(self.pages * 2);
            return Ok(Vec::new());
        }
        (self.pages, self.is_equal) = (1, false);

        let list = Step::List { bucket: self.bucket.clone(), after: self.after.clone() };
        let page: Page = both.ask(lister, list).await?;
        // The last version of the page before takes part in the check of the order.
        let above = self.after.take();
        let above = above.and_then(|it| Some(Name { key: it.key, version: it.version? }));
        let names = above.iter().chain(page.entries.iter().map(|it| &it.0)).cloned().collect();
        let mut found = both.find(lister.other(), self.bucket, names).await?;
        let above = above.map(|name| (name, found.remove(0)));
        self.advance(page.entries.len() as u64, page.next.clone());
        Ok(differences(lister, above, page, found))
    }

    fn advance(&mut self, versions: u64, next: Option<Cursor>) {
        self.versions += versions;
        self.is_done = next.is_none();
        self.after = next;
    }
}

/// `found` is what the other site has of each version of the page, and `above` of the one before them.
fn differences(
    lister: Side,
    above: Option<(Name, Held)>,
    page: Page,
    found: Vec<Held>,
) -> Vec<Difference> {
    let mut above = above.and_then(|(name, held)| Some((name.key, held.entry()?.position)));
    let mut all = Vec::new();
    for ((name, own), other) in page.entries.into_iter().zip(found) {
        let is_alike = other.entry().is_some_and(|entry| {
            let newer = above.replace((name.key.clone(), entry.position));
            let is_misplaced =
                newer.is_some_and(|(key, position)| key == name.key && position < entry.position);
            entry.digest == own.digest && !is_misplaced
        });
        if !is_alike {
            let own = Held::Yes(own);
            let (here, there) = if lister == Side::Here { (own, other) } else { (other, own) };
            all.push(Difference { name, here, there });
        }
    }
    all
}

impl Both<'_> {
    /// One result for each version.
    pub(super) async fn find(
        self,
        side: Side,
        bucket: &Bucket,
        versions: Vec<Name>,
    ) -> Result<Vec<Held>> {
        let (count, bucket) = (versions.len(), bucket.clone());
        let mut found: Vec<Held> = self.ask(side, Step::Find { bucket, versions }).await?;
        // A site that lacks the bucket names none.
        found.resize(count, Held::No);
        Ok(found)
    }
}

impl Sites {
    /// The next of this site's versions that the other site lacks, and where to go on; `None` at the
    /// end. The caller may delete them between calls. One that it leaves may be returned again.
    /// The other site also merges the ACLs of the versions that differ.
    pub(in crate::sites) async fn only_here(
        &self,
        peer: &dyn Peer,
        bucket: &BucketInfo,
        after: Option<Cursor>,
    ) -> Result<(Vec<VersionInfo>, Option<Cursor>)> {
        let shared = Bucket { name: bucket.name.clone(), token: self.note(bucket)?.token };
        let mut walk = Walk { after, ..Walk::new(Both { sites: self, peer }, &shared, Side::Here) };
        loop {
            let found = walk.step().await?;
            // Nothing shows which site has changed an ACL, so a grant stays only if both have it.
            let unequal = found.iter().filter(|it| it.there.entry().is_some() && it.is_unequal());
            let unequal: Vec<Name> = unequal.map(|it| it.name.clone()).collect();
            let acls =
                Vec::from_iter(self.versions_named(bucket, &unequal)?.iter().map(VersionAcl::of));
            self.send_acls(peer, &bucket.name, &acls).await?;
            let names: Vec<Name> =
                found.into_iter().filter(|it| it.there == Held::No).map(|it| it.name).collect();
            if walk.is_done || !names.is_empty() {
                return Ok((self.versions_named(bucket, &names)?, walk.after));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use coffer_storage_engine::feed::VersionIdentity;
    use coffer_storage_engine::object::{ETag, VersionId};
    use coffer_types::{ObjectKey, Timestamp};

    use super::super::versions::{Entry, Locks};
    use super::*;

    fn name(key: &str, date: u64) -> Name {
        let (id, modified) = (VersionId::Null, Timestamp::from_millis(date));
        let version = VersionIdentity { id, modified, etag: ETag::new("") };
        Name { key: ObjectKey::parse(key).unwrap(), version }
    }

    fn entry(digest: u128, position: u64) -> Entry {
        Entry { digest, position, locks: Locks::default() }
    }

    /// The dates of those of `a` 3, `a` 2, `a` 1 and `b` 4 that differ. All have the digest 7.
    fn differing(above: Option<(Name, Held)>, found: [Held; 4]) -> Vec<u64> {
        let versions = [("a", 3), ("a", 2), ("a", 1), ("b", 4)];
        let entries = versions.map(|(key, date)| (name(key, date), entry(7, date))).into();
        let all = differences(Side::Here, above, Page { entries, next: None }, found.into());
        all.iter().map(|it| it.name.version.modified.as_millis()).collect()
    }

    #[test]
    fn only_the_version_that_differs_is_reported() {
        let at = |position| Held::Yes(entry(7, position));
        assert!(differing(None, [at(30), at(20), at(10), at(99)]).is_empty());
        assert_eq!(differing(None, [Held::No, at(20), at(10), at(99)]), [3]);
        assert_eq!(differing(None, [at(30), Held::Yes(entry(8, 20)), at(10), at(1)]), [2]);
    }

    #[test]
    fn the_order_counts_within_a_key_and_across_pages() {
        let at = |position| Held::Yes(entry(7, position));
        assert_eq!(differing(None, [at(20), Held::No, at(30), at(99)]), [2, 1]);
        let ordered = [at(30), at(20), at(10), at(99)];
        assert_eq!(differing(Some((name("a", 5), at(25))), ordered), [3]);
        assert!(differing(Some((name("A", 5), at(25))), ordered).is_empty());
    }
}
