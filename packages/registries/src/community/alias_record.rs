//! The stored form of aliases.
//!
//! An alias is its history: the last change says where it points. Each package has a list of its
//! aliases, which changes in the same commit. Spellings that are easy to confuse share one
//! document, so they cannot point to different packages.

use std::collections::BTreeSet;

use coffer_package_types::{Alias, AliasChange, AliasHistory};
use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};
use tokio::sync::OwnedMutexGuard;

use crate::failure::{Failure, Kind, quoted};
use crate::package::Document;
use crate::store::{Commit, Reader, RepositoryCaller};

pub(super) const ALIASES: &str = ".coffer/community/aliases/";
const BY_PACKAGE: &str = ".coffer/community/package-aliases/";
const NAME_MAX: usize = 64;
const HISTORY_MAX: usize = 100;
const PER_PACKAGE_MAX: usize = 10;

#[derive(Default, PartialEq, Serialize, Deserialize)]
struct History {
    /// The spelling with which it was last set.
    name: String,
    /// Oldest first.
    changes: Vec<Change>,
    is_truncated: bool,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Change {
    package: String,
    deleted: bool,
    proposal: Option<u64>,
    time: Timestamp,
    by: String,
}

/// An alias, which need not exist.
pub(super) struct AliasRecord {
    /// The requested spelling, in lower case.
    pub(super) name: String,
    history: Document<History>,
}

/// Serializes the changes of a repository's aliases and proposals.
pub(super) async fn turn(caller: &RepositoryCaller) -> OwnedMutexGuard<()> {
    caller.shared.turn(&caller.repository, ALIASES).await
}

pub(super) fn is_valid(name: &str) -> bool {
    name.len() <= NAME_MAX
        && name.starts_with(|first: char| first.is_ascii_alphanumeric())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte))
        && !name.contains("..")
}

/// What all spellings of an alias have in common.
pub(super) fn key(name: &str) -> String {
    name.to_ascii_lowercase().replace(['_', '.'], "-")
}

/// The keys of a package's aliases.
pub(super) async fn keys_of(
    reader: &Reader,
    package: &str,
) -> Result<Document<BTreeSet<String>>, Failure> {
    Document::load(reader, [BY_PACKAGE, package].concat()).await
}

impl AliasRecord {
    pub(super) async fn load(reader: &Reader, name: &str) -> Result<Self, Failure> {
        if !is_valid(name) {
            return Err(Failure::invalid(format!(
                "{} is not a valid alias: use 1 to {NAME_MAX} letters, digits, `-`, `_` and single \
                 dots, and start with a letter or digit",
                quoted(name)
            )));
        }
        let history = Document::load(reader, [ALIASES, &key(name)].concat()).await?;
        Ok(Self { name: name.to_ascii_lowercase(), history })
    }

    pub(super) fn current(&self) -> Option<Alias> {
        let History { name, changes, .. } = &self.history.data;
        let Change { package, time, by, .. } = changes.last().filter(|it| !it.deleted)?.clone();
        Some(Alias { name: name.clone(), package, created: time, by, may_change: false })
    }

    /// The package that it points to, or did before it was deleted.
    pub(super) fn last_package(&self) -> Option<&str> {
        self.history.data.changes.last().map(|change| change.package.as_str())
    }

    pub(super) fn into_history(self) -> AliasHistory {
        let History { changes, is_truncated, .. } = self.history.data;
        let view = |Change { package, deleted, proposal, time, by }| AliasChange {
            package,
            deleted,
            proposal,
            time,
            by,
        };
        AliasHistory { changes: changes.into_iter().rev().map(view).collect(), more: is_truncated }
    }

    /// Points it to a package, and finishes the commit.
    pub(super) async fn point(
        mut self,
        mut commit: Commit<'_>,
        package: &str,
        proposal: Option<u64>,
    ) -> Result<Alias, Failure> {
        let previous = self.current().map(|alias| alias.package);
        if previous.as_deref() != Some(package) {
            let mut keys = keys_of(commit.writer, package).await?;
            if keys.data.len() >= PER_PACKAGE_MAX {
                let message = format!("a package has at most {PER_PACKAGE_MAX} aliases");
                return Err(Failure::new(Kind::Conflict, message));
            }
            keys.data.insert(key(&self.name));
            keys.save(&mut commit).await?;
            self.unlink(&mut commit).await?;
        }
        self.history.data.name.clone_from(&self.name);
        let change = Change { proposal, ..Change::new(&commit, package) };
        self.append(&mut commit, change).await?;
        let proposal = proposal.map(|id| id.to_string());
        let mut audit = vec![("alias", self.name.as_str()), ("package", package)];
        audit.extend(previous.as_deref().map(|package| ("previous", package)));
        audit.extend(proposal.as_deref().map(|id| ("proposal", id)));
        commit.finish(&audit).await?;
        Ok(self.current().expect("the last change has set it"))
    }

    /// Removes it from its package, and finishes the commit.
    pub(super) async fn delete(
        mut self,
        mut commit: Commit<'_>,
        package: &str,
    ) -> Result<(), Failure> {
        self.unlink(&mut commit).await?;
        let change = Change { deleted: true, ..Change::new(&commit, package) };
        self.append(&mut commit, change).await?;
        commit.finish(&[("alias", &self.name), ("package", "none"), ("previous", package)]).await
    }

    async fn unlink(&self, commit: &mut Commit<'_>) -> Result<(), Failure> {
        let Some(current) = self.current() else { return Ok(()) };
        let mut keys = keys_of(commit.writer, &current.package).await?;
        keys.data.remove(&key(&self.name));
        keys.save(commit).await
    }

    async fn append(&mut self, commit: &mut Commit<'_>, change: Change) -> Result<(), Failure> {
        let history = &mut self.history.data;
        history.changes.push(change);
        if history.changes.len() > HISTORY_MAX {
            history.changes.remove(0);
            history.is_truncated = true;
        }
        self.history.save(commit).await
    }
}

impl Change {
    fn new(commit: &Commit<'_>, package: &str) -> Self {
        Self {
            package: package.to_owned(),
            deleted: false,
            proposal: None,
            time: commit.writer.shared.now(),
            by: commit.writer.author(),
        }
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn golden_bytes() {
        crate::package::assert_golden::<super::History>(
            r#"{"name":"z_x","changes":[{"package":"a/b","deleted":false,"proposal":1,"time":5,"by":"root"}],"is_truncated":false}"#,
        );
    }
}
