//! What the management API asks about backups.

use std::sync::Arc;
use std::time::Duration;

use coffer_access::action::{self, Action};
use coffer_access::{Authorized, Credentials, Remote, Secret, Server};
use coffer_control_plane::KeptAt;
use coffer_environment::config::{self, Location};
use coffer_mgmt_api::{
    self as api, BackupBuckets, BackupJob, BackupRemoteSettings, BackupState, CreateBackup,
    ListBackupBuckets, ListBackups, RestoreBucket, SetBackupRemote, VerifyBackups,
};
use coffer_mgmt_server::{BackupRequestError, BackupService};
use coffer_storage_engine::backup::{
    BackupError, BackupOptions, Progress, Replaced, Repository, RestoreObjects, Which,
};
use coffer_storage_engine::ports::Target;
use futures::future::BoxFuture;
use tokio::sync::oneshot;
use zeroize::Zeroizing;

use super::key_file::TargetKey;
use super::messages::{self, JobOutcome};
use super::service::{Backups, Service};
use super::{BRIEF_RETRY, jobs, s3};

/// The most characters that say where something is kept.
const PLACE_MAX: usize = 200;
/// The longest session token.
const TOKEN_MAX: usize = 8 << 10;
/// How long a listing waits for its target.
const TIMEOUT: Duration = Duration::from_secs(25);

impl Backups {
    /// Reads from a target on another thread, since a directory may hang.
    pub(super) async fn read<T: Send + 'static>(
        &self,
        target: Location,
        read: impl AsyncFnOnce(Repository) -> Result<T, BackupError> + Send + 'static,
    ) -> Result<T, BackupRequestError> {
        let service = Arc::clone(&self.0);
        let (sender, receiver) = oneshot::channel();
        jobs::spawn_thread(async move || {
            let Ok(_turn) = service.listings.try_acquire() else { return };
            let result = async { read(service.repository_within(&target, BRIEF_RETRY)?).await };
            // The caller may have timed out.
            let _ = sender.send(result.await);
        })?;
        let result = match tokio::time::timeout(TIMEOUT, receiver).await {
            Ok(Ok(result)) => result.map_err(|error| error.to_string()),
            _ => Err("the target timed out: check it, and try again".to_owned()),
        };
        result.map_err(BackupRequestError::Unavailable)
    }

    fn target(
        &self,
        allowed: &Authorized<impl Action, Server>,
        named: Option<&str>,
    ) -> Result<Location, BackupRequestError> {
        let invalid = |message| BackupRequestError::InvalidField("target", message);
        let location = match named {
            Some(named) => Location::parse(named).map_err(|error| invalid(error.to_string()))?,
            None => self
                .0
                .default_target()
                .ok_or_else(|| invalid("specify a target, or set backup.target".to_owned()))?,
        };
        if let Location::Target(name) = &location {
            self.0.book.may_use(allowed, name)?;
        }
        Ok(location)
    }

    /// Begins a job, whose first step is its entry in the audit.
    fn begin<A: Action + Send + 'static>(
        &self,
        allowed: Authorized<A, Server>,
        title: String,
        work: impl AsyncFnOnce(
            &Service,
            Authorized<A, Server>,
            &Progress,
        ) -> Result<JobOutcome, BackupError>
        + Send
        + 'static,
    ) -> Result<BackupJob, BackupRequestError> {
        let service = Arc::clone(&self.0);
        self.0.begin_job(title.clone(), async move |progress| {
            service.book.audit(&allowed, title).await;
            work(&service, allowed, progress).await
        })
    }
}

/// Tries a new S3 endpoint, so that a typing error does not end the nightly backups.
async fn probe(
    service: &Service,
    target: &Location,
    remote: &Remote,
) -> Result<(), BackupRequestError> {
    let Location::S3(bucket, prefix) = target else { return Ok(()) };
    let target = s3::target(service.s3_access(remote, BRIEF_RETRY), bucket, prefix);
    let target = target.map_err(|error| BackupRequestError::Unavailable(error.to_string()))?;
    let listed = tokio::time::timeout(TIMEOUT, target.list("")).await;
    let replaces_another = || {
        let stored = service.book.remote().ok().flatten();
        stored.is_some_and(|stored| stored.url != remote.url || stored.key != remote.key)
    };
    match listed.unwrap_or_else(|late| Err(late.into())) {
        Ok(_) => Ok(()),
        // Nothing that works is at stake, and the job can wait longer than this request.
        Err(error) if s3::is_overloaded(&error) && !replaces_another() => Ok(()),
        Err(error) => Err(BackupRequestError::Unavailable(format!(
            "the endpoint and key were not saved, check them: {error}"
        ))),
    }
}

/// A mistyped passphrase would replace the known one in this backup and all later ones.
async fn compare_passphrase(backups: &Repository, passphrase: &str) -> Result<(), BackupError> {
    let mut listed = backups.list().await?.into_iter();
    match listed.find_map(|(number, description)| Some((number, description.ok()?.sealed_key?))) {
        Some((number, key)) if key.open(passphrase).is_none() => Err(BackupError::Store(format!(
            "the passphrase differs from that of backup {number}, so no backup was made: correct \
             it, or use --change-passphrase"
        ))),
        _ => Ok(()),
    }
}

/// Checks the description of where something is kept.
fn place(field: &'static str, text: Option<String>) -> Result<Option<String>, BackupRequestError> {
    let Some(text) = text else { return Ok(None) };
    let text = text.trim();
    let why = if !(1..=PLACE_MAX).contains(&text.chars().count()) || text.contains(char::is_control)
    {
        format!("describe the place in one line of 1 to {PLACE_MAX} characters")
    } else if text.split(|c: char| !c.is_ascii_hexdigit()).any(|digits| digits.len() >= 64) {
        "this text is not encrypted: describe the place, and leave out the key".to_owned()
    } else {
        return Ok(Some(text.to_owned()));
    };
    Err(BackupRequestError::InvalidField(field, why))
}

impl BackupService for Backups {
    fn state(&self, _: &Authorized<action::ListBackups, Server>) -> BackupState {
        let (target, kept) = (self.0.default_target(), self.0.book.kept_at());
        let remote = self.0.book.remote().ok().flatten();
        BackupState {
            last: target.as_ref().and_then(|target| self.0.last(target)).map(|last| last.made),
            target: target.map(|target| target.to_string()),
            next: self.0.next(),
            remote: remote.as_ref().map(|remote| remote.url.clone()),
            remote_settings: remote.map(|remote| BackupRemoteSettings {
                region: remote.region,
                access_key: remote.key.access_key,
                virtual_host: remote.virtual_host,
            }),
            other_targets: self.0.other_targets(),
            jobs: self.0.jobs.shown(),
            key_warning: self.missing_key().map(|missing| missing.to_string()),
            key_kept_at: kept.key,
            tiers_kept_at: kept.tiers,
            // The jobs wait while this cannot be read.
            paused: !self.0.engine.paused().is_ok_and(|parts| parts.is_empty()),
        }
    }

    fn list(
        &self,
        allowed: Authorized<action::ListBackups, Server>,
        list: ListBackups,
    ) -> BoxFuture<'_, Result<api::Backups, BackupRequestError>> {
        Box::pin(async move {
            if list.target.is_none() && self.0.default_target().is_none() {
                return Ok(api::Backups::default());
            }
            self.read(self.target(&allowed, list.target.as_deref())?, async |backups| {
                messages::list(&backups).await
            })
            .await
        })
    }

    fn list_buckets(
        &self,
        allowed: Authorized<action::RestoreBucket, Server>,
        list: ListBackupBuckets,
    ) -> BoxFuture<'_, Result<BackupBuckets, BackupRequestError>> {
        let which = list.number.map_or(Which::Newest, Which::Number);
        let names =
            async move |backups: Repository| backups.find(which).await?.bucket_names().await;
        Box::pin(async move {
            Ok(BackupBuckets {
                buckets: self.read(self.target(&allowed, list.target.as_deref())?, names).await?,
            })
        })
    }

    fn create(
        &self,
        allowed: Authorized<action::CreateBackup, Server>,
        create: CreateBackup,
    ) -> Result<BackupJob, BackupRequestError> {
        let target = self.target(&allowed, create.target.as_deref())?;
        let passphrase = create.passphrase.map(|it| Zeroizing::new(it.expose().to_owned()));
        let least = CreateBackup::PASSPHRASE_MIN;
        if passphrase.as_ref().is_some_and(|it| it.chars().count() < least) {
            let why = format!("a passphrase must have at least {least} characters");
            return Err(BackupRequestError::InvalidField("passphrase", why));
        }
        let kept = KeptAt {
            key: place("keyKeptAt", create.key_kept_at)?,
            tiers: place("tiersKeptAt", create.tiers_kept_at)?,
        };
        let is_compared = !create.change_passphrase;
        let with = if passphrase.is_some() { ", with the store key" } else { "" };
        let options = BackupOptions {
            passphrase,
            takes_over: create.take_over,
            includes_tiers: create.include_tiers,
            ..BackupOptions::default()
        };
        self.begin(
            allowed,
            format!("Backup to {target}{with}"),
            async move |service, allowed, progress| {
                if let Some(passphrase) = options.passphrase.as_ref().filter(|_| is_compared) {
                    compare_passphrase(&service.repository(&target)?, passphrase).await?;
                }
                service.book.set_kept_at(&allowed, kept).await?;
                service.back_up(&target, options, progress).await
            },
        )
    }

    fn verify(
        &self,
        allowed: Authorized<action::VerifyBackups, Server>,
        verify: VerifyBackups,
    ) -> Result<BackupJob, BackupRequestError> {
        let target = self.target(&allowed, verify.target.as_deref())?;
        self.begin(
            allowed,
            format!("Verification of {target}"),
            async move |service, _, progress| service.verify(&target, progress).await,
        )
    }

    fn restore(
        &self,
        allowed: Authorized<action::RestoreBucket, Server>,
        restore: RestoreBucket,
    ) -> Result<BackupJob, BackupRequestError> {
        let RestoreBucket {
            target,
            number,
            at,
            bucket,
            prefix,
            into,
            replace_unreadable,
            passphrase,
        } = restore;
        if replace_unreadable && into.is_some() {
            let why = "unreadable versions are repaired in their own bucket".to_owned();
            return Err(BackupRequestError::InvalidField("into", why));
        }
        let (target, name) =
            (self.target(&allowed, target.as_deref())?, into.unwrap_or(bucket.clone()));
        if number.is_some() && at.is_some() {
            return Err(BackupRequestError::InvalidField(
                "at",
                "give a number or a time, not both".to_owned(),
            ));
        }
        let which = number.map(Which::Number).or(at.map(Which::At)).unwrap_or(Which::Newest);
        if replace_unreadable {
            let title = format!("Repair of {bucket}/{} from {target}", prefix.escape_debug());
            return self.begin(allowed, title, async move |service, _, progress| {
                let backup = service.repository(&target)?.find(which).await?;
                let engine = &service.engine;
                let bucket =
                    engine.bucket(&bucket).map_err(|it| BackupError::Store(it.to_string()))?;
                let done = engine.replace_unreadable(&backup, &bucket, &prefix, progress).await?;
                Ok(messages::replaced(backup.number, backup.summary(), done))
            });
        }
        let title =
            format!("Restore of {bucket}/{} from {target} into {name}", prefix.escape_debug());
        self.begin(allowed, title, async move |service, allowed, progress| {
            let mut backup = service.repository(&target)?.find(which).await?;
            if let Some(passphrase) = &passphrase {
                backup.unlock(passphrase.expose())?;
            }
            let backup = &backup;
            let from = &backup.bucket(&bucket).await?;
            // An empty bucket is restored for its settings.
            if !prefix.is_empty() && !backup.has_objects(from, &prefix).await? {
                return Ok(messages::no_match(backup.number));
            }
            let (into, policy) =
                &service.book.bucket_for(&allowed, (backup, &from.info), (name, &prefix)).await?;
            let restore = RestoreObjects { backup, from, prefix: &prefix, into };
            let done = service.engine.restore_objects(restore, progress).await?;
            // An unreadable object is not "already present". Only the saved bucket has the same extents.
            let mut repairs = Replaced::default();
            if into.id == from.info.id {
                repairs =
                    service.engine.replace_unreadable(backup, into, &prefix, progress).await?;
            }
            let settings = messages::restored_settings(&from.info, into, *policy);
            Ok(messages::restored(backup.number, backup.summary(), &done, repairs, settings))
        })
    }

    fn resume(
        &self,
        allowed: Authorized<action::RestoreBucket, Server>,
    ) -> BoxFuture<'_, Result<(), BackupRequestError>> {
        Box::pin(async move {
            let resumed = self.0.book.resume(&allowed).await;
            resumed.map_err(|error| BackupRequestError::Unavailable(error.to_string()))
        })
    }

    fn cancel(&self, allowed: Authorized<action::CancelBackupJob, Server>) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            if let Some(title) = self.0.jobs.cancel() {
                self.0.book.audit(&allowed, title).await;
            }
        })
    }

    fn set_remote(
        &self,
        allowed: Authorized<action::SetBackupRemote, Server>,
        set: SetBackupRemote,
    ) -> BoxFuture<'_, Result<(), BackupRequestError>> {
        Box::pin(async move {
            let SetBackupRemote {
                url,
                region,
                access_key,
                secret,
                session_token,
                virtual_host,
                target,
            } = set;
            let url = config::url(&url)
                .map_err(|error| BackupRequestError::InvalidField("url", error.to_string()))?
                .url();
            for (field, text) in
                [("region", &*region), ("accessKey", &access_key), ("secret", secret.expose())]
            {
                if !(1..=256).contains(&text.len()) || !text.bytes().all(|c| c.is_ascii_graphic()) {
                    let why =
                        format!("{field} must have 1 to 256 printable characters, without spaces");
                    return Err(BackupRequestError::InvalidField(field, why));
                }
            }
            let session_token = session_token.map(|token| Secret::new(token.expose()));
            let is_token = |token: &str| {
                (1..=TOKEN_MAX).contains(&token.len())
                    && token.bytes().all(|c| c.is_ascii_graphic())
            };
            if session_token.as_ref().is_some_and(|token| !is_token(token.expose())) {
                let why = format!(
                    "a session token must have 1 to {TOKEN_MAX} printable characters, without \
                     spaces"
                );
                return Err(BackupRequestError::InvalidField("sessionToken", why));
            }
            if let Some(file) = &self.0.settings.s3_key_file
                && TargetKey::read(file).is_ok_and(|own| own.key.access_key != access_key)
            {
                let why = format!(
                    "the server signs with the key in backup.s3_key_file ({}): put the new key \
                     there, or remove that setting",
                    file.display()
                );
                return Err(BackupRequestError::InvalidField("accessKey", why));
            }
            let key = Credentials { access_key, secret: Secret::new(secret.expose()) };
            let remote = Remote { url, region, key, session_token, virtual_host };
            let named = target.map(|named| self.target(&allowed, Some(&named))).transpose()?;
            if let Some(target) = named.or_else(|| self.0.default_target()) {
                probe(&self.0, &target, &remote).await?;
            }
            let stored = self.0.book.set_remote(&allowed, &remote).await;
            stored.map_err(|error| BackupRequestError::Unavailable(error.to_string()))
        })
    }
}
