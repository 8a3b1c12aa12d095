//! The follower's side of a forwarded request. A request that has begun is never sent again.

use std::future::pending;
use std::time::Duration;

use coffer_storage_engine::ports::network::{Channel, NetworkError, Service, decode};
use coffer_types::NodeId;
use futures::StreamExt;
use hyper::Response;
use hyper::body::{Body, Bytes};

use super::wire::{self, Frames, Reply, RequestHead};
use super::{Router, Unavailable};
use crate::http::body::ResponseBody;
use crate::observability::access_log::ServedElsewhere;

/// How often a waiting request checks that its leader is still there.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);

impl Router {
    /// The channel on which `node` is ready to serve a request. Nothing has begun yet.
    pub(super) async fn offer(&self, node: NodeId, head: RequestHead) -> Option<Channel> {
        let peer = self.node.peer(node)?;
        let needs_leader = !head.is_for_named_node();
        let offer = async {
            let mut channel = self.network.open(&peer, Service::Forwarding).await?;
            channel.send(&head).await?;
            match channel.receive().await? {
                Reply::Ready => Ok(channel),
                Reply::SendBody | Reply::Response(_) => Err(NetworkError::Malformed),
            }
        };
        unless(|| if needs_leader { !self.follows(node) } else { !self.node.is_up(node) }, offer)
            .await
    }

    /// Lets the leader serve a request that it was offered.
    pub(super) async fn forward(
        &self,
        leader: NodeId,
        channel: Channel,
        body: impl Body<Data = Bytes> + Unpin,
    ) -> Result<Response<ResponseBody>, Unavailable> {
        // A former leader that is up still responds.
        let is_lost = || !self.node.is_up(leader) && !self.follows(leader);
        let response = unless(is_lost, Box::pin(exchange(channel, body))).await;
        let mut response = response.ok_or(Unavailable::LeaderLost)?;
        response.extensions_mut().insert(ServedElsewhere);
        Ok(response)
    }

    fn follows(&self, leader: NodeId) -> bool {
        self.node.leader() == Some(leader)
    }
}

/// The result of a call, unless it fails or becomes pointless.
async fn unless<T>(
    is_pointless: impl Fn() -> bool,
    call: impl Future<Output = Result<T, NetworkError>>,
) -> Option<T> {
    let mut call = std::pin::pin!(call);
    loop {
        match tokio::time::timeout(CHECK_INTERVAL, &mut call).await {
            Ok(result) => {
                return result.inspect_err(|error| tracing::debug!(%error, "cannot forward")).ok();
            }
            Err(_) if is_pointless() => return None,
            Err(_) => {}
        }
    }
}

async fn exchange(
    Channel { mut sender, mut receiver }: Channel,
    body: impl Body<Data = Bytes> + Unpin,
) -> Result<Response<ResponseBody>, NetworkError> {
    sender.send(Vec::new()).await?;
    let mut reply = next_reply(&mut receiver).await?;
    if matches!(reply, Reply::SendBody) {
        let upload = async move {
            // The leader responds even so: to the incomplete body, or because it rejected the rest.
            // After a complete body, the end of the stream would cancel the request.
            if wire::send_body(&mut *sender, body).await.is_err() {
                drop(sender);
            }
            pending().await
        };
        reply = tokio::select! {
            biased;
            reply = next_reply(&mut receiver) => reply?,
            never = upload => never,
        };
    }
    match reply {
        Reply::Response(head) => head.with_body(receiver),
        Reply::Ready | Reply::SendBody => Err(NetworkError::Malformed),
    }
}

async fn next_reply(frames: &mut Frames) -> Result<Reply, NetworkError> {
    decode(&frames.next().await.ok_or(NetworkError::Closed)??)
}
