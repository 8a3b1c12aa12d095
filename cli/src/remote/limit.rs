//! `coffer limit`: rate limits, and an overview of all quotas.

use clap::{ArgGroup, Subcommand};
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{bytes, date_time};
use coffer_mgmt_api::{DeleteRateLimit, Limits, ListLimits, RateLimit, SetRateLimit};
use coffer_types::quantity::parse_size;

use super::session::{Run, Session};
use super::{dry_run, lists};
use crate::table::{optional, table};

#[derive(Subcommand)]
pub(crate) enum LimitCommand {
    /// List rate limits, bucket quotas, and who was throttled in the last 15 minutes
    List,
    /// Set a rate limit, replacing both values of an earlier one
    #[command(group = ArgGroup::new("rate").required(true).multiple(true))]
    Set {
        /// key:ID, user:NAME, account:NAME, or address:IP for anonymous requests. The name * means
        /// each one without a limit of its own
        subject: String,
        /// Requests per second; 0 is unlimited
        #[arg(long, value_name = "COUNT", group = "rate")]
        requests: Option<u64>,
        /// Bytes per second, up and down together, such as 50MiB; 0 is unlimited
        #[arg(long, value_name = "SIZE", value_parser = parse_size, group = "rate")]
        bandwidth: Option<u64>,
        /// Keep the value of an earlier limit that is not given
        #[arg(long)]
        add: bool,
    },
    /// Delete a rate limit
    #[command(arg = dry_run::flag())]
    Delete {
        /// Whom it limits, as `coffer limit list` shows it
        subject: String,
    },
}

impl Run for LimitCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::List => {
                let limits = session.call(&(), &ListLimits {})?;
                session.print(&limits, || tables(&limits))
            }
            Self::Set { subject, requests, bandwidth, add } => session.edit(|| {
                let old = find(session, &subject);
                let old = if add { Some(old?) } else { old.ok() };
                let kept = old.as_ref().filter(|_| add).and_then(Option::as_ref);
                let request = SetRateLimit {
                    subject: subject.clone(),
                    requests_per_second: requests
                        .or(kept.map(|it| it.requests_per_second))
                        .unwrap_or(0),
                    bytes_per_second: bandwidth.or(kept.map(|it| it.bytes_per_second)).unwrap_or(0),
                };
                session.call(&(), &request)?;
                let dropped = |old: RateLimit| {
                    let unless_set = |old, new| if new == 0 { old } else { 0 };
                    describe(
                        unless_set(old.requests_per_second, request.requests_per_second),
                        unless_set(old.bytes_per_second, request.bytes_per_second),
                    )
                };
                let dropped = old.map(|old| old.map(dropped).unwrap_or_default());
                lists::report_dropped("limit", dropped, (!add).then_some("--add"));
                session.report(&request, &format!("Set the rate limit of {}.", request.subject))
            }),
            Self::Delete { subject } if session.is_dry_run() => {
                let missing =
                    || Failure::failed(format!("`coffer limit list` has no limit for {subject:?}"));
                let limit = find(session, &subject)?.ok_or_else(missing)?;
                let items = describe(limit.requests_per_second, limit.bytes_per_second);
                let rates =
                    if items.is_empty() { "unlimited".to_owned() } else { items.join(", ") };
                session.would_delete(format!("the rate limit of {} ({rates})", limit.subject))
            }
            Self::Delete { subject } => {
                session.call(&(), &DeleteRateLimit { subject: subject.clone() })?;
                session.report_deleted("the rate limit of", &subject)
            }
        }
    }
}

fn find(session: &Session, subject: &str) -> Result<Option<RateLimit>, Failure> {
    let subject = stored_subject(subject);
    Ok(session.call(&(), &ListLimits {})?.rates.into_iter().find(|rate| rate.subject == subject))
}

/// The server stores an address as the network that it is limited by.
fn stored_subject(subject: &str) -> String {
    match subject.strip_prefix("address:").and_then(|address| address.parse().ok()) {
        Some(address) => format!("address:{}", coffer_types::network(address)),
        None => subject.to_owned(),
    }
}

/// The rates that are not 0.
fn describe(requests: u64, bandwidth: u64) -> Vec<String> {
    let requests = (requests > 0).then(|| format!("{requests} requests per second"));
    let bandwidth = (bandwidth > 0).then(|| format!("{} per second", bytes(bandwidth)));
    requests.into_iter().chain(bandwidth).collect()
}

fn tables(limits: &Limits) -> String {
    let or_unlimited =
        |value: u64, text: String| if value == 0 { "Unlimited".to_owned() } else { text };
    let rates = limits.rates.iter().map(|rate| {
        [
            rate.subject.clone(),
            or_unlimited(rate.requests_per_second, rate.requests_per_second.to_string()),
            or_unlimited(rate.bytes_per_second, bytes(rate.bytes_per_second)),
        ]
    });
    let quotas = limits.quotas.iter().map(|quota| {
        [quota.bucket.to_string(), bytes(quota.used_bytes), optional(quota.bytes.map(bytes))]
    });
    let throttled = limits.throttled.iter().map(|caller| {
        [
            caller.subject.clone(),
            caller.rejected_requests.to_string(),
            bytes(caller.delayed_bytes),
            date_time(caller.last_at),
        ]
    });
    [
        table(["SUBJECT", "REQUESTS/S", "BYTES/S"], rates),
        table(["BUCKET", "USED", "QUOTA"], quotas),
        table(["THROTTLED", "REJECTED", "DELAYED", "LAST"], throttled),
    ]
    .join("\n")
}
