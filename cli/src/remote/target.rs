//! `coffer target`: other servers that the store connects to.

use std::path::PathBuf;

use clap::{Args, Subcommand, ValueEnum};
use coffer_mgmt_api::{
    CreateTarget, DeleteTarget, GetTarget, Hidden, ListTargets, TargetInfo, TargetKind, TestTarget,
    UpdateTarget,
};
use coffer_server::failure::Failure;
use coffer_server::units::count;
use coffer_types::TargetName;

use super::session::{Run, Session};
use crate::prompt::{Confirmation, is_standard_stream, read_input, read_secret};
use crate::table::{details, optional, table, yes_or_no};

#[derive(Subcommand)]
pub(crate) enum TargetCommand {
    /// Create a target; it is not contacted until it is tested or used
    Create {
        #[command(flatten)]
        target: TargetArg,
        /// Its protocol
        #[arg(long, default_value = "s3")]
        kind: Kind,
        #[command(flatten)]
        settings: Settings,
    },
    /// List targets
    List,
    /// Show a target, without its secrets
    Show(TargetArg),
    /// Connect to a target from the server; exit code 1 if that fails
    Test(TargetArg),
    /// Change the settings that are given; an empty value removes an optional one
    Set {
        #[command(flatten)]
        target: TargetArg,
        #[command(flatten)]
        settings: Settings,
        /// Trust the server machine's certificates again
        #[arg(long, conflicts_with = "target_ca")]
        no_target_ca: bool,
    },
    /// Delete a target; nothing on it is touched
    Delete {
        #[command(flatten)]
        target: TargetArg,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

#[derive(Clone, Copy, ValueEnum)]
pub(crate) enum Kind {
    /// MinIO, AWS or any other S3 store
    S3,
}

#[derive(Args)]
pub(crate) struct TargetArg {
    /// Target name
    #[arg(value_parser = TargetName::parse)]
    name: TargetName,
}

#[derive(Args)]
pub(crate) struct Settings {
    /// The target's scheme, host and port
    #[arg(long, value_name = "URL")]
    url: Option<String>,
    /// The ID of the target's access key
    #[arg(long, value_name = "ID")]
    access_key: Option<String>,
    /// File with the secret of that key; - reads standard input
    #[arg(long, value_name = "FILE")]
    secret_file: Option<PathBuf>,
    /// The region to sign for [default: us-east-1, or the one that the target names]
    #[arg(long)]
    region: Option<String>,
    /// Put the bucket into the host name instead of the path
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    virtual_host: Option<bool>,
    /// Where `coffer backup create --target` stores backups
    #[arg(long, value_name = "BUCKET[/PREFIX]")]
    bucket: Option<String>,
    /// PEM file with the CA that issued the target's certificate
    #[arg(long, value_name = "FILE")]
    target_ca: Option<PathBuf>,
    /// HTTP proxy through which the server reaches the target
    #[arg(long, value_name = "URL")]
    proxy: Option<String>,
    /// File with the URL of a proxy that needs a password; - reads standard input
    #[arg(long, value_name = "FILE", conflicts_with = "proxy")]
    proxy_file: Option<PathBuf>,
}

impl Settings {
    fn read(self) -> Result<UpdateTarget, Failure> {
        let files = [&self.secret_file, &self.target_ca, &self.proxy_file];
        if files.into_iter().flatten().filter(|file| is_standard_stream(file)).count() > 1 {
            return Err(Failure::usage("only one file can be standard input"));
        }
        let secret =
            |file: Option<PathBuf>, kind| file.map(|it| read_secret(&it, kind)).transpose();
        let ca = self.target_ca.as_deref().map(read_input).transpose()?;
        if ca.as_ref().is_some_and(|text| text.is_empty()) {
            return Err(Failure::usage("the file of --target-ca is empty"));
        }
        Ok(UpdateTarget {
            url: self.url,
            region: self.region,
            access_key: self.access_key,
            secret: secret(self.secret_file, "secret key")?,
            virtual_host: self.virtual_host,
            bucket: self.bucket,
            ca: ca.map(|text| text.to_string()),
            proxy: secret(self.proxy_file, "proxy URL")?.or(self.proxy.map(Hidden::new)),
        })
    }
}

impl Run for TargetCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::Create { target: TargetArg { name }, kind: Kind::S3, settings } => {
                if settings.url.is_none()
                    || settings.access_key.is_none()
                    || settings.secret_file.is_none()
                {
                    return Err(Failure::usage(
                        "an S3 target needs --url, --access-key and --secret-file",
                    ));
                }
                let sentence =
                    format!("Created target {name}. Check it with `coffer target test {name}`.");
                let request =
                    CreateTarget { name, kind: TargetKind::S3, settings: settings.read()? };
                session.report(&session.call(&(), &request)?, &sentence)
            }
            Self::List => {
                let all = session.call(&(), &ListTargets {})?;
                let row = |it: &TargetInfo| {
                    [it.name.to_string(), kind(it), it.url.clone(), it.access_key.clone()]
                };
                session.print(&all, || {
                    table(["NAME", "KIND", "URL", "ACCESS KEY"], all.targets.iter().map(row))
                })
            }
            Self::Show(TargetArg { name }) => {
                let target = session.call(&name, &GetTarget {})?;
                session.print(&target, || described(target.clone()))
            }
            Self::Test(TargetArg { name }) => {
                let test = session.call(&name, &TestTarget {})?;
                if let Some(error) = &test.error {
                    session.print(&test, String::new)?;
                    return Err(Failure::failed(format!("target {name} does not work: {error}")));
                }
                let buckets = count(test.buckets.len() as u64, "bucket");
                session.report(&test, &format!("Target {name} works, and lists {buckets}."))
            }
            Self::Set { target: TargetArg { name }, settings, no_target_ca } => {
                let mut request = settings.read()?;
                request.ca = request.ca.or(no_target_ca.then(String::new));
                if request == UpdateTarget::default() {
                    return Err(Failure::usage("give a setting to change, such as --url"));
                }
                session.report(&session.call(&name, &request)?, &format!("Changed target {name}."))
            }
            Self::Delete { target: TargetArg { name }, confirmation } => {
                confirmation.ask_in_terminal(&format!(
                    "Delete target {name}? Imports and backups that use it will fail."
                ))?;
                session.call(&name, &DeleteTarget {})?;
                session.report_deleted("target", name.as_str())
            }
        }
    }
}

fn kind(target: &TargetInfo) -> String {
    match target.kind {
        TargetKind::S3 => "s3".to_owned(),
    }
}

fn described(target: TargetInfo) -> String {
    details([
        ("Name", target.name.to_string()),
        ("Kind", kind(&target)),
        ("ARN", target.arn),
        ("URL", target.url),
        ("Region", target.region),
        ("Access key", target.access_key),
        ("Virtual host", yes_or_no(target.virtual_host)),
        ("Backup bucket", optional(target.bucket)),
        ("Own CA", yes_or_no(target.has_ca)),
        ("Proxy", optional(target.proxy)),
    ])
}
