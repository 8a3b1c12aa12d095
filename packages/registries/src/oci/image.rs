//! Changing the manifests of an image, each time during its turn and in one commit.
//!
//! The commit of a manifest requires its layers and writes what holds them; that which removes a layer
//! requires that nothing holds it. So whichever comes second is refused.

use coffer_package_types::is_attachment_tag;
use coffer_types::Timestamp;

use super::layout::Reference;
use super::manifest::{Manifest, Part, PartKind, invalid};
use super::tag::{History, Origin, RESTORED};
use super::{Image, digest, lists};
use crate::digest::Digest;
use crate::failure::{Failure, Kind, quoted};
use crate::mail;
use crate::record::Summary;
use crate::store::{ATTACHED, Commit, Due, Expect, FORMER, Reader, Stored, Writer, noted};

/// How many tags are deleted in one commit.
const TAGS_AT_ONCE: usize = 100;
/// How the audit log names a push.
const PUBLISHED: &str = "published";

impl Image<'_> {
    /// Stores a manifest, and lets these tags name it.
    pub(super) async fn push(
        self,
        writer: &Writer,
        manifest: &Manifest,
        tags: &[String],
    ) -> Result<(), Failure> {
        let _turn = writer.shared.turn(writer.repository(), self.0).await;
        self.put(writer, manifest, tags, PUBLISHED).await
    }

    /// The same during the turn. `verb` goes into the audit if anything is new.
    pub(super) async fn put(
        self,
        writer: &Writer,
        manifest: &Manifest,
        tags: &[String],
        verb: &str,
    ) -> Result<(), Failure> {
        let (mut commit, digest) = (writer.begin(), manifest.digest.to_string());
        let mut is_new = self.add(&mut commit, manifest, &[]).await?;
        for tag in tags {
            is_new |= self.set_tag(&mut commit, tag, manifest, Origin::of(writer, verb)).await?;
        }
        let named = if tags.is_empty() { digest.clone() } else { tags.join(", ") };
        let told = [(verb, &*named), ("digest", &digest)];
        self.finish(commit, manifest, tags, is_new, if is_new { &told } else { &[] }).await?;
        // The untagged manifests of a multi-platform image are not releases.
        if is_new && verb == PUBLISHED && !tags.is_empty() {
            mail::published(writer, self.0, &named, &[]);
        }
        Ok(())
    }

    /// Adds a manifest to a commit, which has the manifests `added` already. Returns whether it is new.
    pub(super) async fn add(
        self,
        commit: &mut Commit<'_>,
        manifest: &Manifest,
        added: &[&Digest],
    ) -> Result<bool, Failure> {
        let digest = manifest.digest.to_string();
        for part in &manifest.parts {
            if part.kind == PartKind::Blob || !added.contains(&&part.digest) {
                self.require_part(commit, part).await?;
            }
            commit.put_empty(&self.hold(&part.digest, &digest)).await?;
        }
        let path = self.manifest(&digest);
        let is_new = !commit.writer.has(&path).await?;
        commit.put_bytes(Stored::at(&path, &manifest.media_type), manifest.bytes.clone()).await?;
        commit.delete(&self.deleted(&digest))?;
        if let Some(subject) = &manifest.subject {
            let path = self.referrer(subject, &digest);
            commit.put_bytes(Stored::json(&path), manifest.descriptor()).await?;
        }
        Ok(is_new)
    }

    /// Commits, with the summary that follows from this manifest and its tags.
    pub(super) async fn finish(
        self,
        mut commit: Commit<'_>,
        manifest: &Manifest,
        tags: &[String],
        is_new: bool,
        told: &[(&str, &str)],
    ) -> Result<(), Failure> {
        let writer = commit.writer;
        let mut summary = writer.summary(self.0).await?.unwrap_or_default();
        let is_attachment = tags.iter().all(|tag| super::layout::is_digest_tag(tag))
            && (manifest.subject.is_some() || !tags.is_empty());
        let mark = [ATTACHED, self.0].concat();
        if !is_attachment && writer.has(&mark).await? {
            commit.delete(&mark)?;
        } else if is_attachment
            && summary.name.is_empty()
            && !writer.has(&[FORMER, self.0].concat()).await?
        {
            commit.put_empty(&mark).await?;
        }
        self.0.clone_into(&mut summary.name);
        let release = tags.iter().rfind(|tag| !is_attachment_tag(tag));
        if let Some(tag) = release.filter(|_| is_new || summary.latest.is_empty()) {
            tag.clone_into(&mut summary.latest);
            manifest.description().unwrap_or_default().clone_into(&mut summary.description);
        }
        commit.finish_with((self.0, Some(summary)), told).await
    }

    async fn require_part(self, commit: &mut Commit<'_>, part: &Part) -> Result<(), Failure> {
        let (path, Part { digest, size, .. }) = (part.path(commit.writer, self).await?, part);
        match commit.writer.head(&path).await? {
            Some(info) if info.size != *size => {
                return Err(invalid(format!("{digest} has {} bytes, not {size}", info.size)));
            }
            Some(_) => commit.require(&path, Expect::Something)?,
            None if part.is_foreign => {}
            None => {
                let message = format!("{} has no {digest}: push that first, or restore it", self.0);
                return Err(Failure::invalid(message).coded("MANIFEST_BLOB_UNKNOWN"));
            }
        }
        Ok(())
    }

    /// Refuses to delete what a manifest needs that is not deleted itself.
    pub(super) async fn check_unused(self, reader: &Reader, held: &Digest) -> Result<(), Failure> {
        let Some(holder) = self.holder(reader, held, None).await? else { return Ok(()) };
        let message = format!("the manifest {holder} needs {held}: delete that first");
        Err(Failure::new(Kind::Conflict, message))
    }

    /// A manifest other than `except` that needs `held`, and is not deleted.
    pub(super) async fn holder(
        self,
        reader: &Reader,
        held: &Digest,
        except: Option<&str>,
    ) -> Result<Option<String>, Failure> {
        let (prefix, mut after) = (self.hold(held, ""), None);
        loop {
            let page = reader.list((&prefix, ""), after.as_deref(), 100).await?;
            for holder in page.paths {
                if except != Some(&holder) && reader.has(&self.manifest(&holder)).await? {
                    return Ok(Some(holder));
                }
            }
            let Some(next) = page.next else { return Ok(None) };
            after = Some(next);
        }
    }

    /// Deletes a tag, or a manifest with all its tags.
    pub(crate) async fn delete(self, writer: &Writer, reference: &str) -> Result<(), Failure> {
        let parsed = Reference::parse(reference)?;
        let _turn = writer.shared.turn(writer.repository(), self.0).await;
        self.delete_in_turn(writer, parsed).await
    }

    pub(super) async fn delete_in_turn(
        self,
        writer: &Writer,
        reference: Reference<'_>,
    ) -> Result<(), Failure> {
        let tag = match reference {
            Reference::Digest(digest) => return self.delete_manifest(writer, &digest).await,
            Reference::Tag(tag) => tag,
        };
        let mut commit = writer.begin();
        if !self.delete_tag(&mut commit, tag).await? {
            return Err(self.no_manifest(tag));
        }
        let summary = self.summary_without(writer, &[tag.to_owned()], None).await?;
        commit.finish_with((self.0, summary), &[("deleted", tag)]).await
    }

    async fn delete_manifest(self, writer: &Writer, digest: &Digest) -> Result<(), Failure> {
        let (path, named) = (self.manifest(digest), digest.to_string());
        let manifest = Manifest::read(writer, &path, digest).await?;
        let manifest = manifest.ok_or_else(|| self.no_manifest(&named))?;
        self.check_unused(writer, digest).await?;
        loop {
            let tags = writer.first(&self.named(digest, ""), TAGS_AT_ONCE).await?;
            let (mut commit, is_last) = (writer.begin(), tags.len() < TAGS_AT_ONCE);
            for tag in &tags {
                if !self.delete_tag(&mut commit, tag).await? {
                    commit.delete(&self.named(digest, tag))?;
                }
            }
            if is_last {
                self.trash(&mut commit, &manifest).await?;
            }
            let summary = self.summary_without(writer, &tags, is_last.then_some(digest)).await?;
            let told = [("deleted", &*named), ("tags", &tags.join(", "))];
            commit.finish_with((self.0, summary), &told).await?;
            if is_last {
                return Ok(());
            }
        }
    }

    async fn trash(self, commit: &mut Commit<'_>, manifest: &Manifest) -> Result<(), Failure> {
        let (shared, digest) = (&commit.writer.shared, manifest.digest.to_string());
        let (until, path) = (shared.now().plus(shared.config.keep_deleted), self.deleted(&digest));
        let stored = Stored::at(&path, &manifest.media_type);
        let stored = stored.noting("until", until.as_millis().to_string());
        commit.put_bytes(stored, manifest.bytes.clone()).await?;
        commit.delete(&self.manifest(&digest))?;
        if let Some(subject) = &manifest.subject {
            commit.delete(&self.referrer(subject, &digest))?;
        }
        commit.put_due(until, &Due::Manifest { image: self.0.to_owned(), digest }).await
    }

    /// The summary once these tags and this manifest are gone; `None` if no manifest is left.
    async fn summary_without(
        self,
        reader: &Reader,
        tags: &[String],
        manifest: Option<&Digest>,
    ) -> Result<Option<Summary>, Failure> {
        let mut left = 0;
        for algorithm in ["sha256:", "sha512:"] {
            left += reader.first(&self.manifest(algorithm), 2).await?.len();
        }
        let stays = left > usize::from(manifest.is_some());
        let Some(mut summary) = reader.summary(self.0).await?.filter(|_| stays) else {
            return Ok(None);
        };
        if tags.contains(&summary.latest) {
            let (others, _) = lists::tags_after(reader, self, None, 1_000).await?;
            summary.latest = others
                .into_iter()
                .rfind(|it| !tags.contains(it) && !is_attachment_tag(it))
                .unwrap_or_default();
        }
        Ok(Some(summary))
    }

    /// Brings a deleted manifest back, or lets a tag name again what it has named: by default the last
    /// one that it does not name now.
    pub(crate) async fn restore(
        self,
        writer: &Writer,
        reference: &str,
        wanted: Option<&str>,
    ) -> Result<(), Failure> {
        let parsed = Reference::parse(reference)?;
        let _turn = writer.shared.turn(writer.repository(), self.0).await;
        let (target, tags) = match parsed {
            Reference::Digest(digest) => (digest, Vec::new()),
            Reference::Tag(tag) => {
                let (history, _) = History::read(writer, self, tag).await?;
                let mut earlier = history.targets.iter().map(|it| &*it.digest);
                let found =
                    earlier.find(|it| wanted.map_or(history.current() != Some(it), |w| w == *it));
                let what = wanted.map_or("another manifest".to_owned(), quoted);
                let none = || Failure::not_found(format!("the tag {tag} has not named {what}"));
                (digest(found.ok_or_else(none)?)?, vec![tag.to_owned()])
            }
        };
        for path in [self.manifest(&target), self.deleted(&target)] {
            if let Some(manifest) = Manifest::read(writer, &path, &target).await? {
                return self.put(writer, &manifest, &tags, RESTORED).await;
            }
        }
        Err(Failure::not_found(format!("the manifest {target} is gone for good: push it again")))
    }

    /// Removes a deleted manifest for good, unless it was brought back, and the note that it is due.
    /// Its layers are looked at when they have been unused for long enough, or by a purge at once.
    pub(crate) async fn expire_manifest(
        self,
        writer: &Writer,
        named: &str,
        (note, is_purge): (&str, bool),
    ) -> Result<(), Failure> {
        let _turn = writer.shared.turn(writer.repository(), self.0).await;
        let (mut commit, path) = (writer.begin(), self.deleted(named));
        let until = writer.head(&path).await?.and_then(|info| noted(&info, "until")?.parse().ok());
        let mut parts = Vec::new();
        // If it was restored and deleted again, it has another note.
        if until.is_some_and(|until| {
            is_purge || Due::time_of(note) == Some(Timestamp::from_millis(until))
        }) && let Some(manifest) = Manifest::read(writer, &path, &digest(named)?).await?
        {
            commit.require(&self.manifest(named), Expect::Nothing)?;
            commit.delete(&path)?;
            parts = manifest.parts;
        }
        for part in &parts {
            commit.delete(&self.hold(&part.digest, named))?;
            if part.may_be_blob() {
                self.collect_later(&mut commit, &part.digest).await?;
            }
        }
        commit.delete(note)?;
        commit.finish(&[]).await?;
        for part in parts.iter().filter(|part| is_purge && part.may_be_blob()) {
            let mut commit = writer.begin();
            self.drop_unless_held(&mut commit, &part.digest).await?;
            commit.finish(&[]).await?;
        }
        Ok(())
    }
}
