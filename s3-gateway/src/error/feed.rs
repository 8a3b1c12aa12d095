//! The errors of notification and replication rules.

use coffer_control_plane::feeds::FeedError;
use coffer_control_plane::targets::TargetError;
use coffer_storage_engine::feed::BucketFeedError;

use super::{Code, Failure, as_sentence};

impl From<FeedError> for Failure {
    fn from(error: FeedError) -> Self {
        match error {
            FeedError::Target(TargetError::Store(error)) => error.into(),
            FeedError::Invalid(_) | FeedError::Target(_) => {
                Self::new(Code::InvalidArgument, as_sentence(&error))
            }
            FeedError::Denied(denied) => Self::new(
                Code::AccessDenied,
                format!("Access Denied: this rule needs {}.", denied.action),
            ),
            FeedError::Unreadable(_) => Self::new(Code::AccessDenied, as_sentence(&error)),
            FeedError::Bucket(error) => error.into(),
            FeedError::Feed(error) => error.into(),
        }
    }
}

impl From<BucketFeedError> for Failure {
    fn from(error: BucketFeedError) -> Self {
        match error {
            BucketFeedError::Stale => Self::new(Code::OperationAborted, as_sentence(&error)),
            BucketFeedError::Metadata(error) => error.into(),
        }
    }
}
