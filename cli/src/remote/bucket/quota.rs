//! `coffer bucket quota`.

use clap::Subcommand;
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::bytes;
use coffer_mgmt_api::{DeleteBucketQuota, GetBucketQuota, SetBucketQuota};
use coffer_types::quantity::parse_size;

use super::BucketArg;
use crate::output::warn;
use crate::remote::dry_run;
use crate::remote::session::{Run, Session};
use crate::table::details;

#[derive(Subcommand)]
pub(crate) enum QuotaCommand {
    /// Show the bucket's quota, and how much of it is used
    Show(BucketArg),
    /// Limit the size of the bucket
    Set {
        #[command(flatten)]
        bucket: BucketArg,
        /// The most that all versions and unfinished uploads may hold, such as 100GiB
        #[arg(value_parser = parse_size)]
        size: u64,
    },
    /// Delete the bucket's quota
    #[command(arg = dry_run::flag())]
    Delete(BucketArg),
}

impl Run for QuotaCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        let (quota, name) = match self {
            Self::Show(BucketArg { name }) => (session.call(&name, &GetBucketQuota {})?, name),
            Self::Set { bucket: BucketArg { name }, size } => {
                (session.call(&name, &SetBucketQuota { bytes: size })?, name)
            }
            Self::Delete(BucketArg { name }) if session.is_dry_run() => {
                let quota = session.call(&name, &GetBucketQuota {})?.bytes.map(bytes);
                let what = format!("the quota of bucket {name}");
                return session.would_delete_items(what, quota.into_iter().collect());
            }
            Self::Delete(BucketArg { name }) => (session.call(&name, &DeleteBucketQuota {})?, name),
        };
        if quota.bytes.is_some_and(|limit| limit <= quota.used_bytes) {
            warn(&format!(
                "bucket {name} is full: uploads are rejected until you delete objects, raise the \
                 quota, or delete it"
            ));
        }
        let limit = quota.bytes.map_or_else(|| "None".to_owned(), bytes);
        session.print(&quota, || {
            details([
                ("Bucket", name.to_string()),
                ("Quota", limit),
                ("Used", bytes(quota.used_bytes)),
            ])
        })
    }
}
