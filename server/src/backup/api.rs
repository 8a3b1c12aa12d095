//! What the management API asks about backups.

use std::sync::Arc;
use std::time::Duration;

use coffer_access::action::{self, Action};
use coffer_access::{Authorized, Credentials, Remote, Secret, Server};
use coffer_mgmt_api::{
    self as api, BackupJob, BackupState, CreateBackup, ListBackups, RestoreBucket, SetBackupRemote,
    VerifyBackups,
};
use coffer_mgmt_server::{BackupDesk, BackupRefusal};
use coffer_storage_engine::backup::{BackupError, BackupOptions, Progress, RestoreObjects, Which};
use coffer_storage_engine::ports::Target;
use futures::future::BoxFuture;
use tokio::sync::oneshot;
use zeroize::Zeroizing;

use super::key_file::TargetKey;
use super::messages::{self, Ended};
use super::service::{Backups, Service, now};
use super::{BRIEF_RETRY, jobs, s3};
use crate::config::Location;

const PASSPHRASE_MIN: usize = 12;
/// The longest session token.
const TOKEN_MAX: usize = 8 << 10;
/// How long a listing waits for its target.
const PATIENCE: Duration = Duration::from_secs(25);

impl Backups {
    fn target(&self, named: Option<&str>) -> Result<Location, BackupRefusal> {
        let usual =
            || self.0.usual().ok_or_else(|| "name a target, or set backup.target".to_owned());
        named.map_or_else(usual, Location::parse).map_err(|why| BackupRefusal::Field("target", why))
    }

    /// Begins a job, whose first step is its entry in the audit.
    fn begin<A: Action + Send + 'static>(
        &self,
        allowed: Authorized<A, Server>,
        title: String,
        work: impl AsyncFnOnce(&Service, Authorized<A, Server>, &Progress) -> Result<Ended, BackupError>
        + Send
        + 'static,
    ) -> Result<BackupJob, BackupRefusal> {
        let service = Arc::clone(&self.0);
        self.0.jobs.begin(title.clone(), now(), async move |progress| {
            service.book.audit(&allowed, title).await;
            work(&service, allowed, progress).await
        })
    }
}

/// Tries a new way to S3, so that a typing error does not end the nightly backups.
async fn probe(service: &Service, target: &Location, remote: &Remote) -> Result<(), BackupRefusal> {
    let Location::S3(bucket, prefix) = target else { return Ok(()) };
    let target = s3::target(service.s3_access(remote, BRIEF_RETRY), bucket, prefix);
    let target = target.map_err(BackupRefusal::NotNow)?;
    let listed = tokio::time::timeout(PATIENCE, target.list("")).await;
    let replaces_another = || {
        let stored = service.book.remote().ok().flatten();
        stored.is_some_and(|stored| stored.url != remote.url || stored.key != remote.key)
    };
    match listed.unwrap_or_else(|late| Err(late.into())) {
        Ok(_) => Ok(()),
        // Nothing that works is at stake, and the job can wait longer than this request.
        Err(error) if s3::is_overloaded(&error) && !replaces_another() => Ok(()),
        Err(error) => Err(BackupRefusal::NotNow(format!(
            "endpoint and key were not kept, check them: {error}"
        ))),
    }
}

impl BackupDesk for Backups {
    fn state(&self, _: &Authorized<action::ListBackups, Server>) -> BackupState {
        BackupState {
            target: self.0.usual().map(|target| target.to_string()),
            next: self.0.next(),
            remote: self.0.book.remote().ok().flatten().map(|remote| remote.url),
            jobs: self.0.jobs.shown(),
        }
    }

    fn list(
        &self,
        _: Authorized<action::ListBackups, Server>,
        list: ListBackups,
    ) -> BoxFuture<'_, Result<api::Backups, BackupRefusal>> {
        Box::pin(async move {
            if list.target.is_none() && self.0.usual().is_none() {
                return Ok(api::Backups::default());
            }
            let (target, service) = (self.target(list.target.as_deref())?, Arc::clone(&self.0));
            let (tell, told) = oneshot::channel();
            jobs::apart(async move || {
                let Ok(_turn) = service.listings.try_acquire() else { return };
                let list = async {
                    messages::list(&service.repository_within(&target, BRIEF_RETRY)?).await
                };
                // Whoever has asked may be gone.
                let _ = tell.send(list.await);
            })?;
            let listed = match tokio::time::timeout(PATIENCE, told).await {
                Ok(Ok(listed)) => listed.map_err(|error| error.to_string()),
                _ => Err("the target is slow to answer: check it, and try again".to_owned()),
            };
            listed.map_err(BackupRefusal::NotNow)
        })
    }

    fn create(
        &self,
        allowed: Authorized<action::CreateBackup, Server>,
        create: CreateBackup,
    ) -> Result<BackupJob, BackupRefusal> {
        let target = self.target(create.target.as_deref())?;
        let passphrase = create.passphrase.map(|it| Zeroizing::new(it.expose().to_owned()));
        if passphrase.as_ref().is_some_and(|it| it.chars().count() < PASSPHRASE_MIN) {
            let why = format!("a passphrase has at least {PASSPHRASE_MIN} characters");
            return Err(BackupRefusal::Field("passphrase", why));
        }
        let with = if passphrase.is_some() { ", with the store key" } else { "" };
        let options =
            BackupOptions { passphrase, takes_over: create.take_over, ..BackupOptions::default() };
        self.begin(
            allowed,
            format!("Backup to {target}{with}"),
            async move |service, _, progress| service.back_up(&target, options, progress).await,
        )
    }

    fn verify(
        &self,
        allowed: Authorized<action::VerifyBackups, Server>,
        verify: VerifyBackups,
    ) -> Result<BackupJob, BackupRefusal> {
        let target = self.target(verify.target.as_deref())?;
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
    ) -> Result<BackupJob, BackupRefusal> {
        let RestoreBucket { target, number, at, bucket, prefix, into } = restore;
        let (target, name) = (self.target(target.as_deref())?, into.unwrap_or(bucket.clone()));
        if number.is_some() && at.is_some() {
            return Err(BackupRefusal::Field("at", "give a number or a time, not both".to_owned()));
        }
        let which = number.map(Which::Number).or(at.map(Which::At)).unwrap_or(Which::Newest);
        let title =
            format!("Restore of {bucket}/{} from {target} into {name}", prefix.escape_debug());
        self.begin(allowed, title, async move |service, allowed, progress| {
            let backup = &service.repository(&target)?.find(which).await?;
            let from = &backup.bucket(&bucket).await?;
            let (into, has_policy) =
                &service.book.bucket_for(&allowed, (backup, &from.info), (name, &prefix)).await?;
            let restore = RestoreObjects { backup, from, prefix: &prefix, into };
            let done = service.engine.restore_objects(restore, progress).await?;
            Ok(messages::restored(backup.number, backup.summary(), &done, *has_policy))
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
    ) -> BoxFuture<'_, Result<(), BackupRefusal>> {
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
            let url = s3::endpoint(&url).map_err(|why| BackupRefusal::Field("url", why))?.url();
            for (field, text) in
                [("region", &*region), ("accessKey", &access_key), ("secret", secret.expose())]
            {
                if !(1..=256).contains(&text.len()) || !text.bytes().all(|c| c.is_ascii_graphic()) {
                    let why = format!("{field} has 1 to 256 printable characters, without spaces");
                    return Err(BackupRefusal::Field(field, why));
                }
            }
            let session_token = session_token.map(|token| Secret::new(token.expose()));
            let is_token = |token: &str| {
                (1..=TOKEN_MAX).contains(&token.len())
                    && token.bytes().all(|c| c.is_ascii_graphic())
            };
            if session_token.as_ref().is_some_and(|token| !is_token(token.expose())) {
                let why = format!(
                    "a session token has 1 to {TOKEN_MAX} printable characters, without spaces"
                );
                return Err(BackupRefusal::Field("sessionToken", why));
            }
            if let Some(file) = &self.0.settings.s3_key_file
                && TargetKey::read(file).is_ok_and(|own| own.key.access_key != access_key)
            {
                let why = format!(
                    "the server signs with the key in backup.s3_key_file ({}): put the new key \
                     there, or remove that setting",
                    file.display()
                );
                return Err(BackupRefusal::Field("accessKey", why));
            }
            let key = Credentials { access_key, secret: Secret::new(secret.expose()) };
            let remote = Remote { url, region, key, session_token, virtual_host };
            if target.is_some() {
                probe(&self.0, &self.target(target.as_deref())?, &remote).await?;
            }
            let stored = self.0.book.set_remote(&allowed, &remote).await;
            stored.map_err(|error| BackupRefusal::NotNow(error.to_string()))
        })
    }
}
