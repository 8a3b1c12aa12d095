//! `coffer bucket notification`.

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand};
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{count, date_time};
use coffer_mgmt_api::{
    ControlNotifications, DeliveryStatus, GetNotifications, NotificationAction, NotificationRule,
    Notifications, RejectedNotification, SetNotifications,
};
use coffer_types::{BucketName, TargetName, Timestamp};
use serde_json::json;

use super::{BucketArg, DestinationArgs};
use crate::output::warn;
use crate::prompt::Confirmation;
use crate::remote::deliveries::{Kind, confirm_removal, print_checks, warn_about_rules};
use crate::remote::session::{Run, Session};
use crate::table::{joined, table};
use crate::values;

#[derive(Subcommand)]
pub(crate) enum NotificationCommand {
    /// Add a rule that sends events to a webhook or a broker, and send that a test event
    Create(CreateArgs),
    /// List the notification rules
    List(BucketArg),
    /// Delete a rule; a target without rules loses its backlog
    Delete {
        #[command(flatten)]
        bucket: BucketArg,
        /// Rule to delete
        id: String,
        /// Show what would be deleted, and change nothing
        #[arg(long)]
        dry_run: bool,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// Show lag, backlog and lost events, and the last deliveries of one bucket
    Status {
        /// Bucket name [default: all buckets]
        #[arg(value_parser = values::bucket)]
        bucket: Option<BucketName>,
    },
    /// List the events that a target has rejected, and that were set aside
    Rejected(DestinationArgs),
    /// Retry failed deliveries now, and send rejected events again
    Retry {
        #[command(flatten)]
        destinations: DestinationArgs,
        /// Only the rejected event with this number
        #[arg(long, requires = "target")]
        number: Option<u64>,
    },
    /// Give up the events that a target has rejected
    Drop(DropArgs),
    /// Send past events again
    Replay {
        #[command(flatten)]
        destinations: DestinationArgs,
        /// Time of the first event, such as 2026-12-24T18:00 or "10 min ago"
        #[arg(long, value_name = "TIME", value_parser = values::time)]
        since: Timestamp,
    },
    /// Give up the oldest waiting event if it is failing; it then counts as lost
    Skip {
        #[command(flatten)]
        bucket: BucketArg,
        /// Target that does not accept the event
        #[arg(long, value_name = "NAME", value_parser = TargetName::parse)]
        target: TargetName,
    },
    /// Acknowledge lost events, which resets their count and ends their alert
    Acknowledge(DestinationArgs),
}

#[derive(Args)]
pub(crate) struct CreateArgs {
    #[command(flatten)]
    bucket: BucketArg,
    /// Webhook or broker, from `coffer target create`
    #[arg(long, value_name = "NAME", value_parser = TargetName::parse)]
    target: TargetName,
    /// Event to send; repeatable
    #[arg(long, value_name = "NAME", default_values = ["s3:ObjectCreated:*", "s3:ObjectRemoved:*"])]
    event: Vec<String>,
    /// Only keys that start with this, such as uploads/
    #[arg(long, value_parser = NonEmptyStringValueParser::new())]
    prefix: Option<String>,
    /// Only keys that end with this, such as .jpg
    #[arg(long, value_parser = NonEmptyStringValueParser::new())]
    suffix: Option<String>,
    /// Name of the rule [default: generated]
    #[arg(long)]
    id: Option<String>,
    /// Use MinIO's event names, and read * and ? in the prefix and suffix as wildcards
    #[arg(long)]
    minio_names: bool,
    /// Do not send a test event
    #[arg(long)]
    no_test: bool,
}

#[derive(Args)]
pub(crate) struct DropArgs {
    #[command(flatten)]
    bucket: BucketArg,
    /// Target that has rejected the events
    #[arg(long, value_name = "NAME", value_parser = TargetName::parse)]
    target: TargetName,
    /// Only the event with this number [default: all rejected events]
    #[arg(long)]
    number: Option<u64>,
    /// Show what would be dropped, and change nothing
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    confirmation: Confirmation,
}

impl Run for NotificationCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::Create(args) => args.run(session),
            Self::List(BucketArg { name }) => list(session, &name),
            Self::Delete { bucket, id, dry_run, confirmation } => {
                session.edit(|| delete(session, &bucket.name, &id, dry_run, confirmation))
            }
            Self::Status { bucket } => Kind::Notification.print_status(session, bucket.as_ref()),
            Self::Rejected(args) => list_rejected(session, &args),
            Self::Retry { destinations, number: None } => {
                control(session, &destinations, NotificationAction::Retry, None)
            }
            Self::Retry {
                destinations: DestinationArgs { bucket, target },
                number: Some(number),
            } => {
                let action = NotificationAction::Retry;
                let request =
                    ControlNotifications { action, target, since: None, number: Some(number) };
                session.call(&bucket.name, &request)?;
                session.report(
                    &request,
                    &format!("Retrying event {number} of bucket {}.", bucket.name),
                )
            }
            Self::Drop(args) => args.run(session),
            Self::Replay { destinations, since } => replay(session, &destinations, since),
            Self::Skip { bucket, target } => {
                let args = DestinationArgs { bucket, target: Some(target) };
                control(session, &args, NotificationAction::Skip, None)
            }
            Self::Acknowledge(args) => {
                control(session, &args, NotificationAction::Acknowledge, None)
            }
        }
    }
}

impl CreateArgs {
    /// Creating the same rule twice changes nothing, so that a setup script can run again.
    fn run(self, session: &Session) -> Result<(), Failure> {
        let name = &self.bucket.name;
        let new = NotificationRule {
            id: self.id.unwrap_or_default(),
            target: self.target,
            events: self.event,
            prefix: self.prefix.unwrap_or_default(),
            suffix: self.suffix.unwrap_or_default(),
            minio_names: self.minio_names,
        };
        let is_same = |old: &NotificationRule| {
            new == *old || new == NotificationRule { id: String::new(), ..old.clone() }
        };
        let is_new = session.edit(|| {
            let Notifications { mut rules, revision, .. } =
                session.call(name, &GetNotifications::default())?;
            if rules.iter().any(is_same) {
                return Ok(false);
            }
            rules.push(new.clone());
            let (revision, no_test) = (Some(revision), self.no_test);
            session.call(name, &SetNotifications { rules, revision, no_test })?;
            Ok(true)
        })?;
        let stored = session.call(name, &GetNotifications::default())?;
        let rule = stored.rules.into_iter().find(is_same).unwrap_or(new);
        session.report(
            &rule,
            &format!("Rule {} sends events of bucket {name} to {}.", rule.id, rule.target),
        )?;
        print_checks(&stored.destinations, &rule.id, is_new && !self.no_test);
        Ok(())
    }
}

impl DropArgs {
    fn run(self, session: &Session) -> Result<(), Failure> {
        let Self { bucket, target, number, dry_run, confirmation } = self;
        let args = DestinationArgs { bucket, target: Some(target.clone()) };
        let name = &args.bucket.name;
        let describe = || {
            let events = match (number, selected(session, &args).pop()) {
                (Some(number), _) => format!("rejected event {number}"),
                (None, Some(status)) => count(status.rejected, "rejected event"),
                (None, None) => "all rejected events".to_owned(),
            };
            format!("{events} of bucket {name} for {target}")
        };
        if dry_run {
            let what = describe();
            let is_named =
                |(_, it): &(_, RejectedNotification)| number.is_none_or(|own| own == it.number);
            if !rejected(session, &args)?.iter().any(is_named) && number.is_some() {
                return Err(Failure::failed(format!("there is no {what}")));
            }
            return session.would_delete(what);
        }
        if number.is_none() {
            confirmation.ask_about(|| Ok(format!("Drop {}?", describe())))?;
        }
        let what = describe();
        let action = NotificationAction::Drop;
        let request = ControlNotifications { action, target: Some(target), since: None, number };
        session.call(name, &request)?;
        session.report(&request, &format!("Dropped {what}."))
    }
}

/// All pages, with the target of each event.
fn rejected(
    session: &Session,
    args: &DestinationArgs,
) -> Result<Vec<(TargetName, RejectedNotification)>, Failure> {
    let (name, mut all) = (&args.bucket.name, Vec::new());
    let page = |rejected_after| session.call(name, &GetNotifications { rejected_after });
    let mut destinations = page(None)?.destinations;
    destinations.retain(|it| args.target.as_ref().is_none_or(|target| it.target == *target));
    if destinations.is_empty() {
        return Err(Failure::failed(format!("bucket {name} has no such notification rule")));
    }
    for DeliveryStatus { target, rejected, rejected_events: mut events, .. } in destinations {
        if rejected > 0 && events.is_empty() {
            return Err(Failure::failed(
                "rejected events name keys, so listing them needs s3:ListBucket",
            ));
        }
        while let Some(last) = events.last().map(|it| it.number) {
            all.extend(events.into_iter().map(|event| (target.clone(), event)));
            let own = page(Some(last))?.destinations.into_iter().find(|it| it.target == target);
            events = own.map(|it| it.rejected_events).unwrap_or_default();
        }
    }
    Ok(all)
}

fn list_rejected(session: &Session, args: &DestinationArgs) -> Result<(), Failure> {
    let all = rejected(session, args)?;
    let with_target = |(target, event): &(TargetName, RejectedNotification)| {
        let mut fields = json!(event);
        fields["target"] = json!(target);
        fields
    };
    let document = json!({ "events": all.iter().map(with_target).collect::<Vec<_>>() });
    let row = |(target, it): (TargetName, RejectedNotification)| {
        [target.to_string(), it.number.to_string(), date_time(it.time), it.event, it.key, it.error]
    };
    let header = ["TARGET", "NUMBER", "TIME", "EVENT", "KEY", "RESPONSE"];
    session.print(&document, || table(header, all.into_iter().map(row)))
}

fn list(session: &Session, name: &BucketName) -> Result<(), Failure> {
    let Notifications { rules, destinations, .. } =
        session.call(name, &GetNotifications::default())?;
    warn_about_rules(&destinations);
    let row = |rule: NotificationRule| {
        let names = if rule.minio_names { "MinIO" } else { "AWS" };
        [
            rule.id,
            rule.target.to_string(),
            rule.prefix,
            rule.suffix,
            names.to_owned(),
            joined(rule.events),
        ]
    };
    let header = ["ID", "TARGET", "PREFIX", "SUFFIX", "NAMES", "EVENTS"];
    session.print(&json!({ "rules": rules }), || table(header, rules.into_iter().map(row)))
}

fn delete(
    session: &Session,
    name: &BucketName,
    id: &str,
    dry_run: bool,
    confirmation: Confirmation,
) -> Result<(), Failure> {
    let Notifications { mut rules, revision, destinations } =
        session.call(name, &GetNotifications::default())?;
    let index = rules.iter().position(|rule| rule.id == id);
    rules.remove(index.ok_or_else(|| Kind::Notification.no_such_rule(name, id))?);
    let is_lost = |it: &&DeliveryStatus| !rules.iter().any(|rule| rule.target == it.target);
    let lost: Vec<_> = destinations.iter().filter(is_lost).collect();
    if dry_run {
        return Kind::Notification.report_dry_run(session, name, id, &lost);
    }
    for status in lost {
        confirm_removal(status, confirmation)?;
    }
    session.call(name, &SetNotifications { rules, revision: Some(revision), no_test: false })?;
    session.report_deleted("notification rule", id)
}

/// Empty if the status cannot be read, because acting on deliveries does not need that permission.
fn selected(session: &Session, args: &DestinationArgs) -> Vec<DeliveryStatus> {
    let mut all =
        Kind::Notification.destinations(session, Some(&args.bucket.name)).unwrap_or_default();
    all.retain(|it| args.target.as_ref().is_none_or(|target| it.target == *target));
    all
}

fn replay(session: &Session, args: &DestinationArgs, since: Timestamp) -> Result<(), Failure> {
    if since > values::now() {
        return Err(Failure::usage(format!("--since is in the future: {}", date_time(since))));
    }
    match selected(session, args).first().map(|it| it.replay_from) {
        Some(None) => warn("no events are kept, so there is nothing to replay"),
        Some(Some(oldest)) if since.as_secs() < oldest.as_secs() => {
            warn(&format!(
                "no events before {} are kept: the replay starts there",
                date_time(oldest)
            ));
        }
        _ => {}
    }
    control(session, args, NotificationAction::Replay, Some(since))
}

fn control(
    session: &Session,
    args: &DestinationArgs,
    action: NotificationAction,
    since: Option<Timestamp>,
) -> Result<(), Failure> {
    let (name, target) = (&args.bucket.name, args.target.clone());
    let request = ControlNotifications { action, target, since, number: None };
    session.call(name, &request)?;
    if action == NotificationAction::Skip
        && let Some(skipped) = selected(session, args).pop().and_then(|it| it.last_skipped)
    {
        let sentence =
            format!("Skipped {} of key {:?} in bucket {name}.", skipped.event, skipped.key);
        return session.report(&request, &sentence);
    }
    let done = match action {
        NotificationAction::Retry => "Retrying the waiting events",
        NotificationAction::Replay => "Replaying the events",
        NotificationAction::Skip => "Skipped the oldest waiting event",
        NotificationAction::Drop => "Dropped the rejected events",
        NotificationAction::Acknowledge => "Acknowledged the lost events",
    };
    session.report(&request, &format!("{done} of bucket {name}."))
}
