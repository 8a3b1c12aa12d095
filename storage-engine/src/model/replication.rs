//! Versions as two stores talk about them, and the events of a bucket's feed.

use core::net::IpAddr;

use coffer_types::{ObjectKey, Timestamp, VersionSeq};
use serde::{Deserialize, Serialize};

use super::attributes::{AttributeChange, Attributes};
use super::audit::AuditEntry;
use super::lock::Retention;
use super::tags::Tags;
use super::version::{ETag, VersionId, VersionInfo};

/// Begins the id of a replica whose own id was taken.
const RENAMED: &str = "r.";

/// Identifies a version across stores. Its id is not enough: each store derives ids from its own
/// positions, and all null versions share one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VersionIdentity {
    /// Its id.
    pub id: VersionId,
    /// Its date.
    pub modified: Timestamp,
    /// Its entity tag; empty for a delete marker.
    pub etag: ETag,
}

impl VersionIdentity {
    /// That of a stored version.
    pub fn of(info: &VersionInfo) -> Self {
        Self { id: info.version, modified: info.modified, etag: info.etag.clone() }
    }

    /// Whether this version, by existing, makes the deletion of `other` obsolete.
    pub fn stands_for(&self, other: &Self) -> bool {
        self == other || (self.id == VersionId::Null && other.id == VersionId::Null)
    }

    /// Whether a stored version makes the deletion of this one obsolete. An older replica does not: it
    /// crossed this version on its way here, so its source now has this version.
    pub fn is_replaced_by(&self, stored: &VersionInfo) -> bool {
        let has_crossed = stored.replication.is_some() && stored.modified < self.modified;
        Self::of(stored).stands_for(self) && !has_crossed
    }

    /// The id that its first store gave it, and the one that it gets where that is taken.
    pub fn ids(&self) -> [VersionId; 2] {
        let text = self.id.to_string();
        let position = text.strip_prefix(RENAMED).and_then(|rest| rest.split_once('.'));
        let position = position.and_then(|(digits, _)| u64::from_str_radix(digits, 16).ok());
        let original = position
            .map_or_else(|| text.parse().unwrap_or(self.id), |it| VersionId::Seq(VersionSeq(it)));
        // Only positions collide. The new id is short enough to be stored as it is, and so can be undone.
        let VersionId::Seq(VersionSeq(position)) = original else { return [original; 2] };
        let renamed = format!("{RENAMED}{position:016x}.{:x}", self.modified.as_millis());
        [original, renamed.parse().unwrap_or(original)]
    }

    /// A key by which all stores order concurrent versions alike. Equal for the same version.
    pub(crate) fn rank(&self) -> impl Ord + '_ {
        (self.modified, self.ids()[0].to_string(), self.etag.as_str())
    }
}

/// Where a replica belongs in the history of its key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Placement {
    /// The version before it at its source.
    pub previous: Option<VersionIdentity>,
    /// Whether it is the newest there.
    pub is_latest: bool,
}

/// When each attribute of a version last changed; 0 if not since it took part in replication.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeTimes {
    /// The tags.
    pub tags: Timestamp,
    /// The retention.
    pub retention: Timestamp,
    /// The legal hold.
    pub hold: Timestamp,
}

impl ChangeTimes {
    /// The time of the attribute that a change sets; `None` if that does not follow to replicas.
    pub(crate) fn of(&mut self, change: &AttributeChange) -> Option<&mut Timestamp> {
        match change {
            AttributeChange::Tags(_) => Some(&mut self.tags),
            AttributeChange::Retention { .. } => Some(&mut self.retention),
            AttributeChange::LegalHold(_) => Some(&mut self.hold),
            AttributeChange::Access(_) => None,
        }
    }
}

/// The attributes that follow a version to its replicas.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SharedAttributes {
    /// Its tags.
    pub tags: Tags,
    /// Its retention.
    pub retention: Option<Retention>,
    /// Whether its legal hold is on, if one was ever set.
    pub hold: Option<bool>,
    /// When they changed.
    pub changed: ChangeTimes,
}

impl SharedAttributes {
    /// Those of a version with these attributes.
    pub fn of(attributes: Option<&Attributes>, changed: ChangeTimes) -> Self {
        let Attributes { tags, retention, legal_hold, .. } =
            attributes.cloned().unwrap_or_default();
        Self { tags, retention, hold: legal_hold.map(|hold| hold.is_on), changed }
    }
}

/// What one destination has of a version. It stays until the version's deletion has been handled.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaRecord {
    /// The version.
    pub version: VersionIdentity,
    /// Its id there; `None` while it is unknown whether it has arrived.
    pub remote: Option<String>,
    /// Its attributes there; `None` if they are unknown.
    pub attributes: Option<SharedAttributes>,
}

/// How a version was created.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Origin {
    /// It was put in one piece.
    Put,
    /// It was copied.
    Copy,
    /// It was made of parts.
    Upload,
    /// It was put in one piece by a form.
    Form,
}

/// What happened to a version.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EventKind {
    /// It was created.
    Created(Origin),
    /// It was created as a delete marker.
    MarkerCreated,
    /// It was removed for good.
    Removed,
    /// Its tags were replaced.
    Tagged,
    /// Its tags were removed.
    Untagged,
    /// Its access data changed.
    AccessChanged,
    /// Its retention changed.
    RetentionChanged,
    /// Its legal hold changed.
    HoldChanged,
    /// It arrived at a destination.
    Replicated,
    /// A destination did not accept it.
    ReplicationFailed,
    /// It got another storage class. Only the reader for a standby site acts on that.
    ClassChanged,
}

/// What made a change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Cause {
    /// A client, a job, an import or a restore.
    #[default]
    Request,
    /// A lifecycle rule.
    Lifecycle,
    /// A replication rule, here or in another store.
    Replication,
}

/// A change of a version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VersionChange {
    /// What happened.
    pub kind: EventKind,
    /// Why.
    pub cause: Cause,
    /// Its key.
    pub key: ObjectKey,
    /// The version.
    pub version: VersionIdentity,
    /// Its bytes.
    pub size: u64,
}

/// What an event is about.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EventSubject {
    /// One version.
    Version(VersionChange),
    /// Several objects that changed together, as the entry of that commit describes them.
    Commit(AuditEntry),
}

/// Who made a change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Requester {
    /// The name of the user, or else of the account; empty for an anonymous request.
    pub name: String,
    /// The client's address.
    pub address: IpAddr,
    /// The id of the request.
    pub request: u64,
    /// Whether the request is the upload of a form. A command stores that in its version, and an
    /// event in its [`Origin`]. In a cluster, it needs level 11.
    #[serde(skip)]
    pub is_form: bool,
}

/// An event of a bucket's feed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BucketEvent {
    /// Counts the events of the feed, without gaps.
    pub number: u64,
    /// The position of its command.
    pub position: u64,
    /// When it happened, by the clock.
    pub time: Timestamp,
    /// The same in log time, from which its age is measured.
    pub logged: Timestamp,
    /// What happened.
    pub subject: EventSubject,
    /// `None` for the store's own work, and in a feed that only replication reads.
    pub requester: Option<Requester>,
}

/// An event that a target has rejected. It is kept apart from the feed, so that its reader can go on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RejectedEvent {
    /// The event.
    pub event: BucketEvent,
    /// The name under which it was sent.
    pub name: String,
    /// The key under which it was sent.
    pub key: String,
    /// The target's last response.
    pub error: String,
    /// The time of that response.
    pub time: Timestamp,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_renamed_replica_leads_back_to_its_original() {
        for number in [0, u64::MAX] {
            let id = VersionId::Seq(VersionSeq(number));
            let original = VersionIdentity {
                id,
                modified: Timestamp::from_millis(number),
                etag: ETag::new("e"),
            };
            let [own, renamed] = original.ids();
            assert!(own == id && renamed != id);
            assert_eq!(VersionIdentity { id: renamed, ..original }.ids(), [own, renamed]);
        }
    }
}
