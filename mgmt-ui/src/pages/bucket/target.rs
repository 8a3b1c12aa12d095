//! The objects and folders that an action applies to, and how the server counts them.

use coffer_mgmt_api::{BODY_MAX, CountObjects, ObjectCount, SELECTION_ITEMS_MAX, Selection};
use coffer_types::ObjectKey;
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::Place;
use crate::api::{self, Failed};
use crate::{format, text};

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
}

impl Target {
    pub(super) fn one(base: &str, item: Item) -> Self {
        Self { base: base.to_owned(), items: vec![item] }
    }

    /// The item, if there is exactly one.
    pub(super) fn single(&self) -> Option<&Item> {
        self.items.first().filter(|_| self.items.len() == 1)
    }

    pub(super) fn contains(&self, key: &str) -> bool {
        self.items.iter().any(|it| it.key == key || (it.is_folder && key.starts_with(&it.key)))
    }

    /// The target in as many selections as the limits of a request call for.
    pub(super) fn selections(&self) -> Vec<Selection> {
        let mut selections: Vec<Selection> = Vec::new();
        let (mut count, mut bytes) = (0, 0);
        for item in &self.items {
            let length = serde_json::to_string(&item.key).map_or(0, |json| json.len() + 1);
            if count == 0 || count == SELECTION_ITEMS_MAX || bytes + length > KEY_BYTES_MAX {
                selections.push(Selection { base: self.base.clone(), ..Selection::default() });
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

/// A count in progress.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Tally {
    pub(super) count: ObjectCount,
    pub(super) is_complete: bool,
    pub(super) failed: Option<Failed>,
}

impl Tally {
    /// Counts `target` on the server, until it is done or the calling view is gone.
    pub(super) fn start(place: &Place, target: &Target, all_versions: bool) -> RwSignal<Self> {
        let tally = RwSignal::new(Self::default());
        let (bucket, as_of, selections) = (place.bucket.clone(), place.as_of, target.selections());
        spawn_local(async move {
            for selection in selections {
                let mut request = CountObjects { selection, all_versions, as_of, cursor: None };
                loop {
                    let response = api::call(&bucket, &request).await;
                    if tally.try_update(|tally| tally.add(&response)) != Some(true) {
                        return;
                    }
                    request.cursor = response.ok().and_then(|count| count.next);
                    if request.cursor.is_none() {
                        break;
                    }
                }
            }
            tally.update(|tally| tally.is_complete = true);
        });
        tally
    }

    /// Adds a response, and returns whether counting can continue.
    fn add(&mut self, response: &Result<ObjectCount, Failed>) -> bool {
        match response {
            Ok(more) => {
                self.count.objects += more.objects;
                self.count.versions += more.versions;
                self.count.delete_markers += more.delete_markers;
                self.count.bytes += more.bytes;
            }
            Err(failed) => self.failed = Some(failed.clone()),
        }
        response.is_ok()
    }

    /// The number of objects and their size.
    pub(super) fn objects(&self) -> String {
        self.describe(objects_and_size(self.count.objects, self.count.bytes))
    }

    /// The number of versions and delete markers, and their size.
    pub(super) fn versions(&self) -> String {
        let ObjectCount { versions, delete_markers, bytes, .. } = self.count;
        let (versions, markers) = (format::count(versions), format::count(delete_markers));
        self.describe(text::count_of_versions(versions, markers, format::bytes(bytes)))
    }

    fn describe(&self, figures: String) -> String {
        match &self.failed {
            Some(failed) => text::count_failed(failed.words().0),
            None if self.is_complete => figures,
            None if self.count.versions == 0 => text::counting(),
            None => text::counted_so_far(figures),
        }
    }
}

/// A count with its size, such as `3 objects, 1.2 MiB`.
pub(super) fn objects_and_size(objects: u64, bytes: u64) -> String {
    match objects {
        1 => text::count_of_one_object(format::bytes(bytes)),
        _ => text::count_of_objects(format::count(objects), format::bytes(bytes)),
    }
}
