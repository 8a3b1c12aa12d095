//! Finds a member by another spelling of its address, such as the name in `cluster.peers`.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use coffer_cluster::NodeStatus;
use futures::future::join_all;

const RESOLVE_TIMEOUT: Duration = Duration::from_secs(2);

/// The advertised address that resolves to the same socket as `name`, if exactly one does.
pub(super) async fn advertised<'a>(members: &'a [NodeStatus], name: &str) -> Option<&'a str> {
    // An exact match must not depend on DNS, which may be down or out of date.
    if let Some(member) = members.iter().find(|member| member.address.eq_ignore_ascii_case(name)) {
        return Some(&member.address);
    }
    let wanted = resolve(name).await?;
    let resolved = join_all(members.iter().map(|member| resolve(&member.address))).await;
    let mut matches = BTreeSet::new();
    for (member, sockets) in members.iter().zip(resolved) {
        // A member that does not resolve could be the one that is meant.
        if !sockets?.is_disjoint(&wanted) {
            matches.insert(member.address.as_str());
        }
    }
    if matches.len() == 1 { matches.pop_first() } else { None }
}

/// Text without a port, such as a node's ID, fails without a query.
async fn resolve(address: &str) -> Option<BTreeSet<SocketAddr>> {
    let found = tokio::time::timeout(RESOLVE_TIMEOUT, tokio::net::lookup_host(address)).await;
    Some(found.ok()?.ok()?.collect())
}
