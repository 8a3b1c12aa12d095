//! `coffer object tags`, `acl`, `retention` and `hold`: changes to a version that add no new one.

use clap::{Args, Subcommand, ValueEnum};
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::date_time;
use coffer_mgmt_api::{
    Acl, DeleteObjectTags, GetObjectDetails, LegalHold, ObjectDetails, Retention, SetLegalHold,
    SetObjectAcl, SetObjectTags, SetRetention, Tag,
};
use coffer_types::Timestamp;

use crate::prompt::Confirmation;
use crate::remote::acl::{self, AclGrants, NewAcl};
use crate::remote::bucket::{Mode, mode_name};
use crate::remote::dry_run;
use crate::remote::session::{Run, Session};
use crate::remote::tags::{self, TagArgs};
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

    fn tags(&self, session: &Session) -> Result<Vec<Tag>, Failure> {
        self.details(session)?.tags.ok_or_else(|| self.denied("tags"))
    }

    fn set_tags(
        &self,
        session: &Session,
        old: Option<&[Tag]>,
        tags: Vec<Tag>,
        adding_form: Option<&str>,
    ) -> Result<(), Failure> {
        let Self { path, version_id } = self;
        let request =
            SetObjectTags { key: path.object_key()?, version_id: version_id.clone(), tags };
        session.call(&path.bucket, &request)?;
        tags::report_dropped(old, &request.tags, adding_form);
        session.report(&request, &format!("Set the tags of {path}."))
    }

    fn acl(&self, session: &Session) -> Result<Acl, Failure> {
        self.details(session)?.acl.ok_or_else(|| self.denied("ACL"))
    }

    fn preview_retention_deletion(&self, session: &Session) -> Result<(), Failure> {
        let details = self.details(session)?;
        if details.lockable && !details.may_read_retention {
            return Err(self.denied("retention"));
        }
        let items = details.retention.map(describe_retention).into_iter().collect();
        session.would_delete_items(format!("the retention of {}", self.path), items)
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
        #[command(flatten)]
        tags: TagArgs,
    },
    /// Add tags, or change their values, and keep the others
    Add {
        #[command(flatten)]
        version: VersionArgs,
        #[command(flatten)]
        tags: TagArgs,
    },
    /// Delete all tags
    #[command(arg = dry_run::flag())]
    Delete(VersionArgs),
}

impl Run for TagsCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::Show(version) => tags::print(session, &version.tags(session)?),
            Self::Set { version, tags } => {
                let (new, old) = (tags.read()?, version.tags(session).ok());
                version.set_tags(session, old.as_deref(), new, Some("`coffer object tags add`"))
            }
            Self::Add { version, tags } => {
                let new = tags.read()?;
                session.edit(|| {
                    let old = version.tags(session)?;
                    version.set_tags(session, Some(&old), tags::merged(&old, &new), None)
                })
            }
            Self::Delete(version) if session.is_dry_run() => {
                let tags = version.tags(session)?.iter().map(tags::text).collect();
                session.would_delete_items(format!("the tags of {}", version.path), tags)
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
    /// Add grants, and keep the others
    Add {
        #[command(flatten)]
        version: VersionArgs,
        #[command(flatten)]
        grants: AclGrants,
    },
}

impl Run for AclCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        let set = |VersionArgs { path, version_id }: &VersionArgs, canned, grants| {
            let (key, version_id) = (path.object_key()?, version_id.clone());
            let request = SetObjectAcl { key, version_id, canned, grants };
            session.call(&path.bucket, &request)?;
            session.report(&request, &format!("Set the ACL of {path}."))
        };
        match self {
            Self::Show(version) => acl::print(session, &version.acl(session)?),
            Self::Set { version, acl: NewAcl { canned, grants } } => {
                let old = version.acl(session).ok();
                set(&version, canned, grants.read()?)?;
                acl::report_dropped(old, version.acl(session).ok(), "`coffer object acl add`");
                Ok(())
            }
            Self::Add { version, grants } => {
                let new = grants.required()?;
                session.edit(|| set(&version, None, Some(acl::merged(version.acl(session)?, &new))))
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
    #[command(arg = dry_run::flag())]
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
            Self::Delete { version, .. } if session.is_dry_run() => {
                return version.preview_retention_deletion(session);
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
