//! Limits concurrent work by rejecting it, so that no user or account can take all of it.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use coffer_access::job::Delegate;

/// How many slots may be held at once.
#[derive(Clone, Copy)]
pub(crate) struct SlotLimits {
    /// All keys of a user count together.
    pub(crate) per_user: usize,
    pub(crate) per_account: usize,
    pub(crate) total: usize,
}

type Holders = Mutex<Vec<Delegate>>;

/// The slots of one kind of work.
pub(crate) struct Slots {
    limits: SlotLimits,
    holders: Arc<Holders>,
}

/// Frees its slot when dropped.
pub(crate) struct Slot {
    holders: Arc<Holders>,
    holder: Delegate,
}

impl Slots {
    pub(crate) fn new(limits: SlotLimits) -> Self {
        Self { limits, holders: Arc::default() }
    }

    /// Takes a slot unless a limit is reached.
    pub(crate) fn take(&self, caller: &Delegate) -> Option<Slot> {
        let SlotLimits { per_user, per_account, total } = self.limits;
        let mut holders = lock(&self.holders);
        let of_user = holders.iter().filter(|other| other.has_same_owner(caller)).count();
        let of_account = holders.iter().filter(|other| other.account() == caller.account()).count();
        if of_user >= per_user || of_account >= per_account || holders.len() >= total {
            return None;
        }
        holders.push(caller.clone());
        Some(Slot { holders: Arc::clone(&self.holders), holder: caller.clone() })
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        let mut holders = lock(&self.holders);
        if let Some(index) = holders.iter().position(|other| other.has_same_owner(&self.holder)) {
            holders.swap_remove(index);
        }
    }
}

fn lock(holders: &Holders) -> MutexGuard<'_, Vec<Delegate>> {
    holders.lock().unwrap_or_else(PoisonError::into_inner)
}
