//! Actions on settings. All actions on settings of buckets share one type, and so do those on
//! settings of objects, because the gateway's table of operations holds them as values. No method
//! that returns or changes objects accepts their proofs.

use super::{Action, Bucket, Object};

/// Declares the actions on settings of buckets, one on each line, with their names in policies.
macro_rules! settings_of_buckets {
    ($($action:ident: $name:literal;)+) => {
        /// An action on a setting of a bucket.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum BucketSetting {
            $(#[doc = concat!("`", $name, "`")] $action,)+
        }

        impl Action for BucketSetting {
            type Of = Bucket;

            fn name(self) -> &'static str {
                match self {
                    $(Self::$action => $name,)+
                }
            }
        }

        #[cfg(test)]
        pub(super) const NAMES: &[&str] = &[$($name,)+];
    };
}

// Where there is no separate action for deleting a setting, deleting it requires the action for
// putting it.
settings_of_buckets! {
    DeleteBucketMetadataTableConfiguration: "s3:DeleteBucketMetadataTableConfiguration";
    DeleteBucketPolicy: "s3:DeleteBucketPolicy";
    DeleteBucketWebsite: "s3:DeleteBucketWebsite";
    GetAccelerateConfiguration: "s3:GetAccelerateConfiguration";
    GetAnalyticsConfiguration: "s3:GetAnalyticsConfiguration";
    GetBucketAbac: "s3:GetBucketAbac";
    GetBucketAcl: "s3:GetBucketAcl";
    GetBucketCors: "s3:GetBucketCORS";
    GetBucketLogging: "s3:GetBucketLogging";
    GetBucketMetadataTableConfiguration: "s3:GetBucketMetadataTableConfiguration";
    GetBucketNotification: "s3:GetBucketNotification";
    GetBucketObjectLockConfiguration: "s3:GetBucketObjectLockConfiguration";
    GetBucketOwnershipControls: "s3:GetBucketOwnershipControls";
    GetBucketPolicy: "s3:GetBucketPolicy";
    GetBucketPolicyStatus: "s3:GetBucketPolicyStatus";
    GetBucketPublicAccessBlock: "s3:GetBucketPublicAccessBlock";
    GetBucketRequestPayment: "s3:GetBucketRequestPayment";
    GetBucketTagging: "s3:GetBucketTagging";
    GetBucketWebsite: "s3:GetBucketWebsite";
    GetEncryptionConfiguration: "s3:GetEncryptionConfiguration";
    GetIntelligentTieringConfiguration: "s3:GetIntelligentTieringConfiguration";
    GetInventoryConfiguration: "s3:GetInventoryConfiguration";
    GetLifecycleConfiguration: "s3:GetLifecycleConfiguration";
    GetMetricsConfiguration: "s3:GetMetricsConfiguration";
    GetReplicationConfiguration: "s3:GetReplicationConfiguration";
    PutAccelerateConfiguration: "s3:PutAccelerateConfiguration";
    PutAnalyticsConfiguration: "s3:PutAnalyticsConfiguration";
    PutBucketAbac: "s3:PutBucketAbac";
    PutBucketAcl: "s3:PutBucketAcl";
    PutBucketCors: "s3:PutBucketCORS";
    PutBucketLogging: "s3:PutBucketLogging";
    PutBucketNotification: "s3:PutBucketNotification";
    PutBucketObjectLockConfiguration: "s3:PutBucketObjectLockConfiguration";
    PutBucketOwnershipControls: "s3:PutBucketOwnershipControls";
    PutBucketPolicy: "s3:PutBucketPolicy";
    PutBucketPublicAccessBlock: "s3:PutBucketPublicAccessBlock";
    PutBucketRequestPayment: "s3:PutBucketRequestPayment";
    PutBucketTagging: "s3:PutBucketTagging";
    PutBucketWebsite: "s3:PutBucketWebsite";
    PutEncryptionConfiguration: "s3:PutEncryptionConfiguration";
    PutIntelligentTieringConfiguration: "s3:PutIntelligentTieringConfiguration";
    PutInventoryConfiguration: "s3:PutInventoryConfiguration";
    PutLifecycleConfiguration: "s3:PutLifecycleConfiguration";
    PutMetricsConfiguration: "s3:PutMetricsConfiguration";
    PutReplicationConfiguration: "s3:PutReplicationConfiguration";
}

/// An action on a setting of an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ObjectSetting {
    /// `s3:BypassGovernanceRetention`, which is needed in addition to the action that overrides.
    BypassGovernanceRetention,
    /// `s3:DeleteObjectTagging`
    DeleteObjectTagging,
    /// `s3:GetObjectAcl`
    GetObjectAcl,
    /// `s3:GetObjectLegalHold`
    GetObjectLegalHold,
    /// `s3:GetObjectRetention`
    GetObjectRetention,
    /// `s3:GetObjectTagging`
    GetObjectTagging,
    /// `s3:PutObjectAcl`
    PutObjectAcl,
    /// `s3:PutObjectLegalHold`
    PutObjectLegalHold,
    /// `s3:PutObjectRetention`
    PutObjectRetention,
    /// `s3:PutObjectTagging`
    PutObjectTagging,
    /// `s3:RestoreObject`
    RestoreObject,
}

impl Action for ObjectSetting {
    type Of = Object;

    fn name(self) -> &'static str {
        match self {
            Self::BypassGovernanceRetention => "s3:BypassGovernanceRetention",
            Self::DeleteObjectTagging => "s3:DeleteObjectTagging",
            Self::GetObjectAcl => "s3:GetObjectAcl",
            Self::GetObjectLegalHold => "s3:GetObjectLegalHold",
            Self::GetObjectRetention => "s3:GetObjectRetention",
            Self::GetObjectTagging => "s3:GetObjectTagging",
            Self::PutObjectAcl => "s3:PutObjectAcl",
            Self::PutObjectLegalHold => "s3:PutObjectLegalHold",
            Self::PutObjectRetention => "s3:PutObjectRetention",
            Self::PutObjectTagging => "s3:PutObjectTagging",
            Self::RestoreObject => "s3:RestoreObject",
        }
    }

    fn name_of_version(self) -> &'static str {
        match self {
            Self::DeleteObjectTagging => "s3:DeleteObjectVersionTagging",
            Self::GetObjectAcl => "s3:GetObjectVersionAcl",
            Self::GetObjectTagging => "s3:GetObjectVersionTagging",
            Self::PutObjectAcl => "s3:PutObjectVersionAcl",
            Self::PutObjectTagging => "s3:PutObjectVersionTagging",
            Self::BypassGovernanceRetention
            | Self::GetObjectLegalHold
            | Self::GetObjectRetention
            | Self::PutObjectLegalHold
            | Self::PutObjectRetention
            | Self::RestoreObject => self.name(),
        }
    }
}
