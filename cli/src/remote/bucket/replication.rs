//! `coffer bucket replication`.

use std::time::{Duration, Instant};

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand};
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::count;
use coffer_mgmt_api::{
    BucketReplication, ControlBucketReplication, DeliveryState, DeliveryStatus,
    GetBucketReplication, ReplicationAction, ReplicationRule, SetBucketReplication, Tag,
};
use coffer_types::{BucketName, TargetName, Timestamp};
use serde_json::json;

use super::{BucketArg, DestinationArgs};
use crate::progress::{POLL_INTERVAL, ProgressLine};
use crate::prompt::Confirmation;
use crate::remote::deliveries::{
    Kind, confirm_removal, destination, print_checks, warn_about_rules,
};
use crate::remote::session::{Run, Session};
use crate::remote::{import, tags};
use crate::table::{joined, optional, table, yes_or_no};
use crate::terminal::one_line;
use crate::values;

/// Where both stores replicate, a replica can be left out until its deletion arrives.
const LEFT_OUT_GRACE: Duration = Duration::from_secs(3);

#[derive(Subcommand)]
pub(crate) enum ReplicationCommand {
    /// Add a rule that copies existing and new versions to a bucket of another store, and test it
    Create(Box<CreateArgs>),
    /// List the replication rules
    List(BucketArg),
    /// Delete a rule; its replicas stay
    Delete {
        #[command(flatten)]
        rule: RuleArgs,
        /// Show what would be deleted, and change nothing
        #[arg(long)]
        dry_run: bool,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// Resume a rule
    Enable {
        #[command(flatten)]
        rule: RuleArgs,
        /// Do not test the destination
        #[arg(long)]
        no_test: bool,
    },
    /// Pause a rule
    Disable(RuleArgs),
    /// Show lag, backlog and failures
    Status {
        /// Bucket name [default: all buckets]
        #[arg(value_parser = values::bucket)]
        bucket: Option<BucketName>,
        /// Wait until every destination is current; fail if one is paused, or lacks replicas that are not sent
        #[arg(long)]
        wait: bool,
    },
    /// Check that the destinations exist and allow what the rules need; exit code 1 if one does not
    Test(DestinationArgs),
    /// Retry failed keys and unreachable destinations now
    Retry(DestinationArgs),
    /// Compare every version with the destination, and send what is missing
    Resync {
        #[command(flatten)]
        destinations: DestinationArgs,
        /// Also send the versions that were replicated from another store
        #[arg(long)]
        include_replicas: bool,
    },
    /// Copy back the versions that are newer at the destination, as after a restore
    Fetch(FetchArgs),
}

#[derive(Args)]
pub(crate) struct FetchArgs {
    #[command(flatten)]
    destinations: DestinationArgs,
    /// Fetch the missing versions from this time on [default: the time of the restored backup; without
    /// a restore, those that are later than all versions of their key here]
    #[arg(long, value_name = "TIME", value_parser = values::time)]
    since: Option<Timestamp>,
    /// Show how much would be fetched, and change nothing
    #[arg(long)]
    dry_run: bool,
}

#[derive(Args)]
pub(crate) struct RuleArgs {
    #[command(flatten)]
    bucket: BucketArg,
    /// Name of the rule
    id: String,
}

#[derive(Args)]
#[allow(clippy::struct_excessive_bools)] // independent flags
pub(crate) struct CreateArgs {
    #[command(flatten)]
    bucket: BucketArg,
    /// The other store, from `coffer target create`
    #[arg(long, value_name = "NAME", value_parser = TargetName::parse)]
    target: TargetName,
    /// Bucket in that store, which must exist
    #[arg(long, value_name = "NAME", value_parser = values::bucket)]
    to_bucket: BucketName,
    /// Only keys that start with this, such as reports/ [default: the whole bucket]
    // An unset shell variable must not select the whole bucket.
    #[arg(long, value_parser = NonEmptyStringValueParser::new())]
    prefix: Option<String>,
    /// Only versions with this tag; repeatable
    #[arg(long, value_name = "KEY=VALUE", value_parser = tags::parse)]
    tag: Vec<Tag>,
    /// Do not replicate delete markers
    #[arg(long)]
    no_delete_markers: bool,
    /// Delete a replica when its version is permanently deleted here
    #[arg(long)]
    permanent_deletes: bool,
    /// Also send the ACLs of versions; only to a Coffer store
    #[arg(long)]
    acls: bool,
    /// Also send versions that were replicated from another store, for a chain of sites
    #[arg(long)]
    forward_replicas: bool,
    /// Storage class of the replicas [default: that of each version]
    #[arg(long, value_name = "CLASS")]
    storage_class: Option<String>,
    /// The destination's key for SSE-KMS versions [default: the key of the same name, or else its bucket's default]
    #[arg(long, value_name = "NAME")]
    encryption_key: Option<String>,
    /// Of the matching rules with one destination, the highest applies
    #[arg(long, value_name = "NUMBER", default_value_t = 0, allow_negative_numbers = true)]
    priority: i32,
    /// Name of the rule [default: generated]
    #[arg(long)]
    id: Option<String>,
    /// Do not test the destination
    #[arg(long)]
    no_test: bool,
}

impl Run for ReplicationCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::Create(args) => args.run(session),
            Self::List(BucketArg { name }) => list(session, &name),
            Self::Delete { rule, dry_run, confirmation } => {
                session.edit(|| rule.delete(session, dry_run, confirmation))
            }
            Self::Enable { rule, no_test } => {
                session.edit(|| rule.set_disabled(session, false, no_test))
            }
            Self::Disable(rule) => session.edit(|| rule.set_disabled(session, true, false)),
            Self::Fetch(args) => args.run(session),
            Self::Test(args) => test(session, args),
            Self::Status { bucket, wait } => {
                if wait {
                    wait_until_current(session, bucket.as_ref())?;
                }
                Kind::Replication.print_status(session, bucket.as_ref())
            }
            Self::Retry(args) => control(session, args, ReplicationAction::Retry, false),
            Self::Resync { destinations, include_replicas } => {
                control(session, destinations, ReplicationAction::Resync, include_replicas)
            }
        }
    }
}

impl CreateArgs {
    /// Creating the same rule twice changes nothing, so that a setup script can run again.
    fn run(mut self, session: &Session) -> Result<(), Failure> {
        let name = &self.bucket.name;
        self.tag.sort_by(|a, b| a.key.cmp(&b.key));
        let new = ReplicationRule {
            id: self.id.unwrap_or_default(),
            target: self.target,
            to_bucket: self.to_bucket,
            disabled: false,
            priority: self.priority,
            prefix: self.prefix.unwrap_or_default(),
            tags: self.tag,
            skip_delete_markers: self.no_delete_markers,
            permanent_deletes: self.permanent_deletes,
            storage_class: self.storage_class,
            encryption_key: self.encryption_key,
            acls: self.acls,
            forward_replicas: self.forward_replicas,
        };
        let is_same = |old: &ReplicationRule| {
            let id = if new.id.is_empty() { String::new() } else { old.id.clone() };
            new == ReplicationRule { id, disabled: false, ..old.clone() }
        };
        let is_new = session.edit(|| {
            let BucketReplication { mut rules, revision, .. } =
                session.call(name, &GetBucketReplication {})?;
            if rules.iter().any(is_same) {
                return Ok(false);
            }
            rules.push(new.clone());
            let (revision, no_test) = (Some(revision), self.no_test);
            session.call(name, &SetBucketReplication { rules, revision, no_test })?;
            Ok(true)
        })?;
        let stored = session.call(name, &GetBucketReplication {})?;
        let rule = stored.rules.into_iter().find(is_same).unwrap_or(new);
        let ReplicationRule { id, target, to_bucket, .. } = &rule;
        let state = if rule.disabled { ", but is disabled" } else { "" };
        session.report(
            &rule,
            &format!("Rule {id} replicates bucket {name} to {target}/{to_bucket}{state}."),
        )?;
        print_checks(&stored.destinations, id, is_new && !self.no_test);
        Ok(())
    }
}

impl FetchArgs {
    fn run(self, session: &Session) -> Result<(), Failure> {
        let DestinationArgs { bucket: BucketArg { name }, target } = self.destinations;
        let stored = session.call(&name, &GetBucketReplication {})?;
        let chosen = stored
            .destinations
            .iter()
            .filter(|it| target.as_ref().is_none_or(|target| it.target == *target));
        let requests: Vec<_> = chosen.filter_map(|it| stored.fetch_from(&name, it)).collect();
        if requests.is_empty() {
            return Err(Failure::failed(format!("bucket {name} has no such replication rule")));
        }
        for mut request in requests {
            request.dry_run = self.dry_run;
            if let Some(fetch) = &mut request.fetch {
                fetch.since = self.since.or(fetch.since);
            }
            import::finish(session, session.call(&(), &request)?)?;
        }
        Ok(())
    }
}

impl RuleArgs {
    /// The bucket's rules, and the index of this one.
    fn find(&self, session: &Session) -> Result<(BucketReplication, usize), Failure> {
        let stored = session.call(&self.bucket.name, &GetBucketReplication {})?;
        let index = stored.rules.iter().position(|rule| rule.id == self.id);
        Ok((
            stored,
            index.ok_or_else(|| Kind::Replication.no_such_rule(&self.bucket.name, &self.id))?,
        ))
    }

    fn delete(
        &self,
        session: &Session,
        dry_run: bool,
        confirmation: Confirmation,
    ) -> Result<(), Failure> {
        let (BucketReplication { mut rules, revision, destinations }, index) =
            self.find(session)?;
        rules.remove(index);
        let is_lost = |status: &&DeliveryStatus| {
            let place = (&status.target, status.to_bucket.as_ref());
            !rules.iter().any(|rule| (&rule.target, Some(&rule.to_bucket)) == place)
        };
        let lost: Vec<_> = destinations.iter().filter(is_lost).collect();
        if dry_run {
            return Kind::Replication.report_dry_run(session, &self.bucket.name, &self.id, &lost);
        }
        for status in lost {
            confirm_removal(status, confirmation)?;
        }
        let request = SetBucketReplication { rules, revision: Some(revision), no_test: false };
        session.call(&self.bucket.name, &request)?;
        session.report_deleted("replication rule", &self.id)
    }

    fn set_disabled(
        &self,
        session: &Session,
        disabled: bool,
        no_test: bool,
    ) -> Result<(), Failure> {
        let (BucketReplication { mut rules, revision, .. }, index) = self.find(session)?;
        let was_disabled = std::mem::replace(&mut rules[index].disabled, disabled);
        let request = SetBucketReplication { rules, revision: Some(revision), no_test };
        session.call(&self.bucket.name, &request)?;
        let done = if disabled { "Disabled" } else { "Enabled" };
        session.report(&request.rules[index], &format!("{done} replication rule {}.", self.id))?;
        if !disabled {
            print_checks(&self.find(session)?.0.destinations, &self.id, was_disabled && !no_test);
        }
        Ok(())
    }
}

fn test(
    session: &Session,
    DestinationArgs { bucket, target }: DestinationArgs,
) -> Result<(), Failure> {
    let action = ReplicationAction::Test;
    let request = ControlBucketReplication { action, target, include_replicas: false };
    session.call(&bucket.name, &request)?;
    let mut all = Kind::Replication.destinations(session, Some(&bucket.name))?;
    all.retain(|it| request.target.as_ref().is_none_or(|target| it.target == *target));
    warn_about_rules(&all);
    let line = |status: &DeliveryStatus| {
        let result = match &status.last_test {
            Some(test) => match &test.error {
                Some(error) => format!("failed: {error}"),
                None => format!("passed: {}", optional(test.response.as_ref())),
            },
            None => "was skipped, because its rules are disabled".to_owned(),
        };
        one_line(&format!("The test of {} {result}", destination(status))) + "\n"
    };
    session.print(&json!({ "destinations": all }), || all.iter().map(line).collect())?;
    match all.iter().find(|it| it.last_test.as_ref().is_some_and(|test| test.error.is_some())) {
        Some(status) => {
            Err(Failure::failed(format!("cannot replicate to {}", destination(status))))
        }
        None => Ok(()),
    }
}

fn list(session: &Session, name: &BucketName) -> Result<(), Failure> {
    let BucketReplication { rules, destinations, .. } =
        session.call(name, &GetBucketReplication {})?;
    warn_about_rules(&destinations);
    let row = |rule: ReplicationRule| {
        let prefix = (!rule.prefix.is_empty()).then(|| format!("prefix {}", rule.prefix));
        let tags = rule.tags.iter().map(|tag| format!("tag {}", tags::text(tag)));
        let options = [
            rule.skip_delete_markers.then(|| "no delete markers".to_owned()),
            rule.permanent_deletes.then(|| "permanent deletes".to_owned()),
            rule.acls.then(|| "ACLs".to_owned()),
            rule.forward_replicas.then(|| "forwards replicas".to_owned()),
            rule.storage_class.map(|class| format!("storage class {class}")),
            rule.encryption_key.map(|key| format!("encryption key {key}")),
        ];
        [
            rule.id,
            format!("{}/{}", rule.target, rule.to_bucket),
            yes_or_no(!rule.disabled),
            rule.priority.to_string(),
            joined(prefix.into_iter().chain(tags)),
            joined(options.into_iter().flatten()),
        ]
    };
    let header = ["ID", "DESTINATION", "ENABLED", "PRIORITY", "FILTER", "OPTIONS"];
    session.print(&json!({ "rules": rules }), || table(header, rules.into_iter().map(row)))
}

/// Scripts take success to mean that the data has arrived, so having no rule is an error.
fn wait_until_current(session: &Session, bucket: Option<&BucketName>) -> Result<(), Failure> {
    let (mut line, mut incomplete_since) = (ProgressLine::new(), None);
    loop {
        let all = Kind::Replication.destinations(session, bucket)?;
        if all.is_empty() {
            return Err(Failure::failed("there is no replication rule to wait for"));
        }
        if let Some(paused) =
            all.iter().find(|it| it.state == DeliveryState::Paused || it.paused_by_restore)
        {
            let (name, to) = (&paused.bucket, destination(paused));
            return Err(Failure::failed(format!(
                "replication to {to} is paused: run `coffer bucket replication enable {name} ID`"
            )));
        }
        let Some(behind) = all.iter().find(|it| it.state != DeliveryState::Current) else {
            return Ok(());
        };
        if !behind.is_incomplete() {
            incomplete_since = None;
        } else if incomplete_since.get_or_insert_with(Instant::now).elapsed() > LEFT_OUT_GRACE {
            let (to, keys) = (destination(behind), count(behind.left_out, "key"));
            let advice = behind.advice().join("; ");
            return Err(Failure::failed(format!("{to} lacks the replicas of {keys}: {advice}")));
        }
        line.show(&progress(behind));
        std::thread::sleep(POLL_INTERVAL);
    }
}

fn progress(status: &DeliveryStatus) -> String {
    let parts = [
        Some(count(status.backlog, "waiting change")),
        status.scanned_keys.map(|keys| count(keys, "scanned key")),
        (status.failed > 0).then(|| count(status.failed, "failed key")),
        status.error.is_some().then(|| "retrying after an error".to_owned()),
    ];
    format!("{}: {}", destination(status), joined(parts.into_iter().flatten()))
}

fn control(
    session: &Session,
    args: DestinationArgs,
    action: ReplicationAction,
    include_replicas: bool,
) -> Result<(), Failure> {
    let name = args.bucket.name;
    let request = ControlBucketReplication { action, target: args.target, include_replicas };
    session.call(&name, &request)?;
    let what = if action == ReplicationAction::Retry { "retry" } else { "resync" };
    let advice = format!("`coffer bucket replication status {name} --wait` shows the progress");
    session.report(&request, &format!("Started a {what}. {advice}."))
}
