//! Prefetching for checks of a whole index file.
//!
//! A check visits pages in the order of their keys, which is random in the file. Reading each page
//! from the device separately would take most of its time, so the first read in a window of the file
//! loads the whole window. Each window is requested only once: if the page cache is too small for the
//! file, that wastes one pass over it at most.

use std::sync::{Arc, Mutex};

use roaring::RoaringTreemap;

use crate::ports::File;
use crate::sync::lock;

/// A hard disk reads this much in about the time of one seek.
pub(super) const WINDOW: u64 = 1 << 20;

/// Tracks which windows of a file were requested.
#[derive(Debug)]
pub(super) struct Prefetcher {
    file: Arc<dyn File>,
    requested: Mutex<RoaringTreemap>,
}

impl Prefetcher {
    pub(super) fn new(file: Arc<dyn File>) -> Self {
        Self { file, requested: Mutex::default() }
    }

    /// Requests the window around `offset`, unless that was done before.
    pub(super) fn before_read(&self, offset: u64) {
        let window = offset / WINDOW;
        let is_new = lock(&self.requested).insert(window);
        if is_new {
            self.file.prefetch(window * WINDOW..(window + 1) * WINDOW);
        }
    }
}
