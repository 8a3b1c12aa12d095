//! Reports and changes the advisories of a cache, and keeps them current.

mod affected;
mod exceptions;
mod loading;

use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::{Arc, Mutex};

use coffer_access::Repository;
use coffer_access::action::{AdministerRepository, ReadPackage};
use coffer_package_types::{AdvisoryProfile, AdvisoryReport, AdvisorySeverity, RepositoryKind};
use coffer_storage_engine::jobs::{self, Step};
use coffer_types::{RepositoryName, Timestamp};
use futures::StreamExt;
use futures::future::{BoxFuture, Either, select};
use futures::stream::FuturesUnordered;

pub(super) use self::exceptions::exception_warnings;
use super::Caller;
use crate::advisories::{STATE, State, TABLE, Table};
use crate::failure::{Failure, Kind};
use crate::json;
use crate::problems::{self, EndOnDrop, Subject};
use crate::registries::Registries;
use crate::service::{Inbound, StreamedRequest};
use crate::shared::lock;
use crate::store::{Stored, Writer};

/// Rules to judge by instead of the stored ones.
#[derive(Clone, Copy, Debug, Default)]
pub struct BlockingPreview<'a> {
    /// Whether malware is blocked.
    pub malware: Option<bool>,
    /// The least severity that is blocked, or `off`.
    pub severity: Option<&'a str>,
}

/// What to do with the advisories of a cache, in this order.
#[derive(Clone, Copy, Debug)]
pub struct AdvisoryChange<'a> {
    /// Delete them.
    pub clear: bool,
    /// Request the feed now.
    pub refresh: bool,
    /// End the alert about these.
    pub acknowledge: &'a [String],
}

pub(super) const ONLY_CACHES: &str =
    "only caches for npm, PyPI, Cargo, Go, Maven and NuGet have advisories";

fn has_advisories(repository: &Repository) -> bool {
    repository.kind() == RepositoryKind::Cache
        && AdvisoryProfile::of(repository.format).ecosystem.is_some()
}

impl Registries {
    fn advisory_writer(&self, caller: &Caller, name: &RepositoryName) -> Result<Writer, Failure> {
        let writer = self.asker(caller, name)?.write(AdministerRepository, None)?;
        has_advisories(writer.repository()).then_some(writer).ok_or(Failure::invalid(ONLY_CACHES))
    }

    /// The state of a cache's advisories, and the affected releases that it holds.
    pub fn advisory_report<'a>(
        &'a self,
        caller: &'a Caller,
        name: &'a RepositoryName,
        preview: BlockingPreview<'a>,
    ) -> BoxFuture<'a, Result<AdvisoryReport, Failure>> {
        Box::pin(async move {
            let (writer, caller) = (self.advisory_writer(caller, name)?, self.asker(caller, name)?);
            let stored = &writer.repository().terms.sources;
            let mut sources = stored.clone();
            sources.block_malware = preview.malware.unwrap_or(sources.block_malware);
            if let Some(text) = preview.severity {
                sources.block_severity =
                    AdvisorySeverity::parse_threshold(text).map_err(Failure::invalid)?;
            }
            let (state, _) = State::read(&writer).await?;
            let table = Table::of(&self.shared, &writer).await?.unwrap_or_default();
            let mut affected = affected::releases(&writer, &table, &sources).await?;
            affected.retain(|it| !caller.is_denied(ReadPackage, &it.package));
            Ok(AdvisoryReport {
                problem: state.problem(stored, self.shared.now()),
                feed_error: state.feed_error(stored).map(str::to_owned),
                loaded: state.loaded,
                affected,
                unacknowledged: state.unacknowledged.into_iter().collect(),
            })
        })
    }

    /// Deletes, refreshes or acknowledges advisories.
    pub fn change_advisories<'a>(
        &'a self,
        caller: &'a Caller,
        name: &'a RepositoryName,
        change: AdvisoryChange<'a>,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            let writer = self.advisory_writer(caller, name)?;
            writer.objects.require_primary()?;
            if change.clear {
                clear(&writer.clone().urgent_if(true)).await?;
            }
            if change.refresh {
                loading::refresh(&writer).await?;
            }
            if !change.acknowledge.is_empty() {
                acknowledge(&writer, change.acknowledge).await?;
            }
            end_problems(&writer).await
        })
    }

    /// Adds, updates and withdraws the advisories that the body of a request names.
    pub fn load_advisories<'a>(
        &'a self,
        caller: &'a Caller,
        name: &'a RepositoryName,
        request: StreamedRequest,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            let mut body = Inbound::new(request.body, &request.head, &self.shared);
            body.expect_sha256(request.signed_sha256);
            let load = async {
                let writer = self.advisory_writer(caller, name)?;
                loading::load_file(&writer, &mut body).await?;
                end_problems(&writer).await
            };
            let result = load.await;
            // A browser reads an early error response only after it has sent everything.
            body.drain().await;
            result
        })
    }

    /// Requests the feeds that are due, and records what needs an alert.
    pub(super) async fn watch_advisories(&self) {
        let _problems = EndOnDrop {
            shared: &self.shared,
            is_ended: |_: &Repository, it: &Subject| {
                matches!(it, Subject::Advisories | Subject::Affected)
            },
        };
        // Feeds are downloaded beside the rounds, so that a slow one delays no other feed and no alert.
        let downloading = Mutex::new(BTreeSet::new());
        let mut downloads = FuturesUnordered::new();
        loop {
            let mut round = pin!(self.advisory_round(&downloading));
            let due = loop {
                if downloads.is_empty() {
                    break round.await;
                }
                if let Either::Right((due, _)) = select(downloads.next(), round.as_mut()).await {
                    break due;
                }
            };
            downloads.extend(due.into_iter().map(|writer| self.download(writer, &downloading)));
        }
    }

    /// Returns the caches whose feeds are due, and adds them to `downloading`.
    async fn advisory_round(&self, downloading: &Mutex<BTreeSet<RepositoryName>>) -> Vec<Writer> {
        jobs::pause(self.shared.config.world.runtime.sleep(self.pause())).await;
        let (step, mut due) = (Step::begin(), Vec::new());
        for repository in
            self.shared.access.repositories().into_iter().filter(|it| has_advisories(it))
        {
            let is_idle = !lock(downloading).contains(&repository.name);
            if let Some(writer) = self.watch(&repository, is_idle).await {
                lock(downloading).insert(repository.name.clone());
                due.push(writer);
            }
        }
        step.succeed();
        due
    }

    /// Records the problems of a cache. Returns its writer if it `may_begin` a download, and one is due.
    async fn watch(&self, repository: &Arc<Repository>, may_begin: bool) -> Option<Writer> {
        let check = async {
            let objects = self.shared.store.maintain_repository(repository)?;
            let writer = Writer::new(&self.shared, objects, None);
            if writer.objects.is_replica()? {
                return Ok(None);
            }
            let is_due = may_begin && loading::is_due(&writer).await?;
            let is_new = is_due && State::read(&writer).await?.0.attempted == Timestamp::default();
            // A new feed gets its first attempt before it raises an alert.
            if !is_new {
                for (subject, problem) in current_problems(&writer).await? {
                    problems::record(&self.shared, repository, subject, problem);
                }
            }
            Ok::<_, Failure>(is_due.then_some(writer))
        };
        check.await.unwrap_or_else(|error| {
            // The store is busy, as after a start.
            if error.kind != Kind::Unavailable {
                let problem = Some(error.to_string());
                problems::record(&self.shared, repository, Subject::Advisories, problem);
            }
            None
        })
    }

    async fn download(&self, writer: Writer, downloading: &Mutex<BTreeSet<RepositoryName>>) {
        let repository = writer.objects.repository();
        if let Err(error) = loading::refresh(&writer).await {
            tracing::info!(repository = repository.name.as_str(), %error, "the advisories are requested again later");
        }
        self.watch(repository, false).await;
        lock(downloading).remove(&repository.name);
    }
}

async fn current_problems(writer: &Writer) -> Result<[(Subject, Option<String>); 2], Failure> {
    let (state, _) = State::read(writer).await?;
    let affected = state.unacknowledged.first().map(|first| match state.unacknowledged.len() {
        1 => format!("the new advisory {first} affects a release that it holds"),
        count => format!("{count} new advisories affect releases that it holds, such as {first}"),
    });
    let problem = state.problem(&writer.repository().terms.sources, writer.shared.now());
    Ok([(Subject::Advisories, problem), (Subject::Affected, affected)])
}

/// Ends alerts at once. Only the leader's job begins them, because only it would see their end.
async fn end_problems(writer: &Writer) -> Result<(), Failure> {
    for (subject, problem) in current_problems(writer).await? {
        if problem.is_none() {
            problems::end(&writer.shared, writer.repository(), subject);
        }
    }
    Ok(())
}

async fn clear(writer: &Writer) -> Result<(), Failure> {
    let sources = &writer.repository().terms.sources;
    if sources.blocks_by_advisory() || !sources.advisory_feed.is_empty() {
        return Err(Failure::new(Kind::Conflict, "remove the feed and turn blocking off first"));
    }
    let _turn = writer.shared.turn(writer.repository(), STATE).await;
    let mut commit = writer.begin();
    commit.delete(TABLE)?;
    commit.delete(STATE)?;
    commit.finish(&[("advisories", "deleted")]).await
}

async fn acknowledge(writer: &Writer, ids: &[String]) -> Result<(), Failure> {
    let _turn = writer.shared.turn(writer.repository(), STATE).await;
    let (mut state, expect) = State::read(writer).await?;
    let removed = ids.iter().filter(|it| state.unacknowledged.remove(*it));
    let removed: Vec<_> = removed.map(String::as_str).collect();
    if removed.is_empty() {
        return Ok(());
    }
    let mut commit = writer.begin();
    commit.put_bytes(Stored::json(STATE).expecting(expect), json::bytes(&state)).await?;
    commit.finish(&[("acknowledged advisories", crate::text::cut(&removed.join(" "), 1_000))]).await
}
