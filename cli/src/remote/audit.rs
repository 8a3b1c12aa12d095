//! `coffer audit`: who did what, the newest first, one entry on each line.

use std::fmt::Write as _;

use clap::{Args, Subcommand};
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::date_time;
use coffer_mgmt_api::{AuditEntry, ListAuditEntries};
use coffer_types::{AuditTopic, Timestamp};

use super::audit_admin::AdminCommand;
use super::session::{Run, Session, warn_all};
use crate::output::{self, print_page};
use crate::terminal::one_line;
use crate::values::time;

#[derive(Subcommand)]
pub(crate) enum AuditCommand {
    /// List the entries, newest first; --json prints one per line, with the state before and after
    List(ListArgs),
    #[command(flatten)]
    Admin(AdminCommand),
}

/// Which entries. Texts match any part of their field, without case.
#[derive(Args)]
pub(crate) struct ListArgs {
    /// Filter by category: identity, credentials, buckets, objects, writes, packages, settings,
    /// sessions or refusals (denied requests)
    #[arg(long = "category", value_name = "CATEGORY", value_parser = topic)]
    topic: Option<AuditTopic>,
    /// Filter by user, access key or session (substring match)
    #[arg(long = "user", value_name = "NAME")]
    who: Option<String>,
    /// Filter by action, such as DeleteUser (substring match)
    #[arg(long, value_name = "TEXT")]
    action: Option<String>,
    /// Filter by resource, such as bucket/photos (substring match)
    #[arg(long = "resource", value_name = "TEXT")]
    target: Option<String>,
    /// Filter by client IP address (substring match)
    #[arg(long)]
    address: Option<String>,
    /// Show entries at or after this time, such as 2026-12-24 (UTC) or 2026-12-24T18:00+01:00
    #[arg(long, value_name = "TIME", value_parser = time)]
    since: Option<Timestamp>,
    /// Show entries before this time
    #[arg(long, value_name = "TIME", value_parser = time)]
    until: Option<Timestamp>,
    /// Maximum number of entries [default: all]
    #[arg(long, value_name = "NUMBER")]
    limit: Option<usize>,
}

impl Run for AuditCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::List(args) => list(session, args),
            Self::Admin(command) => command.run(session),
        }
    }
}

fn list(session: &Session, args: ListArgs) -> Result<(), Failure> {
    let ListArgs { topic, who, action, target, address, since, until, limit } = args;
    let json = session.json;
    let mut list =
        ListAuditEntries { topic, who, action, target, address, since, until, after: None };
    warn_all(&list.warnings());
    let mut left = limit.unwrap_or(usize::MAX);
    let mut header =
        (!json).then(|| columns(["TIME", "USER", "ADDRESS", "ACTION", "RESOURCE"]) + "\n");
    loop {
        let page = session.call(&(), &list)?;
        let lines = page.entries.iter().take(left).map(if json { output::json } else { as_text });
        let printed = print_page(&header.take().into_iter().chain(lines).collect::<String>())?;
        left = left.saturating_sub(page.entries.len());
        list.after = page.next;
        if list.after.is_none() || left == 0 || printed.is_break() {
            return Ok(());
        }
    }
}

/// Fixed widths, because pages are printed as they arrive.
fn columns([time, user, address, action, resource]: [&str; 5]) -> String {
    format!("{time:<23}  {user:<20}  {address:<15}  {action:<24}  {resource}")
}

fn as_text(entry: &AuditEntry) -> String {
    let time = date_time(entry.time);
    let nobody = if entry.request_id.is_some() { "(anonymous)" } else { "(server)" };
    let who = entry.user.as_deref().or(entry.access_key.as_deref()).unwrap_or(nobody);
    let address = entry.address.as_deref().unwrap_or("-");
    // Anonymous clients choose object keys, and must not control the terminal with them.
    let resource = entry.target.escape_debug().to_string();
    let mut line = columns([&time, who, address, &entry.action, &resource]);
    if let Some(change) = entry.package_change() {
        write!(line, "  {}", change.escape_debug()).expect("a string takes every text");
    }
    if entry.count > 1 {
        write!(line, "  {} times", entry.count).expect("a string takes every text");
    }
    line.extend(entry.refused.iter().flat_map(|why| ["  denied: ", why]));
    one_line(&line) + "\n"
}

#[derive(Debug, thiserror::Error)]
#[error("expected one of {}", AuditTopic::ALL.map(AuditTopic::as_str).join(", "))]
struct InvalidTopic;

fn topic(text: &str) -> Result<AuditTopic, InvalidTopic> {
    AuditTopic::named(text).ok_or(InvalidTopic)
}
