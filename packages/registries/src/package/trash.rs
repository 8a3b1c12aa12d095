//! Deleted versions. They vanish at once; their files are moved by reference to where no client's path
//! leads, and can be brought back until their time is over.

use super::Edit;
use super::publish::SHARED_FROM;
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
        for file in doomed {
            self.commit.delete_hint(&file.digest(), &file.path).await?;
            // A file that is lost must not keep its version from being deleted.
            if writer.has(&file.path).await? {
                gone.files.push(file);
            }
        }
        if gone.files.is_empty() {
            return Ok(());
        }
        let (id, until) = (writer.shared.new_id(), writer.shared.now());
        let until = until.plus(writer.shared.config.keep_deleted);
        let due = Due::Version { package: self.package.clone(), id: id.clone() };
        self.commit.put_due(until, &due).await?;
        let deleted = Deleted { id, until, tags, version: gone };
        for (at, file) in deleted.version.files.iter().enumerate() {
            self.commit.rename(&file.path, &deleted.path(at))?;
        }
        self.record.deleted.push(deleted);
        Ok(())
    }

    /// Brings back what was last deleted of a version, of those with a file of this digest.
    async fn restore(&mut self, version: &str, digest: Option<&str>) -> Result<(), Failure> {
        self.require_owner("restore versions of")?;
        let is_meant = |file: &File| digest.is_none_or(|it| it == file.digest().to_string());
        let mut deleted = self.record.deleted.iter().map(|it| &it.version);
        let at = deleted.rposition(|it| it.version == version && it.files.iter().any(is_meant));
        let deleted = self.record.deleted.remove(at.ok_or_else(|| self.not_deleted(version))?);
        for (at, file) in deleted.version.files.iter().enumerate() {
            if self.writer().has(&file.path).await? {
                let message = format!(
                    "{} was published again since: delete that first, then restore with --digest {}",
                    file.name(),
                    file.digest()
                );
                return Err(Failure::new(Kind::Conflict, message));
            }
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
            self.record.versions.insert(at, back);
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
        edit.finish(&[("restored", version)]).await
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
