//! The configured identity providers, and whether their users have access.

use std::sync::Arc;

use coffer_types::Timestamp;

use super::{Access, Directory};
use crate::identity::User;
use crate::provider::{IdentityProvider, LeaseTerms, Provider, ProviderStatus};

impl Access {
    /// Call it before [`People::new`](crate::People::new), which removes the sessions of users
    /// whose provider is not configured.
    pub fn set_providers(&self, clients: Vec<Arc<dyn IdentityProvider>>, terms: LeaseTerms) {
        let providers = clients.into_iter().map(|client| Arc::new(Provider::new(client, terms)));
        self.glance().deployment.providers.get_or_init(|| providers.collect());
    }

    /// The state of each provider. In a cluster, only the leader contacts them.
    pub fn provider_status(&self) -> Vec<ProviderStatus> {
        self.glance().providers().iter().map(|provider| provider.status()).collect()
    }

    /// Whether a user is locked out because no provider vouches for them any more.
    pub fn is_suspended(&self, user: &User, now: Timestamp) -> bool {
        self.glance().is_suspended(user, now)
    }
}

impl Directory {
    pub(crate) fn providers(&self) -> &[Arc<Provider>] {
        self.deployment.providers.get().map_or(&[], Vec::as_slice)
    }

    pub(crate) fn provider(&self, id: &str) -> Option<&Arc<Provider>> {
        self.providers().iter().find(|provider| provider.client.id() == id)
    }

    /// Whether the user and the user's credentials are accepted.
    pub(crate) fn admits(&self, user: &User, now: Timestamp) -> bool {
        user.active && !self.is_suspended(user, now)
    }

    fn is_suspended(&self, user: &User, now: Timestamp) -> bool {
        user.external.as_ref().is_some_and(|external| {
            external.valid_until.is_none_or(|end| now >= end)
                || self.provider(&external.provider).is_none()
        })
    }
}
