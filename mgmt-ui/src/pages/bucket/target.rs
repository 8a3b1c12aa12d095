//! The objects and folders that an action applies to.

use coffer_mgmt_api::{BODY_MAX, CountObjects, SELECTION_ITEMS_MAX, Selection};
use coffer_types::ObjectKey;
use leptos::prelude::*;

use super::Place;
use crate::pages::jobs::Tally;

/// The most bytes of keys in one request, which leaves room for the request's other fields.
const KEY_BYTES_MAX: usize = BODY_MAX * 3 / 4;

/// A selected object or folder.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Item {
    /// The full key, or the prefix of a folder.
    pub(super) key: String,
    pub(super) is_folder: bool,
    /// The version that is listed while the bucket is rewound.
    pub(super) version: Option<String>,
}

impl Item {
    pub(super) fn object(key: &str) -> Self {
        Self { key: key.to_owned(), is_folder: false, version: None }
    }

    pub(super) fn folder(prefix: &str) -> Self {
        Self { is_folder: true, ..Self::object(prefix) }
    }
}

/// What an action applies to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Target {
    /// The folder that names are relative to.
    pub(super) base: String,
    pub(super) items: Vec<Item>,
    /// What is left out of the selected folders.
    pub(super) except: Vec<Item>,
}

impl Target {
    pub(super) fn one(base: &str, item: Item) -> Self {
        Self { base: base.to_owned(), items: vec![item], except: Vec::new() }
    }

    /// The item, if there is exactly one and nothing is left out of it.
    pub(super) fn single(&self) -> Option<&Item> {
        self.items.first().filter(|_| self.items.len() == 1 && self.except.is_empty())
    }

    pub(super) fn contains(&self, key: &str) -> bool {
        let covers = |it: &Item| it.key == key || (it.is_folder && key.starts_with(&it.key));
        self.items.iter().any(covers) && !self.except.iter().any(covers)
    }

    /// Starts to count the target as it is at `place`.
    pub(super) fn count(&self, place: &Place, all_versions: bool) -> RwSignal<Tally> {
        self.count_like(place, &CountObjects { all_versions, ..CountObjects::default() })
    }

    /// Starts to count what a restore at `place` would apply to.
    pub(super) fn count_restorable(&self, place: &Place) -> RwSignal<Tally> {
        let only_deleted = place.as_of.is_none();
        self.count_like(place, &CountObjects { only_deleted, ..CountObjects::default() })
    }

    fn count_like(&self, place: &Place, options: &CountObjects) -> RwSignal<Tally> {
        let request = |selection| CountObjects { selection, as_of: place.as_of, ..options.clone() };
        Tally::start(place.bucket.clone(), self.selections().into_iter().map(request).collect())
    }

    fn without_items(&self) -> Selection {
        let (folders, objects): (Vec<_>, Vec<_>) = self.except.iter().partition(|it| it.is_folder);
        Selection {
            base: self.base.clone(),
            except_keys: objects
                .iter()
                .filter_map(|it| ObjectKey::parse(it.key.as_str()).ok())
                .collect(),
            except_prefixes: folders.iter().map(|it| it.key.clone()).collect(),
            ..Selection::default()
        }
    }

    /// The target in as many selections as the limits of a request call for.
    pub(super) fn selections(&self) -> Vec<Selection> {
        let mut selections: Vec<Selection> = Vec::new();
        let (mut count, mut bytes) = (0, 0);
        for item in &self.items {
            let length = serde_json::to_string(&item.key).map_or(0, |json| json.len() + 1);
            if count == 0 || count == SELECTION_ITEMS_MAX || bytes + length > KEY_BYTES_MAX {
                selections.push(self.without_items());
                (count, bytes) = (0, 0);
            }
            (count, bytes) = (count + 1, bytes + length);
            let selection = selections.last_mut().expect("one was added for the first item");
            if item.is_folder {
                selection.prefixes.push(item.key.clone());
            } else {
                selection.keys.extend(ObjectKey::parse(item.key.as_str()).ok());
            }
        }
        selections
    }
}
