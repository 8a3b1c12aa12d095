//! `coffer registry cleanup`: previews rules, and only then stores or runs them.

use clap::Args;
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{bytes, count};
use coffer_mgmt_api::{ChangeRepository, CleanUpRepository};
use coffer_package_types::{CleanedVersion, CleanupReport, CleanupRules};

use super::{RegistryArgs, RepositoryArg};
use crate::output;
use crate::prompt::Confirmation;
use crate::table::table;

#[derive(Args)]
pub(super) struct CleanupArgs {
    #[command(flatten)]
    repository: RepositoryArg,
    /// Keep the N most recently stored releases of each package, and N prereleases
    #[arg(long, value_name = "N")]
    keep_last: Option<u32>,
    /// Delete versions that were neither stored nor downloaded for N days
    #[arg(long, value_name = "N")]
    unread_days: Option<u32>,
    /// Delete prereleases and Maven snapshots that are older than N days
    #[arg(long, value_name = "N")]
    prerelease_days: Option<u32>,
    /// Delete untagged hosted images that were neither pushed nor pulled for N days
    #[arg(long, value_name = "N")]
    untagged_days: Option<u32>,
    /// Delete what a cache has read least recently, until it fits in this size
    #[arg(long, value_name = "SIZE", value_parser = crate::values::size)]
    max_size: Option<usize>,
    /// Store the rules, so that they run on a schedule
    #[arg(long)]
    save: bool,
    /// Delete once now
    #[arg(long)]
    run: bool,
    /// Show what would be deleted, and change nothing
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    confirmation: Confirmation,
}

impl CleanupArgs {
    fn rules(&self, stored: CleanupRules) -> CleanupRules {
        CleanupRules {
            keep_last: self.keep_last.unwrap_or(stored.keep_last),
            unread_days: self.unread_days.unwrap_or(stored.unread_days),
            prerelease_days: self.prerelease_days.unwrap_or(stored.prerelease_days),
            untagged_days: self.untagged_days.unwrap_or(stored.untagged_days),
            max_bytes: self.max_size.map_or(stored.max_bytes, |size| size as u64),
        }
    }
}

impl RegistryArgs {
    pub(super) fn cleanup(&self, args: &CleanupArgs) -> Result<(), Failure> {
        let name = &args.repository.name;
        let rules = args.rules(self.find(name)?.cleanup);
        let clean = |delete: bool| -> Result<CleanupReport, Failure> {
            let report = self
                .call_slow(name, &CleanUpRepository { rules: Some(rules), delete, only: None })?;
            for problem in &report.problems {
                output::warn(problem);
            }
            Ok(report)
        };
        let preview = clean(false)?;
        let text = preview_text(rules, &preview);
        let question = match (args.save, args.run) {
            _ if args.dry_run => {
                let (versions, size) = (count(preview.versions, "version"), bytes(preview.bytes));
                let what = match preview.versions {
                    0 => format!("these rules in repository {name}"),
                    _ => format!("{versions} ({size}) in repository {name}"),
                };
                let item =
                    |it: &CleanedVersion| format!("{} {}: {}", it.package, it.version, it.reason);
                let items = preview.listed.iter().map(item).collect();
                return self.would_delete_items(what, items, preview.versions, &preview);
            }
            (false, false) => return self.print(&preview, || text),
            (true, false) => "Store these rules, and run them on a schedule?",
            (false, true) => "Delete these versions now?",
            (true, true) => "Store these rules, and delete these versions now?",
        };
        if self.json {
            // Standard output is for one JSON document.
            text.lines().for_each(output::note);
        } else {
            output::print(&text)?;
        }
        args.confirmation.ask(question)?;
        args.confirmation.recheck(|| Ok(is_within(&clean(false)?, &preview)))?;
        if args.save {
            let change = ChangeRepository { cleanup: Some(rules), ..ChangeRepository::default() };
            self.call(name, &change)?;
        }
        let saved = if args.save { "Stored the rules.\n" } else { "" };
        if !args.run {
            return self.print(&preview, || saved.to_owned());
        }
        let report = clean(true)?;
        self.print(&report, || format!("{saved}{}\n", summary(&report)))?;
        if report.problems.is_empty() {
            Ok(())
        } else {
            Err(Failure::found(format!("some packages of {name} could not be cleaned up")))
        }
    }
}

/// Of a list that is cut off, only the number of versions was shown.
fn is_within(now: &CleanupReport, shown: &CleanupReport) -> bool {
    let is_shown = |new: &CleanedVersion| {
        shown.listed.iter().any(|it| it.package == new.package && it.version == new.version)
    };
    let is_cut_off = shown.versions > shown.listed.len() as u64;
    now.versions <= shown.versions && (is_cut_off || now.listed.iter().all(is_shown))
}

/// The rules that are on, as their flags.
pub(super) fn flags(rules: CleanupRules) -> String {
    let flag = |name: &str, value: u32| (value > 0).then(|| format!("--{name} {value}"));
    let all = [
        flag("keep-last", rules.keep_last),
        flag("unread-days", rules.unread_days),
        flag("prerelease-days", rules.prerelease_days),
        flag("untagged-days", rules.untagged_days),
        (rules.max_bytes > 0).then(|| format!("--max-size '{}'", bytes(rules.max_bytes))),
    ];
    all.into_iter().flatten().collect::<Vec<_>>().join(" ")
}

pub(super) fn summary(report: &CleanupReport) -> String {
    format!(
        "{} {} ({}), keeping {}.",
        if report.dry_run { "Would delete" } else { "Deleted" },
        count(report.versions, "version"),
        bytes(report.bytes),
        bytes(report.kept_bytes)
    )
}

fn preview_text(rules: CleanupRules, report: &CleanupReport) -> String {
    let rules = if rules == CleanupRules::default() { "none".to_owned() } else { flags(rules) };
    let row = |it: &CleanedVersion| {
        [it.package.clone(), it.version.clone(), bytes(it.bytes), it.reason.clone()]
    };
    let mut parts = vec![format!("Rules: {rules}\n")];
    if !report.listed.is_empty() {
        parts.push(table(["PACKAGE", "VERSION", "SIZE", "REASON"], report.listed.iter().map(row)));
    }
    if report.versions > report.listed.len() as u64 {
        parts.push(format!("Only the first {} versions are listed.\n", report.listed.len()));
    }
    parts.push(summary(report) + "\n");
    parts.concat()
}
