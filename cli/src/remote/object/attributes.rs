//! `coffer object tags`, `acl`, `retention` and `hold`: changes to a version that add no new one.

use clap::{Args, Subcommand, ValueEnum};
use coffer_mgmt_api::{
    DeleteObjectTags, GetObjectDetails, LegalHold, ObjectDetails, Retention, SetLegalHold,
    SetObjectAcl, SetObjectTags, SetRetention, Tag,
};
use coffer_server::failure::Failure;
use coffer_server::units::date_time;
use coffer_types::Timestamp;

use crate::prompt::Confirmation;
use crate::remote::acl::{self, NewAcl};
use crate::remote::bucket::{Mode, mode_name};
use crate::remote::session::{Run, Session};
use crate::remote::tags;
use crate::values::{ObjectPath, expiry};

#[derive(Args)]
pub(crate) struct VersionArgs {
    /// Object
    #[arg(value_name = "BUCKET/KEY")]
    path: ObjectPath,
    /// Version of the object [default: the current version]
    #[arg(long, value_name = "ID")]
    version_id: Option<String>,
}

impl VersionArgs {
    fn details(&self, session: &Session) -> Result<ObjectDetails, Failure> {
        let request =
            GetObjectDetails { key: self.path.object_key()?, version_id: self.version_id.clone() };
        Ok(session.call(&self.path.bucket, &request)?)
    }

    fn denied(&self, what: &str) -> Failure {
        Failure::failed(format!("access denied for the {what} of {}", self.path))
    }
}

#[derive(Subcommand)]
pub(crate) enum TagsCommand {
    /// List the object's tags
    Show(VersionArgs),
    /// Replace all tags
    Set {
        #[command(flatten)]
        version: VersionArgs,
        /// Tags, at most 10
        #[arg(value_name = "KEY=VALUE", value_parser = tags::parse, required = true)]
        tags: Vec<Tag>,
    },
    /// Delete all tags
    Delete(VersionArgs),
}

impl Run for TagsCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::Show(version) => {
                let tags = version.details(session)?.tags;
                tags::print(session, &tags.ok_or_else(|| version.denied("tags"))?)
            }
            Self::Set { version: VersionArgs { path, version_id }, tags } => {
                let request = SetObjectTags { key: path.object_key()?, version_id, tags };
                session.call(&path.bucket, &request)?;
                session.report(&request, &format!("Set the tags of {path}."))
            }
            Self::Delete(VersionArgs { path, version_id }) => {
                let request = DeleteObjectTags { key: path.object_key()?, version_id };
                session.call(&path.bucket, &request)?;
                session.report_deleted("the tags of", &path.to_string())
            }
        }
    }
}

#[derive(Subcommand)]
pub(crate) enum AclCommand {
    /// List the grants of the object's ACL
    Show(VersionArgs),
    /// Replace the ACL
    Set {
        #[command(flatten)]
        version: VersionArgs,
        #[command(flatten)]
        acl: NewAcl,
    },
}

impl Run for AclCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::Show(version) => {
                let acl = version.details(session)?.acl;
                acl::print(session, &acl.ok_or_else(|| version.denied("ACL"))?)
            }
            Self::Set { version: VersionArgs { path, version_id }, acl } => {
                let NewAcl { canned, grants } = acl;
                let request = SetObjectAcl { key: path.object_key()?, version_id, canned, grants };
                session.call(&path.bucket, &request)?;
                session.report(&request, &format!("Set the ACL of {path}."))
            }
        }
    }
}

#[derive(Subcommand)]
pub(crate) enum RetentionCommand {
    /// Protect a version from deletion until a date; `coffer object show` prints the retention
    Set {
        #[command(flatten)]
        version: VersionArgs,
        /// Permitted users can bypass governance, and nobody can bypass compliance
        #[arg(long, ignore_case = true)]
        mode: Mode,
        /// End of the retention: a duration such as 30d, or a time such as 2027-12-31
        #[arg(long, value_name = "WHEN", value_parser = expiry)]
        until: Timestamp,
        /// Allow shortening a retention in governance mode
        #[arg(long)]
        bypass_governance: bool,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// Remove a retention that has ended, or one in governance mode
    Delete {
        #[command(flatten)]
        version: VersionArgs,
        /// Remove a retention in governance mode before its end
        #[arg(long)]
        bypass_governance: bool,
    },
}

impl Run for RetentionCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        let (version, retention, bypass_governance) = match self {
            Self::Set { version, mode, until, bypass_governance, confirmation } => {
                if mode == Mode::Compliance {
                    let (path, until) = (&version.path, date_time(until));
                    confirmation
                        .ask(&format!("Nobody can undo this. Lock {path} until {until}?"))?;
                }
                (version, Some(Retention { mode: mode.into(), until }), bypass_governance)
            }
            Self::Delete { version, bypass_governance } => (version, None, bypass_governance),
        };
        let VersionArgs { path, version_id } = version;
        let key = path.object_key()?;
        let request = SetRetention { key, version_id, retention, bypass_governance };
        session.call(&path.bucket, &request)?;
        let sentence = match retention {
            Some(retention) => format!("Retained {path} {}.", describe_retention(retention)),
            None => format!("Removed the retention of {path}."),
        };
        session.report(&request, &sentence)
    }
}

#[derive(Args)]
pub(crate) struct HoldArgs {
    /// Whether to place the hold or lift it
    state: HoldState,
    #[command(flatten)]
    version: VersionArgs,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum HoldState {
    On,
    Off,
}

impl HoldArgs {
    pub(super) fn run(self, session: &Session) -> Result<(), Failure> {
        let VersionArgs { path, version_id } = self.version;
        let on = self.state == HoldState::On;
        let request = SetLegalHold { key: path.object_key()?, version_id, on };
        session.call(&path.bucket, &request)?;
        let done = if on { "Placed a" } else { "Lifted the" };
        session.report(&request, &format!("{done} legal hold on {path}."))
    }
}

pub(super) fn describe_retention(Retention { mode, until }: Retention) -> String {
    format!("until {} in {} mode", date_time(until), mode_name(mode))
}

pub(super) fn describe_hold(LegalHold { on, by, since }: &LegalHold) -> String {
    format!("{} since {}, set by {by}", if *on { "On" } else { "Off" }, date_time(*since))
}
