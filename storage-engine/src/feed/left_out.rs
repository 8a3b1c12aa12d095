//! The keys with replicas that a rule covers but does not send, and that its destination lacks.

use coffer_types::ObjectKey;

use super::bucket::{BucketFeed, Committed};
use super::reader::FeedReader;
use crate::metadata::MetadataError;
use crate::metadata::bucket_feed::{DAMAGED, LeftOutCountRow, left_out_count_key, left_out_key};
use crate::metadata::command::ReaderChange;
use crate::metadata::lifecycle::Source;
use crate::metadata::tables::EVENTS;
use crate::model::Reader;

impl BucketFeed {
    /// How many keys a reader has left out.
    pub fn left_out_count(&self, reader: &Reader) -> Result<u64, MetadataError> {
        let count = self.view().row::<LeftOutCountRow>(&left_out_count_key(reader.id))?;
        Ok(count.unwrap_or_default().0)
    }

    /// Those of them that follow this key.
    pub fn left_out(
        &self,
        reader: &Reader,
        after: Option<&ObjectKey>,
        limit: usize,
    ) -> Result<Vec<ObjectKey>, MetadataError> {
        let (view, prefix) = (self.view(), left_out_key(reader.id, &[]));
        let after = after.map(|key| left_out_key(reader.id, key.as_bytes()));
        let parse = |bytes: &[u8]| ObjectKey::parse(str::from_utf8(bytes).ok()?).ok();
        let rows = view.below(EVENTS, &prefix, after.as_deref()).take(limit);
        rows.map(|row| parse(&row?.0[prefix.len()..]).ok_or(DAMAGED)).collect()
    }
}

impl FeedReader {
    /// Marks a key as left out, or removes the mark.
    pub fn set_left_out<'a>(&'a self, key: &'a ObjectKey, is_left_out: bool) -> Committed<'a> {
        self.commit(ReaderChange::LeftOut { key: key.clone(), is_left_out })
    }
}
