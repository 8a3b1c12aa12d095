//! The concurrency, timeout and bandwidth of a target: their defaults and their ranges.

use std::ops::RangeInclusive;
use std::time::Duration;

use coffer_connectors::limiter::{BYTES_PER_SECOND_MIN, Limiter};
use coffer_control_plane::targets::{Target, TargetLimits};
use coffer_mgmt_api::UpdateTarget;

use super::InvalidTarget;

const CONCURRENCY: u32 = 32;
/// Other servers of packages are still in use while they are imported, and are often slow.
const REGISTRY_CONCURRENCY: u32 = 8;
const S3_TIMEOUT_SECONDS: u32 = 30;
const EVENT_TIMEOUT_SECONDS: u32 = 10;

pub(crate) fn concurrency(target: &Target) -> u32 {
    let default = if target.registry().is_some() { REGISTRY_CONCURRENCY } else { CONCURRENCY };
    target.limits.concurrency.unwrap_or(default)
}

/// The concurrency, lowered so that each upload to an S3 store gets a rate which that accepts.
pub(crate) fn requests_max(target: &Target) -> u32 {
    let rate = target.limits.bytes_per_second.filter(|_| target.s3().is_some());
    let most = rate.and_then(|rate| (rate / BYTES_PER_SECOND_MIN).try_into().ok());
    concurrency(target).min(most.unwrap_or(u32::MAX))
}

/// A new limiter for an S3 store.
pub(crate) fn limiter(target: &Target) -> Limiter {
    let max = requests_max(target);
    Limiter::new(max, max, target.limits.bytes_per_second)
}

pub(crate) fn timeout(target: &Target) -> Duration {
    let default = if target.receives_events() { EVENT_TIMEOUT_SECONDS } else { S3_TIMEOUT_SECONDS };
    Duration::from_secs(target.limits.timeout_seconds.unwrap_or(default).into())
}

pub(super) fn change(
    limits: &mut TargetLimits,
    change: &UpdateTarget,
) -> Result<(), InvalidTarget> {
    set(&mut limits.concurrency, change.concurrency, 1..=256)
        .ok_or_else(|| InvalidTarget::new("concurrency", "the concurrency is 1 to 256 requests"))?;
    set(&mut limits.timeout_seconds, change.timeout_seconds, 1..=3_600)
        .ok_or_else(|| InvalidTarget::new("timeoutSeconds", "the timeout is 1 second to 1 hour"))?;
    set(&mut limits.bytes_per_second, change.bytes_per_second, BYTES_PER_SECOND_MIN..=u64::MAX)
        .ok_or_else(|| {
            InvalidTarget::new("bytesPerSecond", "the bandwidth is at least 16 KiB per second")
        })
}

/// A value of 0 restores the default. Returns `None` for a value that is not allowed.
fn set<T: Copy + Default + PartialOrd>(
    setting: &mut Option<T>,
    new: Option<T>,
    allowed: RangeInclusive<T>,
) -> Option<()> {
    match new {
        None => {}
        Some(zero) if zero == T::default() => *setting = None,
        Some(new) if allowed.contains(&new) => *setting = Some(new),
        Some(_) => return None,
    }
    Some(())
}
