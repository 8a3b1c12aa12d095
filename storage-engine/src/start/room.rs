//! Room for the log of a start on a full drive.
//!
//! A start that writes takes a new log segment, and the segments of earlier starts return to the
//! pool only after their commands are in two dumps. A process that ends soon never gets that far. So
//! a start that finds no segment for its log takes the checkpoints and dumps itself, before it
//! serves.

use crate::commit::DumpBook;
use crate::drive::compaction;
use crate::drive::log::LogSegments;
use crate::drive::pool::SegmentPool;
use crate::drive::shards::ShardIndex;
use crate::error::chain;
use crate::format::segment::Stream;
use crate::index::CheckpointError;
use crate::metadata::state_machine::{Group, StateMachines};
use crate::ports::WriteClass;

pub(super) struct Room<'a> {
    pub(super) pool: &'a SegmentPool,
    pub(super) shards: &'a ShardIndex,
    pub(super) log: &'a LogSegments,
    pub(super) dumps: &'a DumpBook,
}

impl Room<'_> {
    /// Frees log segments if none is left for the log. A failure does not stop the start: reads need
    /// no room. Blocks.
    pub(super) async fn make(&self, states: &mut StateMachines) {
        self.pool.keep_checkpoint_room();
        if self.pool.has_room(Stream::Log, WriteClass::Reserve) {
            return;
        }
        let mut made = self.recycle(states).await;
        // Checkpoints and dumps are written outside of segments.
        if made.is_err() && self.is_worth_the_last() && self.pool.give_up_even_the_last() {
            made = self.recycle(states).await;
        }
        if let Err(error) = made {
            tracing::warn!(error, "the drive is full, and no space could be freed for the log");
        }
    }

    /// Whether a segment is room enough, and others return to the pool then. If not, the log needs
    /// the last one more.
    fn is_worth_the_last(&self) -> bool {
        let segments = self.shards.segments();
        let is_any_empty =
            segments.iter().any(|(id, row)| row.live_records == 0 && !self.log.needs(0, *id));
        self.dumps.are_small(self.pool.shortest()) && (is_any_empty || self.log.held().len() > 1)
    }

    async fn recycle(&self, states: &mut StateMachines) -> Result<(), String> {
        for group in states.groups_mut() {
            checkpoint(group)?;
            self.dump(group)?;
        }
        // The next start begins to read at the oldest of these places.
        let places = states.positions().map(|(_, position)| position.segment);
        self.log.read_from(places.min().unwrap_or(0));
        let floors = states.positions().map(|(group, position)| (group, position.index)).collect();
        let retirable = self.log.retirable(&floors);
        // A start does not read retired segments, so the drive index has to know their shards.
        self.shards.checkpoint_now().map_err(|error| chain(&error))?;
        self.log.retire(&retirable).await.map_err(|error| chain(&error))?;
        self.release_empty()
    }

    /// Writes as many dumps as the log needs to let go of a group's commands.
    fn dump(&self, group: &Group) -> Result<(), String> {
        while self.dumps.on(0, group.id).older < group.writer.position().index {
            let view = group.index.view();
            self.dumps.write(self.pool, group.id, &view, &|| false).map_err(|it| chain(&it))?;
        }
        Ok(())
    }

    fn release_empty(&self) -> Result<(), String> {
        for (segment, row) in self.shards.segments() {
            let is_empty = self.shards.is_durably_empty(segment, row.generation);
            if is_empty && !self.log.needs(0, segment) {
                compaction::give_back(self.pool, self.shards, segment, row.generation)
                    .map_err(|error| chain(&error))?;
            }
        }
        Ok(())
    }
}

/// Makes an index durable. If that has failed before, the drive was only full.
fn checkpoint(group: &mut Group) -> Result<(), String> {
    let begun = match group.writer.freeze() {
        Err(CheckpointError::FailedBefore) => {
            group.index.resume().map_err(|error| chain(&error))?;
            group.writer.freeze()
        }
        begun => begun,
    };
    let taken = begun.and_then(|begun| begun.map_or(Ok(()), |it| it.run().map(drop)));
    taken.map_err(|error| chain(&error))
}
