//! A pair of sites, as one of them stores it. The order of the roles is on disk.

use coffer_types::{AccessKeyId, BucketName, Timestamp};
use serde::{Deserialize, Serialize};

use super::target::Target;

/// What a site does in its pair.
///
/// ```text
/// Primary ─► HandingOver ─► Rejoining ─► Standby ─► TakingOver ─► Promoting ─► Primary
///    └── the other was forced ──┘           └────── forced ──────────┘
///
/// Standby ─► Rehearsing ─► Discarding ─► Standby
/// any ─► Diverged ─► Promoting if an operator chooses this site, and otherwise Rejoining
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum SiteRole {
    /// It accepts writes, and sends them. In no other role does a site keep what clients write.
    Primary,
    /// It sends its backlog, because the standby has asked to take over.
    HandingOver,
    /// The other site has taken over, and it sets aside what only it has.
    Rejoining,
    /// It receives.
    Standby,
    /// It receives, and asks the primary to hand over.
    TakingOver,
    /// It has taken over, and prepares to accept writes.
    Promoting,
    /// It was restored from a backup, so it neither sends nor receives.
    Restored,
    /// Its history conflicts with the other site's, so it neither sends nor receives.
    Diverged,
    /// It accepts writes that it will discard, and receives only users, keys and permissions.
    Rehearsing,
    /// It discards the writes of a rehearsal.
    Discarding,
}

impl SiteRole {
    /// Whether it has the data that counts in its epoch.
    pub fn leads(self) -> bool {
        matches!(self, Self::Primary | Self::HandingOver | Self::Promoting)
    }

    /// Whether it accepts the other site's changes.
    pub fn receives(self) -> bool {
        matches!(self, Self::Standby | Self::TakingOver)
    }

    /// Whether its buckets may have the writes of a rehearsal.
    pub fn rehearses(self) -> bool {
        matches!(self, Self::Rehearsing | Self::Discarding)
    }
}

/// This site's record of its pair.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Site {
    /// What it does.
    pub role: SiteRole,
    /// Since when.
    pub since: Timestamp,
    /// Counts the promotions.
    pub epoch: u64,
    /// Counts its changes of role, which lets the other site ignore a late message.
    pub serial: u64,
    /// The other site's serial number when it last asked for a handover, or withdrew that.
    pub peer_serial: u64,
    /// When a planned promotion is given up.
    pub deadline: Timestamp,
    /// Where the other site reaches this one.
    pub url: String,
    /// The other site. Its key is that of the pair, with which both sites sign their requests.
    pub peer: Target,
    /// The id of that key.
    pub key: AccessKeyId,
    /// The id of the other site's store.
    pub peer_store: String,
    /// The buckets in which it has kept what only it had. A standby never deletes them.
    pub kept: Vec<BucketName>,
    /// Whether it was replaced without a handover, and has not received the primary's settings yet.
    pub has_diverged: bool,
}

impl Site {
    /// The secret of the pair's key.
    pub fn secret(&self) -> &str {
        self.peer.s3().map_or("", |s3| s3.secret.0.expose())
    }
}
