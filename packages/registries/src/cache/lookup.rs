//! Decides between the stored copy of an item and its upstream, and responds with it.

use std::pin::pin;
use std::time::Duration;

use coffer_storage_engine::object::VersionInfo;
use futures::future::{self, BoxFuture, Either};
use hyper::{Method, header};

use super::Cache;
use super::activity::Outcome;
use super::flight::Flight;
use super::item::{Fetch, Item, is_release, release_time};
use crate::failure::{Failure, Kind};
use crate::service::{Answer, Call, Lifetime};
use crate::shared::lock;
use crate::store::{Stored, Wanted, content_type, noted};
use crate::usage;

/// How long a client waits for a list of which there is an old copy.
const REVALIDATION_TIMEOUT: Duration = Duration::from_secs(5);
/// How long old copies are served without a new attempt, after the upstream has failed.
const OUTAGE_PAUSE: Duration = Duration::from_secs(30);
/// How long a download that failed halfway is not repeated.
const FAILURE_PAUSE: Duration = Duration::from_secs(2);
/// A response begins after this much of a download, or this long. Until then, a failure has a status.
const STREAM_AFTER_BYTES: u64 = 1 << 20;
const STREAM_AFTER: Duration = Duration::from_secs(2);

/// A stored item, and where it came from.
#[derive(Clone)]
pub(crate) struct List {
    pub(crate) fetch: Fetch,
    pub(crate) info: VersionInfo,
}

impl List {
    /// When it was released, or else first fetched.
    pub(crate) fn published(&self) -> coffer_types::Timestamp {
        release_time(&self.info)
    }
}

pub(super) fn evicted() -> Failure {
    Failure::new(Kind::Unavailable, "the cached copy was just deleted or replaced: try again")
}

impl Cache {
    /// An item, which is fetched or revalidated if necessary.
    pub(crate) fn list(&self, fetch: Fetch) -> BoxFuture<'_, Result<List, Failure>> {
        self.list_within(fetch, self.state.list_lifetime())
    }

    /// The stored copy of an item, however old.
    pub(crate) async fn peek(&self, fetch: Fetch) -> Result<Option<List>, Failure> {
        Ok(self.stored(&fetch.item).await?.map(|info| List { fetch, info }))
    }

    pub(crate) fn list_within(
        &self,
        fetch: Fetch,
        max_age: Duration,
    ) -> BoxFuture<'_, Result<List, Failure>> {
        Box::pin(async move {
            let obtain = async {
                match self.begin(&fetch, max_age.min(self.state.list_lifetime())).await? {
                    Either::Left(info) => Ok(info),
                    Either::Right(mut flight) => {
                        flight.finished().await?;
                        self.stored(&fetch.item).await?.ok_or_else(evicted)
                    }
                }
            };
            let info = self.excuse(&fetch.item, obtain.await).await?;
            usage::note_read(
                &self.shared,
                &self.state.repository,
                &fetch.item.package,
                &fetch.item.version,
            );
            Ok(List { fetch, info })
        })
    }

    /// Stores verified bytes under a second name, unless they are there.
    pub(crate) async fn keep(
        &self,
        item: &Item,
        original: &List,
        bytes: bytes::Bytes,
    ) -> Result<(), Failure> {
        usage::note_read(&self.shared, &self.state.repository, &item.package, &item.version);
        if self.stored(item).await?.is_some() {
            return Ok(());
        }
        let (writer, path) = (self.writer()?, item.path());
        let stored = Stored::at(&path, content_type(&original.info))
            .noting("origin", original.fetch.target.origin());
        let mut commit = writer.begin();
        commit.put(stored, writer.stage_bytes(bytes, Wanted::artifact(None)).await?)?;
        commit.finish(&[]).await
    }

    /// The copy to use, or else the download to wait for.
    async fn begin(
        &self,
        fetch: &Fetch,
        max_age: Duration,
    ) -> Result<Either<VersionInfo, Flight>, Failure> {
        let (item, identity) = (&fetch.item, fetch.identity());
        self.rules().check(&item.package, &item.version, fetch.published)?;
        let is_same =
            |it: &VersionInfo| !item.is_moving || noted(it, "identity") == Some(&identity);
        // A copy with another checksum is of no use, even in an outage.
        let old = self.stored(item).await?.filter(|it| fetch.checksum.is_none() || is_same(it));
        let recent = self.recent_result(item, &identity, max_age);
        let Some(old) = old else {
            recent.transpose()?;
            self.note(Outcome::Miss);
            if self.sources().offline {
                return Err(
                    self.failure(format_args!("the cache is offline, and has no {}", item.label()))
                );
            }
            return self.join(fetch).map(Either::Right);
        };
        let is_fresh = match recent {
            _ if !item.is_moving || fetch.checksum.is_some() => true,
            Some(Err(failure)) if failure.kind == Kind::NotFound => return Err(failure),
            Some(result) => result.is_ok(),
            None => (old.modified..old.modified.plus(max_age)).contains(&self.shared.now()),
        };
        if is_fresh && is_same(&old) {
            return Ok(Either::Left(old));
        }
        let current = Box::pin(self.revalidate(fetch)).await?;
        self.note(if current.is_some() { Outcome::Miss } else { Outcome::Stale });
        Ok(Either::Left(current.unwrap_or(old)))
    }

    fn recent_result(
        &self,
        item: &Item,
        identity: &str,
        max_age: Duration,
    ) -> Option<Result<(), Failure>> {
        let mut checks = lock(&self.state.checks);
        let check = checks.get(&item.path()).filter(|it| it.identity == identity)?;
        let has_failed = check.failure.as_ref().is_some_and(|it| it.kind != Kind::NotFound);
        let is_recent = self.uptime()
            < check.at + if has_failed { FAILURE_PAUSE.min(max_age) } else { max_age };
        is_recent.then(|| check.failure.as_ref().map_or(Ok(()), |it| Err(it.duplicate())))
    }

    /// `None` if the upstream does not respond properly in time. The download goes on then.
    async fn revalidate(&self, fetch: &Fetch) -> Result<Option<VersionInfo>, Failure> {
        let pause = OUTAGE_PAUSE.min(self.state.list_lifetime());
        let is_down =
            lock(&self.state.down_since).is_some_and(|since| self.uptime() < since + pause);
        if is_down || self.sources().offline {
            return Ok(None);
        }
        let Ok(mut flight) = self.join(fetch) else { return Ok(None) };
        match self.within(REVALIDATION_TIMEOUT, flight.finished()).await {
            Some(Ok(_)) => self.stored(&fetch.item).await,
            Some(Err(failure)) if failure.kind == Kind::NotFound => Err(failure),
            _ => Ok(None),
        }
    }

    async fn within<T>(&self, timeout: Duration, work: impl Future<Output = T>) -> Option<T> {
        match future::select(pin!(work), self.shared.config.world.runtime.sleep(timeout)).await {
            Either::Left((result, _)) => Some(result),
            Either::Right(_) => None,
        }
    }

    /// Responds with a stored item, if there is one. The rules may have changed since it was fetched.
    pub(crate) async fn respond_stored(
        &self,
        call: &Call<'_>,
        item: &Item,
    ) -> Result<Option<Answer>, Failure> {
        let lifetime = if item.is_moving { Lifetime::Moving } else { Lifetime::OfVersion };
        let found = match call.artifact(&self.reader, &item.path(), lifetime).await {
            Err(failure) if failure.is_damage() => None,
            found => found?,
        };
        let published = found
            .as_ref()
            .filter(|_| is_release(&item.version))
            .map(|(_, info)| release_time(info));
        self.rules().check(&item.package, &item.version, published)?;
        Ok(found.map(|(response, _)| self.counted(call, item, response)))
    }

    /// Responds with an item as the upstream has it.
    pub(crate) fn respond<'a>(
        &'a self,
        call: &'a Call<'a>,
        fetch: Fetch,
    ) -> BoxFuture<'a, Result<Answer, Failure>> {
        Box::pin(async move {
            let item = &fetch.item;
            if let Either::Right(mut flight) =
                self.begin(&fetch, self.state.list_lifetime()).await?
            {
                let lacks_age = fetch.published.is_none()
                    && is_release(&item.version)
                    && self.rules().needs_age(&item.package, &item.version);
                let is_plain = call.head.method == Method::GET
                    && [header::RANGE, header::IF_MATCH]
                        .iter()
                        .all(|it| !call.head.headers.contains_key(it));
                if is_plain && !lacks_age {
                    self.within(STREAM_AFTER, flight.piece(0, STREAM_AFTER_BYTES)).await;
                    if flight.piece(0, 0).await.is_some() {
                        return Ok(self.counted(
                            call,
                            item,
                            flight.respond(self.reader.clone(), item.path()),
                        ));
                    }
                }
                flight.finished().await?;
            }
            self.respond_stored(call, item).await?.ok_or_else(evicted)
        })
    }

    fn counted(&self, call: &Call<'_>, item: &Item, mut response: Answer) -> Answer {
        if is_release(&item.version) {
            usage::count_file(call, &mut response, &item.package, &item.version);
        } else {
            usage::note_read(&self.shared, &self.state.repository, &item.package, &item.version);
        }
        response
    }
}
