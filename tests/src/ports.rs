//! Ports for the servers that a test starts.
//!
//! A port is chosen before its server starts, and is unbound whenever that server is stopped, so
//! probing alone would let a test in another process take it. Each process therefore reserves blocks
//! of ports, by keeping a socket bound to the first port of the block until it exits.

use std::net::{Ipv4Addr, TcpListener};
use std::ops::Range;
use std::sync::Mutex;

/// Above the ports of the test scripts, and below those of outgoing connections.
const FIRST: u16 = 20_000;
const BLOCKS: u16 = 240;
const BLOCK_SIZE: u16 = 50;

struct Reserved {
    sockets: Vec<TcpListener>,
    unused: Range<u16>,
}

impl Reserved {
    const fn new() -> Self {
        Self { sockets: Vec::new(), unused: 0..0 }
    }

    fn take(&mut self) -> u16 {
        loop {
            if let Some(port) = self.unused.find(|port| bind(*port).is_some()) {
                return port;
            }
            self.reserve_block();
        }
    }

    fn reserve_block(&mut self) {
        // Processes begin at different blocks, so that one rarely gets the ports of its predecessor.
        let start = u16::try_from(std::process::id() % u32::from(BLOCKS)).expect("below BLOCKS");
        let mut firsts = (start..start + BLOCKS).map(|block| FIRST + block % BLOCKS * BLOCK_SIZE);
        let block = firsts.find_map(|first| Some((first, bind(first)?)));
        let (first, socket) = block.expect("all blocks of ports are reserved");
        self.sockets.push(socket);
        self.unused = first + 1..first + BLOCK_SIZE;
    }
}

fn bind(port: u16) -> Option<TcpListener> {
    TcpListener::bind((Ipv4Addr::LOCALHOST, port)).ok()
}

/// A free port that no other call in any running test returns.
pub fn free_port() -> u16 {
    static RESERVED: Mutex<Reserved> = Mutex::new(Reserved::new());
    RESERVED.lock().expect("no earlier call panicked").take()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn two_processes_get_distinct_ports() {
        let (mut one, mut other) = (Reserved::new(), Reserved::new());
        let ports: BTreeSet<_> = (0..BLOCK_SIZE).flat_map(|_| [one.take(), other.take()]).collect();
        assert_eq!(ports.len(), usize::from(2 * BLOCK_SIZE));
    }
}
