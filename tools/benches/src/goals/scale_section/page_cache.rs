//! Limits the page cache of a server, with a memory cgroup below that of the benchmark.

use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;
use std::{fs, thread};

use anyhow::Context as _;

use crate::process::Usage;

/// With less, the server could be killed for a growth between two adjustments.
const CACHE_MIN: u64 = 96 << 20;
const ADJUST_EVERY: Duration = Duration::from_millis(50);

/// A cgroup, which is removed when this is dropped. Its server must have ended by then.
pub(super) struct PageCacheLimit {
    directory: PathBuf,
    limit_file: &'static str,
}

impl PageCacheLimit {
    pub(super) fn create() -> anyhow::Result<Self> {
        let own = fs::read_to_string("/proc/self/cgroup")?;
        let after = |label| own.lines().find_map(|line| Some(line.split_once(label)?.1));
        let (root, parent, limit_file) = match after(":memory:/") {
            Some(parent) => ("/sys/fs/cgroup/memory", parent, "memory.limit_in_bytes"),
            None => ("/sys/fs/cgroup", after("0::/").context("no hierarchy")?, "memory.max"),
        };
        let name = format!("coffer-bench-{}", std::process::id());
        let limit = Self { directory: Path::new(root).join(parent).join(name), limit_file };
        fs::create_dir(&limit.directory)?;
        fs::metadata(limit.directory.join(limit_file)).context("the controller is not enabled")?;
        Ok(limit)
    }

    /// Runs `work` while a process has about `bytes` of page cache. A cgroup limits the sum of cache and
    /// heap, so the limit follows the resident memory.
    pub(super) fn hold<T>(
        &self,
        pid: u32,
        bytes: u64,
        work: impl FnOnce() -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        let adjust = || {
            let limit = Usage::of(&[pid])?.resident + bytes.max(CACHE_MIN);
            fs::write(self.directory.join(self.limit_file), limit.to_string())
        };
        fs::write(self.directory.join("cgroup.procs"), pid.to_string())?;
        adjust()?;
        thread::scope(|scope| {
            let (_running, ended) = mpsc::sync_channel::<()>(0);
            scope.spawn(move || {
                while ended.recv_timeout(ADJUST_EVERY) == Err(RecvTimeoutError::Timeout) {
                    // The kernel rejects a lower limit while dirty pages are in the way.
                    let _ = adjust();
                }
            });
            work()
        })
    }
}

impl Drop for PageCacheLimit {
    fn drop(&mut self) {
        let _ = fs::remove_dir(&self.directory);
    }
}
