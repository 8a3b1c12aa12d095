//! The messages between a node and the drives of another.
//!
//! A frame is a batch: a postcard list of headers (request id, payload length, message), followed by
//! the payloads in the same order. Payloads stay outside postcard so that they are not copied. The
//! order of variants and fields is part of the protocol; new variants need a new cluster level.
//!
//! Drives are named by id, not by slot, so a node that lags behind the topology can still respond.

use bytes::Bytes;
use coffer_types::{DriveId, ExtentId, GroupId};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

use crate::ports::network::{self, NetworkError};
use crate::ports::{DriveError, Fragment, ReadError, ShardKey, ShardRange};

/// A batch ends with the message that takes it past this many payload bytes.
const BATCH_BYTES: usize = 128 << 10;
const BATCH_MESSAGES: usize = 256;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Request {
    /// Responds with the verified bytes as its payload.
    Read { drive: DriveId, range: ShardRange },
    /// Makes the payload, a fragment of a small object, durable.
    Store { to: Destination, fragment: FragmentHeader },
    /// The next fragment of an upload on this channel. The response to the last fragment confirms
    /// that all of them are durable; the other responses only mean that they were queued.
    Append { upload: u64, to: Destination, fragment: FragmentHeader },
    /// Lists the shards of an extent on all drives of the node.
    Locate(ExtentId),
    /// Removes extents that no command will ever name.
    Abandon(Vec<ExtentId>),
    /// Like `Read`, for a part of a block, which the caller verifies.
    ReadUnverified { drive: DriveId, range: ShardRange },
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Response {
    Done,
    Located(Vec<LocatedShard>),
    ReadFailed(ReadError),
    WriteFailed(DriveError),
}

/// The drive that a write goes to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Destination {
    pub(super) drive: DriveId,
    /// Whether it may use the space that is kept free for the log.
    pub(super) is_urgent: bool,
}

/// A shard whose last fragment a drive has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LocatedShard {
    pub(crate) drive: DriveId,
    pub(crate) shard: u16,
    pub(crate) len: u64,
}

/// A [`Fragment`] without its payload.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct FragmentHeader {
    extent: ExtentId,
    shard: u16,
    number: u32,
    group: GroupId,
    shard_offset: u32,
    last: bool,
    checksums: Vec<u64>,
}

impl FragmentHeader {
    pub(super) fn of(fragment: &Fragment) -> Self {
        Self {
            extent: fragment.key.extent,
            shard: fragment.key.shard,
            number: fragment.key.fragment,
            group: fragment.group,
            shard_offset: fragment.shard_offset,
            last: fragment.last,
            checksums: fragment.checksums.clone(),
        }
    }

    /// Checks the payload, because a drive stores checksums as it gets them.
    pub(super) fn with_payload(self, payload: Bytes) -> Result<Fragment, DriveError> {
        let Self { extent, shard, number, group, shard_offset, last, checksums } = self;
        if payload.is_empty() || crate::format::block_checksums(&payload) != checksums {
            return Err(DriveError::NotNow("a fragment was corrupted in transit".to_owned()));
        }
        let key = ShardKey { extent, shard, fragment: number };
        Ok(Fragment { key, group, shard_offset, last, payload: vec![payload], checksums })
    }
}

#[derive(Serialize, Deserialize)]
struct Header<T> {
    id: u64,
    payload_len: usize,
    body: T,
}

/// One request or response of a batch.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Message<T> {
    pub(super) id: u64,
    pub(super) body: T,
    pub(super) payload: Bytes,
}

/// The parts of the frame that carries a batch.
pub(super) fn encode<T: Serialize>(batch: Vec<Message<T>>) -> Vec<Bytes> {
    let mut parts = vec![Bytes::new()];
    let mut headers = Vec::with_capacity(batch.len());
    for Message { id, body, payload } in batch {
        headers.push(Header { id, payload_len: payload.len(), body });
        if !payload.is_empty() {
            parts.push(payload);
        }
    }
    parts[0] = network::encode(&headers);
    parts
}

pub(super) fn decode<T: DeserializeOwned>(frame: &Bytes) -> Result<Vec<Message<T>>, NetworkError> {
    let (headers, rest): (Vec<Header<T>>, _) =
        postcard::take_from_bytes(frame).map_err(|_| NetworkError::Malformed)?;
    let mut payloads = frame.slice(frame.len() - rest.len()..);
    let message = |Header { id, payload_len, body }| {
        if payload_len > payloads.len() {
            return Err(NetworkError::Malformed);
        }
        Ok(Message { id, body, payload: payloads.split_to(payload_len) })
    };
    headers.into_iter().map(message).collect()
}

/// Waits for one item, and adds those that are already queued. `None` once the queue has ended.
pub(super) async fn next_batch<I, T>(
    queue: &mut mpsc::Receiver<I>,
    mut message: impl FnMut(I) -> Message<T>,
) -> Option<Vec<Message<T>>> {
    let first = message(queue.recv().await?);
    let mut bytes = first.payload.len();
    let mut batch = vec![first];
    while bytes < BATCH_BYTES
        && batch.len() < BATCH_MESSAGES
        && let Ok(item) = queue.try_recv()
    {
        let next = message(item);
        bytes += next.payload.len();
        batch.push(next);
    }
    Some(batch)
}

#[cfg(test)]
mod tests {
    use coffer_types::WriterEpoch;
    use proptest::prelude::*;

    use super::*;

    const EXTENT: ExtentId = ExtentId { epoch: WriterEpoch(7), counter: 300 };

    fn batch() -> Vec<Message<Request>> {
        vec![
            Message { id: 1, body: Request::Locate(EXTENT), payload: "ab".into() },
            Message { id: 2, body: Request::Abandon(vec![EXTENT]), payload: "c".into() },
        ]
    }

    #[test]
    fn golden_frame() {
        let golden = [2, 1, 2, 3, 7, 172, 2, 2, 1, 4, 1, 7, 172, 2, b'a', b'b', b'c'];
        assert_eq!(encode(batch()).concat(), golden);
        assert_eq!(decode(&Bytes::copy_from_slice(&golden)), Ok(batch()));
    }

    #[test]
    fn a_truncated_frame_is_rejected() {
        let frame = Bytes::from(encode(batch()).concat());
        for len in 0..frame.len() {
            assert_eq!(decode::<Request>(&frame.slice(..len)), Err(NetworkError::Malformed));
        }
    }

    #[test]
    fn a_payload_must_match_its_checksums() {
        let header = FragmentHeader {
            extent: EXTENT,
            shard: 0,
            number: 0,
            group: GroupId(1),
            shard_offset: 0,
            last: true,
            checksums: crate::format::block_checksums(b"right"),
        };
        assert!(header.clone().with_payload("wrong".into()).is_err());
        let fragment = header.clone().with_payload("right".into()).expect("it matches");
        assert_eq!(FragmentHeader::of(&fragment), header);
    }

    proptest! {
        #[test]
        fn whatever_decodes_survives_a_round_trip(
            bytes in proptest::collection::vec(prop_oneof![4 => 0..5_u8, 1 => any::<u8>()], 0..80),
        ) {
            let frame = Bytes::from(bytes);
            if let Ok(batch) = decode::<Request>(&frame) {
                prop_assert_eq!(decode::<Request>(&encode(batch).concat().into()), decode(&frame));
            }
        }
    }
}
