//! Search, sorting and rewind, in scans of bounded length.
//!
//! The index is ordered by key only. Ascending by name, a page is the next matches in the index.
//! In any other order, each request scans one *window* of up to [`SCAN_MAX`] rows and keeps the
//! best page after the previous one; when a window is used up, the cursor moves to the next.

use std::cmp::Ordering;

use coffer_mgmt_api::{Entry, Object, SearchObjects, SortBy};
use serde::{Deserialize, Serialize};

use super::SCAN_MAX;
use super::client::{BucketClient, OperationError};
use super::lister::{Depth, Found, Lister, Position, Row, View};

/// The most entries of a page.
const PAGE: usize = 200;

/// Where a search continues.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct SearchCursor {
    /// The row before the window.
    start: Position,
    /// How far the next folder has been searched for an object that existed at the time.
    probe: Position,
    /// The last entry that was returned from this window.
    last: Option<Rank>,
}

/// What entries are sorted by.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Rank {
    /// The size or time; `None` for folders, and in a sort by name.
    value: Option<u64>,
    name: String,
}

/// A page of results.
pub(crate) struct Page {
    pub(crate) entries: Vec<Entry>,
    pub(crate) next: Option<SearchCursor>,
    pub(crate) scanned: u64,
    /// The last key scanned, if the scan limit was reached.
    pub(crate) stopped_at: Option<String>,
}

/// Runs a search.
pub(crate) async fn search(
    client: &BucketClient,
    query: &SearchObjects,
    cursor: SearchCursor,
) -> Result<Page, OperationError> {
    let mut scan = Scan::new(client, query, &cursor);
    let (entries, next) = if query.sort == SortBy::Name && !query.descending {
        in_index_order(&mut scan).await?
    } else {
        sorted(&mut scan, cursor).await?
    };
    let stopped_at = scan.stop.as_ref().map(|stop| (&stop.start.key).max(&stop.probe.key).clone());
    Ok(Page { entries, next: next.or(scan.stop), scanned: scan.scanned, stopped_at })
}

/// The folders among `entries` that hold no current object.
pub(crate) async fn deleted_folders(
    client: &BucketClient,
    entries: &[Entry],
) -> Result<Vec<String>, OperationError> {
    let mut deleted = Vec::new();
    for entry in entries {
        let Entry::Folder(folder) = entry else { continue };
        let mut probe = Lister::new(folder, Depth::Recursive, View::Current, Position::default());
        if probe.is_allowed(client) && probe.next(client).await?.is_none() {
            deleted.push(folder.clone());
        }
    }
    Ok(deleted)
}

async fn in_index_order(
    scan: &mut Scan<'_>,
) -> Result<(Vec<Entry>, Option<SearchCursor>), OperationError> {
    let (mut entries, mut start) = (Vec::new(), Position::default());
    while let Some(entry) = scan.next_match().await? {
        if entries.len() == PAGE {
            return Ok((entries, Some(SearchCursor { start, ..SearchCursor::default() })));
        }
        entries.push(entry);
        start.clone_from(scan.lister.position());
    }
    Ok((entries, None))
}

async fn sorted(
    scan: &mut Scan<'_>,
    cursor: SearchCursor,
) -> Result<(Vec<Entry>, Option<SearchCursor>), OperationError> {
    let SearchObjects { sort, descending, .. } = *scan.query;
    let order = |a: &Rank, b: &Rank| {
        let folders_first = a.value.is_some().cmp(&b.value.is_some());
        folders_first.then_with(|| if descending { b.cmp(a) } else { a.cmp(b) })
    };
    // One more than a page shows whether there is a next one.
    let keep_best = |best: &mut Vec<(Rank, Entry)>| {
        best.sort_by(|a, b| order(&a.0, &b.0));
        best.truncate(PAGE + 1);
    };
    let mut best = Vec::new();
    while let Some(entry) = scan.next_match().await? {
        let rank = rank(&entry, sort);
        if cursor.last.as_ref().is_none_or(|last| order(&rank, last) == Ordering::Greater) {
            best.push((rank, entry));
        }
        if best.len() == 4 * PAGE {
            keep_best(&mut best);
        }
    }
    keep_best(&mut best);
    let last = (best.len() > PAGE).then(|| best[PAGE - 1].0.clone());
    let next = last.map(|last| SearchCursor { last: Some(last), ..cursor });
    Ok((best.into_iter().take(PAGE).map(|(_, entry)| entry).collect(), next))
}

fn rank(entry: &Entry, sort: SortBy) -> Rank {
    match entry {
        Entry::Folder(name) => Rank { value: None, name: name.clone() },
        Entry::Object(object) => {
            let value = match sort {
                SortBy::Name => None,
                SortBy::Size => Some(object.size),
                SortBy::Modified => Some(object.modified.as_millis()),
            };
            Rank { value, name: object.key.as_str().to_owned() }
        }
    }
}

/// The matches in one window.
struct Scan<'a> {
    client: &'a BucketClient,
    query: &'a SearchObjects,
    view: View,
    contains: Option<String>,
    name_prefix: Option<String>,
    suffix: Option<String>,
    lister: Lister,
    probe: Position,
    scanned: u64,
    /// The start of the next window, once the limit is reached.
    stop: Option<SearchCursor>,
}

impl<'a> Scan<'a> {
    fn new(client: &'a BucketClient, query: &'a SearchObjects, cursor: &SearchCursor) -> Self {
        let view = match query.as_of {
            Some(time) => View::AsOf(time),
            None if query.deleted => View::Latest,
            None => View::Current,
        };
        let depth = if query.recursive { Depth::Recursive } else { Depth::Folder };
        let pattern =
            |text: &Option<String>| text.as_deref().filter(|it| !it.is_empty()).map(comparable);
        Self {
            client,
            query,
            view,
            contains: pattern(&query.contains),
            name_prefix: pattern(&query.name_prefix),
            suffix: pattern(&query.suffix),
            lister: Lister::new(&query.prefix, depth, view, cursor.start.clone()),
            probe: cursor.probe.clone(),
            scanned: 0,
            stop: None,
        }
    }

    /// The next entry that passes the filters; `None` at the end of the window.
    async fn next_match(&mut self) -> Result<Option<Entry>, OperationError> {
        let mut start = Position::default();
        while self.stop.is_none() {
            start.clone_from(self.lister.position());
            let Some(row) = self.lister.next(self.client).await? else { break };
            if self.scanned >= SCAN_MAX {
                self.stop = Some(SearchCursor { start, ..SearchCursor::default() });
                break;
            }
            self.scanned += 1;
            match row {
                Row::Object(found) if self.matches_object(&found) => {
                    return Ok(Some(self.entry(found)));
                }
                Row::Folder(folder) if self.matches_folder(&folder) => {
                    if self.existed(&folder, &start).await? {
                        return Ok(Some(Entry::Folder(folder)));
                    }
                }
                Row::Object(_) | Row::Folder(_) | Row::Hidden => {}
            }
        }
        Ok(None)
    }

    /// Whether a folder held an object at the time of the view. If the limit is reached before
    /// that is known, the next window starts at `start` and resumes the probe.
    async fn existed(&mut self, folder: &str, start: &Position) -> Result<bool, OperationError> {
        if !matches!(self.view, View::AsOf(_)) {
            return Ok(true);
        }
        let resumed = Some(&self.probe).filter(|probe| probe.key.starts_with(folder));
        let position = resumed.cloned().unwrap_or_default();
        let mut probe = Lister::new(folder, Depth::Recursive, self.view, position);
        // A folder that the caller may not open is listed, as it is without a time.
        if !probe.is_allowed(self.client) {
            coffer_http_common::yield_now().await;
            return Ok(true);
        }
        while self.scanned < SCAN_MAX {
            match probe.next(self.client).await? {
                None => return Ok(false),
                Some(Row::Object(_)) => return Ok(true),
                Some(_) => self.scanned += 1,
            }
        }
        let (start, probe) = (start.clone(), probe.position().clone());
        self.stop = Some(SearchCursor { start, probe, last: None });
        Ok(false)
    }

    fn matches_folder(&self, folder: &str) -> bool {
        let SearchObjects { min_size, max_size, modified_after, modified_before, .. } = *self.query;
        let has_range =
            min_size.or(max_size).is_some() || modified_after.or(modified_before).is_some();
        !has_range && self.suffix.is_none() && self.matches_name(folder)
    }

    fn matches_object(&self, found: &Found) -> bool {
        self.query.min_size.is_none_or(|min| found.size >= min)
            && self.query.max_size.is_none_or(|max| found.size <= max)
            && self.query.modified_after.is_none_or(|after| found.modified >= after)
            && self.query.modified_before.is_none_or(|before| found.modified < before)
            && self.matches_name(found.key.as_str())
    }

    fn matches_name(&self, key: &str) -> bool {
        let name = key.strip_prefix(&self.query.prefix).unwrap_or(key);
        let last_segment =
            || key.strip_suffix('/').unwrap_or(key).rsplit('/').next().unwrap_or_default();
        self.contains.as_ref().is_none_or(|text| comparable(name).contains(text))
            && self
                .name_prefix
                .as_ref()
                .is_none_or(|text| comparable(last_segment()).starts_with(text))
            && self.suffix.as_ref().is_none_or(|text| comparable(key).ends_with(text))
    }

    fn entry(&self, found: Found) -> Entry {
        let version = found.version.filter(|_| self.query.as_of.is_some());
        Entry::Object(Object {
            key: found.key,
            size: found.size,
            modified: found.modified,
            deleted: found.is_delete_marker,
            version_id: version.map(|version| version.to_string()),
        })
    }
}

/// The form in which texts are compared, regardless of case and Unicode composition.
fn comparable(text: &str) -> String {
    if text.is_ascii() {
        return text.to_ascii_lowercase();
    }
    // A sigma has another form at the end of the search text than within a name.
    coffer_http_common::folded(text).replace('ς', "σ")
}
