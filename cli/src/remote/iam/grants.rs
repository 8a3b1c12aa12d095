//! `--read` and `--write`: access to buckets and folders without a policy document.

use std::path::PathBuf;

use clap::{ArgGroup, Args};
use coffer_mgmt_api::{BucketGrant, GetBucket, policy_from_grants};
use coffer_server::failure::Failure;

use crate::output::warn;
use crate::prompt::read_input;
use crate::remote::session::Session;
use crate::table::joined;
use crate::values::ObjectPath;

#[derive(Args)]
#[command(group = ArgGroup::new("paths").args(["read", "write"]).multiple(true))]
pub(crate) struct GrantArgs {
    /// Allow listing, downloading and sharing in this bucket or folder; repeatable
    #[arg(long, value_name = "BUCKET[/PREFIX]")]
    read: Vec<ObjectPath>,
    /// Allow listing, downloading, uploading, deleting and sharing there; repeatable
    #[arg(long, value_name = "BUCKET[/PREFIX]")]
    write: Vec<ObjectPath>,
    /// Deny share links for these buckets and folders, whatever other grants allow
    #[arg(long, requires = "paths")]
    no_share: bool,
}

impl GrantArgs {
    /// A prefix is always a folder: `photos/2026` must not include `photos/2026-private/`.
    pub(super) fn grants(&self) -> Result<Vec<BucketGrant>, Failure> {
        if let Some(path) = self.read.iter().chain(&self.write).find(|path| path.key.contains('*'))
        {
            return Err(Failure::usage(format!(
                "{path}: wildcards are not supported; a grant covers everything in its folder"
            )));
        }
        self.read.iter().chain(&self.write).try_for_each(ObjectPath::reject_empty_key)?;
        let grant = |make: fn(_, _) -> BucketGrant| {
            move |path: &ObjectPath| BucketGrant {
                share: !self.no_share,
                ..make(path.bucket.clone(), path.as_folder().key)
            }
        };
        let read = self.read.iter().map(grant(BucketGrant::read_only));
        Ok(read.chain(self.write.iter().map(grant(BucketGrant::read_write))).collect())
    }

    /// A grant may name a future bucket, but a typo is more likely.
    pub(super) fn warn_about_missing_buckets(&self, session: &Session) {
        for ObjectPath { bucket, .. } in self.read.iter().chain(&self.write) {
            if session.call(bucket, &GetBucket {}).is_err_and(|error| error.no_bucket()) {
                warn(&format!("bucket {bucket} does not exist yet"));
            }
        }
    }

    /// The policy document in a file, or else that of the grants; `None` without either.
    pub(super) fn document_or(
        &self,
        session: &Session,
        file: Option<&PathBuf>,
    ) -> Result<Option<String>, Failure> {
        if let Some(file) = file {
            return Ok(Some(read_input(file)?.to_string()));
        }
        let grants = self.grants()?;
        self.warn_about_missing_buckets(session);
        Ok((!grants.is_empty()).then(|| policy_from_grants(&grants)))
    }
}

/// As in `photos/2026/ (read, write)`.
pub(super) fn describe(grants: &[BucketGrant]) -> String {
    joined(grants.iter().map(|grant| {
        let BucketGrant { bucket, prefix, read, write, list, share } = grant;
        let rights = [
            (*read, "read"),
            (*write, "write"),
            (*list && !read, "list"),
            (*share && (*read || *write), "share"),
        ];
        let rights = rights.into_iter().filter_map(|(granted, name)| granted.then_some(name));
        let slash = if prefix.is_empty() { "" } else { "/" };
        format!("{bucket}{slash}{prefix} ({})", joined(rights))
    }))
}
