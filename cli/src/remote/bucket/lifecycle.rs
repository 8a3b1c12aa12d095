//! `coffer bucket lifecycle`.

use std::path::PathBuf;

use clap::builder::NonEmptyStringValueParser;
use clap::{ArgGroup, Args, Subcommand};
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{bytes, count, date_time};
use coffer_mgmt_api::{
    BucketSettingName, DeleteLifecycle, GetLifecycleStatus, LifecycleRule, LifecycleTransition,
    PrefixMistake, PreviewLifecycle, SetLifecycle, Tag,
};
use coffer_types::{BucketName, Timestamp};

use super::lifecycle_preview::{self, warn_about_deletions};
use super::{BucketArg, document, settings};
use crate::output::warn;
use crate::prompt::Confirmation;
use crate::remote::session::{Run, Session};
use crate::remote::{dry_run, lists, tags};
use crate::table::{details, joined, optional, table, yes_or_no};
use crate::values::{expiry, size, time};

const SAVE_QUESTION: &str = "Save the rules?";

#[derive(Subcommand)]
pub(crate) enum LifecycleCommand {
    /// List the lifecycle rules; --json prints them as `set` reads them
    Show(BucketArg),
    /// Add a rule, or replace the one with the same --id; it applies to existing objects too
    Add(Box<AddArgs>),
    /// Replace all rules; they apply to existing objects too
    Set {
        #[command(flatten)]
        bucket: BucketArg,
        /// JSON file in the format of `show --json` or of the AWS CLI; - reads standard input
        #[arg(long)]
        file: PathBuf,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// Delete one rule, or all of them
    #[command(arg = dry_run::flag())]
    Delete {
        #[command(flatten)]
        bucket: BucketArg,
        /// Rule to delete [default: all rules, after a confirmation]
        #[arg(long)]
        id: Option<String>,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// Count what rules would delete, without changing anything
    Preview {
        #[command(flatten)]
        bucket: BucketArg,
        /// JSON file with the rules to try; - reads standard input [default: the bucket's rules]
        #[arg(long)]
        file: Option<PathBuf>,
        /// Count what is due by then: a duration such as 30d, or a time [default: now]
        #[arg(long, value_name = "WHEN", value_parser = expiry)]
        at: Option<Timestamp>,
    },
    /// Show how many deletions are due, and how many are done
    Status(BucketArg),
}

#[derive(Args)]
#[command(group = ArgGroup::new("action").required(true).multiple(true))]
pub(crate) struct AddArgs {
    #[command(flatten)]
    bucket: BucketArg,
    /// Name of the rule [default: generated]
    #[arg(long)]
    id: Option<String>,
    /// Only keys that start with this, such as logs/ [default: the whole bucket]
    // An unset shell variable must not select the whole bucket.
    #[arg(long, value_parser = NonEmptyStringValueParser::new())]
    prefix: Option<String>,
    /// Only objects with this tag; repeatable
    #[arg(long, value_name = "KEY=VALUE", value_parser = tags::parse)]
    tag: Vec<Tag>,
    /// Only objects larger than this, such as 10MiB
    #[arg(long, value_name = "SIZE", value_parser = size)]
    larger_than: Option<usize>,
    /// Only objects smaller than this
    #[arg(long, value_name = "SIZE", value_parser = size)]
    smaller_than: Option<usize>,
    /// Expire objects this many days after they were written; permanent without versioning
    #[arg(long, value_name = "DAYS", group = "action")]
    expire_days: Option<u32>,
    /// Expire all matching objects from this date on, such as 2027-01-01
    #[arg(long, value_name = "DATE", value_parser = time, group = "action")]
    expire_date: Option<Timestamp>,
    /// Permanently delete versions this many days after they became noncurrent
    #[arg(long, value_name = "DAYS", group = "action")]
    noncurrent_days: Option<u32>,
    /// Keep this many of the newest noncurrent versions, whatever their age
    #[arg(long, value_name = "NUMBER", requires = "noncurrent_days")]
    keep_noncurrent: Option<u32>,
    /// Remove delete markers that have no versions left behind them
    #[arg(long, group = "action")]
    expire_delete_markers: bool,
    /// Abort incomplete multipart uploads this many days after they began
    #[arg(long, value_name = "DAYS", group = "action")]
    abort_uploads_days: Option<u32>,
    /// Label objects with this storage class after these days, such as `STANDARD_IA=30`; repeatable
    #[arg(long, value_name = "CLASS=DAYS", value_parser = transition, group = "action")]
    transition: Vec<LifecycleTransition>,
    /// Only count what the rule would delete, now and eventually
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    confirmation: Confirmation,
}

impl Run for LifecycleCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::Show(BucketArg { name }) => show(session, &name),
            Self::Add(args) => args.run(session),
            Self::Set { bucket: BucketArg { name }, file, confirmation } => {
                let request = document::lifecycle(&file)?;
                // Replacing the rules does not take the right to read them.
                let old = current(session, &name).ok();
                let known = old.as_deref().unwrap_or_default();
                if warn_about_deletions(session, &name, known, &request.rules)? {
                    confirmation.ask_in_terminal(SAVE_QUESTION)?;
                }
                set(session, &name, old.as_deref(), &request, Some("`coffer bucket lifecycle add`"))
            }
            Self::Delete { bucket: BucketArg { name }, id: Some(id), .. } => {
                session.edit(|| delete_rule(session, &name, &id))
            }
            Self::Delete { bucket: BucketArg { name }, .. } if session.is_dry_run() => {
                let rules = current(session, &name)?.iter().map(describe).collect();
                session.would_delete_items(format!("the lifecycle rules of bucket {name}"), rules)
            }
            Self::Delete { bucket: BucketArg { name }, id: None, confirmation } => {
                confirmation.ask(&format!("Delete all lifecycle rules of bucket {name}?"))?;
                session.call(&name, &DeleteLifecycle {})?;
                session.report_deleted("the lifecycle rules of bucket", name.as_str())
            }
            Self::Preview { bucket: BucketArg { name }, file, at } => {
                let rules = match &file {
                    Some(file) => document::lifecycle(file)?.rules,
                    None => current(session, &name)?,
                };
                if rules.is_empty() && file.is_none() {
                    let advice = "pass some with --file";
                    return Err(Failure::failed(format!("bucket {name} has no rules: {advice}")));
                }
                preview(session, &name, PreviewLifecycle { rules, at, cursor: None })
            }
            Self::Status(BucketArg { name }) => status(session, &name),
        }
    }
}

impl AddArgs {
    fn run(self, session: &Session) -> Result<(), Failure> {
        let name = &self.bucket.name;
        let mut rule = LifecycleRule {
            id: self.id.unwrap_or_default(),
            enabled: true,
            prefix: self.prefix.unwrap_or_default(),
            tags: self.tag,
            larger_than: self.larger_than.map(|size| size as u64),
            smaller_than: self.smaller_than.map(|size| size as u64),
            expire_days: self.expire_days,
            expire_date: self.expire_date,
            expire_delete_markers: self.expire_delete_markers,
            noncurrent_days: self.noncurrent_days,
            keep_noncurrent: self.keep_noncurrent,
            abort_uploads_days: self.abort_uploads_days,
            transitions: self.transition,
        };
        rule.tags.sort_by(|a, b| a.key.cmp(&b.key));
        if self.dry_run {
            let request = PreviewLifecycle { rules: vec![rule], ..PreviewLifecycle::default() };
            return preview(session, name, request);
        }
        let expires_everything = rule.expires() && filters(&rule).is_empty();
        session.edit(|| {
            let old = current(session, name)?;
            let mut rules = old.clone();
            add_rule(&mut rules, rule.clone());
            let deletes = warn_about_deletions(session, name, &old, &rules)?;
            if expires_everything {
                let question = format!("The rule has no filter. Expire every object in {name}?");
                self.confirmation.ask(&question)?;
            } else if deletes {
                self.confirmation.ask_in_terminal(SAVE_QUESTION)?;
            }
            set(session, name, Some(&old), &SetLifecycle { rules }, None)
        })
    }
}

fn transition(text: &str) -> Result<LifecycleTransition, &'static str> {
    const FORM: &str = "expected a storage class and days, such as STANDARD_IA=30";
    let (class, days) = text.split_once('=').ok_or(FORM)?;
    let days = Some(days.parse().or(Err(FORM))?);
    Ok(LifecycleTransition { storage_class: class.to_owned(), days, ..Default::default() })
}

/// Adding the same rule twice changes nothing, so that a setup script can run again.
fn add_rule(rules: &mut Vec<LifecycleRule>, new: LifecycleRule) {
    if new.id.is_empty() {
        if !rules.iter().any(|old| old.is_same_except_id(&new)) {
            rules.push(new);
        }
    } else if let Some(old) = rules.iter_mut().find(|old| old.id == new.id) {
        *old = new;
    } else {
        rules.push(new);
    }
}

fn current(session: &Session, name: &BucketName) -> Result<Vec<LifecycleRule>, Failure> {
    Ok(settings::read(session, name, BucketSettingName::Lifecycle)?.lifecycle)
}

fn set(
    session: &Session,
    name: &BucketName,
    old: Option<&[LifecycleRule]>,
    request: &SetLifecycle,
    adding_form: Option<&str>,
) -> Result<(), Failure> {
    session.call(name, request)?;
    // A rule in a file may lack the ID that the server has generated for it.
    let is_dropped =
        |old: &&LifecycleRule| !request.rules.iter().any(|it| it.is_same_except_id(old));
    let dropped = old.map(|old| old.iter().filter(is_dropped).map(describe).collect());
    lists::report_dropped("lifecycle rule", dropped, adding_form);
    warn_about(&request.rules);
    let rules = count(request.rules.len() as u64, "lifecycle rule");
    session.report(request, &format!("Bucket {name} now has {rules}."))
}

/// Warns about valid rules that may not do what their author expects.
fn warn_about(rules: &[LifecycleRule]) {
    for warning in rules.iter().filter_map(|rule| PrefixMistake::warning(&rule.prefix)) {
        warn(&warning);
    }
    let name = |index: usize| match rules[index].id.as_str() {
        "" => format!("rule {}", index + 1),
        id => format!("rule {id:?}"),
    };
    for (one, two) in LifecycleRule::overlaps(rules) {
        let (one, two) = (name(one), name(two));
        warn(&format!("{one} and {two} can match the same objects: the earlier deletion wins"));
    }
}

fn delete_rule(session: &Session, name: &BucketName, id: &str) -> Result<(), Failure> {
    let mut rules = current(session, name)?;
    let Some(index) = rules.iter().position(|rule| rule.id == id) else {
        return Err(Failure::failed(format!("bucket {name} has no lifecycle rule {id:?}")));
    };
    let rule = rules.remove(index);
    if session.is_dry_run() {
        let what = format!("a lifecycle rule of bucket {name}");
        return session.would_delete_items(what, vec![describe(&rule)]);
    }
    if rules.is_empty() {
        session.call(name, &DeleteLifecycle {})?;
    } else {
        session.call(name, &SetLifecycle { rules })?;
    }
    session.report_deleted("lifecycle rule", id)
}

fn show(session: &Session, name: &BucketName) -> Result<(), Failure> {
    let document = SetLifecycle { rules: current(session, name)? };
    let row = |rule: &LifecycleRule| {
        [rule.id.clone(), yes_or_no(rule.enabled), joined(filters(rule)), joined(actions(rule))]
    };
    session.print(&document, || {
        table(["ID", "ENABLED", "FILTER", "ACTIONS"], document.rules.iter().map(row))
    })
}

fn describe(rule: &LifecycleRule) -> String {
    format!("{}: {}", rule.id, joined([filters(rule), actions(rule)].concat()))
}

fn filters(rule: &LifecycleRule) -> Vec<String> {
    let prefix = (!rule.prefix.is_empty()).then(|| format!("prefix {}", rule.prefix));
    let tags = rule.tags.iter().map(|tag| format!("tag {}", tags::text(tag)));
    let larger = rule.larger_than.map(|size| format!("larger than {}", bytes(size)));
    let smaller = rule.smaller_than.map(|size| format!("smaller than {}", bytes(size)));
    prefix.into_iter().chain(tags).chain(larger).chain(smaller).collect()
}

fn actions(rule: &LifecycleRule) -> Vec<String> {
    let after = |days: u32| format!("after {}", count(days.into(), "day"));
    let kept = optional(rule.keep_noncurrent.map(|kept| format!(" except the newest {kept}")));
    let actions = [
        rule.expire_days.map(|days| format!("expire {}", after(days))),
        rule.expire_date.map(|date| format!("expire from {}", date_time(date))),
        rule.noncurrent_days
            .map(|days| format!("delete noncurrent versions {}{kept}", after(days))),
        rule.expire_delete_markers.then(|| "remove expired delete markers".to_owned()),
        rule.abort_uploads_days.map(|days| format!("abort uploads {}", after(days))),
    ];
    let transitions = rule.transitions.iter().map(|it| {
        let kept = optional(it.keep_noncurrent.map(|kept| format!(" except the newest {kept}")));
        let time = match (it.noncurrent_days, it.date) {
            (Some(days), _) => format!("noncurrent versions {}{kept}", after(days)),
            (_, Some(date)) => format!("from {}", date_time(date)),
            _ => after(it.days.unwrap_or_default()),
        };
        format!("{} {time}", it.storage_class)
    });
    transitions.chain(actions.into_iter().flatten()).collect()
}

fn preview(session: &Session, name: &BucketName, request: PreviewLifecycle) -> Result<(), Failure> {
    warn_about(&request.rules);
    lifecycle_preview::print(session, name, request)
}

fn status(session: &Session, name: &BucketName) -> Result<(), Failure> {
    let status = session.call(name, &GetLifecycleStatus {})?;
    if let Some(date) = status.delayed_to.map(date_time) {
        warn(&format!(
            "after downtime or a clock change, the rules act as of {date}; the delay ends \
             when the server has run for 24 hours"
        ));
    }
    session.print(&status, || {
        details([
            ("Due", status.due.to_string()),
            ("Done", format!("{} ({})", status.done, bytes(status.bytes))),
            ("Kept by object lock", status.locked.to_string()),
            ("Keys waiting", status.waiting.to_string()),
            ("Last deletion", optional(status.last_done_at.map(date_time))),
            ("Next check", optional(status.next_due_at.map(date_time))),
            ("Scanning existing objects", yes_or_no(status.scanning)),
        ])
    })
}
