//! The caches of the whole server, and their invalidation.
//!
//! A request may read a document, lose the race against a commit and its invalidation, and only then
//! put its result. To keep that result out, each invalidation gets a number, a request notes the
//! latest number when it starts, and a put is dropped if its package was invalidated since.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use coffer_access::Repository;
use coffer_repo_schema::CacheKind;
use coffer_repo_schema::value::Value;
use sha2::{Digest, Sha256};

use super::store::{Id, Store, Usage};
use crate::shared::Shared;

/// Packages share this many invalidation numbers. A collision only drops a put.
const SLOTS: usize = 4 << 10;

#[derive(Default)]
pub(crate) struct Caches {
    pub(crate) hits: AtomicU64,
    pub(crate) misses: AtomicU64,
    /// The number of the latest invalidation. It changes only under the lock.
    pub(super) generation: AtomicU64,
    contents: Mutex<Contents>,
}

pub(super) struct Contents {
    pub(super) store: Store<Value>,
    /// The latest invalidation of the packages and repositories that map to each slot.
    invalidated: Vec<u64>,
}

impl Default for Contents {
    fn default() -> Self {
        Self { store: Store::default(), invalidated: vec![0; SLOTS] }
    }
}

impl Caches {
    /// The memory that all entries take.
    pub(crate) fn memory(&self) -> u64 {
        self.contents().store.memory()
    }

    pub(super) fn contents(&self) -> MutexGuard<'_, Contents> {
        self.contents.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Contents {
    /// Whether a package or repository was invalidated after this generation.
    pub(super) fn is_stale(&self, id: Id, generation: u64) -> bool {
        self.invalidated[slot(id)] > generation
    }
}

/// Drops the entries of a package and those of routes without a package, or, with `None`, all entries
/// of the repository. Call it after a commit, also one whose outcome is unknown.
pub(crate) fn invalidate(shared: &Shared, repository: &Repository, package: Option<&str>) {
    let (caches, repository) = (shared.state::<Caches>(), repository_id(repository));
    let packages = package.map(|name| [Some(name), None].map(|it| package_id(repository, it)));
    let mut contents = caches.contents();
    let generation = caches.generation.fetch_add(1, Ordering::AcqRel) + 1;
    let Some(packages) = packages else {
        contents.invalidated[slot(repository)] = generation;
        contents.store.remove_packages(repository, Id::MIN..=Id::MAX);
        return;
    };
    for package in packages {
        contents.invalidated[slot(package)] = generation;
        contents.store.remove_packages(repository, package..=package);
    }
}

/// What one cache of a repository holds.
pub(crate) fn usage(shared: &Shared, repository: &Repository, kind: CacheKind) -> Usage {
    let mut contents = shared.state::<Caches>().contents();
    contents.store.expire(shared.config.world.clock.monotonic());
    contents.store.usage(repository_id(repository), kind)
}

fn slot(id: Id) -> usize {
    usize::try_from(id % SLOTS as Id).expect("less than SLOTS")
}

pub(super) fn repository_id(repository: &Repository) -> Id {
    let created = repository.created.as_millis().to_le_bytes();
    IdHasher::default().part(repository.name.as_str()).part(created).finish()
}

pub(super) fn package_id(repository: Id, package: Option<&str>) -> Id {
    let hasher = IdHasher::default().part(repository.to_le_bytes());
    package.into_iter().fold(hasher, IdHasher::part).finish()
}

/// Hashes a sequence of parts. Callers choose keys and headers, so collisions must be infeasible.
#[derive(Default)]
pub(super) struct IdHasher(Sha256);

impl IdHasher {
    pub(super) fn part(self, part: impl AsRef<[u8]>) -> Self {
        let part = part.as_ref();
        Self(self.0.chain_update((part.len() as u64).to_le_bytes()).chain_update(part))
    }

    pub(super) fn finish(self) -> Id {
        let digest = self.0.finalize();
        Id::from_le_bytes(*digest.first_chunk().expect("SHA-256 has 32 bytes"))
    }
}
