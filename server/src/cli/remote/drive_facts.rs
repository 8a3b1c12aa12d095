//! The drives in words, for `coffer status` and `coffer drive`.

use coffer_mgmt_api::{DriveInfo, DriveState, Drives, Moving, Redundancy};

use crate::units::{bytes, span};

pub(super) const PAUSED: &str = "paused, except for last copies: `coffer drive pace 33` goes on";

/// The lines of `coffer status` about drives.
pub(super) fn facts(all: &Drives) -> Vec<(&'static str, String)> {
    let mut facts: Vec<_> = all.drives.iter().map(|it| ("Drive", drive(it))).collect();
    if let Some(count) = all.redundancy {
        let (parity, when) = (all.parity, if all.safe { "" } else { " once all is well, not now" });
        facts.push((
            "Parity",
            format!(
                "any {parity} of them may be lost without data loss{when}; usable space: {}",
                bytes(all.usable)
            ),
        ));
        facts.push(("Writes", write_tolerance(all)));
        facts.extend(all.withheld_parity.map(|usual| ("Note", withheld_parity(parity, usual))));
        facts.push(("At risk", at_risk(count)));
        facts.push(("Pace", if all.pace == 0 { PAUSED.into() } else { format!("{} %", all.pace) }));
    }
    facts.extend(all.unchecked.then(|| ("Index", "still being checked after the start".into())));
    facts.extend(all.moving.map(|moving| ("Moving", progress(moving))));
    facts
}

fn write_tolerance(all: &Drives) -> String {
    match all.write_tolerance {
        _ if all.lacks_drives || !all.accepts_drives => "stopped: too few drives".to_owned(),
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

fn drive(drive: &DriveInfo) -> String {
    let DriveInfo { slot, path, damaged, latency_micros, .. } = drive;
    let state = match drive.state {
        DriveState::InService => "in service",
        DriveState::CatchingUp => "catching up",
        DriveState::Missing => "missing",
        DriveState::ReadOnly => "read-only",
        DriveState::Hung => "hung",
        DriveState::Failed => "failed",
    };
    let [stored, free, total] = [drive.stored, drive.available, drive.total].map(bytes);
    let figures = format!(
        "{stored} stored, {free} free of {total}, flush {latency_micros} us, damaged: {damaged}"
    );
    let leaving = if drive.leaving { ", leaving" } else { "" };
    let slow = if drive.slow { ", slow" } else { "" };
    format!("{slot} {path} ({state}{leaving}{slow}): {}", drive.why.as_ref().unwrap_or(&figures))
}

fn at_risk(count: Redundancy) -> String {
    let levels = [
        ("unreadable", count.unreadable),
        ("last copy", count.last_copy),
        ("reduced", count.reduced),
    ];
    let levels = levels.iter().filter(|(_, tally)| tally.extents > 0);
    let levels =
        levels.map(|(level, it)| format!("{level}: {} (objects: {})", bytes(it.bytes), it.objects));
    let told: Vec<_> =
        levels.chain((!count.counted).then(|| "the count is not complete".to_owned())).collect();
    if told.is_empty() { "no object".to_owned() } else { told.join("; ") }
}

pub(super) fn progress(
    Moving { done, expected, bytes_per_second, seconds_left }: Moving,
) -> String {
    let pace =
        seconds_left.map(|left| format!(", {}/s, {} left", bytes(bytes_per_second), span(left)));
    format!("{} of {}{}", bytes(done), bytes(expected), pace.unwrap_or_default())
}
