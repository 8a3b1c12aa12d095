//! Progress on standard error: one line that is updated in place on a terminal, and a line now and
//! then in a log.

use std::io::{self, IsTerminal, Write};
use std::time::{Duration, Instant};

use super::terminal::one_line;

/// How often commands ask the server for progress.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// How often progress is written if standard error is not a terminal.
const LOG_INTERVAL: Duration = Duration::from_secs(10);

/// A progress line, which is erased when it is dropped. Write errors are ignored.
pub(crate) struct ProgressLine {
    logged: Instant,
}

impl ProgressLine {
    pub(crate) fn new() -> Self {
        Self { logged: Instant::now() }
    }

    pub(crate) fn show(&mut self, text: &str) {
        let text = one_line(text);
        if io::stderr().is_terminal() {
            let _ = write!(io::stderr(), "\r{text}\x1b[K");
        } else if self.logged.elapsed() >= LOG_INTERVAL && !text.is_empty() {
            self.logged = Instant::now();
            let _ = writeln!(io::stderr(), "{text}");
        }
    }

    /// Erases the line, so that a message can take its place.
    pub(crate) fn clear(&mut self) {
        self.show("");
    }
}

impl Drop for ProgressLine {
    fn drop(&mut self) {
        self.clear();
    }
}
