//! Serves this node's drives to the other nodes.
//!
//! The requests of a channel begin in order and complete in any order. Uploads belong to their
//! channel, so a process can confirm only shards of which it has received every fragment.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use futures::future::{BoxFuture, ready};
use futures::stream::{self, BoxStream};
use futures::{FutureExt, StreamExt};
use tokio::sync::mpsc;

use super::host::{Confirmation, Host};
use super::incoming::IncomingShard;
use super::link::{Reply, first};
use super::protocol::{self, Destination, Message, Request, Response};
use crate::jobs::JobSpec;
use crate::ports::network::{Channel, NetworkError, Service, listener};
use crate::ports::{DriveError, Fragment};

/// The most requests of a channel that are being executed, or whose responses wait to be sent.
const SMALL_REQUESTS_MAX: usize = 512;
const LARGE_REQUESTS_MAX: usize = 64;

/// Accepts channels until the store closes.
pub(super) fn start(host: &Arc<Host>) {
    for (name, service, requests_max) in [
        ("drive-listener", Service::Drives, SMALL_REQUESTS_MAX),
        ("shard-listener", Service::Shards, LARGE_REQUESTS_MAX),
    ] {
        let listen = listener(Arc::clone(&host.context.cluster.network), service);
        let shared = Arc::clone(host);
        let accept = move || {
            let (mut channels, host) = (listen(), Arc::clone(&shared));
            async move {
                while let Some(channel) = channels.next().await {
                    let session = serve(Arc::clone(&host), channel, requests_max);
                    host.context.spawn("drive-session", session);
                }
            }
        };
        let spec = JobSpec::every_node(name).event_driven();
        host.context.spawn(name, host.context.tasks.runner().run(spec, accept));
    }
}

async fn serve(host: Arc<Host>, Channel { mut sender, receiver }: Channel, requests_max: usize) {
    let (replies, mut outbox) = mpsc::channel(requests_max);
    let session = Session {
        host,
        frames: receiver,
        batch: Vec::new().into_iter(),
        replies,
        uploads: BTreeMap::new(),
    };
    let jobs =
        stream::unfold(
            session,
            |mut session| async move { Some((session.next_job().await?, session)) },
        );
    let execute = jobs.for_each_concurrent(None, |job| job).boxed();
    let respond = async move {
        while let Some(batch) = protocol::next_batch(&mut outbox, |reply| reply).await {
            if sender.send(protocol::encode(batch)).await.is_err() {
                return;
            }
        }
    };
    first(execute, respond).await;
}

struct Session {
    host: Arc<Host>,
    frames: BoxStream<'static, Result<Bytes, NetworkError>>,
    /// The rest of the last frame.
    batch: std::vec::IntoIter<Message<Request>>,
    replies: mpsc::Sender<Reply>,
    /// The shards whose last fragment has not arrived yet.
    uploads: BTreeMap<u64, IncomingShard>,
}

impl Session {
    /// Begins the next request, and returns the rest of its work. `None` once the channel has ended.
    async fn next_job(&mut self) -> Option<BoxFuture<'static, ()>> {
        let request = loop {
            if let Some(request) = self.batch.next() {
                break request;
            }
            let frame = self.frames.next().await?;
            let batch = frame.and_then(|frame| protocol::decode(&frame));
            let ended = |error: &NetworkError| tracing::debug!(%error, "a drive session has ended");
            self.batch = batch.inspect_err(ended).ok()?.into_iter();
        };
        // Reserved first, so that a caller that stops reading cannot stall work that holds a drive.
        let place = self.replies.clone().reserve_owned().await.ok()?;
        let reply = self.begin(request).await;
        Some(reply.map(|reply| drop(place.send(reply))).boxed())
    }

    async fn begin(&mut self, request: Message<Request>) -> BoxFuture<'static, Reply> {
        let Message { id, body, payload } = request;
        let host = Arc::clone(&self.host);
        let reply = move |body| Reply { id, body, payload: Bytes::new() };
        let written = move |result: Result<(), DriveError>| {
            reply(result.map_or_else(Response::WriteFailed, |()| Response::Done))
        };
        let queued = match body {
            Request::Read { drive, range } | Request::ReadUnverified { drive, range } => {
                let is_verified = matches!(body, Request::Read { .. });
                return Box::pin(async move {
                    match host.read(drive, range, is_verified).await {
                        Ok(payload) => Reply { id, body: Response::Done, payload },
                        Err(error) => reply(Response::ReadFailed(error)),
                    }
                });
            }
            Request::Locate(extent) => {
                return Box::pin(
                    async move { reply(Response::Located(host.locate(extent).await)) },
                );
            }
            Request::Abandon(extents) => {
                return Box::pin(async move { written(host.abandon(&extents).await) });
            }
            Request::Store { to, fragment } => match fragment.with_payload(payload) {
                Ok(fragment) => host.store(to, fragment).await.map(Some),
                Err(error) => Err(error),
            },
            Request::Append { upload, to, fragment } => {
                self.append(upload, to, fragment.with_payload(payload)).await
            }
        };
        match queued {
            Ok(Some(confirmation)) => confirmation.wait().map(written).boxed(),
            other => ready(written(other.map(drop))).boxed(),
        }
    }

    /// Any error ends the upload, so that its later fragments fail too.
    async fn append(
        &mut self,
        upload: u64,
        to: Destination,
        fragment: Result<Fragment, DriveError>,
    ) -> Result<Option<Confirmation>, DriveError> {
        let open = self.uploads.remove(&upload);
        let fragment = fragment?;
        let mut shard = match open {
            Some(shard) => shard,
            None if fragment.key.fragment == 0 => {
                self.uploads.retain(|_, shard| !shard.has_ended());
                IncomingShard::start(&self.host, to, fragment.key.extent)?
            }
            None => return Err(DriveError::NotNow("the start of a shard is lost".to_owned())),
        };
        let is_last = fragment.last;
        shard.append(fragment).await?;
        if is_last {
            return Ok(Some(shard.finish()));
        }
        self.uploads.insert(upload, shard);
        Ok(None)
    }
}
