//! `coffer status`: what the first page of the console says, for a terminal or a script.

use clap::Args;
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{bytes, count, date_time};
use coffer_mgmt_api::{
    Alert, Drives, GetOverview, GetScrub, ListDrives, ListNodes, Overview, PairedSite, Scrub,
    ScrubPass, State, Stored, TierInfo,
};
use coffer_types::Timestamp;
use serde::Serialize;

use super::drive_facts::{drive_table, facts, waiting_for_indexes};
use super::{RemoteArgs, alert};
use crate::output::{json, print};
use crate::table::details;

#[derive(Args)]
pub(crate) struct StatusArgs {
    /// Print the status as JSON
    #[arg(long)]
    pub(super) json: bool,
    #[command(flatten)]
    pub(super) server: RemoteArgs,
}

#[derive(Serialize)]
struct Status {
    /// Whether all writes are accepted, no damage is known, and everything has its full parity.
    healthy: bool,
    state: State,
    #[serde(skip_serializing_if = "Option::is_none")]
    site: Option<PairedSite>,
    #[serde(flatten)]
    drives: Option<Drives>,
    stored: Option<Stored>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tiers: Vec<TierInfo>,
    /// Why the tiers could not be listed.
    #[serde(rename = "tiersError", skip_serializing_if = "Option::is_none")]
    tiers_error: Option<String>,
    backup: Option<Timestamp>,
    #[serde(rename = "certificateExpiresAt", skip_serializing_if = "Option::is_none")]
    certificate_expires_at: Option<Timestamp>,
    /// `None` if it cannot be read.
    scrub: Option<Scrub>,
    /// The running scrubs of other nodes, in words.
    #[serde(skip)]
    other_scrubs: Vec<String>,
    alerts: Vec<Alert>,
}

/// Runs the command.
pub(crate) fn status(args: &StatusArgs) -> Result<(), Failure> {
    let overview = args.server.call(&GetOverview {})?;
    // In a cluster, only the overview has these of all nodes.
    let Overview { index_verification_percent, writes_slowed, .. } = overview;
    let Overview { state, site, stored, backup, certificate_expires_at, alerts, .. } = overview;
    let drives = args.server.call(&ListDrives {}).ok();
    let drives = drives.map(|own| Drives { index_verification_percent, writes_slowed, ..own });
    let other_scrubs = drives.as_ref().and_then(|it| it.node.as_deref()).filter(|_| !args.json);
    let other_scrubs = other_scrubs.map(|own| scrubs_of_others(&args.server, own));
    let tiers = super::tier::visible(&args.server);
    let healthy = state == State::Serving
        && drives.as_ref().is_some_and(Drives::are_healthy)
        && tiers.is_ok();
    let scrub = args.server.call(&GetScrub {}).ok();
    let status = Status {
        healthy,
        state,
        site,
        drives,
        stored,
        tiers_error: tiers.as_ref().err().map(ToString::to_string),
        tiers: tiers.unwrap_or_default(),
        backup,
        certificate_expires_at,
        scrub,
        other_scrubs: other_scrubs.unwrap_or_default(),
        alerts,
    };
    print(&if args.json { json(&status) } else { text(status) })?;
    if healthy { Ok(()) } else { Err(Failure::found("the store is not healthy")) }
}

fn text(status: Status) -> String {
    let never = || "Never".to_owned();
    let health = match (status.healthy, status.alerts.iter().any(Alert::is_failure)) {
        (true, false) => "Healthy",
        (true, true) => "Needs attention",
        (false, _) => "Not healthy",
    };
    let state = format!("{:?}", status.state).to_lowercase();
    let mut fields = vec![("Status", format!("{health} ({state})"))];
    fields.extend(status.site.map(|site| ("Site", site.summary())));
    let saved = status.stored.as_ref().map_or(0, |stored| stored.compression_saved_bytes);
    fields.extend(status.stored.map(|Stored { buckets, objects, bytes: size, .. }| {
        (
            "Stored",
            format!("{} ({}, {})", bytes(size), count(buckets, "bucket"), count(objects, "object")),
        )
    }));
    fields.extend((saved > 0).then(|| ("Compression", format!("Saves {}", bytes(saved)))));
    fields.extend(status.tiers.iter().map(|tier| ("Tier", super::tier::summary(tier))));
    fields.extend(status.tiers_error.map(|error| ("Tiers", format!("Unknown: {error}"))));
    fields.extend(status.drives.iter().flat_map(facts));
    fields.push(("Last backup", status.backup.map_or_else(never, date_time)));
    fields.extend(status.certificate_expires_at.map(|end| ("Certificate expires", date_time(end))));
    if let Some(scrub) = status.scrub {
        fields.push(("Last scrub", scrub.last.map_or_else(never, pass)));
        fields.extend(running(scrub).map(|running| ("Scrubbing", running)));
    }
    fields.extend(status.other_scrubs.into_iter().map(|running| ("Scrubbing", running)));
    let (shown, rest) = alert::fold(&status.alerts);
    for alert in shown {
        match alert.silenced_until {
            Some(end) => {
                fields.push(("Silenced", format!("{} until {}", alert.id, date_time(end))));
            }
            None => fields.extend(alert::lines(alert).into_iter().map(|line| ("Alert", line))),
        }
    }
    fields.extend(rest.into_iter().map(|line| ("Alert", line)));
    let drives = status.drives.map(|drives| format!("\n{}", drive_table(&drives)));
    details(fields) + &drives.unwrap_or_default()
}

fn running(scrub: Scrub) -> Option<String> {
    Some(scrub.index_verification_percent.map_or(pass(scrub.running?), waiting_for_indexes))
}

fn scrubs_of_others(server: &RemoteArgs, own: &str) -> Vec<String> {
    let nodes = server.call(&ListNodes { details: true }).map(|list| list.nodes);
    let described = nodes.unwrap_or_default().into_iter().filter_map(|node| {
        let address = node.address.filter(|address| address != own)?;
        Some(format!("node {address}: {}", running(node.scrub?)?))
    });
    described.collect()
}

fn pass(ScrubPass { began, done, expected, damaged }: ScrubPass) -> String {
    let (began, done, expected) = (date_time(began), bytes(done), bytes(expected));
    format!("{began}, {done} of {expected} verified, corrupt extents: {damaged}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_verification_has_a_percentage_and_a_scrub_waits_for_it() {
        let index_verification_percent = Some(40);
        let began = Timestamp::from_millis(0);
        let running = Some(ScrubPass { began, done: 0, expected: 1 << 30, damaged: 0 });
        let text = text(Status {
            healthy: true,
            state: State::Serving,
            site: None,
            drives: Some(Drives { index_verification_percent, ..Drives::default() }),
            stored: None,
            backup: None,
            tiers: Vec::new(),
            tiers_error: Some("no leader".to_owned()),
            certificate_expires_at: None,
            scrub: Some(Scrub { last: None, running, index_verification_percent }),
            other_scrubs: vec!["node b: waiting".to_owned()],
            alerts: Vec::new(),
        });
        assert!(text.contains("still being verified after startup (about 40 % done)"), "{text}");
        assert!(text.contains("waiting until the indexes") && !text.contains("0 B of"), "{text}");
        assert!(text.contains("node b: waiting"), "{text}");
        assert!(text.contains("Unknown: no leader"), "{text}");
    }
}
