//! The actions that can be allowed, with their names in policies. Each action in the table below is
//! a type of its own, so that the method for one action does not accept the proof for another.
//!
//! To add one, add a line to the table, and a method to [`crate::Store`] that requires its proof.

mod iam;
mod setting;

use std::fmt;

pub use iam::IamAction;
pub use setting::{BucketSetting, ObjectSetting};

/// Marks actions on the store as a whole, on the list of an account's buckets, and on its people.
#[derive(Debug)]
pub enum Service {}
/// Marks actions on a bucket.
#[derive(Debug)]
pub enum Bucket {}
/// Marks actions on an object.
#[derive(Debug)]
pub enum Object {}
/// Marks actions on a package, or on a repository as a whole.
#[derive(Debug)]
pub enum Package {}

/// An action that can be allowed.
pub trait Action: Copy + fmt::Debug {
    /// What kind of resource it applies to: [`Service`], [`Bucket`], [`Object`] or [`Package`].
    type Of;

    /// Its name in policies.
    fn name(self) -> &'static str;

    /// Its name in policies if the request names a version of the object.
    fn name_of_version(self) -> &'static str {
        self.name()
    }
}

/// Declares the actions, one on each line: the kind of resource, the name in policies, and a second
/// name if requests that name a version need another one.
macro_rules! actions {
    ($($action:ident($of:ident): $name:literal $(, $of_version:literal)?;)+) => {
        $(
            #[doc = concat!("`", $name, "`", $("; of a named version `", $of_version, "`")?)]
            #[derive(Clone, Copy, Debug, PartialEq, Eq)]
            pub struct $action;

            impl Action for $action {
                type Of = $of;

                fn name(self) -> &'static str {
                    $name
                }

                $(fn name_of_version(self) -> &'static str {
                    $of_version
                })?
            }
        )+

        #[cfg(test)]
        const NAMES: &[&str] = &[$($name, $($of_version,)?)+];
    };
}

actions! {
    ListAllMyBuckets(Service): "s3:ListAllMyBuckets";
    CreateBucket(Bucket): "s3:CreateBucket";
    DeleteBucket(Bucket): "s3:DeleteBucket";
    // Also needed to ask whether a bucket exists.
    ListBucket(Bucket): "s3:ListBucket";
    ListBucketVersions(Bucket): "s3:ListBucketVersions";
    ListBucketMultipartUploads(Bucket): "s3:ListBucketMultipartUploads";
    GetBucketLocation(Bucket): "s3:GetBucketLocation";
    GetBucketVersioning(Bucket): "s3:GetBucketVersioning";
    PutBucketVersioning(Bucket): "s3:PutBucketVersioning";
    // Drops everything in a bucket or below a prefix, versions and uploads too.
    EmptyBucket(Bucket): "coffer:EmptyBucket";
    // Lists what was dropped from a bucket and is still being swept.
    ListBucketSweeps(Bucket): "coffer:ListBucketSweeps";
    SetBucketCompression(Bucket): "coffer:SetBucketCompression";
    // Lets another store write versions with its own ids and dates.
    ReceiveReplicas(Bucket): "coffer:ReceiveReplicas";
    ReplicateObject(Object): "s3:ReplicateObject";
    ReplicateDelete(Object): "s3:ReplicateDelete";
    GetObject(Object): "s3:GetObject", "s3:GetObjectVersion";
    GetObjectAttributes(Object): "s3:GetObjectAttributes", "s3:GetObjectVersionAttributes";
    // Also needed to begin and complete uploads, and to put parts.
    PutObject(Object): "s3:PutObject";
    DeleteObject(Object): "s3:DeleteObject", "s3:DeleteObjectVersion";
    AbortMultipartUpload(Object): "s3:AbortMultipartUpload";
    ListMultipartUploadParts(Object): "s3:ListMultipartUploadParts";
    // Writes below the prefix of a repository, past the rules of its format. Only the policy of the
    // bucket can allow it.
    BypassRepository(Object): "coffer:BypassRepository";
    // Needs no Allow: users may share what they may read or write, unless a statement denies this.
    CreateShare(Object): "coffer:CreateShare";
    // Of a repository as a whole: whether anything may be done with some package in it.
    ReadPackage(Package): "coffer:ReadPackage";
    // Also needed to yank and to restore a version, and to change tags and owners.
    PublishPackage(Package): "coffer:PublishPackage";
    DeletePackage(Package): "coffer:DeletePackage";
    // Comments, stars, proposals and votes.
    DiscussPackage(Package): "coffer:DiscussPackage";
    AdministerRepository(Package): "coffer:AdministerRepository";
    // Reads the state of the server as a whole.
    GetOverview(Service): "coffer:GetOverview";
    ListMetrics(Service): "coffer:ListMetrics";
    ListSettings(Service): "coffer:ListSettings";
    AddDrive(Service): "coffer:AddDrive";
    DrainDrive(Service): "coffer:DrainDrive";
    CancelDrain(Service): "coffer:CancelDrain";
    DrainNode(Service): "coffer:DrainNode";
    CancelNodeDrain(Service): "coffer:CancelNodeDrain";
    RemoveNode(Service): "coffer:RemoveNode";
    ReadmitNode(Service): "coffer:ReadmitNode";
    SetParity(Service): "coffer:SetParity";
    ListUnreadableObjects(Service): "coffer:ListUnreadableObjects";
    TraceRequests(Service): "coffer:TraceRequests";
    RunDiagnostics(Service): "coffer:RunDiagnostics";
    // Sends alerts, which name buckets and objects of all accounts, to a place that the caller chooses.
    ConfigureAlerts(Service): "coffer:ConfigureAlerts";
    SilenceAlerts(Service): "coffer:SilenceAlerts";
    ListLimits(Service): "coffer:ListLimits";
    // Of any account's bucket. It is an action on the server, so that no tenant lifts its own quota.
    SetBucketQuota(Service): "coffer:SetBucketQuota";
    SetRateLimit(Service): "coffer:SetRateLimit";
    SetPace(Service): "coffer:SetPace";
    BeginScrub(Service): "coffer:BeginScrub";
    CancelScrub(Service): "coffer:CancelScrub";
    ListBackups(Service): "coffer:ListBackups";
    // Copies everything of all accounts to a place that the caller chooses.
    CreateBackup(Service): "coffer:CreateBackup";
    VerifyBackups(Service): "coffer:VerifyBackups";
    RestoreBucket(Service): "coffer:RestoreBucket";
    CancelBackupJob(Service): "coffer:CancelBackupJob";
    SetBackupRemote(Service): "coffer:SetBackupRemote";
    ListTargets(Service): "coffer:ListTargets";
    CreateTarget(Service): "coffer:CreateTarget";
    UpdateTarget(Service): "coffer:UpdateTarget";
    DeleteTarget(Service): "coffer:DeleteTarget";
    ListTiers(Service): "coffer:ListTiers";
    // Sends the data of all accounts to a place that the caller chooses.
    ManageTiers(Service): "coffer:ManageTiers";
    // Makes the server send requests to a target, with the target's credentials.
    UseTarget(Service): "coffer:UseTarget";
    // Writes versions with the ids and dates of another store. Each write needs its usual permissions too.
    ImportBuckets(Service): "coffer:ImportBuckets";
    // Lets a repository connect to private addresses, or send an environment variable of the server.
    ApproveUpstream(Service): "coffer:ApproveUpstream";
    ListAuditEntries(Service): "coffer:ListAuditEntries";
    ListAuditFiles(Service): "coffer:ListAuditFiles";
    SetBucketAudit(Service): "coffer:SetBucketAudit";
    ListSessions(Service): "coffer:ListSessions";
    RevokeSession(Service): "coffer:RevokeSession";
    // Makes a link that signs in whoever asked for it.
    CreateSignInLink(Service): "coffer:CreateSignInLink";
    // Jobs and share links of other users; one's own need no permission.
    ListJobs(Service): "coffer:ListJobs";
    CancelJob(Service): "coffer:CancelJob";
    ListShares(Service): "coffer:ListShares";
    RevokeShare(Service): "coffer:RevokeShare";
    ListEncryptionKeys(Service): "coffer:ListEncryptionKeys";
    CreateEncryptionKey(Service): "coffer:CreateEncryptionKey";
    RotateEncryptionKey(Service): "coffer:RotateEncryptionKey";
    // Enables and disables a key.
    UpdateEncryptionKey(Service): "coffer:UpdateEncryptionKey";
    // Also needed to schedule and to cancel a deletion.
    DeleteEncryptionKey(Service): "coffer:DeleteEncryptionKey";
    ListUsers(Service): "iam:ListUsers";
    GetUser(Service): "iam:GetUser";
    CreateUser(Service): "iam:CreateUser";
    // Also needed to lock a user out.
    UpdateUser(Service): "iam:UpdateUser";
    DeleteUser(Service): "iam:DeleteUser";
    // Gives a first password.
    CreateLoginProfile(Service): "iam:CreateLoginProfile";
    // Gives somebody else another password.
    UpdateLoginProfile(Service): "iam:UpdateLoginProfile";
    // Every user may change the own password, unless a statement denies it.
    ChangePassword(Service): "iam:ChangePassword";
    // Removes a user's second factor without a code.
    DeactivateMfaDevice(Service): "iam:DeactivateMFADevice";
    AttachUserPolicy(Service): "iam:AttachUserPolicy";
    DetachUserPolicy(Service): "iam:DetachUserPolicy";
    ListGroups(Service): "iam:ListGroups";
    CreateGroup(Service): "iam:CreateGroup";
    UpdateGroup(Service): "iam:UpdateGroup";
    DeleteGroup(Service): "iam:DeleteGroup";
    AddUserToGroup(Service): "iam:AddUserToGroup";
    RemoveUserFromGroup(Service): "iam:RemoveUserFromGroup";
    AttachGroupPolicy(Service): "iam:AttachGroupPolicy";
    DetachGroupPolicy(Service): "iam:DetachGroupPolicy";
    ListPolicies(Service): "iam:ListPolicies";
    GetPolicy(Service): "iam:GetPolicy";
    CreatePolicy(Service): "iam:CreatePolicy";
    CreatePolicyVersion(Service): "iam:CreatePolicyVersion";
    DeletePolicy(Service): "iam:DeletePolicy";
    SimulatePrincipalPolicy(Service): "iam:SimulatePrincipalPolicy";
    ListAccessKeys(Service): "iam:ListAccessKeys";
    CreateAccessKey(Service): "iam:CreateAccessKey";
    UpdateAccessKey(Service): "iam:UpdateAccessKey";
    DeleteAccessKey(Service): "iam:DeleteAccessKey";
    ListRoles(Service): "iam:ListRoles";
    GetRole(Service): "iam:GetRole";
    CreateRole(Service): "iam:CreateRole";
    UpdateRole(Service): "iam:UpdateRole";
    UpdateAssumeRolePolicy(Service): "iam:UpdateAssumeRolePolicy";
    DeleteRole(Service): "iam:DeleteRole";
    AttachRolePolicy(Service): "iam:AttachRolePolicy";
    DetachRolePolicy(Service): "iam:DetachRolePolicy";
    PutRolePolicy(Service): "iam:PutRolePolicy";
    DeleteRolePolicy(Service): "iam:DeleteRolePolicy";
    GetRolePolicy(Service): "iam:GetRolePolicy";
    ListRolePolicies(Service): "iam:ListRolePolicies";
    ListAttachedRolePolicies(Service): "iam:ListAttachedRolePolicies";
    // The trust policy of the role has to allow it too.
    AssumeRole(Service): "sts:AssumeRole";
    GetFederationToken(Service): "sts:GetFederationToken";
    ListSigningKeys(Service): "coffer:ListSigningKeys";
    RotateSigningKey(Service): "coffer:RotateSigningKey";
    GetStoreKeyStatus(Service): "coffer:GetStoreKeyStatus";
    RotateStoreKey(Service): "coffer:RotateStoreKey";
    RotateRootKey(Service): "coffer:RotateRootKey";
    // Pairs, promotes and unpairs. A standby receives the data and the secrets of all accounts.
    ManageSite(Service): "coffer:ManageSite";
}

/// The names of the actions on a [`Package`].
pub const ON_PACKAGES: [&str; 5] = [
    "coffer:ReadPackage",
    "coffer:PublishPackage",
    "coffer:DeletePackage",
    "coffer:DiscussPackage",
    "coffer:AdministerRepository",
];

/// The actions that change what is in a repository.
pub trait ChangesPackages: Action<Of = Package> {}

impl ChangesPackages for PublishPackage {}
impl ChangesPackages for DeletePackage {}
impl ChangesPackages for DiscussPackage {}
impl ChangesPackages for AdministerRepository {}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::policy::ActionName;

    #[test]
    fn every_name_is_that_of_one_action() {
        let mut names = NAMES.to_vec();
        names.sort_unstable();
        names.dedup();
        assert_eq!(names.len(), NAMES.len());
        let services = ["s3:", "coffer:", "iam:", "sts:"];
        assert!(names.iter().all(|name| services.iter().any(|of| name.starts_with(of))));
    }

    #[test]
    fn policies_know_every_name() {
        let objects = [
            ObjectSetting::BypassGovernanceRetention,
            ObjectSetting::DeleteObjectTagging,
            ObjectSetting::GetObjectAcl,
            ObjectSetting::GetObjectLegalHold,
            ObjectSetting::GetObjectRetention,
            ObjectSetting::GetObjectTagging,
            ObjectSetting::PutObjectAcl,
            ObjectSetting::PutObjectLegalHold,
            ObjectSetting::PutObjectRetention,
            ObjectSetting::PutObjectTagging,
            ObjectSetting::RestoreObject,
        ];
        let objects = objects.iter().flat_map(|action| [action.name(), action.name_of_version()]);
        for name in NAMES.iter().chain(setting::NAMES).copied().chain(objects) {
            assert!(
                ActionName::find(name).is_some(),
                "{name} is missing in policy/names/actions.rs"
            );
        }
    }

    #[test]
    fn a_named_version_has_its_own_name() {
        assert_eq!(DeleteObject.name(), "s3:DeleteObject");
        assert_eq!(DeleteObject.name_of_version(), "s3:DeleteObjectVersion");
        assert_eq!(PutObject.name_of_version(), "s3:PutObject");
    }
}
