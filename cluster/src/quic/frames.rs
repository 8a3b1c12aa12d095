//! Frames on a QUIC stream: a length (`u32`, little-endian), then that many bytes. A channel is one
//! bidirectional stream whose first frame is a [`Header`].

use bytes::{BufMut, Bytes, BytesMut};
use coffer_storage_engine::ports::network::{
    Channel, FRAME_MAX, FrameSender, MemberId, NetworkError, Service,
};
use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::{self, BoxStream};
use quinn::{
    ConnectionError, ReadError, ReadExactError, RecvStream, SendStream, VarInt, WriteError,
};
use serde::{Deserialize, Serialize};

use super::tls;

/// Frames up to this size are joined into one buffer, which is cheaper than queueing their parts.
const JOIN_MAX: usize = 8 << 10;

// The codes with which streams and connections are closed.
pub(super) const CLOSED: VarInt = VarInt::from_u32(0);
pub(super) const WRONG_NODE: VarInt = VarInt::from_u32(1);
pub(super) const NOT_LISTENING: VarInt = VarInt::from_u32(2);
pub(super) const WRONG_KEY: VarInt = VarInt::from_u32(3);

/// What a channel is for, and whom it is meant for.
#[derive(Serialize, Deserialize)]
pub(super) struct Header {
    pub(super) service: Service,
    pub(super) to: Option<MemberId>,
}

pub(super) fn channel(send: SendStream, receive: RecvStream) -> Channel {
    Channel { sender: Box::new(Sender(send)), receiver: receiver(receive) }
}

struct Sender(SendStream);

impl FrameSender for Sender {
    fn send(&mut self, parts: Vec<Bytes>) -> BoxFuture<'_, Result<(), NetworkError>> {
        Box::pin(write(&mut self.0, parts))
    }
}

pub(super) async fn write(
    send: &mut SendStream,
    mut parts: Vec<Bytes>,
) -> Result<(), NetworkError> {
    let len: usize = parts.iter().map(Bytes::len).sum();
    let prefix = u32::try_from(len).ok().filter(|_| len <= FRAME_MAX);
    let prefix = prefix.ok_or(NetworkError::Malformed)?.to_le_bytes();
    let written = if len <= JOIN_MAX {
        let mut frame = BytesMut::with_capacity(prefix.len() + len);
        frame.put_slice(&prefix);
        for part in &parts {
            frame.put_slice(part);
        }
        send.write_chunk(frame.freeze()).await
    } else {
        parts.retain(|part| !part.is_empty());
        parts.insert(0, Bytes::copy_from_slice(&prefix));
        send.write_all_chunks(&mut parts).await
    };
    written.map_err(|error| match error {
        WriteError::Stopped(code) => stream_error(code),
        WriteError::ConnectionLost(error) => connection_error(&error),
        WriteError::ClosedStream | WriteError::ZeroRttRejected => NetworkError::Closed,
    })
}

/// The frames of a stream. It keeps a partly read frame, so waiting for one can be cancelled.
pub(super) fn receiver(receive: RecvStream) -> BoxStream<'static, Result<Bytes, NetworkError>> {
    let frames = stream::try_unfold(receive, |mut receive| async move {
        let frame = read(&mut receive).await?;
        Ok(frame.map(|frame| (frame, receive)))
    });
    frames.fuse().boxed()
}

/// The next frame; `None` if the stream ended between two frames.
pub(super) async fn read(receive: &mut RecvStream) -> Result<Option<Bytes>, NetworkError> {
    let mut prefix = [0; 4];
    match receive.read_exact(&mut prefix).await {
        Err(ReadExactError::FinishedEarly(0)) => return Ok(None),
        result => result.map_err(read_error)?,
    }
    let len = u32::from_le_bytes(prefix) as usize;
    if len > FRAME_MAX {
        return Err(NetworkError::Malformed);
    }
    // Unlike `read_exact`, this needs no zeroed buffer, and copies outside the connection's lock.
    let mut frame = Vec::with_capacity(len);
    while frame.len() < len {
        let chunk = receive.read_chunk(len - frame.len(), true).await;
        let chunk = chunk.map_err(|error| read_error(error.into()))?;
        frame.extend_from_slice(&chunk.ok_or(NetworkError::Closed)?.bytes);
    }
    Ok(Some(frame.into()))
}

fn read_error(error: ReadExactError) -> NetworkError {
    match error {
        ReadExactError::ReadError(ReadError::Reset(code)) => stream_error(code),
        ReadExactError::ReadError(ReadError::ConnectionLost(error)) => connection_error(&error),
        ReadExactError::ReadError(_) | ReadExactError::FinishedEarly(_) => NetworkError::Closed,
    }
}

fn stream_error(code: VarInt) -> NetworkError {
    match code {
        WRONG_NODE => NetworkError::WrongNode,
        NOT_LISTENING => NetworkError::NotListening,
        _ => NetworkError::Closed,
    }
}

pub(super) fn connection_error(error: &ConnectionError) -> NetworkError {
    match error {
        ConnectionError::ApplicationClosed(close) if close.error_code == WRONG_KEY => {
            NetworkError::WrongKey
        }
        error if tls::is_wrong_key(error) => NetworkError::WrongKey,
        error => NetworkError::Unreachable(error.to_string()),
    }
}
