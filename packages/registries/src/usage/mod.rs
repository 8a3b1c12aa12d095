//! Download and search statistics, for every format.
//!
//! ```text
//! request ─► count ─► memory ─► flush, once a minute and at shutdown ─► objects
//!                        └──────────► report, totals ◄─────────────────────┘
//! ```
//!
//! A request never waits for a commit. A flush adds to the stored counts with conditional writes, so
//! several nodes can share them. Readers add what is not flushed yet. A crash loses only that part.

mod count;
mod day;
mod flush;
mod memory;
mod objects;
mod reads;
mod report;
mod tally;
mod totals;

pub(crate) use self::count::{
    count_download, count_download_by, count_file, count_query, note_read,
};
pub(crate) use self::flush::{flush, flush_periodically, remove_if_purged};
pub(crate) use self::memory::{add_state, counters};
pub(crate) use self::objects::PREFIX;
pub(crate) use self::reads::Reads;
pub(crate) use self::report::{package_downloads, repository_statistics};
pub(crate) use self::tally::Counts;
pub(crate) use self::totals::{Totals, totals};
