//! The kinds of alert that this release raises. In JSON a kind is a plain string, so that a later
//! release can add more without breaking this one's clients.

use super::Severity;

macro_rules! kinds {
    ($($(#[$doc:meta])* $variant:ident = $name:literal, $severity:ident, $advice:literal;)*) => {
        /// A kind of alert. Among alerts of one severity, this is the order of the list.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum AlertKind {
            $($(#[$doc])* $variant,)*
        }

        impl AlertKind {
            /// Every kind.
            pub const ALL: &[Self] = &[$(Self::$variant),*];

            /// Its name in JSON and in metrics.
            pub fn as_str(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }

            /// The severity of its alerts, unless one has its own.
            pub fn severity(self) -> Severity {
                match self {
                    $(Self::$variant => Severity::$severity,)*
                }
            }

            pub(super) fn advice(self) -> &'static str {
                match self {
                    $(Self::$variant => $advice,)*
                }
            }
        }
    };
}

kinds! {
    /// Writes are rejected or held back.
    WritesRefused = "writesRefused", Critical, "see docs/operations/full-drive.md";
    /// Stored data is corrupt or missing.
    Damaged = "damaged", Critical, "check the drives, and see docs/operations/durability.md";
    /// The node that responds is cut off from its cluster.
    NoLeader = "noLeader", Critical, "see `coffer node list`";
    /// The cluster is not healthy.
    Nodes = "nodes", Warning, "see docs/operations/cluster.md";
    /// Drives are offline, or redundancy is reduced.
    Drives = "drives", Warning, "see docs/operations/drives.md";
    /// Storage is nearly full.
    StorageFull = "storageFull", Warning,
        "delete objects or add space: see docs/operations/full-drive.md";
    /// The key service is unavailable, or rejects a key.
    KeyService = "keyService", Warning, "run `coffer kms status`, and see docs/identity/key-service.md";
    /// A tier is unavailable, damaged or failing, or another copy of the store uses it.
    Tier = "tier", Warning, "run `coffer tier list`, and see docs/operations/tiers.md";
    /// A background job fails, is stalled or is dead.
    Job = "job", Warning,
        "see `coffer alert jobs` and the server's log, and restart the server if it does not recover";
    /// The primary is lost, the sites have diverged or differ, or the standby is behind or has kept changes.
    Site = "site", Warning, "run `coffer site status`, and see docs/operations/standby.md";
    /// A destination of replication fails, is behind, or lacks existing objects.
    Replication = "replication", Warning, "run `coffer bucket replication status`";
    /// A destination of events fails, is behind, or has lost events.
    Notification = "notification", Warning, "run `coffer bucket notification status`";
    /// The last test or use of a target has failed.
    Target = "target", Warning, "correct it with `coffer target set`, then run `coffer target test`";
    /// A repository's upstream or upkeep fails.
    Repository = "repository", Warning, "see `coffer registry list`";
    /// An access log or an inventory cannot be written.
    Report = "report", Warning,
        "check its destination bucket and its creator's permissions: see docs/s3/reports.md";
    /// An identity provider fails.
    Provider = "provider", Warning, "see docs/identity/sso.md";
    /// ACME has not issued a valid certificate, or cannot renew it.
    Certificate = "certificate", Warning, "check the DNS records, the firewall and the ACME settings";
    /// Stored policies allow more than they show, or cannot do what they say.
    Policies = "policies", Warning, "review these policies: see docs/identity/policies.md";
    /// A grant or a secret in the configuration is not in effect.
    Provisioning = "provisioning", Warning,
        "correct the setting, run `coffer config check`, and restart the server";
    /// The audit file cannot be written, or is behind.
    AuditFile = "auditFile", Warning, "see docs/identity/audit.md";
    /// The clock has jumped.
    Clock = "clock", Warning, "if it is wrong, correct it; see docs/operations/durability.md";
    /// Alerts cannot be sent to one of their recipients.
    AlertDelivery = "alertDelivery", Warning,
        "correct it with `coffer target set` or `coffer alert set`, then run `coffer alert test`";
    /// The last backup failed, is corrupt or is overdue.
    Backup = "backup", Warning, "see docs/operations/backup.md";
    /// The store was restored from a backup, and does not yet send or delete anything by itself.
    Paused = "paused", Warning, "unless this is a rehearsal, check the rules and run `coffer backup resume`";
    /// The last backup lacks the store key.
    BackupKey = "backupKey", Warning,
        "run `coffer backup create` once with --passphrase-file, or with --key-kept-at PLACE if you \
         have a copy of the key on another machine";
    /// The last backup lacks the data in tiers.
    BackupTiers = "backupTiers", Warning,
        "set backup.include_tiers, or run `coffer backup create` once with --tiers-kept-at PLACE if \
         that data is protected otherwise";
    /// Writes are slowed down until the indexes have caught up.
    WritesSlowed = "writesSlowed", Info, "if it lasts, see docs/operations/sizing.md";
    /// Several drives are on one disk.
    SharedDevices = "sharedDevices", Info, "see docs/operations/drives.md";
    /// The caller's connection does not use TLS.
    NotEncrypted = "notEncrypted", Info, "set up TLS";
    /// There is no backup.
    NoBackup = "noBackup", Info, "run `coffer backup create TARGET`";
    /// There is one drive, and no backup on another disk.
    OneCopy = "oneCopy", Info, "run `coffer backup create TARGET`";
    /// Access keys have not been used for 90 days.
    KeysUnused = "keysUnused", Info, "disable or delete those that are no longer needed";
}

impl AlertKind {
    /// The kind with this name.
    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|kind| kind.as_str() == name)
    }
}
