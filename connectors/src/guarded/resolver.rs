//! Name resolution that rejects forbidden addresses. The HTTP library connects to exactly the
//! addresses that it gets here, so a second DNS response cannot replace the checked one.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use futures::future::BoxFuture;
use reqwest::dns::{Addrs, Name, Resolve, Resolving};

use super::address::Reach;

/// Looks up the addresses of a host name.
pub(super) type Lookup = fn(String) -> BoxFuture<'static, io::Result<Vec<IpAddr>>>;

/// The resolver of the operating system.
pub(super) fn system_lookup(host: String) -> BoxFuture<'static, io::Result<Vec<IpAddr>>> {
    Box::pin(async move {
        Ok(tokio::net::lookup_host((host, 0)).await?.map(|address| address.ip()).collect())
    })
}

pub(super) struct GuardedResolver {
    lookup: Lookup,
    reach: Reach,
}

impl GuardedResolver {
    pub(super) fn new(lookup: Lookup, reach: Reach) -> Arc<Self> {
        Arc::new(Self { lookup, reach })
    }
}

impl Resolve for GuardedResolver {
    fn resolve(&self, name: Name) -> Resolving {
        let (found, reach) = ((self.lookup)(name.as_str().to_owned()), self.reach);
        Box::pin(async move {
            let addresses = found.await?;
            addresses.iter().try_for_each(|address| reach.check(*address))?;
            // The library replaces port 0 with that of the URL.
            Ok(Box::new(addresses.into_iter().map(|address| SocketAddr::new(address, 0))) as Addrs)
        })
    }
}
