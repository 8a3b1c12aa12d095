//! Reaches the server that runs on a data directory of this machine.

use std::path::Path;

use coffer_cli_common::failure::Failure;
use coffer_cli_common::key_file::TargetKey;
use coffer_cli_common::shell::quoted;
use coffer_environment::config::{DEFAULT_DRIVE, ENDPOINT_VARIABLE, Flags, Settings};
use coffer_environment::host::address_file::Endpoints;
use coffer_environment::host::drive_files;
use coffer_http_client::tls::Trust;
use coffer_mgmt_api::CreateSignInLink;
use coffer_server::cli::load;

use crate::remote::call_error::CallError;
use crate::remote::client::Client;
use crate::remote::health::probe;
use crate::remote::signin::print_link;
use crate::remote::{RemoteArgs, connect, credentials, management_url, runtime, trust};

pub(super) fn url(directory: &str) -> Result<String, Failure> {
    let endpoints = Endpoints::find(&settings_of(directory)?, Path::new(directory));
    Ok(endpoints.local)
}

pub(super) fn client(server: &RemoteArgs, directory: &str) -> Result<Client, Failure> {
    let settings = settings_of(directory)?;
    let key = server.key(settings.root.as_ref())?;
    local_client(&settings, Path::new(directory), key, server.ca()?.as_deref())
}

/// A client of the server on the drives that the settings name, if they name any.
pub(super) fn configured_client(server: &RemoteArgs) -> Result<Option<Client>, Failure> {
    let settings = load(&Flags::default().without_root_key())?.settings;
    let Some(drive) = drive_files::best(&settings.drives) else { return Ok(None) };
    local_client(&settings, drive, server.key(None)?, server.ca()?.as_deref()).map(Some)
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
fn local_client(
    settings: &Settings,
    drive: &Path,
    key: TargetKey,
    ca: Option<&Path>,
) -> Result<Client, Failure> {
    let endpoints = Endpoints::find(settings, drive);
    let endpoint = management_url(&endpoints.management)?;
    let address = management_url(&endpoints.local)?;
    let own = settings.tls.as_ref().filter(|own| ca.is_none_or(|ca| ca == own.cert));
    let own = own.and_then(|own| Trust::pinned(&own.cert).ok());
    let tls = address.tls.then(|| own.map_or_else(|| trust(ca), Ok)).transpose()?;
    Ok(Client::new(connect(endpoint, address, tls.clone())?, tls, key))
}

/// `coffer health`; the drive `is_named` on its line, or only by the settings.
/// `/healthz` has the status of `/readyz`, and says why.
pub(crate) fn health(settings: &Settings, is_named: bool, json: bool) -> Result<(), Failure> {
    let of = |drive: &Path| Endpoints::find(settings, drive).local;
    let url = &match drive_files::best(&settings.drives) {
        // The usual port may be that of another store.
        Some(drive) if is_named && !Endpoints::are_published(drive) => {
            return Err(Failure::failed(format!("no server is ready on {}", drive.display())));
        }
        Some(drive) => of(drive),
        None => std::env::var(ENDPOINT_VARIABLE).unwrap_or_else(|_| of(Path::new(DEFAULT_DRIVE))),
    };
    probe(url, json)
}

/// `coffer signin`. Only the link goes to standard output, so that
/// `xdg-open "$(coffer signin)"` opens it.
pub(crate) fn signin(settings: &Settings, drive: &Path, ca: Option<&Path>) -> Result<(), Failure> {
    let key =
        credentials::of_drive(settings.root.as_ref(), drive, |name| std::env::var(name).ok())?;
    let client = local_client(settings, drive, TargetKey { key, session_token: None }, ca)?;
    let asked = client.call(&runtime()?, &(), &CreateSignInLink {});
    let link = asked.map_err(|error| match error {
        // Its own advice is for commands that can be given the URL.
        CallError::Unreachable(url, why) => Failure::failed(format!(
            "cannot connect to {url} ({why}): start the server with `coffer serve {}`",
            quoted(&drive.to_string_lossy())
        )),
        other => other.into(),
    })?;
    print_link(link.url.expose())
}
