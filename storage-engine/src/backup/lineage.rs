//! Decides whether the newest backup in a target was made by this copy of the store.
//!
//! A block-level clone shares every id, path and inode number with its original, so only their
//! histories can tell them apart. Before it commits a manifest, the store durably records a random
//! token, and the manifest carries that token. A copy that was taken earlier does not know it.
//!
//! ```text
//! original   backup 1 (token a) ─┬─► backup 2 (token b)
//! clone                          └─► knows only a: rejected
//! ```
//!
//! Until one of them makes a backup, both know the newest token. Then the location decides:
//!
//! | the drive | verdict |
//! |---|---|
//! | is also still at the path of the last backup | a clone: rejected |
//! | has the same inode number | the original |
//! | has another one | moved, or cloned to another machine: it leaves the earlier backups alone |
//!
//! A store that cannot write (full or failed) repeats its last token, so it can still be backed up.

use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::BackupError;
use crate::documents::{self, PutDocument};
use crate::drive::layout::{DrivePaths, named_drive};
use crate::format::backup::{Link, WriterId};
use crate::model::kinds::{self, DocumentKind};
use crate::store::Store;

/// The kind of the documents: one for each chain, and [`LOCKS`].
const KIND: DocumentKind = kinds::BACKUP_LINEAGE;
/// The document with the tokens in the names of this store's recent lock files.
const LOCKS: &str = "locks";
const VERSION: u8 = 1;
/// Older tokens are needed only if the newest manifests are removed from the target.
const TOKENS_MAX: usize = 64;

/// A document: [`VERSION`], then postcard of this. **The order of fields is on disk.**
#[derive(Default, Serialize, Deserialize)]
struct Record {
    /// Oldest first.
    tokens: Vec<u64>,
    /// Where the drive that names the writer was.
    path: String,
}

impl Record {
    fn load(store: &Store, name: &str) -> Result<Self, BackupError> {
        let document = documents::access::get(store, KIND, name).map_err(|error| match error {
            documents::DocumentError::Metadata(error) => error.into(),
            other => BackupError::store(other),
        })?;
        let record = document.and_then(|document| {
            postcard::from_bytes(document.bytes.strip_prefix(&[VERSION])?).ok()
        });
        Ok(record.unwrap_or_default())
    }

    /// Adds a new token, and returns it if it is durable.
    async fn extend(mut self, store: &Store, name: &str) -> Option<u64> {
        // Virtual machines that were forked with their memory may draw the same numbers.
        let token = store.rand().next_u64() ^ store.world().clock.wall().as_millis();
        self.tokens.push(token);
        self.tokens.drain(..self.tokens.len().saturating_sub(TOKENS_MAX));
        let bytes = crate::encoding::append(&self, vec![VERSION]).expect("only plain fields");
        let put = PutDocument::new(KIND, name.to_owned(), Some(bytes));
        documents::access::put(store, &[put]).await.ok().map(|_| token)
    }
}

fn document_of(chain: u64) -> String {
    format!("{chain:016x}")
}

/// This copy of the store, as a writer of backups.
pub(super) struct Lineage<'a> {
    store: &'a Store,
    name: String,
    /// The directory of the drive in `name`.
    path: PathBuf,
    /// The name of this attempt's lock file, without the extension.
    pub(super) lock: String,
    earlier_locks: Vec<u64>,
}

impl<'a> Lineage<'a> {
    /// Begins an attempt. Its lock gets a name that no clone shares, but that this store still
    /// recognizes after a crash.
    pub(super) async fn begin(store: &'a Store) -> Result<Self, BackupError> {
        let named = store.drives().serving().into_iter().find_map(|drive| {
            let path = store.world().file_system.absolute(drive.pool().paths().root());
            Some((drive.pool().directory_name()?, path))
        });
        let (name, path) =
            named.unwrap_or_else(|| (format!("{}-0", store.identity().drive), PathBuf::new()));
        let locks = Record::load(store, LOCKS)?;
        let earlier_locks = locks.tokens.clone();
        let lock = match locks.extend(store, LOCKS).await {
            Some(token) => format!("{name}.{token:016x}"),
            None => name.clone(),
        };
        Ok(Self { store, name, path, lock, earlier_locks })
    }

    /// Whether an earlier attempt of this copy left the lock.
    pub(super) fn has_left(&self, lock: &str) -> bool {
        match lock.rsplit_once('.') {
            Some((_, token)) => u64::from_str_radix(token, 16)
                .is_ok_and(|token| self.earlier_locks.contains(&token)),
            None => self.is_named(lock),
        }
    }

    /// Checks that this copy may continue after backup `number`, and returns the link to continue
    /// from. There is none after a backup of an earlier version.
    pub(super) fn follow(&self, writer: &str, number: u64) -> Result<Option<Link>, BackupError> {
        let WriterId { name, link } = WriterId::parse(writer);
        let Some(link) = link else {
            return if self.is_named(name) { Ok(None) } else { Err(BackupError::OtherCopy) };
        };
        let record = Record::load(self.store, &document_of(link.chain))?;
        // A restored store has the records of its original, but other drives.
        let drives = self.store.drives().members().roster.drives.clone();
        let has_drive = drives.iter().any(|drive| name.starts_with(&format!("{drive}-")))
            || self.is_of_other_node(name);
        if !has_drive || !record.tokens.contains(&link.token) {
            return Err(BackupError::OtherCopy);
        }
        if self.has_twin_at(Path::new(&record.path)) {
            return Err(BackupError::Cloned(record.path));
        }
        let protected = if self.is_named(name) { link.protected } else { number };
        Ok(Some(Link { protected, ..link }))
    }

    /// Records the next link of a chain, or begins one. Returns the writer for the manifest.
    pub(super) async fn advance(&self, last: Option<Link>) -> Result<String, BackupError> {
        let chain = last.map_or_else(|| self.store.rand().next_u64(), |last| last.chain);
        let mut record = Record::load(self.store, &document_of(chain))?;
        // The token of the newest manifest must outlive any number of failed commits.
        if let Some(last) = last {
            record.tokens.retain(|token| *token != last.token);
            record.tokens.push(last.token);
        }
        record.path = self.path.to_string_lossy().into_owned();
        let protected = last.map_or(0, |last| last.protected);
        let token = record.extend(self.store, &document_of(chain)).await;
        let link = token.map(|token| Link { chain, token, protected }).or(last);
        Ok(WriterId { name: &self.name, link }.to_string())
    }

    /// Whether this copy of the store has had a name: by any of its drives, which come and go.
    fn is_named(&self, name: &str) -> bool {
        let members = self.store.drives().members();
        let is_by = |(slot, drive)| match members.pool(slot).and_then(|pool| pool.directory_name())
        {
            Some(own) => own == name,
            None => members.roster.is_many() && name.starts_with(&format!("{drive}-")),
        };
        name == self.name
            || (0..).zip(&members.roster.drives).any(is_by)
            || self.is_of_other_node(name)
    }

    /// Whether the name is that of another node of this cluster, or of a former one: any may have led.
    fn is_of_other_node(&self, name: &str) -> bool {
        self.store.cluster().is_some_and(|cluster| {
            cluster.topology().drives.values().any(|known| {
                known.node != cluster.node && name.starts_with(&format!("{}-", known.drive))
            })
        })
    }

    /// Whether the path leads to another directory that holds one of this store's drives.
    fn has_twin_at(&self, path: &Path) -> bool {
        let fs = &*self.store.world().file_system;
        if path == self.path || path.as_os_str().is_empty() {
            return false;
        }
        let Ok(Some(found)) = named_drive(fs, &DrivePaths::new(path)) else { return false };
        self.store.drives().serving().iter().any(|drive| {
            let own = drive.pool().paths().root();
            drive.pool().drive() == found && fs.folder_id(own).ok() != fs.folder_id(path).ok()
        })
    }
}
