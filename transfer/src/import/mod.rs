//! Imports buckets from a target, as a job. An import of [packages] is the same kind of job.
//!
//! An import keeps no cursor. It compares the source's listing with this store and copies what is
//! missing, so a second run and a run that resumes after a crash are the same thing.
//!
//! ```text
//! minio (users) ─► each bucket ─► seen ─► minio (notifications, the end of the move)
//! bucket ─► settings (early) ─► key ─► cross_check ─► prune ─► settings (late)
//! key ─► local_writes ─► plan, copy, compare
//! ```

mod acl;
mod bucket;
mod compare;
mod consent;
mod context;
mod copy;
mod cross_check;
mod describe;
mod earlier;
mod error;
mod expiry;
mod fetch;
mod key;
mod local_writes;
mod minio;
mod packages;
mod plan;
mod prune;
mod report;
mod request;
mod seen;
mod settings;
mod steps;

use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use coffer_access::{Server, action};
use coffer_control_plane::job::{Delegate, Job, NewJob, Work};
use coffer_control_plane::targets::Target;
use coffer_mgmt_api::{ImportCounts, ImportReport, StartImport};
use coffer_storage_engine::documents::DocumentError;
use coffer_storage_engine::ports::World;
use futures::future::{self, BoxFuture, Either};
use tokio::sync::Semaphore;

use self::consent::{Consent, LastPreview};
use self::context::Run;
pub use self::context::Services;
use self::earlier::Earlier;
pub use self::error::ImportError;
use self::error::Result;
use self::packages::PackagesJob;
use self::report::{Report, Severity};
use crate::source::Source;
use crate::source::body::Bandwidth;
use crate::sync::lock;
use crate::targets::TargetLog;

/// How often the report is published, and the creator's permissions are checked.
const TICK: Duration = Duration::from_millis(250);
const LARGE_AT_ONCE: usize = 8;
const RESUMED: &str =
    "the import resumed after an interruption; what it had copied counts as unchanged";

/// What imports have done since the server started, without dry runs.
pub type ImportStats = ImportCounts;

/// Starts and resumes imports. Cheap to clone.
#[derive(Clone)]
pub struct Imports {
    services: Arc<Services>,
    totals: Arc<Mutex<ImportStats>>,
    target_log: TargetLog,
    last_preview: Arc<LastPreview>,
}

/// Records what an import shows about the health of its target.
struct TargetUse {
    log: TargetLog,
    target: Target,
}

impl TargetUse {
    fn record(&self, run: &Run, error: Option<&ImportError>) {
        // A version that has failed may or may not be the target's fault.
        let is_clean = || run.report.with(|report| report.totals.failed.versions == 0);
        if error.map_or_else(is_clean, ImportError::is_of_target) {
            self.log.record(&run.request.target, &self.target, error.map(ToString::to_string));
        }
    }
}

impl Imports {
    /// For this store.
    pub fn new(services: Services) -> Self {
        let clock = Arc::clone(&services.world.clock);
        let target_log = TargetLog::new(services.targets.clone(), clock);
        let (totals, last_preview) = Default::default();
        Self { services: Arc::new(services), totals, target_log, last_preview }
    }

    /// Where imports, tests and backups record whether their targets work.
    pub fn target_log(&self) -> &TargetLog {
        &self.target_log
    }

    /// The clock, the tasks and the network that transfers use.
    pub fn world(&self) -> &World {
        &self.services.world
    }

    /// Totals for metrics.
    pub fn stats(&self) -> ImportStats {
        *lock(&self.totals)
    }

    /// Stores an import as a job, and starts it.
    pub fn start(
        &self,
        creator: Delegate,
        request: StartImport,
    ) -> BoxFuture<'_, Result<Arc<Job>>> {
        Box::pin(async move {
            let target = usable_target(&self.services, &creator, &request)?;
            request::check(&request)?;
            let deletes = self.check_source(&creator, &request, &target)?;
            let description = [
                ("kind", "import".to_owned()),
                ("target", request.target.to_string()),
                ("dry run", request.dry_run.to_string()),
                ("delete", deletes.to_string()),
            ];
            let options = serde_json::to_string(&request.options).ok();
            let options =
                options.filter(|_| !request.options.is_default()).map(|it| ("options", it));
            let packages = request.packages.as_ref().and_then(|it| serde_json::to_string(it).ok());
            let creator = creator.detached();
            let new = NewJob {
                creator: creator.clone(),
                bucket: None,
                resumes: true,
                request: serde_json::to_string(&request).expect("plain fields always become JSON"),
                description: description
                    .into_iter()
                    .chain(options)
                    .chain(packages.map(|it| ("packages", it)))
                    .map(|(name, value)| (name.to_owned(), value))
                    .collect(),
                frees_space: request.dry_run,
            };
            Ok(self.services.jobs.start(new, self.work(creator, false)).await?)
        })
    }

    /// Checks that the request fits its target and earlier imports. Returns whether it deletes.
    fn check_source(
        &self,
        creator: &Delegate,
        request: &StartImport,
        target: &Target,
    ) -> Result<bool> {
        match (request.packages.is_some(), target.registry().is_some()) {
            (true, true) => return Ok(false),
            (false, false) => {}
            _ => return Err(ImportError::WrongKind),
        }
        let run = self.prepare(creator.clone(), request.clone(), target, None)?;
        // A MinIO server is known by its id, which only the job asks for.
        if !request.options.minio {
            Earlier::read(&run)?.check_source(&run, None)?;
        }
        let preview = request.options.preview.as_ref().filter(|_| !request.dry_run);
        if preview.is_some_and(|id| !self.last_preview.is(id)) {
            return Err(ImportError::UnknownPreview);
        }
        Ok(run.request.delete)
    }

    /// Resumes the import that a restart or an election has interrupted, if there is one.
    pub fn resume(&self) -> Result<(), DocumentError> {
        self.services.jobs.resume(|creator| self.work(creator, true))
    }

    fn work(&self, caller: Delegate, is_resumed: bool) -> Work {
        let imports = self.clone();
        Box::new(move |job| {
            Box::pin(async move {
                let request: StartImport =
                    serde_json::from_str(job.request()).map_err(|it| it.to_string())?;
                let target = usable_target(&imports.services, &caller, &request);
                let target = target.map_err(|it| it.to_string())?;
                if request.packages.is_some() {
                    let import = PackagesJob {
                        imports: &imports,
                        creator: &caller,
                        request: &request,
                        job: &job,
                    };
                    return import.run(&target, is_resumed).await;
                }
                let run = imports.prepare(caller, request, &target, Some(&job));
                let run = Arc::new(run.map_err(|it| it.to_string())?);
                if is_resumed {
                    run.source.0.assume_contact();
                    run.report.find(Severity::Note, "", None, RESUMED);
                }
                let target_use = TargetUse { log: imports.target_log.clone(), target };
                let ended = supervise(&run, &job, &target_use).await;
                match &ended {
                    Ok(is_complete) => run.report.with(|it| it.reached_end = *is_complete),
                    Err(error) => target_use.record(&run, Some(error)),
                }
                imports.last_preview.keep(run.job, &run.consent);
                publish(&run.report, &job);
                let is_complete = ended.map_err(|it| it.to_string())?;
                run.report
                    .with(|it| shortfall(&run.request, it).filter(|_| is_complete))
                    .map_or(Ok(is_complete), Err)
            })
        })
    }

    fn prepare(
        &self,
        creator: Delegate,
        request: StartImport,
        target: &Target,
        job: Option<&Job>,
    ) -> Result<Run> {
        let (world, request) = (&self.services.world, request::with_implied(request));
        let caller = match &request.options.account {
            Some(name) => creator.of_account(name).ok_or(ImportError::InvalidOptions(
                "only root can import into another account, and the configuration must name that account",
            ))?,
            None => creator.clone(),
        };
        Ok(Run {
            services: Arc::clone(&self.services),
            allowed: creator.authorize(action::ImportBuckets, Server)?,
            started: job.map_or(creator.time(), Job::created_at),
            creator,
            caller,
            source: Source::new(target, world)?,
            source_url: target.url.clone(),
            deployment: std::sync::OnceLock::new(),
            move_began: std::sync::OnceLock::new(),
            report: Report::new((!request.dry_run).then(|| Arc::clone(&self.totals))),
            bandwidth: Bandwidth::new(request.bytes_per_second, world.clone()),
            consent: job.map_or(Consent::Unlimited, |_| self.last_preview.consent_for(&request)),
            request,
            job: job.map_or(0, Job::id),
            large: Semaphore::new(LARGE_AT_ONCE),
            keys: tokio::sync::Mutex::default(),
            failures_in_a_row: 0.into(),
        })
    }
}

fn usable_target(services: &Services, caller: &Delegate, request: &StartImport) -> Result<Target> {
    caller.authorize(action::ImportBuckets, Server)?;
    Ok(services.targets.get(&caller.authorize(action::UseTarget, request.target.clone())?)?.target)
}

/// Why an import that has reached its end does not succeed.
fn shortfall(request: &StartImport, report: &ImportReport) -> Option<String> {
    let what = match report.missing {
        0 => return None,
        missing if report.has_only_warnings() => {
            format!("all data carries over, but not every setting or attribute ({missing} missing)")
        }
        missing => format!("not everything carries over ({missing} missing)"),
    };
    let state = match report.finished {
        true => ". The move is finished all the same",
        false if request.options.finish && !request.dry_run => ". The move is not finished",
        false => "",
    };
    Some(format!("{what}: see the report{state}"))
}

fn publish(report: &Report, job: &Job) {
    let json = report.with(|report| serde_json::to_string(report));
    job.set_report(&json.expect("plain fields always become JSON"));
}

/// Publishes the report until the job has to stop, or its creator loses the right to it.
async fn watch(
    services: &Services,
    creator: &Delegate,
    request: &StartImport,
    report: &Report,
    job: &Job,
) -> Result<()> {
    while !job.should_stop() {
        usable_target(services, creator, request)?;
        publish(report, job);
        services.world.runtime.sleep(TICK).await;
    }
    Ok(())
}

/// Runs the import until it ends or has to stop, and returns whether it reached its end.
async fn supervise(run: &Arc<Run>, job: &Job, target_use: &TargetUse) -> Result<bool> {
    let current = Mutex::new(None);
    let watch = watch(&run.services, &run.creator, &run.request, &run.report, job);
    let ended =
        match future::select(pin!(steps::import_all(run, &current, target_use)), pin!(watch)).await
        {
            Either::Left((ended, _)) => ended.map(|()| true),
            Either::Right((stopped, _)) => stopped.map(|()| false),
        };
    let unfinished = lock(&current).take();
    if let Some(name) = unfinished {
        bucket::remove_staged_parts(run, name).await;
    }
    ended
}
