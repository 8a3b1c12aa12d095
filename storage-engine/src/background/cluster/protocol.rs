//! The messages of [`Service::Maintenance`](crate::ports::network::Service::Maintenance).
//!
//! A channel carries one request at a time. A request is one frame: a [`Request`] in postcard, then
//! the payloads of its fragments, if it has any. The response is a `Result<Response, Rejected>`.
//! **The order of variants and fields is part of the protocol.**

use bytes::Bytes;
use coffer_types::{ExtentId, GroupId, WriterEpoch};
use serde::{Deserialize, Serialize};

use crate::format::redundancy_mark::ClusterMark;
use crate::format::roster::Slot;
use crate::model::all_groups;
use crate::ports::{Fragment, HeldShard, ShardKey};
use crate::store::maintenance::{NodeRevision, Summary};

/// A command of a group. Its index is the same on all nodes.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct GroupPosition {
    pub(super) group: GroupId,
    pub(super) index: u64,
}

impl GroupPosition {
    pub(super) fn is_valid(self) -> bool {
        all_groups().any(|group| group == self.group)
    }
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Request {
    /// Asks for a [`NodeReport`].
    Poll { summary: Option<Box<Summary>>, epoch_floor: WriterEpoch },
    /// Asks which of these extents are still being read, once the node has applied their deletions.
    Leases { deleted_at: Vec<GroupPosition>, extents: Vec<ExtentId> },
    /// A request of the rebalancer.
    Fenced(FencedRequest),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Response {
    Report(NodeReport),
    Leased(Vec<ExtentId>),
    /// Without the drives that have failed to do their part.
    Drives(Vec<DriveResponse>),
}

/// Why a node has not executed a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub(super) enum Rejected {
    #[error("the request is outdated")]
    Outdated,
    #[error("the node is busy or catching up")]
    Busy,
    #[error("the node cannot read the request")]
    Malformed,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct NodeReport {
    pub(super) revision: NodeRevision,
    /// Whether it reaches all drives, and has all copies of its metadata.
    pub(super) is_sound: bool,
    /// Whether it has served clients since the last poll.
    pub(super) is_busy: bool,
    pub(super) epoch_floor: WriterEpoch,
}

/// Orders the requests of all rebalancers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct FencingToken {
    pub(super) term: u64,
    pub(super) number: u64,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct FencedRequest {
    pub(super) token: FencingToken,
    /// The receiver's start number. A restart forgets the last token, so it voids all requests.
    pub(super) start: u32,
    /// The leader's position in the consensus log, so that the receiver knows the same topology.
    pub(super) applied: u64,
    /// The group of the extents, and what the leader had applied after it read their rows.
    pub(super) position: GroupPosition,
    pub(super) drives: Vec<DriveRequest>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct DriveRequest {
    pub(super) slot: Slot,
    pub(super) operation: Operation,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Operation {
    /// Returns all shards of these extents.
    List(Vec<ExtentId>),
    /// Reads shards from the device. Later lists show the damaged ones as not whole.
    Verify(Vec<ShardId>),
    /// Appends and flushes fragments.
    Write(Vec<WireFragment>),
    /// Makes the drive index durable.
    Checkpoint,
    /// Releases shards that their rows do not name.
    Release(Vec<ShardId>),
    /// Fails unless the drive holds this mark.
    CheckMark(ClusterMark),
    /// Replaces any mark with one that covers nothing yet.
    ResetMark(ClusterMark),
    /// Replaces a mark durably, if the drive holds it and its node has this [`NodeRevision::drives`].
    AdvanceMark { from: ClusterMark, to: ClusterMark, drives: u64 },
    /// Drops the mark durably if it covers this epoch.
    Unmark(WriterEpoch),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct DriveResponse {
    pub(super) slot: Slot,
    /// Empty unless the operation was a list.
    pub(super) shards: Vec<ListedShard>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct ShardId {
    pub(super) extent: ExtentId,
    pub(super) shard: u16,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct ListedShard {
    pub(super) id: ShardId,
    /// Its length, if it is complete and not known to be damaged.
    pub(super) whole_len: Option<u64>,
}

impl ListedShard {
    pub(super) fn new(extent: ExtentId, held: HeldShard) -> Self {
        let id = ShardId { extent, shard: held.shard };
        Self { id, whole_len: held.len.filter(|_| held.is_whole) }
    }
}

/// A [`Fragment`] whose payload follows the request, so that it is not copied.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct WireFragment {
    pub(super) id: ShardId,
    number: u32,
    shard_offset: u32,
    last: bool,
    checksums: Vec<u64>,
    len: usize,
    #[serde(skip)]
    payload: Vec<Bytes>,
}

impl WireFragment {
    pub(super) fn new(fragment: Fragment) -> Self {
        let len = fragment.len();
        let Fragment { key, shard_offset, last, payload, checksums, .. } = fragment;
        let id = ShardId { extent: key.extent, shard: key.shard };
        Self { id, number: key.fragment, shard_offset, last, checksums, len, payload }
    }

    pub(super) fn into_fragment(self, group: GroupId) -> Fragment {
        let Self { id, number, shard_offset, last, checksums, payload, .. } = self;
        let key = ShardKey { extent: id.extent, shard: id.shard, fragment: number };
        Fragment { key, group, shard_offset, last, payload, checksums }
    }
}

impl Request {
    /// The parts of its frame.
    pub(super) fn encode(mut self) -> Vec<Bytes> {
        let mut parts = vec![crate::ports::network::encode(&self)];
        parts.extend(self.fragments().flat_map(|fragment| std::mem::take(&mut fragment.payload)));
        parts
    }

    /// Also verifies the payloads: the shards that they replace may be released soon.
    pub(super) fn decode(frame: &Bytes) -> Result<Self, Rejected> {
        let (mut request, mut rest) =
            postcard::take_from_bytes::<Self>(frame).map_err(|_| Rejected::Malformed)?;
        for fragment in request.fragments() {
            let payload = rest.split_off(..fragment.len).ok_or(Rejected::Malformed)?;
            if payload.is_empty() || crate::format::block_checksums(payload) != fragment.checksums {
                return Err(Rejected::Malformed);
            }
            fragment.payload = vec![frame.slice_ref(payload)];
        }
        Ok(request)
    }

    fn fragments(&mut self) -> impl Iterator<Item = &mut WireFragment> {
        let drives = match self {
            Self::Fenced(fenced) => fenced.drives.as_mut_slice(),
            Self::Poll { .. } | Self::Leases { .. } => &mut [],
        };
        drives.iter_mut().flat_map(|drive| match &mut drive.operation {
            Operation::Write(fragments) => fragments.as_mut_slice(),
            _ => &mut [],
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn write_frame() -> Bytes {
        let fragment = |bytes: &'static [u8]| {
            WireFragment::new(Fragment {
                key: ShardKey::whole(ExtentId { epoch: WriterEpoch(1), counter: 2 }, 0),
                group: GroupId(1),
                shard_offset: 0,
                last: true,
                payload: bytes.chunks(2).map(Bytes::from_static).collect(),
                checksums: crate::format::block_checksums(bytes),
            })
        };
        let operation = Operation::Write(vec![fragment(b"first"), fragment(b"second")]);
        let request = Request::Fenced(FencedRequest {
            token: FencingToken { term: 3, number: 4 },
            start: 5,
            applied: 8,
            position: GroupPosition { group: GroupId(1), index: 6 },
            drives: vec![DriveRequest { slot: 7, operation }],
        });
        request.encode().concat().into()
    }

    #[test]
    fn payloads_return_to_their_fragments() {
        let mut request = Request::decode(&write_frame()).expect("it is intact");
        let payloads: Vec<_> = request.fragments().map(|wire| wire.payload.concat()).collect();
        assert_eq!(payloads, [&b"first"[..], b"second"]);
    }

    #[test]
    fn truncated_frames_and_changed_payloads_are_rejected() {
        let frame = write_frame();
        for len in 0..frame.len() {
            assert_eq!(Request::decode(&frame.slice(..len)).err(), Some(Rejected::Malformed));
        }
        let mut changed = frame.to_vec();
        changed[frame.len() - 1] ^= 1;
        assert_eq!(Request::decode(&changed.into()).err(), Some(Rejected::Malformed));
    }
}
