//! What each key may hold. Scenarios never write one key from two clients at once, so an
//! acknowledged write leaves one possibility, and each failed write adds one.

use std::collections::BTreeMap;
use std::fmt::Write;

use coffer_storage_engine::multipart::ListedPart;
use coffer_storage_engine::object::StoredHeader;
use coffer_types::UploadId;

use crate::rng::Rng;

/// The contents of an object, generated from a number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Blob {
    pub(super) number: u64,
    pub(super) size: u64,
    /// Bytes of stored headers, which make indexes and dumps large without many objects.
    pub(super) metadata: u64,
}

impl Blob {
    pub(super) fn bytes(self) -> Vec<u8> {
        let mut bytes = vec![0; usize::try_from(self.size).expect("objects are small")];
        Rng::new(self.number, "blob").fill(&mut bytes);
        bytes
    }

    pub(super) fn headers(self) -> Vec<StoredHeader> {
        if self.metadata == 0 {
            return Vec::new();
        }
        let (mut rng, mut value) = (Rng::new(self.number, "header"), String::new());
        while (value.len() as u64) < self.metadata {
            write!(value, "{:016x}", rng.any()).expect("writing to a string succeeds");
        }
        vec![StoredHeader { name: "content-disposition".into(), value }]
    }
}

/// The state of a key: `None` if there is no object.
pub(super) type Value = Option<Blob>;

#[derive(Clone, Debug)]
pub(super) struct Entry {
    pub(super) allowed: Vec<Value>,
    /// Values that were replaced since [`Ledger::mark`].
    replaced: Vec<Value>,
    /// Whether the bytes may have been on lost drives only.
    pub(super) may_be_unreadable: bool,
}

/// A multipart upload whose parts are all acknowledged.
#[derive(Clone, Debug)]
pub(super) struct OpenUpload {
    pub(super) id: UploadId,
    pub(super) blob: Blob,
    pub(super) parts: Vec<ListedPart>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Ledger {
    pub(super) keys: BTreeMap<String, Entry>,
    pub(super) uploads: BTreeMap<String, OpenUpload>,
    /// How many writes were acknowledged.
    pub(super) acknowledged: u64,
}

impl Ledger {
    /// A write begins: from now on it may take effect.
    pub(super) fn begin(&mut self, key: &str, value: Value) {
        let absent = || Entry { allowed: vec![None], replaced: vec![], may_be_unreadable: false };
        let entry = self.keys.entry(key.to_owned()).or_insert_with(absent);
        if !entry.allowed.contains(&value) {
            entry.allowed.push(value);
        }
    }

    pub(super) fn acknowledge(&mut self, key: &str, value: Value) {
        let entry = self.keys.get_mut(key).expect("the write has begun");
        self.acknowledged += 1;
        entry.replaced.append(&mut entry.allowed);
        (entry.allowed, entry.may_be_unreadable) = (vec![value], false);
    }

    /// The keys with a prefix that may hold an object.
    pub(super) fn present(&self, prefix: &str) -> Vec<String> {
        let present = self.keys.iter().filter(|(_, it)| it.allowed.iter().any(Option::is_some));
        present.map(|(key, _)| key).filter(|key| key.starts_with(prefix)).cloned().collect()
    }

    /// The size of the largest object that a key may hold.
    pub(super) fn size(&self, key: &str) -> u64 {
        self.keys[key].allowed.iter().flatten().map(|blob| blob.size).max().unwrap_or(0)
    }

    /// The bytes of all objects that exist for certain.
    pub(super) fn bytes(&self) -> u64 {
        let size = |value: &Value| value.map_or(0, |blob| blob.size);
        self.keys.values().filter_map(|entry| entry.allowed.iter().map(size).min()).sum()
    }

    /// Notes a moment at which every drive has all that was acknowledged.
    pub(super) fn mark(&mut self) {
        self.keys.values_mut().for_each(|entry| entry.replaced.clear());
    }

    /// The only drive that was sure to have the writes since [`Self::mark`] is lost. Their bytes may
    /// be gone, and with `roll_back` the writes themselves. All other keys must stay as they are.
    pub(super) fn lose_since_mark(&mut self, roll_back: bool) {
        for entry in self.keys.values_mut() {
            entry.may_be_unreadable = !entry.replaced.is_empty() || entry.allowed.len() > 1;
            if roll_back {
                entry.allowed.append(&mut entry.replaced);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_loss_affects_only_what_was_written_since_the_mark() {
        let blob = |number| Some(Blob { number, size: 1, metadata: 0 });
        let mut ledger = Ledger::default();
        for (key, number) in [("kept", 1), ("changed", 2), ("changed", 3)] {
            if number == 3 {
                ledger.mark();
            }
            ledger.begin(key, blob(number));
            ledger.acknowledge(key, blob(number));
        }
        assert_eq!(ledger.keys["changed"].allowed, [blob(3)]);
        ledger.lose_since_mark(true);
        let (kept, changed) = (&ledger.keys["kept"], &ledger.keys["changed"]);
        assert_eq!((&kept.allowed[..], kept.may_be_unreadable), (&[blob(1)][..], false));
        assert!(changed.allowed.contains(&blob(2)) && changed.allowed.contains(&blob(3)));
        assert!(!changed.allowed.contains(&None));
    }
}
