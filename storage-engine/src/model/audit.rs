//! Entries of the audit. The engine stores them with the change that they describe, and does not
//! interpret their bytes.

use coffer_types::AccountId;
use serde::{Deserialize, Serialize};

/// A sequence of entries with a retention of its own, so that many entries in one trail push none
/// out of another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Trail {
    /// The account that may read it.
    pub account: AccountId,
    /// Which of the account's trails it is. The caller assigns these numbers.
    pub topic: u8,
}

/// An entry that is stored if, and only if, the command that carries it takes effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditEntry {
    /// The trail that it is appended to.
    pub trail: Trail,
    /// Its contents.
    pub bytes: Vec<u8>,
}
