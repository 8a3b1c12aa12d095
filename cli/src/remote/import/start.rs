//! `coffer import s3` and `coffer import minio`: their arguments, and the preview before a removal.

use std::io::{self, IsTerminal};

use clap::Args;
use coffer_cli_common::failure::Failure;
use coffer_mgmt_api::{ImportOptions, JobId, JobStatus, RenamedBucket, StartImport};
use coffer_types::quantity::parse_size;
use coffer_types::{BucketName, TargetName};

use super::s3::{described, finish, follow};
use crate::output::note;
use crate::prompt::Confirmation;
use crate::remote::session::Session;

#[derive(Args)]
#[allow(clippy::struct_excessive_bools)] // independent flags
struct CommonArgs {
    /// The source, from `coffer target create`
    #[arg(value_parser = TargetName::parse)]
    target: TargetName,
    /// The buckets to import [default: all]
    #[arg(value_name = "BUCKET", value_parser = crate::values::bucket)]
    buckets: Vec<BucketName>,
    /// Change nothing; show sizes, whether they fit, and what would not carry over
    #[arg(long)]
    dry_run: bool,
    /// Permanently delete imported versions that the source no longer has
    #[arg(long)]
    delete: bool,
    /// Like --delete, but also remove what was written or changed here since the first import; it
    /// shows that first, and asks
    #[arg(long)]
    source_wins: bool,
    /// Permanently delete this bucket, or its objects, if the source has deleted or emptied it; can be
    /// repeated
    #[arg(long, value_name = "BUCKET", value_parser = crate::values::bucket)]
    delete_bucket: Vec<BucketName>,
    /// Keep this bucket without failing, although the source has deleted or emptied it; can be repeated
    #[arg(long, value_name = "BUCKET", value_parser = crate::values::bucket)]
    keep_bucket: Vec<BucketName>,
    /// Also read every version on both sides, and fail for any difference
    #[arg(long)]
    verify: bool,
    /// Give a bucket another name here; can be repeated
    #[arg(long, value_name = "OLD=NEW", value_parser = RenamedBucket::parse)]
    rename: Vec<RenamedBucket>,
    /// Import the buckets into this account; requires root
    #[arg(long, value_name = "NAME")]
    into_account: Option<String>,
    /// The most bytes per second to read from the source, such as 50MiB
    #[arg(long, value_name = "SIZE", value_parser = parse_size)]
    bandwidth: Option<u64>,
    /// Enable lifecycle rules even if they remove versions at once
    #[arg(long)]
    apply_lifecycle: bool,
    /// Do not check bytes against the source's ETags and checksums, if it has wrong ones
    #[arg(long)]
    ignore_etags: bool,
    /// Return as soon as the import has started
    #[arg(long)]
    no_wait: bool,
    #[command(flatten)]
    confirmation: Confirmation,
}

#[derive(Args)]
pub(crate) struct S3Args {
    #[command(flatten)]
    common: CommonArgs,
}

#[derive(Args)]
pub(crate) struct MinioArgs {
    #[command(flatten)]
    common: CommonArgs,
    /// After writes have stopped: the source wins, everything is verified, and notifications start;
    /// further imports from this source are then rejected
    #[arg(long, conflicts_with = "no_wait")]
    finish: bool,
    /// Finish although something does not carry over; the exit code is then 1
    #[arg(long, requires = "finish")]
    accept_differences: bool,
    /// Finish although this was created here after the first import, such as bucket/NAME, user/NAME
    /// or 'user/*'; can be repeated
    #[arg(long, value_name = "ENTRY")]
    keep: Vec<String>,
    /// Name of MinIO's root user, if the target's key belongs to another user
    #[arg(long, value_name = "NAME")]
    root_user: Option<String>,
    /// Leave out a user with all service accounts, or one service account; can be repeated
    #[arg(long, value_name = "NAME")]
    skip_user: Vec<String>,
}

impl S3Args {
    pub(super) fn run(self, session: &Session) -> Result<(), Failure> {
        self.common.run(session, ImportOptions::default())
    }
}

impl MinioArgs {
    pub(super) fn run(self, session: &Session) -> Result<(), Failure> {
        let Self { common, finish, accept_differences, keep, root_user, skip_user: skip_users } =
            self;
        let own = ImportOptions::default();
        common.run(
            session,
            ImportOptions {
                minio: true,
                finish,
                accept_differences,
                keep,
                root_user,
                skip_users,
                ..own
            },
        )
    }
}

impl CommonArgs {
    fn run(self, session: &Session, options: ImportOptions) -> Result<(), Failure> {
        let mut request = StartImport {
            target: self.target,
            buckets: self.buckets,
            dry_run: self.dry_run,
            delete: self.delete,
            verify: self.verify,
            apply_lifecycle: self.apply_lifecycle,
            ignore_etags: self.ignore_etags,
            bytes_per_second: self.bandwidth.filter(|rate| *rate > 0),
            fetch: None,
            packages: None,
            options: ImportOptions {
                source_wins: self.source_wins,
                rename: self.rename,
                account: self.into_account,
                delete_buckets: self.delete_bucket,
                keep_buckets: self.keep_bucket,
                ..options
            },
        };
        // Scripts use `--delete` without `--yes`.
        let asks = request.options.removes_local_changes()
            || (request.delete && io::stdin().is_terminal());
        if asks && !request.dry_run && self.confirmation.is_needed() {
            request.options.preview = Some(confirm(session, &request, self.confirmation)?);
        }
        start(session, &request, self.no_wait)
    }
}

pub(super) fn start(
    session: &Session,
    request: &StartImport,
    no_wait: bool,
) -> Result<(), Failure> {
    let job = session.call(&(), request)?;
    if no_wait {
        let message = format!("Started import {}. Follow it with `coffer import wait`.", job.id);
        return session.report(&job, &message);
    }
    note("The import runs on the server, also after Ctrl-C. `coffer import cancel` stops it.");
    finish(session, job)
}

/// Shows a dry run, and asks. Returns the dry run that was confirmed.
fn confirm(
    session: &Session,
    request: &StartImport,
    confirmation: Confirmation,
) -> Result<JobId, Failure> {
    let preview = StartImport { verify: false, ..request.to_dry_run() };
    let job = follow(session, session.call(&(), &preview)?)?;
    if job.status == JobStatus::Canceled || !job.report.reached_end {
        return Err(Failure::failed(job.error.unwrap_or("the dry run was canceled".to_owned())));
    }
    described(&job).lines().for_each(note);
    confirmation.ask("Make these changes? What is removed here cannot be brought back.")?;
    Ok(job.id)
}
