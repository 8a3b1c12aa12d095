//! Clients that send random requests to random nodes, whether those are ready or not.

use std::sync::Arc;
use std::time::Duration;

use coffer_storage_engine::Engine;
use futures::future::{abortable, join_all};

use super::objects::{PLAIN, VERSIONED};
use super::options::ClusterScenario;
use super::requests::{Method, Request};
use super::testbed::Testbed;
use crate::scenario::{Checked, wrong};

const CLIENTS: usize = 4;
/// Clients pause ten times as long once the history has this many times `--ops` operations.
const BUSY_FACTOR: u64 = 2;

impl Testbed {
    pub(super) fn request_to(
        &self,
        number: usize,
        engine: Engine,
        method: Method,
        key: &str,
    ) -> Request {
        let machine = self.machine(number);
        Request {
            method,
            key: key.to_owned(),
            stall: Duration::ZERO,
            engine,
            process: machine.process.clone(),
            leader_lock: Arc::clone(&machine.leader_lock),
            ledger: self.ledger.clone(),
            clock: Arc::clone(&self.ports.clock),
            called: self.world.now(),
        }
    }

    /// A request, if the node runs.
    pub(super) fn request(&self, number: usize, method: Method, key: &str) -> Option<Request> {
        Some(self.request_to(number, self.node(number)?.engine().clone(), method, key))
    }

    /// Sends a request without waiting for its response.
    pub(super) fn launch(&self, number: usize, method: Method, key: &str, stall_millis: u64) {
        if let Some(request) = self.request(number, method, key) {
            let request = Request { stall: Duration::from_millis(stall_millis), ..request };
            drop(self.spawn_on(number, request.run()));
        }
    }

    /// Sends a request, and fails unless it succeeds.
    pub(super) async fn call(&self, number: usize, method: Method, key: &str) -> Checked {
        if let Some(request) = self.request(number, method, key)
            && self.within(60_000, self.spawn_on(number, request.run())).await == Some(Some(true))
        {
            return Ok(());
        }
        wrong(format!("{method:?} {key} fails on n{number} at {:.3?}", self.world.now()))
    }

    /// Says whether requests that begin from now on must succeed.
    pub(super) fn expect_availability(&self, is_expected: bool) {
        self.ledger.lock().available_since = is_expected.then(|| self.world.now());
    }

    /// Lets all clients send requests, and returns while those are in progress.
    pub(super) async fn stir(&self) {
        self.burst.notify_waiters();
        self.sleep_millis(0..=self.pick(&[5, 20, 60])).await;
    }

    /// Never ends.
    pub(super) async fn run_clients(&self) -> Checked {
        join_all((0..CLIENTS).map(|_| self.run_client())).await;
        Ok(())
    }

    async fn run_client(&self) {
        loop {
            let done: usize = self.ledger.lock().history.values().map(Vec::len).sum();
            let is_busy = (done as u64) < BUSY_FACTOR * self.options.operations;
            let pause = self.draw(0..=if is_busy { 4_000 } else { 40_000 });
            self.within(pause, self.burst.notified()).await;
            for _ in 0..self.draw(1..=4) {
                self.random_request().await;
            }
        }
    }

    async fn random_request(&self) {
        let mut number = self.pick(&self.members());
        let method = match self.draw(0..=19) {
            0..=6 => Method::Get,
            7..=11 => Method::Put,
            12..=14 => Method::PutIf,
            15 | 16 => Method::Delete,
            17 | 18 => Method::Update,
            _ => self.pick(&[Method::CreateBucket, Method::DeleteBucket]),
        };
        let needs_leader =
            matches!(method, Method::Update | Method::CreateBucket | Method::DeleteBucket);
        if needs_leader && self.chance(3, 4) {
            number = self.leader().unwrap_or(number);
        }
        let Some(mut request) = self.request(number, method, &self.random_key(method)) else {
            return;
        };
        let is_slow = match method {
            Method::Get if self.scenario == ClusterScenario::Calm => self.chance(1, 2),
            Method::Get | Method::Update => self.chance(1, 6),
            _ => self.chance(1, 20),
        };
        if is_slow {
            request.stall = Duration::from_millis(self.draw(1..=8_000));
        }
        // The server drops a request whose client disconnects, unless it holds the leader's lock.
        let disconnects = !needs_leader && self.chance(1, 25);
        let (run, handle) = abortable(request.run());
        let timeout = self.draw(if disconnects { 0..=20 } else { 300..=1_000 });
        if self.within(timeout, self.spawn_on(number, run)).await.is_none() && disconnects {
            handle.abort();
        }
    }

    pub(super) fn random_key(&self, method: Method) -> String {
        let prefix = match method {
            Method::CreateBucket | Method::DeleteBucket => return "scratch".to_owned(),
            Method::Update => format!("{PLAIN}/locked"),
            _ => format!("{}/k{}", self.pick(&[PLAIN, VERSIONED]), self.draw(0..=1)),
        };
        self.ledger.lock().usable_key(&prefix)
    }
}
