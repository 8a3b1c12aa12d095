//! Tags. The history of a tag is its record: the copy of the manifest that clients read follows from
//! it.

use coffer_package_types::{PackageFile, PackageVersion};
use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

use super::manifest::Manifest;
use super::{Image, layout, lists};
use crate::failure::{Failure, Kind};
use crate::json;
use crate::package::keep_private;
use crate::package::reservation::{Forget, Slot};
use crate::store::{Commit, Due, Expect, Reader, Stored, Writer};

/// How many targets of a tag are remembered.
const TARGETS_MAX: usize = 50;
/// How many tags of an image are read to be shown.
const SHOWN_MAX: usize = 5_000;
/// How the audit log names a restore, and the note of a tag that one has set.
pub(super) const RESTORED: &str = "restored";

#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct History {
    /// The newest first.
    pub(super) targets: Vec<Target>,
    /// If the tag is deleted: until when this is kept.
    pub(super) kept_until: Option<Timestamp>,
    /// If the tag is deleted: whether it may name another manifest.
    #[serde(default, skip_serializing_if = "json::is_default")]
    is_reusable: bool,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Target {
    pub(super) digest: String,
    size: u64,
    time: Timestamp,
    by: String,
}

/// When and by whom a tag is set.
#[derive(Clone)]
pub(super) struct Origin {
    time: Timestamp,
    by: String,
    is_restored: bool,
}

impl Origin {
    pub(super) fn of(writer: &Writer, verb: &str) -> Self {
        Self { time: writer.publication_time(), by: writer.author(), is_restored: verb == RESTORED }
    }
}

impl History {
    /// That of a tag, which is empty for a new one, and the condition that it has not changed.
    pub(super) async fn read(
        reader: &Reader,
        image: Image<'_>,
        tag: &str,
    ) -> Result<(Self, Expect), Failure> {
        let (history, seen) = reader.json(&image.history(tag)).await?.unzip();
        Ok((history.unwrap_or_default(), Expect::seen(seen)))
    }

    /// The manifest that the tag names now.
    pub(super) fn current(&self) -> Option<&str> {
        self.targets.first().filter(|_| self.kept_until.is_none()).map(|it| &*it.digest)
    }

    /// The same with its origin.
    pub(super) fn current_with_origin(&self) -> Option<(&str, Origin)> {
        let Target { time, by, .. } = self.targets.first()?;
        Some((self.current()?, Origin { time: *time, by: by.clone(), is_restored: false }))
    }

    /// The only manifest that the tag may name again, if it is deleted.
    fn reserved(&self) -> Option<String> {
        let is_reserved = self.kept_until.is_some() && !self.is_reusable;
        self.targets.first().filter(|_| is_reserved).map(|it| it.digest.clone())
    }
}

impl Image<'_> {
    fn slot(self, tag: &str) -> Slot {
        Slot { package: self.0.to_owned(), version: tag.to_owned(), file: String::new() }
    }

    /// Lets a tag name a manifest. Returns whether it has named another one, or none.
    pub(super) async fn set_tag(
        self,
        commit: &mut Commit<'_>,
        tag: &str,
        manifest: &Manifest,
        Origin { time, by, is_restored }: Origin,
    ) -> Result<bool, Failure> {
        let (writer, digest) = (commit.writer, manifest.digest.to_string());
        let (mut history, seen) = History::read(writer, self, tag).await?;
        let is_new = history.current() != Some(&digest);
        if let Some(old) = history.current().filter(|_| is_new) {
            if !writer.may_replace() {
                let message = format!(
                    "the tag {tag} of {} exists already, and this repository lets no tag move: push \
                     a new one",
                    self.0
                );
                return Err(Failure::new(Kind::Exists, message));
            }
            commit.delete(&self.named(old, tag))?;
        } else if is_new && !writer.may_replace() {
            self.slot(tag).admit(writer, history.reserved(), &digest).await?;
        }
        if history.targets.first().is_none_or(|last| last.digest != digest) {
            let size = manifest.bytes.len() as u64;
            history.targets.insert(0, Target { digest: digest.clone(), size, time, by });
            history.targets.truncate(TARGETS_MAX);
        }
        history.kept_until = None;
        history.is_reusable = false;
        let (record, copy) = (self.history(tag), self.manifest(tag));
        commit.put_bytes(Stored::json(&record).expecting(seen), json::bytes(&history)).await?;
        commit.put_empty(&self.named(&digest, tag)).await?;
        let stored = Stored::at(&copy, &manifest.media_type).noting("digest", digest);
        let stored = if is_restored { stored.noting(RESTORED, "true".to_owned()) } else { stored };
        commit.put_bytes(stored, manifest.bytes.clone()).await?;
        Ok(is_new)
    }

    /// Deletes a tag, but not its manifest. Returns whether there was one.
    pub(super) async fn delete_tag(
        self,
        commit: &mut Commit<'_>,
        tag: &str,
    ) -> Result<bool, Failure> {
        let (mut history, seen) = History::read(commit.writer, self, tag).await?;
        let Some(current) = history.current() else { return Ok(false) };
        commit.delete(&self.named(current, tag))?;
        commit.delete(&self.manifest(tag))?;
        let shared = &commit.writer.shared;
        let until = shared.now().plus(shared.config.keep_deleted);
        history.kept_until = Some(until);
        let path = self.history(tag);
        history.is_reusable = commit.writer.may_replace();
        commit.put_bytes(Stored::json(&path).expecting(seen), json::bytes(&history)).await?;
        commit.put_due(until, &Due::Tag { image: self.0.to_owned(), tag: tag.to_owned() }).await?;
        Ok(true)
    }

    /// Forgets a deleted tag, unless it was set again, and the note that it is due.
    pub(crate) async fn expire_tag(
        self,
        writer: &Writer,
        tag: &str,
        (note, is_purge): (&str, bool),
    ) -> Result<(), Failure> {
        let _turn = writer.shared.turn(writer.repository(), self.0).await;
        let ((history, seen), mut commit) =
            (History::read(writer, self, tag).await?, writer.begin());
        if history.kept_until.is_some_and(|until| is_purge || Due::time_of(note) == Some(until)) {
            commit.delete_if(&self.history(tag), seen)?;
            if let Some(digest) = history.reserved() {
                self.slot(tag).reserve(&mut commit, digest).await?;
            } else if writer.may_replace() {
                keep_private(&mut commit, self.0, tag).await?;
            }
        }
        commit.delete(note)?;
        commit.finish(&[]).await
    }

    /// Lets a deleted tag, or all of them, name other manifests. Returns whether any was reserved.
    pub(super) async fn forget_tags(
        self,
        writer: &Writer,
        tag: Option<&str>,
    ) -> Result<bool, Failure> {
        let tags = match tag {
            Some(tag) => layout::check_tag(tag).map(|()| vec![tag.to_owned()])?,
            None => writer.first(&self.history(""), usize::MAX).await?,
        };
        let mut found = false;
        for tag in &tags {
            let _turn = writer.shared.turn(writer.repository(), self.0).await;
            let (mut history, seen) = History::read(writer, self, tag).await?;
            if history.reserved().is_some() {
                history.is_reusable = true;
                let (mut commit, path) = (writer.begin(), self.history(tag));
                commit
                    .put_bytes(Stored::json(&path).expecting(seen), json::bytes(&history))
                    .await?;
                commit.finish(&Forget { package: self.0, version: Some(tag) }.audit()).await?;
                found = true;
            }
            coffer_http_common::yield_now().await;
        }
        Ok(Forget { package: self.0, version: tag }.delete_reservations(writer).await? || found)
    }

    /// Its tags as people see them, and how many are left out.
    pub(crate) async fn versions(
        self,
        reader: &Reader,
    ) -> Result<(Vec<PackageVersion>, usize), Failure> {
        let (tags, mut versions) =
            (reader.first(&self.history(""), 100 * SHOWN_MAX).await?, Vec::new());
        for tag in tags.iter().rev().take(SHOWN_MAX) {
            versions.extend(self.version(reader, tag).await?);
            coffer_http_common::yield_now().await;
        }
        Ok((versions, tags.len().saturating_sub(SHOWN_MAX)))
    }

    /// The names of as many current tags as are shown. This reads no tag.
    pub(crate) async fn tag_names(self, reader: &Reader) -> Result<Vec<String>, Failure> {
        Ok(lists::tags_after(reader, self, None, SHOWN_MAX).await?.0)
    }

    /// One tag, which may be deleted; `None` if it is unknown or its name is invalid.
    pub(crate) async fn version(
        self,
        reader: &Reader,
        tag: &str,
    ) -> Result<Option<PackageVersion>, Failure> {
        if layout::check_tag(tag).is_err() {
            return Ok(None);
        }
        let (History { targets, kept_until, .. }, _) = History::read(reader, self, tag).await?;
        let Some(last) = targets.first() else { return Ok(None) };
        let files = targets.iter().map(|it| PackageFile {
            path: self.manifest(&it.digest),
            size: it.size,
            digest: it.digest.clone(),
            published: it.time,
        });
        Ok(Some(PackageVersion {
            version: tag.to_owned(),
            published: last.time,
            by: last.by.clone(),
            kept_until,
            files: files.collect(),
            ..PackageVersion::default()
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn golden_bytes() {
        let golden =
            r#"{"targets":[{"digest":"sha256:0","size":2,"time":5,"by":"anna"}],"keptUntil":9}"#;
        let history: History = serde_json::from_str(golden).expect("read");
        assert_eq!((json::bytes(&history), history.current()), (golden.into(), None));
    }
}
