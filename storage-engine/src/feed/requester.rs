//! Adds the requester to the commands whose events somebody reads. Other commands keep their bytes.

use coffer_types::GroupId;

use crate::metadata::bucket_feed::{HeadRow, head_key};
use crate::metadata::command::Command;
use crate::metadata::query;
use crate::store::Store;

impl Store {
    /// Whether a command should name its requester. A failed read only leaves that out.
    pub(crate) fn is_announced(&self, group: GroupId, command: &Command) -> bool {
        let head = command.changes_objects_of().and_then(|bucket| {
            query::get::<HeadRow>(&self.view(group), &head_key(bucket)).ok().flatten()
        });
        head.is_some_and(|head| head.is_watched(self.world().clock.wall()))
    }
}
