//! `coffer backup`. `list` and `verify` also work without a server, which is when they are needed most.

use std::io::{self, IsTerminal};
use std::path::PathBuf;

use clap::{Args, Subcommand};
use coffer_cli_common::failure::Failure;
use coffer_cli_common::location::Location;
use coffer_cli_common::passphrase::{self, Passphrase};
use coffer_cli_common::units::{bytes, date_time};
use coffer_mgmt_api::{
    Backup, BackupState, CancelBackupJob, CreateBackup, GetBackupState, Hidden, JobState,
    ListBackups, ResumeRestoredStore, VerifyBackups,
};

use super::backup_job::JobArgs;
use super::server_code::server_code;
use crate::output::{json, note, print, warn};
use crate::table::{details, optional, table};

const WITHOUT_SERVER: &str = "reading backups with --s3-url, or without a server to ask,";

#[derive(Args)]
pub(crate) struct CreateArgs {
    /// Include the store key, encrypted with the passphrase in this file; needed once per target.
    /// On a terminal, the first backup to a target asks for one
    #[arg(long, value_name = "FILE")]
    passphrase_file: Option<PathBuf>,
    /// Accept a passphrase that differs from the last one in the target; older backups keep theirs
    #[arg(long, requires = "passphrase_file")]
    change_passphrase: bool,
    /// Use the target even if it was emptied, or was last written by another copy of this store
    #[arg(long)]
    take_over: bool,
    /// Also copy the data that is in tiers, so that a restore does not need them
    #[arg(long)]
    include_tiers: bool,
    /// Say where you keep a copy of the store key; ends the alert about it until the key is rotated
    #[arg(long, value_name = "PLACE")]
    key_kept_at: Option<String>,
    /// Say where the data in tiers is kept safe without these backups; ends the alert about it
    #[arg(long, value_name = "PLACE")]
    tiers_kept_at: Option<String>,
    #[command(flatten)]
    on: TargetArgs,
}

#[derive(Subcommand)]
pub(crate) enum BackupCommand {
    /// Create an incremental backup of a running server
    Create(CreateArgs),
    /// List the backups in a target, newest first; also works without a server
    List(TargetArgs),
    /// Verify all data of all backups; exit code 3 if one is corrupt; also works without a server
    Verify(TargetArgs),
    /// Show the backup schedule and recent jobs
    Status(JobArgs),
    /// Cancel the running backup, verification or restore; Ctrl-C only stops waiting for it
    Cancel(JobArgs),
    /// Resume the lifecycle rules, notifications, tiers and other jobs of a restored store
    Resume(JobArgs),
}

#[derive(Args)]
pub(crate) struct TargetArgs {
    /// A directory on the server, or s3://bucket/prefix [default: backup.target, or the target of
    /// the last backup]
    #[arg(value_parser = Location::from_argument)]
    target: Option<Location>,
    /// The bucket of a target from `coffer target create`; the same as `target://NAME`
    #[arg(long = "target", value_name = "NAME", value_parser = coffer_types::TargetName::parse, conflicts_with = "target")]
    target_name: Option<coffer_types::TargetName>,
    #[command(flatten)]
    job: JobArgs,
}

impl TargetArgs {
    fn named(&self) -> Option<String> {
        let stored = self.target_name.clone().map(Location::Target);
        self.target.as_ref().or(stored.as_ref()).map(Location::to_string)
    }
}

/// Runs the command.
pub(crate) fn backup(command: BackupCommand) -> Result<(), Failure> {
    match command {
        BackupCommand::Create(args) => create(args),
        BackupCommand::List(on) => list(&on),
        BackupCommand::Verify(on) => verify(&on),
        BackupCommand::Status(job) => {
            job.set_remote(false, None)?;
            let state = job.call(&GetBackupState {})?;
            if let Some(warning) = state.key_warning.as_ref().filter(|_| !job.json) {
                warn(warning);
            }
            print(&if job.json { json(&state) } else { status(state) })
        }
        BackupCommand::Cancel(job) => job.call(&CancelBackupJob {}),
        BackupCommand::Resume(job) => job.call(&ResumeRestoredStore {}),
    }
}

fn create(args: CreateArgs) -> Result<(), Failure> {
    let CreateArgs {
        passphrase_file,
        change_passphrase,
        take_over,
        include_tiers,
        key_kept_at,
        tiers_kept_at,
        on,
    } = args;
    let mut passphrase = passphrase_file.as_deref().map(passphrase::read).transpose()?;
    on.job.set_remote(true, on.named())?;
    let can_ask = io::stdin().is_terminal() && io::stderr().is_terminal() && !on.job.json;
    if can_ask && passphrase.is_none() && key_kept_at.is_none() && is_first_without_key(&on) {
        passphrase = ask_for_passphrase();
    }
    on.job.follow(on.job.call(&CreateBackup {
        target: on.named(),
        passphrase: passphrase.map(|text| Hidden::new(text.as_str())),
        change_passphrase,
        take_over,
        include_tiers,
        key_kept_at,
        tiers_kept_at,
    })?)
}

/// Whether the target is known to have no backup, and nobody has said where the store key is kept.
fn is_first_without_key(on: &TargetArgs) -> bool {
    let Ok(state) = on.job.call(&GetBackupState {}) else { return false };
    let target = on.named().or_else(|| state.target.clone());
    let is_in_use = state.last.is_some() && target == state.target;
    target.is_some()
        && !is_in_use
        && state.key_kept_at.is_none()
        && on.job.call(&ListBackups { target: on.named() }).is_ok_and(|it| it.backups.is_empty())
}

/// `None` if the user gives none, or cannot be asked: a backup without the key is better than none.
fn ask_for_passphrase() -> Option<Passphrase> {
    note(
        "Users, access keys and encrypted objects can be restored only with the store key. To \
         include it in the backups, choose a passphrase, and keep that on another machine.",
    );
    let read = |label: &str| rpassword::prompt_password(label).ok().map(Passphrase::new);
    loop {
        let passphrase = read("Passphrase (empty for none): ").filter(|it| !it.is_empty())?;
        if passphrase.chars().count() < CreateBackup::PASSPHRASE_MIN {
            note(&format!("It needs at least {} characters.", CreateBackup::PASSPHRASE_MIN));
        } else if passphrase == read("Repeat the passphrase: ")? {
            return Some(passphrase);
        } else {
            note("The passphrases do not match.");
        }
    }
}

fn list(on: &TargetArgs) -> Result<(), Failure> {
    let listed = match &on.target {
        Some(target) if on.job.is_local()? => {
            (server_code(WITHOUT_SERVER)?.list_backups)(&on.job, target)?
        }
        _ => on.job.call(&ListBackups { target: on.named() })?,
    };
    if on.job.json {
        return print(&json(&listed));
    }
    if listed.backups.is_empty() {
        return Err(Failure::failed("no backups found: check the target, or create a backup"));
    }
    let header = ["NUMBER", "CREATED", "OBJECTS", "SIZE", "COPIED", "STORE KEY", "STATUS"];
    print(&table(header, listed.backups.into_iter().map(row)))
}

fn row(backup: Backup) -> [String; 7] {
    // A backup whose manifest cannot be read has no figures.
    let figure = |text: String| optional(backup.time.map(|_| text));
    [
        backup.number.to_string(),
        optional(backup.time.map(date_time)),
        figure(backup.objects.to_string()),
        figure(bytes(backup.bytes)),
        figure(bytes(backup.written)),
        optional(backup.has_store_key.map(|has| if has { "Included" } else { "Not included" })),
        backup.problem.unwrap_or_else(|| match (backup.tiered_bytes, backup.includes_tiers) {
            (0, _) => "Complete".to_owned(),
            (_, true) => "Complete, including tiers".to_owned(),
            (tiered, false) => format!("Needs {} in tiers", bytes(tiered)),
        }),
    ]
}

fn verify(on: &TargetArgs) -> Result<(), Failure> {
    match &on.target {
        Some(target) if on.job.is_local()? => {
            (server_code(WITHOUT_SERVER)?.verify_backups)(&on.job, target)
        }
        _ => on.job.follow(on.job.call(&VerifyBackups { target: on.named() })?),
    }
}

fn status(state: BackupState) -> String {
    let BackupState { target, next, remote, jobs, key_kept_at, tiers_kept_at, .. } = state;
    let fields =
        [("Target", target), ("Next backup", next.map(date_time)), ("S3 endpoint", remote)];
    let fields = fields.map(|(label, value)| (label, value.unwrap_or_else(|| "None".to_owned())));
    let kept = [("Key kept at", key_kept_at), ("Tiers kept at", tiers_kept_at)];
    let kept = kept.into_iter().filter_map(|(label, place)| Some((label, place?)));
    let text = details(fields.into_iter().chain(kept));
    if jobs.is_empty() {
        return text;
    }
    let rows = jobs.into_iter().map(|job| {
        let status = match job.state {
            JobState::Running => "Running",
            JobState::Done => "Succeeded",
            JobState::Damaged => "Problems found",
            JobState::Failed if job.canceled => "Canceled",
            JobState::Failed => "Failed",
        };
        [date_time(job.began), status.to_owned(), job.title, job.message]
    });
    text + "\n" + &table(["STARTED", "STATUS", "JOB", "RESULT"], rows)
}
