//! Starts, stores, lists and stops jobs.
//!
//! In a cluster, jobs run on the leader. The end of its term interrupts them as a restart would, and
//! the next leader loads the records. A job fails when its site becomes a standby or a primary, because
//! the other site may have changed what it was started for.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use coffer_access::action::{self, Action};
use coffer_access::model::entry::properties;
use coffer_access::model::job_state::Connection;
use coffer_access::record::job::{JOB, decode_job, encode_job};
use coffer_access::{Access, DocumentStore, Entry, IamOf, Properties, Resource, documents};
use coffer_storage_engine::Engine;
use coffer_storage_engine::bucket::{BucketError, BucketRef};
use coffer_storage_engine::documents::{DocumentError, PutDocument};
use coffer_storage_engine::ports::World;
use coffer_storage_engine::replica::LeaderTerm;
use coffer_types::{AccountId, AuditTopic, Timestamp};
use futures::FutureExt;
use futures::future::{self, BoxFuture, Either};
use tokio::sync::oneshot;

use super::{Delegate, DelegateError, Job, Origin, Progress, Status};

/// The most jobs that run at once.
const RUNNING_MAX: usize = 16;
/// Leaves room for others when one account is busy.
const RUNNING_PER_ACCOUNT_MAX: usize = 12;
/// The most jobs that one user, with all keys, or one key of an account runs at once.
const RUNNING_PER_CREATOR_MAX: usize = 4;
/// How long an ended job is listed.
const RETENTION: Duration = Duration::from_hours(7 * 24);
/// The most records of ended jobs.
const RECORDS_MAX: usize = 1_000;
/// The most records of one user or access key, so that nobody pushes out those of others.
const RECORDS_PER_CREATOR_MAX: usize = 200;
/// How often progress is stored. After a crash, a record is at most this far behind.
const SAVE_INTERVAL: Duration = Duration::from_secs(5);
/// How long a shutdown waits for the objects in progress.
const STOP_TIMEOUT: Duration = Duration::from_secs(5);
/// Separates a job's start from every later write on a clock that counts milliseconds.
const CLOCK_TICK: Duration = Duration::from_millis(2);

const CREATOR_GONE: &str = "it cannot resume, because the credentials that started it were temporary or are no longer valid";
const ROLE_CHANGED: &str =
    "the role of this site has changed: start it again at the primary if it is still needed";

/// The work of a job. It returns whether it reached its end, or the error that stopped it.
pub type Work = Box<dyn FnOnce(Arc<Job>) -> BoxFuture<'static, Result<bool, String>> + Send>;

/// A job to start.
pub struct NewJob {
    /// Its creator.
    pub creator: Delegate,
    /// The bucket that it works on; `None` for a job on several.
    pub bucket: Option<BucketRef>,
    /// Whether [`Jobs::resume`] runs it again after an interruption. One such job runs at a time.
    pub resumes: bool,
    /// The request, stored as it is.
    pub request: String,
    /// What the audit entry says about it.
    pub description: Properties,
    /// Whether it deletes, and so must start even on a full drive.
    pub frees_space: bool,
}

/// Why a job was not started.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The creator runs too many jobs.
    #[error(
        "at most {RUNNING_PER_CREATOR_MAX} jobs per user run at once: wait for one to finish, or \
         cancel one"
    )]
    TooManyForUser,
    /// The account or the server runs too many jobs, which the creator may not be able to see.
    #[error(
        "at most {RUNNING_PER_ACCOUNT_MAX} jobs per account and {RUNNING_MAX} in total run at once: \
         try again later"
    )]
    TooMany,
    /// Another job that resumes has not ended.
    #[error("the import {0:016x} is still running: wait for it, or cancel it")]
    Busy(u64),
    /// The server is shutting down.
    #[error("the server is shutting down")]
    Stopping,
    /// The creator can no longer authenticate.
    #[error(transparent)]
    Creator(#[from] DelegateError),
    /// The record could not be stored.
    #[error(transparent)]
    Store(#[from] DocumentError),
}

/// Totals since the server started.
#[derive(Clone, Copy, Debug, Default)]
pub struct JobStats {
    /// Jobs that are running.
    pub running: u64,
    /// Objects that were processed successfully.
    pub done: u64,
    /// Objects that failed.
    pub failed: u64,
}

/// All jobs of a store. Cheap to clone.
#[derive(Clone)]
pub struct Jobs(Arc<Shared>);

struct Shared {
    engine: Engine,
    access: Arc<Access>,
    world: World,
    table: Mutex<Table>,
}

#[derive(Default)]
struct Table {
    jobs: BTreeMap<u64, Arc<Job>>,
    /// The totals of the jobs that have ended.
    ended: JobStats,
    is_stopping: bool,
    /// The term in which the records were loaded.
    term: Option<u64>,
}

impl Jobs {
    /// Loads the stored records.
    pub fn load(engine: Engine, access: Arc<Access>, world: World) -> Result<Self, DocumentError> {
        let table =
            Table { jobs: read_records(&engine)?, term: own_term(&access), ..Table::default() };
        Ok(Self(Arc::new(Shared { engine, access, world, table: Mutex::new(table) })))
    }

    /// The current log position of a bucket. Versions that are written later have larger numbers.
    pub fn log_position(&self, bucket: &BucketRef) -> Result<u64, BucketError> {
        Ok(self.0.engine.moment(bucket)?.position)
    }

    /// Stores a job and runs `work`, which returns whether it reached the end of its selection, or
    /// the error that stopped it. The job goes on if this future is dropped.
    pub fn start(&self, new: NewJob, work: Work) -> BoxFuture<'_, Result<Arc<Job>, StartError>> {
        Box::pin(async move {
            let (principal, sent) = new.creator.now()?;
            let account = new.creator.account();
            let topic = AuditTopic::Objects;
            let resource = new.bucket.as_ref().map_or(Resource::Server, Resource::Bucket);
            let connection = Connection { address: sent.client.address, tls: sent.client.tls };
            let mut entry =
                self.0.access.entry_of(topic, &principal, &sent, "coffer:CreateJob", resource);
            let user = entry.actor.user.as_ref().map(ToString::to_string);
            let job = self.0.admit(Origin {
                account,
                user: new.creator.user().cloned(),
                who: new.creator.who,
                created_by: user.or(entry.actor.key.map(|key| key.to_string())).unwrap_or_default(),
                created_at: sent.time,
                bucket: new.bucket.map(|bucket| bucket.name().clone()),
                resumes: new.resumes.then_some(connection),
                request: new.request,
            })?;
            entry.after = properties([("job", name(job.id))]);
            entry.after.extend(new.description);
            let engine = self.0.engine.asked_by(principal.asker(sent.id));
            let engine = if new.frees_space { engine.urgent() } else { engine };
            let (shared, (reply, started)) = (Arc::clone(&self.0), oneshot::channel());
            let task = async move {
                let stored = shared.store_new(&engine, &job, &entry).await;
                let is_stored = stored.is_ok();
                // The client may have disconnected.
                reply.send(stored.map(|()| Arc::clone(&job))).ok();
                if is_stored {
                    shared.run(&job, work(Arc::clone(&job))).await;
                }
            };
            self.0.world.runtime.spawn("job", Box::pin(LeaderTerm::inherit(task)));
            Ok(started.await.map_err(|_| StartError::Stopping)??)
        })
    }

    /// Runs the resumable job that was interrupted, if there is one, for its creator and under its
    /// id. Call it at the start of each term as leader.
    pub fn resume(&self, work: impl FnOnce(Delegate) -> Work) -> Result<(), DocumentError> {
        let mut table = self.0.current_table()?;
        let Some(old) = table.to_resume().filter(|_| !table.is_stopping) else { return Ok(()) };
        let progress = Progress { report: old.progress().report, ..Progress::default() };
        let job = Arc::new(Job::new(old.id, old.origin.clone(), progress, Vec::new()));
        table.jobs.insert(job.id, Arc::clone(&job));
        drop(table);
        let shared = Arc::clone(&self.0);
        let work = match Delegate::of_job(&shared.access, &shared.world.clock, &job.origin) {
            _ if shared.access.is_standby() => future::err(ROLE_CHANGED.to_owned()).boxed(),
            Some(creator) => work(creator)(Arc::clone(&job)),
            None => future::err(CREATOR_GONE.to_owned()).boxed(),
        };
        let task = async move { shared.run(&job, work).await };
        self.0.world.runtime.spawn("job", Box::pin(LeaderTerm::inherit(task)));
        Ok(())
    }

    /// The jobs of an account that `viewer` started, or all of them with `coffer:ListJobs`. The
    /// newest comes first.
    pub fn visible_to(
        &self,
        viewer: &Delegate,
        account: AccountId,
    ) -> Result<Vec<Arc<Job>>, DocumentError> {
        let sees_all = viewer.is_allowed(action::ListJobs, IamOf(account));
        let now = self.0.world.clock.wall();
        let is_visible = |job: &&Arc<Job>| {
            let is_own = viewer.owns(&job.origin);
            job.account() == account && (sees_all || is_own) && !is_expired(job, now)
        };
        Ok(self.0.current_table()?.jobs.values().rev().filter(is_visible).cloned().collect())
    }

    /// Tells a job to stop. Canceling the job of another user requires `coffer:CancelJob`.
    pub fn cancel<'a>(
        &'a self,
        job: &'a Job,
        by: &'a Delegate,
    ) -> BoxFuture<'a, Result<(), DelegateError>> {
        Box::pin(async move {
            if !by.owns(&job.origin) {
                by.authorize(action::CancelJob, IamOf(job.account()))?;
            }
            let (principal, sent) = by.now()?;
            if !job.is_running() || job.stop.set(Status::Canceled).is_err() {
                return Ok(());
            }
            let (topic, action) = (AuditTopic::Objects, action::CancelJob.name());
            let entry = Entry {
                target: job.bucket().map_or("server".to_owned(), |name| format!("bucket/{name}")),
                after: properties([("job", name(job.id))]),
                ..self.0.access.entry_of(topic, &principal, &sent, action, Resource::Service)
            };
            // A full or failing drive must not prevent a cancellation.
            let engine = self.0.engine.asked_by(principal.asker(sent.id));
            if engine.commit(Vec::new(), &entry).await.is_err() {
                entry.log();
            }
            Ok(())
        })
    }

    /// Interrupts all jobs and waits for their records. Call it before the engine closes.
    pub fn stop(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            const POLL: Duration = Duration::from_millis(10);
            self.0.table().is_stopping = true;
            let running: Vec<_> = self.0.table().running().cloned().collect();
            for job in &running {
                job.stop.get_or_init(|| Status::Interrupted);
            }
            let World { clock, runtime, .. } = &self.0.world;
            let deadline = clock.monotonic() + STOP_TIMEOUT;
            while running.iter().any(|job| job.is_running()) && clock.monotonic() < deadline {
                runtime.sleep(POLL).await;
            }
        })
    }

    /// Totals for metrics.
    pub fn stats(&self) -> JobStats {
        let table = self.0.table();
        table.running().map(|job| job.progress()).fold(table.ended, |stats, progress| JobStats {
            running: stats.running + 1,
            done: stats.done + progress.done,
            failed: stats.failed + progress.failed,
        })
    }
}

impl Shared {
    /// Adds a job to the table if the limits allow it.
    fn admit(&self, origin: Origin) -> Result<Arc<Job>, StartError> {
        let mut table = self.current_table()?;
        if table.is_stopping {
            return Err(StartError::Stopping);
        }
        table.check_limits(&origin)?;
        // The time keeps the ID of an expired record from being used again.
        let next = table.jobs.last_key_value().map_or(0, |(id, _)| id + 1);
        let id = next.max(origin.created_at.as_millis() << 16);
        let job = Arc::new(Job::new(id, origin, Progress::default(), Vec::new()));
        table.jobs.insert(id, Arc::clone(&job));
        Ok(job)
    }

    /// Commits a new record with its audit entry, and removes obsolete records.
    async fn store_new(
        &self,
        engine: &Engine,
        job: &Job,
        entry: &Entry,
    ) -> Result<(), DocumentError> {
        let obsolete = self.table().obsolete();
        let removals = obsolete.iter().map(|id| documents::remove(JOB, name(*id)));
        let puts = removals.chain([record(job, &job.progress())]).collect();
        let tick = self.world.runtime.sleep(CLOCK_TICK);
        let (stored, ()) = future::join(engine.commit(puts, entry), tick).await;
        let removed = if stored.is_ok() { obsolete } else { vec![job.id] };
        self.table().jobs.retain(|id, _| !removed.contains(id));
        stored
    }

    /// Runs the work, and stores the progress from time to time and at the end.
    async fn run(&self, job: &Job, work: BoxFuture<'static, Result<bool, String>>) {
        // A panic must not leave the job running forever.
        let mut work = pin!(std::panic::AssertUnwindSafe(work).catch_unwind());
        let began = self.access.task_term();
        let result = loop {
            match future::select(work.as_mut(), self.world.runtime.sleep(SAVE_INTERVAL)).await {
                Either::Left((result, _)) => break result,
                Either::Right(_) if self.has_term_ended() => break Ok(Ok(false)),
                Either::Right(_) if self.access.task_term() != began => {
                    break Ok(Err(ROLE_CHANGED.to_owned()));
                }
                Either::Right(_) => {
                    self.save(job, &job.progress()).await;
                }
            }
        };
        let mut progress = job.progress();
        progress.finished_at = Some(self.world.clock.wall());
        progress.status = match result.unwrap_or_else(|_| Err("internal error".to_owned())) {
            Ok(true) => {
                // Objects can be deleted after the count.
                progress.total = Some(progress.processed());
                if progress.failed == 0 { Status::Succeeded } else { Status::Failed }
            }
            Ok(false) => job.stop.get().copied().unwrap_or(Status::Interrupted),
            Err(error) => {
                progress.error = Some(error);
                Status::Failed
            }
        };
        let is_stored = self.save(job, &progress).await;
        self.table().end(job, progress);
        if !is_stored {
            self.save_later(job).await;
        }
    }

    /// Returns whether the record was stored.
    async fn save(&self, job: &Job, progress: &Progress) -> bool {
        let stored = Engine::urgent(&self.engine).put_document(record(job, progress)).await;
        // A drive that is full or has failed raises its own alert.
        if let Err(error) = &stored {
            tracing::info!(job = name(job.id), %error, "the progress of a job was not stored");
        }
        stored.is_ok()
    }

    /// Stores the result of a job once writes work again. What made the job fail can also have
    /// kept its record from being written.
    async fn save_later(&self, job: &Job) {
        let engine = Engine::urgent(&self.engine);
        loop {
            self.world.runtime.sleep(SAVE_INTERVAL).await;
            if self.table().is_stopping
                || self.has_term_ended()
                || engine.put_document(record(job, &job.progress())).await.is_ok()
            {
                return;
            }
        }
    }

    /// Whether the calling task was started by a leader that has been replaced.
    fn has_term_ended(&self) -> bool {
        self.engine.leader_term().map(|term| term.0) != own_term(&self.access)
    }

    /// The table, with the jobs of other leaders.
    fn current_table(&self) -> Result<MutexGuard<'_, Table>, DocumentError> {
        let mut table = self.table();
        let term = own_term(&self.access);
        if table.term < term {
            table.jobs = read_records(&self.engine)?;
            table.term = term;
        }
        Ok(table)
    }

    fn table(&self) -> MutexGuard<'_, Table> {
        self.table.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Table {
    fn running(&self) -> impl Iterator<Item = &Arc<Job>> {
        self.jobs.values().filter(|job| job.is_running())
    }

    fn to_resume(&self) -> Option<&Arc<Job>> {
        self.jobs.values().find(|job| {
            job.origin.resumes.is_some() && job.progress().status == Status::Interrupted
        })
    }

    fn check_limits(&self, new: &Origin) -> Result<(), StartError> {
        let mut unfinished =
            self.running().filter(|job| job.origin.resumes.is_some()).chain(self.to_resume());
        if let Some(other) = new.resumes.and(unfinished.next()) {
            return Err(StartError::Busy(other.id));
        }
        let of_account = || self.running().filter(|job| job.account() == new.account);
        let own = of_account().filter(|job| job.origin.has_same_owner(new));
        if own.count() >= RUNNING_PER_CREATOR_MAX {
            return Err(StartError::TooManyForUser);
        }
        if of_account().count() >= RUNNING_PER_ACCOUNT_MAX || self.running().count() >= RUNNING_MAX
        {
            return Err(StartError::TooMany);
        }
        Ok(())
    }

    fn end(&mut self, job: &Job, progress: Progress) {
        self.ended.done += progress.done;
        self.ended.failed += progress.failed;
        job.set_progress(progress);
    }

    /// The ended jobs that exceed a limit on records. Age only hides a record, so that a wrong
    /// clock cannot erase the history.
    fn obsolete(&self) -> Vec<u64> {
        let (mut kept, mut kept_by_creator) = (0, BTreeMap::<_, usize>::new());
        let mut obsolete = Vec::new();
        for job in self.jobs.values().rev().filter(|job| !job.is_running()) {
            let own = kept_by_creator.entry(job.created_by()).or_default();
            if kept >= RECORDS_MAX || *own >= RECORDS_PER_CREATOR_MAX {
                obsolete.push(job.id);
            } else {
                kept += 1;
                *own += 1;
            }
        }
        obsolete
    }
}

/// The term as whose leader the calling task runs. Each site has its own records, so unlike
/// [`Access::task_term`] it does not count changes of role.
fn own_term(access: &Access) -> Option<u64> {
    if access.is_replicated() { LeaderTerm::current().map(|term| term.0) } else { Some(0) }
}

/// The stored jobs. None of them is still running.
fn read_records(engine: &Engine) -> Result<BTreeMap<u64, Arc<Job>>, DocumentError> {
    let mut jobs = BTreeMap::new();
    for document in engine.documents(JOB)? {
        match decode_job(&document.bytes) {
            Ok(mut record) => {
                if record.progress.status == Status::Running {
                    record.progress.status = Status::Interrupted;
                }
                let job = Job::new(record.id, record.origin, record.progress, record.failures);
                jobs.insert(job.id, Arc::new(job));
            }
            // The history of jobs is not worth refusing to start for.
            Err(error) => tracing::warn!(job = document.name, %error, "ignoring a job record"),
        }
    }
    Ok(jobs)
}

fn is_expired(job: &Job, now: Timestamp) -> bool {
    let Progress { status, finished_at, .. } = job.progress();
    status != Status::Running && finished_at.unwrap_or(job.created_at()).plus(RETENTION) < now
}

fn name(id: u64) -> String {
    format!("{id:016x}")
}

fn record(job: &Job, progress: &Progress) -> PutDocument {
    documents::write(JOB, name(job.id), encode_job(job.id, &job.origin, progress, &job.failures()))
}

#[cfg(test)]
mod tests {
    use coffer_types::{AccessKeyId, BucketName};

    use super::*;
    use coffer_access::model::identity::Who;

    /// Adds a running job of one of an account's own keys, if the limits allow it.
    fn start(table: &mut Table, account: u8, key: u8) -> Result<(), StartError> {
        let key = AccessKeyId::parse(&format!("key-{account}-{key}")).expect("valid");
        let origin = Origin {
            account: AccountId::from_bytes([account; 32]),
            who: Who::Key(key),
            created_by: key.to_string(),
            created_at: Timestamp::default(),
            bucket: BucketName::parse("files").ok(),
            resumes: None,
            request: String::new(),
            user: None,
        };
        table.check_limits(&origin)?;
        let id = table.jobs.len() as u64;
        table.jobs.insert(id, Arc::new(Job::new(id, origin, Progress::default(), Vec::new())));
        Ok(())
    }

    #[test]
    fn a_busy_account_leaves_room_for_others() {
        let mut table = Table::default();
        for key in (0..12).map(|job| job / 4) {
            start(&mut table, 1, key).expect("within the limits");
        }
        assert!(matches!(start(&mut table, 1, 0), Err(StartError::TooManyForUser)));
        assert!(matches!(start(&mut table, 1, 3), Err(StartError::TooMany)));
        for _ in 0..4 {
            start(&mut table, 2, 0).expect("another account");
        }
        assert!(matches!(start(&mut table, 3, 0), Err(StartError::TooMany)));
    }
}
