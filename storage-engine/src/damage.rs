//! Damaged object versions, and the list of those that were found since startup.
//!
//! A client that gets a read error does not tell the operator. So such versions are recorded here,
//! as are those in which compaction found damage, and the health report lists them until they are
//! deleted or overwritten.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use coffer_types::{BucketName, ExtentId, ObjectKey, VersionSeq};

use crate::model::VersionId;

/// How many failed reads to record: a dying drive would otherwise fill the memory with names.
const NAMED: usize = 100;

/// A version of which some bytes are damaged, missing or unreadable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DamagedVersion {
    /// Its bucket; `None` if the bucket has no name.
    pub bucket: Option<BucketName>,
    /// Its key.
    pub key: ObjectKey,
    /// Its id.
    pub version: VersionId,
    /// Its position in the log: a later version can have the same id, `null`.
    pub seq: VersionSeq,
}

impl fmt::Display for DamagedVersion {
    /// Bucket and key, and the version id unless it is `null`. Control characters are escaped: a
    /// line break in a key must not begin a new line of a log or a report.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let bucket = self.bucket.as_ref().map_or("(a bucket without a name)", BucketName::as_str);
        write!(f, "{bucket}/")?;
        for c in self.key.as_str().chars() {
            if c.is_control() || c == '\\' {
                write!(f, "{}", c.escape_default())?;
            } else {
                write!(f, "{c}")?;
            }
        }
        match self.version {
            VersionId::Null => Ok(()),
            version => write!(f, " (version {version})"),
        }
    }
}

/// Versions that could not be read, by name and position, each with the first reason.
type Reasons = BTreeMap<(String, VersionSeq), (DamagedVersion, String)>;

/// Reads that failed since startup.
#[derive(Debug, Default)]
pub(crate) struct FailedReads {
    reasons: Mutex<Reasons>,
    /// Damaged extents of open uploads, each with a sentence about its part.
    parts: Mutex<BTreeMap<ExtentId, String>>,
    /// Whether there were more than can be recorded.
    is_cut: AtomicBool,
}

impl FailedReads {
    /// Records that the bytes of a version could not be read. Returns whether that is news.
    pub(crate) fn note(&self, version: &DamagedVersion, why: &dyn fmt::Display) -> bool {
        let mut reasons = self.reasons();
        let id = (version.to_string(), version.seq);
        let is_new = !reasons.contains_key(&id);
        if is_new && reasons.len() < NAMED {
            reasons.insert(id, (version.clone(), why.to_string()));
        } else if is_new {
            self.cut();
        }
        is_new
    }

    /// Whether a read of this version has failed, as far as that is recorded.
    pub(crate) fn has(&self, version: &DamagedVersion) -> bool {
        let reasons = self.reasons();
        !reasons.is_empty() && reasons.contains_key(&(version.to_string(), version.seq))
    }

    /// Records that more versions may be damaged than are recorded.
    pub(crate) fn cut(&self) {
        self.is_cut.store(true, Ordering::Relaxed);
    }

    /// Records that all damaged versions are recorded.
    pub(crate) fn uncut(&self) {
        self.is_cut.store(false, Ordering::Relaxed);
    }

    /// The damaged extents of open uploads.
    pub(crate) fn parts(&self) -> MutexGuard<'_, BTreeMap<ExtentId, String>> {
        self.parts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Forgets the versions for which `stays` does not hold.
    pub(crate) fn retain(&self, stays: impl Fn(&DamagedVersion) -> bool) {
        // Asked without the lock, because that may have to read from the drive.
        let mut gone = self.reasons().clone();
        gone.retain(|_, (version, _)| !stays(version));
        self.reasons().retain(|id, _| !gone.contains_key(id));
    }

    /// Forgets the versions that do not exist any more, and returns one sentence for each of the
    /// others. The last one says if there may be more.
    pub(crate) fn sentences(&self, exists: impl Fn(&DamagedVersion) -> bool) -> Vec<String> {
        self.retain(exists);
        let mut sentences: Vec<_> = self
            .reasons()
            .iter()
            .map(|((version, _), (_, why))| format!("{version}: {why}"))
            .collect();
        sentences.extend(self.parts().values().cloned());
        if self.is_cut.load(Ordering::Relaxed) {
            let more = "more objects may be damaged: `coffer object unreadable` lists those that are known, \
                        and `coffer store check` reads a stopped store";
            sentences.push(more.to_owned());
        }
        sentences
    }

    fn reasons(&self) -> MutexGuard<'_, Reasons> {
        self.reasons.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn version(key: usize) -> DamagedVersion {
        let key = ObjectKey::parse(format!("key-{key:03}")).expect("a key");
        DamagedVersion { bucket: None, key, version: VersionId::Null, seq: VersionSeq(1) }
    }

    #[test]
    fn a_version_is_named_once_and_a_dying_drive_does_not_fill_the_memory() {
        let reads = FailedReads::default();
        reads.note(&version(1), &"rot");
        reads.note(&version(1), &"another segment of it cannot be read");
        assert_eq!(reads.sentences(|_| true), ["(a bucket without a name)/key-001: rot"]);
        for key in 0..10 * NAMED {
            reads.note(&version(key), &"rot");
        }
        let sentences = reads.sentences(|_| true);
        assert_eq!(sentences.len(), NAMED + 1);
        assert!(sentences[NAMED - 1].contains("key-099"), "{sentences:?}");
        assert!(sentences[NAMED].contains("coffer store check"), "{sentences:?}");
    }

    #[test]
    fn a_key_cannot_begin_a_line_of_its_own() {
        let key = ObjectKey::parse("it's é\n\u{1b}[2J\u{9b}\\n").expect("a key");
        let named = DamagedVersion { key, ..version(1) }.to_string();
        assert_eq!(named, "(a bucket without a name)/it's é\\n\\u{1b}[2J\\u{9b}\\\\n");
    }
}
