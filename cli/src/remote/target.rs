//! `coffer target`: other servers that the store connects to.

use std::path::PathBuf;

use clap::{Args, Subcommand, ValueEnum};
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{bytes, count, date_time};
use coffer_mgmt_api::{
    CreateTarget, DeleteTarget, GetTarget, HealthOfTarget, Hidden, ListTargets, TargetInfo,
    TargetKind, TargetTest, TestTarget, UpdateTarget,
};
use coffer_types::TargetName;
use coffer_types::quantity::{parse_duration, parse_size};
use serde_json::json;

use super::deliveries;
use super::session::{Run, Session};
use crate::output::{note, warn};
use crate::prompt::{Confirmation, is_standard_stream, read_input, read_secret};
use crate::table::{details, joined, optional, table, yes_or_no};

#[derive(Subcommand)]
pub(crate) enum TargetCommand {
    /// Create a target and test it; a failed test is only a warning
    Create {
        #[command(flatten)]
        target: TargetArg,
        /// Its protocol
        #[arg(long, default_value = "s3")]
        kind: Kind,
        #[command(flatten)]
        settings: Settings,
    },
    /// List targets with their health and their users
    List,
    /// Show a target, without its secrets
    Show(TargetArg),
    /// List every notification, replication, access log and inventory, one row for each destination
    Deliveries,
    /// Connect to a target from the server, or send it a test event; exit code 1 if that fails
    Test(TargetArg),
    /// Change the settings that are given and test the target; an empty value removes an optional one
    Set {
        #[command(flatten)]
        target: TargetArg,
        #[command(flatten)]
        settings: Settings,
        /// Trust the server machine's certificates again
        #[arg(long, conflicts_with = "target_ca")]
        no_target_ca: bool,
        /// Remove the token
        #[arg(long, conflicts_with = "token_file")]
        no_token: bool,
        /// Remove a webhook's signing secret
        #[arg(long, conflicts_with = "secret_file")]
        no_secret: bool,
    },
    /// Delete a target; nothing on it is touched
    Delete {
        #[command(flatten)]
        target: TargetArg,
        /// Show what would be deleted, and change nothing
        #[arg(long)]
        dry_run: bool,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

#[derive(Clone, Copy, ValueEnum)]
pub(crate) enum Kind {
    /// MinIO, AWS or any other S3 store
    S3,
    /// An HTTP endpoint for events
    Webhook,
    /// A Kafka topic for events
    Kafka,
    /// A NATS subject for events
    Nats,
    /// An AMQP 0-9-1 exchange for events
    Amqp,
    /// Nexus, Artifactory or another server of packages, to import from
    Registry,
}

impl From<Kind> for TargetKind {
    fn from(kind: Kind) -> Self {
        match kind {
            Kind::S3 => Self::S3,
            Kind::Webhook => Self::Webhook,
            Kind::Kafka => Self::Kafka,
            Kind::Nats => Self::Nats,
            Kind::Amqp => Self::Amqp,
            Kind::Registry => Self::Registry,
        }
    }
}

#[derive(Args)]
pub(crate) struct TargetArg {
    /// Target name
    #[arg(value_parser = TargetName::parse)]
    name: TargetName,
}

#[derive(Args)]
pub(crate) struct Settings {
    /// The target's scheme, host and port; for a webhook or a registry, its whole URL
    #[arg(long, value_name = "URL")]
    url: Option<String>,
    /// File with a webhook URL that contains a secret; - reads standard input
    #[arg(long, value_name = "FILE", conflicts_with = "url")]
    url_file: Option<PathBuf>,
    /// The ID of the target's access key
    #[arg(long, value_name = "ID")]
    access_key: Option<String>,
    /// File with the secret key, the user's password or the webhook signing secret; - reads standard input
    #[arg(long, value_name = "FILE")]
    secret_file: Option<PathBuf>,
    /// The region to sign for [default: us-east-1, or the one that the target names]
    #[arg(long)]
    region: Option<String>,
    /// Put the bucket into the host name instead of the path
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    virtual_host: Option<bool>,
    /// Where `coffer backup create --target` stores backups
    #[arg(long, value_name = "BUCKET[/PREFIX]")]
    bucket: Option<String>,
    /// PEM file with the CA that issued the target's certificate
    #[arg(long, value_name = "FILE")]
    target_ca: Option<PathBuf>,
    /// HTTP proxy through which the server reaches the target
    #[arg(long, value_name = "URL")]
    proxy: Option<String>,
    /// File with the URL of a proxy that needs a password; - reads standard input
    #[arg(long, value_name = "FILE", conflicts_with = "proxy")]
    proxy_file: Option<PathBuf>,
    /// File with the token for a webhook, a registry or NATS; except for NATS, it can be "SCHEME CREDENTIALS"; - reads standard input
    #[arg(long, value_name = "FILE")]
    token_file: Option<PathBuf>,
    /// The user at a broker or a registry
    #[arg(long, value_name = "NAME")]
    user: Option<String>,
    /// The Kafka topic, NATS subject or AMQP routing key
    #[arg(long, value_name = "NAME", visible_aliases = ["subject", "routing-key"])]
    topic: Option<String>,
    /// How to log in to Kafka: plain, scram-sha-256 or scram-sha-512 [default: plain]
    #[arg(long, value_name = "MECHANISM")]
    sasl: Option<String>,
    /// Wait until a NATS stream has stored each event
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    jetstream: Option<bool>,
    /// The AMQP exchange; without one, the routing key names a queue
    #[arg(long, value_name = "NAME")]
    exchange: Option<String>,
    /// The most requests that deliveries, or imports of packages, send at once; 0 restores the default [default: 8 for a registry, otherwise 32]
    #[arg(long, value_name = "NUMBER")]
    concurrency: Option<u32>,
    /// How long a request may go without progress, such as 2min; 0 restores the default [default: 30s for S3 and a registry, otherwise 10s]
    #[arg(long, value_name = "DURATION", value_parser = seconds)]
    timeout: Option<u32>,
    /// Bytes per second for deliveries, or imports of packages, such as 5MiB; 0 is unlimited
    #[arg(long, value_name = "SIZE", value_parser = parse_size)]
    bandwidth: Option<u64>,
    /// Save the target without contacting it
    #[arg(long)]
    no_test: bool,
}

fn seconds(text: &str) -> Result<u32, String> {
    if text == "0" {
        return Ok(0);
    }
    let duration = parse_duration(text).map_err(|error| error.to_string())?;
    if duration.subsec_nanos() > 0 {
        return Err("give a whole number of seconds".to_owned());
    }
    Ok(duration.as_secs().try_into().unwrap_or(u32::MAX))
}

impl Settings {
    /// The server checks the rest.
    fn check_required(&self, kind: Kind) -> Result<(), Failure> {
        let has_url = self.url.is_some() || self.url_file.is_some();
        let has_key = self.access_key.is_some() && self.secret_file.is_some();
        match kind {
            Kind::S3 if !(has_url && has_key) => {
                Err(Failure::usage("an S3 target needs --url, --access-key and --secret-file"))
            }
            _ if !has_url => Err(Failure::usage("a target needs --url")),
            _ => Ok(()),
        }
    }

    fn read(self) -> Result<UpdateTarget, Failure> {
        let files = [
            &self.secret_file,
            &self.target_ca,
            &self.proxy_file,
            &self.token_file,
            &self.url_file,
        ];
        if files.into_iter().flatten().filter(|file| is_standard_stream(file)).count() > 1 {
            return Err(Failure::usage("only one file can be standard input"));
        }
        let secret =
            |file: Option<PathBuf>, kind| file.map(|it| read_secret(&it, kind)).transpose();
        let ca = self.target_ca.as_deref().map(read_input).transpose()?;
        if ca.as_ref().is_some_and(|text| text.is_empty()) {
            return Err(Failure::usage("the file of --target-ca is empty"));
        }
        Ok(UpdateTarget {
            url: secret(self.url_file, "URL")?.map(|it| it.expose().to_owned()).or(self.url),
            region: self.region,
            access_key: self.access_key,
            secret: secret(self.secret_file, "secret")?,
            virtual_host: self.virtual_host,
            bucket: self.bucket,
            ca: ca.map(|text| text.to_string()),
            proxy: secret(self.proxy_file, "proxy URL")?.or(self.proxy.map(Hidden::new)),
            token: secret(self.token_file, "token")?,
            topic: self.topic,
            username: self.user,
            sasl: self.sasl,
            jetstream: self.jetstream,
            exchange: self.exchange,
            concurrency: self.concurrency,
            timeout_seconds: self.timeout,
            bytes_per_second: self.bandwidth,
            no_test: self.no_test,
        })
    }
}

impl Run for TargetCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::Create { target: TargetArg { name }, kind, settings } => {
                settings.check_required(kind)?;
                let sentence = format!("Created target {name}.");
                let request = CreateTarget { name, kind: kind.into(), settings: settings.read()? };
                report_saved(session, &session.call(&(), &request)?, &sentence)
            }
            Self::List => list(session),
            Self::Deliveries => deliveries::print_all(session),
            Self::Show(TargetArg { name }) => {
                let target = session.call(&name, &GetTarget {})?;
                session.print(&target, || described(target.clone()))
            }
            Self::Test(TargetArg { name }) => {
                let test = session.call(&name, &TestTarget {})?;
                if let Some(error) = &test.error {
                    session.print(&test, String::new)?;
                    return Err(Failure::failed(format!("target {name} does not work: {error}")));
                }
                session.report(&test, &works(&name, &test))
            }
            Self::Set {
                target: TargetArg { name },
                settings,
                no_target_ca,
                no_token,
                no_secret,
            } => {
                let mut request = settings.read()?;
                request.ca = request.ca.or(no_target_ca.then(String::new));
                request.token = request.token.or(no_token.then(|| Hidden::new(String::new())));
                request.secret = request.secret.or(no_secret.then(|| Hidden::new(String::new())));
                if request == (UpdateTarget { no_test: request.no_test, ..UpdateTarget::default() })
                {
                    return Err(Failure::usage("give a setting to change, such as --url"));
                }
                set(session, &name, &request)
            }
            Self::Delete { target: TargetArg { name }, dry_run: true, .. } => {
                preview_deletion(session, &name)
            }
            Self::Delete { target: TargetArg { name }, confirmation, .. } => {
                confirmation.ask_in_terminal(&format!(
                    "Delete target {name}? Imports, backups and rules that use it will fail."
                ))?;
                session.call(&name, &DeleteTarget {})?;
                session.report_deleted("target", name.as_str())
            }
        }
    }
}

fn list(session: &Session) -> Result<(), Failure> {
    let all = session.call(&(), &ListTargets {})?;
    let row = |it: &TargetInfo| {
        [
            it.name.to_string(),
            it.kind.as_str().to_owned(),
            it.url.clone(),
            it.access_key.clone(),
            joined(&it.used_by),
            health(&it.health),
        ]
    };
    let header = ["NAME", "KIND", "URL", "ACCESS KEY", "USED BY", "HEALTH"];
    session.print(&all, || table(header, all.targets.iter().map(row)))
}

fn set(session: &Session, name: &TargetName, request: &UpdateTarget) -> Result<(), Failure> {
    // Changing a target does not need the permission to read it.
    let old = request.url.as_ref().and_then(|_| session.call(name, &GetTarget {}).ok());
    let new = session.call(name, request)?;
    let is_broker = matches!(new.kind, TargetKind::Kafka | TargetKind::Nats | TargetKind::Amqp);
    if let Some(old) = old.filter(|_| is_broker) {
        let dropped =
            joined(servers(&old.url).filter(|it| !servers(&new.url).any(|own| own == *it)));
        if !dropped.is_empty() {
            note(&format!("--url replaced the list of servers, and dropped: {dropped}"));
        }
    }
    report_saved(session, &new, &format!("Changed target {name}."))
}

/// The servers in a broker's URL, `SCHEME://A,B/PATH`.
fn servers(url: &str) -> impl Iterator<Item = &str> {
    url.split('/').nth(2).unwrap_or_default().split(',')
}

fn report_saved(session: &Session, target: &TargetInfo, sentence: &str) -> Result<(), Failure> {
    session.report(target, sentence)?;
    match &target.test {
        Some(TargetTest { error: Some(error), .. }) => {
            warn(&format!("the target is saved, but its test failed: {error}"));
        }
        Some(test) => note(&works(&target.name, test)),
        None => note(&format!("It was not tested. Run `coffer target test {}`.", target.name)),
    }
    Ok(())
}

fn works(name: &TargetName, test: &TargetTest) -> String {
    match &test.response {
        Some(response) => format!("Target {name} works: {response}"),
        None => {
            let buckets = count(test.buckets.len() as u64, "bucket");
            format!("Target {name} works, and lists {buckets}.")
        }
    }
}

/// Fails where the deletion would.
fn preview_deletion(session: &Session, name: &TargetName) -> Result<(), Failure> {
    let users = session.call(name, &GetTarget {})?.used_by;
    let (alerts, rules): (Vec<_>, Vec<_>) =
        users.iter().filter(|it| it.prevents_deletion).partition(|it| it.kind == "alerts");
    let mut steps = Vec::new();
    if !rules.is_empty() {
        steps.push(format!("remove the rules for the {}", joined(rules)));
    }
    if !alerts.is_empty() {
        steps.push("stop sending alerts to it with `coffer alert set --target \"\"`".to_owned());
    }
    if !steps.is_empty() {
        let steps = steps.join(", and ");
        return Err(Failure::failed(format!("target {name} cannot be deleted: first {steps}")));
    }
    let used =
        if users.is_empty() { String::new() } else { format!(" (used by: {})", joined(&users)) };
    let preview = session.preview(format!("target {name}{used}"));
    preview.with_fields(&json!({ "usedBy": users })).print(session.json)
}

fn health(health: &HealthOfTarget) -> String {
    match (health.state.as_str(), health.failing_since) {
        (_, Some(since)) => {
            let why = health.error.as_deref().unwrap_or("the reason needs coffer:UseTarget");
            format!("Failing since {}: {why}", date_time(since))
        }
        (HealthOfTarget::WORKING, _) => "Working".to_owned(),
        (HealthOfTarget::UNUSED, _) => "Not yet used".to_owned(),
        (other, _) => other.to_owned(),
    }
}

fn described(target: TargetInfo) -> String {
    let mut rows = vec![
        ("Name", target.name.to_string()),
        ("Kind", target.kind.as_str().to_owned()),
        ("ARN", target.arn),
        ("URL", target.url),
    ];
    if let Some(events) = target.events {
        let topic = match target.kind {
            TargetKind::Nats => "Subject",
            TargetKind::Amqp => "Routing key",
            _ => "Topic",
        };
        let all = [
            ("ARN for rules", Some(events.arn)),
            ("Exchange", events.exchange),
            (topic, events.topic),
            ("JetStream", events.jetstream.map(yes_or_no)),
            ("Username", events.username),
            ("SASL", events.sasl),
            ("Token", events.has_token.map(yes_or_no)),
            ("Signed", events.signed.map(yes_or_no)),
        ];
        rows.extend(all.into_iter().filter_map(|(label, value)| Some((label, value?))));
    } else if let Some(registry) = target.registry {
        rows.extend([
            ("Username", optional(registry.username)),
            ("Token", yes_or_no(registry.has_token)),
        ]);
    } else {
        rows.extend([
            ("Region", target.region),
            ("Access key", target.access_key),
            ("Virtual host", yes_or_no(target.virtual_host)),
            ("Backup bucket", optional(target.bucket)),
        ]);
    }
    rows.extend([("Own CA", yes_or_no(target.has_ca)), ("Proxy", optional(target.proxy))]);
    rows.extend(target.concurrency.map(|it| ("Concurrency", it.to_string())));
    rows.extend(target.timeout_seconds.map(|it| ("Timeout", format!("{it} s"))));
    rows.extend(
        target.bytes_per_second.map(|it| ("Bandwidth", format!("{} per second", bytes(it)))),
    );
    rows.push(("Health", health(&target.health)));
    rows.extend(target.health.last_success_at.map(|time| ("Last success", date_time(time))));
    rows.push(("Used by", joined(&target.used_by)));
    details(rows)
}
