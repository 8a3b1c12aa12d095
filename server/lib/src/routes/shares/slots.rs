//! Limits the archives that are sent at once. Each holds the names of all its files in memory.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use coffer_access::share::{Share, ShareId};
use coffer_types::AccountId;

const TOTAL_MAX: usize = 32;
/// These two leave room for others when the visitors of one link, or of one account, stall.
const PER_ACCOUNT_MAX: usize = 16;
const PER_LINK_MAX: usize = 8;

#[derive(Clone, Copy, PartialEq, Eq)]
struct Holder {
    link: ShareId,
    account: AccountId,
}

/// The archives in progress.
#[derive(Clone, Default)]
pub(super) struct ArchiveSlots(Arc<Mutex<Vec<Holder>>>);

/// The right to send one archive, until it is dropped.
pub(super) struct Slot {
    slots: ArchiveSlots,
    holder: Holder,
}

impl ArchiveSlots {
    /// `None` if a limit is reached.
    pub(super) fn acquire(&self, share: &Share) -> Option<Slot> {
        let holder = Holder { link: share.id(), account: share.bucket_owner };
        let mut held = self.lock();
        let of_account = held.iter().filter(|other| other.account == holder.account).count();
        let of_link = held.iter().filter(|other| other.link == holder.link).count();
        if held.len() >= TOTAL_MAX || of_account >= PER_ACCOUNT_MAX || of_link >= PER_LINK_MAX {
            return None;
        }
        held.push(holder);
        Some(Slot { slots: self.clone(), holder })
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Holder>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        let mut held = self.slots.lock();
        if let Some(index) = held.iter().position(|holder| *holder == self.holder) {
            held.swap_remove(index);
        }
    }
}
