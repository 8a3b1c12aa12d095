//! The requests of a cache that are about advisories: for its feed, and audits at its upstream. They use its
//! proxy, certificates and permission for private addresses. A download of malware is reported here too.

use bytes::Bytes;
use coffer_connectors::guarded::{GuardedRequest, GuardedResponse, Target};
use coffer_package_types::AdvisoryProfile;
use hyper::header::{CONTENT_TYPE, HeaderValue, IF_NONE_MATCH};
use hyper::{HeaderMap, Method};

use super::client::RETRY;
use super::{Cache, Item};
use crate::advisories::{State, Table};
use crate::failure::Failure;
use crate::outbound::{HOPS, Peer, Sender, next_hop};

const AUDIT_BYTES_MAX: usize = 32 << 20;

impl Cache {
    /// The feed, and its name in errors. Its path can contain a token. `None` if it is unchanged.
    pub(crate) async fn get_feed(
        &self,
        validator: Option<&str>,
    ) -> Result<Option<(GuardedResponse, Peer)>, Failure> {
        let target = Target::base(&self.sources().advisory_feed)
            .map_err(|error| Failure::invalid(error.to_string()))?;
        let peer = Peer(format!("the advisory feed {}", target.origin()));
        let validator = validator.and_then(|it| HeaderValue::from_str(it).ok());
        let request =
            self.request(target, validator.iter().map(|it| (IF_NONE_MATCH, it.clone())).collect());
        let response = Sender { peer: &peer, ..self.sender() }.send(&request, RETRY).await?;
        match response.status().as_u16() {
            200 => Ok(Some((response, peer))),
            304 if validator.is_some() => Ok(None),
            _ => Err(peer.failure(format_args!("it responded with {}", response.status()))),
        }
    }

    /// Raises an alert if a file that was just fetched is known malware. Loading advisories does that
    /// only for the releases that are held by then.
    pub(crate) async fn report_malware(&self, item: &Item, file: &str) -> Result<(), Failure> {
        let profile = AdvisoryProfile::of(self.state.repository.format);
        if profile.ecosystem.is_none() || profile.is_descriptor(file) {
            return Ok(());
        }
        let Some(table) = Table::of(&self.shared, &self.reader).await? else { return Ok(()) };
        let mut found = table.advisories(&item.package);
        found.retain(|it| it.malware && self.rules().is_in(&it.range, &item.version));
        if found.is_empty() {
            return Ok(());
        }
        let ids = found.into_iter().map(|it| it.id).collect();
        State::add_unacknowledged(&self.writer()?, ids).await
    }

    /// Posts JSON to the upstream. `None` if the cache is offline, or the upstream has no such service.
    pub(crate) async fn post(&self, path: &str, json: Bytes) -> Result<Option<Vec<u8>>, Failure> {
        if self.sources().offline {
            return Ok(None);
        }
        let headers = HeaderMap::from_iter([
            (HOPS, next_hop(self.hops)?.into()),
            (CONTENT_TYPE, HeaderValue::from_static("application/json")),
        ]);
        let request = self.request(self.url(None, path)?, headers);
        let request = GuardedRequest { method: Method::POST, body: Some(json), ..request };
        let mut response = self.sender().send(&request, RETRY).await?;
        match response.status().as_u16() {
            200 => {}
            404 | 405 | 410 | 501 => return Ok(None),
            _ => {
                return Err(self
                    .failure(format_args!("it responded with {} for {path}", response.status())));
            }
        }
        let bytes = response.bytes(AUDIT_BYTES_MAX).await;
        bytes.map(Some).map_err(|error| self.sender().failure(&error, 1))
    }
}
