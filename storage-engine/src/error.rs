//! What a failed call means to its caller. Each operation has its own precise error type;
//! [`ErrorKind`] says what the caller can do about it.

/// What the caller can do about an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// The named thing does not exist.
    NotFound,
    /// It exists already, or another change came first.
    Conflict,
    /// A condition of the caller did not hold.
    Precondition,
    /// The input is wrong; the same call will fail again.
    Invalid,
    /// Out of space or over a limit; free something, then try again.
    Full,
    /// Temporarily unavailable; try again.
    Unavailable,
    /// Stored bytes do not match their checksum.
    Corrupt,
    /// A defect; it is logged, and an operator has to look at it.
    Internal,
}

/// An error with its causes, for a log line or a message that leaves the engine.
pub(crate) fn chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(error) = cause {
        text.push_str(": ");
        text.push_str(&error.to_string());
        cause = error.source();
    }
    text
}

/// Why an engine did not start. Each message says what to do.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// Anything that keeps the engine from serving; the text is one sentence with its remedy.
    #[error("{0}")]
    Refused(String),
    /// Acknowledged changes are lost, and the loss was not accepted; the text says what is lost.
    #[error("the log has lost changes that were acknowledged: {0}")]
    Lost(String),
    /// The store is a member of a cluster, and was opened without peers.
    #[error(
        "this store is a member of a cluster and never serves alone; start it with cluster.peers and \
         cluster.key_file. If most nodes are lost for good, see `coffer node recover`"
    )]
    Member,
    /// The store has no topology, and was opened as a member.
    #[error("this store is not a member of a cluster; start it without cluster.peers")]
    NotMember,
}
