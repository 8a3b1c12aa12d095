//! Single calls to the membership service of other nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use coffer_storage_engine::ports::World;
use coffer_storage_engine::ports::network::{Network, NetworkError, Peer, Service};
use coffer_storage_engine::replica::PREVIOUS_LEVEL;
use coffer_types::NodeId;
use futures::future::join_all;
use serde::de::DeserializeOwned;

use super::protocol::{Greeting, Introduction, Request};
use crate::error::StartError;
use crate::tasks::timeout;

const HELLO_TIMEOUT: Duration = Duration::from_secs(3);
/// For requests that commit something.
pub(super) const CHANGE_TIMEOUT: Duration = Duration::from_secs(15);

/// What was found at each address.
pub(crate) type Survey = BTreeMap<String, Result<Greeting, NetworkError>>;

#[derive(Clone, Debug)]
pub(crate) struct Client {
    pub(crate) world: World,
    pub(crate) network: Arc<dyn Network>,
}

impl Client {
    pub(crate) async fn call<T: DeserializeOwned>(
        &self,
        peer: &Peer,
        request: &Request,
    ) -> Result<T, NetworkError> {
        let call = async {
            let mut channel = self.network.open(peer, Service::Membership).await?;
            channel.send(request).await?;
            channel.receive().await
        };
        let commits = matches!(request, Request::Admit(_) | Request::Change(..));
        let limit = if commits { CHANGE_TIMEOUT } else { HELLO_TIMEOUT };
        timeout(&*self.world.runtime, limit, call).await.unwrap_or_else(|| Err(no_response()))
    }

    /// Greets all addresses at once.
    pub(crate) async fn survey(&self, addresses: BTreeSet<String>, node: Option<NodeId>) -> Survey {
        let greet = |address| async move {
            let peer = Peer { address, member: None };
            let greeting = self.call(&peer, &Request::Hello(node)).await;
            (peer.address, greeting)
        };
        join_all(addresses.into_iter().map(greet)).await.into_iter().collect()
    }
}

/// The members among the nodes of a survey, by address.
pub(crate) fn members(survey: &Survey) -> impl Iterator<Item = (&String, &Introduction)> {
    survey.iter().filter_map(|(address, greeting)| match greeting {
        Ok(Greeting::Member(introduction)) => Some((address, introduction)),
        _ => None,
    })
}

/// Fails if a member of a survey is too old to serve beside this release.
pub(crate) fn check_versions(survey: &Survey) -> Result<(), StartError> {
    let older = members(survey).find(|(_, member)| member.level < PREVIOUS_LEVEL);
    older.map_or(Ok(()), |(address, _)| Err(StartError::PeerTooOld(address.clone())))
}

pub(super) fn no_response() -> NetworkError {
    NetworkError::Unreachable("no response".to_owned())
}

/// An error with what an operator can do about it.
pub(crate) fn advice(error: &NetworkError) -> String {
    let remedy = match error {
        NetworkError::Unreachable(_) => "check that it runs and that its UDP port is not blocked",
        NetworkError::WrongKey => "give all nodes the same cluster.key_file",
        NetworkError::WrongNode => {
            "if its directories were wiped, this old id is retired once its shards are rebuilt; \
             `coffer node remove` does that earlier"
        }
        NetworkError::Malformed => "run compatible versions on all nodes",
        NetworkError::NotListening | NetworkError::Closed => {
            return "it is starting or stopping".into();
        }
    };
    format!("{error}; {remedy}")
}
