//! Connections between processes, and the frames of their channels.

use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use coffer_storage_engine::ports::network::{
    Channel, FRAME_MAX, FrameSender, NetworkError, Service,
};
use futures::future::{BoxFuture, Either, select};
use futures::stream::{self, StreamExt};
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore, mpsc};

use super::{Link, SimNetwork};
use crate::world::Process;

/// Frames in flight in one direction of a channel, however small they are.
const FRAMES_MAX: usize = 4_096;

/// A connection. All its channels fail with it.
pub(super) struct Connection {
    client: Process,
    server: Process,
    has_failed: AtomicBool,
    failed: Notify,
}

impl Connection {
    pub(super) fn new(client: Process, server: Process) -> Self {
        Self { client, server, has_failed: AtomicBool::new(false), failed: Notify::new() }
    }

    pub(super) fn has_client(&self) -> bool {
        self.client.is_alive()
    }

    pub(super) fn has_both_ends(&self) -> bool {
        self.client.is_alive() && self.server.is_alive()
    }

    pub(super) fn fail(&self) {
        self.has_failed.store(true, Ordering::Relaxed);
        self.failed.notify_waiters();
    }

    pub(super) async fn unless_failed<T>(
        &self,
        work: impl Future<Output = T>,
    ) -> Result<T, NetworkError> {
        if !self.has_failed.load(Ordering::Relaxed)
            && let Either::Right((output, _)) =
                select(pin!(self.failed.notified()), pin!(work)).await
        {
            return Ok(output);
        }
        Err(NetworkError::Unreachable("the connection was lost".to_owned()))
    }
}

/// Both ends of a new channel.
pub(super) struct ChannelPair {
    pub(super) client: Channel,
    pub(super) server: Channel,
    /// The error that the client gets if the server's end is dropped without being accepted.
    pub(super) rejection: Arc<OnceLock<NetworkError>>,
}

impl ChannelPair {
    pub(super) fn new(
        network: &SimNetwork,
        connection: &Arc<Connection>,
        service: Service,
    ) -> Self {
        let rejection = Arc::new(OnceLock::new());
        let direction = |from: &Process, to: &Process| Direction {
            network: network.clone(),
            connection: Arc::clone(connection),
            link: Link { from: from.host(), to: to.host() },
            source: from.clone(),
            service,
            rejection: Arc::clone(&rejection),
        };
        let requests = direction(&connection.client, &connection.server).into_pipe();
        let responses = direction(&connection.server, &connection.client).into_pipe();
        Self {
            client: Channel { sender: requests.sender, receiver: responses.receiver },
            server: Channel { sender: responses.sender, receiver: requests.receiver },
            rejection,
        }
    }
}

struct Frame {
    bytes: Bytes,
    arrival: Duration,
    _window: OwnedSemaphorePermit,
}

/// One direction of a channel.
#[derive(Clone)]
struct Direction {
    network: SimNetwork,
    connection: Arc<Connection>,
    link: Link,
    source: Process,
    service: Service,
    rejection: Arc<OnceLock<NetworkError>>,
}

impl Direction {
    /// A sender, with the receiver of its frames.
    fn into_pipe(self) -> Channel {
        let (frames, incoming) = mpsc::channel(FRAMES_MAX);
        let window = Arc::new(Semaphore::new(self.network.0.window as usize));
        let sender = Sender { direction: self.clone(), frames, window, is_mid_frame: false };
        let receiver = Receiver { direction: self, incoming };
        let receiver = stream::unfold(Some(receiver), |receiver| async move {
            let mut receiver = receiver?;
            let frame = receiver.receive().await.transpose()?;
            let rest = frame.is_ok().then_some(receiver);
            Some((frame, rest))
        });
        Channel { sender: Box::new(sender), receiver: receiver.fuse().boxed() }
    }
}

struct Sender {
    direction: Direction,
    frames: mpsc::Sender<Frame>,
    window: Arc<Semaphore>,
    /// On a real stream, a cancelled send leaves part of a frame behind.
    is_mid_frame: bool,
}

impl Sender {
    async fn transmit(&self, bytes: Bytes) -> Result<(), NetworkError> {
        let Direction { network, connection, link, source, service, rejection } = &self.direction;
        let share = u32::try_from(bytes.len()).unwrap_or(u32::MAX).min(network.0.window);
        let window = Arc::clone(&self.window).acquire_many_owned(share).await;
        let window = window.expect("the window is never closed");
        let frame = Frame { bytes, arrival: network.arrival(*link), _window: window };
        if !source.is_alive() || self.frames.send(frame).await.is_ok() {
            return Ok(());
        }
        // The receiver is gone, but only a peer that is alive and within reach can report that.
        if connection.has_both_ends() && !network.is_blocked(link.reversed(), *service) {
            return Err(rejection.get().cloned().unwrap_or(NetworkError::Closed));
        }
        Ok(())
    }
}

impl FrameSender for Sender {
    fn send(&mut self, parts: Vec<Bytes>) -> BoxFuture<'_, Result<(), NetworkError>> {
        Box::pin(async move {
            assert!(
                !self.is_mid_frame,
                "{:?} sends after a cancelled send",
                self.direction.service
            );
            let bytes = Bytes::from(parts.concat());
            if bytes.len() > FRAME_MAX {
                return Err(NetworkError::Malformed);
            }
            self.is_mid_frame = true;
            let sent = self.direction.connection.unless_failed(self.transmit(bytes)).await;
            self.is_mid_frame = false;
            sent?
        })
    }
}

struct Receiver {
    direction: Direction,
    incoming: mpsc::Receiver<Frame>,
}

impl Receiver {
    async fn receive(&mut self) -> Result<Option<Bytes>, NetworkError> {
        let Direction { network, connection, link, source, service, rejection } = &self.direction;
        let incoming = &mut self.incoming;
        let next = async move {
            let frame = incoming.recv().await;
            let arrival =
                frame.as_ref().map_or_else(|| network.arrival(*link), |frame| frame.arrival);
            network.cross(*link, *service, arrival).await;
            // A process that died ends no stream, and its last frames may not have left the machine.
            let is_lost =
                !source.is_alive() && (frame.is_none() || network.state().rng.chance(1, 4));
            if is_lost {
                std::future::pending::<()>().await;
            }
            frame.map(|frame| frame.bytes)
        };
        let frame = connection.unless_failed(next).await?;
        rejection.get().cloned().map_or(Ok(frame), Err)
    }
}
