//! `coffer limit`: rate limits, and an overview of all quotas.

use clap::{ArgGroup, Subcommand};
use coffer_mgmt_api::{DeleteRateLimit, Limits, ListLimits, SetRateLimit};
use coffer_server::failure::Failure;
use coffer_server::units::{bytes, date_time};
use coffer_types::quantity::parse_size;

use super::session::{Run, Session};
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
    },
    /// Delete a rate limit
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
            Self::Set { subject, requests, bandwidth } => {
                let request = SetRateLimit {
                    subject,
                    requests_per_second: requests.unwrap_or(0),
                    bytes_per_second: bandwidth.unwrap_or(0),
                };
                session.call(&(), &request)?;
                session.report(&request, &format!("Set the rate limit of {}.", request.subject))
            }
            Self::Delete { subject } => {
                session.call(&(), &DeleteRateLimit { subject: subject.clone() })?;
                session.report_deleted("the rate limit of", &subject)
            }
        }
    }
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
