//! Puts back one line about a version. It writes like a client, so the fence of a handover stops it.

use bytes::Bytes;
use coffer_access::REPOSITORY_MARKER;
use coffer_access::acl::{Acl, AclGrant, Grantee};
use coffer_access::internal::EngineAccess;
use coffer_access::record::decode_acl;
use coffer_storage_engine::attributes::{
    AttributeChange, ChangeAttributes, LegalHold, Retention, RetentionMode,
};
use coffer_storage_engine::bucket::{BucketError, BucketInfo, BucketRef, Versioning};
use coffer_storage_engine::feed::{
    ChangeTimes, Placement, ReplicationStatus, Scope, SharedAttributes, VersionIdentity,
};
use coffer_storage_engine::import::{Origin, StoredVersion, VersionImport};
use coffer_storage_engine::keys::{DefaultEncryption, KEY_DOCUMENTS};
use coffer_storage_engine::object::body::BodyError;
use coffer_storage_engine::object::{ObjectError, VersionId, VersionInfo};
use coffer_types::{ObjectKey, Timestamp};
use futures::{StreamExt, stream};

use super::Step;
use super::holder::Opened;
use super::run::{Holder, Kept, Outcome, Run, fingerprint, left};
use crate::sites::keep::content::{self, Content, Pieces};
use crate::sites::keep::delete_exactly;
use crate::sites::keep::line::{Change, Line};
use crate::sites::protocol::from_text;
use crate::sites::snapshot::BUCKETS;
use crate::sites::{Result, SiteError};

const WRITTEN: &str = "the primary has an object under this key that may have been written since";
const CHANGED: &str = "its tags, lock or ACL may have been changed at the primary too";
const WEAKER: &str = "a lock is never released or shortened: repeat that if you need it";
const OPENS: &str = "its ACL grants more than the primary's: repeat that if you need it";

/// The changes that give the primary's version the `wanted` attributes, and why one is left out.
/// `sent` are those that both sites had.
fn merge(
    own: &SharedAttributes,
    wanted: &SharedAttributes,
    sent: Option<&SharedAttributes>,
    now: Timestamp,
) -> (Vec<AttributeChange>, Option<&'static str>) {
    let (never, is_held) = (Timestamp::default(), wanted.hold == Some(true));
    let in_force = |it: &SharedAttributes| it.retention.filter(|it| it.until > now);
    let is_stronger = |new: Retention| {
        in_force(own).is_none_or(|old| {
            new.until >= old.until
                && (new.mode == old.mode || new.mode == RetentionMode::Compliance)
        })
    };
    // For each: whether it is to change, whether the primary has left it alone, and whether that is safe.
    let all = [
        (
            wanted.tags != own.tags && sent.is_none_or(|it| it.tags != wanted.tags),
            sent.map_or(own.changed.tags == never, |it| it.tags == own.tags),
            true,
            AttributeChange::Tags(wanted.tags.clone()),
        ),
        (
            is_held != (own.hold == Some(true)) && sent.is_none_or(|it| it.hold != wanted.hold),
            sent.map_or(own.hold.is_none(), |it| it.hold == own.hold),
            is_held,
            AttributeChange::LegalHold(LegalHold::requested(true)),
        ),
        (
            in_force(wanted) != in_force(own)
                && sent.is_none_or(|it| it.retention != wanted.retention),
            sent.map_or(own.changed.retention == never, |it| it.retention == own.retention),
            in_force(wanted).is_some_and(is_stronger),
            // Only a bypass turns a governance retention into a compliance one.
            AttributeChange::Retention { retention: wanted.retention, bypass_governance: true },
        ),
    ];
    let (mut changes, mut reason) = (Vec::new(), None);
    for (differs, is_untouched, is_safe, change) in all {
        match (differs, is_untouched, is_safe) {
            (false, _, _) => {}
            (true, false, _) => reason = Some(CHANGED),
            (true, true, false) => reason = Some(WEAKER),
            (true, true, true) => changes.push(change),
        }
    }
    (changes, reason)
}

fn acl_of(info: &VersionInfo) -> Option<&Vec<u8>> {
    info.attributes.as_ref()?.access.as_ref()
}

/// Whether the `wanted` ACL may allow more than the primary's own. An ACL has no date, so nothing shows
/// whether an operator has set that one since, in order to close the object.
fn adds_grants(own: &VersionInfo, wanted: Option<&Vec<u8>>, bucket: &BucketInfo) -> bool {
    let [own, wanted] = [acl_of(own), wanted]
        .map(|it| it.map_or(Ok(Acl::private(bucket.owner)), |bytes| decode_acl(bytes)));
    let (Ok(own), Ok(wanted)) = (own, wanted) else { return true };
    let is_granted = |grant: &AclGrant| {
        let mut holders = own.holders(grant.permission);
        [own.owner, wanted.owner].map(Grantee::Account).contains(&grant.grantee)
            || holders.any(|it| it == grant.grantee || it == Grantee::AllUsers)
    };
    !wanted.grants.iter().all(is_granted)
}

fn null_version(history: &[StoredVersion]) -> Option<&StoredVersion> {
    history.iter().find(|it| it.info.version == VersionId::Null)
}

/// What adding the version or the marker of a line counts as.
fn added(line: &Line) -> Outcome {
    match line.change {
        Change::DeleteMarker => Outcome::Deleted,
        _ => Outcome::Added(line.size.unwrap_or(0)),
    }
}

impl Run<'_> {
    pub(super) async fn change(&self, kept: &Kept, line: &Line) -> Result<Outcome> {
        let is_addition = matches!(line.change, Change::Version | Change::DeleteMarker);
        if line.change == Change::Unreadable {
            let reason = line.reason.as_deref().unwrap_or("its encryption key was deleted");
            return Ok(left(&format!("it was not kept: {reason}")));
        }
        let bucket = match self.sites.engine.bucket(&line.bucket) {
            Ok(bucket) => bucket,
            Err(BucketError::NotFound(_)) if !is_addition && line.change != Change::Attributes => {
                return Ok(Outcome::Present);
            }
            Err(BucketError::NotFound(_)) => {
                let is_planned = self.is_preview && self.has_added(BUCKETS, line.bucket.as_str());
                return Ok(if is_planned && is_addition {
                    added(line)
                } else {
                    left("its bucket does not exist")
                });
            }
            Err(error) => return Err(error.into()),
        };
        let found = self.find(&bucket, line)?;
        match (line.change, found) {
            (_, None) if is_addition => self.add(kept, &bucket, line).await,
            (Change::Attributes, None) => Ok(left("the primary has deleted or replaced it")),
            (_, None) | (Change::DeleteMarker, Some(_)) => Ok(Outcome::Present),
            (Change::Deletion, Some(info)) => self.delete(kept, &bucket, line, &info).await,
            (Change::Acl, Some(info)) => self.set_acl(&bucket, line, &info).await,
            (_, Some(info)) => self.set_attributes(&bucket, line, &info).await,
        }
    }

    /// The primary's version with the identity of a line, or else with its id.
    fn find(&self, bucket: &BucketInfo, line: &Line) -> Result<Option<VersionInfo>> {
        let (engine, bucket) = (&self.sites.engine, BucketRef::from(bucket));
        if let Some(identity) = line.identity() {
            return Ok(engine.find_replica(&bucket, &line.key, &identity)?);
        }
        let mut history = engine.history(&bucket, &line.key)?.into_iter().map(|it| it.info);
        Ok(history.find(|it| it.version.to_string() == line.version_id))
    }

    /// For lines from below level 11, which do not say what both sites had. The site that took over has
    /// had what preceded its promotion, and has sent all that it wrote afterwards as replicas.
    fn predates_fork(&self, kept: &Kept, bucket: &BucketInfo, info: &VersionInfo) -> Result<bool> {
        Ok(match kept.holder {
            Holder::Standby => info.position.0 <= self.sites.note(bucket)?.promoted_at,
            Holder::Primary => {
                let kept_at = self.sites.engine.bucket(&kept.name)?.created;
                info.replication != Some(ReplicationStatus::Replica) && info.modified < kept_at
            }
        })
    }

    /// Whether the primary has written the key of a line since, so that the line would have no effect
    /// on the current object.
    pub(super) fn is_overtaken(&self, kept: &Kept, line: &Line) -> Result<bool> {
        let bucket = match self.sites.engine.bucket(&line.bucket) {
            Err(BucketError::NotFound(_)) => return Ok(false),
            other => other?,
        };
        let is_pending = match line.change {
            Change::Version | Change::DeleteMarker => self.find(&bucket, line)?.is_none(),
            other => other == Change::Deletion,
        };
        let history = self.sites.engine.history(&BucketRef::from(&bucket), &line.key)?;
        let Some(newest) = history.first().map(|it| &it.info) else { return Ok(false) };
        if !is_pending
            || Some(newest.modified) == line.modified
            || self.listed.contains(&fingerprint(line, newest.modified))
        {
            return Ok(false);
        }
        match &line.place {
            Some(place) => Ok(!place.above.contains(&newest.modified)),
            None => Ok(!self.predates_fork(kept, &bucket, newest)?),
        }
    }

    async fn delete(
        &self,
        kept: &Kept,
        bucket: &BucketInfo,
        line: &Line,
        info: &VersionInfo,
    ) -> Result<Outcome> {
        // A rejoin that was repeated lists an object as deleted whose successor it had set aside.
        if self.listed.contains(&fingerprint(line, info.modified)) {
            return Ok(Outcome::Present);
        }
        if line.modified.is_none() && !self.predates_fork(kept, bucket, info)? {
            return Ok(left(WRITTEN));
        }
        if self.is_preview {
            return Ok(Outcome::Deleted);
        }
        match delete_exactly(self.sites.store.engine(), &BucketRef::from(bucket), info).await {
            Err(ObjectError::Locked(reason)) => Ok(Outcome::Left(reason.to_string())),
            other => Ok(other.map(|()| Outcome::Deleted)?),
        }
    }

    async fn set_acl(
        &self,
        bucket: &BucketInfo,
        line: &Line,
        info: &VersionInfo,
    ) -> Result<Outcome> {
        match &line.acl {
            Some([_, wanted]) if wanted.as_ref() == acl_of(info) => Ok(Outcome::Present),
            Some([_, wanted]) if adds_grants(info, wanted.as_ref(), bucket) => Ok(left(OPENS)),
            Some([before, wanted]) if before.as_ref() == acl_of(info) => {
                self.set(bucket, info, AttributeChange::Access(wanted.clone())).await?;
                Ok(Outcome::Changed)
            }
            _ => Ok(left(CHANGED)),
        }
    }

    async fn set_attributes(
        &self,
        bucket: &BucketInfo,
        line: &Line,
        info: &VersionInfo,
    ) -> Result<Outcome> {
        let whole = line.content.as_ref().filter(|_| line.change == Change::Version);
        let of_whole =
            whole.map(|it| SharedAttributes::of(Some(&it.attributes), ChangeTimes::default()));
        let Some(wanted) = line.attributes.clone().or(of_whole) else {
            return Ok(Outcome::Present);
        };
        let reader = content::reader(&self.sites.engine, &bucket.into())?;
        let versions = reader.key(&info.key, Scope::All)?.versions;
        let own = versions.into_iter().find(|it| it.info.position == info.position);
        let own = own.ok_or(ObjectError::Conflict)?.attributes;
        let (mut changes, mut reason) =
            merge(&own, &wanted, line.sent_attributes.as_ref(), self.sites.now());
        if whole.is_some_and(|it| it.attributes.access.as_ref() != acl_of(info)) {
            reason = Some(CHANGED);
        }
        if bucket.lock.is_none() && changes.iter().any(AttributeChange::is_of_lock) {
            changes.retain(|it| !it.is_of_lock());
            reason = Some("it is locked: enable object lock on its bucket");
        }
        let outcome = if changes.is_empty() { Outcome::Present } else { Outcome::Changed };
        for change in changes {
            self.set(bucket, info, change).await?;
        }
        Ok(reason.map_or(outcome, left))
    }

    async fn set(
        &self,
        bucket: &BucketInfo,
        of: &VersionInfo,
        change: AttributeChange,
    ) -> Result<()> {
        if !self.is_preview {
            let (bucket, key) = (BucketRef::from(bucket), of.key.clone());
            let (version, expected) = (Some(of.version), Some(of.position));
            let change = ChangeAttributes { bucket, key, version, expected, change };
            self.sites.store.engine().change_attributes(change).await?;
        }
        Ok(())
    }

    async fn add(&self, kept: &Kept, bucket: &BucketInfo, line: &Line) -> Result<Outcome> {
        let (sites, identity) = (self.sites, line.identity().ok_or(SiteError::Malformed)?);
        let history = sites.engine.history(&bucket.into(), &line.key)?;
        if let Some(reason) = self.obstacle_in_bucket(bucket, line, &identity)? {
            return Ok(Outcome::Left(reason));
        }
        if let Some(reason) = self.obstacle_in_history(kept, bucket, line, &identity, &history)? {
            return Ok(left(reason));
        }
        if self.opens_key(bucket, line, &history) {
            return Ok(left(OPENS));
        }
        if self.is_preview {
            return Ok(added(line));
        }
        let Some(key) = &line.kept_as else {
            if line.change != Change::DeleteMarker {
                return Err(SiteError::Malformed);
            }
            self.import(bucket, line, &Content::default(), identity, &history).marker().await?;
            return Ok(added(line));
        };
        let step = Step::Open { kept: kept.name.clone(), line: Box::new(line.clone()) };
        let Opened { version, mut content, sealed, piece } = self.ask(kept.holder, step).await?;
        let default = bucket.encryption.as_ref();
        if sealed.is_some() && default.is_some_and(|it| it.blocks_customer_keys == Some(true)) {
            return Ok(left("its bucket blocks encryption with a customer's key"));
        }
        // An earlier line does not name the key, and the bucket's default is the likeliest one.
        if line.content.is_none() && default.is_some() {
            content.encryption = None;
        }
        let is_marker = line.key.as_str().ends_with(REPOSITORY_MARKER);
        let before = is_marker.then(|| sites.in_effect(bucket)).transpose()?;
        let import = self.import(bucket, line, &content, identity, &history);
        let pieces = self.pieces(kept, line, key, version, piece);
        content.store(import, sealed.as_ref(), pieces).await?;
        if let Some(before) = before {
            // A repository whose marker is a replica would be read-only.
            let _changes = sites.changes.lock().await;
            sites.check_role(self.site.as_ref())?;
            sites.own_repositories(sites.store.engine(), bucket, &before).await?;
        }
        Ok(added(line))
    }

    /// Whether a version would take the place of one that grants less.
    fn opens_key(&self, bucket: &BucketInfo, line: &Line, history: &[StoredVersion]) -> bool {
        let Some(content) = &line.content else { return false };
        let replaces = line.place.as_ref().and_then(|it| it.replaces);
        // A preview does not see the versions that the pass adds, so they never count.
        let current = history.iter().map(|it| &it.info).find(|it| {
            replaces == Some(it.modified) || !self.listed.contains(&fingerprint(line, it.modified))
        });
        current.is_some_and(|it| {
            Some(it.modified) <= line.modified
                && !it.is_delete_marker
                && adds_grants(it, content.attributes.access.as_ref(), bucket)
        })
    }

    fn obstacle_in_bucket(
        &self,
        bucket: &BucketInfo,
        line: &Line,
        identity: &VersionIdentity,
    ) -> Result<Option<String>> {
        let now = self.sites.protection(bucket)?;
        let is_protected = match &line.place {
            Some(place) => now.may_succeed(&place.bucket),
            // It is the bucket of that time, or one that root has made to take its place.
            None => {
                now.token <= identity.modified.as_millis()
                    || (bucket.owner == self.sites.root() && !now.is_public)
            }
        };
        let needs_versions = identity.id != VersionId::Null || line.change == Change::DeleteMarker;
        let content = line.content.as_ref();
        let reason = if line.place.as_ref().is_some_and(|it| it.was_deleted) {
            "it was deleted at the site that took over"
        } else if !is_protected {
            "its bucket has become public, or is another one with another owner or policy"
        } else if needs_versions && bucket.versioning == Versioning::Off {
            "it needs versioning: enable that on its bucket"
        } else if bucket.lock.is_none() && content.is_some_and(|it| it.attributes.has_lock()) {
            "it is locked: enable object lock on its bucket"
        } else {
            let encryption = content.and_then(|it| it.encryption.as_ref());
            let Some(key @ DefaultEncryption::Named(Some(name))) = encryption else {
                return Ok(None);
            };
            let document = format!("{}/{name}", bucket.owner);
            if self.is_preview && self.has_added(KEY_DOCUMENTS.name(), &document) {
                return Ok(None);
            }
            let checked = self.sites.store.engine().check_default_key(&bucket.into(), key);
            return Ok(checked.err().map(|error| error.to_string()));
        };
        Ok(Some(reason.to_owned()))
    }

    /// A version goes below those with a later date. It may replace or hide only what its site knew.
    fn obstacle_in_history(
        &self,
        kept: &Kept,
        bucket: &BucketInfo,
        line: &Line,
        identity: &VersionIdentity,
        history: &[StoredVersion],
    ) -> Result<Option<&'static str>> {
        let replaces = line.place.as_ref().and_then(|it| it.replaces);
        let was_known = |info: &VersionInfo| -> Result<bool> {
            let is_listed = info.modified <= identity.modified
                && self.listed.contains(&fingerprint(line, info.modified));
            match &line.place {
                _ if is_listed || replaces == Some(info.modified) => Ok(true),
                Some(place) => Ok(place.above.contains(&info.modified)),
                None => self.predates_fork(kept, bucket, info),
            }
        };
        if identity.id == VersionId::Null {
            match null_version(history) {
                Some(null) if !was_known(&null.info)? => return Ok(Some(WRITTEN)),
                // A site that never followed lacks the key only because it has moved this version.
                None if replaces.is_some()
                    && (kept.holder == Holder::Standby
                        || !self.sites.has_never_followed(&kept.name)?) =>
                {
                    return Ok(Some("the primary has deleted this key"));
                }
                _ => {}
            }
        }
        match history.first() {
            Some(newest) if newest.info.modified <= identity.modified => {
                Ok((!was_known(&newest.info)?).then_some(WRITTEN))
            }
            _ => Ok(None),
        }
    }

    fn import(
        &self,
        bucket: &BucketInfo,
        line: &Line,
        content: &Content,
        identity: VersionIdentity,
        history: &[StoredVersion],
    ) -> VersionImport {
        let (engine, put) =
            (self.sites.store.engine(), content.put(bucket.into(), line.key.clone()));
        let (newest, null) = (history.first().map(|it| &it.info), null_version(history));
        let is_on_top = newest
            .is_none_or(|it| it.version == VersionId::Null || it.modified <= identity.modified);
        if identity.id == VersionId::Null && is_on_top && null.is_none_or(|it| it.is_imported) {
            // This fails if a client writes the key meanwhile, whatever the clocks say.
            let (VersionIdentity { id, modified, etag }, after) =
                (identity, newest.map(|it| it.position));
            return engine.import_version(put, Origin { id, modified, etag, after });
        }
        let import =
            engine.add_replica(put, identity, Placement { previous: None, is_latest: false });
        import.replacing(null.map(|it| VersionIdentity::of(&it.info)))
    }

    /// The bytes of a copy, of which the `first` piece has arrived.
    fn pieces<'b>(
        &'b self,
        kept: &'b Kept,
        line: &'b Line,
        key: &'b ObjectKey,
        version: VersionId,
        first: String,
    ) -> Pieces<'b> {
        let next = move |(offset, known): (u64, Option<String>)| async move {
            let text = match known {
                Some(text) => text,
                None => {
                    let (name, version) = (kept.name.clone(), Some(version));
                    let kept_in = line.kept_in.clone();
                    let step =
                        Step::Read { kept: name, kept_in, key: key.clone(), version, offset };
                    self.ask::<String>(kept.holder, step).await?
                }
            };
            let piece = Bytes::copy_from_slice(&from_text(&text)?);
            let end = offset + piece.len() as u64;
            Ok::<_, BodyError>((end > offset).then_some((piece, (end, None))))
        };
        stream::try_unfold((0, Some(first)), next).boxed()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Timestamp = Timestamp::from_millis(10);

    fn with(hold: Option<bool>, until: Option<u64>) -> SharedAttributes {
        let retention = until.map(|until| Retention {
            mode: RetentionMode::Governance,
            until: Timestamp::from_millis(until),
        });
        SharedAttributes { retention, hold, ..SharedAttributes::default() }
    }

    #[test]
    fn locks_are_added_and_extended_but_never_weakened() {
        let (sent, longer) = (with(None, Some(20)), with(Some(true), Some(30)));
        let (changes, reason) = merge(&sent, &longer, Some(&sent), NOW);
        assert_eq!((changes.len(), reason), (2, None));

        let (changes, reason) = merge(&longer, &with(Some(false), Some(20)), Some(&longer), NOW);
        assert_eq!((changes.len(), reason), (0, Some(WEAKER)));
    }

    #[test]
    fn what_the_primary_has_changed_stays() {
        let (sent, released) = (with(None, None), with(Some(false), None));
        for sent in [Some(&sent), None] {
            assert_eq!(
                merge(&released, &with(Some(true), None), sent, NOW),
                (vec![], Some(CHANGED))
            );
        }
        // The other site has not touched the retention.
        assert_eq!(merge(&with(None, Some(30)), &sent, Some(&sent), NOW), (vec![], None));
    }
}
