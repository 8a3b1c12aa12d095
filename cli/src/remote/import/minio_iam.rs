//! `coffer import minio-iam`: sends MinIO's IAM export to the server, and prints the report.

use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use clap::Args;
use coffer_cli_common::failure::Failure;
use coffer_mgmt_api::{Hidden, IamImportReport, ImportMinioIam, MINIO_EXPORT_MAX};
use zeroize::Zeroizing;

use crate::output::{note, warn};
use crate::prompt::{Confirmation, input_name, is_standard_stream};
use crate::remote::session::Session;
use crate::terminal::one_line;

#[derive(Args)]
pub(crate) struct MinioIamArgs {
    /// Zip file from `mc admin cluster iam export`; - reads standard input
    file: PathBuf,
    /// Only print the report
    #[arg(long)]
    dry_run: bool,
    /// Name of MinIO's root user; required if it has service accounts
    #[arg(long, value_name = "NAME")]
    root_user: Option<String>,
    /// Leave out a user with all service accounts, or one service account; can be repeated
    #[arg(long, value_name = "NAME")]
    skip: Vec<String>,
    /// Also change and delete what an earlier import has created, to match the export; it shows that
    /// first, and asks
    #[arg(long)]
    follow: bool,
    #[command(flatten)]
    confirmation: Confirmation,
}

impl MinioIamArgs {
    pub(super) fn run(self, session: &Session) -> Result<(), Failure> {
        let Self { file, dry_run, root_user, skip, follow, confirmation } = self;
        // Only a dry run reports every error.
        let preview = ImportMinioIam { zip: read(&file)?, dry_run: true, root_user, skip, follow };
        let mut report = session.call(&(), &preview)?;
        let has_errors = report.errors().next().is_some();
        if !dry_run && !has_errors {
            if confirmation.is_needed() && report.updated.len() + report.removed.len() > 0 {
                describe(&report).lines().for_each(note);
                confirmation.ask("Make these changes?")?;
                confirmation.recheck(|| {
                    let now = session.call(&(), &preview)?;
                    Ok(now.updated.iter().all(|it| report.updated.contains(it))
                        && now.removed.iter().all(|it| report.removed.contains(it)))
                })?;
            }
            report = session.call(&(), &ImportMinioIam { dry_run, ..preview })?;
        }
        session.print(&report, || describe(&report))?;
        if has_errors {
            return Err(Failure::failed(
                "nothing was imported: resolve the errors in the report, with --root-user, --skip \
                 or --follow where they apply",
            ));
        }
        if report.keys_left_out > 0 {
            let count = report.keys_left_out;
            warn(&format!("access keys that are left out and will not work here: {count}"));
        }
        if !report.outdated.is_empty() {
            let count = report.outdated.len();
            warn(&format!("entries that the export no longer has, and that stay here: {count}"));
        }
        if report.keys_lost > 0 {
            return Err(Failure::failed(format!(
                "not every access key that works in MinIO carries over ({} missing): see the lines \
                 `Left out`, and name with --skip what you can do without",
                report.keys_lost
            )));
        }
        Ok(())
    }
}

fn read(file: &Path) -> Result<Hidden, Failure> {
    let name = input_name(file);
    let unreadable = |error: io::Error| Failure::usage(format!("cannot read {name}: {error}"));
    let input: Box<dyn Read> = if is_standard_stream(file) {
        Box::new(io::stdin())
    } else {
        Box::new(File::open(file).map_err(unreadable)?)
    };
    let mut zip = Zeroizing::new(Vec::new());
    input.take(MINIO_EXPORT_MAX as u64 + 1).read_to_end(&mut zip).map_err(unreadable)?;
    if zip.len() > MINIO_EXPORT_MAX {
        return Err(Failure::usage(format!(
            "{name} is larger than {} MiB",
            MINIO_EXPORT_MAX >> 20
        )));
    }
    Ok(Hidden::new(base64_simd::STANDARD.encode_to_string(&*zip)))
}

fn describe(report: &IamImportReport) -> String {
    let verbs @ [verb, ..] = if report.dry_run {
        ["Would create", "Would change", "Would delete"]
    } else {
        ["Created", "Changed", "Deleted"]
    };
    let changes = verbs.into_iter().zip([&report.created, &report.updated, &report.removed]);
    let changes =
        changes.flat_map(|(verb, all)| all.iter().map(move |it| format!("{verb:<12}  {it}")));
    // Errors come last, where a terminal still shows them.
    let mut notes: Vec<_> = report.notes.iter().collect();
    notes.sort_by_key(|note| std::cmp::Reverse(note.kind));
    let notes =
        notes.iter().map(|it| format!("{:<12}  {}: {}", it.kind.label(), it.entry, it.message));
    let [users, groups, policies, keys] =
        ["user", "group", "policy", "key"].map(|kind| report.count(kind));
    let summary = format!(
        "{verb} users: {users}, groups: {groups}, policies: {policies}, access keys: {keys}. \
         Already imported: {}.",
        report.unchanged
    );
    changes.chain(notes).chain([summary]).map(|line| one_line(&line) + "\n").collect()
}
