//! `/api/v1/backups`: for the root account alone, because a backup has the data of all accounts.

use coffer_access::{Server, action};
use coffer_mgmt_api::{
    BackupBuckets, BackupJob, BackupState, Backups, CancelBackupJob, CreateBackup, GetBackupState,
    ListBackupBuckets, ListBackups, RestoreBucket, ResumeRestoredStore, SetBackupRemote,
    VerifyBackups,
};

use crate::api::Api;
use crate::failure::Failure;
use crate::revision;
use crate::route::{ApiRequest, Handled, Reply};

impl Handled for GetBackupState {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<BackupState>, Failure> {
        let allowed = asked.may(action::ListBackups, Server)?;
        let state = api.backups.state(&allowed);
        Ok(Reply::with_revision(revision::digest(&(&state.remote, &state.remote_settings)), state))
    }
}

impl Handled for ListBackups {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Backups>, Failure> {
        let allowed = asked.may(action::ListBackups, Server)?;
        // Somebody who may only look must not probe the server's folders.
        if asked.what.target.is_some() {
            let _ = asked.may_also(action::CreateBackup, Server)?;
        }
        Ok(Reply::new(api.backups.list(allowed, asked.what).await?))
    }
}

impl Handled for ListBackupBuckets {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<BackupBuckets>, Failure> {
        let allowed = asked.may(action::RestoreBucket, Server)?;
        Ok(Reply::new(api.backups.list_buckets(allowed, asked.what).await?))
    }
}

impl Handled for CreateBackup {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<BackupJob>, Failure> {
        let allowed = asked.may(action::CreateBackup, Server)?;
        Ok(Reply::new(api.backups.create(allowed, asked.what)?))
    }
}

impl Handled for VerifyBackups {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<BackupJob>, Failure> {
        let allowed = asked.may(action::VerifyBackups, Server)?;
        Ok(Reply::new(api.backups.verify(allowed, asked.what)?))
    }
}

impl Handled for RestoreBucket {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<BackupJob>, Failure> {
        let allowed = asked.may(action::RestoreBucket, Server)?;
        Ok(Reply::new(api.backups.restore(allowed, asked.what)?))
    }
}

impl Handled for ResumeRestoredStore {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        api.backups.resume(asked.may(action::RestoreBucket, Server)?).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for CancelBackupJob {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let allowed = asked.may(action::CancelBackupJob, Server)?;
        api.backups.cancel(allowed).await;
        Ok(Reply::new(()))
    }
}

impl Handled for SetBackupRemote {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let allowed = asked.may(action::SetBackupRemote, Server)?;
        api.backups.set_remote(allowed, asked.what).await?;
        Ok(Reply::new(()))
    }
}
