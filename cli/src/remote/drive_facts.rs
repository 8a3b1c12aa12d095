//! The drives and their redundancy as text, for `coffer status` and `coffer drive`.

use coffer_cli_common::units::{bytes, count, date_time, latency, span};
use coffer_mgmt_api::{DriveInfo, DriveState, Drives, Moving, Redundancy};

use crate::table::{optional, table};

pub(super) const PAUSED: &str =
    "paused, except for data without redundancy; resume with `coffer drive throttle 33`";

/// Labels and values about all drives together.
pub(super) fn facts(all: &Drives) -> Vec<(&'static str, String)> {
    let mut facts = Vec::new();
    let scope = |node| format!("{node}; `coffer node list --drives` shows the drives of all nodes");
    facts.extend(all.node.as_ref().map(|node| ("Node", scope(node))));
    if let Some(redundancy) = all.redundancy {
        facts.push(("Free space", format!("{} usable after parity", bytes(all.usable))));
        facts.push(("Parity", parity(all)));
        facts.push(("Writes", write_tolerance(all)));
        facts.extend(all.withheld_parity.map(|usual| ("Note", withheld_parity(all.parity, usual))));
        facts.extend(all.rebuild_fits.map(|fits| ("Rebuild", rebuild(all, fits))));
        facts.push(("At risk", at_risk(redundancy)));
        let limit = if all.pace == 0 { PAUSED.into() } else { format!("{} %", all.pace) };
        facts.push(("Rebuild limit", limit));
    }
    if let Some(percent) = all.index_verification_percent {
        let done = about_done(percent);
        let waiting = "scrubs, backups and drains wait for it";
        facts.push(("Index", format!("still being verified after startup{done}; {waiting}")));
    }
    facts.extend(
        all.writes_slowed
            .then(|| ("Load", "writes are slowed down until the index has caught up".into())),
    );
    facts.extend(all.moving.map(|moving| ("Moving data", progress(moving))));
    facts
}

fn about_done(percent: u8) -> String {
    format!(" (about {percent} % done)")
}

/// Why a scrub or a drain makes no progress.
pub(super) fn waiting_for_indexes(percent: u8) -> String {
    format!("waiting until the indexes are verified after startup{}", about_done(percent))
}

fn parity(all: &Drives) -> String {
    if all.parity == 0 {
        "none: add drives or nodes".to_owned()
    } else if all.safe {
        format!("{} can fail without data loss", count(all.parity.into(), "drive"))
    } else if all.redundancy.is_some_and(|it| !it.counted)
        && all.drives.iter().all(|drive| drive.state.serves() && drive.damaged == 0)
    {
        format!("not verified yet; the target is {}", all.parity)
    } else {
        format!("degraded, below the target of {}", all.parity)
    }
}

fn rebuild(all: &Drives, fits: bool) -> String {
    let unit = if all.node.is_some() { "node" } else { "drive" };
    if fits {
        format!("a lost {unit} would fit on the others")
    } else {
        format!("a lost {unit} would not fit on the others, and would have to be replaced")
    }
}

fn write_tolerance(all: &Drives) -> String {
    match all.write_tolerance {
        _ if all.lacks_drives || !all.accepts_drives => "stopped: too few drives".to_owned(),
        _ if all.usable == 0 => "no space for uploads".to_owned(),
        0 => "stop if one more drive fails".to_owned(),
        1 => "continue if 1 drive fails".to_owned(),
        count => format!("continue if {count} drives fail"),
    }
}

fn withheld_parity(parity: u8, usual: u8) -> String {
    format!(
        "parity stays at {parity} until the store would be at most half full with {usual}; set \
         `parity = {usual}` to raise it anyway"
    )
}

/// One row per drive, and a line about each offline one. Sizes are raw, and so include parity.
pub(super) fn drive_table(all: &Drives) -> String {
    let header = ["SLOT", "DRIVE", "USED", "FREE", "CAPACITY", "LATENCY", "ERRORS", "STATUS"];
    let outages: String = all.drives.iter().filter_map(outage).collect();
    table(header, all.drives.iter().map(row)) + &outages
}

/// Since when a drive is offline, and when its data is rebuilt.
fn outage(drive: &DriveInfo) -> Option<String> {
    let since = drive.offline_since?;
    let rebuild = match drive.rebuild_at {
        _ if drive.leaving => "it is being drained or replaced".to_owned(),
        None => "no rebuild is scheduled".to_owned(),
        Some(start) if start <= since => "its data is rebuilt without delay".to_owned(),
        Some(start) => format!("its data is rebuilt from {} on", date_time(start)),
    };
    Some(format!("Drive {} has been offline since {}; {rebuild}.\n", drive.slot, date_time(since)))
}

fn row(drive: &DriveInfo) -> [String; 8] {
    let state = match drive.state {
        DriveState::InService => "Online",
        DriveState::CatchingUp => "Catching up",
        DriveState::Missing => "Missing",
        DriveState::ReadOnly => "Read-only",
        DriveState::Hung => "Not responding",
        DriveState::Failed => "Failed",
    };
    let draining = if drive.leaving { ", draining" } else { "" };
    let slow = if drive.slow { ", slow" } else { "" };
    let scrub = if drive.needs_scrub { ", needs a scrub" } else { "" };
    let reason = optional(drive.why.as_ref().map(|why| format!(": {why}")));
    // The figures of a drive that is out of service are stale.
    let figure = |text: String| optional(drive.why.is_none().then_some(text));
    [
        drive.slot.to_string(),
        drive.path.clone(),
        figure(bytes(drive.stored)),
        figure(bytes(drive.available)),
        figure(bytes(drive.total)),
        figure(latency(drive.latency_micros)),
        figure(drive.damaged.to_string()),
        format!("{state}{draining}{slow}{scrub}{reason}"),
    ]
}

fn at_risk(redundancy: Redundancy) -> String {
    let levels = [
        ("unreadable", redundancy.unreadable),
        ("no redundancy", redundancy.last_copy),
        ("reduced redundancy", redundancy.reduced),
    ];
    let levels = levels.iter().filter(|(_, tally)| tally.extents > 0).map(|(level, tally)| {
        format!("{level}: {} ({})", bytes(tally.bytes), count(tally.objects, "object"))
    });
    let parts: Vec<_> =
        levels.chain((!redundancy.counted).then(|| "still counting".to_owned())).collect();
    if parts.is_empty() { "None".to_owned() } else { parts.join("; ") }
}

pub(super) fn progress(
    Moving { done, expected, bytes_per_second, seconds_left }: Moving,
) -> String {
    let pace =
        seconds_left.map(|left| format!(", {}/s, {} left", bytes(bytes_per_second), span(left)));
    format!("{} of {}{}", bytes(done), bytes(expected), pace.unwrap_or_default())
}
