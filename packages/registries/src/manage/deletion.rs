//! Deleting a repository, and counting what that would cost.
//!
//! Lifecycle rules skip the objects of a repository. Objects that it leaves behind lose that
//! protection, and by then most of them are overdue.

use std::sync::Arc;
use std::time::Duration;

use coffer_access::action::AdministerRepository;
use coffer_access::{Denied, Repository};
use coffer_storage_engine::backoff::Backoff;
use coffer_storage_engine::bucket::BucketError;
use coffer_storage_engine::lifecycle::{Filter, LifecycleRules};
use coffer_storage_engine::object::list::{ListEntry, ObjectSummary};
use coffer_storage_engine::object::{ObjectError, ReadCondition};
use coffer_storage_engine::replica::LeaderTerm;
use coffer_types::{AccountName, RepositoryName};
use futures::future::BoxFuture;
use tokio::sync::oneshot;

use super::Caller;
use super::repositories::is_empty;
use crate::failure::{Failure, Kind};
use crate::registries::{Registries, format_of};
use crate::store::{Reader, RepositoryCaller, SUMMARIES, Writer};

const PAGE: usize = 1_000;
/// The pauses while a bucket has too many deletions in progress.
const DROP_BACKOFF: Backoff = Backoff::new(Duration::from_millis(100), Duration::from_secs(1));
/// The command line waits 30 seconds for a response, and must learn which objects remain.
const DROP_TIMEOUT: Duration = Duration::from_secs(20);

/// What becomes of the objects of a deleted repository.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Disposal {
    /// They are deleted, but only if the repository is empty. Those of a replica stay.
    Unspecified,
    /// They stay.
    Keep {
        /// Whether a lifecycle rule of the bucket may then delete them.
        allow_expiry: bool,
    },
    /// They are deleted.
    Delete,
}

/// What a repository holds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Contents {
    /// The number of listed packages.
    pub packages: u64,
    /// The number of objects.
    pub objects: u64,
    /// Their size.
    pub bytes: u64,
    /// How many of them match a lifecycle rule that expires objects.
    pub expiring: u64,
}

impl Registries {
    /// Counts the contents of a repository.
    pub fn contents<'a>(
        &'a self,
        caller: &'a Caller,
        name: &'a RepositoryName,
    ) -> BoxFuture<'a, Result<Contents, Failure>> {
        Box::pin(async move {
            let writer = self.asker(caller, name)?.write(AdministerRepository, None)?;
            count(&writer, &expiring_filters(&writer)?).await
        })
    }

    /// Deletes a repository.
    pub fn delete<'a>(
        &'a self,
        caller: &'a Caller,
        name: &'a RepositoryName,
        mut disposal: Disposal,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            let administrator = self.asker(caller, name)?;
            let delete = administrator.authorize(AdministerRepository, None)?;
            let objects = match self.shared.store.write_repository(&delete) {
                Err(BucketError::NotFound(_)) => None,
                opened => Some(Writer::new(&self.shared, opened?.urgent(), None)),
            };
            if let Some(writer) = &objects {
                if disposal == Disposal::Unspecified && writer.objects.is_replica()? {
                    disposal = Disposal::Keep { allow_expiry: false };
                }
                admit(writer, disposal).await?;
            }
            if self.shared.is_dry_run() {
                return self.require_in_no_group(name);
            }
            // In this order, a crash leaves objects without a repository, which a new one can take over.
            self.shared.repositories.delete_repository(delete).await?;
            self.shared.names.forget(&administrator.repository);
            format_of(administrator.repository.format).forget(&administrator);
            if let Some(writer) = objects.filter(|_| !matches!(disposal, Disposal::Keep { .. })) {
                drop_in_task(writer).await?;
            }
            Ok(())
        })
    }

    /// Reserves a name that no repository has for an account, whichever account had it before.
    pub fn reserve_name<'a>(
        &'a self,
        caller: &'a Caller,
        name: &'a RepositoryName,
        account: AccountName,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            let root = self.shared.access.root().ok_or(Denied::NotRoot)?;
            let placeholder = Arc::new(Repository::placeholder(name.clone(), root.id));
            let administrator = RepositoryCaller::new(&self.shared, placeholder, caller.sender());
            let proof = administrator.authorize(AdministerRepository, None)?;
            self.shared.repositories.reserve_name(proof, account).await?;
            Ok(())
        })
    }

    /// A real deletion checks this in its commit.
    fn require_in_no_group(&self, name: &RepositoryName) -> Result<(), Failure> {
        let all = self.shared.access.repositories();
        all.iter().find(|it| it.terms.sources.members.contains(name)).map_or(Ok(()), |group| {
            let message = format!("{name} is a member of {}: remove it there first", group.name);
            Err(Failure::new(Kind::Conflict, message))
        })
    }
}

/// Continues if the client leaves, because a request for a deleted repository cannot be repeated.
async fn drop_in_task(writer: Writer) -> Result<(), Failure> {
    let (shared, (sender, result)) = (Arc::clone(&writer.shared), oneshot::channel());
    let stopping = Failure::new(Kind::Unavailable, "the server is stopping");
    let stopping = objects_remain(writer.repository(), stopping);
    let work = async move { drop(sender.send(drop_objects(&writer).await)) };
    shared.spawn("repository deletion", Box::pin(LeaderTerm::inherit(work)));
    result.await.unwrap_or(Err(stopping))
}

async fn drop_objects(writer: &Writer) -> Result<(), Failure> {
    let (world, old) = (&writer.shared.config.world, writer.repository());
    let (deadline, mut backoff) = (world.clock.monotonic() + DROP_TIMEOUT, DROP_BACKOFF);
    loop {
        match writer.objects.drop_all().await {
            Err(BucketError::TooManyDrops(_)) if world.clock.monotonic() < deadline => {}
            result => return result.map_err(|error| objects_remain(old, error.into())),
        }
        world.runtime.sleep(backoff.next_pause()).await;
        // Each attempt deletes all that the prefix has by then.
        let all = writer.shared.access.repositories();
        if let Some(new) = all.iter().find(|it| it.overlaps(&old.bucket, &old.prefix)) {
            let message = format!(
                "the repository {} is deleted, but its objects remain in {}/{}, because the new \
                 repository {} uses that prefix",
                old.name, old.bucket, old.prefix, new.name
            );
            return Err(Failure::new(Kind::Conflict, message));
        }
    }
}

fn objects_remain(Repository { name, bucket, prefix, .. }: &Repository, cause: Failure) -> Failure {
    let message = format!(
        "the repository {name} is deleted, but its objects remain in {bucket}/{prefix} ({cause}): \
         remove them with `coffer bucket empty {bucket} --prefix '{prefix}'`"
    );
    Failure { message: message.into(), ..cause }
}

/// Fails if objects would be lost that the caller has not given up.
async fn admit(writer: &Writer, disposal: Disposal) -> Result<(), Failure> {
    let message = match disposal {
        Disposal::Unspecified if !is_empty(writer).await? => {
            "the repository is not empty: say what becomes of its objects, with --objects keep or \
             --objects delete"
                .to_owned()
        }
        Disposal::Delete if writer.objects.is_replica()? => {
            "the repository is a read-only replica: use --objects keep, or promote it first"
                .to_owned()
        }
        Disposal::Keep { allow_expiry: false } => {
            let filters = expiring_filters(writer)?;
            if filters.is_empty() {
                return Ok(());
            }
            let Contents { objects, expiring, .. } = count(writer, &filters).await?;
            if expiring == 0 {
                return Ok(());
            }
            format!(
                "the lifecycle rules of the bucket {} would delete {expiring} of the {objects} kept \
                 objects: change the rules first, or accept that with --yes (allowExpiry in the API)",
                writer.repository().bucket
            )
        }
        _ => return Ok(()),
    };
    Err(Failure::new(Kind::Conflict, message))
}

/// The filters of the rules that can expire the repository's objects.
fn expiring_filters(reader: &Reader) -> Result<Vec<Filter>, Failure> {
    let (rules, own) = (reader.0.lifecycle()?, reader.0.repository().prefix.as_str());
    let rules = rules.iter().flat_map(LifecycleRules::rules);
    let filters = rules.filter(|it| it.is_enabled && it.expiry.is_some()).map(|it| &it.filter);
    let overlaps = |prefix: &str| own.starts_with(prefix) || prefix.starts_with(own);
    Ok(filters.filter(|it| overlaps(it.key_prefix())).cloned().collect())
}

fn matches_key_and_size(filter: &Filter, object: &ObjectSummary) -> bool {
    object.key.as_str().starts_with(filter.key_prefix())
        && filter.larger_than.is_none_or(|size| object.size > size)
        && filter.smaller_than.is_none_or(|size| object.size < size)
}

/// Whether any filter matches. A repository sets no tags, but its administrators can.
async fn is_expiring(
    reader: &Reader,
    filters: &[Filter],
    object: &ObjectSummary,
) -> Result<bool, Failure> {
    let candidates: Vec<_> = filters.iter().filter(|it| matches_key_and_size(it, object)).collect();
    if candidates.is_empty() {
        return Ok(false);
    }
    if candidates.iter().any(|filter| filter.tags.is_empty()) {
        return Ok(true);
    }
    let path = &object.key.as_str()[reader.0.repository().prefix.len()..];
    let tags = match reader.0.head(path, ReadCondition::default()).await {
        Ok(version) => version.attributes.map(|it| it.tags).unwrap_or_default(),
        // It was deleted after the listing.
        Err(ObjectError::NoSuchKey { .. }) => return Ok(false),
        // Without its key, its tags are unknown, and a needless warning is the lesser harm.
        Err(ObjectError::Encryption(_)) => return Ok(true),
        Err(error) => return Err(error.into()),
    };
    Ok(candidates.iter().any(|filter| filter.tags.iter().all(|tag| tags.contains(tag))))
}

pub(super) async fn count(reader: &Reader, filters: &[Filter]) -> Result<Contents, Failure> {
    let summaries = [&reader.0.repository().prefix, SUMMARIES].concat();
    let (mut contents, mut after) = (Contents::default(), None);
    loop {
        let page = reader.0.list(("", ""), after, PAGE).await?;
        for entry in page.entries {
            let ListEntry::Item(object) = entry else { continue };
            contents.packages += u64::from(object.key.as_str().starts_with(&summaries));
            contents.objects += 1;
            contents.bytes += object.size;
            contents.expiring += u64::from(is_expiring(reader, filters, &object).await?);
        }
        after = page.next;
        if after.is_none() {
            return Ok(contents);
        }
        coffer_http_common::yield_now().await;
    }
}
