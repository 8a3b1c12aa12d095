//! A server that is this program itself, in a process of its own: it listens on a free port of
//! loopback, and ends with the process that started it.

use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::net::SocketAddr;
use std::process::{Child, Command, Stdio};

use anyhow::Context as _;

use crate::load::Endpoint;

/// The server, as the process that started it sees it. It is killed when dropped.
pub struct ChildServer {
    child: Child,
    endpoint: Endpoint,
}

impl ChildServer {
    /// Starts `command`, which must call [`announce`].
    pub fn start(mut command: Command) -> anyhow::Result<Self> {
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
        let mut line = String::new();
        let out = child.stdout.take().context("the child has no output")?;
        BufReader::new(out).read_line(&mut line)?;
        let address: SocketAddr = line.trim().parse().context("the child did not start")?;
        let endpoint = Endpoint { address, credentials: None, region: String::new(), tls: None };
        Ok(Self { child, endpoint })
    }

    /// Where it listens.
    pub fn endpoint(&self) -> &Endpoint {
        &self.endpoint
    }

    /// Its process.
    pub fn pid(&self) -> u32 {
        self.child.id()
    }
}

impl Drop for ChildServer {
    fn drop(&mut self) {
        // It may have ended by itself; either way it is gone afterwards.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// The server calls this once it listens, to print its address. From then on its process ends when
/// its standard input does, so that it never outlives the process that started it.
pub fn announce(address: SocketAddr) -> io::Result<()> {
    std::thread::spawn(|| {
        let _ = io::stdin().read_to_end(&mut Vec::new());
        std::process::exit(0);
    });
    let mut out = io::stdout();
    writeln!(out, "{address}")?;
    out.flush()
}
