//! `coffer bucket tags`.

use clap::Subcommand;
use coffer_mgmt_api::{BucketSettingName, DeleteBucketTags, SetBucketTags, Tag};
use coffer_server::failure::Failure;

use super::{BucketArg, settings};
use crate::remote::session::{Run, Session};
use crate::remote::tags;

#[derive(Subcommand)]
pub(crate) enum TagsCommand {
    /// List the bucket's tags
    Show(BucketArg),
    /// Replace all tags
    Set {
        #[command(flatten)]
        bucket: BucketArg,
        /// Tags, at most 50
        #[arg(value_name = "KEY=VALUE", value_parser = tags::parse, required = true)]
        tags: Vec<Tag>,
    },
    /// Delete all tags
    Delete(BucketArg),
}

impl Run for TagsCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::Show(BucketArg { name }) => {
                tags::print(session, &settings::read(session, &name, BucketSettingName::Tags)?.tags)
            }
            Self::Set { bucket: BucketArg { name }, tags } => {
                let request = SetBucketTags { tags };
                session.call(&name, &request)?;
                session.report(&request, &format!("Set the tags of bucket {name}."))
            }
            Self::Delete(BucketArg { name }) => {
                session.call(&name, &DeleteBucketTags {})?;
                session.report_deleted("the tags of bucket", name.as_str())
            }
        }
    }
}
