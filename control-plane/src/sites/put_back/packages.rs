//! The changes of a repository return together or not at all. A package is several objects, and only its
//! format knows which.

use std::sync::Arc;

use coffer_access::Repository;
use coffer_package_types::layout::{is_counter, is_upload_state};
use coffer_types::ObjectKey;

use super::run::{Holder, Kept, Outcome, Run, lines_of};
use crate::sites::Result;
use crate::sites::keep::line::{Change, Line};

/// The outcome for each change of a repository whose changes are left out.
pub(super) fn left_whole(kept: &Kept, repository: &Repository) -> Outcome {
    let Repository { name, bucket, prefix, .. } = repository;
    let site = if kept.holder == Holder::Primary { "this site" } else { "the standby" };
    Outcome::Left(format!(
        "not all changes of the repository {name} can return: publish it again, or delete it again. \
         The files are in {}/objects/{bucket}/{prefix} at {site}",
        kept.name
    ))
}

impl Run<'_> {
    /// The repository whose packages may depend on the object of a line.
    pub(super) fn repository_of(&self, line: &Line) -> Option<Arc<Repository>> {
        let has_line = |repository: &&Arc<Repository>| {
            let path = line.key.as_str().strip_prefix(repository.prefix.as_str());
            path.is_some_and(|path| !is_counter(path) && !is_upload_state(path))
        };
        self.directory.repositories.in_bucket(&line.bucket).iter().find(has_line).cloned()
    }

    /// Finds the repositories with a change that cannot return. It writes nothing.
    pub(super) async fn check_packages(&mut self, lists: &[(&Kept, ObjectKey)]) -> Result<()> {
        self.directory = self.sites.store.access.preview(&self.sites.engine, &self.planned)?;
        if self.directory.repositories.by_name.is_empty() {
            return Ok(());
        }
        let was_preview = std::mem::replace(&mut self.is_preview, true);
        for (kept, key) in lists {
            let (list, done) = self.read_list(kept, key).await?;
            for (number, text) in lines_of(&list).into_iter().enumerate() {
                let Ok(line) = serde_json::from_slice::<Line>(text) else { continue };
                let Some(repository) = self.repository_of(&line) else { continue };
                if line.change == Change::Locked
                    || done.contains(&number)
                    || self.has_receipt(kept.holder, &line)
                {
                    continue;
                }
                let outcome = self.change(kept, &line).await;
                if matches!(outcome, Ok(Outcome::Left(_) | Outcome::Failed(_)) | Err(_))
                    || self.is_overtaken(kept, &line)?
                {
                    self.left_repositories.insert(repository.name.to_string());
                }
            }
        }
        self.is_preview = was_preview;
        Ok(())
    }
}
