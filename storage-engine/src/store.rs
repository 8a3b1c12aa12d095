//! The state that every use case works on: indexes, log and extents, and the counters for new ids.

mod clock;
pub(crate) mod cluster;
mod compression;
pub(crate) mod fence;
mod jobs;
pub(crate) mod key_service;
pub(crate) mod lifecycle;
pub(crate) mod maintenance;
pub(crate) mod paused;
pub(crate) mod rejections;
pub(crate) mod resident;
pub(crate) mod store_keys;

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use coffer_types::telemetry::STORE_SPANS;
use coffer_types::{BucketId, GroupId, Rand, WriterEpoch};
use tokio::sync::OnceCell;

use crate::commit::{Baselines, CheckpointState, DumpBook, Hold, LocalLog, OrderedLog};
use crate::compression::Codec;
use crate::consensus_log::CopyLocations;
use crate::damage::FailedReads;
use crate::drive::buffers::Buffers;
use crate::drive::drives::Drives;
use crate::drive::port_set::DrivePorts;
use crate::encryption::Keyring;
use crate::extents::{Extents, large_extents};
use crate::format::identity::{FORMAT_5, FORMAT_6, Identity};
use crate::index::{Index, IndexError, IndexView};
use crate::limits::Limits;
use crate::md5::Md5Pool;
use crate::metadata::tables::EXTENTS;
use crate::metadata::{Command, MetadataError, MetadataLog, Outcome};
use crate::model::topology::LEVEL;
use crate::model::{AuditEntry, CommandActor, Requester, all_groups};
use crate::ports::{SmallShard, World};
use crate::read_gate::ReadGate;
use crate::tasks::Tasks;

/// The running state. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Store {
    shared: Arc<Shared>,
    /// On whose behalf it writes; empty for the store's own work.
    asker: CommandActor,
    /// What [`Self::commit`] stores with a change.
    entry: Option<Arc<AuditEntry>>,
    /// Whom the events of its changes name.
    requester: Option<Arc<Requester>>,
    /// Whether its commands may use the reserve of a full drive.
    is_urgent: bool,
    /// What the write fence means for its commands.
    fencing: fence::Fencing,
}

/// Created once at startup, and shared by all clones of the store.
pub(crate) struct Shared {
    pub(crate) world: World,
    pub(crate) limits: Limits,
    pub(crate) identity: Identity,
    pub(crate) keys: Mutex<store_keys::CachedStoreKeys>,
    pub(crate) keyring: Keyring,
    pub(crate) key_service: key_service::ExternalState,
    pub(crate) frame_buffers: Arc<Buffers>,
    pub(crate) codec: Arc<Codec>,
    /// By group number.
    pub(crate) indexes: Vec<Index>,
    pub(crate) log: Arc<dyn MetadataLog>,
    /// The same log, if the store is a member of a cluster.
    pub(crate) ordered: Option<Arc<OrderedLog>>,
    pub(crate) extents: Arc<Extents>,
    pub(crate) local: Local,
    pub(crate) checkpoints: Arc<CheckpointState>,
    pub(crate) dump_book: DumpBook,
    pub(crate) read_gate: ReadGate,
    pub(crate) hold: Mutex<Option<Hold>>,
    pub(crate) baselines: Mutex<Baselines>,
    pub(crate) failed_reads: FailedReads,
    pub(crate) lifecycle: lifecycle::LifecycleState,
    pub(crate) maintenance: maintenance::MaintenanceState,
    pub(crate) rejections: rejections::Rejections,
    pub(crate) md5_pool: Md5Pool,
    pub(crate) epoch: WriterEpoch,
    pub(crate) next_bucket: AtomicU64,
    /// The last position at which group 0 was found to have no write fence.
    pub(crate) no_fence_at: AtomicU64,
    pub(crate) dumps: AtomicU64,
    pub(crate) tasks: Tasks,
    /// The result of closing the store, once that has finished.
    pub(crate) closed: OnceCell<Result<(), MetadataError>>,
}

/// The implementations behind the ports in this process. Requests never use them directly. They are
/// for work that is local by nature: segments, compaction, dumps and status.
pub(crate) struct Local {
    pub(crate) drives: Arc<Drives>,
    pub(crate) log: Arc<LocalLog>,
    /// How long a drive is waited for.
    pub(crate) heal_after: Duration,
    /// Whether the store key is kept on the drives.
    pub(crate) keeps_key: bool,
    /// Whether the scrub's job was started.
    pub(crate) has_scrub_job: AtomicBool,
    /// What a check has found in the index of a group.
    pub(crate) damaged_index: OnceLock<String>,
    pub(crate) consensus_copies: CopyLocations,
}

impl Store {
    pub(crate) fn new(shared: Shared) -> Self {
        Self {
            shared: Arc::new(shared),
            asker: CommandActor::default(),
            entry: None,
            requester: None,
            is_urgent: false,
            fencing: fence::Fencing::Applies,
        }
    }

    /// The same store, used on behalf of `asker`: the log records the asker with every command.
    pub(crate) fn asked_by(&self, asker: CommandActor) -> Self {
        Self { asker, ..self.clone() }
    }

    /// The same store, for one change that this entry of the audit describes.
    pub(crate) fn audited(&self, entry: AuditEntry) -> Self {
        Self { entry: Some(Arc::new(entry)), ..self.clone() }
    }

    /// The same store, for the steps that lead up to such a change.
    pub(crate) fn unaudited(&self) -> Self {
        Self { entry: None, ..self.clone() }
    }

    pub(crate) fn requested_by(self, requester: Requester) -> Self {
        Self { requester: Some(Arc::new(requester)), ..self }
    }

    pub(crate) fn urgent(&self) -> Self {
        Self { is_urgent: true, ..self.clone() }
    }

    pub(crate) fn is_urgent(&self) -> bool {
        self.is_urgent
    }

    /// Whether the indexes have all that a restart would find in the log. In a cluster only the
    /// leader knows this, and only of writes that are bound to a term.
    pub(crate) fn is_settled(&self) -> bool {
        !self.local().log.segments.has_unanswered.load(Ordering::Acquire)
            && self.checkpoints().failure.get().is_none()
            && !self.drives().set().is_read_only()
            && self.is_in_current_term()
    }

    /// Whether the index of a group is in use, although it has not been checked yet.
    pub(crate) fn is_unchecked(&self) -> bool {
        self.shared.indexes.iter().any(|index| self.checkpoints().is_unchecked(index))
    }

    /// How many extents the last checkpoints had. Reads none of them.
    pub(crate) fn stored_extents(&self) -> Result<u64, IndexError> {
        self.data_groups().map(|group| self.index(group).stored_rows(EXTENTS)).sum()
    }

    pub(crate) fn limits(&self) -> &Limits {
        &self.shared.limits
    }

    pub(crate) fn world(&self) -> &World {
        &self.shared.world
    }

    pub(crate) fn rand(&self) -> &dyn Rand {
        &*self.shared.world.rand
    }

    pub(crate) fn identity(&self) -> &Identity {
        &self.shared.identity
    }

    /// The marks of the format that the store writes. In a cluster that is the previous format, until
    /// all nodes are upgraded.
    pub(crate) fn format_marks(&self) -> u64 {
        let is_mixed = self.cluster().is_some_and(|cluster| cluster.topology().level < LEVEL);
        if is_mixed { FORMAT_5 } else { FORMAT_6 }
    }

    /// All marks that a drive or a backup of this store needs.
    pub(crate) fn marks(&self) -> u64 {
        self.identity().incompatible | self.drives().set().marks() | self.format_marks()
    }

    pub(crate) fn baselines(&self) -> MutexGuard<'_, Baselines> {
        crate::sync::lock(&self.shared.baselines)
    }

    /// What the running backup holds, if one runs. Lock it before the machines.
    pub(crate) fn hold(&self) -> MutexGuard<'_, Option<Hold>> {
        self.shared.hold.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The keys that encrypt objects.
    pub(crate) fn keyring(&self) -> &Keyring {
        &self.shared.keyring
    }

    /// The buffers into which frames are encrypted and decrypted.
    pub(crate) fn frame_buffers(&self) -> &Arc<Buffers> {
        &self.shared.frame_buffers
    }

    /// The bytes of objects.
    pub(crate) fn extents(&self) -> &Arc<Extents> {
        &self.shared.extents
    }

    /// The implementations behind the ports in this process, for startup, background work and
    /// status.
    pub(crate) fn local(&self) -> &Local {
        &self.shared.local
    }

    pub(crate) fn drives(&self) -> &Drives {
        &self.shared.local.drives
    }

    /// The drives as ports, for work that does not depend on where a drive is.
    pub(crate) fn drive_ports(&self) -> &DrivePorts {
        self.shared.extents.drive_ports()
    }

    /// The log that commands go to.
    pub(crate) fn log(&self) -> &dyn MetadataLog {
        &*self.shared.log
    }

    /// The same, as a shared reference that the caller can keep.
    pub(crate) fn shared_log(&self) -> Arc<dyn MetadataLog> {
        Arc::clone(&self.shared.log)
    }

    pub(crate) fn lifecycle(&self) -> &lifecycle::LifecycleState {
        &self.shared.lifecycle
    }

    pub(crate) fn md5_pool(&self) -> &Md5Pool {
        &self.shared.md5_pool
    }

    pub(crate) fn read_gate(&self) -> &ReadGate {
        &self.shared.read_gate
    }

    /// Reads that failed since startup.
    pub(crate) fn failed_reads(&self) -> &FailedReads {
        &self.shared.failed_reads
    }

    pub(crate) fn checkpoints(&self) -> &CheckpointState {
        &self.shared.checkpoints
    }

    /// The list of dumps.
    pub(crate) fn dump_book(&self) -> &DumpBook {
        &self.shared.dump_book
    }

    /// The number of this start. Without peers it is also the writer epoch.
    pub(crate) fn epoch(&self) -> WriterEpoch {
        self.shared.epoch
    }

    /// Releases the lock, so that other processes can open the drive.
    pub(crate) fn unlock(&self) {
        self.drives().all().iter().for_each(|drive| drive.pool().unlock());
    }

    /// Waits for the next checkpoint to end, but no longer than a second.
    pub(crate) async fn checkpoint_taken_or_a_second(&self) {
        let taken = Box::pin(self.shared.checkpoints.taken.notified());
        let second = self.shared.world.runtime.sleep(Duration::from_secs(1));
        futures::future::select(taken, second).await;
    }

    /// Dumps written since the start.
    pub(crate) fn dumps(&self) -> &AtomicU64 {
        &self.shared.dumps
    }

    /// A group's index as it is now.
    pub(crate) fn view(&self, group: GroupId) -> IndexView {
        self.index(group).view()
    }

    /// A group's index.
    pub(crate) fn index(&self, group: GroupId) -> &Index {
        &self.shared.indexes[usize::from(group.0)]
    }

    #[allow(clippy::unused_self)] // one day the store will record its number of groups
    pub(crate) fn data_groups(&self) -> impl Iterator<Item = GroupId> + use<> {
        all_groups().skip(1)
    }

    pub(crate) async fn next_bucket_id(&self) -> Result<BucketId, MetadataError> {
        let epoch = match self.cluster() {
            Some(cluster) => cluster.epochs.pin().await.ok_or(MetadataError::Unavailable)?.epoch(),
            None => self.shared.epoch,
        };
        let counter = self.shared.next_bucket.fetch_add(1, Ordering::Relaxed);
        Ok(BucketId { epoch, counter })
    }

    /// Proposes the command that is the commit point of a change, with the change's entry of the
    /// audit if it has one.
    pub(crate) async fn commit(
        &self,
        group: GroupId,
        command: Command,
    ) -> Result<Outcome, MetadataError> {
        self.propose(group, self.with_entry(command)).await
    }

    /// The command with the entry of the audit that it has to carry, if there is one.
    pub(crate) fn with_entry(&self, command: Command) -> Command {
        match self.entry.as_deref() {
            Some(entry) => Command::Audited(entry.clone(), Box::new(command)),
            None => command,
        }
    }

    /// Logs a command and waits until it is durable and applied.
    pub(crate) async fn propose(
        &self,
        group: GroupId,
        command: Command,
    ) -> Result<Outcome, MetadataError> {
        self.propose_with(group, command, Vec::new()).await
    }

    /// The same, with the bytes of small objects, which are written in the same flush.
    pub(crate) async fn propose_with(
        &self,
        group: GroupId,
        mut command: Command,
        small: Vec<SmallShard>,
    ) -> Result<Outcome, MetadataError> {
        let admitted = self.admit_past_fence(&mut command, &small)?;
        // First, so that no crash leaves a wrong date without the jump that explains it.
        self.save_clock_if_due().await;
        if let Some(requester) = &self.requester
            && self.is_announced(group, &command)
        {
            command = Command::Requested(Box::new(Requester::clone(requester)), Box::new(command));
        }
        let outcome = self.submit(group, command, small).await?;
        self.confirm_past_fence(&admitted, &outcome).map(|()| outcome)
    }

    async fn submit(
        &self,
        group: GroupId,
        mut command: Command,
        small: Vec<SmallShard>,
    ) -> Result<Outcome, MetadataError> {
        let _span = tracing::trace_span!(target: STORE_SPANS, "store.commit");
        if self.is_closing() {
            return Err(MetadataError::Unavailable);
        }
        if let Some(log) = &self.shared.ordered {
            // Boxed, so that the futures of a store without peers stay small.
            return Ok(Box::pin(self.propose_ordered(log, group, command, small)).await?.outcome);
        }
        if !small.is_empty() && !self.is_urgent {
            let pool = self.drives().members().limiting_log();
            if let Some(pool) = pool {
                pool.wait_for_space(small.iter().map(|shard| shard.bytes.len()).sum()).await;
            }
        }
        let large = large_extents(&mut command, &small);
        let _pins = if self.drive_ports().is_many() {
            Some(self.extents().reinforce(group, &mut command, &large).await?)
        } else {
            None
        };
        let applied = if self.is_urgent {
            self.local().log.propose_urgent(group, command, small, self.asker).await
        } else {
            self.shared.log.propose(group, command, small, self.asker).await
        };
        // Such a command was not logged, so nothing else would release its bytes before the next start.
        if matches!(applied, Err(MetadataError::DriveFull)) {
            drop(self.extents().written(large.iter().map(|new| new.id).collect()));
        }
        Ok(applied?.outcome)
    }

    /// Fails if the drive is full or has failed. This refuses an upload before its body is
    /// received.
    pub(crate) fn refuse_if_full(&self) -> Result<(), MetadataError> {
        if self.is_urgent { Ok(()) } else { Ok(self.shared.extents.admit()?) }
    }

    /// Rejects an upload before its body is received, if it could not be committed.
    pub(crate) fn admit_upload(&self) -> Result<(), MetadataError> {
        self.refuse_if_full()?;
        self.check_fence(&fence::Changed::Data)
    }

    pub(crate) async fn sleep(&self, duration: Duration) {
        self.shared.world.runtime.sleep(duration).await;
    }

    pub(crate) fn is_closing(&self) -> bool {
        self.shared.tasks.is_closing()
    }

    /// The tasks of the store.
    pub(crate) fn tasks(&self) -> &Tasks {
        &self.shared.tasks
    }

    /// The result of closing the store, once that has finished.
    pub(crate) fn closed(&self) -> &OnceCell<Result<(), MetadataError>> {
        &self.shared.closed
    }
}

/// Whether a leader's job has failed as it does during any handover, which is not worth a warning.
pub(crate) fn is_leader_change(store: &Store, error: &MetadataError) -> bool {
    store.cluster().is_some() && matches!(error, MetadataError::Unavailable)
}
