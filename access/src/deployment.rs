//! Facts about this server that policy conditions need. They come from the settings, and are not
//! stored.

use std::sync::{Once, OnceLock};

/// Shared by all snapshots of the directory.
#[derive(Debug)]
pub(crate) struct Deployment {
    /// The value of `aws:RequestedRegion`.
    pub(crate) region: OnceLock<Box<str>>,
    /// Limits the warning about an unknown TLS version to one log line.
    pub(crate) unknown_tls_version: Once,
}

impl Default for Deployment {
    fn default() -> Self {
        Self { region: OnceLock::new(), unknown_tls_version: Once::new() }
    }
}
