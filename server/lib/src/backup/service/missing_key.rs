//! Whether the last backup includes the store key, without which it restores no users, access keys
//! or encrypted objects.
//!
//! A backup takes the key over from the one before it, and a later key opens the earlier backups of
//! its target. So the newest backup speaks for its whole target.

use std::fmt;

use coffer_access::{BackupKey, LastBackup};
use coffer_environment::config::Location;
use coffer_mgmt_api::{Alert, AlertKind, Severity};
use coffer_storage_engine::backup::{Repository, Which};
use coffer_types::Timestamp;

use super::{Backups, Service};

/// The last backup does not include the current store key. It displays as a sentence with advice.
#[derive(Clone, Debug)]
pub(crate) struct MissingKey {
    /// Where the backup is.
    pub(crate) target: String,
    /// The time of its snapshot.
    pub(crate) time: Timestamp,
    /// What it has instead.
    pub(crate) cause: MissingKeyCause,
    /// Whether this node keeps the key on its drives, where it is lost together with the data.
    pub(crate) is_on_drives: bool,
}

/// Why a backup lacks the current store key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MissingKeyCause {
    /// It includes no key.
    NotIncluded,
    /// It includes no key, and needs one that has been replaced since.
    NeedsEarlierKey,
    /// It includes the key that it needs, but that has been replaced: the next one will have none.
    HasEarlierKey,
}

impl MissingKey {
    pub(super) fn into_alert(self) -> Alert {
        // An operator who has moved the key off the drives takes care of it.
        let severity = if self.is_on_drives { Severity::Warning } else { Severity::Info };
        Alert { severity, ..Alert::new(AlertKind::BackupKey, self.problem()) }
    }

    fn problem(&self) -> String {
        let (target, time) = (&self.target, coffer_environment::units::utc(self.time));
        let problem = match self.cause {
            MissingKeyCause::NotIncluded => "does not include the store key",
            MissingKeyCause::NeedsEarlierKey => {
                "needs the store key that has since been replaced, and does not include it"
            }
            MissingKeyCause::HasEarlierKey => {
                "includes the previous store key, so later backups will lack the current one"
            }
        };
        format!("the backup of {time} in {target} {problem}")
    }
}

impl fmt::Display for MissingKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Alert { message, advice, .. } = self.clone().into_alert();
        write!(f, "{message}: {advice}")
    }
}

impl Backups {
    /// `None` if there is no backup, if those relied on include the current key, if that is kept elsewhere, or
    /// while nothing is known. Reads only local state, and gives the same result on every node.
    pub(crate) fn missing_key(&self) -> Option<MissingKey> {
        self.0.relied_on().into_iter().find_map(|(target, last)| self.missing_key_in(target, last))
    }

    fn missing_key_in(&self, target: String, last: LastBackup) -> Option<MissingKey> {
        let key = last.key?;
        // This fails on a node that has missed a rotation, which is reported elsewhere.
        let status = self.0.engine.store_key_status().ok();
        let is_replaced = status.as_ref().is_some_and(|status| status.current != key.id);
        let cause = match (key.is_included, is_replaced) {
            (true, false) => return None,
            (true, true) => MissingKeyCause::HasEarlierKey,
            (false, true) => MissingKeyCause::NeedsEarlierKey,
            (false, false) if self.0.book.kept_at().key.is_some() => return None,
            (false, false) => MissingKeyCause::NotIncluded,
        };
        let is_on_drives = status.is_none_or(|status| status.is_on_drives);
        Some(MissingKey { target, time: last.made, cause, is_on_drives })
    }

    /// Asks the target about a last backup that an earlier release made. Call it on the leader.
    pub(crate) async fn look_up_unknown_key(&self) {
        let unknown = self.0.relied_on().into_iter().find(|(_, last)| last.key.is_none());
        let Some((target, LastBackup { made, .. })) = unknown else { return };
        let Ok(target) = Location::parse(&target) else { return };
        let read = async move |repository: Repository| {
            let backup = repository.find(Which::At(made)).await?;
            Ok(BackupKey { id: backup.key_id(), is_included: backup.has_key() })
        };
        // If the target cannot be read, the next backup or start tells.
        let Ok(key) = self.read(target.clone(), read).await else { return };

        if let Some(last) = self.0.last(&target).filter(|last| last.made == made) {
            self.0.note(&target, LastBackup { key: Some(key), ..last }).await;
        }
    }
}

impl Service {
    /// The backups that a recovery would use, with their targets: the newest, the last to the
    /// configured target, and the newest off the store's disks. Other targets may be abandoned.
    pub(super) fn relied_on(&self) -> Vec<(String, LastBackup)> {
        let history = self.history();
        let all = &history.last;
        let newest = all.iter().max_by_key(|(_, last)| last.made);
        let configured = self.settings.target.as_ref();
        let configured = configured.and_then(|target| all.get_key_value(&target.to_string()));
        let elsewhere = all.iter().filter(|(_, last)| !last.is_on_own_disk);
        let chosen = [newest, configured, elsewhere.max_by_key(|(_, last)| last.made)];
        chosen.into_iter().flatten().map(|(target, last)| (target.clone(), *last)).collect()
    }
}
