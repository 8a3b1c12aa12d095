//! How object metadata is stored, for the S3 API and the management API alike.

use coffer_storage_engine::feed::ReplicationStatus;
use coffer_storage_engine::lifecycle::{Transition, TransitionTime};

/// The accepted storage classes. The engine stores their positions in this list: only ever append.
pub const STORAGE_CLASSES: [&str; 6] = [
    "STANDARD",
    "REDUCED_REDUNDANCY",
    "STANDARD_IA",
    "ONEZONE_IA",
    "INTELLIGENT_TIERING",
    "GLACIER_IR",
];

/// The classes to which a lifecycle rule can move a version, in the only direction that S3 allows.
pub const TRANSITION_CLASSES: [&str; 4] =
    ["STANDARD_IA", "INTELLIGENT_TIERING", "ONEZONE_IA", "GLACIER_IR"];

/// The most bytes of user metadata: names and values together.
pub const USER_METADATA_MAX: usize = 2 << 10;

/// Begins a stored value that was not UTF-8; each character after it stands for one byte. No header
/// can contain this character, so a value that was UTF-8 is never mistaken for one.
pub const RAW_BYTES: char = '\0';

/// The name of a stored storage class.
pub fn storage_class(class: u8) -> &'static str {
    STORAGE_CLASSES.get(usize::from(class)).copied().unwrap_or(STORAGE_CLASSES[0])
}

/// A transition to the class of this name; `None` unless it is in [`TRANSITION_CLASSES`].
pub fn transition(name: &str, time: TransitionTime) -> Option<Transition> {
    let later = &TRANSITION_CLASSES[TRANSITION_CLASSES.iter().position(|it| *it == name)?..];
    let numbered = || (0..=u8::MAX).zip(STORAGE_CLASSES);
    let (class, _) = numbered().find(|(_, it)| *it == name)?;
    let earlier = numbered().filter(|(_, it)| !later.contains(it));
    Some(Transition { time, class, replaces: earlier.map(|(class, _)| 1 << class).sum() })
}

/// The value of `x-amz-replication-status`.
pub fn replication_status(status: ReplicationStatus) -> &'static str {
    match status {
        ReplicationStatus::Replica => "REPLICA",
        ReplicationStatus::Completed => "COMPLETED",
        ReplicationStatus::Pending => "PENDING",
        ReplicationStatus::Failed => "FAILED",
    }
}

/// The number of a storage class, by its exact name.
pub fn parse_storage_class(name: &str) -> Option<u8> {
    (0..).zip(STORAGE_CLASSES).find_map(|(number, known)| (known == name).then_some(number))
}
