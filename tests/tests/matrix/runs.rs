//! The tests: which callers run against which server.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::time::Duration;

use coffer_tests::{Keys, Launch, Request, Server, free_port, manage};

use super::callers::{CALLERS, Caller, MORE_CALLERS, Others};
use super::{
    BUCKET, KEPT, KEY, Results, check_management, community, declarative, query, rotation, s3,
    settings, single_denials, sso, web_identity,
};

fn other_account() -> Keys {
    Keys { access: "OTHERACCOUNTSKEY".to_owned(), secret: "secret-of-the-other-account".to_owned() }
}

fn launch(directory: &Path) -> Launch {
    let settings = [
        "management.url = 'http://localhost'".to_owned(),
        other_account().account("other", &"b".repeat(64)),
        sso::start_provider(directory),
        web_identity::settings(directory),
    ];
    Launch::on(&directory.join("drive")).configured(&settings.join("\n"))
}

fn prepare(server: &Server) -> Others {
    server.create_bucket(BUCKET);
    server.create_bucket(KEPT);
    let put = Request::new("PUT", &format!("/{KEPT}/{KEY}")).length(1);
    assert_eq!(server.call(&put, b"x").status, 200);
    settings::prepare(server);
    declarative::prepare(server);
    community::prepare(server);
    Others::of(server, other_account())
}

#[test]
fn everybody_may_do_what_the_table_says_and_nothing_else() {
    let directory = tempfile::tempdir().expect("a directory");
    let mut server = launch(directory.path()).start();
    let others = prepare(&server);
    let mut results = s3::cases(&server, &others, &CALLERS);
    check_management(&server, &others, &CALLERS, &mut results);
    let all = [CALLERS.as_slice(), &MORE_CALLERS].concat();
    query::check(&server, &others, &all, &mut results);
    sso::check(&server, &others, &all, &mut results);
    rotation::check_replaced_root_key(&server, &others, &mut results);
    results.assert_none_wrong();
    server.stop();
}

#[test]
fn more_callers_and_single_denials() {
    let directory = tempfile::tempdir().expect("a directory");
    let mut server = launch(directory.path()).start();
    let others = prepare(&server);
    let mut results = s3::cases(&server, &others, &MORE_CALLERS);
    check_management(&server, &others, &MORE_CALLERS, &mut results);
    single_denials::check(&server, &mut results);
    results.assert_none_wrong();
    server.stop();
}

#[test]
fn through_a_follower() {
    // Forwarding has to preserve each way of sending credentials.
    let callers = [
        Caller::Nobody,
        Caller::ForeignPage,
        Caller::OtherAccount,
        Caller::ProviderSession,
        Caller::WebSession,
        Caller::LimitedToken,
    ];
    let directory = tempfile::tempdir().expect("a directory");
    let mut nodes = start_cluster(directory.path());
    let is_follower = |node: &&Server| {
        let status = manage(node, &node.keys, "GET", "/api/v1/nodes", "").json();
        status["leader"] != status["self"]
    };
    let follower = nodes.iter().find(is_follower).expect("only one node leads");
    let others = prepare(follower);
    let mut results = Results::default();
    check_management(follower, &others, &callers, &mut results);
    query::check(follower, &others, &callers, &mut results);
    sso::check(follower, &others, &callers, &mut results);
    rotation::check_replaced_root_key(follower, &others, &mut results);
    results.assert_none_wrong();
    nodes.iter_mut().for_each(Server::kill);
}

fn start_cluster(directory: &Path) -> Vec<Server> {
    let key_file = directory.join("cluster.key");
    fs::write(&key_file, blake3::hash(b"matrix").to_string()).expect("written");
    fs::set_permissions(&key_file, Permissions::from_mode(0o600)).expect("ours");
    let peers: Vec<_> = (0..3).map(|_| format!("127.0.0.1:{}", free_port())).collect();
    let mut common = launch(directory);
    common.more.push(format!("--cluster-key-file={}", key_file.display()));
    common.more.extend(peers.iter().map(|peer| format!("--cluster-peer={peer}")));
    let mut nodes = Vec::new();
    for (number, address) in peers.iter().enumerate() {
        let mut node = Launch { drive: directory.join(format!("node-{number}")), ..common.clone() };
        node.more.push(format!("--cluster-listen={address}"));
        nodes.push(node.start_unready());
    }
    for node in &mut nodes {
        node.wait_until_ready(Duration::from_mins(1));
    }
    nodes
}
