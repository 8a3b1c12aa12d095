//! Limits concurrent work by rejecting it, so that no user or account can take all of it.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use coffer_types::AccountId;

/// How many slots may be held at once.
#[derive(Clone, Copy)]
pub struct SlotLimits {
    /// By one user, or by all visitors of one share link.
    pub per_user: usize,
    /// By all users of one account.
    pub per_account: usize,
    /// By everyone.
    pub total: usize,
}

/// The slots of one kind of work. Equal values of `User` count together.
pub struct Slots<User> {
    limits: SlotLimits,
    holders: Arc<Holders<User>>,
}

/// Frees its slot when dropped.
pub struct Slot<User: PartialEq> {
    holders: Arc<Holders<User>>,
    holder: Holder<User>,
}

#[derive(Clone, PartialEq)]
struct Holder<User> {
    account: AccountId,
    user: User,
}

type Holders<User> = Mutex<Vec<Holder<User>>>;

impl<User: Clone + PartialEq> Slots<User> {
    /// Slots that are all free.
    pub fn new(limits: SlotLimits) -> Self {
        Self { limits, holders: Arc::default() }
    }

    /// Takes a slot unless a limit is reached.
    pub fn take(&self, account: AccountId, user: User) -> Option<Slot<User>> {
        let SlotLimits { per_user, per_account, total } = self.limits;
        let mut holders = lock(&self.holders);
        let of_user = holders.iter().filter(|other| other.user == user).count();
        let of_account = holders.iter().filter(|other| other.account == account).count();
        if of_user >= per_user || of_account >= per_account || holders.len() >= total {
            return None;
        }
        let holder = Holder { account, user };
        holders.push(holder.clone());
        Some(Slot { holders: Arc::clone(&self.holders), holder })
    }
}

impl<User: PartialEq> Drop for Slot<User> {
    fn drop(&mut self) {
        let mut holders = lock(&self.holders);
        if let Some(index) = holders.iter().position(|other| *other == self.holder) {
            holders.swap_remove(index);
        }
    }
}

fn lock<User>(holders: &Holders<User>) -> MutexGuard<'_, Vec<Holder<User>>> {
    holders.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_limit_rejects_until_a_slot_is_dropped() {
        let slots = Slots::new(SlotLimits { per_user: 1, per_account: 2, total: 3 });
        let take = |account: u8, user| slots.take(AccountId::from_bytes([account; 32]), user);
        let first = take(1, "a").expect("free");
        assert!(take(1, "a").is_none(), "the user's limit");
        let _second = take(1, "b").expect("free");
        assert!(take(1, "c").is_none(), "the account's limit");
        let _third = take(2, "d").expect("free");
        assert!(take(3, "e").is_none(), "the total limit");
        drop(first);
        assert!(take(1, "b").is_none(), "another user's slot was freed");
        assert!(take(1, "a").is_some());
    }
}
