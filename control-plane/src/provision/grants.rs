//! Declared grants that are rejected: withdraws what an earlier release created from them, and
//! creates them once their entries are corrected.
//!
//! A user with such an entry has a `settings` document until all entries are valid. It shows that
//! the withdrawal is done, so an operator can grant the same again. If the user has exactly the
//! declared grants, it holds their policy, and a correction applies as long as that is unchanged.

use std::fmt::Debug;

use coffer_access::record::{self, SETTINGS};
use coffer_access::{Attached, DocumentStore, Grant, UserOf, action, documents};

use super::{Item, MARKER, ProvisionError, ProvisionedUser, Run};
use crate::{BucketAccess, UserChange, UserInfo};

/// The rejected grants of one user. The format of grants belongs to the management API.
pub trait RejectedGrants: Debug + Send + Sync {
    /// The change that removes from a generated policy what earlier releases created from them.
    /// `None` if that cannot be told, because the policy was edited.
    fn withdraw_from(&self, policy: &str) -> Option<BucketAccess>;
}

fn document_name(user: &ProvisionedUser) -> String {
    format!("{MARKER}rejected-grants/{}", Item::User(user))
}

/// Whether the store knows that the user has rejected grants, or that there are none.
pub(super) fn is_settled(user: &ProvisionedUser, store: &dyn DocumentStore) -> bool {
    let document = store.document(SETTINGS, &document_name(user));
    document.is_ok_and(|document| document.is_some() == user.rejected.is_some())
}

/// The text of the generated policy; empty if there is none.
fn generated_policy(user: &UserInfo) -> &str {
    let is_generated =
        |grant: &&Grant| !grant.is_inline && user.bucket_access.as_ref() == Some(&grant.policy);
    user.grants.iter().find(is_generated).map_or("", Grant::text)
}

impl Run<'_> {
    pub(super) async fn settle_grants(
        &self,
        declared: &ProvisionedUser,
        was_provisioned: bool,
    ) -> Result<(), ProvisionError> {
        let (store, name) = (&self.changes.store, document_name(declared));
        let stored = store.document(SETTINGS, &name)?;
        if stored.is_none() && declared.rejected.is_none() {
            return Ok(());
        }
        let stored = stored.map(|it| record::decode_settings(&it.bytes).unwrap_or_default());
        let mut user = self.user_info(declared)?;
        if let Some(current) = &user {
            let policy = generated_policy(current);
            let change = match (&stored, &declared.rejected, &current.bucket_access) {
                (None, Some(rejected), Some(name)) if was_provisioned => rejected
                    .withdraw_from(policy)
                    .ok_or_else(|| ProvisionError::EditedPolicy(name.clone()))?,
                (Some(left), ..) if left.iter().any(|(_, text)| text == policy) => {
                    let wanted = declared.bucket_access.clone().filter(|it| it.text() != policy);
                    wanted.map_or(BucketAccess::Keep, BucketAccess::Set)
                }
                _ => BucketAccess::Keep,
            };
            if !matches!(change, BucketAccess::Keep) {
                user = Some(self.change_grants(current, change).await?);
            }
        }
        let wanted = declared.bucket_access.as_ref().map_or("", |policy| policy.text());
        let is_as_declared = user.is_some_and(|user| generated_policy(&user) == wanted);
        let left = Vec::from_iter(is_as_declared.then(|| ("policy".to_owned(), wanted.to_owned())));
        let put = match declared.rejected {
            None => documents::remove(SETTINGS, name),
            Some(_) if stored.as_ref() == Some(&left) => return Ok(()),
            Some(_) => documents::write(SETTINGS, name, record::encode_settings(&left)),
        };
        Ok(store.urgent().put_document(put).await?)
    }

    /// `None` if the user was deleted, also if somebody else has the name now.
    fn user_info(&self, declared: &ProvisionedUser) -> Result<Option<UserInfo>, ProvisionError> {
        let Ok(Some(user)) = self.find_user(&declared.name) else { return Ok(None) };
        let named = UserOf { account: self.account, name: user.name.clone() };
        let access = &self.changes.access;
        let get = access.require(&self.root, (&self.sent, &()), action::GetUser, named)?;
        Ok(Some(self.iam.user(&get)?))
    }

    async fn change_grants(
        &self,
        UserInfo { user, changed, .. }: &UserInfo,
        bucket_access: BucketAccess,
    ) -> Result<UserInfo, ProvisionError> {
        let named = UserOf { account: self.account, name: user.name.clone() };
        let access = &self.changes.access;
        let update = access.require(&self.root, (&self.sent, &()), action::UpdateUser, named)?;
        let change = UserChange {
            active: user.active,
            attached: Attached { policies: user.policies.clone(), groups: user.groups.clone() },
            bucket_access,
            seen: Some(*changed),
        };
        let changed = self.iam.change_user(update, change).await?;
        tracing::info!(user = %user.name, "updated the grants of a provisioned user");
        Ok(changed)
    }
}
