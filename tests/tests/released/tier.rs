//! The other store of a sample's tier: a new server that gets the files from the archive.

use std::fs;
use std::path::Path;

use coffer_tests::{Launch, Request, Server, manage, remote};
use serde_json::Value;

use super::expected::{keys, list, text};
use super::until;

const CLASS: &str = "GLACIER_IR";

pub(super) struct Tier {
    server: Server,
    target: String,
    /// Including the one that was waiting to move.
    versions: u64,
}

impl Tier {
    pub(super) fn start(directory: &Path, saved: &Value) -> Self {
        let launch = Launch::on(&directory.join("tier-drive"));
        let server = Launch { keys: Some(keys(&saved["key"])), ..launch }.start();
        let bucket = text(&saved["bucket"]);
        server.create_bucket(bucket);
        for key in list(&saved["files"]).iter().map(text) {
            let body = fs::read(directory.join("tier").join(key)).expect("in the archive");
            let put = Request::new("PUT", &format!("/{bucket}/{key}")).length(body.len());
            assert_eq!(server.call(&put, &body).status, 200, "{key}");
        }
        let versions = saved["versions"].as_u64().expect("a number");
        Self { server, target: text(&saved["target"]).to_owned(), versions }
    }

    /// Points the sample's target to this store, and waits until the version that was queued in the
    /// sample has moved there.
    pub(super) fn connect(&self, server: &Server) {
        let path = format!("/api/v1/targets/{}", self.target);
        let url = self.server.endpoint();
        if manage(server, &server.keys, "GET", &path, "").json()["url"] != url {
            remote(server, &server.keys, &["target", "set", &self.target, "--url", &url]);
        }
        until_it_has(server, self.versions);
    }

    /// Moves all versions back to the drives.
    pub(super) fn drain(server: &Server) {
        remote(server, &server.keys, &["tier", "drain", CLASS]);
        until_it_has(server, 0);
    }
}

fn until_it_has(server: &Server, versions: u64) {
    until(&format!("the tier has {versions} versions"), || {
        let listed = manage(server, &server.keys, "GET", "/api/v1/tiers", "").json();
        let tier = &listed["tiers"][0];
        assert!(tier["class"] == CLASS && tier["damagedFiles"] == 0, "{listed}");
        tier["versions"] == versions && tier["state"] != "unavailable"
    });
}
