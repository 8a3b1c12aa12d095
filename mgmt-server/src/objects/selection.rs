//! Validates a selection and walks through its objects, each of them once.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use coffer_mgmt_api::{SELECTION_ITEMS_MAX, Selection};
use coffer_storage_engine::object::VersionId;
use coffer_types::ObjectKey;
use serde::{Deserialize, Serialize};

use super::client::{BucketClient, OperationError};
use super::lister::{Depth, Lister, Position, Row, View};
use crate::failure::Failure;

/// The maximum length of a key, and so of a prefix.
const PREFIX_MAX: usize = 1_024;

/// A valid selection without overlaps.
pub(crate) struct Selected {
    pub(crate) base: String,
    pub(crate) view: View,
    /// No prefix starts with another one.
    pub(crate) prefixes: BTreeSet<String>,
    /// Keys outside the prefixes.
    pub(crate) keys: BTreeSet<ObjectKey>,
    pub(crate) versions: BTreeMap<ObjectKey, Vec<VersionId>>,
    except_keys: BTreeSet<ObjectKey>,
    except_prefixes: Vec<String>,
}

/// One item of a selection.
enum Item<'a> {
    Key(&'a ObjectKey),
    Versions(&'a ObjectKey, &'a [VersionId]),
    Prefix(&'a str),
}

impl Selected {
    pub(crate) fn new(selection: &Selection, view: View) -> Result<Self, Failure> {
        validate(selection)?;
        let (prefixes, keys, versions) = Default::default();
        let mut selected = Self {
            base: selection.base.clone(),
            view,
            prefixes,
            keys,
            versions,
            except_keys: selection.except_keys.iter().cloned().collect(),
            except_prefixes: selection.except_prefixes.clone(),
        };
        for prefix in selection.prefixes.iter().collect::<BTreeSet<_>>() {
            if !selected.has_prefix_of(prefix) {
                selected.prefixes.insert(prefix.clone());
            }
        }
        let keys = selection.keys.iter().filter(|key| !selected.has_prefix_of(key.as_str()));
        selected.keys = keys.cloned().collect();
        for version in &selection.versions {
            let (key, text) = (&version.key, &version.version_id);
            let id = text.parse().map_err(|_| Failure::version(text).in_field("selection"))?;
            let is_covered = selected.has_prefix_of(key.as_str()) || selected.keys.contains(key);
            if view != View::AllVersions || !is_covered {
                let ids = selected.versions.entry(key.clone()).or_default();
                ids.extend((!ids.contains(&id)).then_some(id));
            }
        }
        Ok(selected)
    }

    /// Whether `text` starts with a selected prefix.
    pub(crate) fn has_prefix_of(&self, text: &str) -> bool {
        use std::ops::Bound::{Included, Unbounded};
        let mut up_to = self.prefixes.range::<str, _>((Unbounded, Included(text)));
        up_to.next_back().is_some_and(|prefix| text.starts_with(prefix))
    }

    fn leaves_out(&self, key: &ObjectKey) -> bool {
        self.except_keys.contains(key)
            || self.except_prefixes.iter().any(|prefix| key.as_str().starts_with(prefix))
    }

    /// Whether any version of this key is selected, before exceptions.
    pub(crate) fn contains(&self, key: &ObjectKey) -> bool {
        self.has_prefix_of(key.as_str())
            || self.keys.contains(key)
            || self.versions.contains_key(key)
    }

    /// The keys that are selected by name.
    pub(crate) fn named_keys(&self) -> impl Iterator<Item = &ObjectKey> {
        self.keys.iter().chain(self.versions.keys())
    }

    fn item(&self, index: usize) -> Option<Item<'_>> {
        let versions = self.versions.iter().map(|(key, ids)| Item::Versions(key, ids));
        let prefixes = self.prefixes.iter().map(|prefix| Item::Prefix(prefix));
        self.keys.iter().map(Item::Key).chain(versions).chain(prefixes).nth(index)
    }
}

fn validate(selection: &Selection) -> Result<(), Failure> {
    let Selection { base, keys, prefixes, versions, except_keys, except_prefixes } = selection;
    if except_keys.len() + except_prefixes.len() > SELECTION_ITEMS_MAX {
        return Err(invalid(format!("leave out at most {SELECTION_ITEMS_MAX} keys or prefixes")));
    }
    let count = keys.len() + prefixes.len() + versions.len();
    if !(1..=SELECTION_ITEMS_MAX).contains(&count) {
        return Err(invalid(format!(
            "select 1 to {SELECTION_ITEMS_MAX} keys, prefixes or versions"
        )));
    }
    prefixes.iter().try_for_each(|prefix| check_prefix(prefix, "selection.prefixes"))?;
    let keys = keys.iter().chain(versions.iter().map(|version| &version.key));
    let mut names = keys.map(ObjectKey::as_str).chain(prefixes.iter().map(String::as_str));
    match names.find(|name| !name.starts_with(base)) {
        Some(name) => Err(invalid(format!("{name:?} does not start with the base {base:?}"))),
        None => Ok(()),
    }
}

/// Rejects a prefix that no key can start with.
pub(crate) fn check_prefix(prefix: &str, field: &str) -> Result<(), Failure> {
    if prefix.len() > PREFIX_MAX {
        return Err(Failure::prefix(prefix.len(), PREFIX_MAX).in_field(field));
    }
    Ok(())
}

pub(crate) fn invalid(detail: String) -> Failure {
    Failure::bad_request("invalid-selection", "Invalid selection", detail).in_field("selection")
}

/// Where a walk continues. The default is the beginning.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct WalkCursor {
    item: usize,
    position: Position,
}

/// A walk through a selection.
pub(crate) struct Walk {
    selected: Arc<Selected>,
    index: usize,
    current: Option<Current>,
    /// Whether it is an error if a named key or version does not exist.
    is_strict: bool,
}

/// The item that is being listed.
struct Current {
    lister: Lister,
    /// The key, unless the item is a prefix.
    key: Option<ObjectKey>,
    /// The selected versions that have not been found yet, if the item names any.
    versions: Option<Vec<VersionId>>,
    is_empty: bool,
}

impl Current {
    /// Whether a version is selected. A named one matches only once, although a listing can repeat
    /// a key whose versions are being deleted.
    fn claim(&mut self, version: Option<VersionId>) -> bool {
        let Some(ids) = &mut self.versions else { return true };
        let index = ids.iter().position(|id| Some(*id) == version);
        index.map(|index| ids.swap_remove(index)).is_some()
    }
}

impl Walk {
    /// A walk that ignores named objects that do not exist.
    pub(crate) fn new(selected: Arc<Selected>, cursor: WalkCursor) -> Self {
        let mut walk = Self { selected, index: cursor.item, current: None, is_strict: false };
        walk.open(cursor.position);
        walk
    }

    /// A walk that fails on named objects that do not exist.
    pub(crate) fn strict(selected: Arc<Selected>) -> Self {
        Self { is_strict: true, ..Self::new(selected, WalkCursor::default()) }
    }

    pub(crate) fn cursor(&self) -> WalkCursor {
        let position = self.current.as_ref().map(|current| current.lister.position().clone());
        WalkCursor { item: self.index, position: position.unwrap_or_default() }
    }

    /// The next row, which is never a folder; `None` at the end.
    pub(crate) async fn next(
        &mut self,
        client: &BucketClient,
    ) -> Result<Option<Row>, OperationError> {
        while let Some(current) = &mut self.current {
            let has_all = current.versions.as_ref().is_some_and(Vec::is_empty);
            let row = if has_all { None } else { current.lister.next(client).await? };
            match row {
                Some(Row::Object(found)) => {
                    let is_shown = (!found.is_delete_marker
                        || self.selected.view == View::AllVersions)
                        && current.claim(found.version);
                    current.is_empty &= !is_shown;
                    let is_shown = is_shown && !self.selected.leaves_out(&found.key);
                    return Ok(Some(if is_shown { Row::Object(found) } else { Row::Hidden }));
                }
                Some(_) => return Ok(Some(Row::Hidden)),
                None => {}
            }
            let is_missing = if current.versions.is_some() { !has_all } else { current.is_empty };
            if let Some(key) = current.key.take().filter(|_| self.is_strict && is_missing) {
                return Err(OperationError::NotFound(key));
            }
            self.index += 1;
            self.open(Position::default());
        }
        Ok(None)
    }

    fn open(&mut self, position: Position) {
        let view = self.selected.view;
        self.current = self.selected.item(self.index).map(|item| {
            let (text, depth, view, key, versions) = match item {
                Item::Prefix(prefix) => (prefix, Depth::Recursive, view, None, None),
                Item::Key(key) => (key.as_str(), Depth::Exact, view, Some(key.clone()), None),
                Item::Versions(key, ids) => {
                    let ids = Some(ids.to_vec());
                    (key.as_str(), Depth::Exact, View::AllVersions, Some(key.clone()), ids)
                }
            };
            Current {
                lister: Lister::new(text, depth, view, position),
                key,
                versions,
                is_empty: true,
            }
        });
    }
}
