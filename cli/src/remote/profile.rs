//! `coffer profile`: saves a server and an access key under a name, for `--profile`.

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand};
use coffer_mgmt_api::{GetMe, Hidden};
use coffer_server::failure::Failure;
use serde_json::{Value, json};

use super::profiles::{PROFILES_FILE, Profile, not_found};
use super::session::Session;
use super::whoami::identity;
use super::{OtherServerArgs, RemoteArgs};
use crate::output::{self, print};
use crate::prompt::Confirmation;
use crate::table::{details, optional, table};
use crate::terminal::escape;
use crate::user_config;

#[derive(Args)]
pub(crate) struct ProfileArgs {
    #[command(subcommand)]
    command: ProfileCommand,
    /// Print the result as JSON
    #[arg(long, global = true)]
    json: bool,
}

#[derive(Subcommand)]
enum ProfileCommand {
    /// List the profiles
    List,
    /// Show a profile, without its secret
    Show(NameArg),
    /// Test the server and access key that the connection options select, and save them
    Create {
        #[command(flatten)]
        name: NameArg,
        #[command(flatten)]
        server: RemoteArgs,
    },
    /// Change the parts of a profile that the connection options name
    Set {
        #[command(flatten)]
        name: NameArg,
        #[command(flatten)]
        server: OtherServerArgs,
    },
    /// Delete a profile; its access key stays valid
    Delete {
        #[command(flatten)]
        name: NameArg,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

#[derive(Args)]
struct NameArg {
    /// Profile name
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    name: String,
}

impl ProfileArgs {
    pub(crate) fn run(self) -> Result<(), Failure> {
        let show = |value: Value, text| print(&if self.json { output::json(&value) } else { text });
        match &self.command {
            ProfileCommand::List => {
                let all = user_config::load::<Profile>(PROFILES_FILE)?;
                let values: Vec<_> =
                    all.iter().map(|(name, it)| without_secret(name, it)).collect();
                let rows = all.into_iter().map(|(name, it)| [name, it.endpoint, it.access_key]);
                show(json!({ "profiles": values }), table(["NAME", "ENDPOINT", "ACCESS KEY"], rows))
            }
            ProfileCommand::Show(NameArg { name }) => {
                let profile = Profile::named(name)?;
                let value = without_secret(name, &profile);
                let ca = optional(profile.ca.as_ref().map(|file| file.display()));
                let Profile { endpoint, access_key, .. } = profile;
                show(
                    value,
                    details([("Endpoint", endpoint), ("Access key", access_key), ("CA", ca)]),
                )
            }
            ProfileCommand::Create { name: NameArg { name }, server } => {
                Session::run(server.clone(), self.json, |it| save(it, server, name, false))
            }
            ProfileCommand::Set { name: NameArg { name }, server } => {
                let server = server.over_profile(name);
                Session::run(server.clone(), self.json, |it| save(it, &server, name, true))
            }
            ProfileCommand::Delete { name: NameArg { name }, confirmation } => {
                confirmation
                    .ask(&format!("Delete profile {name}, with its copy of the secret key?"))?;
                user_config::update::<Profile, _>(PROFILES_FILE, |all| {
                    all.remove(name).ok_or_else(|| not_found(name))
                })?;
                show(json!({ "deleted": name }), format!("Deleted profile {}.\n", escape(name)))
            }
        }
    }
}

fn save(
    session: &Session,
    server: &RemoteArgs,
    name: &str,
    may_replace: bool,
) -> Result<(), Failure> {
    if session.client().session_token().is_some() {
        return Err(Failure::usage("a profile cannot hold a temporary key: use --credentials"));
    }
    let key = session.client().key();
    let user = identity(&session.call(&(), &GetMe {})?);
    let ca = server.ca()?.map(std::path::absolute).transpose();
    let profile = Profile {
        endpoint: session.management_url().url(),
        access_key: key.access_key.clone(),
        secret_key: Hidden::new(key.secret.expose()),
        ca: ca.map_err(|error| Failure::from_error(&error))?,
    };
    let value = without_secret(name, &profile);
    let sentence = format!("Saved profile {name}: {user} at {}.", profile.endpoint);
    user_config::update(PROFILES_FILE, |all| match all.insert(name.to_owned(), profile) {
        Some(_) if !may_replace => Err(Failure::failed(format!(
            "profile {name} already exists: change it with `coffer profile set`"
        ))),
        _ => Ok(()),
    })?;
    session.report(&value, &sentence)
}

fn without_secret(name: &str, profile: &Profile) -> Value {
    let ca = profile.ca.as_ref().map(|file| file.to_string_lossy());
    json!({"name": name, "endpoint": profile.endpoint, "accessKey": profile.access_key, "ca": ca})
}
