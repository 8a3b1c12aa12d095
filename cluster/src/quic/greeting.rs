//! Keeps a connection authenticated while the key files change.
//!
//! TLS checks a key only once. Closing every connection whose key is removed would fail the calls
//! in flight, and keeping them would leave a removed machine connected. So each side sends a
//! [`Greeting`] on a stream of its own, after the handshake and whenever its keys change. A
//! connection lasts as long as the two sides have a key in common.

use std::convert::Infallible;
use std::time::Duration;

use bytes::Bytes;
use coffer_storage_engine::ports::network::{NetworkError, decode, encode};
use futures::StreamExt;
use futures::stream::BoxStream;
use quinn::{Connection, SendStream, Side};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until, timeout};

use super::frames::{self, connection_error};
use super::keys::ClusterKeys;

/// How long a connection outlives its last common key, since nodes reload at different moments.
pub(super) const KEY_GRACE: Duration = Duration::from_secs(3);

/// Random for each process, so that peers notice a restart.
pub(super) type ProcessId = [u8; 16];

/// One end of a connection.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Process {
    pub(super) id: ProcessId,
    /// Its node as peers name it.
    pub(super) address: String,
}

#[derive(Serialize, Deserialize)]
struct Greeting {
    process: Process,
    /// One for each key of the sender.
    proofs: Vec<[u8; 32]>,
}

/// This node's side of the greetings.
#[derive(Clone)]
pub(super) struct Greeter {
    pub(super) process: Process,
    pub(super) keys: watch::Receiver<ClusterKeys>,
}

type Greetings = BoxStream<'static, Result<Bytes, NetworkError>>;

impl Greeter {
    /// Exchanges the first greetings, and supervises the connection from then on. A client learns
    /// only here that its key was rejected, because its handshake ends before the server's.
    pub(super) async fn greet(mut self, connection: Connection) -> Result<Process, NetworkError> {
        let mut send = connection.open_uni().await.map_err(|error| connection_error(&error))?;
        self.send(&connection, &mut send).await?;
        let receive = connection.accept_uni().await.map_err(|error| connection_error(&error))?;
        let mut greetings = frames::receiver(receive);
        let first = next(&mut greetings).await?;
        let process = first.process.clone();
        tokio::spawn(async move {
            let Err(error) = self.supervise(&connection, &mut send, &mut greetings, first).await;
            let address = connection.remote_address();
            tracing::debug!(%address, %error, "a cluster connection ended");
            let is_revoked = error == NetworkError::WrongKey;
            connection.close(if is_revoked { frames::WRONG_KEY } else { frames::CLOSED }, b"");
        });
        Ok(process)
    }

    async fn supervise(
        mut self,
        connection: &Connection,
        send: &mut SendStream,
        greetings: &mut Greetings,
        mut latest: Greeting,
    ) -> Result<Infallible, NetworkError> {
        let challenge = challenge(connection, !connection.side())?;
        let mut deadline = None;
        loop {
            let expected = self.keys.borrow().proofs(&challenge);
            // `blake3::Hash` compares in constant time.
            let shares_key = latest.proofs.iter().any(|proof| expected.contains(&(*proof).into()));
            deadline = (!shares_key).then(|| deadline.unwrap_or(Instant::now() + KEY_GRACE));
            tokio::select! {
                biased;
                () = sleep_until(deadline.unwrap_or_else(Instant::now)), if !shares_key => {
                    return Err(NetworkError::WrongKey);
                }
                changed = self.keys.changed() => {
                    changed.map_err(|_| NetworkError::Closed)?;
                    // A peer that does not read must not delay the check of its keys.
                    let sent = timeout(KEY_GRACE, self.send(connection, send)).await;
                    sent.unwrap_or(Err(NetworkError::Closed))?;
                }
                greeting = next(greetings) => latest = greeting?,
            }
        }
    }

    async fn send(
        &mut self,
        connection: &Connection,
        send: &mut SendStream,
    ) -> Result<(), NetworkError> {
        let challenge = challenge(connection, connection.side())?;
        let proofs = self.keys.borrow_and_update().proofs(&challenge);
        let proofs = proofs.into_iter().map(Into::into).collect();
        frames::write(send, vec![encode(&Greeting { process: self.process.clone(), proofs })]).await
    }
}

async fn next(greetings: &mut Greetings) -> Result<Greeting, NetworkError> {
    decode(&greetings.next().await.ok_or(NetworkError::Closed)??)
}

/// Unique to one side of one connection, so that a proof can be neither replayed nor reflected.
fn challenge(connection: &Connection, sender: Side) -> Result<[u8; 32], NetworkError> {
    let mut challenge = [0; 32];
    let side = if sender.is_client() { b"client" } else { b"server" };
    connection
        .export_keying_material(&mut challenge, b"EXPORTER-coffer-key-proof", side)
        .map_err(|_| NetworkError::Closed)?;
    Ok(challenge)
}
