//! Verifies the objects that the repository keeps for itself, and rebuilds those that follow from
//! others: the head from the event log, and a locator from its blob.

use super::blobs::{self, Blob, LOCATORS};
use super::commit::Turn;
use super::events::{self, Event, HEAD, Head};
use crate::declarative::loaded::{self, Loaded};
use crate::failure::{Failure, Kind};
use crate::store::{Expect, Reader, Writer};

const EVENT_PAGE: usize = 1_000;

/// Reads the object at `path` unless it is a document or a blob. An event must continue the chain.
pub(crate) async fn verify(reader: &Reader, loaded: &Loaded, path: &str) -> Result<(), Failure> {
    if path == loaded::PATH {
        return loaded::read(reader).await.map(drop);
    }
    if path == HEAD {
        let head = events::read_head(reader).await.map_err(|it| rebuildable(reader, it))?;
        return require_hash(reader, loaded, head.sequence, &head.hash).await;
    }
    if path.starts_with(events::log_prefix(&loaded.schema)) {
        let Some((event, _)) = reader.json::<Event>(path).await? else { return Ok(()) };
        if event.sequence == 1 && !reader.has(HEAD).await? {
            return Err(needs_reindex(reader, &format!("{HEAD} is missing")));
        }
        let before = event.sequence.saturating_sub(1);
        return require_hash(reader, loaded, before, &event.previous).await;
    }
    if path.starts_with(LOCATORS) {
        reader.read(path).await.map_err(|it| rebuildable(reader, it))?;
    } else if path.starts_with(".coffer/") {
        reader.read(path).await?;
    }
    Ok(())
}

/// Rebuilds the head or the locator that `path` stands for, if it is lost. Returns whether it did.
pub(crate) async fn rebuild(writer: &Writer, loaded: &Loaded, path: &str) -> Result<bool, Failure> {
    // A missing head is not listed, but the first event is.
    if path == HEAD || path == events::event_path(&loaded.schema, 1) {
        return rebuild_head(writer, loaded).await;
    }
    match path.strip_prefix(LOCATORS).and_then(|it| it.split_once('/')) {
        Some((store, hex)) if is_damaged(writer, path).await? => {
            rebuild_locator(writer, loaded, store, hex).await.map(|()| true)
        }
        _ => Ok(false),
    }
}

async fn require_hash(
    reader: &Reader,
    loaded: &Loaded,
    sequence: u64,
    hash: &str,
) -> Result<(), Failure> {
    if sequence == 0 {
        return Ok(());
    }
    let path = events::event_path(&loaded.schema, sequence);
    let (event, _) = match reader.json::<Event>(&path).await {
        // It is reported under its own path.
        Err(failure) if failure.is_damage() => return Ok(()),
        stored => stored?.ok_or_else(|| events::missing(&path))?,
    };
    if event.hash() == hash {
        return Ok(());
    }
    let message = format!("the hash chain is broken after {path}: restore it from a backup");
    Err(Failure::new(Kind::Conflict, message))
}

fn rebuildable(reader: &Reader, failure: Failure) -> Failure {
    if failure.is_damage() { needs_reindex(reader, "it is damaged") } else { failure }
}

fn needs_reindex(reader: &Reader, problem: &str) -> Failure {
    let name = &reader.0.repository().name;
    Failure::new(Kind::Conflict, format!("{problem}: run `coffer registry reindex {name}`"))
}

async fn is_damaged(reader: &Reader, path: &str) -> Result<bool, Failure> {
    match reader.read(path).await {
        Err(failure) if failure.is_damage() => Ok(true),
        other => other.map(|_| false),
    }
}

async fn rebuild_head(writer: &Writer, loaded: &Loaded) -> Result<bool, Failure> {
    let _turn = Turn::take(writer).await;
    let stored = writer.head(HEAD).await?.map(|info| info.etag);
    if stored.is_some() && !is_damaged(writer, HEAD).await? {
        return Ok(false);
    }
    let last = last_event(writer, loaded).await?;
    let mut commit = writer.begin();
    commit.require(loaded::PATH, Expect::Tag(loaded.etag.clone()))?;
    Head::rebuilt(last.as_ref(), stored).advance(&mut commit).await?;
    commit.finish(&[("rebuilt", HEAD)]).await.map(|()| true)
}

async fn last_event(reader: &Reader, loaded: &Loaded) -> Result<Option<Event>, Failure> {
    let prefix = events::log_prefix(&loaded.schema);
    let (mut last, mut after) = (None, None);
    loop {
        let mut page = reader.list((prefix, ""), after.as_deref(), EVENT_PAGE).await?;
        (last, after) = (page.paths.pop().or(last), page.next);
        if after.is_none() {
            break;
        }
    }
    let Some(name) = last else { return Ok(None) };
    Ok(reader.json(&[prefix, &name].concat()).await?.map(|(event, _)| event))
}

async fn rebuild_locator(
    writer: &Writer,
    loaded: &Loaded,
    store: &str,
    hex: &str,
) -> Result<(), Failure> {
    let elsewhere = || {
        let message = "it is damaged, and its blob is not at the path that the schema gives it: \
                       restore it from a backup";
        Failure::new(Kind::Conflict, message)
    };
    let id = loaded.schema.find_blob_store(store).ok_or_else(elsewhere)?;
    let digest = format!("sha256:{hex}");
    let path = blobs::templated_path(&loaded.schema[id], &digest)?;
    let size = writer.head(&path).await?.ok_or_else(elsewhere)?.size;
    let mut commit = writer.begin();
    commit.require(loaded::PATH, Expect::Tag(loaded.etag.clone()))?;
    blobs::renew(&mut commit, &Blob { store: store.to_owned(), digest, size, path }).await?;
    commit.finish(&[("rebuilt", &format!("{LOCATORS}{store}/{hex}"))]).await
}
