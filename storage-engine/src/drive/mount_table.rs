//! Parses Linux's table of mounts, `/proc/self/mountinfo` (see `proc_pid_mountinfo(5)`).

use std::path::{Path, PathBuf};

/// One line of the table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mount {
    /// The major device number of the file system.
    pub major: u32,
    /// Its minor device number.
    pub minor: u32,
    /// Where it is mounted.
    pub point: PathBuf,
    /// The type of the file system, such as `ext4`.
    pub kind: String,
    /// What was mounted, usually the path of a block device.
    pub source: PathBuf,
}

/// All mounts. Lines that cannot be parsed are skipped.
pub fn parse(table: &str) -> impl Iterator<Item = Mount> {
    table.lines().filter_map(|line| {
        // A varying number of optional fields comes before the separator.
        let (before, after) = line.split_once(" - ")?;
        let (mut before, mut after) = (before.split(' '), after.split(' '));
        let (major, minor) = device_number(before.nth(2)?)?;
        let point = unescape(before.nth(1)?);
        let kind = after.next()?.to_owned();
        Some(Mount { major, minor, point, kind, source: unescape(after.next()?) })
    })
}

/// The mount that holds a canonical path. Of several at the same point, the last hides the others.
pub(super) fn containing(table: &str, path: &Path) -> Option<Mount> {
    let above = parse(table).filter(|mount| path.starts_with(&mount.point));
    above.max_by_key(|mount| mount.point.components().count())
}

/// Parses `MAJOR:MINOR`.
pub(super) fn device_number(text: &str) -> Option<(u32, u32)> {
    let (major, minor) = text.split_once(':')?;
    Some((major.parse().ok()?, minor.parse().ok()?))
}

/// The kernel escapes these four characters. The backslash comes last, so that it starts no escape.
fn unescape(field: &str) -> PathBuf {
    let escapes = [(r"\040", " "), (r"\011", "\t"), (r"\012", "\n"), (r"\134", r"\")];
    escapes.iter().fold(field.to_owned(), |text, (from, to)| text.replace(from, to)).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    const TABLE: &str = "\
        20 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw\n\
        31 20 0:40 /one /mnt/disk\\0401 rw - btrfs /dev/sdb rw,subvol=/one\n\
        not a mount\n\
        32 20 8:32 / /mnt/c rw shared:2 master:3 - xfs /dev/sdc rw\n\
        33 32 0:41 / /mnt/c rw - tmpfs none rw\n";

    #[test]
    fn a_path_is_on_the_innermost_and_newest_mount() {
        let number = |path| containing(TABLE, Path::new(path)).map(|mount| mount.minor);
        assert_eq!(number("/mnt/disk 1/coffer"), Some(40));
        assert_eq!(number("/mnt/c"), Some(41));
        assert_eq!(number("/mnt/cd"), Some(1));
        let kinds: Vec<_> = parse(TABLE).map(|mount| mount.kind).collect();
        assert_eq!(kinds, ["ext4", "btrfs", "xfs", "tmpfs"]);
    }
}
