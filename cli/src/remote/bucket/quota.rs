//! `coffer bucket quota`.

use clap::Args;
use coffer_mgmt_api::{DeleteBucketQuota, GetBucketQuota, SetBucketQuota};
use coffer_server::failure::Failure;
use coffer_server::units::bytes;
use coffer_types::quantity::parse_size;

use super::BucketArg;
use crate::output::warn;
use crate::remote::session::{Run, Session};
use crate::table::details;

#[derive(Args)]
pub(crate) struct QuotaArgs {
    #[command(flatten)]
    bucket: BucketArg,
    /// The most that all versions and unfinished uploads may hold, such as 100GiB
    #[arg(value_parser = parse_size)]
    size: Option<u64>,
    /// Remove the quota
    #[arg(long, conflicts_with = "size")]
    delete: bool,
}

impl Run for QuotaArgs {
    fn run(self, session: &Session) -> Result<(), Failure> {
        let name = self.bucket.name;
        let quota = match self.size {
            Some(size) => session.call(&name, &SetBucketQuota { bytes: size })?,
            None if self.delete => session.call(&name, &DeleteBucketQuota {})?,
            None => session.call(&name, &GetBucketQuota {})?,
        };
        if quota.bytes.is_some_and(|limit| limit <= quota.used_bytes) {
            warn(&format!(
                "bucket {name} is full: uploads are rejected until you delete objects, raise the \
                 quota, or remove it with --delete"
            ));
        }
        let limit = quota.bytes.map_or_else(|| "None".to_owned(), bytes);
        session.print(&quota, || details([("Quota", limit), ("Used", bytes(quota.used_bytes))]))
    }
}
