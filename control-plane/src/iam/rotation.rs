//! Rotating an access key: a new key with the same terms, and an expiry for the old one.

use std::sync::Arc;
use std::time::Duration;

use coffer_access::{AccessKey, Authorized, KeyOf, KeyTerms, action};
use coffer_types::Timestamp;
use futures::future::BoxFuture;

use super::key::{check_within, find};
use super::target::Target;
use super::{Iam, IamError, Inner};

/// The longest time for which both keys work.
pub(super) const OVERLAP_MAX: Duration = Duration::from_hours(90 * 24);

/// The result of a rotation.
#[derive(Debug)]
pub struct Rotation {
    /// The new key.
    pub new: Arc<AccessKey>,
    /// When the old key expires.
    pub old_expires_at: Timestamp,
}

impl Iam {
    /// Rotates a key in one commit. The caller also has to be allowed to update it.
    pub fn rotate_access_key(
        &self,
        rotate: Authorized<action::CreateAccessKey, KeyOf>,
        overlap: Duration,
    ) -> BoxFuture<'_, Result<Rotation, IamError>> {
        Box::pin(async move {
            if overlap > OVERLAP_MAX {
                return Err(IamError::Overlap);
            }
            self.0.in_order(move |people| people.rotate_key(rotate, overlap)).await
        })
    }
}

impl Inner {
    async fn rotate_key(
        self: Arc<Self>,
        rotate: Authorized<action::CreateAccessKey, KeyOf>,
        overlap: Duration,
    ) -> Result<Rotation, IamError> {
        self.also(&rotate, action::UpdateAccessKey, rotate.input())?;
        let (mut draft, now) = (self.draft(), self.now());
        let old = AccessKey::clone(find(&draft.directory, rotate.input())?);
        if old.terms.ends.is_some_and(|ends| ends <= now) {
            return Err(IamError::Expired);
        }
        // A key that was deactivated after a leak stays so, and its replacement works.
        let terms = KeyTerms { active: true, ..old.terms.clone() };
        check_within(rotate.principal(), old.user.as_ref(), &terms)?;
        draft.take_over(rotate.principal(), old.id);
        let lineage = self.lineage_of_new(&draft, &rotate, &[old.id])?;
        let new = self.add_key(&mut draft, old.account.id, old.user.clone(), terms)?;
        let new = draft.put_key(AccessKey { lineage, ..AccessKey::clone(&new) });

        let deadline = now.plus(overlap);
        let old_expires_at = old.terms.ends.map_or(deadline, |ends| ends.min(deadline));
        let terms = KeyTerms { ends: Some(old_expires_at), ..old.terms.clone() };
        let old = draft.update_key(AccessKey { terms, ..old }, now);
        self.commit(&rotate, draft, Target::Rotation { new: &new.id, old: &old.id }).await?;
        Ok(Rotation { new, old_expires_at })
    }
}
