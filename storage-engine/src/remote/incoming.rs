//! One shard of an upload, written fragment by fragment to a drive of this node.

use std::sync::{Arc, Weak};

use coffer_types::ExtentId;
use futures::FutureExt;
use tokio::sync::{mpsc, oneshot};

use super::drive_unavailable;
use super::host::{Confirmation, Host};
use super::link::first;
use super::protocol::Destination;
use crate::drive::LocalDrive;
use crate::ports::{Drive, DriveError, Fragment, LaneNumber, Receipt};

/// The handle of the task that writes a shard. Dropping it ends the shard where it is.
pub(super) struct IncomingShard {
    fragments: mpsc::Sender<Fragment>,
    confirmation: Confirmation,
}

impl IncomingShard {
    pub(super) fn start(
        host: &Arc<Host>,
        to: Destination,
        extent: ExtentId,
    ) -> Result<Self, DriveError> {
        let drive = host.context.writable(to.drive)?;
        let (interrupt, interrupted) = oneshot::channel();
        let guard = host.begin_write(extent, Some(interrupt))?;
        let (fragments, mut queue) = mpsc::channel(1);
        let (done, confirmation) = oneshot::channel();
        let mut writer = Writer {
            host: Arc::clone(host),
            to,
            drive: Arc::downgrade(&drive),
            lane: drive.choose_lane(),
            receipts: Vec::new(),
        };
        host.context.spawn("incoming-shard", async move {
            let appended = writer.append_all(&mut queue, interrupted).await;
            // Part of a shard is flushed too, so that it can be found and removed.
            let flushed = writer.flush().await;
            drop(guard);
            // Before the queue is dropped, so that a sender that finds it closed learns why.
            let _ = done.send(appended.and(flushed));
        });
        Ok(Self { fragments, confirmation: Confirmation(confirmation) })
    }

    pub(super) async fn append(&mut self, fragment: Fragment) -> Result<(), DriveError> {
        self.fragments.send(fragment).await.map_err(|_| match self.confirmation.0.try_recv() {
            Ok(Err(error)) => error,
            _ => DriveError::Closing,
        })
    }

    pub(super) fn has_ended(&self) -> bool {
        self.fragments.is_closed()
    }

    /// The confirmation fails unless the last fragment was appended.
    pub(super) fn finish(self) -> Confirmation {
        self.confirmation
    }
}

struct Writer {
    host: Arc<Host>,
    to: Destination,
    /// Weak, so that a slow upload does not keep a failed drive from being opened again. The
    /// reopened drive is another instance, which lacks the unflushed fragments.
    drive: Weak<LocalDrive>,
    lane: LaneNumber,
    receipts: Vec<Receipt>,
}

impl Writer {
    async fn append_all(
        &mut self,
        queue: &mut mpsc::Receiver<Fragment>,
        mut interrupted: oneshot::Receiver<()>,
    ) -> Result<(), DriveError> {
        while let Some(fragment) = first((&mut interrupted).map(|_| None), queue.recv()).await
            && fragment.key.fragment as usize == self.receipts.len()
        {
            let drive = self.drive.upgrade().ok_or_else(drive_unavailable)?;
            self.host.admit(&drive, self.to, &fragment)?;
            let is_last = fragment.last;
            self.receipts.push(drive.append(self.lane, fragment, self.to.is_urgent).await?);
            if is_last {
                return Ok(());
            }
        }
        Err(DriveError::NotNow("the upload was interrupted".to_owned()))
    }

    async fn flush(self) -> Result<(), DriveError> {
        let drive = self.drive.upgrade().ok_or_else(drive_unavailable)?;
        drive.flush(self.receipts).await
    }
}
