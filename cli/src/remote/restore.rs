//! `coffer restore SOURCE DRIVE...` makes a whole store, without a server. `coffer restore SOURCE
//! --bucket NAME` asks a running one.

use std::path::PathBuf;

use clap::Args;
use coffer_cli_common::failure::Failure;
use coffer_cli_common::location::Location;
use coffer_cli_common::passphrase;
use coffer_mgmt_api::{Hidden, RestoreBucket};
use coffer_types::{BucketName, Timestamp};

use super::backup_job::JobArgs;
use super::needs_full;
use crate::values::time;

#[derive(Args)]
#[allow(clippy::struct_excessive_bools)] // they are flags
pub(crate) struct RestoreArgs {
    /// Backup location: a directory, or s3://bucket/prefix
    #[arg(value_parser = Location::from_argument)]
    pub(super) source: Location,
    /// Empty directories for a full restore, one per drive, or a range such as disk{1...4}; their
    /// number may differ from the original
    #[arg(required_unless_present = "bucket")]
    pub(super) drive: Vec<PathBuf>,
    /// Restore the newest backup made at or before this time, such as 2026-12-24T18:00 (UTC)
    /// [default: the newest]
    #[arg(long, value_name = "TIME", value_parser = time)]
    pub(super) at: Option<Timestamp>,
    /// Restore the backup with this number
    #[arg(long, conflicts_with = "at")]
    pub(super) number: Option<u64>,
    /// File with the store key: a copy of store.key, or 64 hexadecimal digits; it is written to
    /// DRIVE, unless --external-key-file is given
    #[arg(long, value_name = "FILE", group = "key")]
    pub(super) store_key_file: Option<String>,
    /// File with the passphrase that encrypts the store key in the backup; with --bucket, needed
    /// only for encrypted objects of another store
    #[arg(long, value_name = "FILE", group = "key")]
    pub(super) passphrase_file: Option<PathBuf>,
    /// Keep the store key off the drives, in this file; the key is read from it, or written to it
    /// if it comes from --store-key-file or --passphrase-file
    #[arg(long, value_name = "FILE")]
    pub(super) external_key_file: Option<String>,
    /// Restore without the store key; users, access keys and share links are not restored, and
    /// objects encrypted with SSE-S3 or SSE-KMS cannot be read
    #[arg(long, group = "key")]
    pub(super) without_store_key: bool,
    /// Restore the readable part of a corrupt backup; `coffer store check` then lists what is missing
    #[arg(long)]
    pub(super) accept_loss: bool,
    /// Leave the data of tiers there, although the backup includes it; needs less space
    #[arg(long, conflicts_with = "bucket")]
    pub(super) leave_in_tiers: bool,
    /// Also bring back the users, keys, passwords, tokens and share links that a later backup shows as
    /// revoked
    #[arg(long, conflicts_with = "bucket")]
    pub(super) keep_revoked: bool,
    /// Restore only this bucket, into the running server; existing objects are not overwritten
    #[arg(long, value_name = "NAME", value_parser = crate::values::bucket, conflicts_with_all = ["drive", "store_key_file", "external_key_file", "without_store_key", "accept_loss"])]
    pub(crate) bucket: Option<BucketName>,
    /// Restore only keys with this prefix
    #[arg(long, conflicts_with = "drive")]
    prefix: Option<String>,
    /// Restore into a bucket with this name; a new one is closed to other users [default: the original name]
    #[arg(long = "as", value_name = "NAME", value_parser = crate::values::bucket, conflicts_with = "drive")]
    into: Option<BucketName>,
    /// Only repair the bucket's versions that `coffer object unreadable` lists; they keep their IDs
    #[arg(long, conflicts_with_all = ["drive", "into"])]
    replace_unreadable: bool,
    #[command(flatten)]
    pub(super) job: JobArgs,
}

impl RestoreArgs {
    /// Restores a bucket. The full `coffer` takes the command for a whole store before this.
    pub(crate) fn run(self) -> Result<(), Failure> {
        let Self { number, at, replace_unreadable, .. } = self;
        if let Some(bucket) = self.bucket {
            let (target, prefix) = (Some(self.source.to_string()), self.prefix.unwrap_or_default());
            let passphrase = self.passphrase_file.as_deref().map(passphrase::read).transpose()?;
            let (into, passphrase) = (self.into, passphrase.map(|text| Hidden::new(text.as_str())));
            let restore = RestoreBucket {
                target,
                number,
                at,
                bucket,
                prefix,
                into,
                replace_unreadable,
                passphrase,
            };
            self.job.set_remote(false, Some(self.source.to_string()))?;
            return self.job.follow(self.job.call(&restore)?);
        }
        Err(needs_full("restoring a whole store"))
    }
}
