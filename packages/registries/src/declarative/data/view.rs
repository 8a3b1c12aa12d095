//! Reads documents, either as committed or as a transaction would leave them.

use coffer_repo_schema::{Document, Schema, Value};

use super::budget::IoBudget;
use super::documents;
use super::walk::{Overlay, Source, Walk};
use crate::declarative::loaded::Loaded;
use crate::failure::Failure;
use crate::store::Reader;

/// A page of a scan ends once its documents have this many bytes.
const SCAN_BYTES_MAX: usize = 4 << 20;

/// The data of a repository under one schema. Each read sees the commits made before it.
#[derive(Clone, Copy)]
pub(crate) struct View<'a> {
    pub(super) source: Source<'a>,
    pub(super) schema: &'a Schema,
}

/// A document with its key.
pub(crate) struct Keyed {
    pub(crate) key: String,
    pub(crate) value: Value,
}

/// A page of documents, ordered by key.
#[derive(Default)]
pub(crate) struct Scanned {
    pub(crate) documents: Vec<Keyed>,
    /// The `after` of the next page.
    pub(crate) next: Option<String>,
}

impl<'a> View<'a> {
    pub(crate) fn new(reader: &'a Reader, loaded: &'a Loaded) -> Self {
        Self { source: Source { reader, overlay: None, budget: None }, schema: &loaded.schema }
    }

    pub(crate) fn metered(self, budget: &'a IoBudget) -> Self {
        Self { source: Source { budget: Some(budget), ..self.source }, ..self }
    }

    pub(super) fn overlaid(self, overlay: &'a Overlay) -> Self {
        Self { source: Source { overlay: Some(overlay), ..self.source }, ..self }
    }

    pub(crate) async fn get(
        self,
        document: &Document,
        key: &str,
    ) -> Result<Option<Value>, Failure> {
        self.read(&documents::path(document, key)?).await
    }

    pub(super) async fn read(self, path: &str) -> Result<Option<Value>, Failure> {
        self.source.spend()?;
        let bytes = match self.source.overlay.and_then(|overlay| overlay.get(path)) {
            Some(written) => written.clone(),
            None => self.source.reader.read(path).await?.map(|(bytes, _)| bytes),
        };
        bytes.map(|bytes| documents::parse(path, &bytes)).transpose()
    }

    /// The documents of a type whose keys follow `after`.
    pub(crate) async fn scan(
        self,
        document: &Document,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Scanned, Failure> {
        self.scan_from(document, "", after, limit).await
    }

    /// The same, for the keys that begin with `start`.
    pub(super) async fn scan_from(
        self,
        document: &Document,
        start: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Scanned, Failure> {
        let prefix = [&document.prefix, start].concat();
        let mut walk = Walk::new(self.source, prefix, limit.saturating_add(1));
        if let Some(after) = after.and_then(|after| after.strip_prefix(start)) {
            walk.seek(after);
        }
        let (mut found, mut size) = (Vec::<Keyed>::new(), 0);
        while let Some(item) = walk.next().await? {
            if let Some(last) =
                found.last().filter(|_| found.len() >= limit || size >= SCAN_BYTES_MAX)
            {
                return Ok(Scanned { next: Some(last.key.clone()), documents: found });
            }
            self.source.spend()?;
            let Some(bytes) = walk.read(&item).await? else { continue };
            size += bytes.len();
            let key = [start, &item.name].concat();
            found.push(Keyed { value: documents::parse(&key, &bytes)?, key });
        }
        Ok(Scanned { documents: found, next: None })
    }
}
