//! What happens when a package in a namespace gets its first version or loses its last: its first
//! owners, and the package limit.
//!
//! Each user's counter changes in the same commit as the record, so the limit is exact. It is kept
//! without a limit too, because one can be set later.

use tokio::sync::MutexGuard;

use super::roles::{ACCOUNT, ANONYMOUS, member_id, not_an_owner};
use super::{Document, Edit, namespace};
use crate::failure::{Failure, Kind};
use crate::store::Writer;

const COUNTERS: &str = ".coffer/community/package-counts/";

impl Writer {
    /// Like [`Self::edit`], to add a version. A package that was published anonymously and has no
    /// owner needs no role: it is open to all who could create it now.
    pub(crate) async fn edit_for_upload(&self, package: &str) -> Result<Edit<'_>, Failure> {
        let mut edit = self.edit_without_role(package).await?;
        let record = &edit.record;
        let is_open = record.owners.is_empty() && record.creator.as_deref() == Some(ANONYMOUS);
        if edit.role.is_none() && !is_open {
            return Err(not_an_owner("change", package, record));
        }
        if let Some(caller) = self.asker.as_ref().filter(|_| is_open && !edit.is_new()) {
            namespace::require_free_or_member(caller, &mut edit.commit, namespace_of(package))
                .await?;
        }
        Ok(edit)
    }
}

fn namespace_of(package: &str) -> &str {
    package.split('/').next().unwrap_or_default()
}

impl<'w> Edit<'w> {
    /// Adds these changes to the commit. The returned turn must be held until it is done.
    pub(super) async fn track_creation(&mut self) -> Result<Option<MutexGuard<'w, ()>>, Failure> {
        let writer = self.writer();
        let has_versions = !self.record.versions.is_empty();
        if !writer.capabilities().has_namespaces || has_versions == self.had_versions {
            return Ok(None);
        }
        let namespace = namespace_of(&self.package);
        let creator = writer.asker.as_ref().filter(|_| self.is_new());
        if let Some(caller) = creator {
            let id = member_id(caller).unwrap_or(ANONYMOUS);
            self.record.creator = (id != ACCOUNT).then(|| id.to_owned());
        }
        let mut turn = None;
        if self.record.creator.is_some() || !namespace::is_claimed(writer, namespace).await? {
            turn = Some(writer.shared.creation_turn(writer.repository()).await);
        }
        if let Some(caller) = creator {
            self.record.owners = namespace::admit(caller, &mut self.commit, namespace).await?;
        }
        self.count_package(has_versions).await?;
        Ok(turn)
    }

    async fn count_package(&mut self, is_added: bool) -> Result<(), Failure> {
        let writer = self.writer();
        let Some(creator) = &self.record.creator else { return Ok(()) };
        let limit = u64::from(writer.repository().terms.settings.package_limit);
        let is_limited = is_added && limit > 0;
        let mut count = match Document::<u64>::load(writer, [COUNTERS, creator].concat()).await {
            // A lost count blocks only the changes that depend on it.
            Err(failure) if failure.is_damage() && !is_limited => return Ok(()),
            loaded => loaded?,
        };
        if is_limited && count.data >= limit {
            let message = format!(
                "the limit of {limit} packages per user is reached: delete a package, or ask an \
                 administrator to raise --package-limit"
            );
            return Err(Failure::new(Kind::Denied, message));
        }
        count.data = count.data.saturating_add_signed(if is_added { 1 } else { -1 });
        count.save(&mut self.commit).await
    }
}
