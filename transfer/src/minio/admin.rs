//! Reads MinIO's administration API.

use std::collections::BTreeMap;

use coffer_connectors::s3::{Read, S3Error};
use coffer_control_plane::targets::Target;
use coffer_storage_engine::ports::World;
use futures::channel::oneshot;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use super::config::{self, Section};
use super::decrypt::decrypt;
use crate::source::Source;

/// What a server says about itself.
#[derive(Deserialize)]
pub(crate) struct ServerInfo {
    /// It stays the same whatever the server's address is.
    #[serde(rename = "deploymentID")]
    pub(crate) deployment: String,
    #[serde(default)]
    pub(crate) domain: Vec<String>,
    #[serde(default)]
    pub(crate) region: String,
    #[serde(default)]
    servers: Vec<Node>,
}

#[derive(Deserialize)]
struct Node {
    #[serde(default)]
    minio_env_vars: BTreeMap<String, String>,
}

/// What a server says about the user to whom the target's key belongs.
#[derive(Deserialize)]
pub(crate) struct AccountInfo {
    #[serde(rename = "AccountName")]
    pub(crate) name: String,
    /// All of the user's statements in one document.
    #[serde(rename = "Policy", default)]
    pub(crate) policy: serde_json::Value,
    #[serde(rename = "Buckets", default)]
    pub(crate) buckets: Option<Vec<BucketUsage>>,
}

/// A bucket as MinIO's scanner last found it on the drives.
#[derive(Deserialize)]
pub(crate) struct BucketUsage {
    pub(crate) name: String,
    /// Its keys, also those that no listing shows; 0 before the first scan.
    #[serde(default)]
    pub(crate) objects: u64,
}

impl ServerInfo {
    /// The value of one of its environment variables; empty if it is not set.
    pub(crate) fn variable(&self, name: &str) -> &str {
        self.servers.iter().find_map(|it| it.minio_env_vars.get(name)).map_or("", String::as_str)
    }
}

/// Errors name the permission that the request needs.
async fn get(source: &Source, path: &str, permission: &str) -> Result<Vec<u8>, S3Error> {
    let key = &format!("minio/admin/v3/{path}");
    match source.0.document(Read { key, ..Read::default() }).await {
        Ok(document) => Ok(document.body),
        Err(S3Error::Rejected(mut it)) if it.status == 403 => {
            it.message = format!("{} (the target's key needs {permission})", it.message);
            Err(S3Error::Rejected(it))
        }
        Err(S3Error::Rejected(it)) if matches!(it.status, 400 | 404 | 405 | 501) => {
            Err(not_minio())
        }
        Err(error) => Err(error),
    }
}

fn not_minio() -> S3Error {
    S3Error::invalid(&"it has no MinIO administration API: use `coffer import s3`")
}

/// The error of a parser could quote a secret.
fn json<T: DeserializeOwned>(body: &[u8]) -> Result<T, S3Error> {
    serde_json::from_slice(body).map_err(|_| not_minio())
}

pub(crate) async fn info(source: &Source) -> Result<ServerInfo, S3Error> {
    json(&get(source, "info", "admin:ServerInfo").await?)
}

pub(crate) async fn account(source: &Source) -> Result<AccountInfo, S3Error> {
    json(&get(source, "accountinfo", "a policy").await?)
}

/// The zip file with all users and their secrets.
pub(crate) async fn export(source: &Source) -> Result<Vec<u8>, S3Error> {
    get(source, "export-iam", "admin:ExportIAM").await
}

pub(crate) async fn config(
    source: &Source,
    target: &Target,
    world: &World,
) -> Result<Vec<Section>, S3Error> {
    let response = get(source, "config", "admin:ConfigUpdate").await?;
    let secret = target.s3().ok_or_else(not_minio)?.secret.clone();
    let parse =
        move || Some(config::parse(str::from_utf8(&decrypt(secret.0.expose(), &response)?).ok()?));
    let sections = blocking(world, parse).await.flatten();
    sections.ok_or_else(|| S3Error::invalid(&"its configuration cannot be decrypted"))
}

/// Runs work that takes a while on a thread of its own; `None` if that panics.
pub(crate) async fn blocking<T: Send + 'static>(
    world: &World,
    work: impl FnOnce() -> T + Send + 'static,
) -> Option<T> {
    let (sender, receiver) = oneshot::channel();
    world.runtime.spawn_blocking("minio-import", Box::new(move || drop(sender.send(work()))));
    receiver.await.ok()
}
