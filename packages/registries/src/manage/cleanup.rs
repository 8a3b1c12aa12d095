//! Previews, runs and schedules the clean-up of hosted repositories and caches.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use coffer_access::action::{AdministerRepository, DeletePackage, ReadPackage};
use coffer_access::{Repository, RepositoryTerms};
use coffer_package_types::{CleanedVersion, CleanupReport, CleanupRules, RepositoryKind};
use coffer_storage_engine::jobs::{self, Step};
use coffer_types::RepositoryName;
use futures::future::BoxFuture;

use super::{Caller, patterns};
use crate::cache::contents::{self, CachedVersion};
use crate::cache::{LISTS, is_release};
use crate::cleanup::{Candidate, Class, Verdict, judge};
use crate::failure::{Failure, Kind};
use crate::json;
use crate::problems::{self, EndOnDrop, Subject};
use crate::registries::{Registries, format_of};
use crate::store::{Reader, RepositoryCaller, SUMMARIES, Stored, Writer};
use crate::usage;

/// Among the statistics, because nothing depends on it.
const LAST_REPORT: &str = ".coffer/usage/cleanup";
const LISTED_MAX: usize = 1_000;
const PROBLEMS_MAX: usize = 100;
const LONG_INTERVAL: Duration = Duration::from_hours(24);
const SHORT_INTERVAL: Duration = Duration::from_mins(10);

/// Rejects rules that would not be obeyed.
pub(super) fn check(
    caller: &RepositoryCaller,
    terms: &RepositoryTerms,
    rules: CleanupRules,
) -> Result<(), Failure> {
    let (kind, capabilities) = (terms.sources.kind(), caller.capabilities());
    let is_cache = kind == RepositoryKind::Cache;
    Err(Failure::invalid(match rules {
        _ if rules == CleanupRules::default() => return Ok(()),
        _ if kind == RepositoryKind::Group => "a group holds nothing: clean up its members",
        _ if capabilities.has_schema => {
            "a declarative repository has its retention rules in its schema"
        }
        CleanupRules { max_bytes: 1.., .. } if !is_cache => "only a cache can have a size limit",
        CleanupRules { untagged_days: 1.., .. } if is_cache || !capabilities.has_images => {
            "the rule for untagged images applies only to hosted images"
        }
        CleanupRules { keep_last: 1.., .. } | CleanupRules { prerelease_days: 1.., .. }
            if is_cache && capabilities.has_images =>
        {
            "an image cache takes only a size limit, and the rule for unread versions"
        }
        CleanupRules { unread_days: 1.., .. } | CleanupRules { untagged_days: 1.., .. }
            if !is_cache && !terms.settings.statistics =>
        {
            "the clean-up rules for unread and untagged versions need statistics to be on"
        }
        _ => return Ok(()),
    }))
}

pub(super) async fn last_report(reader: &Reader) -> Result<Option<CleanupReport>, Failure> {
    Ok(crate::failure::if_readable(reader.json(LAST_REPORT).await)?
        .flatten()
        .map(|(report, _)| report))
}

impl Registries {
    /// Deletes what these rules select, by default the stored ones, or only reports it. With `only`,
    /// all other versions are kept.
    pub fn clean_up<'a>(
        &'a self,
        caller: &'a Caller,
        name: &'a RepositoryName,
        rules: Option<CleanupRules>,
        deletes: bool,
        only: Option<&'a [CleanedVersion]>,
    ) -> BoxFuture<'a, Result<CleanupReport, Failure>> {
        Box::pin(async move {
            let caller = self.asker(caller, name)?;
            let writer = caller.write_urgently(AdministerRepository, None)?;
            let rules = rules.unwrap_or(caller.repository.terms.cleanup);
            check(&caller, &caller.repository.terms, rules)?;
            if deletes {
                caller.require_on_all(DeletePackage)?;
            }
            run(&writer, rules, !deletes, only).await
        })
    }

    /// Runs the stored rules of each repository when they are due.
    pub(super) async fn clean_up_periodically(&self) {
        let _problems = EndOnDrop {
            shared: &self.shared,
            is_ended: |_: &Repository, subject: &Subject| *subject == Subject::Cleanup,
        };
        loop {
            jobs::pause(self.shared.config.world.runtime.sleep(self.pause())).await;
            let step = Step::begin();
            for repository in self.shared.access.repositories() {
                if repository.terms.cleanup != CleanupRules::default() {
                    self.clean_up_and_record(&repository).await;
                }
            }
            // A clean-up that fails is a problem of its repository.
            step.succeed();
        }
    }

    async fn clean_up_and_record(&self, repository: &Arc<Repository>) {
        let error = match self.clean_up_if_due(repository).await {
            Ok(problems) => problems.first().map(|it| format!("the clean-up failed for {it}")),
            Err(error) => {
                tracing::info!(repository = repository.name.as_str(), %error, "the clean-up is repeated later");
                // The store is busy, as after a start, which says nothing about the clean-up.
                if error.kind == Kind::Unavailable {
                    return;
                }
                Some(format!("the clean-up failed: {error}"))
            }
        };
        problems::record(&self.shared, repository, Subject::Cleanup, error);
    }

    /// Returns the problems of the latest run.
    async fn clean_up_if_due(&self, repository: &Arc<Repository>) -> Result<Vec<String>, Failure> {
        let writer =
            Writer::new(&self.shared, self.shared.store.tidy_repository(repository)?, None);
        if writer.objects.is_replica()? || self.shared.access.is_standby() {
            return Ok(Vec::new());
        }
        if let Some(last) = last_report(&writer).await? {
            // After problems, the repair should not have to wait for a day.
            let is_urgent = repository.kind() == RepositoryKind::Cache || !last.problems.is_empty();
            let interval = if is_urgent { SHORT_INTERVAL } else { LONG_INTERVAL };
            if (last.time..last.time.plus(interval)).contains(&self.shared.now()) {
                return Ok(last.problems);
            }
        }
        let CleanupReport { versions, bytes, problems, .. } =
            run(&writer, repository.terms.cleanup, false, None).await?;
        if versions > 0 || !problems.is_empty() {
            tracing::info!(
                repository = repository.name.as_str(),
                versions,
                bytes,
                problems = problems.len(),
                "cleaned up a repository"
            );
        }
        Ok(problems)
    }
}

async fn run(
    writer: &Writer,
    rules: CleanupRules,
    dry_run: bool,
    only: Option<&[CleanedVersion]>,
) -> Result<CleanupReport, Failure> {
    if !dry_run {
        writer.objects.require_primary()?;
    }
    if !writer.objects.is_settled() {
        return Err(Failure::new(
            Kind::Unavailable,
            "the store is still checking its index: try again in a moment",
        ));
    }
    let mut run = Run {
        writer,
        rules,
        only: only.map(|all| all.iter().map(|it| (&*it.package, &*it.version)).collect()),
        report: CleanupReport { time: writer.shared.now(), dry_run, ..CleanupReport::default() },
    };
    if writer.repository().kind() == RepositoryKind::Cache {
        run.cache().await?;
    } else {
        for package in writer.first(SUMMARIES, usize::MAX).await? {
            run.require_same_rules()?;
            let result = run.hosted_package(&package).await;
            run.note_problem(&package, result.err());
        }
    }
    if !dry_run {
        let mut commit = writer.begin();
        commit.put_bytes(Stored::json(LAST_REPORT), json::bytes(&run.report)).await?;
        commit.finish(&[]).await?;
    }
    Ok(run.report)
}

struct Run<'a> {
    writer: &'a Writer,
    rules: CleanupRules,
    /// The packages and versions that were previewed.
    only: Option<BTreeSet<(&'a str, &'a str)>>,
    report: CleanupReport,
}

impl Run<'_> {
    /// Changing the stored rules is how an administrator stops a run.
    fn require_same_rules(&self) -> Result<(), Failure> {
        let own = self.writer.repository();
        let rules = |RepositoryTerms { cleanup, sources, .. }: &RepositoryTerms| {
            (*cleanup, sources.protect.clone(), sources.protect_read_days)
        };
        let is_same =
            self.writer.shared.current(own).is_some_and(|it| rules(&it.terms) == rules(&own.terms));
        if is_same {
            Ok(())
        } else {
            Err(Failure::new(Kind::Conflict, "the rules have changed during the clean-up"))
        }
    }

    /// A preview does not name the lists of a cache.
    fn is_previewed(&self, package: &str, version: &str) -> bool {
        version == LISTS || self.only.as_ref().is_none_or(|it| it.contains(&(package, version)))
    }

    fn note_problem(&mut self, package: &str, failure: Option<Failure>) {
        self.report.problems.extend(failure.map(|it| format!("{package}: {it}")));
        self.report.problems.truncate(PROBLEMS_MAX);
    }

    fn note(&mut self, package: &str, Verdict { candidate, reason, .. }: Verdict) {
        let (report, Candidate { version, bytes, .. }) = (&mut self.report, candidate);
        let Some(reason) = reason else {
            report.kept_bytes += bytes;
            return;
        };
        report.bytes += bytes;
        if version == LISTS {
            return;
        }
        report.versions += 1;
        if report.listed.len() < LISTED_MAX
            && self.writer.asker.as_ref().is_none_or(|it| !it.is_denied(ReadPackage, package))
        {
            report.listed.push(CleanedVersion {
                package: package.to_owned(),
                version,
                bytes,
                reason,
            });
        }
    }

    async fn judge(
        &self,
        package: &str,
        candidates: Vec<Candidate>,
    ) -> Result<Vec<Verdict>, Failure> {
        coffer_http_common::yield_now().await;
        let reads = usage::Reads::load(self.writer, package).await?;
        Ok(judge(
            self.rules,
            &self.writer.shared.clock_history(),
            |version| reads.last(version).min(self.report.time),
            candidates,
        ))
    }

    fn is_protected(&self, Verdict { candidate, used, .. }: &Verdict) -> bool {
        let sources = &self.writer.repository().terms.sources;
        let period = Duration::from_hours(24 * u64::from(sources.protect_read_days));
        (candidate.class != Class::Untagged
            && sources.protect.iter().any(|it| patterns::protects(it, &candidate.version)))
            || !(period.is_zero() || self.writer.shared.clock_history().has_elapsed(*used, period))
    }

    async fn hosted_package(&mut self, package: &str) -> Result<(), Failure> {
        let format = format_of(self.writer.repository().format);
        for mut verdict in
            self.judge(package, format.cleanup_candidates(self.writer, package).await?).await?
        {
            if self.is_protected(&verdict)
                || !self.is_previewed(package, &verdict.candidate.version)
            {
                verdict.reason = None;
            }
            if verdict.reason.is_some() && !self.report.dry_run {
                // With a writer for this package, the audit entry names it.
                let own = self
                    .writer
                    .asker
                    .as_ref()
                    .map(|it| it.write(DeletePackage, Some(package)))
                    .transpose()?;
                if !format
                    .clean_up(own.as_ref().unwrap_or(self.writer), package, &verdict.candidate)
                    .await?
                {
                    verdict.reason = None;
                }
            }
            self.note(package, verdict);
        }
        Ok(())
    }

    async fn cache(&mut self) -> Result<(), Failure> {
        let (mut packages, mut verdicts) = (BTreeMap::<_, Vec<_>>::new(), Vec::new());
        for CachedVersion { package, version, bytes, stored } in
            contents::versions(self.writer, None).await?
        {
            let class = if is_release(&version) {
                Class::of(self.writer.format(), &version)
            } else {
                Class::Auxiliary
            };
            packages.entry(package).or_default().push(Candidate {
                version,
                class,
                bytes,
                stored,
                ..Candidate::default()
            });
        }
        for (package, candidates) in packages {
            match self.judge(&package, candidates).await {
                Ok(all) => verdicts.push((package, all)),
                Err(failure) => self.note_problem(&package, Some(failure)),
            }
        }
        let mut kept: Vec<_> =
            verdicts.iter_mut().flat_map(|(_, all)| all).filter(|it| it.reason.is_none()).collect();
        // Of one day, lists go last: files are of little use in an outage without them.
        kept.sort_by_key(|it| {
            Reverse((it.used, it.candidate.version == LISTS, it.candidate.stored))
        });
        let mut total = 0;
        for verdict in kept {
            if (1..total + verdict.candidate.bytes).contains(&self.rules.max_bytes) {
                verdict.reason = Some("above the size limit".to_owned());
            } else {
                total += verdict.candidate.bytes;
            }
        }
        for (package, mut all) in verdicts {
            for verdict in &mut all {
                if !self.is_previewed(&package, &verdict.candidate.version) {
                    verdict.reason = None;
                }
            }
            let doomed: Vec<_> = all
                .iter()
                .filter(|it| it.reason.is_some())
                .map(|it| &*it.candidate.version)
                .collect();
            if !self.report.dry_run && !doomed.is_empty() {
                self.require_same_rules()?;
                contents::evict(self.writer, &package, &doomed).await?;
            }
            for verdict in all {
                self.note(&package, verdict);
            }
        }
        Ok(())
    }
}
