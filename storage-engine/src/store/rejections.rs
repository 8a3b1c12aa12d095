//! Whether most of the latest uploads were rejected for lack of space.
//!
//! The free space alone does not show this: a rejected upload returns what it has written, and the
//! drive then seems to have room again.

use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};

use super::Store;
use crate::error::ErrorKind;

/// One upload that is too large says nothing about the store.
const SURPLUS_MIN: u32 = 3;
/// At most this many accepted uploads outweigh any number of rejected ones.
const SURPLUS_MAX: u32 = 10;
/// For how many seconds a rejection counts.
const MEMORY_SECS: u64 = 30;

#[derive(Default)]
pub(crate) struct Rejections {
    /// How many more uploads were rejected than accepted.
    surplus: AtomicU32,
    /// The second of the monotonic clock at which the surplus is forgotten.
    expires_at: AtomicU64,
}

impl Store {
    /// Counts an upload that has ended with an error of this kind, or with none.
    pub(crate) fn count_upload(&self, error: Option<ErrorKind>) {
        let Rejections { surplus, expires_at } = &self.shared.rejections;
        let order = Ordering::Relaxed;
        match error {
            // While there is no surplus this only reads, so uploads do not contend.
            None => _ = surplus.try_update(order, order, |count| count.checked_sub(1)),
            Some(ErrorKind::Full) => {
                let now = self.world().clock.monotonic().as_secs();
                let is_forgotten = expires_at.swap(now + MEMORY_SECS, order) <= now;
                surplus.update(order, order, |count| {
                    if is_forgotten { 1 } else { SURPLUS_MAX.min(count + 1) }
                });
            }
            Some(_) => {}
        }
    }

    pub(crate) fn rejects_most_uploads(&self) -> bool {
        let Rejections { surplus, expires_at } = &self.shared.rejections;
        surplus.load(Ordering::Relaxed) >= SURPLUS_MIN
            && self.world().clock.monotonic().as_secs() < expires_at.load(Ordering::Relaxed)
    }
}
