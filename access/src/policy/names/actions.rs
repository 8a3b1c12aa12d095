//! The names of actions, and sets of them.
//!
//! The table has the names that this store asks about, and all others that Amazon S3 has, because
//! tools write them: they are accepted, and no request needs them yet. Names are compared without
//! case, as AWS does. A pattern such as `s3:Get*` becomes the set of names that it matches when a
//! policy is compiled, so a decision only tests one bit.

use std::collections::HashMap;
use std::sync::LazyLock;

/// What an action applies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::policy) enum On {
    /// A bucket.
    Bucket,
    /// An object.
    Object,
    /// An account, its users, a bucket that does not exist yet, or what this store does not have.
    Other,
}

/// Declares the table: the service, what the actions apply to, and their names.
macro_rules! actions {
    ($($service:literal on $on:ident: $($name:ident)+;)+) => {
        const ACTIONS: &[(&str, On)] = &[
            $($((concat!($service, ":", stringify!($name)), On::$on),)+)+
        ];
    };
}

actions! {
    "s3" on Object:
        AbortMultipartUpload BypassGovernanceRetention DeleteObject DeleteObjectAnnotation
        DeleteObjectTagging DeleteObjectVersion DeleteObjectVersionAnnotation
        DeleteObjectVersionTagging GetObject GetObjectAcl GetObjectAnnotation GetObjectAttributes
        GetObjectLegalHold GetObjectRetention GetObjectTagging GetObjectTorrent GetObjectVersion
        GetObjectVersionAcl GetObjectVersionAnnotation GetObjectVersionAnnotationForReplication
        GetObjectVersionAttributes GetObjectVersionForReplication GetObjectVersionTagging
        GetObjectVersionTorrent InitiateReplication ListMultipartUploadParts ListObjectAnnotations
        ListObjectVersionAnnotations ObjectOwnerOverrideToBucketOwner PutObject PutObjectAcl
        PutObjectAnnotation PutObjectLegalHold PutObjectRetention PutObjectTagging
        PutObjectVersionAcl PutObjectVersionAnnotation PutObjectVersionTagging ReplicateDelete
        ReplicateObject ReplicateObjectAnnotation ReplicateTags RestoreObject
        UpdateObjectEncryption;
    "s3" on Bucket:
        CreateBucketMetadataTableConfiguration DeleteBucket DeleteBucketMetadataTableConfiguration
        DeleteBucketPolicy DeleteBucketWebsite
        GetAccelerateConfiguration GetAnalyticsConfiguration GetBucketAbac GetBucketAcl
        GetBucketCORS GetBucketLocation GetBucketLogging GetBucketMetadataTableConfiguration
        GetBucketNotification GetBucketObjectLockConfiguration GetBucketOwnershipControls
        GetBucketPolicy GetBucketPolicyStatus GetBucketPublicAccessBlock GetBucketRequestPayment
        GetBucketTagging GetBucketVersioning GetBucketWebsite GetEncryptionConfiguration
        GetIntelligentTieringConfiguration GetInventoryConfiguration GetLifecycleConfiguration
        GetMetricsConfiguration GetReplicationConfiguration ListBucket ListBucketMultipartUploads
        ListBucketVersions ListTagsForResource PauseReplication PutAccelerateConfiguration
        PutAnalyticsConfiguration PutBucketAbac PutBucketAcl PutBucketCORS PutBucketLogging
        PutBucketNotification PutBucketObjectLockConfiguration PutBucketOwnershipControls
        PutBucketPolicy PutBucketPublicAccessBlock PutBucketRequestPayment PutBucketTagging
        PutBucketVersioning PutBucketWebsite PutEncryptionConfiguration
        PutIntelligentTieringConfiguration PutInventoryConfiguration PutLifecycleConfiguration
        PutMetricsConfiguration PutReplicationConfiguration TagResource UntagResource
        UpdateBucketMetadataAnnotationTableConfiguration
        UpdateBucketMetadataInventoryTableConfiguration
        UpdateBucketMetadataJournalTableConfiguration;
    // CreateBucket is here because it does nothing to a bucket that exists.
    "s3" on Other:
        AllowVendedLogDeliveryForResource AssociateAccessGrantsIdentityCenter CreateAccessGrant
        CreateAccessGrantsInstance CreateAccessGrantsLocation CreateAccessPoint
        CreateAccessPointForObjectLambda CreateBucket CreateJob CreateMultiRegionAccessPoint
        CreateStorageLensGroup DeleteAccessGrant DeleteAccessGrantsInstance
        DeleteAccessGrantsInstanceResourcePolicy DeleteAccessGrantsLocation DeleteAccessPoint
        DeleteAccessPointForObjectLambda DeleteAccessPointPolicy
        DeleteAccessPointPolicyForObjectLambda DeleteJobTagging DeleteMultiRegionAccessPoint
        DeleteStorageLensConfiguration DeleteStorageLensConfigurationTagging DeleteStorageLensGroup
        DescribeJob DescribeMultiRegionAccessPointOperation DissociateAccessGrantsIdentityCenter
        GetAccessGrant GetAccessGrantsInstance GetAccessGrantsInstanceForPrefix
        GetAccessGrantsInstanceResourcePolicy GetAccessGrantsLocation GetAccessPoint
        GetAccessPointConfigurationForObjectLambda GetAccessPointForObjectLambda
        GetAccessPointPolicy GetAccessPointPolicyForObjectLambda GetAccessPointPolicyStatus
        GetAccessPointPolicyStatusForObjectLambda GetAccountPublicAccessBlock GetDataAccess
        GetJobTagging GetMultiRegionAccessPoint GetMultiRegionAccessPointPolicy
        GetMultiRegionAccessPointPolicyStatus GetMultiRegionAccessPointRoutes
        GetStorageLensConfiguration GetStorageLensConfigurationTagging GetStorageLensDashboard
        GetStorageLensGroup ListAccessGrants ListAccessGrantsInstances ListAccessGrantsLocations
        ListAccessPoints ListAccessPointsForObjectLambda ListAllMyBuckets ListCallerAccessGrants
        ListJobs ListMultiRegionAccessPoints ListStorageLensConfigurations ListStorageLensGroups
        PutAccessGrantsInstanceResourcePolicy PutAccessPointConfigurationForObjectLambda
        PutAccessPointPolicy PutAccessPointPolicyForObjectLambda PutAccessPointPublicAccessBlock
        PutAccountPublicAccessBlock PutJobTagging PutMultiRegionAccessPointPolicy
        PutStorageLensConfiguration PutStorageLensConfigurationTagging
        SubmitMultiRegionAccessPointRoutes UpdateAccessGrantsLocation UpdateJobPriority
        UpdateJobStatus UpdateStorageLensGroup;
    "coffer" on Bucket: EmptyBucket ListBucketSweeps ReceiveReplicas SetBucketCompression;
    "coffer" on Object: BypassRepository;
    "coffer" on Other: AdministerRepository DeletePackage DiscussPackage PublishPackage ReadPackage;
    // CreateShare is here because an Allow of it opens nothing in a bucket.
    "coffer" on Other: CancelJob CreateShare ListJobs ListShares RevokeShare;
    "coffer" on Other: AddDrive BeginScrub CancelBackupJob CancelDrain CancelScrub CreateBackup
        CreateSignInLink DrainDrive GetOverview ListAuditEntries ListBackups ListMetrics
        ListSessions ListSettings RestoreBucket RevokeSession SetBackupRemote SetPace
        VerifyBackups;
    "coffer" on Other: CancelNodeDrain DrainNode ListUnreadableObjects ReadmitNode RemoveNode
        SetParity;
    "coffer" on Other: CreateEncryptionKey DeleteEncryptionKey ListEncryptionKeys
        RotateEncryptionKey UpdateEncryptionKey;
    "coffer" on Other: ConfigureAlerts RunDiagnostics SilenceAlerts TraceRequests;
    "coffer" on Other: CreateTarget DeleteTarget ImportBuckets ListTargets UpdateTarget UseTarget;
    "coffer" on Other: ApproveUpstream;
    "coffer" on Other: ListTiers ManageTiers;
    "coffer" on Other: ListSigningKeys RotateSigningKey;
    "coffer" on Other: GetStoreKeyStatus ManageSite RotateRootKey RotateStoreKey;
    "sts" on Other: AssumeRoleWithWebIdentity GetFederationToken;
    "iam" on Other: GetAccountSummary GetOpenIDConnectProvider;
    // No request needs any but the first. Tools write the others into policies.
    "sts" on Other: AssumeRole GetCallerIdentity GetSessionToken SetSourceIdentity TagSession;
    "iam" on Other:
        AttachRolePolicy CreateRole DeleteRole DeleteRolePolicy DetachRolePolicy GetRole
        GetRolePolicy ListAttachedRolePolicies ListRolePolicies ListRoles PutRolePolicy
        UpdateAssumeRolePolicy UpdateRole;
    "coffer" on Other: ListAuditFiles SetBucketAudit;
    "coffer" on Other: ListLimits SetBucketQuota SetRateLimit;
    // Only the IAM API has these.
    "iam" on Other:
        DeleteGroupPolicy DeletePolicyVersion DeleteUserPolicy GetGroupPolicy GetLoginProfile
        GetUserPolicy ListGroupPolicies ListInstanceProfilesForRole ListMFADevices ListPolicyTags
        ListPolicyVersions ListRoleTags ListSSHPublicKeys ListServiceSpecificCredentials
        ListSigningCertificates ListUserPolicies ListUserTags ListVirtualMFADevices PutGroupPolicy
        PutUserPolicy SetDefaultPolicyVersion TagPolicy TagRole TagUser UntagPolicy UntagRole
        UntagUser UpdateRoleDescription ListOpenIDConnectProviders;
    // What the administration of users, groups, policies and keys needs.
    "iam" on Other:
        AddUserToGroup AttachGroupPolicy AttachUserPolicy ChangePassword CreateAccessKey CreateGroup
        CreateLoginProfile CreatePolicy CreatePolicyVersion CreateUser DeleteAccessKey DeleteGroup
        DeleteLoginProfile DeletePolicy DeleteUser DetachGroupPolicy DetachUserPolicy
        GetAccessKeyLastUsed GetGroup GetPolicy GetPolicyVersion GetUser ListAccessKeys
        ListAttachedGroupPolicies ListAttachedUserPolicies ListEntitiesForPolicy ListGroups
        ListGroupsForUser ListPolicies ListUsers RemoveUserFromGroup SimulatePrincipalPolicy
        UpdateAccessKey UpdateGroup UpdateLoginProfile UpdateUser DeactivateMFADevice;
}

/// An action that policies know.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ActionName(usize);

impl ActionName {
    /// The action with exactly this name, such as `s3:GetObject`.
    pub fn find(name: &str) -> Option<Self> {
        // Each request is looked up, and the table is long.
        static BY_NAME: LazyLock<HashMap<&str, ActionName>> =
            LazyLock::new(|| ActionName::all().map(|action| (action.as_str(), action)).collect());
        BY_NAME.get(name).copied()
    }

    /// All actions.
    pub fn all() -> impl Iterator<Item = Self> {
        (0..ACTIONS.len()).map(Self)
    }

    /// Whether its resources are all S3 ARNs.
    pub(in crate::policy) fn is_of_s3(self) -> bool {
        self.as_str().starts_with("s3:") || self.as_str() == "coffer:CreateShare"
    }

    /// Its name, such as `s3:GetObject`.
    pub fn as_str(self) -> &'static str {
        ACTIONS[self.0].0
    }
}

/// A name, prepared so that matching takes one step for each byte of the pattern. Any user can have
/// 20 KiB of patterns compared with all names, and a session policy is compiled for each request.
struct Letters {
    /// For each letter, one bit for each position at which the name has it.
    positions: [u64; 28],
    len: usize,
}

impl Letters {
    fn of(name: &str) -> Self {
        let mut positions = [0; 28];
        for (at, byte) in name.bytes().enumerate() {
            positions[Self::index(byte).expect("names have no other characters")] |= 1 << at;
        }
        Self { positions, len: name.len() }
    }

    fn index(byte: u8) -> Option<usize> {
        match byte.to_ascii_lowercase() {
            letter @ b'a'..=b'z' => Some(usize::from(letter - b'a')),
            b':' => Some(26),
            b'3' => Some(27),
            _ => None,
        }
    }

    fn matches(&self, pattern: &str) -> bool {
        // Bit n says that the pattern so far matches the first n letters.
        let reached = pattern.bytes().try_fold(1_u64, |reached, byte| {
            let next = match byte {
                b'*' => u64::MAX << reached.trailing_zeros(),
                b'?' => reached << 1,
                _ => (reached & self.positions[Self::index(byte)?]) << 1,
            };
            (next != 0).then_some(next)
        });
        reached.is_some_and(|reached| reached & (1 << self.len) != 0)
    }
}

const WORDS: usize = ACTIONS.len().div_ceil(64);

/// A set of actions, one bit for each.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::policy) struct ActionSet([u64; WORDS]);

impl ActionSet {
    /// The actions that apply to buckets.
    pub(in crate::policy) const ON_BUCKETS: Self = Self::on(On::Bucket);
    /// The actions that apply to objects.
    pub(in crate::policy) const ON_OBJECTS: Self = Self::on(On::Object);

    const fn on(wanted: On) -> Self {
        let mut set = [0; WORDS];
        let mut at = 0;
        while at < ACTIONS.len() {
            if ACTIONS[at].1 as u8 == wanted as u8 {
                set[at / 64] |= 1 << (at % 64);
            }
            at += 1;
        }
        Self(set)
    }

    /// The actions that a pattern such as `s3:Get*` matches, if there are any.
    pub(in crate::policy) fn matching(pattern: &str) -> Option<Self> {
        static LETTERS: LazyLock<Vec<Letters>> =
            LazyLock::new(|| ACTIONS.iter().map(|(name, _)| Letters::of(name)).collect());
        ActionName::find(pattern).map(Self::only).or_else(|| {
            Some(Self::of(|action| LETTERS[action.0].matches(pattern))).filter(|it| !it.is_empty())
        })
    }

    /// The set of one action.
    pub(in crate::policy) fn only(action: ActionName) -> Self {
        let mut set = Self::default();
        set.0[action.0 / 64] = 1 << (action.0 % 64);
        set
    }

    /// The actions for which `belongs` is true.
    pub(in crate::policy) fn of(belongs: impl Fn(ActionName) -> bool) -> Self {
        let mut set = Self::default();
        for action in ActionName::all().filter(|action| belongs(*action)) {
            set.0[action.0 / 64] |= 1 << (action.0 % 64);
        }
        set
    }

    pub(in crate::policy) fn has(&self, action: ActionName) -> bool {
        self.0[action.0 / 64] & (1 << (action.0 % 64)) != 0
    }

    pub(in crate::policy) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// The actions that are in this set or in the other one.
    #[must_use]
    pub(in crate::policy) fn or(self, other: Self) -> Self {
        Self(std::array::from_fn(|word| self.0[word] | other.0[word]))
    }

    /// The actions that are in both sets.
    #[must_use]
    pub(in crate::policy) fn and(self, other: Self) -> Self {
        Self(std::array::from_fn(|word| self.0[word] & other.0[word]))
    }

    /// The actions that are in this set and not in the other one.
    #[must_use]
    pub(in crate::policy) fn without(self, other: Self) -> Self {
        Self(std::array::from_fn(|word| self.0[word] & !other.0[word]))
    }

    /// The actions that are not in this set.
    #[must_use]
    pub(in crate::policy) fn inverted(self) -> Self {
        Self::of(|action| !self.has(action))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_name_is_there_once() {
        let mut names: Vec<_> = ACTIONS.iter().map(|(name, _)| name.to_lowercase()).collect();
        names.sort_unstable();
        names.dedup();
        assert_eq!(names.len(), ACTIONS.len());
    }

    #[test]
    fn wildcards_match_without_case_and_must_match_something() {
        let set = ActionSet::matching("S3:getobject*").expect("known");
        assert!(set.has(ActionName::find("s3:GetObjectAcl").expect("known")));
        assert!(!set.has(ActionName::find("s3:PutObject").expect("known")));
        assert_eq!(ActionSet::matching("*").expect("known").inverted(), ActionSet::default());
        for unknown in ["s3:GetObjects", "ec2:*", "s3:GetObject?", "", &"?".repeat(70)] {
            assert_eq!(ActionSet::matching(unknown), None, "{unknown}");
        }
        for action in ActionName::all() {
            assert!(action.as_str().len() < 64, "each position needs a bit");
            let upper = action.as_str().to_ascii_uppercase();
            assert_eq!(ActionSet::matching(&upper), Some(ActionSet::only(action)));
        }
    }
}
