//! Indexes that list all packages of a repository or a group.
//!
//! Publishing does not touch them. A reader compares the entity tags of all records and upstream
//! lists with those of the last generation, and generates a new one if they differ. So any number of
//! publications costs one generation, and a read-only replica needs nothing special.
//!
//! A generation reads one record or upstream list at a time, and holds little besides its result.

mod allowance;
mod compressed;
mod hosted;
mod memory;
mod pieces;
mod selector;
mod trust;
mod usage;
mod zstd_json;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use coffer_access::Repository;
use coffer_access::action::ReadPackage;
use coffer_package_types::RepositoryKind;
use coffer_storage_engine::object::{ETag, ObjectError};
use futures::future::BoxFuture;
use futures::stream::{self, BoxStream, StreamExt};
use hyper::{StatusCode, header};
use sha2::{Digest, Sha256};

use self::memory::{Download, Generation, Key};
use self::selector::Names;
use self::trust::Trust;
use crate::cache::{Cache, List};
use crate::changes::RepositoryKey;
use crate::failure::Failure;
use crate::group::{Holding, Members};
use crate::json;
use crate::package::PrivateVersions;
use crate::package::reservation::reserved_versions;
use crate::record::RECORDS;
use crate::service::{self, Answer, Call};
use crate::store::{FORMER, Reader, SUMMARIES};
use crate::text::hex;

pub(crate) use self::allowance::Allowance;
pub(crate) use self::compressed::{Compressed, Gzipped, Head, Tail};
pub(crate) use self::hosted::Hosted;
pub(crate) use self::memory::{Files, Indexes};
pub(crate) use self::pieces::{IndexFile, Pieces};
pub(crate) use self::selector::Selector;
pub(crate) use self::trust::Signed;
pub(crate) use self::usage::publish;
pub(crate) use self::zstd_json::ZstdJson;

/// The most bytes to which uploads may add up in the index of a hosted repository.
const HOSTED_MAX: u64 = 200 << 20;
/// The most bytes of the index of a group or a cache.
const MERGED_MAX: usize = 300 << 20;
/// A response holds a file of up to this size. It looks up each piece of a larger one.
const HELD_MAX: usize = 1 << 20;
/// The most packages in one of an upstream's lists.
pub(crate) const PACKAGES_MAX: usize = 500_000;

/// The most bytes to which an upstream's list of this size may decompress.
pub(crate) fn unpacked_max(packed: &[u8]) -> u64 {
    (500 * packed.len() as u64).clamp(64 << 20, 2 << 30)
}

/// What the index in one directory is made from.
pub(crate) struct Inputs<'a> {
    call: &'a Call<'a>,
    key: Key,
    members: Members<'a>,
    hosted: Vec<Reader>,
    pub(crate) caches: Vec<Cache>,
    /// What [`Self::verify`] has found.
    trust: Mutex<Trust>,
}

/// The part of a generation that runs on a thread.
pub(crate) type Build =
    Box<dyn FnOnce(&mut Selector, &mut Allowance) -> Result<Files, Failure> + Send>;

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
            members,
            trust: Mutex::default(),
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
        prepare: impl FnOnce(Hosted) -> BoxFuture<'p, Result<Build, Failure>>,
    ) -> Result<Answer, Failure> {
        let shared = Arc::clone(self.call.shared);
        let guard = shared.state::<Indexes>().lock_of(&self.key).lock_owned().await;
        let Survey { settings, stamp, mut names } = self.survey().await?;
        let lists: Vec<_> = lists.into_iter().map(|it| it.info.etag.clone()).collect();
        let previous =
            shared.state::<Indexes>().newest(&self.key, shared.config.world.clock.monotonic());
        let newest =
            previous.clone().filter(|it| it.stamp == stamp && it.trust.holds_at(shared.now()));
        if let Some(current) = &newest
            && current.lists == lists
            && current.until.is_none_or(|until| shared.now() < until)
        {
            drop(guard);
            return self.respond_from(current).await;
        }
        let hosted = self.hosted(&stamp, &names);
        names.taken = self.private_versions().await?;
        let build = match (prepare(hosted).await, newest) {
            // An upstream that is halfway through an update has a new list without the files that it names.
            (Err(failure), Some(last)) if failure.is_outage() => {
                for cache in &self.caches {
                    cache.note_unusable(&failure);
                }
                return self.respond_from(&last).await;
            }
            (build, _) => build?,
        };
        let trust = self.save_trust().await;
        let is_current = |it: &Arc<Generation>| it.until.is_none_or(|until| shared.now() < until);
        let earlier = previous.filter(is_current).and_then(|it| it.upstream.clone());
        let mut selector =
            Selector::new(names, self.caches.iter().map(Cache::rules).collect(), settings, earlier);
        let key = self.key.clone();
        // Uploads are limited instead, so that whatever a repository has stored can be served.
        let is_merged = !self.caches.is_empty() || self.hosted.len() > 1;
        let mut allowance = Allowance::new(if is_merged { MERGED_MAX } else { usize::MAX });
        let thread = shared.state::<Indexes>().thread(is_merged).await;
        // The thread keeps its result even if the client has given up by then.
        let work = move || {
            let (files, _guard) = (build(&mut selector, &mut allowance)?, guard);
            allowance.check()?;
            let (until, upstream) = (selector.until(), selector.into_upstream());
            let generation =
                Arc::new(Generation { key, stamp, lists, until, trust, upstream, files });
            shared
                .state::<Indexes>()
                .insert(Arc::clone(&generation), shared.config.world.clock.monotonic());
            Ok::<_, Failure>(generation)
        };
        self.respond_from(&*self.call.shared.on_thread("index", thread, work).await??).await
    }

    fn hosted(&self, stamp: &[u8], names: &Names) -> Hosted {
        let shared = self.call.shared;
        let now = shared.config.world.clock.monotonic();
        let pools = shared.state::<Indexes>().pools_of(&self.key.repository, stamp, now);
        let names =
            names.holdings.keys().map(|it| (it.clone(), names.resolve(it).hosted)).collect();
        Hosted { members: self.hosted.clone(), names, pools }
    }

    /// The hosted versions of the names that are merged with their upstream versions.
    async fn private_versions(&self) -> Result<BTreeMap<String, PrivateVersions>, Failure> {
        let (caller, mut all) = (&self.call.asker, BTreeMap::new());
        for name in &caller.repository.terms.sources.merge_upstream {
            all.insert(
                name.clone(),
                PrivateVersions::of(&self.hosted, caller.format(), name).await?,
            );
        }
        Ok(all)
    }

    async fn respond_from(&self, generation: &Generation) -> Result<Answer, Failure> {
        let file = generation.files.get(&self.call.path.join("/")).ok_or_else(Failure::no_path)?;
        let response = self.send(file.clone()).await;
        if self.call.asker.repository.kind() == RepositoryKind::Cache {
            return response;
        }
        for (member, failure) in &generation.trust.outdated {
            self.caches[*member].note_unusable(failure);
        }
        self.caches.iter().try_fold(response?, |response, cache| cache.finish(Ok(response)))
    }

    async fn send(&self, file: IndexFile) -> Result<Answer, Failure> {
        let first = file.pieces.first().and_then(|it| it.first());
        let is_text = first.is_some_and(u8::is_ascii_graphic);
        let plain_size = file.plain_size;
        let (size, sha256, pieces) = (file.size as u64, file.sha256, self.pieces(file));
        if let Some(size) = plain_size {
            let pieces = zstd_json::decompress(pieces);
            return self.call.streamed_listing("application/json", size, sha256, pieces).await;
        }
        if is_text {
            return self
                .call
                .streamed_listing("text/plain; charset=utf-8", size, sha256, pieces)
                .await;
        }
        let tag = ETag::new(hex(&sha256[..16]));
        let mut response = service::empty(StatusCode::NOT_MODIFIED);
        if !self.call.is_known(&tag) {
            response = service::streamed(pieces, size).await?;
            service::set(&mut response, header::CONTENT_LENGTH, size);
        }
        service::set(&mut response, header::ETAG, format!("\"{tag}\""));
        service::set(&mut response, header::CONTENT_TYPE, "application/octet-stream");
        Ok(response)
    }

    fn pieces(&self, file: IndexFile) -> BoxStream<'static, Result<Bytes, ObjectError>> {
        let numbers = stream::iter(0..file.pieces.len());
        if file.size <= HELD_MAX {
            return numbers.map(move |number| Ok(file.pieces[number].clone())).boxed();
        }
        let (key, path) = (self.key.clone(), self.call.path.join("/"));
        let download = Download { key, path, sha256: file.sha256 };
        let shared = Arc::clone(self.call.shared);
        let piece = move |number| {
            let now = shared.config.world.clock.monotonic();
            shared.state::<Indexes>().piece(&download, number, now).ok_or(ObjectError::Conflict)
        };
        numbers.map(piece).boxed()
    }

    async fn survey(&self) -> Result<Survey, Failure> {
        let (own, mut stamp) = (&self.call.asker.repository, Sha256::new());
        for sources in self.caches.iter().map(Cache::sources).chain([&own.terms.sources]) {
            stamp.update(json::bytes(sources));
        }
        let served_by = self.members.all_served().await?;
        // The first cache has the name anyway, so its downloads need no new index.
        stamp.update(json::bytes(&Vec::from_iter(served_by.iter().filter(|it| *it.1 > 0))));
        let settings = stamp.clone().finalize().to_vec();
        for secret in self.call.shared.access.connections(own).secrets.values() {
            stamp.update(secret.value.expose());
        }

        let mut holdings = BTreeMap::new();
        for (member, reader) in self.hosted.iter().enumerate() {
            for name in &own.terms.sources.merge_upstream {
                stamp.update(reserved_versions(reader, name).await?.concat());
            }
            // A record with only deleted versions does not hold a released name.
            for (prefix, holding) in [
                (RECORDS, None),
                (FORMER, Some(Holding::Deleted)),
                (SUMMARIES, Some(Holding::Published)),
            ] {
                let mut after = None;
                loop {
                    let page = reader.entries((prefix, ""), after.as_deref(), 1_000).await?;
                    for entry in page.entries {
                        stamp.update([&entry.path, "\0", entry.etag.as_str()].concat());
                        if let Some(holding) = holding {
                            holdings
                                .entry(entry.path)
                                .or_insert_with(|| vec![Holding::Nothing; self.hosted.len()])
                                [member] = holding;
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
        let names = Names {
            layout: self.members.layout().into_owned(),
            holdings,
            served_by,
            taken: BTreeMap::new(),
            format: self.call.asker.format(),
        };
        Ok(Survey { settings, stamp: stamp.finalize().to_vec(), names })
    }
}

struct Survey {
    /// A hash of what decides about the upstreams' packages, apart from the hosted ones.
    settings: Vec<u8>,
    /// A hash of that, the signing keys and the hosted packages.
    stamp: Vec<u8>,
    names: Names,
}
