//! What is made from a stored list: the form that clients get, and a table of its files. Both are
//! stored beside it, and made again when it or the rules change.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use coffer_storage_engine::object::VersionInfo;
use coffer_types::{ChecksumAlgorithm, Timestamp};
use serde::{Deserialize, Serialize};
use tokio::sync::oneshot;

use super::item::{Fetch, Item};
use super::lookup::{List, evicted};
use super::{Cache, DOCUMENT_MAX, Rules, fingerprint};
use crate::checksum::Checksum;
use crate::digest::checksum;
use crate::failure::{Failure, Kind};
use crate::json::{self, MARK};
use crate::service::Rendered;
use crate::store::{INLINE_MAX, Stored, noted};
use crate::text::without_bom;

/// Rises when a format derives something differently.
const REVISION: u32 = 3;
/// A list that lacks a requested file is revalidated if it is older than this.
const RECHECK_AFTER: Duration = Duration::from_secs(5);

/// A file that a list names.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Listed {
    /// What the format looks it up by. It must stay the first field.
    pub(crate) key: String,
    /// Relative to the list.
    pub(crate) url: String,
    pub(crate) checksum: Option<Checksum>,
    pub(crate) published: Option<Timestamp>,
}

/// Passes each file of a list to a callback; `None` if the list is not valid.
pub(crate) type Catalog = fn(&[u8], &mut dyn FnMut(Listed)) -> Option<()>;

/// A line of JSON for each file; `None` if the list is not valid, or the table is too large.
fn table(catalog: Catalog, bytes: &[u8], most: usize) -> Option<Vec<u8>> {
    let mut table = Some(Vec::new());
    catalog(bytes, &mut |listed| {
        table = table.take().and_then(|mut lines| {
            json::append(&mut lines, &listed, most)?;
            lines.push(b'\n');
            Some(lines)
        });
    })?;
    table
}

/// Unlike an entity tag, an upstream cannot make this equal for two lists.
pub(super) fn contents_id(list: &VersionInfo) -> String {
    checksum(&list.checksums, ChecksumAlgorithm::Sha256).unwrap_or_else(|| list.etag.to_string())
}

impl Cache {
    /// The most bytes of what is derived from a list.
    #[expect(clippy::cast_possible_truncation, reason = "it is far below 4 GiB")]
    pub(crate) const DERIVED_MAX: usize = DOCUMENT_MAX as usize;

    /// Runs `work` on the bytes of a list, and on another thread if they are many.
    pub(crate) async fn read<T: Send + 'static>(
        &self,
        list: &List,
        work: impl FnOnce(&[u8]) -> T + Send + 'static,
    ) -> Result<T, Failure> {
        self.process(list.info.size, self.bytes(list), work).await
    }

    /// The same for the result of [`Self::derive`].
    pub(crate) async fn read_derived<T: Send + 'static>(
        &self,
        derived: Rendered,
        work: impl FnOnce(&[u8]) -> T + Send + 'static,
    ) -> Result<T, Failure> {
        self.process(derived.info().size, derived.bytes(), work).await
    }

    async fn process<T: Send + 'static>(
        &self,
        size: u64,
        load: impl Future<Output = Result<Bytes, Failure>>,
        work: impl FnOnce(&[u8]) -> T + Send + 'static,
    ) -> Result<T, Failure> {
        let load = Box::pin(load);
        if size <= INLINE_MAX {
            return Ok(work(&load.await?));
        }
        self.parse(size, load, move |bytes| work(&bytes)).await
    }

    /// The bytes of a list. If it was requested by checksum, they have that checksum.
    pub(crate) async fn bytes(&self, list: &List) -> Result<Bytes, Failure> {
        let bytes = self.open_list(list).await?.bytes().await?;
        if list.fetch.checksum.as_ref().is_some_and(|it| !it.matches(&bytes)) {
            Err(evicted())
        } else {
            Ok(bytes)
        }
    }

    async fn open_list(&self, list: &List) -> Result<Rendered, Failure> {
        let stored = self.reader.rendered(&list.fetch.item.path()).await?.ok_or_else(evicted)?;
        if stored.info().size > DOCUMENT_MAX {
            return Err(self.failure(format_args!(
                "{} is larger than {DOCUMENT_MAX} bytes",
                list.fetch.item.label()
            )));
        }
        Ok(stored)
    }

    /// Only a package's own advisories count, so that a new table leaves most lists as they are.
    fn stamp(&self, package: &str, list: &VersionInfo) -> String {
        let stamp = format!("{REVISION} {} {}", self.state.fingerprint, list.etag);
        let lines = self.advisories.as_ref().map(|it| it.lines(package));
        let Some(lines) = lines.filter(|it| !it.is_empty()) else { return stamp };
        let sources = self.sources();
        let rules = (sources.block_malware, sources.block_severity, &sources.advisory_exceptions);
        format!("{stamp} {} {}", fingerprint(lines), fingerprint(&json::bytes(&rules)))
    }

    /// The result of `make` for a list, which may have [marks](MARK). Its type also names it.
    pub(crate) async fn derive(
        &self,
        list: &List,
        content_type: &str,
        make: impl FnOnce(&[u8], &mut Rules) -> Option<Vec<u8>> + Send + 'static,
    ) -> Result<Rendered, Failure> {
        let path = [&list.fetch.item.path(), "@", content_type].concat();
        match self.current(list, &path).await? {
            Some(current) => Ok(current),
            None => Box::pin(self.derive_in_task(list, path, content_type, Box::new(make))).await,
        }
    }

    async fn current(&self, list: &List, path: &str) -> Result<Option<Rendered>, Failure> {
        let is_current = |it: &Rendered| {
            let until = noted(it.info(), "until")
                .and_then(|it| it.parse().ok())
                .map(Timestamp::from_millis);
            noted(it.info(), "stamp") == Some(&self.stamp(&list.fetch.item.package, &list.info))
                && until.is_none_or(|until| self.shared.now() < until)
        };
        if self.reader.0.is_damaged(path) {
            return Ok(None);
        }
        Ok(self.reader.rendered(path).await?.filter(is_current))
    }

    /// The work outlasts its request. Otherwise a list that takes longer than a client's timeout would
    /// be parsed again for every retry, and never be stored.
    async fn derive_in_task(
        &self,
        list: &List,
        path: String,
        content_type: &str,
        make: Make,
    ) -> Result<Rendered, Failure> {
        let turn = self.shared.turn(&self.state.repository, &path).await;
        if let Some(current) = self.current(list, &path).await? {
            return Ok(current);
        }
        let (cache, list, content_type) = (self.clone(), list.clone(), content_type.to_owned());
        let (sender, result) = oneshot::channel();
        let derive = async move {
            let _ = sender
                .send(cache.derive_again(&list, Stored::at(&path, &content_type), make).await);
            drop(turn);
        };
        self.shared.spawn("derive", Box::pin(derive));
        result.await.map_err(|_| Failure::new(Kind::Unavailable, "the server is stopping"))?
    }

    async fn derive_again(
        &self,
        list: &List,
        stored: Stored<'_>,
        make: Make,
    ) -> Result<Rendered, Failure> {
        let path = stored.path;
        let (source, mut rules) = (self.open_list(list).await?, self.rules());
        let stored = stored
            .noting("stamp", self.stamp(&list.fetch.item.package, source.info()))
            .noting("source", contents_id(source.info()));
        // The result can be as large as the list, so the permit is held until it is stored.
        let permit = Arc::new(self.parse_permit(source.info().size).await);
        let bytes = source.bytes().await?;
        let work = move || (make(without_bom(&bytes), &mut rules), rules.changes_at);
        let (bytes, until) = self.shared.on_thread("list", Arc::clone(&permit), work).await?;
        let bytes = bytes.ok_or_else(|| {
            self.failure(format_args!(
                "{} is not valid, or exceeds the size limits of lists",
                list.fetch.item.label()
            ))
        })?;
        let marks = if self.format().profile().has_marks {
            memchr::memchr_iter(MARK, &bytes).count()
        } else {
            0
        };
        let mut stored = stored.noting("marks", marks.to_string());
        stored.notes.extend(until.map(|it| ("until", it.as_millis().to_string())));
        let writer = self.writer()?;
        let mut commit = writer.begin();
        commit.put_bytes(stored, bytes).await?;
        drop(permit);
        commit.finish(&[]).await?;
        self.reader.rendered(path).await?.ok_or_else(evicted)
    }

    /// Looks a file up in a list. The table has a line of JSON for each, so only that one is parsed.
    pub(crate) async fn find(
        &self,
        list: &List,
        catalog: Catalog,
        key: &str,
    ) -> Result<Option<Listed>, Failure> {
        let lines = move |bytes: &[u8], _: &mut Rules| table(catalog, bytes, Self::DERIVED_MAX);
        let table = self.derive(list, "application/jsonl", lines).await?;
        let start = format!(r#"{{"key":{},"#, json::raw(&key));
        let search = move |table: &[u8]| {
            let line = &table[memchr::memmem::find(table, start.as_bytes())?..];
            serde_json::Deserializer::from_slice(line).into_iter().next()?.ok()
        };
        self.read_derived(table, search).await
    }

    /// How to fetch a file that a list names.
    pub(crate) async fn locate(
        &self,
        item: &Item,
        list: Fetch,
        catalog: Catalog,
        key: &str,
    ) -> Result<Fetch, Failure> {
        // A lock file can name a release that is newer than the stored list.
        for max_age in [Duration::MAX, RECHECK_AFTER] {
            let list = self.list_within(list.clone(), max_age).await?;
            if let Some(Listed { url, checksum, published, .. }) =
                self.find(&list, catalog, key).await?
            {
                let document =
                    self.link(&list.fetch.target, noted(&list.info, "moved").unwrap_or_default())?;
                return Ok(Fetch {
                    checksum,
                    published,
                    ..Fetch::new(item.clone(), self.link(&document, &url)?)
                });
            }
        }
        Err(self.unlisted(item).await)
    }
}

type Make = Box<dyn FnOnce(&[u8], &mut Rules) -> Option<Vec<u8>> + Send>;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_table_is_complete_or_missing() {
        let catalog: Catalog = |bytes, add| {
            for byte in bytes {
                add(Listed { key: byte.to_string(), ..Listed::default() });
            }
            Some(())
        };
        let lines = table(catalog, &[1, 2, 3], 1_000).unwrap();
        assert_eq!(str::from_utf8(&lines).unwrap().lines().count(), 3);
        assert!(table(catalog, &[0; 100], 1_000).is_none());
    }
}
