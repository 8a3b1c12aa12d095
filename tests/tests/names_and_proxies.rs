//! The names of a server: which ones the management port accepts, what proxies may state, and which
//! addresses the server gives to its users.

use std::fs;

use coffer_tests::{
    Connection, Launch, Request, Response, Server, Signer, manage, offline, run_for_output,
};

/// A running server with these settings, and its folder.
fn server(settings: &str) -> (tempfile::TempDir, Launch, Server) {
    let folder = tempfile::tempdir().expect("a folder");
    let config = folder.path().join("names.toml");
    fs::write(&config, settings).expect("the configuration");
    let launch = Launch::on(&folder.path().join("drive")).config(&config);
    let server = launch.start();
    (folder, launch, server)
}

/// Sends a head as it is, followed by this body.
fn send(address: std::net::SocketAddr, head: &str, body: &str) -> Response {
    let mut connection = Connection::open(address).expect("the port takes connections");
    connection.send(format!("{head}{body}").as_bytes()).expect("sent");
    connection.receive().expect("an answer")
}

/// Requests a path of the management port, with these `host` headers.
fn by(server: &Server, path: &str, hosts: &[&str]) -> Response {
    let hosts = hosts.iter().map(|host| format!("host: {host}\r\n")).collect::<Vec<_>>().concat();
    send(server.management, &format!("GET {path} HTTP/1.1\r\n{hosts}connection: close\r\n\r\n"), "")
}

const NAMED: &str =
    "[management]\nurl = \"https://Console.example.com\"\nnames = [\"coffer.internal\"]\n";

#[test]
fn a_page_on_the_web_cannot_read_the_management_port_by_a_name_of_its_own() {
    let (_folder, _, mut server) = server(NAMED);
    for path in ["/", "/healthz"] {
        for host in [
            "localhost",
            "LOCALHOST.:9001",
            "127.0.0.1:1",
            "[::1]",
            "console.example.com",
            "coffer.internal:9001",
        ] {
            assert_eq!(by(&server, path, &[host]).status, 200, "{path} {host}");
        }
    }
    let refused = by(&server, "/", &["evil.example.com"]);
    assert_eq!(refused.status, 421);
    assert!(refused.text().contains("management.names"), "{}", refused.text());
    assert_eq!(by(&server, "/", &[]).status, 400);
    assert_eq!(by(&server, "/", &["localhost", "evil.example.com"]).status, 400);
    assert_eq!(by(&server, "http://evil.example.com/", &["localhost"]).status, 421);
    assert_eq!(by(&server, "http://localhost/", &["evil.example.com"]).status, 421);
    assert_eq!(by(&server, "http://localhost/", &["localhost"]).status, 200);
    assert_eq!(by(&server, "/nothing", &["evil.example.com"]).status, 421);

    let refused = by(&server, "/api/v1/buckets/data/sweeps", &["evil.example.com"]);
    assert_eq!(refused.status, 421);
    assert_eq!(refused.header("content-type"), Some("application/problem+json"));
    assert!(refused.text().contains("COFFER_MANAGEMENT_NAMES"), "{}", refused.text());
    assert!(refused.text().contains("urn:coffer:problem:unknown-host"), "{}", refused.text());
    assert_eq!(by(&server, "/api/v1/buckets/data/sweeps", &["coffer.internal"]).status, 401);

    // Probes and Prometheus may use any name.
    for path in ["/livez", "/readyz", "/healthz", "/metrics"] {
        assert_eq!(by(&server, path, &["coffer.default.svc:9001"]).status, 200, "{path}");
        assert_eq!(by(&server, path, &["evil.example.com"]).status, 200, "{path}");
    }
    // A sender that is not a trusted proxy cannot state another name.
    let head = "GET / HTTP/1.1\r\nhost: evil.example.com\r\nx-forwarded-host: localhost\r\n\r\n";
    assert_eq!(send(server.management, head, "").status, 421);
    server.stop();
}

#[test]
fn health_under_an_unknown_name_has_only_the_basic_fields() {
    let (_folder, _, mut server) = server("");
    let fields = |value: &serde_json::Value| {
        let mut names: Vec<_> = value.as_object().expect("an object").keys().cloned().collect();
        names.sort();
        names.join(" ")
    };
    for hosts in [&["coffer.default.svc:9001"][..], &[]] {
        let health = by(&server, "/healthz", hosts).json();
        assert_eq!(health["state"], "serving");
        assert_eq!(
            fields(&health),
            "damage damaged failing_checks start state store uptime_seconds version write_refusal"
        );
        let start = "formatted milliseconds rebuilt_indexes replayed_bytes replayed_commands";
        assert_eq!(fields(&health["start"]), start);
        let store = "buckets bytes drive_available drive_total live_bytes objects";
        assert_eq!(fields(&health["store"]), store);
    }
    assert!(by(&server, "/healthz", &["localhost"]).json()["protection"].is_object());
    server.stop();
}

#[test]
fn under_an_unknown_name_the_api_accepts_signatures_and_nothing_else() {
    let (_folder, _, mut server) = server("");
    let signer = Signer::new(&server.keys, "coffer.default.svc:9001").service("coffer");
    let head = signer.head(&Request::new("GET", "/api/v1/me").signed_body(b""));
    let head = String::from_utf8(head).expect("ASCII");
    assert_eq!(send(server.management, &head, "").status, 200);
    assert_eq!(send(server.management, &head.replace("coffer.default", "other"), "").status, 401);

    // An Authorization header does not open the endpoints that ignore it.
    let body = serde_json::json!({"name": server.keys.access, "password": server.keys.secret});
    let body = body.to_string();
    for (console, status) in [("x-coffer-console: 1\r\n", 421), ("", 403)] {
        let head = format!(
            "POST /api/v1/session HTTP/1.1\r\nhost: evil.example.com\r\nauthorization: x\r\n\
             {console}content-length: {}\r\n\r\n",
            body.len()
        );
        assert_eq!(send(server.management, &head, &body).status, status, "{console}");
    }
    server.stop();
}

/// A signed request as a proxy forwards it: signed for `outside`, sent to another host.
fn through_a_proxy(server: &Server, outside: &str, request: &Request, body: &str) -> Response {
    let head = Signer::new(&server.keys, outside).head(request);
    let head = String::from_utf8(head).expect("ASCII");
    let changed = head.replace(
        &format!("host: {outside}\r\n"),
        &format!(
            "host: inner:9000\r\nx-forwarded-host: {outside}\r\nx-forwarded-proto: https\r\n\
             x-forwarded-for: 127.0.0.1, 203.0.113.7\r\n"
        ),
    );
    assert_ne!(head, changed);
    send(server.s3, &changed, body)
}

const DOMAINS: &str =
    "[s3]\ndomains = [\"s3.example.com\"]\n[log]\nlevel = \"info,access=debug\"\n";

#[test]
fn what_a_trusted_proxy_changed_is_as_the_client_sent_it() {
    let (_folder, _, mut server) =
        server(&format!("trusted_proxies = [\"127.0.0.0/8\"]\n{DOMAINS}"));
    let call = |method: &str, host: &str, path: &str, query: &str, body: &str| {
        let request = Request::new(method, path).query(query).length(body.len());
        let answer = through_a_proxy(&server, host, &request, body);
        assert_eq!(answer.status, 200, "{}", answer.text());
        answer
    };
    // The host names the bucket, and it is the one that was signed.
    let host = "photos.s3.example.com";
    call("PUT", host, "/", "", "");
    call("PUT", host, "/a", "", "four");
    assert_eq!(call("GET", "s3.example.com:8443", "/photos/a", "", "").text(), "four");

    let upload = call("POST", host, "/b", "uploads=", "").element("UploadId").expect("an id");
    let part = call("PUT", host, "/b", &format!("partNumber=1&uploadId={upload}"), "part");
    let tag = part.header("etag").expect("a tag").replace('"', "");
    let list = format!(
        "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{tag}</ETag></Part>\
         </CompleteMultipartUpload>"
    );
    let done = call("POST", host, "/b", &format!("uploadId={upload}"), &list);
    assert_eq!(done.element("Location").as_deref(), Some("https://photos.s3.example.com/b"));

    server.until_said("\"client\":\"203.0.113.7\"");
    assert!(!server.log().contains("\"client\":\"127.0.0.1"), "{}", server.log());
    // The log also has the client's own address when a bucket is emptied.
    let signer = Signer::new(&server.keys, "localhost").service("coffer");
    let look = Request::new("GET", "/api/v1/buckets/photos/sweeps").signed_body(b"");
    let send_on = |request: &Request, body: &str| {
        let head = String::from_utf8(signer.head(request)).expect("ASCII");
        let said = "host: inner\r\nx-forwarded-host: localhost\r\nx-forwarded-for: 203.0.113.9\r\n";
        send(server.management, &head.replace("host: localhost\r\n", said), body)
    };
    let told = send_on(&look, "").text();
    let moment = told.split("\"up_to\":\"").nth(1).and_then(|rest| rest.split('"').next());
    let body = format!("{{\"up_to\":\"{}\"}}", moment.expect("a moment"));
    let empty = Request::new("POST", "/api/v1/buckets/photos/empty").signed_body(body.as_bytes());
    assert_eq!(send_on(&empty, &body).status, 202);
    server.until_said("\"client\":\"203.0.113.9\"");
    server.stop();
}

#[test]
fn nobody_else_says_who_they_are() {
    let (_folder, _, mut server) = server(&format!("trusted_proxies = [\"192.0.2.1\"]\n{DOMAINS}"));
    server.create_bucket("photos");
    let request = Request::new("GET", "/photos").length(0);
    let answer = through_a_proxy(&server, "s3.example.com", &request, "");
    assert_eq!(
        (answer.status, answer.element("Code").as_deref()),
        (403, Some("SignatureDoesNotMatch"))
    );
    server.until_said("\"status\":403");
    assert!(!server.log().contains("203.0.113.7"), "{}", server.log());
    server.stop();
}

#[test]
fn the_addresses_that_are_told_are_those_that_people_use() {
    let settings = "[s3]\nurl = \"https://s3.example.com\"\n[management]\n\
                    url = \"https://console.example.com:8443/\"\n";
    let (folder, launch, mut server) = server(settings);
    server.until_said("S3           https://s3.example.com");
    server.until_said("Management   https://console.example.com:8443");
    server.until_said("-X PUT https://s3.example.com/first");
    let me = manage(&server, &server.keys, "GET", "/api/v1/me", "");
    assert_eq!(me.json()["server"]["s3"], "https://s3.example.com", "{}", me.text());

    server.create_bucket("photos");
    let call = |method: &str, query: &str, body: &str| {
        let request = Request::new(method, "/photos/a%20b").query(query).length(body.len());
        server.call(&request, body.as_bytes())
    };
    let upload = call("POST", "uploads=", "").element("UploadId").expect("an id");
    let part = call("PUT", &format!("partNumber=1&uploadId={upload}"), "part");
    let list = format!(
        "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{}</ETag></Part>\
         </CompleteMultipartUpload>",
        part.header("etag").expect("a tag").replace('"', "")
    );
    let done = call("POST", &format!("uploadId={upload}"), &list);
    let location = done.element("Location");
    assert_eq!(location.as_deref(), Some("https://s3.example.com/photos/a%20b"), "{}", done.text());
    server.stop();

    let mut env = coffer_tests::coffer();
    env.arg("env").arg(&launch.drive).arg("--config").arg(folder.path().join("names.toml"));
    env.env("COFFER_ROOT_ACCESS_KEY", &server.keys.access);
    env.env("COFFER_ROOT_SECRET_KEY", &server.keys.secret);
    let told = run_for_output(&mut env, std::time::Duration::from_secs(30));
    assert!(told.text.contains("AWS_ENDPOINT_URL=https://s3.example.com\n"), "{}", told.text);
    assert!(
        told.text.contains("COFFER_ENDPOINT=https://console.example.com:8443\n"),
        "{}",
        told.text
    );
    assert_eq!(offline("check", &launch.drive).code, Some(0));
}
