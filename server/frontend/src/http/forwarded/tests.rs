//! Who is trusted, and about what.

use super::*;

/// The sender as the log names it, its scheme, and the `Host` that the request has afterwards.
fn seen(proxies: &[&str], peer: &str, headers: &[(&str, &str)]) -> (String, &'static str, String) {
    let proxies = proxies.iter().map(|text| Network::parse(text).expect("a network")).collect();
    let client_resolver = ClientResolver { tls: false, proxies, secret: None };
    let mut request = Request::get("/a?b").header("host", "inside:9000");
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    let mut request = request.body(()).expect("a request");
    let client = client_resolver.client(&mut request, peer.parse().expect("an address"));
    let hosts = request.headers().get_all("host").iter();
    let hosts: Vec<&str> = hosts.map(|host| host.to_str().expect("text")).collect();
    (client.to_string(), client.scheme(), hosts.join(" and "))
}

const SAID: [(&str, &str); 3] = [
    ("x-forwarded-for", "203.0.113.7"),
    ("x-forwarded-proto", "https"),
    ("x-forwarded-host", "s3.example.com"),
];

fn told(client: &str, scheme: &'static str, host: &str) -> (String, &'static str, String) {
    (client.to_owned(), scheme, host.to_owned())
}

#[test]
fn only_trusted_proxies_are_believed() {
    let direct = told("10.0.0.2:5000", "http", "inside:9000");
    assert_eq!(seen(&[], "10.0.0.2:5000", &SAID), direct);
    assert_eq!(seen(&["10.0.0.3", "192.168.0.0/16"], "10.0.0.2:5000", &SAID), direct);
    assert_eq!(seen(&["10.0.0.0/8"], "10.0.0.2:5000", &[]), direct);
    let client = told("203.0.113.7", "https", "s3.example.com");
    for proxy in ["10.0.0.2", "10.0.0.0/8", "10.9.9.9/8", "0.0.0.0/0"] {
        assert_eq!(seen(&[proxy], "10.0.0.2:5000", &SAID), client, "{proxy}");
        // As a socket for both IPv4 and IPv6 reports it.
        assert_eq!(seen(&[proxy], "[::ffff:10.0.0.2]:5000", &SAID), client, "{proxy}");
    }
    assert_eq!(seen(&["fd00::/8"], "[fd00::1]:5000", &SAID), client);
    assert_eq!(seen(&["fd00::/8"], "[fe00::1]:5000", &SAID).0, "[fe00::1]:5000");
}

#[test]
fn of_a_chain_the_last_address_that_is_not_trusted_counts() {
    let client = |chain: &[&str]| {
        let headers: Vec<_> = chain.iter().map(|text| ("x-forwarded-for", *text)).collect();
        seen(&["10.0.0.0/8"], "10.0.0.2:5000", &headers).0
    };
    // The client claims to be another one.
    assert_eq!(client(&["127.0.0.1, 203.0.113.7"]), "203.0.113.7");
    assert_eq!(client(&["127.0.0.1, 203.0.113.7, 10.0.0.9"]), "203.0.113.7");
    assert_eq!(client(&["127.0.0.1", "203.0.113.7,10.0.0.9 , 10.0.0.8"]), "203.0.113.7");
    assert_eq!(client(&["10.0.0.7, 10.0.0.9"]), "10.0.0.7");
    assert_eq!(client(&["203.0.113.7:4711"]), "203.0.113.7");
    assert_eq!(client(&["[2001:db8::1]:4711"]), "2001:db8::1");
    assert_eq!(client(&["[2001:db8::1]"]), "2001:db8::1");
    assert_eq!(client(&["::ffff:203.0.113.7"]), "203.0.113.7");
    // It is unknown who added what is to the left of an invalid entry.
    assert_eq!(client(&["127.0.0.1, unknown"]), "10.0.0.2:5000");
    assert_eq!(client(&["127.0.0.1, unknown, 10.0.0.9"]), "10.0.0.9");
    assert_eq!(client(&["127.0.0.1", "\u{e9}"]), "10.0.0.2:5000");
    assert_eq!(client(&["", " , "]), "10.0.0.2:5000");
}

#[test]
fn scheme_and_host_are_those_that_the_first_proxy_heard() {
    let seen = |headers: &[(&str, &str)]| {
        let (_, scheme, host) = seen(&["10.0.0.0/8"], "10.0.0.2:5000", headers);
        (scheme, host)
    };
    let chain = ("x-forwarded-for", "1.1.1.1, 203.0.113.7, 10.0.0.9");
    let proto = ("x-forwarded-proto", "http, https, http");
    let host = ("x-forwarded-host", "evil, s3.example.com, inner");
    assert_eq!(seen(&[chain, proto, host]), ("https", "s3.example.com".to_owned()));
    let (proto, host) =
        (("x-forwarded-proto", "HTTPS"), ("x-forwarded-host", "S3.example.com:8443"));
    assert_eq!(seen(&[chain, proto, host]), ("https", "S3.example.com:8443".to_owned()));
    assert_eq!(seen(&[proto, host]), ("https", "S3.example.com:8443".to_owned()));
    for odd in ["a b", "me@s3.example.com", "http://x", ":80", "a/b"] {
        assert_eq!(seen(&[("x-forwarded-host", odd)]).1, "inside:9000", "{odd}");
    }
    assert_eq!(seen(&[("x-forwarded-proto", "gopher")]).0, "http");
}

#[test]
fn a_secret_tells_a_proxy_from_its_neighbors() {
    let proxies = vec![Network::parse("10.0.0.0/8").expect("a network")];
    let client_resolver = ClientResolver { tls: false, proxies, secret: Some(Secret::new("ours")) };
    for (peer, secret, expected) in [
        ("10.0.0.2:5000", Some("ours"), "203.0.113.7"),
        ("10.0.0.2:5000", Some("theirs"), "10.0.0.2:5000"),
        ("10.0.0.2:5000", None, "10.0.0.2:5000"),
        ("192.0.2.1:5000", Some("ours"), "192.0.2.1:5000"),
    ] {
        let mut request = Request::get("/").header("x-forwarded-for", "203.0.113.7");
        if let Some(secret) = secret {
            request = request.header("coffer-proxy-secret", secret);
        }
        let mut request = request.body(()).expect("a request");
        let client = client_resolver.client(&mut request, peer.parse().expect("an address"));
        assert_eq!(client.to_string(), expected);
        assert!(!request.headers().contains_key("coffer-proxy-secret"));
    }
}

#[test]
fn a_target_with_a_host_gets_the_one_that_the_client_sent() {
    let proxies = vec![Network::parse("10.0.0.2").expect("a network")];
    let client_resolver = ClientResolver { tls: true, proxies, secret: None };
    let request = Request::get("http://inside:9000/a?b").header("x-forwarded-host", "outside");
    let mut request = request.body(()).expect("a request");
    let peer = SocketAddr::from(([10, 0, 0, 2], 5_000));
    assert_eq!(client_resolver.client(&mut request, peer).scheme(), "https");
    assert_eq!(request.uri(), "/a?b");
    assert_eq!(request.headers()["host"], "outside");
}

#[test]
fn the_tls_version_of_a_proxy_is_not_that_of_its_client() {
    let proxies = vec![Network::parse("10.0.0.0/8").expect("a network")];
    let client_resolver = ClientResolver { tls: true, proxies, secret: None };
    let version = |peer: &str, headers: &[(&str, &str)]| {
        let mut request = Request::get("/").extension(TlsVersion::V1_3);
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let mut request = request.body(()).expect("a request");
        client_resolver.client(&mut request, peer.parse().expect("an address")).tls_version
    };
    assert_eq!(version("192.0.2.1:5000", &SAID), Some(TlsVersion::V1_3));
    assert_eq!(version("10.0.0.2:5000", &[]), Some(TlsVersion::V1_3));
    assert_eq!(version("10.0.0.2:5000", &SAID), None);
}
