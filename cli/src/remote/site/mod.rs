//! `coffer site`: pairs a store with its standby, shows their status, and switches their roles.

mod put_back;
mod switch;
mod verify;

use std::path::PathBuf;
use std::time::{Duration, Instant};

use clap::Subcommand;
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{date_time, span};
use coffer_mgmt_api::{GetSiteStatus, PairSite, SiteMember, SitePair, SiteStatus, UnpairSite};
use coffer_types::TargetName;
use coffer_types::quantity::parse_duration;

use super::session::{Run, Session};
use crate::output::warn;
use crate::prompt::{Confirmation, read_input};
use crate::terminal::one_line;

const POLL_INTERVAL: Duration = Duration::from_millis(200);

#[derive(Subcommand)]
pub(crate) enum SiteCommand {
    /// Make an empty Coffer the standby of this one; at a paired site, change the other's address
    Pair {
        /// A target with the other Coffer's S3 URL and root key
        #[arg(value_parser = TargetName::parse)]
        target: TargetName,
        /// Where the other Coffer reaches this one's S3 port [default: the URL that this one announces]
        #[arg(long, value_name = "URL")]
        own_url: Option<String>,
        /// Certificates with which it verifies that URL [default: those of the target]
        #[arg(long, value_name = "FILE")]
        own_ca: Option<PathBuf>,
        /// Let keys and passwords travel without TLS
        #[arg(long)]
        allow_plaintext: bool,
    },
    /// Show the roles of both sites, and how far the standby is
    Status {
        /// Wait until the standby has every change that was acknowledged before this command
        #[arg(long)]
        wait: bool,
        /// Fail if that takes longer
        #[arg(long, value_name = "DURATION", value_parser = parse_duration, requires = "wait")]
        timeout: Option<Duration>,
    },
    /// Make this standby the primary; the primary stops its writes, sends its backlog, and becomes the standby
    Promote {
        /// Do so without the primary, and without what it has not sent
        #[arg(long)]
        force: bool,
        /// Give up, and leave the primary as it was, if its backlog takes longer
        #[arg(long, value_name = "DURATION", value_parser = parse_duration, default_value = "5m")]
        timeout: Duration,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// Let applications write to this standby, and discard their writes afterwards
    Rehearse {
        /// Discard the writes, and catch up with the primary
        #[arg(long)]
        end: bool,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// Compare everything that the two sites have
    Verify(verify::Verify),
    /// Show what only each of two diverged sites has, and make this one the primary
    Resolve {
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// At the primary, put back the changes that a site has kept because only it had them
    PutBack(put_back::PutBack),
    /// End the pair at this site, which keeps its data and accepts writes
    Unpair {
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

impl Run for SiteCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::Pair { target, own_url, own_ca, allow_plaintext } => {
                let ca = own_ca.as_deref().map(read_input).transpose()?.map(|it| it.to_string());
                let status =
                    session.call(&(), &PairSite { target, url: own_url, ca, allow_plaintext })?;
                let pair @ SitePair { this, other, .. } = pair_of(&status)?;
                if let Some(line) = describe_settings(pair) {
                    warn(&line);
                }
                let text = format!(
                    "Paired with {}, which reaches this site at {}. Follow it with `coffer site status --wait`.",
                    other.url, this.url
                );
                session.report(&status, &text)
            }
            Self::Status { wait, timeout } => {
                let mut status = session.call(&(), &GetSiteStatus {})?;
                let (start, begun) = (status.now, Instant::now());
                while wait && pair_of(&status)?.replicated_until.is_none_or(|it| it <= start) {
                    let is_late = timeout.is_some_and(|timeout| begun.elapsed() > timeout);
                    if is_late || pair_of(&status)?.conflict.is_some() {
                        session.print(&status, || describe(&status))?;
                        return Err(Failure::failed("the standby does not have every change yet"));
                    }
                    status = poll(session)?;
                }
                session.print(&status, || describe(&status))
            }
            Self::Promote { force, timeout, confirmation } => {
                switch::promote(session, force, timeout, confirmation)
            }
            Self::Rehearse { end: false, .. } => switch::begin_rehearsal(session),
            Self::Rehearse { end: true, confirmation } => {
                switch::end_rehearsal(session, confirmation)
            }
            Self::Verify(command) => command.run(session),
            Self::Resolve { confirmation } => switch::resolve(session, confirmation),
            Self::PutBack(command) => command.run(session),
            Self::Unpair { confirmation } => {
                warn(
                    "the other site is not told: if it was the primary, it accepts writes when it runs",
                );
                confirmation
                    .ask("End the pair? It can be formed again only with an empty standby.")?;
                let text = "This site is no longer paired, and accepts writes. The other one was not told.";
                session.report(&session.call(&(), &UnpairSite {})?, text)
            }
        }
    }
}

fn poll(session: &Session) -> Result<SiteStatus, Failure> {
    std::thread::sleep(POLL_INTERVAL);
    Ok(session.call(&(), &GetSiteStatus {})?)
}

fn pair_of(status: &SiteStatus) -> Result<&SitePair, Failure> {
    status
        .pair
        .as_ref()
        .ok_or_else(|| Failure::failed("this site is not paired: see `coffer site pair`"))
}

fn describe_settings(pair: &SitePair) -> Option<String> {
    let names = pair.different_settings.join(", ");
    (!names.is_empty()).then(|| format!("Settings that differ between the sites: {names}"))
}

fn describe_rehearsal(pair: &SitePair) -> Vec<String> {
    let changes = pair.rehearsal.iter().map(|it| {
        format!(
            "  {}{}: versions written: {}, deleted or overwritten: {}, changed: {}",
            it.name,
            if it.is_new { " (new)" } else { "" },
            it.written,
            it.removed,
            it.changed
        )
    });
    let none = if pair.rehearsal.is_empty() { " none" } else { "" };
    [format!("Changes of the rehearsal:{none}")].into_iter().chain(changes).collect()
}

fn describe(status: &SiteStatus) -> String {
    let mut lines = Vec::new();
    match &status.pair {
        None => lines.push("This site is not paired. See `coffer site pair`.".to_owned()),
        Some(pair) => {
            let contact =
                pair.last_contact.map_or_else(|| "none since the start".into(), date_time);
            for (name, site) in [("This site", &pair.this), ("Other site", &pair.other)] {
                lines.push(format!("{name}: {}, {}", site.role_text(), site.url));
                lines.extend(site.error.iter().map(|error| format!("  Error: {error}")));
            }
            lines.push(format!("Last contact: {contact}"));
            if let Some(conflict) = &pair.conflict {
                let [here, there] = [conflict.changed_here, conflict.changed_there]
                    .map(|time| time.map_or_else(|| "unknown".into(), date_time));
                lines
                    .push("The sites have diverged: choose one with `coffer site resolve`.".into());
                lines.push(format!("  Last change here: {here}; there: {there}"));
            }
            lines.push(match pair.replicated_until {
                Some(time) => {
                    format!("Replicated until: {}, {} ago", date_time(time), span(pair.lag_seconds))
                }
                None => "Replicated until: the standby is not known to be complete yet".to_owned(),
            });
            lines.push(format!("Changes waiting: {}", pair.backlog));
            let waiting = "New users, keys and rights wait for earlier changes of objects.";
            lines.extend(pair.has_waiting_grants.then(|| waiting.to_owned()));
            lines.push(format!("Buckets being sent or compared: {}", pair.pending_buckets));
            lines.push(format!("Failed keys: {}", pair.failed_keys));
            lines.extend(
                pair.failures.iter().map(|it| format!("  {}/{}: {}", it.bucket, it.key, it.error)),
            );
            if pair.this.role == SiteMember::REHEARSING {
                lines.extend(describe_rehearsal(pair));
            }
            lines.extend(describe_settings(pair));
            lines.push(format!("Not replicated: {}", status.not_replicated.join("; ")));
        }
    }
    for bucket in &status.kept {
        lines.push(format!(
            "Kept changes: see `coffer object list {}/ --recursive`, and `coffer site put-back`",
            bucket.name
        ));
    }
    lines.iter().map(|line| one_line(line) + "\n").collect()
}
