//! Bugs that tests plant to prove that they would be found.
//!
//! Without the feature `planted-bugs`, a [`Planted`] is empty and [`Planted::is`] always returns
//! `false`, so nothing of this remains in the product.

/// A bug in the order of writes, flushes and answers, or in what commands change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PlantedBug {
    /// The log answers without having flushed.
    SkippedFlush,
    /// A segment is used although its new header was not flushed.
    UnsyncedSegmentHeader,
    /// The last page of a flushed batch is written again with the next batch.
    TailPageRewritten,
    /// The log answers while its flush still runs.
    AnswerBeforeFlush,
    /// Log segments are recycled although no dump covers them.
    RecycleBeforeDump,
    /// Replay accepts batches of earlier generations of a segment.
    ReplayWithoutGenerationCheck,
    /// A start appends after the bytes of an earlier process.
    AppendBehindOldTail,
    /// An error of a flush that ran in parallel to the writer is ignored.
    SwallowedFlushError,
    /// A copy takes no references to the extents of its source: they are deleted with the source.
    CopyWithoutReference,
    /// A part that is copied from a compressed version refers to its stored bytes.
    CompressedRangeShared,
    /// A sweep also removes what was written after the drop.
    SweepBeyondDrop,
    /// A drop also deletes what was written after the moment that it names.
    DropBeyondMoment,
    /// The entry of the audit is stored although its command was refused.
    EntryWithoutChange,
    /// The changes of a commit that come before a refused one are kept.
    HalfCommitted,
    /// Extents are collected although a running backup has not copied them yet.
    RecycleUnderBackup,
    /// The log answers as soon as one of its copies is flushed.
    AnswerBeforeAllCopies,
    /// A log segment goes on with the copies that are left.
    SegmentOutlivesCopy,
    /// A start relies on the last batch that it finds, without writing it again.
    LastBatchNotRepeated,
    /// A start writes log although no drive durably has its number: neither in the roster, nor in the
    /// header of its first segment.
    StartNumberNotWritten,
    /// A change of the roster is written to one drive.
    RosterOnOneDrive,
    /// A new copy of an index lacks some of its pages.
    IndexCopyWithGap,
    /// Two shards of an extent are placed on one drive.
    TwoShardsOnOneDrive,
    /// A unit that could not be read is decoded as zeros.
    DamagedBlockDecoded,
    /// The old shards of an extent are released before the new ones are durable and in its row.
    FreedBeforeSwap,
    /// An extent that could not be healed counts as safe.
    SkipCountedAsHealed,
    /// A drive that was away is believed to hold nothing that was deleted meanwhile.
    ReturnedDriveBelieved,
    /// An upload is committed with the layout that it began with, whatever the drives are by then.
    StaleLayoutCommitted,
    /// A drain releases shards without reading those that stay.
    DrainWithoutVerifying,
    /// The record of a clean stop is trusted although files have changed since.
    StaleStopRecordTrusted,
    /// The copies of an index that a start has adopted are never compared.
    AdoptedCopiesNotCompared,
    /// After a crash, copies of an index are used together although they hold different commits.
    OlderIndexCopyAdopted,
    /// A redundancy mark is trusted although its drive has lost segments.
    StaleMarkTrusted,
    /// The extents that were written after a redundancy mark are not counted.
    ExtentsAfterMarkSkipped,
    /// Free segments that are not needed stay in the pool for good.
    FreeSegmentsKept,
    /// A lifecycle rule acts when the clock reaches the date, whatever the log time is.
    ExpiryByClockAlone,
    /// A retention ends when the clock reaches its date, whatever the log time is.
    RetentionByClockAlone,
    /// A command is acknowledged before a majority of the voters has flushed it.
    AcknowledgedBeforeQuorum,
    /// A vote is sent before it is flushed.
    VoteNotFlushed,
    /// Reads do not wait for the leader's commit position.
    NoBarrier,
    /// A barrier that is sent again keeps its id.
    BarrierIdReused,
    /// A command is sent again while its first outcome is unknown.
    CommandResentEarly,
    /// The leader accepts a command of a closed writer epoch.
    ClosedEpochAccepted,
    /// A node obeys the rebalancer of an earlier term.
    DeposedMoverObeyed,
    /// A drive confirms the mark of its cluster although it has lost segments.
    LossUnderClusterMarkIgnored,
    /// The mark of a cluster stays when extents that it covers are moved.
    ClusterMarkKeptAcrossMoves,
    /// A command that was prepared under a leader's lock is accepted in a later term.
    LockedWriteInLaterTerm,
    /// A node confirms a shard that it received before a restart.
    ShardConfirmedAcrossRestart,
    /// Garbage collection ignores readers on other nodes.
    RemoteReaderIgnored,
    /// One node gets more shards of an extent than its parity.
    TooManyShardsOnNode,
    /// A member never proposes its orphaned shards for collection.
    OrphansKept,
    /// A member applies a command with the time of its own clock.
    AppliedByOwnClock,
    /// The leader collects extents that its backup has yet to copy.
    CollectedUnderBackup,
    /// Writers are not slowed down while compaction is behind.
    WritersNotSlowed,
    /// A removal is dropped from a sorted run although lower levels still have its key.
    TombstoneDroppedEarly,
    /// The bytes of a pack's member are not compared with its checksum.
    MemberNotVerified,
    /// A member of a pack loses its place when it is deleted, although it may still be read.
    DeletedMemberForgotten,
    /// A node sends zeros in place of a damaged block.
    DamagedBlockSent,
    /// A piece is not read back from its tier before the local bytes are freed.
    TierUploadNotVerified,
    /// The bytes that a tier returns are not compared with their checksums.
    TierBytesTrusted,
    /// A deleted piece is removed from its tier although a backup refers to it.
    RemovedUnderBackup,
    /// Pieces are removed from a tier that another copy of the store uses.
    OtherCopyIgnored,
}

/// Which bug is planted, if any.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Planted {
    #[cfg(feature = "planted-bugs")]
    bug: Option<PlantedBug>,
}

impl Planted {
    /// This bug and no other.
    #[cfg(feature = "planted-bugs")]
    pub const fn one(bug: PlantedBug) -> Self {
        Self { bug: Some(bug) }
    }

    /// Whether this bug is planted.
    #[cfg(feature = "planted-bugs")]
    pub fn is(self, bug: PlantedBug) -> bool {
        self.bug == Some(bug)
    }

    /// Whether this bug is planted: never in a build without the feature.
    #[cfg(not(feature = "planted-bugs"))]
    #[allow(clippy::unused_self)] // the same call with and without the feature
    pub const fn is(self, _bug: PlantedBug) -> bool {
        false
    }
}
