//! A second implementation of [`Drive`], which stands in for a remote one: it forwards each call to
//! another drive, and no request completes in its first poll.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use coffer_types::ExtentId;
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use futures::{FutureExt, StreamExt};

use crate::format::roster::Slot;
use crate::ports::{
    DamagedFragment, Drive, DriveError, DriveStatus, Fault, Flaw, Fragment, HeldShard, LaneNumber,
    ReadError, Receipt, Runtime, ShardKey, ShardRange, WriteClass,
};
use crate::sync::lock;

/// A request that a forwarder has received.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Request {
    pub(super) slot: Slot,
    pub(super) method: &'static str,
}

/// What all forwarders of a test share.
#[derive(Debug)]
pub(super) struct Network {
    runtime: Arc<dyn Runtime>,
    requests: Mutex<Vec<Request>>,
}

impl Network {
    pub(super) fn new(runtime: &Arc<dyn Runtime>) -> Arc<Self> {
        Arc::new(Self { runtime: Arc::clone(runtime), requests: Mutex::default() })
    }

    pub(super) fn connect(self: &Arc<Self>, target: Arc<dyn Drive>) -> Arc<dyn Drive> {
        Arc::new(Forwarder { network: Arc::clone(self), target })
    }

    /// The requests since the last call.
    pub(super) fn take_requests(&self) -> Vec<Request> {
        std::mem::take(&mut lock(&self.requests))
    }
}

#[derive(Debug)]
struct Forwarder {
    network: Arc<Network>,
    target: Arc<dyn Drive>,
}

impl Forwarder {
    fn send<'a, T: 'a>(&self, method: &'static str, call: BoxFuture<'a, T>) -> BoxFuture<'a, T> {
        lock(&self.network.requests).push(Request { slot: self.slot(), method });
        self.network.runtime.pause().then(|()| call).boxed()
    }
}

impl Drive for Forwarder {
    fn slot(&self) -> Slot {
        self.target.slot()
    }

    fn is_one_of_many(&self) -> bool {
        self.target.is_one_of_many()
    }

    fn choose_lane(&self) -> LaneNumber {
        self.target.choose_lane()
    }

    fn append(
        &self,
        lane: LaneNumber,
        fragment: Fragment,
        is_urgent: bool,
    ) -> BoxFuture<'_, Result<Receipt, DriveError>> {
        self.send("append", self.target.append(lane, fragment, is_urgent))
    }

    fn flush(&self, receipts: Vec<Receipt>) -> BoxFuture<'_, Result<(), DriveError>> {
        self.send("flush", self.target.flush(receipts))
    }

    fn write_together(&self, fragments: Vec<Fragment>) -> BoxFuture<'_, Result<(), DriveError>> {
        self.send("write_together", self.target.write_together(fragments))
    }

    fn read(&self, range: ShardRange) -> BoxFuture<'_, Result<Bytes, ReadError>> {
        self.send("read", self.target.read(range))
    }

    fn read_unverified(&self, range: ShardRange) -> BoxFuture<'_, Result<Bytes, ReadError>> {
        self.send("read_unverified", self.target.read_unverified(range))
    }

    fn stream(&self, ranges: Vec<ShardRange>) -> BoxStream<'static, Result<Bytes, ReadError>> {
        let pieces = self.target.stream(ranges);
        self.send("stream", async { pieces }.boxed()).flatten_stream().boxed()
    }

    fn held(&self, extent: ExtentId) -> BoxFuture<'_, Result<Vec<HeldShard>, ReadError>> {
        self.send("held", self.target.held(extent))
    }

    fn held_or_fail(&self, extent: ExtentId) -> BoxFuture<'_, Result<Vec<HeldShard>, DriveError>> {
        self.send("held_or_fail", self.target.held_or_fail(extent))
    }

    fn verify_shards(
        &self,
        ranges: Vec<ShardRange>,
    ) -> BoxFuture<'_, Result<BTreeMap<ExtentId, Flaw>, ReadError>> {
        self.send("verify_shards", self.target.verify_shards(ranges))
    }

    fn damaged(&self, limit: usize) -> BoxFuture<'_, Result<Vec<DamagedFragment>, DriveError>> {
        self.send("damaged", self.target.damaged(limit))
    }

    fn recheck(&self, key: ShardKey) -> BoxFuture<'_, Result<bool, ReadError>> {
        self.send("recheck", self.target.recheck(key))
    }

    fn forget_damaged(&self, key: ShardKey) -> BoxFuture<'_, Result<(), DriveError>> {
        self.send("forget_damaged", self.target.forget_damaged(key))
    }

    fn release<'a>(&'a self, extents: &'a [ExtentId]) -> BoxFuture<'a, Result<(), DriveError>> {
        self.send("release", self.target.release(extents))
    }

    fn release_shard(&self, extent: ExtentId, shard: u16) -> BoxFuture<'_, Result<(), DriveError>> {
        self.send("release_shard", self.target.release_shard(extent, shard))
    }

    fn checkpoint(&self) -> BoxFuture<'_, Result<(), DriveError>> {
        self.send("checkpoint", self.target.checkpoint())
    }

    fn abandon(&self, extents: Vec<ExtentId>) {
        self.target.abandon(extents);
    }

    fn admit(&self, class: WriteClass) -> Result<(), DriveError> {
        self.target.admit(class)
    }

    fn accepts_shards(&self) -> bool {
        self.target.accepts_shards()
    }

    fn free_bytes(&self) -> u64 {
        self.target.free_bytes()
    }

    fn live_bytes(&self) -> u64 {
        self.target.live_bytes()
    }

    fn fault(&self) -> Option<Fault> {
        self.target.fault()
    }

    fn until_failed(&self) -> BoxFuture<'_, ()> {
        self.target.until_failed()
    }

    fn status(&self) -> DriveStatus {
        self.target.status()
    }
}
