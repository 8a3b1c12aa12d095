//! The writer epochs that this process holds.
//!
//! New extents get their ids from the current epoch, and their uploads pin it. An epoch that was
//! replaced is closed when its last pin is gone. After that, its shards without a row are orphans.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use coffer_types::WriterEpoch;
use futures::future::select;
use tokio::sync::Notify;

use crate::model::topology::Topology;
use crate::ports::Runtime;
use crate::sync::lock;
use crate::watch;

/// How long a write waits for an open epoch.
const PIN_TIMEOUT: Duration = Duration::from_secs(10);

/// Keeps this node from closing an epoch. The leader still closes it if the node is away for long.
#[derive(Clone, Debug)]
pub(crate) struct EpochPin(Arc<HeldEpoch>);

impl EpochPin {
    pub(crate) fn epoch(&self) -> WriterEpoch {
        self.0.epoch
    }
}

#[derive(Debug)]
struct HeldEpoch {
    epoch: WriterEpoch,
    has_work: Arc<Notify>,
}

impl Drop for HeldEpoch {
    fn drop(&mut self) {
        self.has_work.notify_one();
    }
}

/// The current epoch, and the earlier ones that are still pinned.
#[derive(Debug)]
pub(crate) struct WriterEpochs {
    runtime: Arc<dyn Runtime>,
    current: watch::Sender<Option<EpochPin>>,
    held: Mutex<BTreeMap<WriterEpoch, Weak<HeldEpoch>>>,
    /// Epochs up to this one are to be replaced.
    replace_up_to: AtomicU32,
    has_work: Arc<Notify>,
}

impl WriterEpochs {
    pub(super) fn new(runtime: Arc<dyn Runtime>) -> Self {
        Self {
            runtime,
            current: watch::Sender::new(None),
            held: Mutex::default(),
            replace_up_to: AtomicU32::new(0),
            has_work: Arc::default(),
        }
    }

    /// Pins the current epoch. `None` if none could be opened in time.
    pub(crate) async fn pin(&self) -> Option<EpochPin> {
        if let Some(pin) = self.try_pin() {
            return Some(pin);
        }
        let mut current = self.current.subscribe();
        select(pin!(current.wait_for(Option::is_some)), self.runtime.sleep(PIN_TIMEOUT)).await;
        self.try_pin()
    }

    pub(crate) fn try_pin(&self) -> Option<EpochPin> {
        self.current.borrow().clone()
    }

    pub(crate) fn current(&self) -> Option<WriterEpoch> {
        self.current.borrow().as_ref().map(EpochPin::epoch)
    }

    /// Requests a new epoch. The current one stays in use until that is open.
    pub(crate) fn rotate(&self) {
        self.rotate_from(self.current().unwrap_or_default());
    }

    /// The same, unless the current epoch is later than this one.
    pub(crate) fn rotate_from(&self, epoch: WriterEpoch) {
        if self.replace_up_to.fetch_max(epoch.0, Ordering::SeqCst) < epoch.0 {
            self.has_work.notify_one();
        }
    }

    pub(crate) fn needs_new(&self) -> bool {
        self.current().is_none_or(|epoch| epoch.0 <= self.replace_up_to.load(Ordering::SeqCst))
    }

    /// Makes an epoch that this process has opened the current one.
    pub(crate) fn switch_to(&self, epoch: WriterEpoch) {
        let new = Arc::new(HeldEpoch { epoch, has_work: Arc::clone(&self.has_work) });
        let mut held = lock(&self.held);
        held.retain(|_, earlier| earlier.strong_count() > 0);
        held.insert(epoch, Arc::downgrade(&new));
        self.current.send_replace(Some(EpochPin(new)));
    }

    /// Stops using the current epoch if the leader has closed it.
    pub(crate) fn retire_if_closed(&self, topology: &Topology) {
        let is_closed = |pin: &mut EpochPin| topology.is_closed(pin.epoch());
        self.current.send_if_modified(|current| current.take_if(is_closed).is_some());
    }

    /// Whether an epoch is current or pinned.
    pub(crate) fn is_held(&self, epoch: WriterEpoch) -> bool {
        lock(&self.held).get(&epoch).is_some_and(|held| held.strong_count() > 0)
    }

    /// Waits until an epoch may have to be opened or closed. It has one caller.
    pub(crate) async fn until_work(&self) {
        self.has_work.notified().await;
    }
}
