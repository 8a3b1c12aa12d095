//! Finds what a reverse proxy has changed or left out, by comparing a request with the URL that its
//! client has used.

use std::net::IpAddr;

use coffer_access::Client;
use coffer_mgmt_api::Check;
use coffer_mgmt_api::CheckStatus::{Failed, Passed, Warning};
use hyper::http::request::Parts;
use hyper::http::uri::{Authority, Scheme};
use hyper::{Uri, header};

/// What a request shows of proxies.
pub(crate) struct Forwarding {
    /// After `X-Forwarded-Host` of a trusted proxy was applied.
    host: Option<Authority>,
    names_client: bool,
}

impl Forwarding {
    pub(crate) fn of(head: &Parts) -> Self {
        let from_header = || head.headers.get(header::HOST)?.as_bytes().try_into().ok();
        Self {
            host: head.uri.authority().cloned().or_else(from_header),
            names_client: head.headers.contains_key("x-forwarded-for"),
        }
    }

    pub(crate) fn check(&self, used: &Uri, client: Client, s3_url: &str) -> Vec<Check> {
        let host = self.host.as_ref().map_or("nothing", Authority::as_str);
        let keeps_host = self.host.as_ref() == used.authority();
        let is_https = used.scheme() == Some(&Scheme::HTTPS);
        let host = if keeps_host {
            Passed.of("Host", format!("it arrives as {host}"))
        } else {
            Failed.of("Host", format!(
                "a proxy replaces it with {host}, so signed requests fail: pass it on; in nginx, \
                 `proxy_set_header Host $http_host;`"
            ))
        };
        let scheme = match (is_https, client.tls) {
            (true, true) => Passed.of("TLS", "the connection is encrypted"),
            (true, false) => Failed.of(
                "TLS",
                "a proxy ends TLS without the server knowing: let it send `X-Forwarded-Proto`, and \
                 list it in `trusted_proxies`",
            ),
            (false, true) => Failed.of(
                "TLS",
                "the server takes this plain connection for encrypted: correct `X-Forwarded-Proto`",
            ),
            (false, false) if is_local(used) => Passed.of("TLS", "not needed on one machine"),
            (false, false) => Warning.of("TLS", "the connection is not encrypted"),
        };
        let has_proxy = self.names_client || !keeps_host || is_https != client.tls;
        vec![host, scheme, client_address(client, has_proxy), s3_address(used, s3_url)]
    }
}

fn client_address(Client { address, port, .. }: Client, has_proxy: bool) -> Check {
    let name = "Client address";
    // Only an address from the connection itself has a port.
    if has_proxy && port.is_some() {
        Warning.of(
            name,
            format!(
                "policies, rate limits and the audit log see the proxy, {address}: let it send \
             `X-Forwarded-For`, and list it in `trusted_proxies`"
            ),
        )
    } else {
        Passed.of(name, format!("the server sees {address}"))
    }
}

fn s3_address(used: &Uri, s3_url: &str) -> Check {
    let detail = format!("share links and setup commands name {s3_url}");
    if !is_local(used) && s3_url.parse().is_ok_and(|url| is_local(&url)) {
        Warning.of("S3 URL", detail + ", which other machines cannot reach: set `s3.url`")
    } else {
        Passed.of("S3 URL", detail)
    }
}

fn is_local(url: &Uri) -> bool {
    let host = url.host().unwrap_or_default().trim_matches(['[', ']']);
    host == "localhost" || host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_mistake_of_a_proxy_has_its_finding() {
        let statuses = |host: &str, tls, port, s3_url| {
            let forwarding = Forwarding { host: host.parse().ok(), names_client: true };
            let client = Client { tls, port, ..Client::UNKNOWN };
            let checks = forwarding.check(&Uri::from_static("https://a.example"), client, s3_url);
            checks.iter().map(|check| check.status).collect::<Vec<_>>()
        };
        assert_eq!(statuses("A.example", true, None, "https://s3.example"), [Passed; 4]);
        assert_eq!(
            statuses("127.0.0.1:9001", false, Some(1), "http://[::1]:9000"),
            [Failed, Failed, Warning, Warning]
        );
    }
}
