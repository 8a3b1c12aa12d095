//! The quota of a bucket. `apply` decides it; writes also check it before they receive their body.

use super::command::Outcome;
use super::rows::StatsRow;

/// The bytes that count against a quota: all versions, and the parts of open uploads.
pub(crate) fn used(stats: &StatsRow) -> u64 {
    stats.counts.bytes + stats.multipart_bytes
}

/// Rejects growth beyond the quota. A write that adds nothing is accepted even above it.
pub(crate) fn check(quota: u64, used: u64, growth: u64) -> Result<(), Outcome> {
    if growth > quota.saturating_sub(used) { Err(Outcome::QuotaExceeded) } else { Ok(()) }
}
