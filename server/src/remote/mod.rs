//! Commands that talk to a running server, over the management API.
//!
//! ```text
//! arguments ─► endpoint, access key, trust ─► Client ─► mgmt-api: sign ─► the management port
//!                                               └─► answer, or one sentence that says what to do
//! ```
//! Secrets come from a file or the environment, never from the command line, which others can read.

mod api;
mod audit;
mod backup;
mod client;
mod empty;
mod health;
mod job;
mod keys;
mod restore;
mod signin;

use std::path::PathBuf;

use clap::Args;
use tokio::runtime::{Builder, Runtime};

pub(crate) use self::api::{ApiArgs, api};
pub(crate) use self::audit::{AuditArgs, audit};
pub(crate) use self::backup::{BackupArgs, backup};
pub(crate) use self::empty::{EmptyArgs, empty};
pub(crate) use self::health::health;
pub(crate) use self::restore::RestoreArgs;
pub(crate) use self::signin::signin;

use self::client::Client;
use crate::config::CA_VARIABLE;
use crate::dial::tls;
use crate::endpoint::Endpoint;
use crate::failure::Failure;

/// The URL of the management port if none is given.
const USUAL_ENDPOINT: &str = "http://127.0.0.1:9001";

/// Which server, and who asks.
#[derive(Args)]
struct RemoteArgs {
    /// URL of the management port
    #[arg(long, value_name = "URL", env = crate::config::ENDPOINT_VARIABLE, default_value = USUAL_ENDPOINT)]
    endpoint: String,
    /// File with the access key, such as ./data/credentials, or its folder [default: the key in
    /// COFFER_ACCESS_KEY and COFFER_SECRET_KEY, else AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY]
    #[arg(long, value_name = "FILE")]
    credentials: Option<PathBuf>,
    /// PEM file with the certificates to trust [default: those that this machine trusts]
    #[arg(long, value_name = "FILE", env = CA_VARIABLE)]
    ca: Option<PathBuf>,
}

impl RemoteArgs {
    fn client(&self) -> Result<Client, Failure> {
        let endpoint = Endpoint::parse(&self.endpoint)?;
        let key = keys::find(self.credentials.as_deref(), |name| std::env::var(name).ok())?;
        let tls = if endpoint.tls { Some(tls::connector(self.ca.as_deref())?) } else { None };
        Ok(Client::new(endpoint, key, tls))
    }
}

/// One thread is enough for one request at a time.
fn runtime() -> Result<Runtime, Failure> {
    let runtime = Builder::new_current_thread().enable_all().build();
    runtime.map_err(|error| Failure::failed(format!("timers cannot be started: {error}")))
}
