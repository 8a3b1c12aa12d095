//! Statistics and a key browser. Keys name packages, so both are for administrators only.

use std::collections::BTreeMap;

use coffer_access::action::AdministerRepository;
use coffer_repo_schema::Schema;
use coffer_storage_engine::object::list::ListEntry;
use coffer_types::Timestamp;
use futures::future::BoxFuture;

use super::handle::{DeclarativeRepository, Opened};
use crate::declarative::data;
use crate::failure::Failure;
use crate::store::Reader;

/// The most keys of a page.
const KEYS_MAX: usize = 1_000;
/// How many pages one batch of statistics covers.
const PAGES_PER_BATCH: usize = 50;

/// Which keys to list. All keys are relative to the repository's prefix.
#[derive(Clone, Copy, Debug)]
pub struct KeyQuery<'a> {
    /// What they begin with.
    pub prefix: &'a str,
    /// The key after which the page begins.
    pub after: Option<&'a str>,
    /// How many at most.
    pub limit: usize,
}

/// A page of keys.
pub struct KeyPage {
    /// The objects, by key.
    pub keys: Vec<KeyInfo>,
    /// Where the next page begins.
    pub next: Option<String>,
}

/// An object of a repository.
pub struct KeyInfo {
    /// Its key.
    pub key: String,
    /// Its size in bytes.
    pub size: u64,
    /// When it was last written.
    pub modified: Timestamp,
}

/// The objects of one batch, by the part of the schema that they belong to.
pub struct UsagePage {
    /// By the name of the area.
    pub areas: BTreeMap<String, AreaUsage>,
    /// Where the next batch begins.
    pub next: Option<String>,
}

/// The objects of one area.
#[derive(Clone, Copy, Debug, Default)]
pub struct AreaUsage {
    /// Their number.
    pub objects: u64,
    /// Their size in bytes.
    pub bytes: u64,
}

/// A part of the key space.
struct Area {
    prefix: String,
    name: String,
}

impl DeclarativeRepository {
    /// Lists a page of keys. It works without a usable schema.
    pub fn keys<'a>(&'a self, query: KeyQuery<'a>) -> BoxFuture<'a, Result<KeyPage, Failure>> {
        Box::pin(async move {
            let writer = self.asker.write(AdministerRepository, None)?;
            if !(1..=KEYS_MAX).contains(&query.limit) {
                return Err(Failure::invalid(format!("the limit must be from 1 to {KEYS_MAX}")));
            }
            list(&writer, query).await
        })
    }

    /// Counts the batch of objects after the key `after`.
    pub fn usage(&self, after: Option<String>) -> BoxFuture<'_, Result<UsagePage, Failure>> {
        Box::pin(async move {
            let Opened { objects, loaded } = self.administer().await?;
            let areas = areas(&loaded.schema);
            let mut usage = UsagePage { areas: BTreeMap::new(), next: after };
            for _ in 0..PAGES_PER_BATCH {
                let query = KeyQuery { prefix: "", after: usage.next.as_deref(), limit: KEYS_MAX };
                let page = list(&objects, query).await?;
                for object in page.keys {
                    let area = areas.iter().find(|area| object.key.starts_with(&area.prefix));
                    let name = area.map_or("other", |area| &area.name);
                    let sum = usage.areas.entry(name.to_owned()).or_default();
                    sum.objects += 1;
                    sum.bytes += object.size;
                }
                usage.next = page.next;
                if usage.next.is_none() {
                    break;
                }
                coffer_http_common::yield_now().await;
            }
            Ok(usage)
        })
    }
}

async fn list(reader: &Reader, query: KeyQuery<'_>) -> Result<KeyPage, Failure> {
    let root = &reader.0.repository().prefix;
    let after = query.after.map(|after| [root, after].concat());
    let page = reader.0.list((query.prefix, ""), after, query.limit).await?;
    let relative = |key: &str| key.get(root.len()..).unwrap_or_default().to_owned();
    let keys = page.entries.iter().filter_map(|entry| match entry {
        ListEntry::Item(object) => Some(KeyInfo {
            key: relative(object.key.as_str()),
            size: object.size,
            modified: object.modified,
        }),
        ListEntry::CommonPrefix(_) => None,
    });
    Ok(KeyPage { keys: keys.collect(), next: page.next.as_deref().map(relative) })
}

/// The first area whose prefix matches has the key.
fn areas(schema: &Schema) -> Vec<Area> {
    let area = |prefix: String, name: String| Area { prefix, name };
    let documents = schema.documents.iter();
    let documents = documents.map(|it| area(it.prefix.clone(), format!("documents: {}", it.name)));
    let blobs = schema.blob_stores.iter();
    let blobs = blobs.map(|it| area(format!("{}/", it.root), format!("blobs: {}", it.name)));
    let indexes = schema.indexes.iter();
    let indexes = indexes.map(|it| area(data::index_prefix(it), format!("index: {}", it.name)));
    let rest = [
        area(data::log_prefix(schema).to_owned(), "events".to_owned()),
        area(".coffer/".to_owned(), "metadata".to_owned()),
    ];
    documents.chain(blobs).chain(indexes).chain(rest).collect()
}
