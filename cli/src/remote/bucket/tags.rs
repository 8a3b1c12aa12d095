//! `coffer bucket tags`.

use clap::Subcommand;
use coffer_cli_common::failure::Failure;
use coffer_mgmt_api::{BucketSettingName, DeleteBucketTags, SetBucketTags, Tag};
use coffer_types::BucketName;

use super::{BucketArg, settings};
use crate::remote::dry_run;
use crate::remote::session::{Run, Session};
use crate::remote::tags::{self, TagArgs};

#[derive(Subcommand)]
pub(crate) enum TagsCommand {
    /// List the bucket's tags
    Show(BucketArg),
    /// Replace all tags
    Set {
        #[command(flatten)]
        bucket: BucketArg,
        #[command(flatten)]
        tags: TagArgs,
    },
    /// Add tags, or change their values, and keep the others
    Add {
        #[command(flatten)]
        bucket: BucketArg,
        #[command(flatten)]
        tags: TagArgs,
    },
    /// Delete all tags
    #[command(arg = dry_run::flag())]
    Delete(BucketArg),
}

impl Run for TagsCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::Show(BucketArg { name }) => tags::print(session, &current(session, &name)?),
            Self::Set { bucket: BucketArg { name }, tags } => {
                let (new, old) = (tags.read()?, current(session, &name).ok());
                set(session, &name, old.as_deref(), new, Some("`coffer bucket tags add`"))
            }
            Self::Add { bucket: BucketArg { name }, tags } => {
                let new = tags.read()?;
                session.edit(|| {
                    let old = current(session, &name)?;
                    set(session, &name, Some(&old), tags::merged(&old, &new), None)
                })
            }
            Self::Delete(BucketArg { name }) if session.is_dry_run() => {
                let tags = current(session, &name)?.iter().map(tags::text).collect();
                session.would_delete_items(format!("the tags of bucket {name}"), tags)
            }
            Self::Delete(BucketArg { name }) => {
                session.call(&name, &DeleteBucketTags {})?;
                session.report_deleted("the tags of bucket", name.as_str())
            }
        }
    }
}

fn current(session: &Session, name: &BucketName) -> Result<Vec<Tag>, Failure> {
    Ok(settings::read(session, name, BucketSettingName::Tags)?.tags)
}

fn set(
    session: &Session,
    name: &BucketName,
    old: Option<&[Tag]>,
    tags: Vec<Tag>,
    adding_form: Option<&str>,
) -> Result<(), Failure> {
    let request = SetBucketTags { tags };
    session.call(name, &request)?;
    tags::report_dropped(old, &request.tags, adding_form);
    session.report(&request, &format!("Set the tags of bucket {name}."))
}
