//! Rounds of rechecks, against a provider that removes users or fails.

use std::collections::BTreeMap;
use std::future::ready;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use coffer_access::{
    ExternalIdentity, IdentityProvider, LeaseTerms, PolicyMap, ProviderError, ProviderStatus,
    Recheck, Secret,
};
use futures::future::BoxFuture;

use super::world::{House, visit};

const GRACE: Duration = Duration::from_hours(24);
const USERS: [&str; 3] = ["anna", "ben", "cleo"];

#[derive(Clone, Copy)]
enum Response {
    Removed,
    Denied,
    WithoutGroups,
    Timeout,
}

struct Fake {
    policies: PolicyMap,
    /// All other users are confirmed.
    responses: Mutex<BTreeMap<&'static str, Response>>,
}

fn identity(name: &str, groups: Vec<String>) -> ExternalIdentity {
    let (subject, name) = (name.to_owned(), name.to_owned());
    ExternalIdentity { subject, name, groups: Some(groups), credential: None }
}

fn member(name: &str) -> ExternalIdentity {
    identity(name, vec!["staff".to_owned()])
}

impl IdentityProvider for Fake {
    fn id(&self) -> &'static str {
        "oidc"
    }

    fn policy_map(&self) -> &PolicyMap {
        &self.policies
    }

    fn recheck<'a>(
        &'a self,
        subject: &'a str,
        credential: Option<&'a Secret>,
    ) -> BoxFuture<'a, Result<Recheck, ProviderError>> {
        let response = self.responses.lock().unwrap().get(subject).copied();
        Box::pin(ready(match response {
            _ if credential.is_none() => Ok(Recheck::Unknown),
            None => Ok(Recheck::Present(member(subject))),
            Some(Response::WithoutGroups) => Ok(Recheck::Present(identity(subject, Vec::new()))),
            Some(Response::Removed) => Ok(Recheck::Removed),
            Some(Response::Denied) => Ok(Recheck::Denied(ProviderError("denied".to_owned()))),
            Some(Response::Timeout) => Err(ProviderError("timeout".to_owned())),
        }))
    }
}

struct Fixture {
    house: House,
    fake: Arc<Fake>,
}

impl Fixture {
    async fn new() -> Self {
        let house = House::build().await;
        let fake = Arc::new(Fake {
            policies: PolicyMap::parse(&["staff=readonly".to_owned()]).unwrap(),
            responses: Mutex::default(),
        });
        let terms = LeaseTerms { recheck_interval: Duration::from_mins(5), grace_period: GRACE };
        house.access.set_providers(vec![Arc::clone(&fake) as Arc<dyn IdentityProvider>], terms);
        let fixture = Self { house, fake };
        for name in USERS {
            fixture.sign_in(name, Some(Secret::new("token"))).await;
        }
        fixture
    }

    async fn sign_in(&self, name: &str, credential: Option<Secret>) {
        let identity = ExternalIdentity { credential, ..member(name) };
        self.house.people.sign_in_external(&*self.fake, identity, false, visit("")).await.unwrap();
    }

    /// Runs a round in which these users get this response, and returns who is suspended.
    async fn round(&self, names: &[&'static str], response: Response) -> Vec<&'static str> {
        *self.fake.responses.lock().unwrap() = names.iter().map(|name| (*name, response)).collect();
        let provider = Arc::clone(&self.house.access.snapshot().providers()[0]);
        self.house.people.0.recheck_all(&provider).await;
        let (directory, now) = (self.house.access.snapshot(), self.house.people.0.now());
        let is_suspended = |name: &&str| {
            let user = directory.users.values().find(|user| user.name.as_str() == *name);
            self.house.access.is_suspended(user.unwrap(), now)
        };
        USERS.into_iter().filter(is_suspended).collect()
    }

    async fn healthy_round(&self) -> Vec<&'static str> {
        let suspended = self.round(&[], Response::Removed).await;
        assert!(self.status().problem.is_none() && self.status().suspensions.is_none());
        suspended
    }

    fn status(&self) -> ProviderStatus {
        self.house.access.provider_status().remove(0)
    }
}

#[tokio::test]
async fn a_user_who_alone_is_denied_is_suspended_and_named() {
    let fixture = Fixture::new().await;
    for _ in 0..2 {
        assert_eq!(fixture.round(&["ben"], Response::Denied).await, ["ben"]);
        assert_eq!(fixture.status().problem, None);
        assert!(fixture.status().suspensions.unwrap().contains("suspended: ben."));
    }
    assert!(fixture.healthy_round().await.is_empty());
}

#[tokio::test]
async fn a_denial_suspends_even_if_nobody_is_confirmed() {
    let fixture = Fixture::new().await;
    assert_eq!(fixture.round(&USERS, Response::Denied).await, USERS);
    assert!(fixture.status().suspensions.unwrap().contains("anna, ben, cleo"));
    assert!(fixture.healthy_round().await.is_empty());
}

#[tokio::test]
async fn a_failure_for_one_user_only_names_that_user() {
    let fixture = Fixture::new().await;
    assert!(fixture.round(&["cleo"], Response::Timeout).await.is_empty());
    assert_eq!(fixture.status().problem.unwrap(), "timeout; users not confirmed: cleo");
}

#[tokio::test]
async fn removing_all_users_raises_an_alert_and_can_be_undone() {
    let fixture = Fixture::new().await;
    for response in [Response::Removed, Response::WithoutGroups] {
        assert_eq!(fixture.round(&USERS[1..], response).await, USERS[1..]);
        assert_eq!(fixture.status().suspensions, None);
        assert_eq!(fixture.round(&USERS, response).await, USERS);
        assert!(fixture.status().suspensions.unwrap().contains("anna, ben, cleo"));
        assert!(fixture.healthy_round().await.is_empty());
    }
}

#[tokio::test]
async fn a_removal_is_final_after_the_grace_period() {
    for response in [Response::Removed, Response::Denied, Response::WithoutGroups] {
        let fixture = Fixture::new().await;
        for _ in 0..3 {
            assert_eq!(fixture.round(&["ben"], response).await, ["ben"]);
            fixture.house.wait(GRACE / 2);
        }
        assert_eq!(fixture.healthy_round().await, ["ben"]);
    }
}

#[tokio::test]
async fn a_sign_in_discards_the_rejected_credential() {
    let fixture = Fixture::new().await;
    assert_eq!(fixture.round(&["ben"], Response::Removed).await, ["ben"]);
    fixture.sign_in("ben", None).await;
    assert!(fixture.round(&["ben"], Response::Removed).await.is_empty());
}
