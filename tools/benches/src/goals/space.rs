//! The disk space that a store of six drives takes.

use std::time::{Duration, Instant};
use std::{fmt, io, thread};

use anyhow::ensure;

use super::growth_section::{DRIVES, TIMEOUT, allocated, mib};
use super::server::{Drive, Server};
use super::wait;

/// Allocated bytes on all drives.
#[derive(Clone, Copy)]
pub(super) struct DiskUse {
    total: u64,
    segments: u64,
    indexes: u64,
    snapshots: u64,
}

impl DiskUse {
    pub(super) fn of(drive: &Drive) -> anyhow::Result<Self> {
        let mut drives = drive.further_drives(DRIVES)?;
        drives.push(drive.store());
        let used = |directory: &str| {
            drives.iter().map(|drive| allocated(&drive.join(directory))).sum::<io::Result<u64>>()
        };
        Ok(Self {
            total: used(".")?,
            segments: used("seg")?,
            indexes: used("idx")?,
            snapshots: used("dump")?,
        })
    }

    pub(super) fn total(self) -> u64 {
        self.total
    }
}

impl fmt::Display for DiskUse {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [total, segments, indexes, snapshots] =
            [self.total, self.segments, self.indexes, self.snapshots].map(mib);
        write!(
            f,
            "{total:.0} MiB; segments {segments:.0}, indexes {indexes:.0}, index snapshots {snapshots:.0}"
        )
    }
}

/// The use of a running store, once it is idle and has changed by less than 1 % for `quiet`.
pub(super) fn at_rest(server: &Server, drive: &Drive, quiet: Duration) -> anyhow::Result<DiskUse> {
    let (began, mut since, mut last) = (Instant::now(), Instant::now(), 0);
    loop {
        ensure!(began.elapsed() < 3 * TIMEOUT, "the disk use of the store keeps changing");
        wait::until_idle(&server.pids(), Duration::from_secs(3), TIMEOUT)?;
        // A file can be deleted while they are counted.
        match DiskUse::of(drive) {
            Ok(used) if used.total.abs_diff(last) > last / 100 => {
                (since, last) = (Instant::now(), used.total);
            }
            Ok(used) if since.elapsed() >= quiet => return Ok(used),
            _ => thread::sleep(Duration::from_secs(1)),
        }
    }
}
