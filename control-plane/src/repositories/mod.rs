//! Creating, changing and deleting repositories.

mod connections;
mod names;

use std::sync::Arc;

use coffer_access::action::AdministerRepository;
use coffer_access::internal::DirectoryWriter;
use coffer_access::model::repository::RepositoryIndex;
use coffer_access::record::{self, CONNECTIONS, REPOSITORY};
use coffer_access::{
    Access, Authorized, ConnectionChange, PackageOf, Repository, RepositoryConnections, documents,
};
use coffer_package_types::RepositoryKind;
use coffer_storage_engine::documents::DocumentError;
use coffer_types::{AccountName, AuditTopic, BucketName, RepositoryName};
use futures::future::BoxFuture;

use crate::changes::ChangeQueue;

/// How many repositories an account may have.
const REPOSITORIES_MAX: usize = 1_000;

type Proof = Authorized<AdministerRepository, PackageOf>;

/// Why a repository was not stored.
#[derive(Debug, thiserror::Error)]
pub enum RepositoryError {
    /// Another one has the name.
    #[error("a repository is already named {0}: choose another name")]
    NameTaken(RepositoryName),
    /// Another account has deleted a repository of that name, or was given the name.
    #[error(
        "the name {0} is reserved for another account: choose another name, or ask an \
         administrator of the root account to run `coffer registry reserve`"
    )]
    Reserved(RepositoryName),
    /// A name cannot be reserved while a repository has it.
    #[error("the repository {0} exists, and its name stays with its account until it is deleted")]
    InUse(RepositoryName),
    /// A name was to be reserved for an unknown account.
    #[error("there is no account {0}")]
    NoAccount(AccountName),
    /// Its keys would be those of another one.
    #[error("these keys belong to the repository {0}: choose another prefix or bucket")]
    Overlaps(RepositoryName),
    /// Another one answers at one of its host names.
    #[error("another repository uses the host name {0}: remove it there first")]
    HostTaken(String),
    /// Another one is served at one of its old paths.
    #[error("another repository has the old path {0}: remove it there first")]
    OldPathTaken(String),
    /// Its bucket has object lock.
    #[error(
        "the bucket {0} has object lock, and a repository has to delete its own files: choose \
         another bucket"
    )]
    Locked(BucketName),
    /// The account has too many.
    #[error("an account can have at most {REPOSITORIES_MAX} repositories")]
    TooMany,
    /// It would have too many secrets, or one that is too long.
    #[error(
        "a repository can have at most {} secrets of {} bytes each",
        RepositoryConnections::SECRETS_MAX,
        RepositoryConnections::SECRET_BYTES_MAX
    )]
    SecretLimit,
    /// A group names something that cannot be its member.
    #[error(
        "the repository {0} cannot be a member: it must be a hosted repository or a cache, of the group's format and account"
    )]
    InvalidMember(RepositoryName),
    /// A group still needs it.
    #[error("the repository is a member of the group {0}: remove it there first")]
    InGroup(RepositoryName),
    /// It is not as the caller has found it.
    #[error("the repository was just modified or deleted: try again")]
    Changed,
    /// It could not be stored.
    #[error(transparent)]
    Store(#[from] DocumentError),
}

/// Creates, changes and deletes package repositories. Cheap to clone. A change that has begun is
/// finished even if its future is dropped.
#[derive(Clone)]
pub struct Repositories {
    changes: ChangeQueue,
}

impl Repositories {
    /// For the store of this queue.
    pub fn new(changes: ChangeQueue) -> Self {
        Self { changes }
    }

    /// Whether the repository of this proof could be created now.
    pub fn check_new_repository(&self, create: &Proof) -> Result<(), RepositoryError> {
        let new = &create.input().repository;
        check_no_lock(&self.changes.access, new)?;
        check(&self.changes.access.snapshot().repositories, None, Some(new))?;
        self.check_reservation(new)
    }

    /// Stores the repository of this proof as a new one, with its secrets.
    pub fn create_repository(
        &self,
        create: Proof,
        secrets: Vec<ConnectionChange>,
    ) -> BoxFuture<'_, Result<(), RepositoryError>> {
        Box::pin(async move {
            let new = Some(Arc::clone(&create.input().repository));
            self.changes
                .run(Box::pin(self.clone().store_repository(create, None, new, secrets)))
                .await
        })
    }

    /// Gives a repository other terms and secrets, and returns it.
    pub fn change_repository(
        &self,
        change: Proof,
        terms: coffer_access::RepositoryTerms,
        secrets: Vec<ConnectionChange>,
    ) -> BoxFuture<'_, Result<Arc<Repository>, RepositoryError>> {
        Box::pin(async move {
            let old = Arc::clone(&change.input().repository);
            let new = Arc::new(Repository { terms, ..Repository::clone(&old) });
            let stored = Some(Arc::clone(&new));
            self.changes
                .run(Box::pin(self.clone().store_repository(change, Some(old), stored, secrets)))
                .await?;
            Ok(new)
        })
    }

    /// Removes a repository with its connections. Its objects stay, and its account keeps the name.
    pub fn delete_repository(&self, delete: Proof) -> BoxFuture<'_, Result<(), RepositoryError>> {
        Box::pin(async move {
            let old = Some(Arc::clone(&delete.input().repository));
            self.changes
                .run(Box::pin(self.clone().store_repository(delete, old, None, Vec::new())))
                .await
        })
    }

    async fn store_repository(
        self,
        proof: Proof,
        old: Option<Arc<Repository>>,
        new: Option<Arc<Repository>>,
        secrets: Vec<ConnectionChange>,
    ) -> Result<(), RepositoryError> {
        let _exclusive = self.changes.access.lock_or_repository.lock().await;
        let all = Arc::clone(&self.changes.access.snapshot().repositories);
        match &old {
            Some(old) => check(&all, Some(&**old), new.as_deref())?,
            None => self.check_new_repository(&proof)?,
        }
        let name = &proof.input().repository.name;
        let mut entry = self.changes.access.entry(AuditTopic::Buckets, &proof);
        let shown =
            |it: &Option<Arc<Repository>>| it.iter().flat_map(|it| it.properties()).collect();
        (entry.before, entry.after) = (shown(&old), shown(&new));
        let is_deleted = new.is_none();
        let mut puts = match &new {
            Some(new) => vec![documents::write(REPOSITORY, name, record::encode_repository(new))],
            None => vec![
                documents::remove(REPOSITORY, name),
                documents::remove(CONNECTIONS, name),
                names::reservation(name, proof.input().repository.owner),
            ],
        };
        let before = self.changes.access.connections(&proof.input().repository);
        let mut connections = RepositoryConnections::clone(&before);
        for change in secrets {
            connections.apply(change);
        }
        let connections = Some(connections).filter(|it| *it != *before);
        if let Some(connections) = &connections {
            if !connections.is_within_limits() {
                return Err(RepositoryError::SecretLimit);
            }
            entry.before.extend(before.properties(&before));
            entry.after.extend(connections.properties(&before));
            puts.push(documents::write(CONNECTIONS, name, record::encode_connections(connections)));
        }
        // A repository has to be closed to the public on a full drive, too.
        let store = self.changes.store.asked_by(proof.asker());
        let store = if old.is_some() { store.urgent() } else { store };
        store.commit(puts, &entry).await?;
        let others = all.by_name.values().filter(|it| it.name != *name).cloned();
        let all = Arc::new(others.chain(new).collect());
        self.changes.access.change(|directory| {
            directory.repositories = all;
            if let Some(connections) = connections {
                Arc::make_mut(&mut directory.connections)
                    .insert(name.to_string(), Arc::new(connections));
            }
            if is_deleted {
                Arc::make_mut(&mut directory.connections).remove(name.as_str());
                // Its self-registered users lose their permissions.
                directory.grant();
            }
        });
        Ok(())
    }
}

fn check_no_lock(access: &Access, repository: &Repository) -> Result<(), RepositoryError> {
    if access.lookup().is_some_and(|lookup| lookup.has_object_lock(&repository.bucket)) {
        return Err(RepositoryError::Locked(repository.bucket.clone()));
    }
    Ok(())
}

/// Whether `new` can take the place of `old`.
fn check(
    all: &RepositoryIndex,
    old: Option<&Repository>,
    new: Option<&Repository>,
) -> Result<(), RepositoryError> {
    let name = &old.or(new).expect("one of them is given").name;
    match (all.by_name.get(name.as_str()), old) {
        (Some(_), None) => return Err(RepositoryError::NameTaken(name.clone())),
        (now, old) if now.map(|it| &**it) != old => return Err(RepositoryError::Changed),
        _ => {}
    }
    let Some(new) = new else {
        let group = all.by_name.values().find(|it| it.terms.sources.members.contains(name));
        return group.map_or(Ok(()), |group| Err(RepositoryError::InGroup(group.name.clone())));
    };
    for member in &new.terms.sources.members {
        let fits = |it: &Arc<Repository>| {
            (it.format, it.owner) == (new.format, new.owner) && it.kind() != RepositoryKind::Group
        };
        if !all.by_name.get(member.as_str()).is_some_and(fits) {
            return Err(RepositoryError::InvalidMember(member.clone()));
        }
    }
    let others = || all.by_name.values().filter(|other| other.name != new.name);
    let own = others().filter(|other| other.owner == new.owner);
    if let Some(other) = own.clone().find(|other| other.overlaps(&new.bucket, &new.prefix)) {
        return Err(RepositoryError::Overlaps(other.name.clone()));
    }
    let mut hosts = others().flat_map(|other| &other.terms.hosts);
    if let Some(host) = hosts.find(|host| new.terms.hosts.contains(host)) {
        return Err(RepositoryError::HostTaken(host.clone()));
    }
    let mut old_paths = others().flat_map(|other| &other.terms.sources.old_paths);
    if let Some(path) = old_paths.find(|path| new.terms.sources.old_paths.contains(path)) {
        return Err(RepositoryError::OldPathTaken(path.clone()));
    }
    if own.count() >= REPOSITORIES_MAX {
        return Err(RepositoryError::TooMany);
    }
    Ok(())
}
