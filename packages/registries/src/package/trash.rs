//! Deleted versions. They vanish at once; their files are moved by reference to where no client's path
//! leads, and can be brought back until their time is over. After that, only their
//! [reservations](super::reservation) remain.

use super::publish::SHARED_FROM;
use super::reservation::{Forget, Slot};
use super::{Edit, keep_private};
use crate::digest::Digest;
use crate::failure::{Failure, Kind, quoted};
use crate::record::{Deleted, File, Version, no_version};
use crate::store::{Due, Writer};

impl Edit<'_> {
    /// Deletes files of a version, and with the last one the version.
    pub(crate) async fn delete(
        &mut self,
        version: &str,
        which: impl Fn(&File) -> bool,
    ) -> Result<(), Failure> {
        self.require_owner("delete versions of")?;
        let (writer, live) = (self.writer(), self.version(version)?);
        let (doomed, kept): (Vec<_>, _) =
            std::mem::take(&mut live.files).into_iter().partition(which);
        let (mut gone, is_last) = (Version { files: Vec::new(), ..live.clone() }, kept.is_empty());
        live.files = kept;
        let mut tags = Vec::new();
        if is_last {
            self.record.versions.retain(|it| it.version != version);
            tags.extend(self.record.tags.extract_if(.., |_, it| it == version).map(|(tag, _)| tag));
        }
        // No client has seen a draft.
        let is_reusable = writer.may_replace() || self.format().version_facts(&gone).is_hidden;
        for file in doomed {
            self.commit.delete_hint(&file.digest(), &file.path).await?;
            // A file that is lost must not keep its version from being deleted.
            if writer.has(&file.path).await? {
                gone.files.push(file);
            } else if !is_reusable {
                self.reserve(version, &file).await?;
            }
        }
        if gone.files.is_empty() {
            return Ok(());
        }
        let (id, until) = (writer.shared.new_id(), writer.shared.now());
        let until = until.plus(writer.shared.config.keep_deleted);
        let due = Due::Version { package: self.package.clone(), id: id.clone() };
        self.commit.put_due(until, &due).await?;
        let deleted = Deleted { id, until, tags, version: gone, is_reusable };
        for (at, file) in deleted.version.files.iter().enumerate() {
            self.commit.rename(&file.path, &deleted.path(at))?;
        }
        self.record.deleted.push(deleted);
        Ok(())
    }

    fn slot(&self, version: &str, path: &str) -> Slot {
        Slot {
            package: self.package.clone(),
            version: self.format().canonical_version(version),
            file: self.format().file_role(version, path),
        }
    }

    async fn reserve(&mut self, version: &str, file: &File) -> Result<(), Failure> {
        self.slot(version, &file.path).reserve(&mut self.commit, file.digest().to_string()).await
    }

    /// Fails if a file would take the place of a deleted one with other bytes.
    pub(super) async fn admit(
        &self,
        version: &str,
        path: &str,
        digest: &Digest,
    ) -> Result<(), Failure> {
        if self.writer().may_replace() || self.format().is_replaceable(version) {
            return Ok(());
        }
        let (format, slot) = (self.format(), self.slot(version, path));
        let deleted = self.record.deleted.iter().rev().filter(|it| !it.is_reusable);
        let restorable = (deleted.map(|it| &it.version))
            .filter(|old| format.canonical_version(&old.version) == slot.version)
            .find_map(|old| {
                old.files.iter().find(|it| format.file_role(&old.version, &it.path) == slot.file)
            })
            .map(|file| file.digest().to_string());
        slot.admit(self.writer(), restorable, &digest.to_string()).await
    }

    /// Brings back what was last deleted of a version, of those with a file of this digest.
    async fn restore(&mut self, version: &str, digest: Option<&str>) -> Result<(), Failure> {
        self.require_owner("restore versions of")?;
        let is_meant = |file: &File| digest.is_none_or(|it| it == file.digest().to_string());
        let mut deleted = self.record.deleted.iter().map(|it| &it.version);
        let at = deleted.rposition(|it| it.version == version && it.files.iter().any(is_meant));
        let at = at.ok_or_else(|| self.not_deleted(version))?;
        for file in &self.record.deleted[at].version.files {
            if self.writer().has(&file.path).await? {
                let which = match digest {
                    Some(_) => "this one".to_owned(),
                    None => format!("with --digest {}", file.digest()),
                };
                let message = format!(
                    "{} was published again since: delete and forget that first, then restore \
                     {which}",
                    file.name()
                );
                return Err(Failure::new(Kind::Conflict, message));
            }
            self.admit(version, &file.path, &file.digest()).await?;
        }
        let deleted = self.record.deleted.remove(at);
        for (at, file) in deleted.version.files.iter().enumerate() {
            self.commit.rename(&deleted.path(at), &file.path)?;
            if file.size > SHARED_FROM {
                self.commit.put_hint(&file.digest(), &file.path).await?;
            }
        }
        let Deleted { tags, version: back, .. } = deleted;
        let is_latest = tags.iter().any(|tag| tag == "latest")
            && self.record.versions.iter().all(|it| it.published <= back.published);
        for tag in tags {
            // A client that unpublishes the latest version moves that tag to an older one.
            if is_latest && tag == "latest" || !self.record.tags.contains_key(&tag) {
                self.record.tags.insert(tag, version.to_owned());
            }
        }
        if let Ok(live) = self.version(version) {
            live.files.extend(back.files);
        } else {
            let at = self.record.versions.partition_point(|it| it.published <= back.published);
            let arrived = Some(self.writer().shared.now());
            self.record.versions.insert(at, Version { arrived, is_restored: true, ..back });
        }
        Ok(())
    }

    fn not_deleted(&self, version: &str) -> Failure {
        if self.record.version(version).is_none() {
            return no_version(&self.package, version);
        }
        Failure::new(Kind::Conflict, format!("the version {} is not deleted", quoted(version)))
    }
}

impl Writer {
    pub(crate) async fn delete_version(&self, package: &str, version: &str) -> Result<(), Failure> {
        let mut edit = self.edit_existing(package).await?;
        edit.delete(version, |_| true).await?;
        edit.finish(&[("deleted", version)]).await
    }

    /// Deletes all versions in one commit, and returns them.
    pub(crate) async fn delete_package(&self, package: &str) -> Result<Vec<String>, Failure> {
        let mut edit = self.edit_existing(package).await?;
        let versions: Vec<_> = edit.record.versions.iter().map(|it| it.version.clone()).collect();
        for version in &versions {
            edit.delete(version, |_| true).await?;
        }
        edit.finish(&[("deleted", "all versions")]).await?;
        Ok(versions)
    }

    pub(crate) async fn restore_version(
        &self,
        package: &str,
        version: &str,
        digest: Option<&str>,
    ) -> Result<(), Failure> {
        let mut edit = self.edit(package).await?;
        edit.restore(version, digest).await?;
        // Otherwise the rule for unread versions would delete it again.
        crate::usage::note_read(&self.shared, self.objects.repository(), package, version);
        edit.finish(&[("restored", version)]).await
    }

    /// Lets other bytes take the place of deleted versions, which stay restorable. Returns whether
    /// anything was reserved.
    pub(crate) async fn forget_versions(&self, forget: Forget<'_>) -> Result<bool, Failure> {
        let (format, mut found) = (self.format(), false);
        let version = forget.version.map(|it| format.canonical_version(it));
        let mut edit = self.edit_without_role(forget.package).await?;
        for deleted in edit.record.deleted.iter_mut().filter(|it| !it.is_reusable) {
            let own = format.canonical_version(&deleted.version.version);
            deleted.is_reusable = version.as_ref().is_none_or(|it| *it == own);
            found |= deleted.is_reusable;
        }
        // The record comes first, or a version could expire in between and be reserved again.
        if found {
            edit.finish(&forget.audit()).await?;
        }
        let forget = Forget { version: version.as_deref(), ..forget };
        Ok(forget.delete_reservations(self).await? || found)
    }

    /// Removes a deleted version for good, unless it was brought back, and the note that it is due.
    pub(crate) async fn expire_version(
        &self,
        (package, id): (&str, &str),
        note: &str,
    ) -> Result<(), Failure> {
        let mut edit = self.edit(package).await?;
        edit.commit.delete(note)?;
        let Some(at) = edit.record.deleted.iter().position(|it| it.id == id) else {
            return edit.commit.finish(&[]).await;
        };
        let deleted = edit.record.deleted.remove(at);
        for file in deleted.version.files.iter().filter(|_| !deleted.is_reusable) {
            edit.reserve(&deleted.version.version, file).await?;
        }
        // Without replacing, only `forget` makes a version reusable.
        if !deleted.is_reusable || self.may_replace() {
            keep_private(&mut edit.commit, package, &deleted.version.version).await?;
        }
        let mut files = self.begin();
        for at in 0..deleted.version.files.len() {
            edit.commit.delete(&deleted.path(at))?;
            files.delete(&deleted.path(at))?;
        }
        match edit.finish(&[]).await {
            // A long record needs room, which its files make. The note stays for the next round.
            Err(full) if full.kind == Kind::Full => files.finish(&[]).await.and(Err(full)),
            finished => finished,
        }
    }
}
