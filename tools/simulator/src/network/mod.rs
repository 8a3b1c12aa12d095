//! The network between the machines of a world, as QUIC presents it to the nodes.
//!
//! QUIC repeats lost packets, so loss appears as a delay, and a cut link holds frames back until it
//! is repaired or the connection times out. Channels overtake each other. The death of a peer goes
//! unnoticed until the timeout, or until its next process resets the connection.

mod channel;
mod endpoint;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use coffer_storage_engine::ports::World;
use coffer_storage_engine::ports::network::Service;
use tokio::sync::Notify;

use self::channel::Connection;
use self::endpoint::Endpoint;
use crate::rng::Rng;
use crate::world::Process;

/// The silence after which a connection fails.
const IDLE_TIMEOUT: Duration = Duration::from_secs(10);
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_millis(500);

/// The address of a machine.
pub(crate) fn address(host: usize) -> String {
    format!("n{host}:9002")
}

/// One direction between two machines.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Link {
    pub(crate) from: usize,
    pub(crate) to: usize,
}

impl Link {
    pub(crate) fn reversed(self) -> Self {
        Self { from: self.to, to: self.from }
    }
}

/// What is wrong with some links.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LinkFault {
    /// No packet passes.
    Cut,
    /// The frames of one service are held back, while the connection stays alive.
    Stalled(Service),
    /// Each frame takes up to this much longer.
    Delay { millis: u64 },
    /// This share of packets has to be sent again.
    Loss { percent: u64 },
}

struct Impairment {
    links: Vec<Link>,
    fault: LinkFault,
}

/// Repairs the links when it is dropped.
#[must_use]
pub(crate) struct Impaired {
    network: SimNetwork,
    id: u64,
}

impl Drop for Impaired {
    fn drop(&mut self) {
        self.network.state().impairments.remove(&self.id);
        self.network.0.repaired.notify_waiters();
    }
}

/// The network. Clones are the same network.
#[derive(Clone)]
pub(crate) struct SimNetwork(Arc<Shared>);

struct Shared {
    /// The tasks and the clock of the world, which belong to no machine.
    ports: World,
    /// Bytes that a sender may be ahead of its receiver.
    window: u32,
    latency_micros: u64,
    repaired: Notify,
    state: Mutex<State>,
}

struct State {
    rng: Rng,
    endpoints: BTreeMap<String, Endpoint>,
    connections: BTreeMap<Link, Established>,
    last_impairment: u64,
    impairments: BTreeMap<u64, Impairment>,
}

struct Established {
    connection: Arc<Connection>,
    last_heard: Duration,
}

impl State {
    fn faults(&self, link: Link) -> impl Iterator<Item = LinkFault> {
        let all = self.impairments.values();
        all.filter(move |impairment| impairment.links.contains(&link))
            .map(|impairment| impairment.fault)
    }

    /// Whether the current processes of two machines can exchange packets.
    fn is_reachable(&self, link: Link) -> bool {
        [link, link.reversed()].into_iter().all(|link| {
            let peer = self.endpoints.get(&address(link.to));
            peer.is_some_and(|peer| peer.process().is_running())
                && self.faults(link).all(|fault| fault != LinkFault::Cut)
        })
    }
}

impl SimNetwork {
    pub(crate) fn new(seed: u64, ports: World) -> Self {
        let mut rng = Rng::new(seed, "network");
        let network = Self(Arc::new(Shared {
            ports,
            window: *rng.pick(&[32 << 10, 1 << 20]),
            latency_micros: *rng.pick(&[100, 1_000, 5_000]),
            repaired: Notify::new(),
            state: Mutex::new(State {
                rng,
                endpoints: BTreeMap::new(),
                connections: BTreeMap::new(),
                last_impairment: 0,
                impairments: BTreeMap::new(),
            }),
        }));
        network.0.ports.runtime.spawn("keep-alive", Box::pin(network.clone().keep_alive()));
        network
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Gives a process the address of its machine.
    pub(crate) fn attach(&self, process: &Process) -> Endpoint {
        let endpoint = Endpoint::new(self, process.clone());
        self.state().endpoints.insert(address(process.host()), endpoint.clone());
        endpoint
    }

    pub(crate) fn impair(&self, links: Vec<Link>, fault: LinkFault) -> Impaired {
        let mut state = self.state();
        state.last_impairment += 1;
        let id = state.last_impairment;
        state.impairments.insert(id, Impairment { links, fault });
        Impaired { network: self.clone(), id }
    }

    /// Fails the connection that one machine has opened to another. Frames in flight are lost.
    pub(crate) fn reset(&self, link: Link) {
        if let Some(established) = self.state().connections.remove(&link) {
            established.connection.fail();
        }
    }

    async fn keep_alive(self) {
        loop {
            self.0.ports.runtime.sleep(KEEP_ALIVE_INTERVAL).await;
            self.expire_connections();
        }
    }

    fn expire_connections(&self) {
        let now = self.now();
        let mut state = self.state();
        let mut connections = std::mem::take(&mut state.connections);
        connections.retain(|link, Established { connection, last_heard }| {
            let lasts = if state.is_reachable(*link) {
                *last_heard = now;
                connection.has_both_ends()
            } else {
                now < *last_heard + IDLE_TIMEOUT
            };
            if !lasts {
                connection.fail();
            }
            lasts
        });
        state.connections = connections;
    }

    fn now(&self) -> Duration {
        self.0.ports.clock.monotonic()
    }

    /// When a frame that is sent now arrives, unless it is held back.
    fn arrival(&self, link: Link) -> Duration {
        let mut state = self.state();
        let mut micros = state.rng.between(self.0.latency_micros / 4, self.0.latency_micros);
        for fault in state.faults(link).collect::<Vec<_>>() {
            match fault {
                LinkFault::Delay { millis } => micros += state.rng.below(millis * 1_000),
                LinkFault::Loss { percent } => {
                    let repeats = (0..8).take_while(|_| state.rng.chance(percent, 100)).count();
                    micros += 25_000 * ((1_u64 << repeats) - 1);
                }
                LinkFault::Cut | LinkFault::Stalled(_) => {}
            }
        }
        self.now() + Duration::from_micros(micros)
    }

    fn is_blocked(&self, link: Link, service: Service) -> bool {
        let blocking = [LinkFault::Cut, LinkFault::Stalled(service)];
        self.state().faults(link).any(|fault| blocking.contains(&fault))
    }

    /// Waits until a frame has crossed a link.
    async fn cross(&self, link: Link, service: Service, mut arrival: Duration) {
        loop {
            self.0.ports.runtime.sleep(arrival.saturating_sub(self.now())).await;
            if !self.is_blocked(link, service) {
                return;
            }
            self.0.repaired.notified().await;
            // Each channel resumes with its own retransmission.
            arrival = self.now() + Duration::from_micros(self.state().rng.below(100_000));
        }
    }
}
