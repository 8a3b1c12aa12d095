//! A real Vault in memory, with the Transit keys that wrap a sample's keys.

use std::fs::{self, Permissions};
use std::net::{Ipv4Addr, SocketAddr};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use coffer_tests::{Connection, free_port, installed, plain_get};
use serde_json::{Value, json};

use super::expected::{text, texts};
use super::until;

pub(super) struct Vault {
    process: Child,
    address: SocketAddr,
    root_token: String,
    /// The section `key_service` of a server that uses it.
    pub(super) settings: String,
}

impl Vault {
    pub(super) fn start(directory: &Path, saved: &Value) -> Self {
        let mut vault = Self::launch(directory);
        let created = vault.call("sys/init", &json!({"secret_shares": 1, "secret_threshold": 1}));
        text(&created["root_token"]).clone_into(&mut vault.root_token);
        vault.call("sys/unseal", &json!({"key": created["keys"][0]}));
        vault.call("sys/mounts/transit", &json!({"type": "transit"}));
        for (name, backup) in texts(&saved["keys"]) {
            vault.call(&format!("transit/restore/{name}"), &json!({"backup": backup}));
        }
        let token = vault.call("auth/token/create", &json!({"ttl": "24h"}));
        let token_file = directory.join("vault.token");
        fs::write(&token_file, text(&token["auth"]["client_token"])).expect("written");
        fs::set_permissions(&token_file, Permissions::from_mode(0o600)).expect("our file");
        vault.settings = format!(
            "[key_service]\nurl = \"http://{}\"\nsecret_file = \"{}\"\nstore_key = {}\n",
            vault.address,
            token_file.display(),
            saved["storeKey"],
        );
        vault
    }

    fn launch(directory: &Path) -> Self {
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, free_port()));
        let config = json!({
            "storage": {"inmem": {}},
            "listener": {"tcp": {"address": address.to_string(), "tls_disable": true}},
            "api_addr": format!("http://{address}"),
            "disable_mlock": true,
            "disable_clustering": true,
            "log_level": "error",
        });
        let path = directory.join("vault.json");
        fs::write(&path, config.to_string()).expect("written");
        let mut command = Command::new(installed("bin/vault"));
        command.args(["server", "-config"]).arg(path).stdin(Stdio::null()).stdout(Stdio::null());
        command.env_clear().env("HOME", directory).env("AWS_EC2_METADATA_DISABLED", "true");
        let process = command.spawn().expect("Vault starts");
        let vault = Self { process, address, root_token: String::new(), settings: String::new() };
        until("Vault responds", || plain_get(address, "/v1/sys/seal-status").is_some());
        vault
    }

    fn call(&self, path: &str, body: &Value) -> Value {
        let (Self { address, root_token, .. }, body) = (self, body.to_string());
        let request = format!(
            "POST /v1/{path} HTTP/1.1\r\nhost: {address}\r\nx-vault-token: {root_token}\r\n\
             content-length: {}\r\n\r\n{body}",
            body.len()
        );
        let mut connection = Connection::open(*address).expect("Vault listens");
        connection.send(request.as_bytes()).expect("sent");
        let response = connection.receive().expect("a response");
        assert!(response.status < 300, "{path}: {}", response.text());
        if response.body.is_empty() { Value::Null } else { response.json() }
    }
}

impl Drop for Vault {
    fn drop(&mut self) {
        // It may have ended by itself, which has failed the test already.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
