//! A one-time sign-in link.

use coffer_types::Timestamp;

use super::session::Who;

/// A link that nobody has used yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct UnusedLink {
    /// Whom it signs in.
    pub(crate) who: Who,
    /// Until when it works.
    pub(crate) ends: Timestamp,
}
