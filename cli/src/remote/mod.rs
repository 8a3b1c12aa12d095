//! Commands that talk to a running server, over the management API.
//!
//! ```text
//! arguments ─► endpoint, access key, trust ─► Client ─► mgmt-api: sign ─► the management port
//!                                               └─► response, or an error that says what to do
//! ```
//! Secrets come from a file or the environment, never from the command line, which others can read.

mod acl;
mod alert;
mod api;
mod archive;
mod audit;
mod audit_admin;
mod backup;
mod backup_job;
mod bucket;
mod call_error;
mod client;
mod connection;
mod doctor;
mod drive;
mod drive_facts;
pub(crate) mod dry_run;
mod edit;
mod empty;
#[cfg(feature = "server")]
pub(crate) mod full;
mod health;

mod can_stop;
mod credentials;
mod deliveries;
mod iam;
mod import;
mod interrupt;
mod job;
mod key_rotation;
mod kms;
mod limit;
mod lists;
mod new_file;
mod node;
mod object;
mod package;
mod parity;
mod precedence;
mod profile;
mod profiles;
mod registry;
mod restore;
mod s3;
mod scrub;
mod server_code;
mod session;
mod share;
mod signin;
mod site;
mod status;
mod tags;
mod target;
mod tier;
mod trace;
mod transfer;
mod unreadable;
mod versioning;
mod whoami;

pub(crate) use self::alert::AlertCommand;
pub(crate) use self::api::{ApiArgs, api};
pub(crate) use self::audit::AuditCommand;
pub(crate) use self::backup::{BackupCommand, backup};
pub(crate) use self::bucket::BucketCommand;
pub(crate) use self::connection::OtherServerArgs;
pub(crate) use self::doctor::DoctorArgs;
pub(crate) use self::drive::DriveCommand;
pub(crate) use self::dry_run::Mode;
pub(crate) use self::health::health_at;
pub(crate) use self::iam::new_key::print_environment;
pub(crate) use self::iam::{
    GroupCommand, KeyCommand, PolicyCommand, RoleCommand, TokenCommand, UserCommand,
};
pub(crate) use self::import::ImportCommand;
pub(crate) use self::job::JobCommand;
pub(crate) use self::key_rotation::{RootKeyCommand, StoreKeyCommand};
pub(crate) use self::kms::KmsCommand;
pub(crate) use self::limit::LimitCommand;
pub(crate) use self::node::NodeCommand;
pub(crate) use self::object::ObjectCommand;
pub(crate) use self::package::PackageArgs;
pub(crate) use self::profile::ProfileArgs;
pub(crate) use self::registry::RegistryArgs;
pub(crate) use self::restore::RestoreArgs;
pub(crate) use self::scrub::{ScrubArgs, scrub};
pub(crate) use self::server_code::needs_full;
pub(crate) use self::session::CommandGroup;
pub(crate) use self::share::ShareCommand;
pub(crate) use self::signin::signin_at;
pub(crate) use self::site::SiteCommand;
pub(crate) use self::status::{StatusArgs, status};
pub(crate) use self::target::TargetCommand;
pub(crate) use self::tier::TierCommand;
pub(crate) use self::trace::TraceArgs;
pub(crate) use self::whoami::whoami;

use self::connection::{RemoteArgs, connect, management_url, runtime, trust};
