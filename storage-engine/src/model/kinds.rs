//! All kinds of document, and what encryption, a standby site and a restore do with each.
//!
//! Documents are read and written only by [`DocumentKind`], and only the table below makes those. The
//! kinds of the upper crates are here too, because a restore runs without them.

use std::fmt;

/// A row of the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct DocumentKind {
    name: &'static str,
    encryption: Encryption,
    standby: Standby,
    restore: Restore,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Encryption {
    Plain,
    /// With the store key. That is for secrets, and for digests with which one could be guessed.
    Sealed,
}

/// What a standby site gets.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Standby {
    /// The primary's documents.
    Copied,
    /// Their contents, which it stores in its own terms. Only the primary may change them.
    Adapted,
    /// Some of their contents, in addition to its own. Following removes none, and no fence covers them.
    Merged,
    /// Nothing: each site has its own.
    Local,
}

/// What a restore of the whole store does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Restore {
    Kept,
    Dropped,
}

impl DocumentKind {
    /// The name under which it is stored.
    pub const fn name(self) -> &'static str {
        self.name
    }

    /// Whether its documents are encrypted with the store key.
    pub const fn is_sealed(self) -> bool {
        matches!(self.encryption, Encryption::Sealed)
    }

    /// What a standby site gets.
    pub const fn standby(self) -> Standby {
        self.standby
    }

    pub(crate) const fn is_restored(self) -> bool {
        matches!(self.restore, Restore::Kept)
    }

    /// Only for tests, whose recorded drives and seeds depend on kinds of their own.
    pub(crate) const fn unlisted(name: &'static str, is_sealed: bool) -> Self {
        let encryption = if is_sealed { Encryption::Sealed } else { Encryption::Plain };
        Self { name, encryption, standby: Standby::Local, restore: Restore::Kept }
    }
}

impl fmt::Display for DocumentKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}

macro_rules! kinds {
    ($($kind:ident $name:literal $encryption:ident $standby:ident $restore:ident;)+) => {
        $(#[doc = concat!("The kind `", $name, "`.")]
        pub const $kind: DocumentKind = DocumentKind {
            name: $name,
            encryption: Encryption::$encryption,
            standby: Standby::$standby,
            restore: Restore::$restore,
        };)+

        impl DocumentKind {
            /// All kinds, in the order of the table.
            pub const ALL: &[Self] = &[$($kind),+];
        }
    };
}

// A standby stores copied kinds in this order, so a kind comes after those that it refers to.
kinds! {
    ACCOUNT           "account"                 Plain   Copied   Kept;
    POLICY            "policy"                  Plain   Copied   Kept;
    POLICY_HISTORY    "policy_history"          Plain   Copied   Kept;
    GROUP             "group"                   Plain   Copied   Kept;
    ROLE              "role"                    Plain   Copied   Kept;
    ENTITY_DETAILS    "entity_details"          Plain   Copied   Kept;
    USER              "user"                    Sealed  Copied   Kept;
    ACCESS_KEY        "access_key"              Sealed  Copied   Kept;
    SIGNING_KEY       "signing_key"             Sealed  Copied   Kept;
    BEARER_TOKEN      "bearer_token"            Sealed  Copied   Kept;
    RATE_LIMITS       "rate_limits"             Plain   Copied   Kept;
    AUDITED_BUCKETS   "audited_buckets"         Plain   Copied   Kept;
    TARGET            "target"                  Sealed  Copied   Kept;
    CONNECTIONS       "repository_connections"  Sealed  Copied   Kept;
    REPOSITORY        "repository"              Plain   Copied   Kept;
    REPOSITORY_NAME   "repository_name"         Plain   Copied   Kept;
    KEY_DOCUMENTS     "encryption-key"          Sealed  Adapted  Kept;
    BUCKET_RULES      "bucket_rules"            Plain   Adapted  Kept;
    SHARE             "share"                   Sealed  Adapted  Kept;
    // These keep what has ended from coming back, so neither site may lose its own.
    RETIRED_ROOT_KEY  "retired_root_key"        Sealed  Merged   Kept;
    IMPORT_STATE      "import-state"            Plain   Merged   Kept;
    // Only the markers of provisioning. The rest is about this site's starts, alerts and backups.
    SETTINGS          "settings"                Plain   Merged   Kept;
    // The rules that a standby gets for a bucket include them.
    DELETED_DEFAULT   "deleted-default"         Plain   Local    Kept;
    // Users also sign in at a standby, and a link must work only once. They may have been ended or used
    // since the backup.
    SESSION           "session"                 Plain   Local    Dropped;
    LINK              "signin_link"             Plain   Local    Dropped;
    // It is empty: only its revision counts.
    SHARE_GUARD       "share_guard"             Plain   Local    Kept;
    // Each site has its own names, and renews its own certificate.
    ACME              "acme"                    Sealed  Local    Kept;
    // Each site has its own audit log.
    AUDIT_HEAD        "audit_head"              Plain   Local    Kept;
    // The last report may never have arrived, so a promoted site writes its own at once.
    REPORT_STATUS     "report_status"           Plain   Local    Kept;
    // A job depends on the positions of this site's log.
    JOB               "job"                     Plain   Local    Kept;
    // This site's half of the pair. Its progress has digests of root keys and configured keys.
    SITE              "site"                    Sealed  Local    Kept;
    SITE_BUCKET       "site-bucket"             Plain   Local    Kept;
    SITE_PROGRESS     "site-progress"           Sealed  Local    Kept;
    SITE_FENCE        "site-fence"              Plain   Local    Kept;
    SITE_LEDGER       "site-ledger"             Sealed  Local    Kept;
    SITE_KEPT         "site-kept"               Sealed  Local    Kept;
    // Two stores must not write to one backup target.
    BACKUP            "backup"                  Plain   Local    Kept;
    BACKUP_REMOTE     "backup_remote"           Sealed  Local    Kept;
    BACKUP_LINEAGE    "backup_lineage"          Plain   Local    Kept;
    // They describe a restore onto this site's drives.
    RESTORE           "restore"                 Plain   Local    Kept;
    RESTORE_PAUSE     "restore-pause"           Plain   Local    Kept;
    BUCKET_RESTORE    "bucket-restore"          Plain   Local    Kept;
    // Each site moves its own bytes, and must not remove the other's files.
    TIER              "tier"                    Plain   Local    Kept;
    TIER_BACKUP       "tier-backup"             Plain   Local    Kept;
    TIER_COPY         "tier-copy"               Plain   Local    Kept;
    // It is empty, and orders this site's changes of encryption keys.
    KEYRING           "encryption-keyring"      Plain   Local    Kept;
    // Each site has its own store key. The keys in it are encrypted with each other. Backups leave out
    // its handover.
    STORE_KEY         "store-key"               Plain   Local    Kept;
    STORE_KEY_NODE    "store-key-node"          Plain   Local    Kept;
    // The jumps of this site's clock.
    CLOCK             "clock"                   Plain   Local    Kept;
    // The length of a day, which this site's configuration sets.
    LIFECYCLE         "lifecycle"               Plain   Local    Kept;
    // It is about this site's drives.
    REBALANCER        "rebalancer"              Plain   Local    Kept;
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::DocumentKind;

    #[test]
    fn no_two_kinds_share_their_documents() {
        let names: BTreeSet<_> = DocumentKind::ALL.iter().map(|kind| kind.name()).collect();
        assert_eq!(names.len(), DocumentKind::ALL.len());
    }
}
