//! `--read` and `--write`: access to buckets and folders without a policy document.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::str::FromStr;

use clap::{ArgGroup, Args};
use coffer_cli_common::failure::Failure;
use coffer_mgmt_api::{BucketGrant, GetBucket, policy_from_grants, split_paths};
use coffer_types::BucketName;

use crate::output::{note, warn};
use crate::prompt::read_input;
use crate::remote::lists;
use crate::remote::session::Session;
use crate::table::joined;
use crate::terminal::escape;
use crate::values::{InvalidValue, ObjectPath};

#[derive(Args)]
#[command(group = ArgGroup::new("paths").args(["read", "write", "grants_file"]).multiple(true))]
pub(crate) struct GrantArgs {
    /// Allow listing, downloading and sharing in this bucket or folder; repeatable, or a list with commas
    #[arg(long, value_name = "BUCKET[/PREFIX]")]
    read: Vec<PathList>,
    /// Allow listing, downloading, uploading, deleting and sharing there; repeatable, or a list with commas
    #[arg(long, value_name = "BUCKET[/PREFIX]")]
    write: Vec<PathList>,
    /// File with `read BUCKET[/PREFIX]` or `write BUCKET[/PREFIX]` on each line; - reads standard
    /// input
    #[arg(long, value_name = "FILE")]
    grants_file: Option<PathBuf>,
    /// Deny share links for these buckets and folders, whatever other grants allow
    #[arg(long, requires = "paths")]
    no_share: bool,
}

/// Buckets or folders, with commas between them.
#[derive(Clone)]
pub(super) struct PathList(pub(super) Vec<ObjectPath>);

impl FromStr for PathList {
    type Err = InvalidValue;

    fn from_str(text: &str) -> Result<Self, InvalidValue> {
        split_paths(text).into_iter().map(str::parse).collect::<Result<_, _>>().map(Self)
    }
}

/// One `--read` or `--write`.
struct Access {
    paths: PathList,
    writes: bool,
}

impl Access {
    fn parse(line: &str) -> Result<Self, String> {
        const FORM: &str = "expected `read BUCKET[/PREFIX]` or `write BUCKET[/PREFIX]`";
        if line.contains(" #") {
            return Err("a comment would become part of the prefix: remove it".to_owned());
        }
        let (kind, path) = line.split_once(char::is_whitespace).ok_or(FORM)?;
        let writes = kind.eq_ignore_ascii_case("write");
        if !writes && !kind.eq_ignore_ascii_case("read") {
            return Err(FORM.to_owned());
        }
        Ok(Self {
            paths: path.trim().parse::<PathList>().map_err(|error| error.to_string())?,
            writes,
        })
    }

    /// A prefix is always a folder: `photos/2026` must not include `photos/2026-private/`.
    fn grant(&self, path: &ObjectPath) -> Result<BucketGrant, Failure> {
        path.reject_empty_key()?;
        let make = if self.writes { BucketGrant::read_write } else { BucketGrant::read_only };
        let grant = make(path.bucket.clone(), path.as_folder().key);
        grant.prefix_error().map_or(Ok(grant), |error| Err(Failure::usage(error)))
    }

    /// `logs/red,green` may mean two folders, so a whole bucket after a folder has to exist.
    /// `logs/a photos/b` may mean one folder or two paths, so `photos` must not be a bucket.
    fn check_unambiguous(&self, session: &Session) -> Result<(), Failure> {
        for path in &self.paths.0 {
            let words = path.key.split([' ', ';']).skip(1);
            let mut others = words.filter_map(|word| word.parse::<ObjectPath>().ok());
            let exists = |bucket: &BucketName| session.call(bucket, &GetBucket {}).is_ok();
            if let Some(other) = others.find(|it| !it.key.is_empty() && exists(&it.bucket)) {
                return Err(Failure::usage(format!(
                    "{other} looks like another path: separate paths with commas; if it is part \
                     of a folder's name, use the console or a policy"
                )));
            }
        }
        for (previous, path) in self.paths.0.iter().zip(&self.paths.0[1..]) {
            let bucket = &path.bucket;
            if !previous.key.is_empty() && path.key.is_empty() && is_missing(session, bucket) {
                return Err(Failure::usage(format!(
                    "there is no bucket {bucket}: write each entry of the list as BUCKET[/PREFIX], \
                     such as {}/{bucket}",
                    previous.bucket
                )));
            }
        }
        Ok(())
    }
}

fn is_missing(session: &Session, bucket: &BucketName) -> bool {
    session.call(bucket, &GetBucket {}).is_err_and(|error| error.no_bucket())
}

impl GrantArgs {
    /// Call it once: the file may be standard input.
    pub(super) fn grants(&self, session: &Session) -> Result<Vec<BucketGrant>, Failure> {
        let given = |writes| move |paths: &PathList| Access { paths: paths.clone(), writes };
        let all = self.read.iter().map(given(false)).chain(self.write.iter().map(given(true)));
        let all = all.chain(lists::read(self.grants_file.as_deref(), Access::parse)?);
        let mut grants = Vec::new();
        for access in all {
            access.check_unambiguous(session)?;
            let paths = &access.paths.0;
            for path in paths {
                grants.push(BucketGrant { share: !self.no_share, ..access.grant(path)? });
            }
            // The comma could also have been meant as part of the folder's name.
            if paths.len() > 1 && !paths[0].key.is_empty() {
                let listed = describe(&grants[grants.len() - paths.len()..]);
                note(&format!("The list has {} grants: {}", paths.len(), escape(&listed)));
            }
        }
        // A grant may name a future bucket, but a typo is more likely.
        for bucket in grants.iter().map(|grant| &grant.bucket).collect::<BTreeSet<_>>() {
            if is_missing(session, bucket) {
                warn(&format!("bucket {bucket} does not exist yet"));
            }
        }
        Ok(grants)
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
        let grants = self.grants(session)?;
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
