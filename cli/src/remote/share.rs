//! `coffer share`: links that work without an access key.

use clap::{Args, Subcommand};
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{bytes, date_time};
use coffer_mgmt_api::{
    At, CreateShare, ListShares, RevokeShare, Share, ShareId, ShareKind, ShareStatus,
};
use coffer_types::Timestamp;
use serde_json::json;

use super::dry_run;
use super::session::{Run, Session};
use crate::output::{self, note, print_secret, warn};
use crate::prompt::{Confirmation, PasswordArgs};
use crate::table::{table, yes_or_no};
use crate::terminal::one_line;
use crate::values::{ObjectPath, expiry, now, size};

#[derive(Subcommand)]
pub(crate) enum ShareCommand {
    /// Create a share link for an object, a folder or uploads; the link is printed only once
    Create(CreateArgs),
    /// List the share links that have not expired or been revoked
    List,
    /// Revoke a share link
    #[command(arg = dry_run::flag())]
    Delete {
        /// Share ID
        #[arg(value_parser = ShareId::from_path)]
        id: ShareId,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

#[derive(Args)]
pub(crate) struct CreateArgs {
    /// Object, or folder (ending in /)
    #[arg(value_name = "BUCKET/KEY")]
    path: ObjectPath,
    /// When the link expires: a duration such as 12h or 7d, or a time [default: 1d]
    #[arg(long, value_name = "WHEN", value_parser = expiry)]
    expires: Option<Timestamp>,
    /// Share this version of the object [default: always the current version]
    #[arg(long, value_name = "ID", conflicts_with = "upload")]
    version_id: Option<String>,
    /// Number of downloads after which the link stops working
    #[arg(long, value_name = "NUMBER", conflicts_with = "upload")]
    max_downloads: Option<u32>,
    /// Confirm that the link covers a whole bucket
    #[arg(long)]
    whole_bucket: bool,
    /// Let recipients upload files to the folder, without reading it
    #[arg(long)]
    upload: bool,
    /// Number of files that can be uploaded
    #[arg(long, value_name = "NUMBER", requires = "upload")]
    max_files: Option<u32>,
    /// Total size that can be uploaded, such as 2GiB
    #[arg(long, value_name = "SIZE", value_parser = size, requires = "upload")]
    max_size: Option<usize>,
    #[command(flatten)]
    password: PasswordArgs,
}

impl Run for ShareCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::Create(args) => create(session, args),
            Self::List => list(session),
            Self::Delete { id, .. } if session.is_dry_run() => {
                let share = all_shares(session)?.into_iter().find(|share| share.id == id);
                let missing =
                    || Failure::failed(format!("share link {id} does not exist, or is not yours"));
                let Share { bucket, key, .. } = share.ok_or_else(missing)?;
                session.would_delete(format!("share link {id} for {bucket}/{key}"))
            }
            Self::Delete { id, confirmation } => {
                confirmation.ask(&format!("Revoke share link {id}?"))?;
                session.call(&id, &RevokeShare {})?;
                session.report(&json!({ "revoked": id }), &format!("Revoked share link {id}."))
            }
        }
    }
}

/// Only the link goes to standard output, so that a script can capture it.
fn create(session: &Session, args: CreateArgs) -> Result<(), Failure> {
    // `BUCKET/$KEY` with an unset variable must not publish everything.
    if args.path.key.is_empty() && !args.whole_bucket {
        return Err(Failure::usage("name an object or a folder, or add --whole-bucket"));
    }
    let (kind, path) = match (args.upload, args.path.is_folder()) {
        (true, _) => (ShareKind::Upload, args.path.as_folder()),
        (false, true) => (ShareKind::Folder, args.path),
        (false, false) => (ShareKind::File, args.path),
    };
    let password = args.password.optional()?;
    let seconds_until =
        |time: Timestamp| time.as_millis().saturating_sub(now().as_millis()).div_ceil(1_000);
    let request = CreateShare {
        kind,
        key: path.key.clone(),
        version: args.version_id,
        expires_in: args.expires.map(seconds_until),
        password,
        max_downloads: args.max_downloads,
        max_files: args.max_files,
        max_bytes: args.max_size.map(|size| size as u64),
    };
    let created = session.call(&path.bucket, &request)?;
    // A file must exist, but a folder need not.
    if kind != ShareKind::File
        && let Some(warning) = coffer_mgmt_api::PrefixMistake::warning(&path.key)
    {
        warn(&warning);
    }
    let subject = format!("share link {}", created.share.id);
    if session.json {
        return print_secret(&output::json(&created), &subject);
    }
    let what = if path.key.is_empty() {
        format!("the whole bucket {}", path.bucket)
    } else {
        path.to_string()
    };
    note(&format!(
        "Created {subject} for {what}. It expires {}.",
        date_time(created.share.expires_at)
    ));
    if created.private_host {
        warn(
            "the link has a private address; set s3.url on the server to share outside this \
             network",
        );
    }
    print_secret(&(one_line(created.url.expose()) + "\n"), &subject)
}

fn all_shares(session: &Session) -> Result<Vec<Share>, Failure> {
    Ok(session.all_pages(&(), ListShares::default(), |_, page| {
        (page.shares, page.next.map(|after| ListShares { after: Some(after) }))
    })?)
}

fn list(session: &Session) -> Result<(), Failure> {
    let shares = all_shares(session)?;
    let header = ["ID", "TYPE", "STATUS", "EXPIRES", "PASSWORD", "USAGE", "CREATED BY", "PATH"];
    session.print(&json!({ "shares": shares }), || table(header, shares.iter().map(row)))
}

fn row(share: &Share) -> [String; 8] {
    let kind = match share.kind {
        ShareKind::File => "File",
        ShareKind::Folder => "Folder",
        ShareKind::Upload => "Upload",
    };
    let status = match share.status {
        ShareStatus::Active => "Active",
        ShareStatus::LimitReached => "Limit reached",
        ShareStatus::FileDeleted => "File deleted or replaced",
        ShareStatus::Denied => "Creator has no access",
        ShareStatus::Standby => "Only at the primary",
        ShareStatus::Unavailable => "Unavailable",
    };
    [
        share.id.to_string(),
        kind.to_owned(),
        status.to_owned(),
        date_time(share.expires_at),
        yes_or_no(share.has_password),
        usage(share),
        share.created_by.clone(),
        format!("{}/{}", share.bucket, share.key),
    ]
}

fn usage(share: &Share) -> String {
    if share.kind != ShareKind::Upload {
        let limited =
            share.max_downloads.map(|max| format!("{} of {max} downloads", share.downloads));
        return limited.unwrap_or_default();
    }
    let max_files = share.max_files.map(|max| format!(" of {max}")).unwrap_or_default();
    let max_bytes = share.max_bytes.map(|max| format!(" of {}", bytes(max))).unwrap_or_default();
    format!("{}{max_files} files, {}{max_bytes}", share.uploaded_files, bytes(share.uploaded_bytes))
}
