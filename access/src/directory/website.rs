//! The exception that websites make to the 403-or-404 rule.

use coffer_storage_engine::bucket::BucketRef;
use coffer_storage_engine::object::ObjectError;
use coffer_types::ObjectKey;

use crate::directory::Access;
use crate::model::resource::Resource;
use crate::setting::website::Website;

impl Access {
    /// Whether a website whose objects can be public by their ACLs has no such object. A missing
    /// object has no ACL, so such a site could otherwise never return 404. This needs no proof: on
    /// Amazon S3, every website tells everybody which keys are missing.
    pub fn is_missing_from_website(&self, bucket: &BucketRef, key: &ObjectKey) -> bool {
        let applies = self
            .glance()
            .rules_of(Resource::Bucket(bucket))
            .map(|rules| rules.setting::<Website>().is_some() && rules.honors_public_acls());
        let lookup = self.lookup().filter(|_| applies == Some(true));
        let found = lookup.map(|lookup| lookup.version(bucket, key, None));
        matches!(found, Some(Err(ObjectError::NoSuchKey { .. })))
    }
}
