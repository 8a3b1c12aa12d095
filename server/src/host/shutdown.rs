//! The order of stopping: what the listeners watch, and the signals that begin it.
//!
//! ```text
//! Running ──SIGTERM, SIGINT──► Draining ──grace over──► Cut ──engine closed──► exit 0
//!              ready: 503        no new connections       connections dropped
//!    └─ another signal after more than a second, or too slow: exit 1 from any stage
//! ```
//! Signals are handled on a thread with a runtime of its own, so that the process can exit even if
//! its work is blocked by a drive that hangs or a log that is not read. Nothing is lost then,
//! because what was acknowledged is on the drive; the next start replays it.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use tokio::runtime::Builder;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::watch;
use tokio::time::Instant;

use crate::host::stdio::{LAST_WORDS, Outlet};

/// Time for the engine to close, after the grace of running requests.
const CLOSE_MAX: Duration = Duration::from_secs(30);
/// Supervisors, shells and `make` may send one signal twice. So a second one counts only after this
/// time.
const SAME_SIGNAL: Duration = Duration::from_secs(1);

/// How far stopping has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Stage {
    /// Connections are accepted.
    Running,
    /// No new connections are accepted; running requests finish.
    Draining,
    /// Connections are dropped.
    Cut,
}

/// Sets the stage, for all that watch it.
#[derive(Debug)]
pub(crate) struct Stopper(watch::Sender<Stage>);

/// Watches the stage.
#[derive(Clone, Debug)]
pub(crate) struct Stopping(watch::Receiver<Stage>);

/// Creates the two sides of a stage: one sets it, the other watches it.
pub(crate) fn stages() -> (Stopper, Stopping) {
    let (tell, see) = watch::channel(Stage::Running);
    (Stopper(tell), Stopping(see))
}

impl Stopper {
    /// Moves on; a stage never goes back.
    pub(crate) fn advance(&self, to: Stage) {
        self.0.send_if_modified(|stage| {
            let moves = to > *stage;
            if moves {
                *stage = to;
            }
            moves
        });
    }
}

impl Stopping {
    /// Completes when the stage is at least this one, or the sender is gone.
    pub(crate) async fn reached(&mut self, least: Stage) {
        // An error means that the sender is gone, which is the end as well.
        let _ = self.0.wait_for(|stage| *stage >= least).await;
    }
}

/// What a signal means to a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Heard {
    /// A signal to stop, with its name.
    Stop(&'static str),
    /// SIGHUP: the terminal was closed, or files should be read again.
    HangUp,
}

/// The request to stop, for the code that has to finish its work.
#[derive(Debug)]
pub(crate) struct StopRequest {
    orderly: Arc<AtomicBool>,
    asked: watch::Receiver<Option<&'static str>>,
}

impl StopRequest {
    /// From now on, a signal begins an orderly stop. Before this call it ends the process at once:
    /// nothing was acknowledged yet, and an index that is only partly opened must not be closed,
    /// because closing would make it durable.
    pub(crate) fn in_order_from_now(&self) {
        self.orderly.store(true, Ordering::Relaxed);
    }

    /// Waits for the first signal and returns its name.
    pub(crate) async fn wait(&mut self) -> &'static str {
        match self.asked.wait_for(Option::is_some).await {
            Ok(signal) => signal.unwrap_or_default(),
            Err(_) => "the end of the thread that hears signals",
        }
    }
}

/// The part that handles signals.
struct Attendant {
    orderly: Arc<AtomicBool>,
    ask: watch::Sender<Option<&'static str>>,
    /// Maximum time from the first signal to the end of the process.
    patience: Duration,
    /// Whether SIGHUP makes another task read the certificate again.
    reloads: bool,
}

/// Replaces the default action of signals, which is to end the process at once. `grace` is the time
/// for running requests to finish; `reloads` says whether SIGHUP reloads the certificate.
pub(crate) fn hear_signals(grace: Duration, reloads: bool, log: Outlet) -> io::Result<StopRequest> {
    let orderly = Arc::new(AtomicBool::new(false));
    let (ask, asked) = watch::channel(None);
    let patience = grace + CLOSE_MAX;
    let attendant = Attendant { orderly: Arc::clone(&orderly), ask, patience, reloads };
    let runtime = Builder::new_current_thread().enable_all().build()?;
    let mut signals = {
        let _entered = runtime.enter();
        Signals::install()?
    };
    thread::Builder::new().name("signals".to_owned()).spawn(move || {
        let code = runtime.block_on(attendant.attend(async || signals.next().await));
        log.flush(LAST_WORDS);
        std::process::exit(code);
    })?;
    Ok(StopRequest { orderly, asked })
}

struct Signals {
    terminate: Signal,
    interrupt: Signal,
    hang_up: Signal,
}

impl Signals {
    fn install() -> io::Result<Self> {
        Ok(Self {
            terminate: signal(SignalKind::terminate())?,
            interrupt: signal(SignalKind::interrupt())?,
            hang_up: signal(SignalKind::hangup())?,
        })
    }

    async fn next(&mut self) -> Heard {
        tokio::select! {
            _ = self.terminate.recv() => Heard::Stop("SIGTERM"),
            _ = self.interrupt.recv() => Heard::Stop("SIGINT"),
            _ = self.hang_up.recv() => Heard::HangUp,
        }
    }
}

impl Attendant {
    /// Handles signals until the process has to end without waiting for its work; returns its exit
    /// code.
    async fn attend(self, mut next: impl AsyncFnMut() -> Heard) -> i32 {
        let signal = loop {
            match next().await {
                Heard::Stop(signal) => break signal,
                Heard::HangUp if self.reloads => {}
                Heard::HangUp => {
                    tracing::info!("SIGHUP: without TLS there is nothing to reload");
                }
            }
        };
        if !self.orderly.load(Ordering::Relaxed) {
            tracing::info!(signal, "stopped before the store was open");
            return 0;
        }
        let begun = Instant::now();
        self.ask.send_replace(Some(signal));
        let asked_again = async {
            loop {
                match next().await {
                    Heard::Stop(signal) if begun.elapsed() >= SAME_SIGNAL => return signal,
                    Heard::Stop(_) | Heard::HangUp => {}
                }
            }
        };
        match tokio::time::timeout(self.patience, asked_again).await {
            Ok(signal) => {
                tracing::warn!(signal, "stopped at once; the next start replays the log");
            }
            Err(_) => {
                let seconds = self.patience.as_secs();
                tracing::error!(
                    seconds,
                    "the server did not shut down in time, so the process ends now; all \
                     acknowledged writes are on the drive, and the next start replays them"
                );
            }
        }
        1
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Sends signals at the given seconds to a server that never finishes. Returns the exit code,
    /// the second at which it ended, and whether an orderly stop was requested.
    async fn play(orderly: bool, signals: &[(u64, Heard)]) -> (i32, u64, bool) {
        let (ask, asked) = watch::channel(None);
        let attendant = Attendant {
            orderly: Arc::new(AtomicBool::new(orderly)),
            ask,
            patience: Duration::from_secs(50),
            reloads: false,
        };
        let begun = Instant::now();
        let mut signals = signals.iter();
        let code = attendant
            .attend(async || match signals.next() {
                Some((second, heard)) => {
                    tokio::time::sleep_until(begun + Duration::from_secs(*second)).await;
                    *heard
                }
                None => std::future::pending().await,
            })
            .await;
        (code, begun.elapsed().as_secs(), asked.borrow().is_some())
    }

    #[tokio::test(start_paused = true)]
    async fn a_server_that_hangs_ends_at_its_time_or_when_asked_again() {
        let stop = Heard::Stop("SIGTERM");
        assert_eq!(play(true, &[(3, stop)]).await, (1, 53, true));
        assert_eq!(
            play(true, &[(3, stop), (3, stop)]).await,
            (1, 53, true),
            "sent twice, meant once"
        );
        assert_eq!(play(true, &[(3, stop), (3, stop), (5, stop)]).await, (1, 5, true));
        assert_eq!(play(true, &[(3, stop), (6, Heard::HangUp)]).await, (1, 53, true));
    }

    #[tokio::test(start_paused = true)]
    async fn a_start_that_hangs_ends_at_once_and_a_hang_up_ends_nothing() {
        let stop = Heard::Stop("SIGINT");
        assert_eq!(play(false, &[(1, Heard::HangUp), (7, stop)]).await, (0, 7, false));
    }
}
