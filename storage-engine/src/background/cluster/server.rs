//! Responds to the maintenance requests of the leader.

use std::sync::Arc;
use std::time::Duration;

use coffer_types::{ExtentId, WriterEpoch};
use futures::StreamExt;

use super::fence::Fence;
use super::protocol::{GroupPosition, NodeReport, Rejected, Request, Response};
use super::{MemberStore, safety};
use crate::background::until_closing;
use crate::ports::network::{Channel, Service};

/// How long a request waits for this node to catch up, or for its readers. This bounds the number
/// of requests that pile up after their callers have given up.
pub(super) const WAIT_MAX: Duration = Duration::from_secs(10);

pub(super) struct Server {
    pub(super) member: MemberStore,
    pub(super) fence: Fence,
}

impl Server {
    pub(super) fn new(member: &MemberStore) -> Arc<Self> {
        Arc::new(Self { member: member.clone(), fence: Fence::default() })
    }

    pub(super) async fn listen(self: Arc<Self>) {
        let store = &self.member.store;
        let mut channels = self.member.cluster.network.listen(Service::Maintenance);
        while let Some(channel) = channels.next().await {
            let serve = until_closing(store, Arc::clone(&self).serve(channel));
            store.world().runtime.spawn("maintenance", serve);
        }
    }

    async fn serve(self: Arc<Self>, mut channel: Channel) {
        while let Ok(frame) = channel.receive_frame().await {
            let response = match Request::decode(&frame) {
                Ok(request) => self.respond(request).await,
                Err(rejected) => Err(rejected),
            };
            if channel.send(&response).await.is_err() {
                return;
            }
        }
    }

    pub(super) async fn respond(&self, request: Request) -> Result<Response, Rejected> {
        match request {
            Request::Poll { summary, epoch_floor } => {
                if let Some(summary) = summary {
                    safety::receive(&self.member, *summary);
                }
                self.leave_epochs_below(epoch_floor);
                Ok(Response::Report(self.report()))
            }
            Request::Leases { deleted_at, extents } => {
                if !deleted_at.iter().all(|position| position.is_valid()) {
                    return Err(Rejected::Malformed);
                }
                let leased = self.member.within(WAIT_MAX, self.leased(&deleted_at, extents)).await;
                leased.map(Response::Leased).ok_or(Rejected::Busy)
            }
            Request::Fenced(request) => {
                self.fence.execute(&self.member, request).await.map(Response::Drives)
            }
        }
    }

    fn leave_epochs_below(&self, floor: WriterEpoch) {
        let epochs = &self.member.cluster.epochs;
        if let Some(current) = epochs.current().filter(|current| *current < floor) {
            epochs.rotate_from(current);
        }
    }

    fn report(&self) -> NodeReport {
        let store = &self.member.store;
        NodeReport {
            revision: safety::revision(&self.member),
            is_sound: safety::is_node_sound(&self.member),
            is_busy: store.extents().is_in_demand(),
            epoch_floor: store.maintenance().epoch_floor(),
        }
    }

    /// The other extents will never be read here again: new readers do not find their rows, and
    /// the earlier ones have taken all their leases.
    async fn leased(
        &self,
        deleted_at: &[GroupPosition],
        mut extents: Vec<ExtentId>,
    ) -> Vec<ExtentId> {
        let store = &self.member.store;
        for position in deleted_at {
            self.member.until_visible(*position).await;
        }
        store.read_gate().passed().await;
        extents.retain(|extent| store.extents().is_leased(*extent));
        extents
    }
}
