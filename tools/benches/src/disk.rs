//! What the kernel reports about the disk under a folder, in `/sys/dev/block/*/stat`.

use std::io;
use std::path::{Path, PathBuf};

/// Column of the file: sectors written since boot.
const SECTORS_WRITTEN: usize = 6;
/// Column of the file: requests under way.
const IN_FLIGHT: usize = 8;
/// Column of the file: discards done since boot.
const DISCARDS: usize = 11;
/// Bytes of a sector in this file, whatever the disk's own sectors are.
const SECTOR: u64 = 512;

/// The disk, or the partition, that holds a folder.
#[derive(Clone, Debug)]
pub struct Disk {
    stat: PathBuf,
}

/// The figures of a disk at one moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DiskFigures {
    /// Bytes written since boot, by all processes and by the file system itself.
    pub written: u64,
    /// Requests under way.
    pub in_flight: u64,
    /// Discards done since boot; 0 where the kernel does not report them.
    pub discards: u64,
}

impl Disk {
    /// The one under this folder.
    pub fn under(folder: &Path) -> io::Result<Self> {
        let device = rustix::fs::stat(folder)?.st_dev;
        let (major, minor) = (rustix::fs::major(device), rustix::fs::minor(device));
        Ok(Self { stat: format!("/sys/dev/block/{major}:{minor}/stat").into() })
    }

    /// Its figures now. A file system that is not on a single block device has none.
    pub fn figures(&self) -> Option<DiskFigures> {
        parse(&std::fs::read_to_string(&self.stat).ok()?)
    }
}

fn parse(stat: &str) -> Option<DiskFigures> {
    let columns = stat.split_ascii_whitespace().map(|column| column.parse().ok());
    let columns: Vec<u64> = columns.collect::<Option<_>>()?;
    Some(DiskFigures {
        written: columns.get(SECTORS_WRITTEN)? * SECTOR,
        in_flight: *columns.get(IN_FLIGHT)?,
        discards: columns.get(DISCARDS).copied().unwrap_or(0),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_columns_are_those_of_the_kernel() {
        let stat = "82962 27886 3047826 24950 14176 45573 4087992 37879 3 15944 66759 6913 70 7";
        let figures = DiskFigures { written: 4_087_992 * 512, in_flight: 3, discards: 6_913 };
        assert_eq!(parse(stat), Some(figures));
        let older = DiskFigures { written: 7 * 512, in_flight: 9, discards: 0 };
        assert_eq!(parse("1 2 3 4 5 6 7 8 9"), Some(older));
        assert_eq!(parse(""), None);
    }
}
