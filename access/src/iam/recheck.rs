//! The job that asks identity providers whether their users still exist, and in which groups.
//!
//! A confirmation extends the user's lease. A failure changes nothing, so the lease runs out.

use std::sync::Arc;
use std::time::Duration;

use coffer_storage_engine::documents::DocumentError;
use coffer_types::{Timestamp, UserId};
use futures::future::{BoxFuture, join_all};
use futures::{StreamExt, stream};

use super::{Iam, Inner};
use crate::directory::Directory;
use crate::model::identity::External;
use crate::model::provider::{ExternalIdentity, Provider, ProviderError, Recheck};

/// Requests in flight to one provider.
const CONCURRENCY: usize = 4;
/// How soon a new leader starts its first round.
const FOLLOWER_PAUSE: Duration = Duration::from_secs(1);

impl Iam {
    /// Rechecks users whenever this node leads. Returns only if there is no provider.
    pub fn follow_providers(self) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let providers = self.0.access.snapshot().providers().to_vec();
            join_all(providers.into_iter().map(|provider| Arc::clone(&self.0).follow(provider)))
                .await;
        })
    }
}

impl Inner {
    async fn follow(self: Arc<Self>, provider: Arc<Provider>) {
        loop {
            let pause = if self.access.if_leader(self.recheck_all(&provider)).await.is_some() {
                provider.terms.recheck_interval
            } else {
                provider.clear_failure();
                FOLLOWER_PAUSE
            };
            self.world.runtime.sleep(pause).await;
        }
    }

    async fn recheck_all(self: &Arc<Self>, provider: &Arc<Provider>) {
        let mut is_healthy = true;
        let mut note = |result: Result<(), ProviderError>| {
            if let Err(error) = result {
                provider.note_failure(&error, self.world.clock.monotonic());
                is_healthy = false;
            }
        };
        if let Some(passwords) = provider.client.passwords() {
            note(passwords.probe().await);
        }
        // An error may concern only one user, so it does not end the round.
        let mut checks = stream::iter(self.users_of(provider))
            .map(|id| Arc::clone(self).recheck(Arc::clone(provider), id))
            .buffer_unordered(CONCURRENCY);
        while let Some(result) = checks.next().await {
            note(result);
        }
        if is_healthy {
            provider.clear_failure();
        }
    }

    /// Includes users whose lease ran out during an outage, but not those who were removed.
    fn users_of(&self, provider: &Provider) -> Vec<UserId> {
        let is_current = |external: &External| {
            external.provider == provider.client.id() && external.valid_until.is_some()
        };
        let directory = self.access.snapshot();
        let users =
            directory.users.values().filter(|user| user.external.as_ref().is_some_and(is_current));
        users.map(|user| user.id.clone()).collect()
    }

    async fn recheck(
        self: Arc<Self>,
        provider: Arc<Provider>,
        id: UserId,
    ) -> Result<(), ProviderError> {
        let check = async {
            let asked =
                self.access.snapshot().users.get(&id).and_then(|user| user.external.clone());
            let Some(asked) = asked else { return Ok(()) };
            let (updated, result) =
                match provider.client.recheck(&asked.subject, asked.credential.as_ref()).await? {
                    Recheck::Unknown => return Ok(()),
                    Recheck::Removed => (asked.removed(), Ok(())),
                    Recheck::Present(identity) => {
                        let directory = self.access.snapshot();
                        (confirmed(&directory, &provider, &asked, identity, self.now()), Ok(()))
                    }
                    Recheck::Interrupted { credential, error } => {
                        (External { credential: Some(credential), ..asked.clone() }, Err(error))
                    }
                };
            if updated != asked {
                let stored =
                    self.in_order(move |people| people.store_recheck(id, asked, updated)).await;
                stored.map_err(|error| {
                    ProviderError(format!("its response was not stored: {error}"))
                })?;
            }
            result
        };
        // Checked for each user: a former leader would use up refresh tokens that it cannot replace.
        self.access.if_leader(check).await.unwrap_or(Ok(()))
    }

    async fn store_recheck(
        self: Arc<Self>,
        id: UserId,
        asked: External,
        mut updated: External,
    ) -> Result<(), DocumentError> {
        let directory = self.access.snapshot();
        let Some(user) = directory.users.get(&id) else { return Ok(()) };
        let Some(stored) = &user.external else { return Ok(()) };
        if *stored != asked {
            // A sign-in came in between, and wins. If it kept the credential that this check has
            // used up, the replacement is still needed.
            if stored.credential != asked.credential || updated.credential.is_none() {
                return Ok(());
            }
            updated = External { credential: updated.credential, ..stored.clone() };
        }
        self.update_external(user, updated).await.map(drop)
    }
}

/// The state of a user whom the provider still knows.
fn confirmed(
    directory: &Directory,
    provider: &Provider,
    old: &External,
    identity: ExternalIdentity,
    now: Timestamp,
) -> External {
    let policies = directory.policies_for(provider, &identity);
    if policies.is_empty() || identity.subject != old.subject {
        return old.removed();
    }
    // A lease with nine tenths left is kept, so that most rounds write nothing.
    let grace = provider.terms.grace_period;
    let fresh = now.plus(grace / 10 * 9)..=now.plus(grace);
    let valid_until = old.valid_until.filter(|end| fresh.contains(end)).unwrap_or(*fresh.end());
    let credential = identity.credential.or_else(|| old.credential.clone());
    External { policies, valid_until: Some(valid_until), credential, ..old.clone() }
}
