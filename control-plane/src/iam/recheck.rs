//! The job that asks identity providers whether their users still exist, and in which groups.
//!
//! A confirmation extends the user's lease. A failure changes nothing, so the lease runs out. A
//! removal or denial suspends the user at once. But a provider in trouble can report the same, so the
//! user is rechecked for one more grace period, in which a confirmation restores access.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use coffer_access::directory::Directory;
use coffer_access::model::provider::{AffectedUsers, Provider};
use coffer_access::{External, ExternalIdentity, ProviderError, Recheck};
use coffer_storage_engine::documents::DocumentError;
use coffer_storage_engine::jobs::{self, JobSpec};
use coffer_types::{Timestamp, UserId};
use futures::future::{BoxFuture, join_all};
use futures::{StreamExt, stream};

use super::{Iam, Inner};

/// Requests in flight to one provider.
const CONCURRENCY: usize = 4;
/// How soon a new leader starts its first round.
const FOLLOWER_PAUSE: Duration = Duration::from_secs(1);

/// The result of one user's recheck.
enum Outcome {
    /// The provider was not asked.
    Skipped,
    Confirmed,
    Removed,
    /// Suspended after an error that may be about this user or about all.
    Denied,
    Failed,
}

type Outcomes = BTreeMap<UserId, Outcome>;

impl Iam {
    /// Rechecks users whenever this node leads. Returns only if there is no provider.
    pub fn follow_providers(self) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let providers = self.0.access.snapshot().providers().to_vec();
            let follow = |provider: Arc<Provider>| {
                let spec = JobSpec::every_node("provider-rechecks");
                let (spec, inner) =
                    (spec.instance(provider.client.id().to_owned()), Arc::clone(&self.0));
                let body = move || Arc::clone(&inner).follow(Arc::clone(&provider));
                match self.0.store.engine() {
                    Some(engine) => engine.run_job(spec, body),
                    None => Box::pin(body()),
                }
            };
            join_all(providers.into_iter().map(follow)).await;
        })
    }
}

impl Inner {
    async fn follow(self: Arc<Self>, provider: Arc<Provider>) {
        loop {
            // A provider that fails has its own status.
            let round = self.if_in_charge(self.recheck_all(&provider));
            let pause = if jobs::step(round).await.is_some() {
                provider.terms.recheck_interval
            } else {
                provider.clear_failure();
                FOLLOWER_PAUSE
            };
            self.world.runtime.sleep(pause).await;
        }
    }

    /// Runs work on the leader of a primary. A standby would use up the primary's refresh tokens.
    async fn if_in_charge<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        if self.access.is_standby() {
            return None;
        }
        self.access.if_leader(work).await
    }

    pub(super) async fn recheck_all(self: &Arc<Self>, provider: &Arc<Provider>) {
        let mut is_healthy = true;
        if let Some(passwords) = provider.client.passwords()
            && let Err(error) = passwords.probe().await
        {
            provider.note_failure(&error, self.world.clock.monotonic());
            is_healthy = false;
        }
        let outcomes = self.recheck_each(provider, self.users_of(provider)).await;
        let affected = affected_users(&self.access.snapshot(), &outcomes);
        if is_healthy && affected.unconfirmed.is_empty() {
            provider.clear_failure();
        }
        provider.set_affected(affected);
    }

    /// An error may concern only one user, so it does not end the round.
    async fn recheck_each(
        self: &Arc<Self>,
        provider: &Arc<Provider>,
        ids: Vec<UserId>,
    ) -> Outcomes {
        let checks = stream::iter(ids).map(|id| {
            let (this, provider) = (Arc::clone(self), Arc::clone(provider));
            async move { (id.clone(), this.recheck_if_leader(&provider, id).await) }
        });
        checks.buffer_unordered(CONCURRENCY).collect().await
    }

    /// Includes users whose lease ran out during an outage, but not those whose removal is final.
    fn users_of(&self, provider: &Provider) -> Vec<UserId> {
        let is_current = |external: &External| {
            external.provider == provider.client.id() && external.valid_until.is_some()
        };
        let directory = self.access.snapshot();
        let users =
            directory.users.values().filter(|user| user.external.as_ref().is_some_and(is_current));
        users.map(|user| user.id.clone()).collect()
    }

    /// Checked for each user: a former leader would use up refresh tokens that it cannot replace.
    async fn recheck_if_leader(self: &Arc<Self>, provider: &Provider, id: UserId) -> Outcome {
        let result = self.if_in_charge(self.recheck(provider, id)).await;
        result.unwrap_or(Ok(Outcome::Skipped)).unwrap_or_else(|error| {
            provider.note_failure(&error, self.world.clock.monotonic());
            Outcome::Failed
        })
    }

    async fn recheck(
        self: &Arc<Self>,
        provider: &Provider,
        id: UserId,
    ) -> Result<Outcome, ProviderError> {
        let asked = self.access.snapshot().users.get(&id).and_then(|user| user.external.clone());
        let Some(asked) = asked else { return Ok(Outcome::Skipped) };
        let response = provider.client.recheck(&asked.subject, asked.credential.as_ref()).await?;
        let now = self.now();
        let (updated, result) = match response {
            Recheck::Unknown => return Ok(Outcome::Skipped),
            Recheck::Removed => (suspended(provider, &asked, now), Ok(Outcome::Removed)),
            Recheck::Denied(error) => {
                tracing::debug!(provider = provider.client.id(), %error, "a recheck was denied");
                (suspended(provider, &asked, now), Ok(Outcome::Denied))
            }
            Recheck::Present(identity) => {
                let updated = confirmed(&self.access.snapshot(), provider, &asked, identity, now);
                let outcome =
                    if updated.is_removed() { Outcome::Removed } else { Outcome::Confirmed };
                (updated, Ok(outcome))
            }
            Recheck::Interrupted { credential, error } => {
                (External { credential: Some(credential), ..asked.clone() }, Err(error))
            }
        };
        self.store_if_changed(id, asked, updated).await?;
        result
    }

    async fn store_if_changed(
        self: &Arc<Self>,
        id: UserId,
        asked: External,
        updated: External,
    ) -> Result<(), ProviderError> {
        if updated == asked {
            return Ok(());
        }
        let stored = self.in_order(move |people| people.store_recheck(id, asked, updated)).await;
        stored.map_err(|error| ProviderError(format!("its response was not stored: {error}")))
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
    if identity.subject != old.subject {
        return old.removed();
    }
    let credential = identity.credential.or_else(|| old.credential.clone());
    if policies.is_empty() {
        return suspended(provider, &External { credential, ..old.clone() }, now);
    }
    // A lease with nine tenths left is kept, so that most rounds write nothing.
    let grace = provider.terms.grace_period;
    let fresh = now.plus(grace / 10 * 9)..=now.plus(grace);
    let valid_until = old.valid_until.filter(|end| fresh.contains(end)).unwrap_or(*fresh.end());
    External { policies, valid_until: Some(valid_until), credential, ..old.clone() }
}

/// The state of a user whom the provider rejects. After a grace period of that, it is final.
fn suspended(provider: &Provider, old: &External, now: Timestamp) -> External {
    if !old.is_removed() {
        return External { policies: Vec::new(), valid_until: Some(now), ..old.clone() };
    }
    let is_final =
        old.valid_until.is_none_or(|since| now >= since.plus(provider.terms.grace_period));
    if is_final { old.removed() } else { old.clone() }
}

fn affected_users(directory: &Directory, outcomes: &Outcomes) -> AffectedUsers {
    let mut affected = AffectedUsers::default();
    let mut removed = Vec::new();
    for (id, outcome) in outcomes {
        let names = match outcome {
            Outcome::Skipped | Outcome::Confirmed => continue,
            Outcome::Failed => &mut affected.unconfirmed,
            Outcome::Denied => &mut affected.suspended,
            Outcome::Removed => &mut removed,
        };
        names.extend(directory.users.get(id).map(|user| user.name.to_string()));
    }
    // Removals are routine, unless they leave nobody.
    if removed.len() > 1 && !outcomes.values().any(|it| matches!(it, Outcome::Confirmed)) {
        affected.suspended.append(&mut removed);
    }
    affected
}
