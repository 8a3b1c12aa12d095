//! Tells by its date whether an object was written during a job. This is needed where there is no
//! log position: for null versions, and in a listing of current objects.
//!
//! The clock may have been corrected since an object was written, so a date can be in the future.

use coffer_types::Timestamp;

/// When an object was written, relative to the start of a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Written {
    Before,
    After,
    /// The clock has reached a date that objects had before the start.
    Unknown,
}

/// What a job knows about the dates of its selection.
#[derive(Clone, Copy, Debug)]
pub(super) struct Dates {
    start: Timestamp,
    /// The earliest date that was in the future when its object was counted.
    first_future: Option<Timestamp>,
}

impl Dates {
    pub(super) fn new(start: Timestamp) -> Self {
        Self { start, first_future: None }
    }

    /// Notes the date of an object that is being counted.
    pub(super) fn observe(&mut self, modified: Timestamp, now: Timestamp) {
        if modified > now && self.first_future.is_none_or(|first| modified < first) {
            self.first_future = Some(modified);
        }
    }

    /// `now` must be read after `modified`.
    pub(super) fn classify(&self, modified: Timestamp, now: Timestamp) -> Written {
        if modified <= self.start || modified > now {
            Written::Before
        } else if self.first_future.is_some_and(|first| modified >= first) {
            Written::Unknown
        } else {
            Written::After
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_date_in_the_future_is_never_taken_for_a_write_during_the_job() {
        let at = Timestamp::from_millis;
        let mut dates = Dates::new(at(100));
        for modified in [90, 105, 500, 300] {
            dates.observe(at(modified), at(110));
        }
        let classify = |modified, now| dates.classify(at(modified), at(now));
        assert_eq!([classify(100, 200), classify(300, 200)], [Written::Before; 2]);
        assert_eq!([classify(101, 200), classify(299, 400)], [Written::After; 2]);
        assert_eq!(classify(300, 400), Written::Unknown);
    }
}
