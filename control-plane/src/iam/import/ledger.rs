//! Remembers which users, keys, groups and policies each source has created, so that a later import
//! changes and removes only those.
//!
//! It is the document `iam:imported` of the kind `import-state`: JSON, by source and then by entry.

use std::collections::BTreeMap;

use coffer_access::directory::Directory;
use coffer_access::record::target::IMPORT_STATE;
use coffer_access::{AccessKey, User, documents};
use coffer_storage_engine::documents::PutDocument;
use coffer_types::{AccountId, GroupName, PolicyName};

use super::Import;
use crate::iam::{IamError, Inner};

/// The description of an imported key that has none at its source.
pub const IMPORTED_KEY: &str = "Imported from MinIO";
const NAME: &str = "iam:imported";
/// An exported file does not say which server it is from.
const FILE: &str = "file";

/// For each entry, such as `user/anna`, what tells it from a later one of the same name.
pub(super) type Entries = BTreeMap<String, String>;

pub(super) struct Ledger {
    stored: BTreeMap<String, Entries>,
    sources: BTreeMap<String, Entries>,
}

pub(super) fn id_of(key: &AccessKey) -> String {
    key.created.as_millis().to_string()
}

impl Ledger {
    pub(super) fn read(iam: &Inner) -> Result<Self, IamError> {
        let document = iam.store.document(IMPORT_STATE, NAME)?;
        let stored: BTreeMap<String, Entries> =
            document.and_then(|it| serde_json::from_slice(&it.bytes).ok()).unwrap_or_default();
        Ok(Self { sources: stored.clone(), stored })
    }

    /// Whether an import from any source has created this user, and not just one of its name.
    pub(super) fn has(&self, user: &User) -> bool {
        let (entry, id) = (format!("user/{}", user.name), user.id.to_string());
        self.stored.values().any(|entries| entries.get(&entry) == Some(&id))
    }

    /// Whether an import from any source has created a group or policy, named like `group/staff`.
    pub(super) fn has_entry(&self, entry: &str) -> bool {
        self.stored.values().any(|entries| entries.contains_key(entry))
    }

    /// Takes out the entries of this import's source: those that still exist, and the users and keys
    /// that were deleted here.
    pub(super) fn take(
        &mut self,
        import: &Import,
        directory: &Directory,
        account: AccountId,
    ) -> (Entries, Entries) {
        self.add_unrecorded(directory, account);
        let own = import.source.as_deref().unwrap_or(FILE);
        let keys = import.users.iter().flat_map(|user| &user.keys);
        let same_keys: Vec<_> = keys
            .filter(|key| {
                directory.keys.get(key.id.as_str()).is_some_and(|it| it.secret == key.secret)
            })
            .map(|key| format!("key/{}", key.id))
            .collect();
        // A file and a server are one source if they share a key. Two servers never are.
        let is_own = |source: &String, entries: &mut Entries| {
            source == own
                || ([source.as_str(), own].contains(&FILE)
                    && same_keys.iter().any(|key| entries.contains_key(key)))
        };
        let users: BTreeMap<_, _> =
            directory.users.values().map(|user| (user.name.as_str(), &user.id)).collect();
        let exists = |(entry, id): &(String, String)| match entry.split_once('/') {
            Some(("user", name)) => users.get(name).is_some_and(|it| it.to_string() == *id),
            Some(("key", name)) => directory.keys.get(name).is_some_and(|it| id_of(it) == *id),
            Some(("group", name)) => {
                GroupName::parse(name).is_ok_and(|it| directory.groups.contains_key(&(account, it)))
            }
            Some(("policy", name)) => PolicyName::parse(name)
                .is_ok_and(|it| directory.policies.contains_key(&(account, it))),
            _ => false,
        };
        let taken = self.sources.extract_if(.., is_own);
        let (existing, mut deleted): (Entries, Entries) =
            taken.flat_map(|(_, entries)| entries).partition(exists);
        deleted.retain(|entry, _| entry.starts_with("user/") || entry.starts_with("key/"));
        (existing, deleted)
    }

    /// Releases without this record left only the description of the keys that they imported.
    fn add_unrecorded(&mut self, directory: &Directory, account: AccountId) {
        if !self.stored.is_empty() {
            return;
        }
        let keys = directory.keys.values();
        for key in keys.filter(|it| it.account.id == account && *it.terms.about == *IMPORTED_KEY) {
            let entries = self.sources.entry(FILE.to_owned()).or_default();
            entries.insert(format!("key/{}", key.id), id_of(key));
            if let Some(user) = key.user.as_ref().and_then(|id| directory.users.get(id)) {
                entries.insert(format!("user/{}", user.name), user.id.to_string());
            }
        }
    }

    /// The document with these entries for the import's source; `None` if it has not changed.
    pub(super) fn store(mut self, import: &Import, entries: Entries) -> Option<PutDocument> {
        self.sources.insert(import.source.as_deref().unwrap_or(FILE).to_owned(), entries);
        let json = serde_json::to_vec(&self.sources).expect("texts always become JSON");
        (self.sources != self.stored).then(|| documents::write(IMPORT_STATE, NAME, json.into()))
    }
}
