//! The name of a deleted repository stays with its account. Otherwise another account could take it,
//! and serve packages to the clients that still use its address.

use coffer_access::record::{self, REPOSITORY_NAME};
use coffer_access::{Repository, documents};
use coffer_storage_engine::documents::{DocumentError, PutDocument};
use coffer_types::{AccountId, AccountName, AuditTopic, RepositoryName};
use futures::future::BoxFuture;

use super::{Proof, Repositories, RepositoryError};

/// Nodes of the previous release store this document without reading it, so it need not wait for them.
pub(super) fn reservation(name: &RepositoryName, account: AccountId) -> PutDocument {
    documents::write(REPOSITORY_NAME, name, record::encode_name_holder(account))
}

impl Repositories {
    /// Reserves a name that no repository has for an account. The proof must be about
    /// [`Repository::placeholder`] with that name, in the root account.
    pub fn reserve_name(
        &self,
        proof: Proof,
        account: AccountName,
    ) -> BoxFuture<'_, Result<(), RepositoryError>> {
        self.changes.run(Box::pin(self.clone().store_reservation(proof, account)))
    }

    async fn store_reservation(
        self,
        proof: Proof,
        account: AccountName,
    ) -> Result<(), RepositoryError> {
        let (access, name) = (&self.changes.access, &proof.input().repository.name);
        if access.repository(name.as_str()).is_some() {
            return Err(RepositoryError::InUse(name.clone()));
        }
        let holder = access.snapshot().accounts.values().find(|it| it.name == account).cloned();
        let holder = holder.ok_or(RepositoryError::NoAccount(account))?;
        // The fence of a standby that was paired by an earlier release does not list this kind.
        if let Some(engine) = self.changes.store.engine() {
            engine.check_fence().map_err(DocumentError::from)?;
        }
        let mut entry = access.entry(AuditTopic::Buckets, &proof);
        entry.after = [("reserved for".to_owned(), holder.name.to_string())].into();
        let store = self.changes.store.asked_by(proof.asker());
        store.commit(vec![reservation(name, holder.id)], &entry).await?;
        Ok(())
    }

    /// A reservation that cannot be read admits nobody, until it is replaced.
    pub(super) fn check_reservation(&self, new: &Repository) -> Result<(), RepositoryError> {
        let stored = self.changes.store.document(REPOSITORY_NAME, new.name.as_str())?;
        if stored.is_some_and(|it| record::decode_name_holder(&it.bytes).ok() != Some(new.owner)) {
            return Err(RepositoryError::Reserved(new.name.clone()));
        }
        Ok(())
    }
}
