//! The tags of a bucket.

use coffer_storage_engine::attributes::Tags;

use super::SimpleSetting;
use crate::action::BucketSetting;

impl SimpleSetting for Tags {
    const GET: BucketSetting = BucketSetting::GetBucketTagging;
    const PUT: BucketSetting = BucketSetting::PutBucketTagging;

    fn is_unset(&self) -> bool {
        self.is_empty()
    }

    fn audit_value(&self) -> String {
        let tags: Vec<_> = self.iter().map(|tag| format!("{}={}", tag.key, tag.value)).collect();
        tags.join(", ")
    }
}
