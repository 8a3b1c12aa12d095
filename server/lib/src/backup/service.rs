//! The backups of the running store: which were made, which is due, and whether all is well.

mod missing_key;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use coffer_access::{Access, AccessError, BackupKey, LastBackup, Remote};
use coffer_control_plane::{BackupBook, BucketSettings};
use coffer_control_plane::{last_backups, store_last_backup};
use coffer_environment::config::{BackupSettings, Location, Settings};
use coffer_environment::units;
use coffer_frontend::observability::health::BackupHealth;
use coffer_mgmt_api::{Alert, AlertKind, BackupJob, JobState};
use coffer_mgmt_server::BackupRequestError;
use coffer_runtime::SystemClock;
use coffer_storage_engine::Engine;
use coffer_storage_engine::backup::{BackupError, BackupOptions, Progress, Repository, Which};
use coffer_storage_engine::jobs::Step;
use coffer_storage_engine::replica::LeaderTerm;
use coffer_transfer::TargetLog;
use coffer_types::{Clock, Timestamp};
use tokio::sync::Semaphore;

use self::missing_key::MissingKey;
use super::jobs::Jobs;
use super::messages::{self, JobOutcome};
use super::{S3Access, TargetKey};

/// A scheduled backup that has failed is tried again after this time, at the latest.
const RETRY: Duration = Duration::from_mins(15);
/// How often the schedule looks at the clock, at least.
const POLL_INTERVAL: Duration = Duration::from_secs(20);
/// Without a schedule, a backup is overdue after this time.
const WEEK: Duration = Duration::from_hours(7 * 24);

/// Cheap to clone.
#[derive(Clone)]
pub(crate) struct Backups(pub(super) Arc<Service>);

pub(super) struct Service {
    pub(super) engine: Engine,
    pub(super) book: BackupBook,
    pub(super) jobs: Jobs,
    /// Listings at once: each has a thread, and keeps it if the target hangs.
    pub(super) listings: Semaphore,
    access: Arc<Access>,
    target_log: TargetLog,
    pub(super) settings: BackupSettings,
    /// The settings that are not at their defaults, a line each.
    set: Vec<String>,
    history: Mutex<History>,
}

struct History {
    /// By target.
    last: BTreeMap<String, LastBackup>,
    /// What went wrong with the last backup to the usual target.
    failure: Option<String>,
    /// In a cluster: the term that this node led when the above were read.
    term: Option<LeaderTerm>,
}

impl History {
    /// Reads what earlier runs, or earlier leaders, have recorded.
    fn load(engine: &Engine, settings: &BackupSettings) -> Result<Self, AccessError> {
        let term = engine.leader_term();
        let mut history = Self { last: last_backups(engine)?, failure: None, term };
        // To a follower, a backup that is still running looks the same.
        let is_unfinished = |target: &Location| {
            term.is_some()
                && history.last.get(&target.to_string()).is_some_and(|last| last.unfinished)
        };
        history.failure = history.default_target(settings).filter(is_unfinished).map(|target| {
            format!("the last backup to {target} has failed or was interrupted: run it again")
        });
        Ok(history)
    }

    fn default_target(&self, settings: &BackupSettings) -> Option<Location> {
        settings
            .target
            .clone()
            .or_else(|| Location::parse(self.last.iter().max_by_key(|(_, last)| last.made)?.0).ok())
    }
}

pub(super) fn now() -> Timestamp {
    SystemClock::new().wall()
}

impl Backups {
    pub(crate) fn new(
        engine: Engine,
        access: Arc<Access>,
        bucket_settings: BucketSettings,
        target_log: TargetLog,
        settings: &Settings,
    ) -> Result<Self, AccessError> {
        let set = settings.shown.iter().filter(|setting| setting.source.is_some());
        let service = Service {
            history: Mutex::new(History::load(&engine, &settings.backup)?),
            book: BackupBook::new(engine.clone(), Arc::clone(&access), bucket_settings),
            jobs: Jobs::default(),
            listings: Semaphore::new(4),
            set: set.map(|it| format!("{}{} = {}", messages::SETTING, it.key, it.value)).collect(),
            settings: settings.backup.clone(),
            engine,
            access,
            target_log,
        };
        Ok(Self(Arc::new(service)))
    }

    /// Makes the backups of the schedule, if there is one, until it is dropped.
    pub(crate) async fn follow_schedule(self) {
        self.look_up_unknown_key().await;
        let BackupSettings { target: Some(target), schedule: Some(schedule), .. } =
            &self.0.settings
        else {
            return;
        };
        // When the last attempt began, and the last backup before it.
        let mut tried: Option<(Instant, Option<Timestamp>)> = None;
        loop {
            let step = Step::begin();
            let made = self.0.last(target).map(|last| last.made);
            let rests = tried.is_some_and(|(began, before)| {
                before == made && began.elapsed() < RETRY.min(schedule.period())
            });
            if !rests && self.0.next().is_some_and(|next| next <= now()) {
                let title = format!("Scheduled backup to {target}");
                let (service, target) = (Arc::clone(&self.0), target.clone());
                let options = BackupOptions::default();
                let work = async move |progress: &Progress| {
                    service.back_up(&target, options, progress).await
                };
                if self.0.begin_job(title, work).is_ok() {
                    tried = Some((Instant::now(), made));
                }
            }
            // A backup that fails raises its own alert.
            step.succeed();
            tokio::time::sleep(POLL_INTERVAL.min(schedule.period() / 4)).await;
        }
    }

    /// Stops the running job, and does not wait for it.
    pub(crate) fn stop(&self) {
        self.0.jobs.cancel();
    }

    /// The alert that a last backup leaves out the data in tiers, unless that is kept safe.
    pub(super) fn missing_tiers(&self) -> Option<Alert> {
        let (target, last) = self.0.relied_on().into_iter().find(|(_, last)| last.needs_tiers)?;
        self.0.book.kept_at().tiers.is_none().then(|| {
            let time = units::utc(last.made);
            let problem =
                format!("the backup of {time} in {target} does not include the data in tiers");
            Alert::new(AlertKind::BackupTiers, problem)
        })
    }

    pub(crate) fn health(&self) -> BackupHealth {
        let history = self.0.history();
        let good = history.last.values().filter_map(|last| last.good).max();
        let age_seconds = good.map(|good| now().as_secs().saturating_sub(good.as_secs()));
        let most = self.0.settings.schedule.map_or(WEEK, |schedule| 2 * schedule.period() + RETRY);
        let overdue = age_seconds.filter(|age| *age > most.as_secs());
        let overdue =
            overdue.map(|age| format!("the last good backup is {} old", units::span(age)));
        let newest = history.last.iter().max_by_key(|(_, last)| last.made);
        let damaged = newest.filter(|(_, last)| last.good != Some(last.made));
        let damaged =
            damaged.map(|(target, _)| format!("the last backup to {target} is incomplete"));
        let problem = history.failure.clone().or(damaged).or(overdue);
        let is_elsewhere = history.last.values().any(|it| it.good.is_some() && !it.is_on_own_disk);
        // The key is looked up in the history too.
        drop(history);
        let missing_key = self.missing_key().map(MissingKey::into_alert);
        let omissions = missing_key.into_iter().chain(self.missing_tiers()).collect();
        BackupHealth {
            good,
            is_elsewhere,
            age_seconds,
            failing: problem.is_some(),
            problem,
            omissions,
        }
    }
}

impl Service {
    /// The target of the settings, or else that of the last backup.
    pub(super) fn default_target(&self) -> Option<Location> {
        self.history().default_target(&self.settings)
    }

    /// Begins a job. In a cluster it belongs to the caller's term, and ends with that.
    pub(super) fn begin_job(
        &self,
        title: String,
        work: impl AsyncFnOnce(&Progress) -> Result<JobOutcome, BackupError> + Send + 'static,
    ) -> Result<BackupJob, BackupRequestError> {
        let (engine, term) = (self.engine.clone(), LeaderTerm::current());
        self.jobs.begin(title, now(), async move |progress| {
            let Some(term) = term else { return work(progress).await };
            tokio::select! {
                biased;
                () = engine.until_term_ends(term) => Err(BackupError::Store(
                    "the leader of the cluster has changed: run the job again".to_owned(),
                )),
                outcome = term.scope(Box::pin(work(progress))) => outcome,
            }
        })
    }

    pub(super) fn next(&self) -> Option<Timestamp> {
        let made = self.last(self.settings.target.as_ref()?).map(|last| last.made);
        self.settings.schedule.map(|schedule| schedule.next(made, now()))
    }

    pub(super) fn repository(&self, target: &Location) -> Result<Repository, BackupError> {
        self.repository_within(target, Duration::MAX)
    }

    /// The same, with requests to S3 that are retried for at most this long.
    pub(super) fn repository_within(
        &self,
        target: &Location,
        retry: Duration,
    ) -> Result<Repository, BackupError> {
        if let Location::Target(name) = target {
            let stored =
                self.book.target(name).map_err(|error| BackupError::Store(error.to_string()))?;
            let client = super::s3::stored_target(&stored, retry.min(self.settings.s3_retry));
            let client = client.map_err(|error| BackupError::Store(error.to_string()))?;
            return Ok(Repository::new(Arc::new(client)));
        }
        let remote = self.book.remote().map_err(|error| BackupError::Store(error.to_string()))?;
        let access = remote.as_ref().map(|remote| self.s3_access(remote, retry));
        super::repository(target, access).map_err(|error| BackupError::Store(error.to_string()))
    }

    pub(super) fn s3_access<'a>(&'a self, remote: &'a Remote, retry: Duration) -> S3Access<'a> {
        let key_file = self.settings.s3_key_file.as_deref();
        S3Access { remote, key_file, retry: retry.min(self.settings.s3_retry) }
    }

    pub(super) async fn back_up(
        &self,
        target: &Location,
        options: BackupOptions,
        progress: &Progress,
    ) -> Result<JobOutcome, BackupError> {
        let stored = match target {
            Location::Target(name) => self.book.target(name).ok().map(|stored| (name, stored)),
            _ => None,
        };
        let ended = self.try_back_up(target, options, progress).await;
        // Other errors, such as a cancellation, say nothing about the target.
        if let Some((name, stored)) = stored
            && matches!(ended, Ok(_) | Err(BackupError::Target(_)))
        {
            self.target_log.record(name, &stored, ended.as_ref().err().map(ToString::to_string));
        }
        // A mistyped target is no reason for an alarm.
        if self.default_target().as_ref() == Some(target) {
            self.history().failure = match &ended {
                Ok(JobOutcome { state: JobState::Done, .. }) => None,
                Ok(damaged) => Some(damaged.message.clone()),
                Err(error) => Some(format!("the last backup to {target} has failed: {error}")),
            };
        }
        ended
    }

    async fn try_back_up(
        &self,
        target: &Location,
        options: BackupOptions,
        progress: &Progress,
    ) -> Result<JobOutcome, BackupError> {
        if self.is_inside(target) {
            let text = "the target is inside this store, and would be lost with it: choose another";
            return Err(BackupError::Store(text.to_owned()));
        }
        let repository = self.repository(target)?;
        self.engine.barrier().await.map_err(|error| BackupError::Store(error.to_string()))?;
        // Before the snapshot, so that a rotation in between errs on the side of a warning.
        let key_id = self.engine.store_key_status().ok().map(|status| status.current);
        let snapshot = self.engine.snapshot(self.settings.hold_max)?;
        // After the snapshot: a store that is restored from it has no reason for an alarm.
        if let Some(last) = self.last(target) {
            self.note(target, LastBackup { unfinished: true, ..last }).await;
        }
        let notes = [self.book.people(), self.set.clone()].concat();
        let continues = self.last(target).is_some() && !options.takes_over;
        let includes_tiers = options.includes_tiers || self.settings.include_tiers;
        let options =
            BackupOptions { keep: self.settings.keep, includes_tiers, continues, notes, ..options };
        let made = snapshot.back_up(&repository, options, progress).await?;
        let time = made.summary.time;
        let is_complete = made.summary.lacking == 0 && made.last_with_key.is_none();
        let good = is_complete.then_some(time).or_else(|| self.last(target)?.good);
        let key = key_id.map(|id| BackupKey { id, is_included: made.has_key });
        let is_on_own_disk = super::is_on_disk_of(target, &self.engine.drive_folders());
        let needs_tiers = made.summary.tiered.left_out() > 0;
        let last =
            LastBackup { made: time, good, unfinished: false, is_on_own_disk, needs_tiers, key };
        self.note(target, last).await;
        Ok(messages::made(&made, target))
    }

    pub(super) async fn verify(
        &self,
        target: &Location,
        progress: &Progress,
    ) -> Result<JobOutcome, BackupError> {
        let repository = self.repository(target)?;
        let verified = repository.verify(progress).await;
        let newest = match &verified {
            Ok(verified) => verified.whole.difference(&verified.unconfirmed).max().copied(),
            Err(BackupError::NoBackup) => None,
            Err(_) => return verified.map(|it| messages::verified(&it)),
        };
        if let Some(last) = self.last(target) {
            let good = match newest {
                Some(number) => Some(repository.find(Which::Number(number)).await?.summary().time),
                None => None,
            };
            self.note(target, LastBackup { good: good.min(Some(last.made)), ..last }).await;
        }
        verified.map(|it| messages::verified(&it))
    }

    /// Whether a backup would go into the drive's directory, or into a bucket of this very store.
    fn is_inside(&self, target: &Location) -> bool {
        match target {
            Location::Directory(path) => {
                let existing = path.ancestors().find_map(|path| path.canonicalize().ok());
                let mut drives =
                    self.engine.drive_folders().into_iter().flat_map(std::fs::canonicalize);
                existing.is_some_and(|path| drives.any(|drive| path.starts_with(drive)))
            }
            Location::Target(name) => self.book.target(name).is_ok_and(|target| {
                target.s3().is_some_and(|s3| self.access.key(&s3.access_key).is_some())
                    && super::s3::place_of(&target)
                        .is_ok_and(|(bucket, _)| self.engine.bucket(&bucket).is_ok())
            }),
            Location::S3(bucket, _) => {
                let key = match &self.settings.s3_key_file {
                    Some(file) => TargetKey::read(file).ok().map(|read| read.key),
                    None => self.book.remote().ok().flatten().map(|remote| remote.key),
                };
                let is_ours = key.is_some_and(|key| self.access.key(&key.access_key).is_some());
                is_ours && self.engine.bucket(bucket).is_ok()
            }
        }
    }

    async fn note(&self, target: &Location, last: LastBackup) {
        self.history().last.insert(target.to_string(), last);
        // A drive that is full or has failed raises its own alarm.
        if let Err(error) = store_last_backup(&self.engine, &target.to_string(), last).await {
            tracing::info!(%error, "after a restart the store will not remember this backup");
        }
    }

    /// All targets but the default one, the most recently used first.
    pub(super) fn other_targets(&self) -> Vec<String> {
        let default = self.default_target().map(|target| target.to_string());
        let mut all: Vec<_> = self.history().last.clone().into_iter().collect();
        all.retain(|(target, _)| Some(target) != default.as_ref());
        all.sort_by_key(|(_, last)| Reverse(last.made));
        all.into_iter().map(|(target, _)| target).collect()
    }

    pub(super) fn last(&self, target: &Location) -> Option<LastBackup> {
        self.history().last.get(&target.to_string()).copied()
    }

    fn history(&self) -> MutexGuard<'_, History> {
        let mut history = self.history.lock().unwrap_or_else(PoisonError::into_inner);
        // Memory is current only within one term of this node; otherwise another makes the backups.
        let is_current = history.term.is_some() && history.term == self.engine.leader_term();
        if !is_current && let Ok(loaded) = History::load(&self.engine, &self.settings) {
            *history = loaded;
        }
        history
    }
}
