//! Audit entries for object writes, in the buckets for which they are turned on.
//!
//! They are not repeated in the server's log, which they would flood.

use coffer_storage_engine::Engine;
use coffer_types::AuditTopic;

use super::Store;
use crate::action::Action;
use crate::authorize::Authorized;
use crate::model::entry::Properties;
use crate::model::resource::{Resource, Subject};

impl Store {
    /// The engine for one write of an object. If the bucket is audited, the write commits an entry
    /// with these details.
    pub(super) fn object_writer<A: Action, T: Subject>(
        &self,
        write: &Authorized<A, T>,
        details: impl FnOnce(&T) -> Properties,
    ) -> Engine {
        match write.input().resource() {
            Resource::Object(bucket, _, version)
                if self.access.glance().audited_buckets.contains(bucket.name()) =>
            {
                let mut entry = self.access.entry(AuditTopic::Writes, write);
                entry.before.extend(version.map(|id| ("version".to_owned(), id.to_string())));
                entry.after = details(write.input());
                self.audited(write, &entry)
            }
            _ => self.changed_by(write),
        }
    }
}
