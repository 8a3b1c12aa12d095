//! How a command finds its server and its access key: by a profile, a data directory or a URL.

use std::path::{Path, PathBuf};

use clap::Args;
use coffer_connectors::endpoint::Endpoint;
use coffer_connectors::http::HttpClient;
use coffer_connectors::tls::{Trust, TrustError};
use coffer_server::backup::TargetKey;
use coffer_server::cli::load;
use coffer_server::config::{CA_VARIABLE, ENDPOINT_VARIABLE, Flags, Settings};
use coffer_server::failure::Failure;
use coffer_server::host::address_file::Endpoints;
use coffer_types::printable::visible;
use tokio::runtime::{Builder, Runtime};

use super::client::Client;
use super::credentials::{self, DRIVES_VARIABLE};
use super::profiles::Profile;

/// The URL of the management port if none is given.
const DEFAULT_ENDPOINT: &str = "http://127.0.0.1:9001";

/// The server to call, and the access key to sign with.
#[derive(Args, Clone)]
pub(crate) struct RemoteArgs {
    /// URL of the management port [default: the server running on COFFER_DRIVES, else
    /// port 9001 on localhost]
    #[arg(long, value_name = "URL", env = ENDPOINT_VARIABLE, global = true, display_order = 900)]
    endpoint: Option<String>,
    #[command(flatten)]
    flags: ConnectionFlags,
    /// Whether `endpoint` and `ca` replace those of the profile.
    #[arg(skip)]
    overrides_profile: bool,
}

/// The same for commands that default to a data directory, even if `COFFER_ENDPOINT` is set.
#[derive(Args)]
pub(crate) struct OtherServerArgs {
    /// URL of the management port
    #[arg(long, value_name = "URL", global = true, display_order = 900)]
    endpoint: Option<String>,
    #[command(flatten)]
    flags: ConnectionFlags,
}

#[derive(Args, Clone)]
struct ConnectionFlags {
    /// Use the server and access key that `coffer profile create` has saved
    #[arg(long, value_name = "NAME", global = true, display_order = 901)]
    profile: Option<String>,
    /// Use the server that runs on this data directory, with its root key
    #[arg(long, value_name = "DIR", global = true, display_order = 902)]
    data_dir: Option<String>,
    /// Key file from Coffer, AWS credentials file, or data directory [default: COFFER_ACCESS_KEY
    /// and COFFER_SECRET_KEY, else AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY]
    #[arg(long, value_name = "FILE", global = true, display_order = 903)]
    credentials: Option<PathBuf>,
    /// PEM file with trusted CA certificates [default: the system trust store]
    #[arg(long, value_name = "FILE", env = CA_VARIABLE, global = true, display_order = 904)]
    ca: Option<PathBuf>,
}

impl OtherServerArgs {
    /// The server that the flags name, if they do. `drives` are the command's arguments.
    pub(crate) fn named(&self, drives: &[String]) -> Result<Option<RemoteArgs>, Failure> {
        let server = self.server();
        let is_named =
            server.is_chosen() || self.endpoint.is_some() || self.flags.credentials.is_some();
        if is_named && !drives.is_empty() {
            return Err(Failure::usage(
                "give either DRIVE or connection options such as --data-dir",
            ));
        }
        Ok(is_named.then_some(server))
    }

    /// The flags, with a profile for what they leave open.
    pub(super) fn over_profile(&self, name: &str) -> RemoteArgs {
        let mut server = RemoteArgs { overrides_profile: true, ..self.server() };
        if !server.is_chosen() {
            server.flags.profile = Some(name.to_owned());
        }
        server
    }

    fn server(&self) -> RemoteArgs {
        RemoteArgs {
            endpoint: self.endpoint.clone(),
            flags: self.flags.clone(),
            overrides_profile: false,
        }
    }

    pub(crate) fn ca(&self) -> Option<&Path> {
        self.flags.ca.as_deref()
    }
}

impl RemoteArgs {
    pub(super) fn call<E: coffer_mgmt_api::Endpoint<At = ()>>(
        &self,
        request: &E,
    ) -> Result<E::Answer, Failure> {
        Ok(self.client()?.call(&runtime()?, &(), request)?)
    }

    /// Whether a profile or a data directory is named. Either one overrides the environment.
    pub(super) fn is_chosen(&self) -> bool {
        self.flags.profile.is_some() || self.flags.data_dir.is_some()
    }

    /// The file of trusted certificates.
    pub(super) fn ca(&self) -> Result<Option<PathBuf>, Failure> {
        Ok(self.profile()?.and_then(|profile| profile.ca).or_else(|| self.flags.ca.clone()))
    }

    fn profile(&self) -> Result<Option<Profile>, Failure> {
        let Some(name) = &self.flags.profile else { return Ok(None) };
        let mut profile = Profile::named(name)?;
        if self.overrides_profile {
            profile.endpoint = self.endpoint.clone().unwrap_or(profile.endpoint);
            profile.ca = self.flags.ca.clone().or(profile.ca);
        }
        Ok(Some(profile))
    }

    /// The URL of the management port, for requests that need no key.
    pub(super) fn url(&self) -> Result<String, Failure> {
        if let Some(directory) = &self.flags.data_dir {
            let endpoints = Endpoints::find(&settings_of(directory)?, Path::new(directory));
            return Ok(endpoints.nearest_management().to_owned());
        }
        let url = self.profile()?.map(|profile| profile.endpoint).or_else(|| self.endpoint.clone());
        Ok(url.unwrap_or_else(|| DEFAULT_ENDPOINT.to_owned()))
    }

    fn key(&self, local: Option<&Settings>) -> Result<TargetKey, Failure> {
        if let Some(file) = &self.flags.credentials {
            return credentials::in_file(file);
        }
        let variable = |name: &str| std::env::var(name).ok();
        let key = match (self.profile()?, local.zip(self.flags.data_dir.as_ref())) {
            (Some(profile), _) => profile.key(),
            (None, Some((settings, directory))) => {
                credentials::of_drive(settings.root.as_ref(), Path::new(directory), variable)?
            }
            (None, None) => credentials::find(variable)?,
        };
        Ok(TargetKey { key, session_token: None })
    }

    pub(super) fn client(&self) -> Result<Client, Failure> {
        let ca = self.ca()?;
        let ca = ca.as_deref();
        if let Some(directory) = &self.flags.data_dir {
            let settings = settings_of(directory)?;
            return local_client(&settings, Path::new(directory), self.key(Some(&settings))?, ca);
        }
        // Inside a container, commands have the environment of the server.
        if self.endpoint.is_none()
            && !self.is_chosen()
            && std::env::var_os(DRIVES_VARIABLE).is_some()
            && let loaded = load(&Flags::default().without_root_key())?
            && let Some(drive) = coffer_server::host::drive_files::best(&loaded.settings.drives)
        {
            return local_client(&loaded.settings, drive, self.key(None)?, ca);
        }
        let endpoint = management_url(&self.url()?)?;
        let (key, tls) = (self.key(None)?, endpoint.tls.then(|| trust(ca)).transpose()?);
        Ok(Client::new(connect(endpoint.clone(), endpoint, tls.clone())?, tls, key))
    }
}

/// Fails unless a server has published its address there: the usual port may be another store's.
fn settings_of(directory: &str) -> Result<Settings, Failure> {
    if !Endpoints::are_published(Path::new(directory)) {
        return Err(Failure::failed(format!(
            "no server is running on {directory}, or it is still opening its drives"
        )));
    }
    let flags = Flags { config: None, values: vec![("drives", vec![directory.to_owned()])] };
    Ok(load(&flags)?.settings)
}

/// A client of the server on a drive of this machine. It asks for the name that users know, but
/// connects to the listener: that name may lead to a proxy, or nowhere.
pub(super) fn local_client(
    settings: &Settings,
    drive: &Path,
    key: TargetKey,
    ca: Option<&Path>,
) -> Result<Client, Failure> {
    let endpoints = Endpoints::find(settings, drive);
    let endpoint = management_url(&endpoints.management)?;
    let address = management_url(endpoints.nearest_management())?;
    let own = settings.tls.as_ref().filter(|own| ca.is_none_or(|ca| ca == own.cert));
    let own = own.and_then(|own| Trust::pinned(&own.cert).ok());
    let tls = address.tls.then(|| own.map_or_else(|| trust(ca), Ok)).transpose()?;
    Ok(Client::new(connect(endpoint, address, tls.clone())?, tls, key))
}

pub(super) fn management_url(text: &str) -> Result<Endpoint, Failure> {
    Endpoint::read(text).ok_or_else(|| {
        if text.contains('@') {
            return Failure::usage(
                "invalid endpoint: a key belongs in --credentials, not in the URL",
            );
        }
        let text = visible(text);
        Failure::usage(format!(
            "invalid endpoint \"{text}\": expected a URL such as http://127.0.0.1:9001"
        ))
    })
}

/// The certificates in the file, or else those of this machine.
pub(super) fn trust(ca: Option<&Path>) -> Result<Trust, Failure> {
    ca.map_or_else(Trust::system, Trust::file).map_err(|error| match error {
        TrustError::File { .. } => Failure::usage(format!("{error}: --ca must be a PEM file")),
        TrustError::NoneInstalled => {
            Failure::failed(format!("{error}: pass the server's CA certificate with --ca"))
        }
    })
}

pub(super) fn connect(
    endpoint: Endpoint,
    address: Endpoint,
    trust: Option<Trust>,
) -> Result<HttpClient, Failure> {
    HttpClient::new(endpoint, address, trust).map_err(|error| Failure::from_error(&error))
}

/// One thread is enough for one request at a time.
pub(super) fn runtime() -> Result<Runtime, Failure> {
    let runtime = Builder::new_current_thread().enable_all().build();
    runtime.map_err(|error| Failure::failed(format!("cannot start the async runtime: {error}")))
}
