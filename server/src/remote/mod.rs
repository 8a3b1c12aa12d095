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
mod scrub;
mod signin;
mod status;

use std::path::{Path, PathBuf};

use clap::Args;
use coffer_access::Credentials;
use tokio::runtime::{Builder, Runtime};

pub(crate) use self::api::{ApiArgs, api};
pub(crate) use self::audit::{AuditArgs, audit};
pub(crate) use self::backup::{BackupArgs, backup};
pub(crate) use self::empty::{EmptyArgs, empty};
pub(crate) use self::health::health;
pub(crate) use self::restore::RestoreArgs;
pub(crate) use self::scrub::{ScrubArgs, scrub};
pub(crate) use self::signin::signin;
pub(crate) use self::status::{StatusArgs, status};

use self::client::Client;
use crate::config::CA_VARIABLE;
use crate::dial::{Dialer, tls};
use crate::endpoint::Endpoint;
use crate::endpoints::Endpoints;
use crate::failure::Failure;

/// The URL of the management port if none is given.
const USUAL_ENDPOINT: &str = "http://127.0.0.1:9001";
/// The variable of the setting `drives`.
const DRIVES_VARIABLE: &str = "COFFER_DRIVES";

/// Which server, and who asks.
#[derive(Args)]
struct RemoteArgs {
    /// URL of the management port [default: that of the server on COFFER_DRIVES, else port 9001 of
    /// this machine]
    #[arg(long, value_name = "URL", env = crate::config::ENDPOINT_VARIABLE)]
    endpoint: Option<String>,
    /// File with the access key, such as ./data/credentials, or its folder [default: the key in
    /// COFFER_ACCESS_KEY and COFFER_SECRET_KEY, else AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY]
    #[arg(long, value_name = "FILE")]
    credentials: Option<PathBuf>,
    /// PEM file with the certificates to trust [default: those that this machine trusts]
    #[arg(long, value_name = "FILE", env = CA_VARIABLE)]
    ca: Option<PathBuf>,
}

impl RemoteArgs {
    fn call<E: coffer_mgmt_api::Endpoint<At = ()>>(
        &self,
        request: &E,
    ) -> Result<E::Answer, Failure> {
        Ok(runtime()?.block_on(self.client()?.call(&(), request))?)
    }

    fn client(&self) -> Result<Client, Failure> {
        // Inside a container, commands have the environment of the server.
        let local = || Endpoints::published(Path::new(&std::env::var_os(DRIVES_VARIABLE)?));
        let local = self.endpoint.is_none().then(local).flatten();
        let named = self.endpoint.as_deref().unwrap_or(USUAL_ENDPOINT);
        let urls = local.as_ref().map_or([named; 2], Endpoints::management_urls);
        let key = || keys::find(self.credentials.as_deref(), |name| std::env::var(name).ok());
        client(urls, key, self.ca.as_deref())
    }
}

/// A client of the server with this name, which it reaches at this listener.
fn client(
    [name, listener]: [&str; 2],
    key: impl FnOnce() -> Result<Credentials, Failure>,
    ca: Option<&Path>,
) -> Result<Client, Failure> {
    let (endpoint, address, key) = (Endpoint::parse(name)?, Endpoint::parse(listener)?, key()?);
    // A proxy may speak TLS where the listener does not.
    let tls = address.tls.then(|| tls::connector(ca)).transpose()?;
    Ok(Client::new(Dialer { endpoint, address, tls }, key))
}

/// One thread is enough for one request at a time.
fn runtime() -> Result<Runtime, Failure> {
    let runtime = Builder::new_current_thread().enable_all().build();
    runtime.map_err(|error| Failure::failed(format!("timers cannot be started: {error}")))
}
