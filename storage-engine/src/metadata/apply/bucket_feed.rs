//! The rules and readers of a bucket's feed.

use std::ops::Bound;
use std::time::Duration;

use coffer_types::{BucketId, ObjectKey};

use super::events::Changed;
use super::version::Change;
use super::{LogPoint, Tables, lifecycle, rejected, replica};
use crate::metadata::MetadataError;
use crate::metadata::bucket_feed::{
    FailureRow, Garbage, HeadRow, event_key, failure_key, garbage, head_key, record_key, state_key,
};
use crate::metadata::command::{FeedCommand, Outcome, ReaderChange};
use crate::metadata::rows::VersionRow;
use crate::metadata::tables::{EVENTS, parse_version_key, version_prefix};
use crate::model::{
    BucketEvent, Cause, Control, EventKind, FeedRules, FeedState, Reader, ReplicaRecord, Scan,
};

/// A feed while a command changes it.
struct Feed {
    at: LogPoint,
    bucket: BucketId,
    head: HeadRow,
    state: FeedState,
}

pub(super) fn apply(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    bucket: BucketId,
    command: &FeedCommand,
) -> Result<Outcome, MetadataError> {
    tables.cause = Cause::Replication;
    let stored = tables.get(&head_key(bucket))?.zip(tables.get(&state_key(bucket))?);
    let (head, state) = match (stored, command) {
        (
            _,
            FeedCommand::Follow { key, version, change }
            | FeedCommand::FollowExactly { key, version, change },
        ) => {
            let is_exact = matches!(command, FeedCommand::FollowExactly { .. });
            let followed = replica::Followed { key, version, change, is_exact };
            return replica::follow(tables, at, bucket, followed);
        }
        (_, FeedCommand::SetClass { key, position, class }) => {
            let exists = lifecycle::set_class(tables, at, bucket, key, *position, *class)?;
            return Ok(if exists { Outcome::Done } else { Outcome::VersionGone });
        }
        (_, FeedCommand::SetId { key, version }) => {
            return replica::set_id(tables, at, bucket, key, version);
        }
        (Some(stored), _) => stored,
        (None, FeedCommand::Configure { feed, .. } | FeedCommand::Listen { feed, .. })
            if tables.open_bucket(bucket)?.is_some() =>
        {
            let (rules, readers, retired) = Default::default();
            let state = FeedState {
                name: feed.name.clone(),
                owner: feed.owner,
                created: at.times.clock,
                revision: 0,
                rules,
                readers,
                retired,
            };
            (HeadRow { keep: feed.keep, ..HeadRow::default() }, state)
        }
        (None, _) => return Ok(Outcome::NoFeed),
    };
    let mut feed = Feed { at, bucket, head, state };
    match command {
        FeedCommand::Configure { revision, rules, .. } if *revision == feed.state.revision => {
            feed.configure(rules.clone());
        }
        FeedCommand::Listen { seconds, .. } => {
            feed.head.listened_until = at.times.log.plus(Duration::from_secs((*seconds).into()));
        }
        FeedCommand::Reader { id, change } => return feed.change_reader(tables, *id, change),
        FeedCommand::Trim { limit } => return feed.trim(tables, *limit),
        FeedCommand::Configure { .. }
        | FeedCommand::Follow { .. }
        | FeedCommand::FollowExactly { .. }
        | FeedCommand::SetClass { .. }
        | FeedCommand::SetId { .. } => return Ok(Outcome::NoFeed),
    }
    Ok(feed.save(tables))
}

impl Feed {
    fn save(&self, tables: &mut Tables<'_, '_>) -> Outcome {
        tables.put(&head_key(self.bucket), &self.head);
        tables.put(&state_key(self.bucket), &self.state);
        Outcome::Done
    }

    /// A destination keeps its reader, and so its backlog, for as long as any rule names it.
    fn configure(&mut self, rules: FeedRules) {
        let Self { at, head, state, .. } = self;
        let mut old = std::mem::take(&mut state.readers);
        for (id, destination) in (at.index << 8..).zip(rules.destinations()) {
            let has_changed = state.rules.of(&destination) != rules.of(&destination);
            let mut reader = match old.iter().position(|it| it.destination == destination) {
                Some(index) => old.remove(index),
                None => Reader {
                    id,
                    generation: 0,
                    destination,
                    next: head.next,
                    lost: 0,
                    failed: 0,
                    scan: None,
                    peer: String::new(),
                },
            };
            if has_changed {
                restart(&mut reader, *at);
            }
            state.readers.push(reader);
        }
        state.retired.extend(old.iter().map(|reader| reader.id));
        head.notifies = !rules.notifications.is_empty();
        head.replicates = !rules.replication.is_empty();
        state.revision = if state.readers.is_empty() { 0 } else { at.index };
        state.rules = rules;
    }

    fn change_reader(
        mut self,
        tables: &mut Tables<'_, '_>,
        id: u64,
        change: &ReaderChange,
    ) -> Result<Outcome, MetadataError> {
        let Some(reader) = self.state.readers.iter_mut().find(|reader| reader.id == id) else {
            return Ok(Outcome::NoFeed);
        };
        match change {
            ReaderChange::Advance { generation, .. } | ReaderChange::Scanned { generation, .. }
                if *generation != reader.generation =>
            {
                return Ok(Outcome::NoFeed);
            }
            &ReaderChange::Advance { next, lost, .. } => {
                // A scan finds everything that the lost events would have named.
                if lost > reader.lost && reader.destination.bucket.is_some() {
                    restart(reader, self.at);
                }
                reader.next = reader.next.max(next).min(self.head.next);
                reader.lost = reader.lost.max(lost);
            }
            ReaderChange::Scanned { scan, .. } => {
                reader.scan.clone_from(scan);
                if scan.is_none() && reader.lost > 0 {
                    (reader.lost, reader.generation) = (0, self.at.index);
                }
            }
            ReaderChange::Peer(peer) => {
                if !reader.peer.is_empty() && reader.peer != *peer {
                    reader.scan.get_or_insert_default().verifies = true;
                    restart(reader, self.at);
                }
                reader.peer.clone_from(peer);
            }
            ReaderChange::Control(request) => control(reader, self.at, &self.head, request),
            ReaderChange::Record { key, record } => return self.record(tables, id, key, record),
            ReaderChange::LeftOut { key, is_left_out } => {
                return replica::mark_left_out(tables, id, key, *is_left_out);
            }
            ReaderChange::Forget { key, version } => {
                tables.remove::<ReplicaRecord>(&record_key(id, self.bucket, key, version));
                return Ok(Outcome::Done);
            }
            ReaderChange::Rejected(change) => {
                if !rejected::apply(tables, self.bucket, reader, change)? {
                    return Ok(Outcome::NoFeed);
                }
            }
            ReaderChange::Failure { key, error } => {
                let row_key = failure_key(id, key.as_bytes());
                let was_failed = tables.get::<FailureRow>(&row_key)?.is_some();
                reader.failed =
                    (reader.failed + u64::from(error.is_some())).saturating_sub(was_failed.into());
                match error {
                    Some(error) => tables.put(&row_key, &FailureRow(error.clone())),
                    None => tables.remove::<FailureRow>(&row_key),
                }
                if error.is_some() && !was_failed && !self.is_for_standby(id) {
                    self.announce_failure(tables, key)?;
                }
            }
        }
        tables.put(&state_key(self.bucket), &self.state);
        Ok(Outcome::Done)
    }

    fn record(
        &self,
        tables: &mut Tables<'_, '_>,
        reader: u64,
        key: &ObjectKey,
        record: &ReplicaRecord,
    ) -> Result<Outcome, MetadataError> {
        let Self { at, bucket, .. } = *self;
        tables.put(&record_key(reader, bucket, key, &record.version), record);
        if record.attributes.is_some()
            && !self.is_for_standby(reader)
            && self.head.is_watched(at.times.log)
            && let Some(change) = Change::begin(tables, at, bucket, key)?
            && let Some((seq, row)) = change.find(tables, record.version.id.into())?
            && row.identity(seq) == record.version
        {
            Changed { bucket, key, seq, row: &row }.record(tables, at, EventKind::Replicated)?;
        }
        Ok(Outcome::Done)
    }

    /// Events about replication are for the users' own rules.
    fn is_for_standby(&self, reader: u64) -> bool {
        self.state.readers.iter().any(|it| it.id == reader && it.destination.is_standby())
    }

    /// The event names the newest version, which waits too.
    fn announce_failure(
        &self,
        tables: &mut Tables<'_, '_>,
        key: &ObjectKey,
    ) -> Result<(), MetadataError> {
        let Self { at, bucket, .. } = *self;
        if let Some((row_key, row)) =
            tables.first::<VersionRow>(&version_prefix(bucket, key.as_bytes()))?
            && let Some((_, seq)) = parse_version_key(&row_key)
        {
            Changed { bucket, key, seq, row: &row }.record(
                tables,
                at,
                EventKind::ReplicationFailed,
            )?;
        }
        Ok(())
    }

    fn trim(mut self, tables: &mut Tables<'_, '_>, limit: u32) -> Result<Outcome, MetadataError> {
        match garbage(&*tables.tx, self.bucket, self.at.times.log)? {
            None => return Ok(Outcome::NoFeed),
            Some(Garbage::Events { before, logged_before }) => {
                for number in (self.head.first..before).take(limit as usize) {
                    let key = event_key(self.bucket, number);
                    if tables
                        .get::<BucketEvent>(&key)?
                        .is_some_and(|event| event.logged >= logged_before)
                    {
                        break;
                    }
                    tables.remove::<BucketEvent>(&key);
                    self.head.first += 1;
                }
            }
            Some(Garbage::Rows(prefix)) => {
                for (key, _) in
                    tables.page(EVENTS, Bound::Included(&prefix), Some(&prefix), limit as usize)?
                {
                    tables.tx.remove(EVENTS, &key);
                }
            }
            Some(Garbage::Reader) => _ = self.state.retired.pop(),
            Some(Garbage::Rules) => self.configure(FeedRules::default()),
            Some(Garbage::Feed) => {
                tables.remove::<HeadRow>(&head_key(self.bucket));
                tables.remove::<FeedState>(&state_key(self.bucket));
                return Ok(Outcome::Done);
            }
        }
        Ok(self.save(tables))
    }
}

/// Restarts a reader's worker. One that replicates also looks at all keys again.
fn restart(reader: &mut Reader, at: LogPoint) {
    reader.generation = at.index;
    if reader.destination.bucket.is_some() {
        reader.scan = Some(Scan { after: None, keys: 0, ..reader.scan.take().unwrap_or_default() });
    }
}

fn control(reader: &mut Reader, at: LogPoint, head: &HeadRow, request: &Control) {
    reader.generation = at.index;
    if reader.next < head.first {
        reader.lost += head.first - reader.next;
        reader.next = head.first;
        restart(reader, at);
    }
    match request {
        Control::Rewind(number) => reader.next = reader.next.min(*number).max(head.first),
        Control::Skip(number) if *number == reader.next && *number < head.next => {
            reader.next += 1;
            reader.lost += 1;
        }
        Control::Retry | Control::Skip(_) => {}
        Control::ClearLost => reader.lost = 0,
        Control::Scan(scan) => reader.scan = Some(scan.clone()),
    }
}
