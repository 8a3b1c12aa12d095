//! `coffer tier`: other S3 stores that hold the data of a storage class.

use std::thread;
use std::time::{Duration, Instant};

use clap::{Args, Subcommand};
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{bytes, count, date_time};
use coffer_mgmt_api::{
    CreateTier, DeleteTier, ListTiers, PreviewTier, ReleaseTierBackups, TierClass, TierInfo,
    TierPreview, Tiers, UpdateTier,
};
use coffer_types::{TargetName, Timestamp};

use super::session::{Run, Session, warn_all};
use super::{RemoteArgs, dry_run, runtime};
use crate::output::{note, warn};
use crate::prompt::Confirmation;
use crate::table::{joined, optional, table, yes_or_no};
use crate::terminal::one_line;
use crate::values::time;

const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The server tries an unavailable tier again every five seconds.
const RECOVERY_LIMIT: Duration = Duration::from_secs(15);

#[derive(Args)]
pub(crate) struct ClassArg {
    /// The storage class: `STANDARD_IA`, `INTELLIGENT_TIERING`, `ONEZONE_IA` or `GLACIER_IR`
    class: TierClass,
}

#[derive(Args)]
pub(crate) struct Settings {
    /// How long the data of deleted versions stays in the tier; 1 for a new tier
    #[arg(long, value_name = "DAYS")]
    keep_deleted_days: Option<u32>,
    /// Let imports turn the rules for this MinIO tier into rules for this class
    #[arg(long, value_name = "NAME")]
    minio_tier: Option<String>,
}

#[derive(Subcommand)]
pub(crate) enum TierCommand {
    /// Test a bucket of a target, and move the data of a storage class there from now on
    Create {
        #[command(flatten)]
        class: ClassArg,
        /// A target from `coffer target create`
        #[arg(long = "target", value_name = "NAME", value_parser = TargetName::parse)]
        target_name: TargetName,
        /// The bucket at that target
        #[arg(long, value_name = "BUCKET[/PREFIX]")]
        bucket: String,
        /// The storage class to request there; it must be readable without a restore
        #[arg(long, value_name = "CLASS")]
        remote_class: Option<String>,
        #[command(flatten)]
        settings: Settings,
    },
    /// List tiers with their contents and problems
    List,
    /// Show the objects and rules from before a tier; with --yes, move them too
    Confirm {
        #[command(flatten)]
        class: ClassArg,
        /// Move what the preview shows
        #[arg(short, long)]
        yes: bool,
    },
    /// Change the settings that are given
    Set {
        #[command(flatten)]
        class: ClassArg,
        #[command(flatten)]
        settings: Settings,
    },
    /// Move all data of a tier back to the drives
    #[command(arg = dry_run::flag().conflicts_with("cancel"))]
    Drain {
        #[command(flatten)]
        class: ClassArg,
        /// Stop the drain, and use the tier again
        #[arg(long)]
        cancel: bool,
    },
    /// Declare that other copies of this store, such as the original of a restore, are gone for good
    Claim {
        #[command(flatten)]
        class: ClassArg,
        /// Accept a bucket that has none of the tier's files, because they are lost
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// Stop keeping deleted data in the tiers for old backups whose target is no longer used
    ReleaseBackups {
        /// Release the backups that were made before this time
        #[arg(long, value_name = "TIME", value_parser = time)]
        before: Timestamp,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// Delete a tier that holds no objects
    #[command(arg = dry_run::flag())]
    Delete {
        #[command(flatten)]
        class: ClassArg,
        /// Leave the files of deleted and drained objects in its bucket
        #[arg(long)]
        force: bool,
    },
}

impl Run for TierCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        let update = |class: &TierClass, request: UpdateTier, sentence: String| {
            session.report(&session.call(class, &request)?, &sentence)
        };
        match self {
            Self::Create {
                class: ClassArg { class },
                target_name,
                bucket,
                remote_class,
                settings,
            } => {
                let Settings { keep_deleted_days, minio_tier } = settings;
                let target = target_name;
                create(
                    session,
                    &CreateTier {
                        class,
                        target,
                        bucket,
                        remote_class,
                        minio_tier,
                        keep_deleted_days,
                    },
                )
            }
            Self::List => {
                let all = session.call(&(), &ListTiers {})?;
                session.print(&all, || listed(&all))
            }
            Self::Confirm { class: ClassArg { class }, yes } => confirm(session, &class, yes),
            Self::Set { class: ClassArg { class }, settings } => {
                let Settings { keep_deleted_days, minio_tier } = settings;
                let request = UpdateTier { minio_tier, keep_deleted_days, ..UpdateTier::default() };
                if request == UpdateTier::default() {
                    return Err(Failure::usage("give a setting to change, such as --minio-tier"));
                }
                update(&class, request, format!("Changed tier {class}."))
            }
            Self::Drain { class: ClassArg { class }, .. } if session.is_dry_run() => {
                let TierInfo { files, bytes: len, .. } = find(session, &class)?;
                let (files, len) = (count(files, "file"), bytes(len));
                session.would_delete(format!("{files} of tier {class}, after copying {len} back"))
            }
            Self::Drain { class: ClassArg { class }, cancel } => {
                let sentence = if cancel {
                    format!(
                        "Tier {class} is in use again; `coffer tier confirm {class}` moves back what was drained."
                    )
                } else {
                    format!("Draining tier {class}; `coffer tier list` shows the progress.")
                };
                update(
                    &class,
                    UpdateTier { draining: Some(!cancel), ..UpdateTier::default() },
                    sentence,
                )
            }
            Self::Claim { class: ClassArg { class }, force, confirmation } => {
                confirmation.ask_in_terminal(&format!(
                    "Claim tier {class}? Other copies of this store that are stopped will lose the \
                     objects that you delete here."
                ))?;
                claim(session, &class, force)
            }
            Self::ReleaseBackups { before, confirmation } => release(session, before, confirmation),
            Self::Delete { class: ClassArg { class }, force } => delete(session, &class, force),
        }
    }
}

fn create(session: &Session, request: &CreateTier) -> Result<(), Failure> {
    let (tier, class) = (session.call(&(), request)?, &request.class);
    warn_all(&tier.warnings);
    session.report(&tier, &format!("Created tier {class} in {}.", place(&tier)))?;
    note(&format!(
        "Objects and rules from before now move nothing until you run `coffer tier confirm {class}`."
    ));
    Ok(())
}

fn confirm(session: &Session, class: &TierClass, yes: bool) -> Result<(), Failure> {
    let preview = session.call(class, &PreviewTier {})?;
    if yes {
        session.call(class, &UpdateTier { confirm: true, ..UpdateTier::default() })?;
    }
    let result = serde_json::json!({ "buckets": preview.buckets, "confirmed": yes });
    session.print(&result, || previewed(&preview, yes))
}

/// Waits until the server uses the tier again, because a repair that starts earlier fails.
fn claim(session: &Session, class: &TierClass, force: bool) -> Result<(), Failure> {
    let request = UpdateTier { claim: true, force, ..UpdateTier::default() };
    let (mut tier, started) = (session.call(class, &request)?, Instant::now());
    while tier.state == "unavailable" {
        thread::sleep(POLL_INTERVAL);
        match find(session, class) {
            Ok(latest) if started.elapsed() < RECOVERY_LIMIT => tier = latest,
            _ => {
                warn(&format!("tier {class} is not available yet: see `coffer tier list`"));
                break;
            }
        }
    }
    session.report(&tier, &format!("Claimed tier {class}."))
}

fn previewed(preview: &TierPreview, is_confirmed: bool) -> String {
    if preview.buckets.is_empty() {
        return "No objects or rules wait for a confirmation.\n".to_owned();
    }
    let rows = preview.buckets.iter().map(|it| {
        let rules = yes_or_no(it.has_rules);
        [it.bucket.to_string(), it.versions.to_string(), bytes(it.bytes), rules]
    });
    let end = if is_confirmed {
        "These are moving now; `coffer tier list` shows the progress."
    } else {
        "Nothing was changed. Add --yes to move these objects, and to follow these rules."
    };
    format!("{}\n{end}\n", table(["BUCKET", "VERSIONS", "SIZE", "RULES"], rows))
}

fn release(
    session: &Session,
    before: Timestamp,
    confirmation: Confirmation,
) -> Result<(), Failure> {
    confirmation.ask_in_terminal(&format!(
        "Release the backups from before {}? They will lose the tiered objects that are deleted here.",
        date_time(before)
    ))?;
    let done = session.call(&(), &ReleaseTierBackups { before })?;
    session.report(&done, &format!("Released {}.", count(done.released, "backup")))
}

fn find(session: &Session, class: &TierClass) -> Result<TierInfo, Failure> {
    let found = session.call(&(), &ListTiers {})?.tiers.into_iter().find(|it| it.class == *class);
    found.ok_or_else(|| Failure::failed(format!("{class} has no tier")))
}

fn delete(session: &Session, class: &TierClass, force: bool) -> Result<(), Failure> {
    if session.is_dry_run() {
        let tier = find(session, class)?;
        return if tier.files > 0 || (tier.deleted_files > 0 && !force) {
            Err(Failure::failed(format!("tier {class} is not empty: see `coffer tier list`")))
        } else {
            session.would_delete(format!("tier {class}"))
        };
    }
    session.call(class, &DeleteTier { force })?;
    session.report_deleted("tier", class.as_str())
}

fn place(tier: &TierInfo) -> String {
    format!("{}/{} at {}", tier.bucket, tier.directory, tier.target)
}

/// The tiers, or none if the caller may not list them.
pub(super) fn visible(server: &RemoteArgs) -> Result<Vec<TierInfo>, Failure> {
    match server.client()?.call(&runtime()?, &(), &ListTiers {}) {
        Err(error) if error.is_denied() => Ok(Vec::new()),
        result => Ok(result?.tiers),
    }
}

/// One line about a tier, for `coffer status`.
pub(super) fn summary(tier: &TierInfo) -> String {
    let TierInfo { class, state, .. } = tier;
    format!("{class}: {} ({}), {state}", bytes(tier.bytes), count(tier.versions, "version"))
}

fn listed(all: &Tiers) -> String {
    if all.tiers.is_empty() {
        return "No tiers. Create one with `coffer tier create`.\n".to_owned();
    }
    let row = |it: &TierInfo| {
        [
            it.class.to_string(),
            it.state.clone(),
            it.versions.to_string(),
            bytes(it.bytes),
            it.queued.to_string(),
            it.restoring.to_string(),
            bytes(it.deleted_bytes),
            optional(it.checked.map(date_time)),
            place(it),
        ]
    };
    let header = [
        "CLASS",
        "STATE",
        "VERSIONS",
        "SIZE",
        "QUEUED",
        "RESTORING",
        "DELETED",
        "CHECKED",
        "LOCATION",
    ];
    let mut notes = Vec::new();
    for TierInfo { class, problems, waiting_buckets, .. } in &all.tiers {
        notes.extend(problems.iter().map(|problem| format!("{class}: {}.", one_line(problem))));
        notes.extend((!waiting_buckets.is_empty()).then(|| {
            let buckets = joined(waiting_buckets);
            format!("{class}: the rules of {buckets} wait for `coffer tier confirm {class}`.")
        }));
    }
    notes.extend(all.oldest_dependent_backup.map(|oldest| {
        let backups = count(all.dependent_backups, "backup");
        format!("Deleted data is kept for {backups}, from {} on.", date_time(oldest))
    }));
    let notes: String = notes.into_iter().map(|note| note + "\n").collect();
    table(header, all.tiers.iter().map(row)) + if notes.is_empty() { "" } else { "\n" } + &notes
}
