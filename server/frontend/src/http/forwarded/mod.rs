//! Who sent a request, and which host it was sent to, according to the connection or to a trusted
//! proxy.
//!
//! ```text
//! client ──► proxy ──► proxy ──► this server
//!   │          └─────────┴── trusted: each adds the sender, host and scheme of the request that it
//!   │                        received to X-Forwarded-For, -Host and -Proto
//!   └── the right-most address that is not trusted
//! ```
//! Both ports call this once for each request, before anything else reads it. If a trusted proxy
//! changed the `Host`, it is set back to the one that the client sent and signed. The
//! `X-Forwarded-*` headers of any other sender are ignored; without trusted proxies they are not
//! even read. Where a proxy shares its addresses with other programs, it also sends a secret.
//!
//! `Forwarded` (RFC 7239) is not read: proxies that write `X-Forwarded-*` pass it on as the client
//! sent it, so a client could claim anything with it.

use std::net::{IpAddr, SocketAddr};

use coffer_access::{Client, Secret, TlsVersion};
use coffer_types::Network;
use hyper::header::{self, HeaderMap, HeaderName, HeaderValue};
use hyper::http::uri::Authority;
use hyper::{Request, Uri};

const FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");
const FORWARDED_HOST: HeaderName = HeaderName::from_static("x-forwarded-host");
const FORWARDED_PROTO: HeaderName = HeaderName::from_static("x-forwarded-proto");
const PROXY_SECRET: HeaderName = HeaderName::from_static("coffer-proxy-secret");

/// What the ports need to know to find the sender of a request.
#[derive(Clone, Debug, Default)]
pub struct ClientResolver {
    /// Whether the ports speak TLS.
    pub tls: bool,
    /// Proxies that may say who a client is.
    pub proxies: Vec<Network>,
    /// What they must send to be trusted, if their address is not enough.
    pub secret: Option<Secret>,
}

impl ClientResolver {
    /// The sender of a request that was received from `peer`. Sets the request's `Host` back if a
    /// trusted proxy changed it.
    pub(crate) fn client<B>(&self, request: &mut Request<B>, peer: SocketAddr) -> Client {
        // A socket for both IPv4 and IPv6 reports IPv4 addresses as mapped IPv6 addresses.
        let address = peer.ip().to_canonical();
        let tls_version = request.extensions().get::<TlsVersion>().copied();
        let direct = Client { address, port: Some(peer.port()), tls: self.tls, tls_version };
        if self.proxies.is_empty() || !self.take_secret(request) || !self.trusts(address) {
            return direct;
        }
        let headers = request.headers();
        // The version on this connection is the proxy's choice, not the client's.
        let mut client = Client { tls_version: None, ..direct };
        let mut hops = 0;
        for entry in entries_in_reverse(headers, &FORWARDED_FOR) {
            // Ignore everything to the left of an entry that is not an address: it is unknown who
            // added it.
            let Some(address) = entry.and_then(address_of) else { break };
            client = Client { address, port: None, ..client };
            hops += 1;
            if !self.trusts(address) {
                break;
            }
        }
        // Use the value from the proxy that the client connected to. Some proxies keep the existing
        // value and do not add their own.
        let forwarded_value = |name: &HeaderName| {
            entries_in_reverse(headers, name).take(hops.max(1)).last().flatten()
        };
        match forwarded_value(&FORWARDED_PROTO) {
            Some(scheme) if scheme.eq_ignore_ascii_case("https") => client.tls = true,
            Some(scheme) if scheme.eq_ignore_ascii_case("http") => client.tls = false,
            _ => {}
        }
        if hops == 0 && forwarded_value(&FORWARDED_PROTO).is_none() {
            // Nothing was forwarded: the client itself is in a trusted network.
            client = direct;
        }
        if let Some(host) = forwarded_value(&FORWARDED_HOST).and_then(host_of) {
            send_to(request, host);
        }
        client
    }

    /// Whether the request has the secret, if one is needed. Its header is removed, because the
    /// schema of a repository can show a request's headers to its client.
    fn take_secret<B>(&self, request: &mut Request<B>) -> bool {
        let sent = request.headers_mut().remove(PROXY_SECRET);
        let sent = sent.as_ref().and_then(|value| value.to_str().ok()).map(Secret::new);
        self.secret.is_none() || self.secret == sent
    }

    fn trusts(&self, address: IpAddr) -> bool {
        self.proxies.iter().any(|network| network.holds(address))
    }
}

/// The entries of a list that may be spread over several headers, the last one first; `None` stands
/// for a header that is not text.
fn entries_in_reverse<'h>(
    headers: &'h HeaderMap,
    name: &HeaderName,
) -> impl Iterator<Item = Option<&'h str>> {
    headers.get_all(name).iter().rev().flat_map(|value| {
        let text = value.to_str().ok();
        let entries = text.unwrap_or_default().rsplit(',').map(str::trim);
        let entries = entries.filter(|entry| !entry.is_empty()).map(Some);
        entries.chain(text.is_none().then_some(None))
    })
}

/// Parses an address, with or without a port: some proxies write one.
fn address_of(text: &str) -> Option<IpAddr> {
    let plain = text.strip_prefix('[').and_then(|text| text.strip_suffix(']')).unwrap_or(text);
    let address = plain.parse::<IpAddr>().ok();
    address.or_else(|| Some(text.parse::<SocketAddr>().ok()?.ip())).map(|ip| ip.to_canonical())
}

fn host_of(text: &str) -> Option<HeaderValue> {
    let authority: Authority = text.parse().ok()?;
    let is_host = !authority.host().is_empty() && !text.contains('@');
    is_host.then(|| HeaderValue::from_str(text).ok()).flatten()
}

/// Changes the request as if it had been sent to this host.
fn send_to<B>(request: &mut Request<B>, host: HeaderValue) {
    request.headers_mut().insert(header::HOST, host);
    if request.uri().authority().is_some()
        && let Some(path) = request.uri().path_and_query().cloned()
    {
        *request.uri_mut() = Uri::from(path);
    }
}

#[cfg(test)]
mod tests;
