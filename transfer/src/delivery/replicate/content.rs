//! What a replica gets of its version.

use coffer_s3_gateway::replication::protocol::Content;
use coffer_storage_engine::attributes::{AttributeChange, Attributes, LegalHold};
use coffer_storage_engine::feed::{ReplicationRule, SharedAttributes, TrackedVersion};
use coffer_storage_engine::keys::{DefaultEncryption, EncryptionInfo};
use coffer_types::Timestamp;

/// Without checksums, which an encrypted version shows only when it is read.
pub(super) fn of(version: &TrackedVersion, rule: &ReplicationRule) -> Content {
    let info = &version.info;
    Content {
        size: info.size,
        parts: info.parts.clone(),
        checksums: Vec::new(),
        checksum_kind: info.checksum_kind,
        headers: info.headers.clone(),
        user_metadata: info.user_metadata.clone(),
        class: rule.class.unwrap_or(info.class),
        // An ACL names accounts of this store, so it follows in a request of its own.
        attributes: Attributes {
            access: None,
            ..info.attributes.as_deref().cloned().unwrap_or_default()
        },
        encryption: info.encryption.as_ref().map(|encryption| match encryption {
            EncryptionInfo::Named(_) => DefaultEncryption::Named(rule.encryption_key.clone()),
            _ => DefaultEncryption::Managed,
        }),
        source_key: match &info.encryption {
            Some(EncryptionInfo::Named(name)) => Some(name.clone()),
            _ => None,
        },
    }
}

/// The changes from `old` to `new`, each with its time. If they must `prevail`, that is the later of the
/// two: a repair dates the record, so that its change is newer than the one that a standby has made.
pub(super) fn changes(
    old: &SharedAttributes,
    new: &SharedAttributes,
    prevail: bool,
) -> Vec<(AttributeChange, Timestamp)> {
    let hold = LegalHold::requested(new.hold == Some(true));
    let retention =
        AttributeChange::Retention { retention: new.retention, bypass_governance: false };
    let all = [
        (
            old.tags != new.tags,
            old.changed.tags,
            new.changed.tags,
            AttributeChange::Tags(new.tags.clone()),
        ),
        (
            old.hold != new.hold,
            old.changed.hold,
            new.changed.hold,
            AttributeChange::LegalHold(hold),
        ),
        (old.retention != new.retention, old.changed.retention, new.changed.retention, retention),
    ];
    all.into_iter()
        .filter_map(|(differs, before, time, change)| {
            let sent = if prevail { time.max(before) } else { time };
            (differs || before != time).then_some((change, sent))
        })
        .collect()
}
