//! The rule that sends a bucket to the standby site. It is stored with the users' rules, but a feed
//! shows it only on request, and keeps it when the others are replaced.

use super::{Backlog, BucketFeed, FeedRules, FeedState, Reader, ReplicationRule};
use crate::metadata::MetadataError;
use crate::tier::class;

impl BucketFeed {
    /// The same feed, whose rules and readers include those for the standby site.
    #[must_use]
    pub fn with_standby(mut self) -> Self {
        self.shows_standby = true;
        self
    }

    /// Whether a reader may have [`Reader::WITH_CLASSES`].
    pub fn supports_class_changes(&self) -> bool {
        class::is_supported(&self.store)
    }

    /// The reader for the standby site, with its backlog.
    pub fn standby_backlog(&self) -> Result<Option<(Reader, Backlog)>, MetadataError> {
        Ok(self.all_backlogs()?.into_iter().find(|(reader, _)| reader.destination.is_standby()))
    }

    /// The reader for the standby site acts for the pair, and so also reads under disabled keys. It goes
    /// on when the drives are full, since its records replace events that are no smaller.
    pub(super) fn for_reader(mut self, reader: &Reader) -> Self {
        if reader.destination.is_standby() {
            self.store = self.store.unfenced().urgent();
        }
        self
    }

    pub(super) fn visible(&self, mut state: FeedState) -> FeedState {
        if !self.shows_standby {
            state.rules.replication.retain(|rule| !rule.is_for_standby());
            state.readers.retain(|reader| !reader.destination.is_standby());
        }
        state
    }

    pub(super) fn with_hidden_rule(
        &self,
        mut rules: FeedRules,
    ) -> Result<FeedRules, MetadataError> {
        if !self.shows_standby {
            let stored = self.clone().with_standby().state()?.into_iter();
            let stored = stored.flat_map(|state| state.rules.replication);
            rules.replication.extend(stored.filter(ReplicationRule::is_for_standby));
        }
        Ok(rules)
    }
}
