//! The feed of one bucket: its rules and its events.

use std::ops::{Bound, Range};
use std::time::Duration;

use coffer_types::{BucketId, GroupId, Timestamp};
use futures::future::BoxFuture;

use crate::bucket::{BucketError, BucketRef, read};
use crate::index::IndexView;
use crate::metadata::bucket_feed::{self, DAMAGED, HeadRow, event_key, head_key, state_key};
use crate::metadata::command::{Command, FeedCommand, NewFeed, ReaderChange};
use crate::metadata::lifecycle::Source;
use crate::metadata::rows::Row;
use crate::metadata::{MetadataError, query};
use crate::model::{
    BucketEvent, Control, FeedRules, FeedState, Reader, VersionChange, VersionIdentity, VersionInfo,
};
use crate::object::find;
use crate::store::Store;
use crate::store::paused::Paused;

const LISTEN_SECONDS: u32 = 120;
/// How long [`BucketFeed::listen`] lasts.
pub const LISTEN_LEASE: Duration = Duration::from_secs(LISTEN_SECONDS as u64);

/// Why a feed was not read or changed.
#[derive(Debug, thiserror::Error)]
pub enum BucketFeedError {
    /// The bucket, its rules or the reader are no longer as they were read.
    #[error("the bucket or its rules were changed meanwhile: try again")]
    Stale,
    /// The metadata could not be read or written.
    #[error(transparent)]
    Metadata(#[from] MetadataError),
}

pub(super) type Committed<'a> = BoxFuture<'a, Result<(), BucketFeedError>>;

/// What a reader has not finished.
#[derive(Clone, Copy, Debug, Default)]
pub struct Backlog {
    /// How many events wait.
    pub events: u64,
    /// How many can wait before the oldest are dropped.
    pub limit: u64,
    /// The time of the oldest.
    pub oldest: Option<Timestamp>,
    /// How many were dropped or skipped.
    pub lost: u64,
}

/// The feed of one bucket, whether or not it has begun. Cheap to clone.
#[derive(Clone)]
pub struct BucketFeed {
    pub(super) store: Store,
    pub(super) bucket: BucketRef,
    pub(super) id: BucketId,
    group: GroupId,
    /// Whether its state includes the rule and the reader for the standby site.
    pub(super) shows_standby: bool,
}

impl BucketFeed {
    pub(crate) fn of(store: &Store, bucket: &BucketRef) -> Result<Self, BucketError> {
        let bucket = match bucket.found() {
            Some(_) => bucket.clone(),
            None => BucketRef::from(&read::get(store, bucket.name())?),
        };
        let (id, group) = read::place(store, &bucket)?;
        Ok(Self { store: store.clone(), bucket, id, group, shows_standby: false })
    }

    /// Returns at once, unless the store was restored from a backup and has not been resumed.
    pub fn until_resumed(&self) -> BoxFuture<'_, ()> {
        Box::pin(self.store.until_resumed(Paused::Jobs))
    }

    pub(crate) fn all(store: &Store) -> Result<Vec<Self>, MetadataError> {
        let mut all = Vec::new();
        for group in store.data_groups() {
            let view = store.view(group);
            for id in bucket_feed::buckets(&view)? {
                let FeedState { name, owner, .. } = view.row(&state_key(id))?.ok_or(DAMAGED)?;
                all.push(Self {
                    store: store.clone(),
                    bucket: BucketRef::known(name, id, group, owner),
                    id,
                    group,
                    shows_standby: false,
                });
            }
        }
        Ok(all)
    }

    /// Its bucket.
    pub fn bucket(&self) -> &BucketRef {
        &self.bucket
    }

    /// Whether its bucket was deleted.
    pub fn is_orphaned(&self) -> Result<bool, MetadataError> {
        Ok(query::bucket(&self.view(), self.id)?.is_none())
    }

    /// Its rules and readers; `None` if it has not begun.
    pub fn state(&self) -> Result<Option<FeedState>, MetadataError> {
        Ok(self.view().row(&state_key(self.id))?.map(|state| self.visible(state)))
    }

    /// Replaces its rules, if they still have this revision.
    pub fn configure(&self, revision: u64, rules: FeedRules) -> Committed<'_> {
        Box::pin(async move {
            let (feed, rules) = (self.new_feed(), self.with_hidden_rule(rules)?);
            self.commit(FeedCommand::Configure { feed, revision, rules }).await
        })
    }

    /// Makes it record events for [`LISTEN_LEASE`], also without rules.
    pub fn listen(&self) -> Committed<'_> {
        Box::pin(async move {
            let feed = self.new_feed();
            self.commit(FeedCommand::Listen { feed, seconds: LISTEN_SECONDS }).await
        })
    }

    /// Carries out an operator's request.
    pub fn control(&self, reader: &Reader, request: Control) -> Committed<'_> {
        self.commit(FeedCommand::Reader { id: reader.id, change: ReaderChange::Control(request) })
    }

    /// The numbers of the events that it has.
    pub fn numbers(&self) -> Result<Range<u64>, MetadataError> {
        let head = self.view().row::<HeadRow>(&head_key(self.id))?.unwrap_or_default();
        Ok(head.first..head.next)
    }

    /// Events from this number on. If the first has a higher number, those between were dropped.
    pub fn events(&self, from: u64, limit: usize) -> Result<Vec<BucketEvent>, MetadataError> {
        let [from, to] = [from, u64::MAX].map(|number| event_key(self.id, number));
        let view = self.view();
        let rows = view.range(BucketEvent::TABLE, Bound::Included(&from), Bound::Excluded(&to));
        rows.take(limit).map(|row| BucketEvent::decode(&row?.1)).collect()
    }

    /// The number of the first event at or after a time, by bisection.
    pub fn number_at(&self, time: Timestamp) -> Result<u64, MetadataError> {
        let mut range = self.numbers()?;
        while !range.is_empty() {
            let middle = range.start.midpoint(range.end);
            if self.events(middle, 1)?.first().is_some_and(|event| event.time < time) {
                range.start = middle + 1;
            } else {
                range.end = middle;
            }
        }
        Ok(range.start)
    }

    /// Each reader with its backlog, all at one position.
    pub fn backlogs(&self) -> Result<Vec<(Reader, Backlog)>, MetadataError> {
        let mut all = self.all_backlogs()?;
        all.retain(|(reader, _)| !reader.destination.is_standby());
        Ok(all)
    }

    pub(super) fn all_backlogs(&self) -> Result<Vec<(Reader, Backlog)>, MetadataError> {
        let view = self.view();
        let head = view.row::<HeadRow>(&head_key(self.id))?.unwrap_or_default();
        let readers =
            view.row::<FeedState>(&state_key(self.id))?.into_iter().flat_map(|state| state.readers);
        let with_backlog = |reader: Reader| {
            let next = reader.next.max(head.first);
            let oldest =
                view.row::<BucketEvent>(&event_key(self.id, next))?.map(|event| event.time);
            let lost = reader.lost + (next - reader.next);
            Ok((
                reader,
                Backlog { events: head.next.saturating_sub(next), limit: head.keep, oldest, lost },
            ))
        };
        readers.map(with_backlog).collect()
    }

    /// The version of an event, while it exists.
    pub fn version(&self, change: &VersionChange) -> Option<VersionInfo> {
        let target = find::target(&self.store, &self.bucket).ok()?;
        let found = find::version(&target, &change.key, Some(change.version.id)).ok()?;
        target
            .info(change.key.clone(), found)
            .ok()
            .filter(|info| VersionIdentity::of(info) == change.version)
    }

    pub(super) fn view(&self) -> IndexView {
        self.store.view(self.group)
    }

    pub(super) fn commit(&self, command: FeedCommand) -> Committed<'_> {
        Box::pin(async move {
            let outcome = self
                .store
                .commit(self.group, Command::BucketFeed(self.id, Box::new(command)))
                .await?;
            if outcome.took_effect() { Ok(()) } else { Err(BucketFeedError::Stale) }
        })
    }

    fn new_feed(&self) -> NewFeed {
        let owner = self.bucket.owner().expect("it was looked up");
        NewFeed { name: self.bucket.name().clone(), owner, keep: self.store.limits().feed_keep }
    }
}
