//! The events that a reader has set aside because its target rejects them. [`Reader::failed`] counts
//! them. They stay until they are delivered or dropped, or their reader ends.

use super::bucket::{BucketFeed, Committed};
use super::reader::FeedReader;
use crate::metadata::MetadataError;
use crate::metadata::bucket_feed::{DAMAGED, DueRow, due_key, rejected_key};
use crate::metadata::command::{FeedCommand, ReaderChange, RejectedChange};
use crate::metadata::lifecycle::Source;
use crate::metadata::rows::Row;
use crate::metadata::tables::EVENTS;
use crate::model::{Reader, RejectedEvent};

impl BucketFeed {
    /// A reader's rejected events with a higher number than `after`, oldest first.
    pub fn rejected(
        &self,
        reader: &Reader,
        after: Option<u64>,
        limit: usize,
    ) -> Result<Vec<RejectedEvent>, MetadataError> {
        let (view, prefix) = (self.view(), rejected_key(reader.id, None));
        let after = after.map(|number| rejected_key(reader.id, Some(number)));
        let rows = view.below(EVENTS, &prefix, after.as_deref());
        rows.take(limit).map(|row| RejectedEvent::decode(&row?.1)).collect()
    }

    /// One of them.
    pub fn rejected_event(
        &self,
        reader: &Reader,
        number: u64,
    ) -> Result<Option<RejectedEvent>, MetadataError> {
        self.view().row(&rejected_key(reader.id, Some(number)))
    }

    /// Marks rejected events to be sent again.
    pub fn retry_rejected(&self, reader: &Reader, numbers: Vec<u64>) -> Committed<'_> {
        self.change_rejected(reader.id, RejectedChange::Retry(numbers))
    }

    /// Removes rejected events, because they were delivered or given up.
    pub fn remove_rejected(&self, reader: &Reader, numbers: Vec<u64>) -> Committed<'_> {
        self.change_rejected(reader.id, RejectedChange::Remove(numbers))
    }

    fn change_rejected(&self, id: u64, change: RejectedChange) -> Committed<'_> {
        self.commit(FeedCommand::Reader { id, change: ReaderChange::Rejected(change) })
    }
}

impl FeedReader {
    /// Sets an event aside. It fails if the reader has 10,000 of them, or if the bucket was
    /// deleted, because nobody could then retry it.
    pub fn set_aside(&self, event: RejectedEvent) -> Committed<'_> {
        self.feed.change_rejected(self.reader.id, RejectedChange::Add(Box::new(event)))
    }

    /// Stores that the retry of an event has failed, unless the event was removed meanwhile.
    pub fn reject_again(&self, event: RejectedEvent) -> Committed<'_> {
        self.feed.change_rejected(self.reader.id, RejectedChange::Update(Box::new(event)))
    }

    /// The oldest rejected events that are marked to be sent again.
    pub fn due(&self, limit: usize) -> Result<Vec<RejectedEvent>, MetadataError> {
        let (view, id) = (self.feed.view(), self.reader.id);
        let mut events = Vec::new();
        for row in view.below(EVENTS, &due_key(id, None), None).take(limit) {
            let DueRow(number) = DueRow::decode(&row?.1)?;
            events.push(view.row(&rejected_key(id, Some(number)))?.ok_or(DAMAGED)?);
        }
        Ok(events)
    }
}
