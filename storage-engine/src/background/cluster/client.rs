//! Sends the requests of one leader job to the nodes, over one channel for each.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use coffer_types::NodeId;
use futures::future::{Either, select};
use tokio::sync::oneshot;

use super::protocol::{Rejected, Request, Response};
use super::server::Server;
use crate::background::until_closing;
use crate::ports::network::{Channel, NetworkError, Service};
use crate::sync::lock;

/// Why there is no response. Unless it was rejected, the request may still be executed.
#[derive(Debug, thiserror::Error)]
enum CallError {
    #[error("the node is offline")]
    Away,
    #[error("the node did not respond in time")]
    Timeout,
    #[error(transparent)]
    Network(#[from] NetworkError),
    #[error(transparent)]
    Rejected(#[from] Rejected),
}

pub(super) struct Client {
    server: Arc<Server>,
    /// A channel returns here only with its response, so no call reads that of an earlier one.
    idle: Mutex<BTreeMap<NodeId, Channel>>,
}

impl Client {
    /// `server` is this node's own.
    pub(super) fn new(server: &Arc<Server>) -> Self {
        Self { server: Arc::clone(server), idle: Mutex::default() }
    }

    /// `None` if the outcome is unknown.
    pub(super) async fn call(
        &self,
        node: NodeId,
        request: Request,
        timeout: Duration,
    ) -> Option<Response> {
        let member = &self.server.member;
        let result = if node == member.cluster.node {
            member.within(timeout, self.call_self(request)).await
        } else if member.cluster.is_up(node) {
            member.within(timeout, self.call_while_up(node, request)).await
        } else {
            lock(&self.idle).remove(&node);
            return None;
        };
        result
            .unwrap_or(Err(CallError::Timeout))
            .inspect_err(|error| tracing::debug!(%node, %error, "a maintenance request failed"))
            .ok()
    }

    /// Uses a task, so that the request runs to its end even if the caller is dropped.
    async fn call_self(&self, request: Request) -> Result<Response, CallError> {
        let (sender, response) = oneshot::channel();
        let server = Arc::clone(&self.server);
        let respond = async move { drop(sender.send(server.respond(request).await)) };
        let store = &self.server.member.store;
        store.world().runtime.spawn("maintenance", until_closing(store, respond));
        Ok(response.await.map_err(|_| CallError::Away)??)
    }

    async fn call_while_up(&self, node: NodeId, request: Request) -> Result<Response, CallError> {
        let cluster = &self.server.member.cluster;
        let until_away = async {
            let mut liveness = cluster.watch_liveness();
            while cluster.is_up(node) {
                liveness.changed().await;
            }
        };
        match select(pin!(self.call_peer(node, request)), pin!(until_away)).await {
            Either::Left((result, _)) => result,
            Either::Right(_) => Err(CallError::Away),
        }
    }

    async fn call_peer(&self, node: NodeId, request: Request) -> Result<Response, CallError> {
        let idle = lock(&self.idle).remove(&node);
        if let Some(channel) = idle {
            match self.exchange(node, channel, request.clone()).await {
                // The channel may have broken long ago. Repeating is safe: the fence admits a
                // request only once, and the others are questions.
                Err(CallError::Network(_)) => {}
                result => return result,
            }
        }
        let cluster = &self.server.member.cluster;
        let peer = cluster.peer(node).ok_or(CallError::Away)?;
        let channel = cluster.network.open(&peer, Service::Maintenance).await?;
        self.exchange(node, channel, request).await
    }

    async fn exchange(
        &self,
        node: NodeId,
        mut channel: Channel,
        request: Request,
    ) -> Result<Response, CallError> {
        channel.sender.send(request.encode()).await?;
        let response: Result<Response, Rejected> = channel.receive().await?;
        lock(&self.idle).insert(node, channel);
        Ok(response?)
    }
}
