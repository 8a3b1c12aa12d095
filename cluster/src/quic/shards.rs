//! Channels for shards: QUIC streams whose large frames travel over TCP while that works.
//!
//! In place of such a frame, the stream carries its length with the bit [`OVER_TCP`], and the number
//! of the TCP connection (both `u32`, little-endian). So the stream still decides the order of frames,
//! rejections and the end of the channel, and the channel fails with its QUIC connection.
//!
//! A sender never waits for a TCP connection, and uses one only after the receiver has confirmed it.
//! An announced frame that does not arrive whole fails the channel; it is not sent again.

use std::io::{self, IoSlice};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use coffer_storage_engine::ports::network::{Channel, FrameSender, NetworkError, ShardTraffic};
use futures::future::BoxFuture;
use futures::{StreamExt, stream};
use quinn::{Connection, RecvStream, SendStream, WriteError};
use socket2::SockRef;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt};
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout};

use super::endpoint::IDLE_TIMEOUT_MILLIS;
use super::frames::{self, connection_error, write_error};
use super::inbound::HANDSHAKE_TIMEOUT;
use super::tcp::{Inbox, Numbered, ReceivingEnd, SendingEnd, Tcp, Ticket};

/// Smaller frames gain too little to pay for their announcement.
const TCP_FRAME_MIN: u32 = 64 << 10;
const OVER_TCP: u32 = 1 << 31;
/// The time between two attempts to connect doubles within these bounds.
const RETRY_MIN: Duration = Duration::from_millis(250);
const RETRY_MAX: Duration = Duration::from_secs(30);
/// A frame fails after as much silence as a QUIC connection. The time is counted in ticks, so that a
/// pause of this process is not held against the peer.
const TICK_MILLIS: u32 = 250;
const SILENT_TICKS_MAX: u32 = IDLE_TIMEOUT_MILLIS / TICK_MILLIS;

/// The counters of [`ShardTraffic`].
#[derive(Default)]
pub(super) struct SentBytes {
    quic: AtomicU64,
    tcp: AtomicU64,
}

impl SentBytes {
    pub(super) fn read(&self) -> ShardTraffic {
        ShardTraffic {
            quic_bytes: self.quic.load(Ordering::Relaxed),
            tcp_bytes: self.tcp.load(Ordering::Relaxed),
        }
    }
}

pub(super) fn channel(
    tcp: &Arc<Tcp>,
    connection: &Connection,
    send: SendStream,
    receive: RecvStream,
) -> Channel {
    let (id, side) = (send.id(), connection.side());
    let dialer = Dialer {
        tcp: Arc::clone(tcp),
        connection: connection.clone(),
        ticket: Ticket::derive(connection, id, side),
        current: None,
        attempt: JoinSet::new(),
        attempts: 0,
        retry_at: Instant::now(),
        retry_interval: RETRY_MIN,
    };
    let receiver = Receiver {
        quic: receive,
        connection: connection.clone(),
        inbox: tcp.register(Ticket::derive(connection, id, !side)),
        current: None,
    };
    // The stream keeps a partly read frame, so waiting for one can be cancelled.
    let frames = stream::try_unfold(receiver, |mut receiver| async move {
        let frame = receiver.read().await?;
        Ok(frame.map(|frame| (frame, receiver)))
    });
    Channel { sender: Box::new(Sender { quic: send, dialer }), receiver: frames.fuse().boxed() }
}

struct Sender {
    quic: SendStream,
    dialer: Dialer,
}

impl FrameSender for Sender {
    fn send(&mut self, parts: Vec<Bytes>) -> BoxFuture<'_, Result<(), NetworkError>> {
        Box::pin(async move {
            let len = frames::checked_len(&parts)?;
            if len >= TCP_FRAME_MIN
                && let Some(tcp) = self.dialer.connected()
            {
                send_over_tcp(&mut self.quic, tcp, len, &parts).await?;
                self.dialer.tcp.sent.tcp.fetch_add(len.into(), Ordering::Relaxed);
            } else {
                frames::write(&mut self.quic, parts).await?;
                self.dialer.tcp.sent.quic.fetch_add(len.into(), Ordering::Relaxed);
            }
            Ok(())
        })
    }
}

async fn send_over_tcp(
    quic: &mut SendStream,
    tcp: &mut Numbered<SendingEnd>,
    len: u32,
    parts: &[Bytes],
) -> Result<(), NetworkError> {
    let announcement = [(len | OVER_TCP).to_le_bytes(), tcp.number.to_le_bytes()];
    quic.write_all(announcement.as_flattened()).await.map_err(write_error)?;
    // No timeout: the receiver may be behind. If it waits in vain, it stops the stream.
    tokio::select! {
        biased;
        written = write_parts(&mut tcp.stream, parts) => written.map_err(|_| NetworkError::Closed),
        stopped = quic.stopped() => Err(match stopped {
            Ok(code) => write_error(WriteError::Stopped(code.unwrap_or(frames::CLOSED))),
            Err(error) => write_error(error.into()),
        }),
    }
}

/// Writes all parts together, so that a short one gets no TLS record or packet of its own.
async fn write_parts(stream: &mut SendingEnd, parts: &[Bytes]) -> io::Result<()> {
    let mut slices: Vec<_> = parts.iter().map(|part| IoSlice::new(part)).collect();
    let mut rest = &mut slices[..];
    while !rest.is_empty() {
        match stream.write_vectored(rest).await? {
            0 => return Err(io::ErrorKind::WriteZero.into()),
            written => IoSlice::advance_slices(&mut rest, written),
        }
    }
    stream.flush().await
}

/// Keeps a sender's TCP connection, and makes a new one in the background when it is needed.
struct Dialer {
    tcp: Arc<Tcp>,
    connection: Connection,
    ticket: Ticket,
    current: Option<Numbered<SendingEnd>>,
    /// At most one task, which ends with the channel.
    attempt: JoinSet<io::Result<SendingEnd>>,
    attempts: u32,
    retry_at: Instant,
    retry_interval: Duration,
}

impl Dialer {
    fn connected(&mut self) -> Option<&mut Numbered<SendingEnd>> {
        if let Some(result) = self.attempt.try_join_next() {
            let address = self.connection.remote_address();
            match result.unwrap_or_else(|error| Err(error.into())) {
                Ok(stream) => {
                    tracing::debug!(%address, "sending shards over TCP");
                    self.current = Some(Numbered { number: self.attempts, stream });
                    self.retry_interval = RETRY_MIN;
                }
                Err(error) => tracing::debug!(%address, %error, "sending shards over QUIC"),
            }
        }
        self.current.take_if(|current| has_ended(&current.stream));
        if self.current.is_none() && self.attempt.is_empty() && self.retry_at <= Instant::now() {
            self.start_attempt();
        }
        self.current.as_mut()
    }

    fn start_attempt(&mut self) {
        self.attempts += 1;
        self.retry_at = Instant::now() + self.retry_interval;
        self.retry_interval = RETRY_MAX.min(2 * self.retry_interval);
        let (tcp, to) = (Arc::clone(&self.tcp), self.connection.remote_address());
        let (ticket, number) = (self.ticket, self.attempts);
        self.attempt.spawn(async move {
            timeout(HANDSHAKE_TIMEOUT, tcp.connect(to, ticket, number)).await?
        });
    }
}

/// The receiver sends nothing after the handshake, so anything to read is the end or an error.
/// This asks the kernel, because tokio may not have seen the event yet.
fn has_ended(stream: &SendingEnd) -> bool {
    let peeked = SockRef::from(stream.get_ref().0).peek(&mut [std::mem::MaybeUninit::uninit()]);
    !peeked.is_err_and(|error| error.kind() == io::ErrorKind::WouldBlock)
}

struct Receiver {
    quic: RecvStream,
    connection: Connection,
    inbox: Arc<Inbox>,
    current: Option<Numbered<ReceivingEnd>>,
}

impl Receiver {
    /// The next frame; `None` if the stream ended between two frames.
    async fn read(&mut self) -> Result<Option<Bytes>, NetworkError> {
        let Some(prefix) = frames::read_u32(&mut self.quic).await? else { return Ok(None) };
        if prefix & OVER_TCP == 0 {
            return frames::read_body(&mut self.quic, prefix).await.map(Some);
        }
        let len = frames::accepted_len(prefix & !OVER_TCP)?;
        let number = frames::read_u32(&mut self.quic).await?.ok_or(NetworkError::Closed)?;
        if self.current.as_ref().is_none_or(|current| current.number != number) {
            self.current = self.inbox.take().await.filter(|newest| newest.number == number);
        }
        let tcp = self.current.as_mut().ok_or(NetworkError::Closed)?;
        tokio::select! {
            biased;
            error = self.connection.closed() => Err(connection_error(&error)),
            frame = read_unless_silent(&mut tcp.stream, len) => frame.map(Some),
        }
    }
}

async fn read_unless_silent(stream: &mut ReceivingEnd, len: usize) -> Result<Bytes, NetworkError> {
    let mut frame = Vec::with_capacity(len);
    let mut silent_ticks = 0;
    while silent_ticks < SILENT_TICKS_MAX {
        let received = frame.len();
        let tick = Duration::from_millis(TICK_MILLIS.into());
        match timeout(tick, fill(stream, &mut frame, len)).await {
            Ok(Ok(())) => return Ok(frame.into()),
            Ok(Err(_)) => return Err(NetworkError::Closed),
            Err(_) if frame.len() == received => silent_ticks += 1,
            Err(_) => silent_ticks = 0,
        }
    }
    Err(NetworkError::Unreachable("its TCP connection timed out".to_owned()))
}

/// Unlike `read_exact`, this needs no zeroed buffer, and loses nothing when it is cancelled.
async fn fill(stream: &mut ReceivingEnd, frame: &mut Vec<u8>, len: usize) -> io::Result<()> {
    while frame.len() < len {
        let record = stream.fill_buf().await?;
        let taken = record.len().min(len - frame.len());
        if taken == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        frame.extend_from_slice(&record[..taken]);
        stream.consume(taken);
    }
    Ok(())
}
