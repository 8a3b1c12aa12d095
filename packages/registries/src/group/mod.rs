//! The members of a group, and which of them owns a name.

mod resolve;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use coffer_access::{Repository, RepositoryTerms};
use coffer_package_types::{Capabilities, RepositoryKind};
use serde::Deserialize;

use self::resolve::Member;
pub(crate) use self::resolve::{Facts, Holding, Layout, Reason, Resolution};
use crate::cache::UPSTREAM_SECRET;
use crate::failure::{Failure, Kind};
use crate::package::reservation::RESERVATIONS;
use crate::record::RECORDS;
use crate::shared::Shared;
use crate::store::{Expect, FORMER, Reader, SUMMARIES, Writer};

/// The members of a group, in their order. Any other repository is its own only member.
pub(crate) struct Members<'a> {
    shared: &'a Arc<Shared>,
    group: &'a Arc<Repository>,
    pub(crate) hosted: Vec<Arc<Repository>>,
    pub(crate) caches: Vec<Arc<Repository>>,
}

impl<'a> Members<'a> {
    pub(crate) fn of(shared: &'a Arc<Shared>, group: &'a Arc<Repository>) -> Result<Self, Failure> {
        let find = |name: &str| {
            let member = shared.access.repository(name).filter(|it| {
                (it.format, it.owner) == (group.format, group.owner)
                    && it.kind() != RepositoryKind::Group
            });
            member.ok_or_else(|| {
                Failure::new(Kind::Unavailable, format!("the member {name} is gone: try again"))
            })
        };
        let mut all = group
            .terms
            .sources
            .members
            .iter()
            .map(|it| find(it.as_str()))
            .collect::<Result<Vec<_>, _>>()?;
        if all.is_empty() {
            all.push(Arc::clone(group));
        }
        let hosted = all.extract_if(.., |it| it.kind() == RepositoryKind::Hosted).collect();
        Ok(Self { shared, group, hosted, caches: all })
    }

    /// Whether a client can do without a key.
    pub(crate) fn are_public(&self) -> bool {
        self.group.terms.is_public
            && self.hosted.iter().chain(&self.caches).all(|it| it.terms.is_public)
    }

    /// Opens a member without authorization: who serves a name must not depend on who asks.
    pub(crate) fn open(&self, member: &Arc<Repository>) -> Result<Reader, Failure> {
        Ok(Reader::new(self.shared, (*self.shared.store.maintain_repository(member)?).clone()))
    }

    fn writer(&self) -> Result<Writer, Failure> {
        Ok(Writer::new(self.shared, self.shared.store.maintain_repository(self.group)?, None))
    }

    pub(crate) fn layout(&self) -> Layout<'a> {
        let [hosted, caches] =
            [&self.hosted, &self.caches].map(|all| all.iter().map(Member::of).collect());
        Layout { sources: Cow::Borrowed(&self.group.terms.sources), hosted, caches }
    }

    pub(crate) async fn resolve(
        &self,
        name: &str,
        registry: Option<&str>,
    ) -> Result<Resolution, Failure> {
        let holdings = &self.holdings(name).await?;
        let served_by = if self.remembers_caches() {
            let paths: Vec<_> = self.caches.iter().map(|it| served_path(it, name)).collect();
            self.shared.store.maintain_repository(self.group)?.first_existing(&paths)?
        } else {
            None
        };
        Ok(self.layout().resolve(Facts { name, holdings, served_by, registry }))
    }

    /// What each hosted member has under a name, or else under the nearest one that owns it.
    async fn holdings(&self, package: &str) -> Result<Vec<Holding>, Failure> {
        let owns_subpaths = self.shared.conventions(self.group.format).profile().owns_subpaths;
        let mut next = Some(package);
        while let Some(name) = next {
            let mut all = Vec::new();
            for member in &self.hosted {
                let paths = [SUMMARIES, FORMER].map(|prefix| [prefix, name].concat());
                let reader = self.open(member)?;
                all.push(match reader.0.first_existing(&paths)? {
                    Some(0) if reader.has_only_attachments(name).await? => Holding::Attachments,
                    Some(0) => Holding::Published,
                    Some(_) => Holding::Deleted,
                    None => Holding::Nothing,
                });
            }
            if all.iter().any(|it| *it != Holding::Nothing) {
                return Ok(all);
            }
            next = name.rsplit_once('/').filter(|_| owns_subpaths).map(|(parent, _)| parent);
        }
        Ok(Vec::new())
    }

    /// Whether a name stays with the cache that first served it. A signed index decides for each suite
    /// or directory instead.
    pub(crate) fn remembers_caches(&self) -> bool {
        self.caches.len() > 1 && !Capabilities::of(self.group.format).has_signed_indexes
    }

    /// Records the cache that has served a name, unless another has done so meanwhile.
    pub(crate) async fn note_served(
        &self,
        cache: &Arc<Repository>,
        name: &str,
    ) -> Result<(), Failure> {
        let writer = self.writer()?;
        let mut commit = writer.begin();
        for member in &self.caches {
            commit.require(&served_path(member, name), Expect::Nothing)?;
        }
        commit.put_empty(&served_path(cache, name)).await?;
        commit.try_finish(&[]).await.map(drop)
    }

    /// A group with one cache records nothing. Before it gets another member, this keeps the names that
    /// the cache holds with it.
    pub(crate) async fn note_held_names(&self) -> Result<(), Failure> {
        let [cache] = &self.caches[..] else { return Ok(()) };
        if Capabilities::of(self.group.format).has_signed_indexes {
            return Ok(());
        }
        let writer = self.writer()?;
        for batch in self.open(cache)?.first(SUMMARIES, usize::MAX).await?.chunks(250) {
            let mut commit = writer.begin();
            for name in batch {
                commit.put_empty(&served_path(cache, name)).await?;
            }
            commit.finish(&[]).await?;
        }
        Ok(())
    }

    /// Each name that a cache has served, with the position of that cache.
    pub(crate) async fn all_served(&self) -> Result<BTreeMap<String, usize>, Failure> {
        let mut all = BTreeMap::new();
        for (position, cache) in self.caches.iter().enumerate().filter(|_| self.remembers_caches())
        {
            for name in self.open(self.group)?.first(&served_path(cache, ""), usize::MAX).await? {
                all.entry(name).or_insert(position);
            }
        }
        Ok(all)
    }

    /// The first cache that holds files of a package.
    pub(crate) async fn holder(&self, package: &str) -> Result<Option<&Arc<Repository>>, Failure> {
        for cache in &self.caches {
            if self.open(cache)?.has(&[SUMMARIES, package].concat()).await? {
                return Ok(Some(cache));
            }
        }
        Ok(None)
    }
}

/// An empty object in the group's own place. It is bookkeeping, so the group still counts as empty.
fn served_path(cache: &Repository, name: &str) -> String {
    format!("{RESERVATIONS}served/{}/{name}", cache.name)
}

/// Rejects new terms under which the private names of a removed member would be requested upstream,
/// where anyone may have published them. A new assignment to a cache says that this is intended.
///
/// The names of a cache count as private if its upstream may be. They can move only to a cache of the
/// same upstream, because public registries also take secrets, and have mirrors at private addresses.
pub(crate) async fn require_names_stay_private(
    shared: &Arc<Shared>,
    group: &Arc<Repository>,
    terms: &RepositoryTerms,
) -> Result<(), Failure> {
    let (old, new) = (&group.terms.sources, &terms.sources);
    if old.members.iter().all(|it| new.members.contains(it)) {
        return Ok(());
    }
    let changed = Arc::new(Repository { terms: terms.clone(), ..Repository::clone(group) });
    let before = Members::of(shared, group)?;
    // The commit rejects invalid members, with a better message.
    let Ok(after) = Members::of(shared, &changed) else { return Ok(()) };
    let mut names = BTreeSet::new();
    let is_leaving =
        |member: &Repository| !new.members.contains(&member.name) && may_be_private(shared, member);
    for member in [&before.hosted[..], &before.caches[..]].concat() {
        if is_leaving(&member) {
            let (reader, served) = (before.open(&member)?, served_path(&member, ""));
            names.extend(before.open(group)?.first(&served, usize::MAX).await?);
            names.extend(reader.first(SUMMARIES, usize::MAX).await?);
            names.extend(reader.first(FORMER, usize::MAX).await?);
        }
    }
    let (has_new_assignments, mut exposed) = (new.assignments != old.assignments, Vec::new());
    for name in names {
        let Resolution { caches, reason, .. } = after.resolve(&name, None).await?;
        let is_intended = has_new_assignments && matches!(reason, Reason::Assigned { .. });
        let earlier = before.resolve(&name, None).await?.caches;
        let is_exposed = if earlier.is_empty() {
            !caches.is_empty()
        } else {
            earlier.iter().map(|it| &before.caches[*it]).any(|old| {
                let upstream = &old.terms.sources.upstream;
                is_leaving(old)
                    && caches.iter().any(|it| after.caches[*it].terms.sources.upstream != *upstream)
            })
        };
        if is_exposed && !is_intended {
            exposed.push(name);
        }
        coffer_http_common::yield_now().await;
    }
    let Some(first) = exposed.first() else { return Ok(()) };
    let message = format!(
        "the group would request {} of its private names upstream, such as {first}: in the same \
         command, keep them private with --add-claims, or give them to a cache with --assign \
         'PATTERN=CACHE'",
        exposed.len()
    );
    Err(Failure::new(Kind::Conflict, message))
}

/// Whether a member is hosted, or needs a secret or a private address to reach its upstream.
fn may_be_private(shared: &Shared, member: &Repository) -> bool {
    let connections = shared.access.connections(member);
    member.kind() == RepositoryKind::Hosted
        || connections.allow_private
        || connections.secrets.contains_key(UPSTREAM_SECRET)
}

/// Reserves the names that were deleted by a version of Coffer without groups, as far as their
/// records and reserved digests still tell. It runs once, before a repository first joins a group.
pub(crate) async fn reserve_earlier_names(writer: &Writer) -> Result<(), Failure> {
    #[derive(Deserialize)]
    struct Reservation {
        data: Slot,
    }
    #[derive(Deserialize)]
    struct Slot {
        package: String,
    }
    let done = [RESERVATIONS, "names-complete"].concat();
    if writer.has(&done).await? || writer.objects.is_replica()? {
        return Ok(());
    }
    let mut names = writer.first(RECORDS, usize::MAX).await?;
    let mut reservations = writer.first(RESERVATIONS, usize::MAX).await?;
    reservations.retain(|path| !path.starts_with("names"));
    reservations.dedup_by(|a, b| a.split('/').next() == b.split('/').next());
    for path in reservations {
        names.extend(
            writer
                .json::<Reservation>(&[RESERVATIONS, &path].concat())
                .await?
                .map(|(it, _)| it.data.package),
        );
    }
    names.sort_unstable();
    names.dedup();
    for batch in names.chunks(250) {
        let mut commit = writer.begin();
        for name in batch {
            if !writer.has(&[SUMMARIES, name].concat()).await? {
                commit.put_empty(&[FORMER, name].concat()).await?;
            }
        }
        commit.finish(&[]).await?;
    }
    let mut commit = writer.begin();
    commit.put_empty(&done).await?;
    commit.finish(&[]).await
}

/// The repository that a package's page tells clients to use. For a cache, that is a group of it with
/// at least the same audience, because only groups protect private names.
pub(crate) fn advertised(shared: &Arc<Shared>, repository: &Arc<Repository>) -> Arc<Repository> {
    let is_its_group = |it: &Arc<Repository>| {
        it.terms.sources.members.contains(&repository.name)
            && (!repository.terms.is_public
                || Members::of(shared, it).is_ok_and(|it| it.are_public()))
    };
    let all = (repository.kind() == RepositoryKind::Cache).then(|| shared.access.repositories());
    all.into_iter().flatten().find(is_its_group).unwrap_or_else(|| Arc::clone(repository))
}
