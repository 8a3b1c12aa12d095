//! Updates the advisories of a cache from its feed or from a file. After a failure, the old ones stay.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use coffer_package_types::{AdvisoryProfile, AffectedRelease, LoadedAdvisories};
use futures::{Stream, stream};
use hyper::header::ETAG;
use tokio::sync::OwnedMutexGuard;

use super::{ONLY_CACHES, affected};
use crate::advisories::osv::Collector;
use crate::advisories::update::Updated;
use crate::advisories::{STATE, State, TABLE, Table, Tables};
use crate::cache::{Cache, fingerprint};
use crate::failure::{Failure, Kind};
use crate::service::Inbound;
use crate::store::{Stored, Wanted, Writer};
use crate::text::iso;
use crate::{archive, json};

const FILE_MAX: u64 = 2 << 30;
/// The longest pause after a failure.
const RETRY_AFTER: Duration = Duration::from_mins(10);

/// Advisories that were read, and are not stored yet.
struct Parsed {
    updated: Updated,
    /// The table to which they were applied; `None` if there is none, or it is lost.
    old_table: Option<Table>,
    validator: Option<String>,
    /// Held until they are stored, so that no other load comes between.
    _parsing: OwnedMutexGuard<()>,
}

fn feed_of(writer: &Writer) -> String {
    fingerprint(writer.repository().terms.sources.advisory_feed.as_bytes())
}

async fn has_table(writer: &Writer) -> Result<bool, Failure> {
    Ok(writer.has(TABLE).await? && !writer.0.is_damaged(TABLE))
}

pub(super) async fn is_due(writer: &Writer) -> Result<bool, Failure> {
    let sources = &writer.repository().terms.sources;
    if sources.advisory_feed.is_empty() {
        return Ok(false);
    }
    let (state, _) = State::read(writer).await?;
    let pause = match state.error {
        Some(_) => sources.advisory_interval().min(RETRY_AFTER),
        None if has_table(writer).await? => sources.advisory_interval(),
        None => return Ok(true),
    };
    let is_recent = (state.attempted..state.attempted.plus(pause)).contains(&writer.shared.now());
    Ok(!is_recent || state.feed != feed_of(writer))
}

/// Requests the feed. Its failure is stored too, so that every node shows it.
pub(super) async fn refresh(writer: &Writer) -> Result<(), Failure> {
    if writer.repository().terms.sources.advisory_feed.is_empty() {
        return Err(Failure::invalid(
            "the cache has no advisory feed: set one with --advisory-feed",
        ));
    }
    let (tables, (at_first, _)) = (writer.shared.state::<Tables>(), State::read(writer).await?);
    let _refreshing = tables.refresh_lock(&writer.repository().name).lock_owned().await;
    let (before, _) = State::read(writer).await?;
    // The background job and an administrator often both request a new feed.
    if before.attempted != at_first.attempted
        && before.feed == feed_of(writer)
        && before.error.is_none()
    {
        return Ok(());
    }
    let is_usable =
        before.feed == feed_of(writer) && before.loaded.is_some() && has_table(writer).await?;
    let validator = before.validator.as_deref().filter(|_| is_usable);
    let result = match download(writer, validator).await {
        Ok(Some(parsed)) => store(writer, parsed).await,
        Ok(None) => note_attempt(writer, None).await,
        Err(failure) => Err(failure),
    };
    let counter = if result.is_ok() { &tables.refreshes } else { &tables.failed_refreshes };
    counter.fetch_add(1, Ordering::Relaxed);
    match result {
        Ok(()) => Ok(()),
        Err(failure) => note_attempt(writer, Some(failure.to_string())).await.and(Err(failure)),
    }
}

async fn download(writer: &Writer, validator: Option<&str>) -> Result<Option<Parsed>, Failure> {
    let cache = Cache::without_client(&writer.shared, writer.objects.repository())?;
    let Some((response, peer)) = cache.get_feed(validator).await? else { return Ok(None) };
    let validator = response.headers().get(ETAG).and_then(|it| it.to_str().ok()).map(str::to_owned);
    let (length, peer) = (response.length(), &peer);
    let pieces = stream::try_unfold(response, |mut response| async move {
        let piece = response.chunk().await.map_err(|error| peer.failure(error))?;
        Ok(piece.map(|it| (it, response)))
    });
    match parse(writer, pieces, length).await {
        Ok(parsed) => Ok(Some(Parsed { validator, ..parsed })),
        Err(failure) if matches!(failure.kind, Kind::Invalid | Kind::TooLarge) => {
            Err(peer.failure(failure))
        }
        Err(failure) => Err(failure),
    }
}

pub(super) async fn load_file(writer: &Writer, body: &mut Inbound) -> Result<(), Failure> {
    writer.objects.require_primary()?;
    if !writer.repository().terms.sources.advisory_feed.is_empty() {
        let message =
            "the feed would replace these advisories: first set --advisory-feed to an empty value";
        return Err(Failure::new(Kind::Conflict, message));
    }
    let length = body.length();
    store(writer, parse(writer, body, length).await?).await
}

/// A zip archive is read from its end, so the file is staged. It is never committed.
async fn parse(
    writer: &Writer,
    pieces: impl Stream<Item = Result<Bytes, Failure>> + Send,
    length: Option<u64>,
) -> Result<Parsed, Failure> {
    let AdvisoryProfile { order, ecosystem, .. } = AdvisoryProfile::of(writer.repository().format);
    let (ecosystem, order) = ecosystem.zip(order).ok_or(Failure::invalid(ONLY_CACHES))?;
    let too_large = || Failure::new(Kind::TooLarge, "a file of advisories has at most 2 GiB");
    if length > Some(FILE_MAX) {
        return Err(too_large());
    }
    let staged = writer.stage_up_to(FILE_MAX, pieces, Wanted { length, ..Wanted::default() }).await;
    let staged = staged.map_err(|it| if it.kind == Kind::TooLarge { too_large() } else { it })?;
    let parsing = Arc::clone(&writer.shared.state::<Tables>().parsing).lock_owned().await;
    let collector = Collector::new(writer.format(), ecosystem, order);
    let old_table =
        if has_table(writer).await? { Table::of(&writer.shared, writer).await? } else { None };
    let old = old_table.clone().unwrap_or_default();
    let is_feed = !writer.repository().terms.sources.advisory_feed.is_empty();
    let (_, read) = archive::read_staged(&writer.shared, staged, move |source| {
        let update = collector.read(source).map_err(|why| why.to_string());
        Ok(update.and_then(|it| it.apply(&old, is_feed)))
    })
    .await?;
    let updated =
        read.map_err(|why| Failure::invalid(format!("the file of advisories is rejected: {why}")))?;
    Ok(Parsed { updated, old_table, validator: None, _parsing: parsing })
}

async fn store(
    writer: &Writer,
    Parsed { updated, old_table, validator, _parsing }: Parsed,
) -> Result<(), Failure> {
    let Updated { table, mut loaded, revises, is_supplement } = updated;
    let (shared, sources) = (&writer.shared, &writer.repository().terms.sources);
    let affected = affected::releases(writer, &table, sources).await?;
    let _turn = shared.turn(writer.repository(), STATE).await;
    require_same_feed(writer)?;
    let (old, expect) = State::read(writer).await?;
    let (now, count) = (shared.now(), loaded.count.to_string());
    let mut time = now;
    // Any advisories may replace a table that is lost.
    if let Some((earlier, earlier_table)) = old.loaded.as_ref().zip(old_table.as_ref()) {
        if revises {
            reject_older(&loaded, earlier)?;
        }
        // A feed confirms that nothing has changed, but another or an older copy of a file does not.
        let is_same = loaded.newest <= earlier.newest && table.0 == earlier_table.0;
        // Nor does a file of a few own advisories say anything about the age of the others.
        if is_supplement || (is_same && sources.advisory_feed.is_empty()) {
            (time, loaded.newest) = (earlier.time.min(now), earlier.newest);
        }
    }
    let known = affected::releases(writer, &old_table.unwrap_or_default(), sources).await?;
    let (current, known) = (findings(&affected), findings(&known));
    // An alert ends by itself once its advisory is withdrawn, or its releases are deleted.
    let unacknowledged =
        current.iter().filter(|it| !known.contains(it) || old.unacknowledged.contains(it.id));
    let state = State {
        loaded: Some(LoadedAdvisories { time, ..loaded }),
        feed: feed_of(writer),
        attempted: now,
        error: None,
        has_only_failed: false,
        validator,
        unacknowledged: unacknowledged.map(|it| it.id.to_owned()).collect(),
    };
    let mut commit = writer.begin();
    commit.put_bytes(Stored::at(TABLE, "text/tab-separated-values"), table.0).await?;
    commit.put_bytes(Stored::json(STATE).expecting(expect), json::bytes(&state)).await?;
    let audit = [("loaded advisories", &*count)];
    commit.finish(if writer.asker.is_some() { &audit } else { &[] }).await
}

/// Older advisories would unblock whatever was found since.
fn reject_older(new: &LoadedAdvisories, old: &LoadedAdvisories) -> Result<(), Failure> {
    let Some(known) = old.newest.filter(|_| new.newest < old.newest) else { return Ok(()) };
    let message = format!(
        "these advisories are older than the loaded ones: their newest is from {}, not {}; to use \
         them anyway, first remove the loaded ones with --clear",
        new.newest.map_or_else(|| "an unknown date".to_owned(), |it| iso(it, false)),
        iso(known, false)
    );
    Err(Failure::new(Kind::Conflict, message))
}

/// An advisory that affects a release.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Finding<'a> {
    id: &'a str,
    package: &'a str,
    version: &'a str,
}

fn findings(releases: &[AffectedRelease]) -> BTreeSet<Finding<'_>> {
    let all =
        releases.iter().flat_map(|AffectedRelease { package, version, advisories, .. }| {
            advisories.iter().map(move |it| Finding { id: &it.id, package, version })
        });
    all.collect()
}

/// A download can outlast the setting that it began with.
fn require_same_feed(writer: &Writer) -> Result<(), Failure> {
    let (own, current) = (writer.repository(), writer.shared.current(writer.repository()));
    if current.is_some_and(|it| it.terms.sources.advisory_feed == own.terms.sources.advisory_feed) {
        return Ok(());
    }
    Err(Failure::new(Kind::Conflict, "the advisory feed was changed meanwhile: try again"))
}

/// Stores that the feed has failed, or is unchanged.
async fn note_attempt(writer: &Writer, error: Option<String>) -> Result<(), Failure> {
    let _turn = writer.shared.turn(writer.repository(), STATE).await;
    require_same_feed(writer)?;
    let ((mut state, expect), now) = (State::read(writer).await?, writer.shared.now());
    if state.feed != feed_of(writer) {
        (state.feed, state.validator) = (feed_of(writer), None);
        state.has_only_failed = error.is_some();
    }
    if let Some(loaded) = state.loaded.as_mut().filter(|_| error.is_none()) {
        loaded.time = now;
    }
    (state.attempted, state.error) = (now, error);
    let mut commit = writer.begin();
    commit.put_bytes(Stored::json(STATE).expecting(expect), json::bytes(&state)).await?;
    commit.finish(&[]).await
}
