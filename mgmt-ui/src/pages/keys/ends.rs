//! When a key stops to work.

use std::time::Duration;

use coffer_types::Timestamp;
use leptos::prelude::*;

use crate::{browser, format, parts, text};

const DAY: u64 = 24 * 60 * 60;

/// The moments that can be chosen.
#[derive(Clone)]
pub(super) struct Ends {
    moments: Vec<(String, Option<Timestamp>)>,
    chosen: RwSignal<usize>,
}

impl Ends {
    /// Begins with what holds now.
    pub(super) fn new(ends: Option<Timestamp>) -> Self {
        let now = browser::now();
        let mut moments = vec![(text::never(), None)];
        if ends.is_some() {
            moments.insert(0, (when(ends, now), ends));
        }
        moments.extend([30, 90, 365].map(|days| {
            let moment = now.plus(Duration::from_secs(days * DAY));
            (text::within(text::days(days)), Some(moment))
        }));
        Self { moments, chosen: RwSignal::new(0) }
    }

    /// Those for a key that has to end.
    pub(super) fn soon() -> Self {
        let mut ends = Self::new(None);
        ends.moments.remove(0);
        ends
    }

    /// The field.
    pub(super) fn view(&self) -> AnyView {
        let names = self.moments.iter().map(|(name, _)| name.clone()).collect();
        parts::choose("key-ends", text::ends(), names, self.chosen)
    }

    /// What is chosen.
    pub(super) fn get(&self) -> Option<Timestamp> {
        self.moments.get(self.chosen.get_untracked()).and_then(|(_, moment)| *moment)
    }
}

/// A moment in words.
pub(super) fn when(ends: Option<Timestamp>, now: Timestamp) -> String {
    match ends.map(|ends| ends.as_millis().checked_sub(now.as_millis())) {
        None => text::never(),
        Some(None) => text::ended(),
        Some(Some(left)) => text::within(format::lasting(left)),
    }
}
