//! Indexes that list all packages of a repository or a group.
//!
//! Publishing does not touch them. A reader compares the entity tags of all records and upstream
//! lists with those of the last generation, and generates a new one if they differ. So any number of
//! publications costs one generation, and a read-only replica needs nothing special.

mod compressed;
mod memory;

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use coffer_access::Repository;
use coffer_access::action::ReadPackage;
use coffer_package_types::RepositoryKind;
use coffer_types::Timestamp;
use futures::future::BoxFuture;
use hyper::StatusCode;
use sha2::{Digest, Sha256};

use self::memory::{Generation, Key};
use crate::cache::Rules;
use crate::cache::{Cache, LISTS, List};
use crate::changes::RepositoryKey;
use crate::failure::{Failure, Kind};
use crate::group::Members;
use crate::json;
use crate::record::{RECORDS, Record};
use crate::service::{self, Answer, Call};
use crate::store::{FORMER, Reader, SUMMARIES};

pub(crate) use self::compressed::{Compressed, Gzipped};
pub(crate) use self::memory::{Files, IndexFile, Indexes};

/// The most bytes to which an upstream's index may decompress.
pub(crate) const UNPACKED_MAX: u64 = 2 << 30;
/// The most packages in one of its lists.
pub(crate) const PACKAGES_MAX: usize = 500_000;

/// A package of a hosted member, without its yanked versions.
pub(crate) struct Hosted {
    pub(crate) reader: Reader,
    pub(crate) record: Record,
}

/// What the index in one directory is made from.
pub(crate) struct Inputs<'a> {
    call: &'a Call<'a>,
    key: Key,
    hosted: Vec<Reader>,
    pub(crate) caches: Vec<Cache>,
}

/// Decides which packages of the caches are listed.
pub(crate) struct Selector {
    /// The cache that supplies each name; `None` if it is ours.
    owners: HashMap<String, Option<usize>>,
    claims: Vec<String>,
    rules: Vec<Rules>,
}

impl Selector {
    pub(crate) fn is_ours(&self, name: &str) -> bool {
        self.owners.get(name) == Some(&None)
            || self.claims.iter().any(|prefix| name.starts_with(prefix))
    }

    /// Offer the caches in their order: the first that has a name keeps it.
    pub(crate) fn admits(
        &mut self,
        cache: usize,
        name: &str,
        version: &str,
        published: Option<Timestamp>,
    ) -> bool {
        self.rules[cache].allows(name, LISTS)
            && !self.is_ours(name)
            && *self.owners.entry(name.to_owned()).or_insert(Some(cache)) == Some(cache)
            && self.rules[cache].keeps(name, version, published)
    }
}

/// The part of a generation that runs on a thread.
pub(crate) type Build = Box<dyn FnOnce(&mut Selector) -> Result<Files, Failure> + Send>;

impl<'a> Inputs<'a> {
    /// Fails unless the caller may read all packages of all members.
    pub(crate) fn open(call: &'a Call<'a>, directory: &str) -> Result<Self, Failure> {
        call.require_group_access()?;
        let members = Members::of(call.shared, &call.asker.repository)?;
        let open = |member: &Arc<Repository>| {
            let caller = call.at(member).asker;
            caller.require_on_all(ReadPackage)?;
            caller.read(None)
        };
        Ok(Self {
            call,
            key: Key {
                repository: RepositoryKey::of(&call.asker.repository),
                directory: directory.to_owned(),
            },
            hosted: members.hosted.iter().map(open).collect::<Result<_, _>>()?,
            caches: members
                .caches
                .iter()
                .map(|it| Cache::open(call, open(it)?))
                .collect::<Result<_, _>>()?,
        })
    }

    /// Responds from a generation in memory, for files that must match what the client has just read.
    pub(crate) async fn respond_unchanged(&self) -> Result<Option<Answer>, Failure> {
        match self.call.shared.state::<Indexes>().file(&self.key, &self.call.path.join("/")) {
            Some(file) => self.send(file).await.map(Some),
            None => Ok(None),
        }
    }

    /// Responds with a file of the current index. `prepare` is called if that has to be generated.
    pub(crate) async fn respond<'p>(
        &self,
        lists: Vec<&List>,
        prepare: impl FnOnce(Vec<Hosted>) -> BoxFuture<'p, Result<Build, Failure>>,
    ) -> Result<Answer, Failure> {
        let shared = Arc::clone(self.call.shared);
        let guard = shared.state::<Indexes>().lock_of(&self.key).lock_owned().await;
        let (stamp, names) = self.survey().await?;
        let lists: Vec<_> = lists.into_iter().map(|it| it.info.etag.clone()).collect();
        let newest = shared
            .state::<Indexes>()
            .newest(&self.key, shared.config.world.clock.monotonic())
            .filter(|it| it.stamp == stamp);
        if let Some(current) = &newest
            && current.lists == lists
            && current.until.is_none_or(|until| shared.now() < until)
        {
            drop(guard);
            return self.respond_from(current).await;
        }
        let build = match (prepare(self.records(&names).await?).await, newest) {
            // An upstream that is halfway through an update has a new list without the files that it names.
            (Err(failure), Some(last))
                if matches!(failure.kind, Kind::BadGateway | Kind::GatewayTimeout) =>
            {
                for cache in &self.caches {
                    cache.note_unusable(&failure);
                }
                return self.respond_from(&last).await;
            }
            (build, _) => build?,
        };
        let mut selector = Selector {
            owners: names.into_keys().map(|name| (name, None)).collect(),
            claims: self.call.asker.repository.terms.sources.claims.clone(),
            rules: self.caches.iter().map(Cache::rules).collect(),
        };
        let key = self.key.clone();
        // The thread keeps its result even if the client has given up by then.
        let work = move || {
            let (files, _guard) = (build(&mut selector)?, guard);
            let until = selector.rules.iter().filter_map(|it| it.changes_at).min();
            let generation = Arc::new(Generation { key, stamp, lists, until, files });
            shared
                .state::<Indexes>()
                .insert(Arc::clone(&generation), shared.config.world.clock.monotonic());
            Ok::<_, Failure>(generation)
        };
        self.respond_from(&*self.call.shared.blocking(work).await??).await
    }

    async fn respond_from(&self, generation: &Generation) -> Result<Answer, Failure> {
        let file = generation.files.get(&self.call.path.join("/")).ok_or_else(Failure::no_path)?;
        let response = self.send(file.clone()).await;
        if self.call.asker.repository.kind() == RepositoryKind::Cache {
            return response;
        }
        self.caches.iter().try_fold(response?, |response, cache| cache.finish(Ok(response)))
    }

    async fn send(&self, file: IndexFile) -> Result<Answer, Failure> {
        if file.bytes.first().is_some_and(u8::is_ascii_graphic) {
            return self
                .call
                .hashed_listing("text/plain; charset=utf-8", file.bytes, file.sha256)
                .await;
        }
        Ok(service::with_type(StatusCode::OK, "application/octet-stream", file.bytes))
    }

    /// The stamp of the settings and the hosted packages, and the hosted member that owns each name.
    async fn survey(&self) -> Result<(Vec<u8>, BTreeMap<String, usize>), Failure> {
        let (own, mut stamp, mut names) =
            (&self.call.asker.repository, Sha256::new(), BTreeMap::new());
        for sources in self.caches.iter().map(Cache::sources).chain([&own.terms.sources]) {
            stamp.update(json::bytes(sources));
        }
        for secret in self.call.shared.access.connections(own).secrets.values() {
            stamp.update(secret.value.expose());
        }

        for (member, reader) in self.hosted.iter().enumerate() {
            for prefix in [RECORDS, SUMMARIES, FORMER] {
                let mut after = None;
                loop {
                    let page = reader.entries((prefix, ""), after.as_deref(), 1_000).await?;
                    for entry in page.entries {
                        stamp.update([&entry.path, "\0", entry.etag.as_str()].concat());
                        // A record with only deleted versions does not hold a released name.
                        if prefix != RECORDS {
                            names.entry(entry.path).or_insert(member);
                        }
                    }
                    after = page.next;
                    if after.is_none() {
                        break;
                    }
                    coffer_http_common::yield_now().await;
                }
            }
        }
        Ok((stamp.finalize().to_vec(), names))
    }

    async fn records(&self, names: &BTreeMap<String, usize>) -> Result<Vec<Hosted>, Failure> {
        let mut all = Vec::new();
        for (name, member) in names {
            let reader = self.hosted[*member].clone();
            if let Some((mut record, _)) = reader.record(name).await? {
                record.versions.retain(|it| it.yanked.is_none());
                all.push(Hosted {
                    reader,
                    record: Record {
                        name: record.name,
                        versions: record.versions,
                        ..Record::default()
                    },
                });
            }
            coffer_http_common::yield_now().await;
        }
        Ok(all)
    }
}
