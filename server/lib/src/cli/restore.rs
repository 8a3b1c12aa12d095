//! Restores a whole store from a backup into empty directories, without a server.

use std::path::PathBuf;
use std::time::Duration;

use coffer_access::{BackupKey, LastBackup};
use coffer_control_plane::sites::note_restore;
use coffer_control_plane::{Revoked, store_last_backup};
use coffer_environment::config::{Location, Settings};
use coffer_environment::failure::Failure;
use coffer_environment::host::shell::quoted;
use coffer_environment::units::{bytes, utc};
use coffer_mgmt_api::JobState;
use coffer_runtime::{SystemClock, system_world};
use coffer_storage_engine::audit::AuditEntry;
use coffer_storage_engine::backup::{Backup, BackupError, Progress, Repository, Which};
use coffer_storage_engine::documents::DocumentError;
use coffer_storage_engine::metadata::MetadataError;
use coffer_storage_engine::{Engine, EngineConfig};
use coffer_types::{Clock, Timestamp};

use super::local_backup::LocalTarget;
use super::restore_key::{KeyOptions, KeyPlace, LaterBackups, RestoreKey};
use crate::backup::failure;
use crate::backup::messages::{self, JobOutcome, SETTING};
use crate::key_service::KeyServiceClient;
use crate::wiring;

/// What to restore, and where.
pub struct StoreRestore {
    /// The backup to restore.
    pub which: Which,
    /// Empty directories, one per drive.
    pub drives: Vec<PathBuf>,
    /// Where the store key comes from, and where it goes.
    pub key: KeyOptions,
    /// Restore the readable part of a corrupt backup.
    pub accept_loss: bool,
    /// Refer to the data in tiers, even if the backup includes it.
    pub leave_in_tiers: bool,
    /// Bring back the credentials that later backups show as revoked, too.
    pub keep_revoked: bool,
    /// Shows a message before the result.
    pub note: fn(&str),
}

/// What the first start of a restored store has found.
struct FirstStart {
    /// The parity that it lacks the space for, if any.
    withheld_parity: Option<u8>,
    has_wrapped_key: bool,
}

/// What a restore knows about the revocations since its backup.
struct Revocations {
    revoked: Revoked,
    /// Those after this time are unknown.
    known_until: Timestamp,
    /// See [`LaterBackups::unchecked`].
    unchecked: Vec<String>,
}

impl StoreRestore {
    /// Restores the store, and describes the result.
    pub fn run(&self, source: LocalTarget<'_>, settings: Settings) -> Result<JobOutcome, Failure> {
        let location = source.location;
        source.run(settings.backup.s3_retry, async |repository, progress| {
            let mut backup = repository.find(self.which).await.map_err(failure)?;
            if self.leave_in_tiers {
                backup.leave_data_in_tiers();
            }
            Box::pin(self.restore_store(&repository, backup, location, settings, progress)).await
        })
    }

    async fn restore_store(
        &self,
        repository: &Repository,
        mut backup: Backup,
        source: &Location,
        mut settings: Settings,
        progress: &Progress,
    ) -> Result<JobOutcome, Failure> {
        let key_service = KeyServiceClient::of(&settings)?;
        let key_service = key_service.as_ref();
        let mut key =
            self.key.prepare(repository, &backup, &self.drives, &mut settings, key_service).await?;
        if key.is_earlier {
            (self.note)(
                "This backup was made before the store key was rotated. The restored store has the \
                 earlier key: start it with that key, and rotate again.",
            );
        }
        let mut revocations =
            self.amend(repository, &mut backup, &mut key).await.map_err(failure)?;
        let config =
            EngineConfig { drives: self.drives.clone(), ..wiring::engine_config(&settings) };
        let accepting = EngineConfig { accept_loss: self.accept_loss, ..config.clone() };
        let writes_key = key.place == KeyPlace::Drives;
        let lacking = backup
            .restore_drives(accepting, writes_key, &system_world(), progress)
            .await
            .map_err(|error| restore_failure(&backup, error))?;
        let made = backup.summary().time;
        let last = LastBackup {
            made,
            good: (lacking == 0 && backup.summary().lacking == 0).then_some(made),
            unfinished: false,
            is_on_own_disk: crate::backup::is_on_disk_of(source, &self.drives),
            needs_tiers: backup.summary().tiered.left_out() > 0,
            key: Some(BackupKey { id: backup.key_id(), is_included: backup.has_key() }),
        };
        let wrapper = key_service.filter(|_| key.place == KeyPlace::Wrapped);
        let wrapper = wrapper.map(|it| (it, &settings));
        let entry = revocations.revoked.entry.take();
        let started = Self::first_start(config, last, source, entry, wrapper)
            .await
            .map_err(|error| Failure::from_error(&*error))?;
        if wrapper.is_some() && !started.has_wrapped_key {
            (self.note)(
                "The key service has not wrapped the store key, so the first start needs your \
                 recovery copy: add --store-key-file.",
            );
            key.place = KeyPlace::Unchanged;
        }
        if let Some(usual) = started.withheld_parity {
            (self.note)(&format!(
                "The backup does not fit these drives with parity {usual}, so the store has parity \
                 1 until it has the space."
            ));
        }
        Ok(describe_restore(&backup, &self.drives, &key, lacking, &revocations))
    }

    /// Makes the changes that the restored store must not start without.
    async fn amend(
        &self,
        repository: &Repository,
        backup: &mut Backup,
        key: &mut RestoreKey,
    ) -> Result<Revocations, BackupError> {
        note_restore(backup, key.opening.as_ref(), SystemClock::new().wall()).await?;
        let mut later = LaterBackups::default();
        if key.opening.is_some() && !self.keep_revoked && !matches!(self.which, Which::Newest) {
            later = key.later_backups(repository, backup).await?;
        }
        let (revoked, known_until) = match (&later.credentials, &key.opening) {
            (Some(later), Some(key)) => (later.revoke_in(backup, key).await?, later.time),
            _ => (Revoked::default(), backup.summary().time),
        };
        Ok(Revocations { revoked, known_until, unchecked: later.unchecked })
    }

    /// Proves that the store opens, removes what its key does not, and writes `entry` to the audit log.
    /// With `wrapper`, it gives the drives the wrapped key.
    async fn first_start(
        config: EngineConfig,
        last: LastBackup,
        source: &Location,
        entry: Option<AuditEntry>,
        wrapper: Option<(&KeyServiceClient, &Settings)>,
    ) -> Result<FirstStart, Box<dyn std::error::Error>> {
        let (engine, _) = Engine::open(config, system_world()).await?;
        if let Some((wrapper, settings)) = wrapper {
            wrapper.connect(&engine, settings).await;
        }
        coffer_control_plane::forget_secrets(&engine).await?;
        // The entry may use the reserve of a full drive, as a revocation does.
        let audited = entry.map(|entry| engine.audited(entry).urgent());
        let source = source.to_string();
        match store_last_backup(audited.as_ref().unwrap_or(&engine), &source, last).await {
            // A store that fills its drives is whole without this note.
            Err(DocumentError::Metadata(MetadataError::DriveFull)) => {}
            stored => stored?,
        }
        let withheld_parity = engine.status()?.safety.withheld_parity;
        let has_wrapped_key = engine.store_key_if_wrapped().is_some();
        engine.close().await?;
        Ok(FirstStart { withheld_parity, has_wrapped_key })
    }
}

fn restore_failure(backup: &Backup, error: BackupError) -> Failure {
    let from_tiers = backup.summary().tiered.bytes - backup.bytes_left_in_tiers();
    if from_tiers == 0 || !matches!(error, BackupError::DriveFull(_)) {
        return failure(error);
    }
    Failure::failed(format!(
        "{error}. If the tiers are intact, --leave-in-tiers needs {} less",
        bytes(from_tiers)
    ))
}

/// A restored store has no measured time to check the clock against, so a wrong clock moves the end
/// of every retention and every expiration.
fn clock_warning(made: Timestamp, now: Timestamp) -> Option<&'static str> {
    const BEHIND_MAX: Duration = Duration::from_mins(15);
    const AHEAD_MAX: Duration = Duration::from_hours(7 * 24);
    if made > now.plus(BEHIND_MAX) {
        return Some(
            "Warning: this machine's clock is earlier than the backup. If it is wrong, correct it \
             before you start the server.",
        );
    }
    (now > made.plus(AHEAD_MAX)).then_some(
        "Warning: by this machine's clock the backup is more than a week old. If that is wrong, \
         correct the clock before you start the server. The time since the backup counts as \
         downtime: it delays the ends of retentions, and lifecycle rules.",
    )
}

/// What was revoked again, and from when on revocations are not known.
fn describe_revoked(revocations: &Revocations) -> Vec<String> {
    let mut lines = Vec::new();
    for (head, list) in [
        ("A later backup shows that these were revoked or changed:", &revocations.revoked.lines),
        ("These later backups could not be checked for revocations:", &revocations.unchecked),
    ] {
        lines.extend((!list.is_empty()).then(|| head.to_owned()));
        lines.extend(list.iter().map(|line| format!("  {line}")));
    }
    lines.push(format!(
        "Credentials that were revoked after {} work again: revoke them again.",
        utc(revocations.known_until)
    ));
    lines.push("Permissions and groups are as in the restored backup: check them.".to_owned());
    lines
}

fn describe_restore(
    backup: &Backup,
    drives: &[PathBuf],
    key: &RestoreKey,
    lacking: u64,
    revocations: &Revocations,
) -> JobOutcome {
    let drives: Vec<_> = drives.iter().map(|drive| quoted(&drive.to_string_lossy())).collect();
    let (summary, drive) = (backup.summary(), drives.join(" "));
    let mut lines = vec![format!("{} was restored.", messages::holds(backup.number, summary))];
    let mut list = |head: &str, of_settings: bool| {
        let notes = summary.given_notes().filter(|note| note.starts_with(SETTING) == of_settings);
        lines.push(head.to_owned());
        lines.extend(notes.map(|note| {
            format!("  {}", note.trim_start_matches(SETTING).replace(char::is_control, " "))
        }));
    };
    list("Settings of the original server:", true);
    if key.opening.is_none() {
        list(
            "The store has a new store key, and gets a new root key at its first start. Share \
             links were not restored, nor were the upstream secrets, approvals and follow settings \
             of repositories. Objects encrypted with SSE-S3 or SSE-KMS cannot be read. Targets \
             were not restored: the objects in a tier are unavailable until you create its target \
             again, under the same name. Create these again too:",
            false,
        );
    }
    if key.opening.is_some() {
        lines.extend(describe_revoked(revocations));
    }
    if backup.bytes_left_in_tiers() > 0 || summary.unreached() > 0 {
        lines.push(
            "The data in tiers was not checked: run `coffer scrub` after the start.".to_owned(),
        );
    }
    lines.extend(clock_warning(summary.time, SystemClock::new().wall()).map(str::to_owned));
    lines.push(match &key.place {
        KeyPlace::Drives => format!(
            "The store key was written to the drives; a start with store_key_file removes it.\n\
             Start the server with: coffer serve {drive}"
        ),
        KeyPlace::File(file) => {
            let file = quoted(&file.to_string_lossy());
            format!("Start the server with: coffer serve {drive} --store-key-file {file}")
        }
        KeyPlace::Wrapped => format!(
            "The store key was written to the drives in wrapped form.\n\
             Start the server with the same key_service settings: coffer serve {drive}"
        ),
        KeyPlace::Unchanged => format!("Start the server with: coffer serve {drive}"),
    });
    lines.push(
        "Its lifecycle rules, notifications and tiers are paused. If it replaces the original store, \
         run `coffer backup resume`, and `coffer backup create --take-over` to continue its backups."
            .to_owned(),
    );
    if lacking > 0 {
        lines.push(format!(
            "The data of some objects is missing: `coffer store check {drive}` lists them."
        ));
    }
    let is_complete = lacking == 0 && revocations.unchecked.is_empty();
    JobOutcome::new(if is_complete { JobState::Done } else { JobState::Damaged }, lines.join("\n"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_far_from_the_backup_is_reported() {
        let day = |days: u64| Timestamp::from_millis(days * 86_400_000);
        assert_eq!(clock_warning(day(100), day(100)), None);
        assert_eq!(clock_warning(day(100), day(107)), None);
        assert!(clock_warning(day(100), day(99)).is_some_and(|it| it.contains("earlier")));
        assert!(clock_warning(day(100), day(108)).is_some_and(|it| it.contains("a week old")));
    }
}
