//! What an endpoint is, and the table of all endpoints. The server's routes, the console's client,
//! the command line and the matrix of the tests are made from it.
//!
//! An endpoint is the type of its request. Its fields are the body of a POST or PUT, and the query
//! of a GET or DELETE; a type without fields sends neither.
//!
//! Invariants: no two lines have the same method and path; a path has at most one placeholder, and
//! its value has only characters that are not encoded in paths.

use coffer_types::package::{Checked, Package};
use coffer_types::{
    AccessKeyId, BucketName, GroupName, PolicyName, RepositoryName, SessionId, UserName,
};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::access_key::{
    AccessKey, AccessKeys, ChangeAccessKey, CreateAccessKey, DeleteAccessKey, ListAccessKeys,
    NewAccessKey,
};
use crate::audit::{AuditEntries, ListAuditEntries};
use crate::backup::{
    BackupJob, BackupState, Backups, CancelBackupJob, CreateBackup, GetBackupState, ListBackups,
    RestoreBucket, SetBackupRemote, VerifyBackups,
};
use crate::bucket::{
    Bucket, Buckets, CreateBucket, DeleteBucket, Emptied, EmptyBucket, GetBucket, ListBuckets,
    ListSweeps, SetVersioning, Sweeps,
};
use crate::drives::{AddDrive, CancelDrain, Drain, DrainDrive, Drives, ListDrives, SetPace};
use crate::metrics::{ListMetrics, Metrics};
use crate::object::{
    DeleteObjects, Deleted, ListObjects, ListParts, ListUploads, ListVersions, Objects, Parts,
    RestoreVersion, Uploads, Version, Versions,
};
use crate::overview::{GetOverview, Overview};
use crate::package::{
    ChangeRepository, CreateRepository, DeletePackage, DeleteRepository, GetPackage, ListPackages,
    ListRepositories, Packages, PurgeRepository, ReindexRepository, Repositories, Repository,
    RestorePackage, VerifyRepository, YankPackage,
};
use crate::policy::{
    Actions, ChangePolicy, CheckPolicy, CheckedPolicy, CreatePolicy, DeletePolicy, GetPolicy,
    ListActions, ListPolicies, ListReaders, Policies, Policy, Readers, TriedAccess, TryAccess,
};
use crate::scrub::{BeginScrub, CancelScrub, GetScrub, Scrub};
use crate::session::{
    CreateSignInLink, GetMe, ListSessions, Me, RevokeSession, Sessions, SignIn, SignInByLink,
    SignInLink, SignOut,
};
use crate::setting::{ListSettings, Settings};
use crate::user::{
    ChangeGroup, ChangePassword, ChangeUser, CreateGroup, CreateUser, DeleteGroup, DeleteUser,
    GetUser, Group, Groups, ListGroups, ListUsers, SetPassword, User, Users,
};

/// What all paths of the API begin with.
pub const ROOT: &str = "/api/";

/// The HTTP method of an endpoint.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Method {
    /// Reads.
    Get,
    /// Creates, or does something.
    Post,
    /// Replaces.
    Put,
    /// Removes.
    Delete,
}

impl Method {
    /// The method as written in a request.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Get => "GET",
            Self::Post => "POST",
            Self::Put => "PUT",
            Self::Delete => "DELETE",
        }
    }

    /// Whether the fields of a request are its body, and not its query.
    pub const fn has_body(self) -> bool {
        matches!(self, Self::Post | Self::Put)
    }
}

/// Who may call an endpoint.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Needs {
    /// Anybody: it is for signing in.
    Nothing,
    /// Whoever is signed in, or signs the request.
    Sender,
    /// Whoever may do this, by its name in policies.
    Action(&'static str),
}

impl Me {
    /// Whether a call that needs this may succeed, so that it is worth offering.
    pub fn meets(&self, needs: Needs) -> bool {
        match needs {
            Needs::Action(action) => self.may.iter().any(|may| may == action),
            Needs::Nothing | Needs::Sender => true,
        }
    }
}

/// One line of the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Line {
    /// The name of its type.
    pub name: &'static str,
    /// Its method.
    pub method: Method,
    /// Its path, with a placeholder such as `{bucket}`.
    pub path: &'static str,
    /// The status of a success.
    pub status: u16,
    /// Who may call it.
    pub needs: Needs,
    /// What it does.
    pub about: &'static str,
}

/// An endpoint: the type of its request.
pub trait Endpoint: Serialize + DeserializeOwned + Send + 'static {
    /// Its line in the table.
    const LINE: Line;
    /// What the placeholder in its path stands for; `()` without one.
    type At: At;
    /// The body of a success; `()` for none.
    type Answer: Serialize + DeserializeOwned + Send + 'static;
}

/// The value of a placeholder.
pub trait At: Sized + Send + 'static {
    /// The kind of the problem if it does not parse.
    const INVALID: &'static str;
    /// As it stands in a path.
    fn in_path(&self) -> &str;
    /// From a path; an error says what is wrong.
    fn from_path(text: &str) -> Result<Self, String>;
}

impl At for () {
    const INVALID: &'static str = "invalid-path";

    fn in_path(&self) -> &'static str {
        ""
    }

    fn from_path(_text: &str) -> Result<Self, String> {
        Ok(())
    }
}

/// Implements [`At`] for names and ids: the kind of the problem if one does not parse.
macro_rules! placeholders {
    ($($name:ident: $invalid:literal;)+) => {
        $(impl At for $name {
            const INVALID: &'static str = $invalid;

            fn in_path(&self) -> &str {
                self.as_str()
            }

            fn from_path(text: &str) -> Result<Self, String> {
                Self::parse(text).map_err(|error| error.to_string())
            }
        })+
    };
}

placeholders! {
    AccessKeyId: "invalid-access-key";
    BucketName: "invalid-bucket-name";
    GroupName: "invalid-group-name";
    PolicyName: "invalid-policy-name";
    RepositoryName: "invalid-repository-name";
    SessionId: "invalid-session-id";
    UserName: "invalid-user-name";
}

/// Whether values of a type have anything to send.
pub const fn has_fields<T>() -> bool {
    size_of::<T>() > 0
}

/// The path of a request, with its query.
pub fn target<E: Endpoint>(at: &E::At, request: &E) -> String {
    let (before, rest) = E::LINE.path.split_once('{').unwrap_or((E::LINE.path, ""));
    let (_, after) = rest.split_once('}').unwrap_or_default();
    let path = format!("{before}{}{after}", at.in_path());
    if E::LINE.method.has_body() || !has_fields::<E>() {
        return path;
    }
    let query = serde_urlencoded::to_string(request).expect("queries have flat fields");
    if query.is_empty() { path } else { format!("{path}?{query}") }
}

/// The body of a request; empty if it has none.
pub fn body<E: Endpoint>(request: &E) -> Vec<u8> {
    if E::LINE.method.has_body() && has_fields::<E>() {
        serde_json::to_vec(request).expect("plain fields always become JSON")
    } else {
        Vec::new()
    }
}

macro_rules! endpoints {
    ($($name:ident: $method:ident $path:literal, $at:ty => $status:literal $answer:ty,
        $needs:expr, $about:literal;)+) => {
        $(impl Endpoint for $name {
            const LINE: Line = Line {
                name: stringify!($name),
                method: Method::$method,
                path: $path,
                status: $status,
                needs: $needs,
                about: $about,
            };
            type At = $at;
            type Answer = $answer;
        })+

        /// All endpoints.
        pub const ENDPOINTS: &[Line] = &[$(<$name as Endpoint>::LINE),+];
    };
}

endpoints! {
    SignIn: Post "/api/v1/session", () => 200 Me,
        Needs::Nothing, "Signs in with a name and a password, or an access key and its secret";
    SignInByLink: Post "/api/v1/session/link", () => 200 Me,
        Needs::Nothing, "Signs in with the secret of a link, once";
    SignOut: Delete "/api/v1/session", () => 204 (),
        Needs::Sender, "Ends the session that the request belongs to";
    GetMe: Get "/api/v1/me", () => 200 Me,
        Needs::Sender, "Who is asking, and what they may do";
    GetOverview: Get "/api/v1/overview", () => 200 Overview,
        Needs::Action("coffer:GetOverview"), "Health, capacity, traffic, and what needs somebody";
    ListMetrics: Get "/api/v1/metrics", () => 200 Metrics,
        Needs::Action("coffer:ListMetrics"), "S3 requests of the last hour, day or month";
    ListSettings: Get "/api/v1/settings", () => 200 Settings,
        Needs::Action("coffer:ListSettings"), "Every setting, with its value and its source";
    ListDrives: Get "/api/v1/drives", () => 200 Drives,
        Needs::Action("coffer:GetOverview"), "The drives, and how well they protect what is stored";
    AddDrive: Post "/api/v1/drives", () => 204 (),
        Needs::Action("coffer:AddDrive"), "Takes an empty folder into service";
    DrainDrive: Post "/api/v1/drives/drain", () => 202 Drain,
        Needs::Action("coffer:DrainDrive"), "Begins to move everything off a drive";
    CancelDrain: Post "/api/v1/drives/cancel-drain", () => 204 (),
        Needs::Action("coffer:CancelDrain"), "Keeps a drive that is being drained";
    SetPace: Post "/api/v1/drives/pace", () => 204 (),
        Needs::Action("coffer:SetPace"), "Slows down, speeds up or pauses the moving of shards";
    GetScrub: Get "/api/v1/scrub", () => 200 Scrub,
        Needs::Action("coffer:GetOverview"), "The last pass of the scrub, and the running one";
    BeginScrub: Post "/api/v1/scrub", () => 202 Scrub,
        Needs::Action("coffer:BeginScrub"), "Begins to read all that is stored, to find damage";
    CancelScrub: Delete "/api/v1/scrub", () => 204 (),
        Needs::Action("coffer:CancelScrub"), "Ends the running pass of the scrub";
    GetBackupState: Get "/api/v1/backups/state", () => 200 BackupState,
        Needs::Action("coffer:ListBackups"), "The schedule of backups, and the last jobs";
    ListBackups: Get "/api/v1/backups", () => 200 Backups,
        Needs::Action("coffer:ListBackups"), "The backups in a target, the newest first";
    CreateBackup: Post "/api/v1/backups", () => 202 BackupJob,
        Needs::Action("coffer:CreateBackup"), "Begins a backup of the whole store";
    VerifyBackups: Post "/api/v1/backups/verify", () => 202 BackupJob,
        Needs::Action("coffer:VerifyBackups"), "Begins to read every byte of a target";
    RestoreBucket: Post "/api/v1/backups/restore", () => 202 BackupJob,
        Needs::Action("coffer:RestoreBucket"), "Begins to bring a bucket back from a backup";
    CancelBackupJob: Delete "/api/v1/backups/job", () => 204 (),
        Needs::Action("coffer:CancelBackupJob"), "Stops a backup, a verification or a restore";
    SetBackupRemote: Put "/api/v1/backups/remote", () => 204 (),
        Needs::Action("coffer:SetBackupRemote"), "Sets the endpoint and the key of s3:// targets";
    ListAuditEntries: Get "/api/v1/audit", () => 200 AuditEntries,
        Needs::Action("coffer:ListAuditEntries"), "Who did what in the account, the newest first";
    ListSessions: Get "/api/v1/sessions", () => 200 Sessions,
        Needs::Action("coffer:ListSessions"), "The sessions of the account, the last used first";
    RevokeSession: Delete "/api/v1/sessions/{session}", SessionId => 204 (),
        Needs::Action("coffer:RevokeSession"), "Ends a session at once";
    CreateSignInLink: Post "/api/v1/signin-links", () => 201 SignInLink,
        Needs::Action("coffer:CreateSignInLink"), "Makes a link that signs in once";
    ChangePassword: Post "/api/v1/me/password", () => 204 (),
        Needs::Sender, "Gives whoever asks another password";
    ListUsers: Get "/api/v1/users", () => 200 Users,
        Needs::Action("iam:ListUsers"), "The users of the account, with their policies";
    CreateUser: Post "/api/v1/users", () => 201 User,
        Needs::Action("iam:CreateUser"), "Creates a user";
    GetUser: Get "/api/v1/users/{user}", UserName => 200 User,
        Needs::Action("iam:GetUser"), "A user, with the policies that count";
    ChangeUser: Put "/api/v1/users/{user}", UserName => 200 User,
        Needs::Action("iam:UpdateUser"), "Sets the groups and policies of a user, or locks a user out";
    DeleteUser: Delete "/api/v1/users/{user}", UserName => 204 (),
        Needs::Action("iam:DeleteUser"), "Deletes a user with all keys and sessions";
    SetPassword: Put "/api/v1/users/{user}/password", UserName => 204 (),
        Needs::Action("iam:UpdateLoginProfile"), "Gives a user another password";
    ListGroups: Get "/api/v1/groups", () => 200 Groups,
        Needs::Action("iam:ListGroups"), "The groups of the account, with their policies";
    CreateGroup: Post "/api/v1/groups", () => 201 Group,
        Needs::Action("iam:CreateGroup"), "Creates a group of users";
    ChangeGroup: Put "/api/v1/groups/{group}", GroupName => 200 Group,
        Needs::Action("iam:UpdateGroup"), "Sets the policies of a group";
    DeleteGroup: Delete "/api/v1/groups/{group}", GroupName => 204 (),
        Needs::Action("iam:DeleteGroup"), "Deletes a group; its members stay";
    ListPolicies: Get "/api/v1/policies", () => 200 Policies,
        Needs::Action("iam:ListPolicies"), "The policies that can be attached to users and groups";
    CreatePolicy: Post "/api/v1/policies", () => 201 Policy,
        Needs::Action("iam:CreatePolicy"), "Creates a policy";
    GetPolicy: Get "/api/v1/policies/{policy}", PolicyName => 200 Policy,
        Needs::Action("iam:GetPolicy"), "The text of a policy, and whom it is attached to";
    ChangePolicy: Put "/api/v1/policies/{policy}", PolicyName => 200 Policy,
        Needs::Action("iam:CreatePolicyVersion"), "Replaces the text of a policy";
    DeletePolicy: Delete "/api/v1/policies/{policy}", PolicyName => 204 (),
        Needs::Action("iam:DeletePolicy"), "Deletes a policy that nobody has";
    CheckPolicy: Post "/api/v1/policy-checks", () => 200 CheckedPolicy,
        Needs::Sender, "Finds the first mistake in the text of a policy";
    ListActions: Get "/api/v1/actions", () => 200 Actions,
        Needs::Sender, "The names of all actions that policies know";
    TryAccess: Post "/api/v1/access-checks", () => 200 TriedAccess,
        Needs::Action("iam:SimulatePrincipalPolicy"), "Whether somebody may do something, and why";
    ListAccessKeys: Get "/api/v1/access-keys", () => 200 AccessKeys,
        Needs::Action("iam:ListAccessKeys"), "The access keys of the account, or of a user";
    CreateAccessKey: Post "/api/v1/access-keys", () => 201 NewAccessKey,
        Needs::Action("iam:CreateAccessKey"), "Creates an access key, and returns its secret once";
    ChangeAccessKey: Put "/api/v1/access-keys/{key}", AccessKeyId => 200 AccessKey,
        Needs::Action("iam:UpdateAccessKey"), "Limits an access key, or locks it out";
    DeleteAccessKey: Delete "/api/v1/access-keys/{key}", AccessKeyId => 204 (),
        Needs::Action("iam:DeleteAccessKey"), "Deletes an access key";
    ListBuckets: Get "/api/v1/buckets", () => 200 Buckets,
        Needs::Sender, "The buckets in which whoever asks may do anything, with their sizes";
    CreateBucket: Post "/api/v1/buckets", () => 201 Bucket,
        Needs::Action("s3:CreateBucket"), "Creates a bucket";
    GetBucket: Get "/api/v1/buckets/{bucket}", BucketName => 200 Bucket,
        Needs::Action("s3:ListBucket"), "What is in a bucket, and whether it keeps versions";
    DeleteBucket: Delete "/api/v1/buckets/{bucket}", BucketName => 204 (),
        Needs::Action("s3:DeleteBucket"), "Deletes an empty bucket";
    SetVersioning: Put "/api/v1/buckets/{bucket}/versioning", BucketName => 204 (),
        Needs::Action("s3:PutBucketVersioning"), "Keeps replaced and deleted versions, or not";
    EmptyBucket: Post "/api/v1/buckets/{bucket}/empty", BucketName => 202 Emptied,
        Needs::Action("coffer:EmptyBucket"), "Deletes everything in a bucket, or below a prefix";
    ListSweeps: Get "/api/v1/buckets/{bucket}/sweeps", BucketName => 200 Sweeps,
        Needs::Action("coffer:ListBucketSweeps"), "What was deleted and still takes up space";
    ListObjects: Get "/api/v1/buckets/{bucket}/objects", BucketName => 200 Objects,
        Needs::Action("s3:ListBucket"), "Folders and objects below a prefix";
    ListVersions: Get "/api/v1/buckets/{bucket}/versions", BucketName => 200 Versions,
        Needs::Action("s3:ListBucketVersions"), "The versions of one object, the newest first";
    ListReaders: Get "/api/v1/buckets/{bucket}/readers", BucketName => 200 Readers,
        Needs::Action("iam:SimulatePrincipalPolicy"), "Who may read an object, and why";
    RestoreVersion: Post "/api/v1/buckets/{bucket}/restore", BucketName => 200 Version,
        Needs::Action("s3:PutObject"), "Makes an old version of an object the newest again";
    DeleteObjects: Post "/api/v1/buckets/{bucket}/delete", BucketName => 200 Deleted,
        Needs::Action("s3:DeleteObject"), "Deletes objects, or versions of them";
    ListUploads: Get "/api/v1/buckets/{bucket}/uploads", BucketName => 200 Uploads,
        Needs::Action("s3:ListBucketMultipartUploads"), "The open uploads of one object";
    ListParts: Get "/api/v1/buckets/{bucket}/parts", BucketName => 200 Parts,
        Needs::Action("s3:ListMultipartUploadParts"), "The parts that an open upload has";
    ListRepositories: Get "/api/v1/repositories", () => 200 Repositories,
        Needs::Sender, "The repositories in which whoever asks may do anything";
    CreateRepository: Post "/api/v1/repositories", () => 201 Repository,
        Needs::Action("coffer:AdministerRepository"), "Creates a repository of packages";
    ChangeRepository: Put "/api/v1/repositories/{repository}", RepositoryName => 200 Repository,
        Needs::Action("coffer:AdministerRepository"), "Changes who reads a repository, and its limits";
    DeleteRepository: Delete "/api/v1/repositories/{repository}", RepositoryName => 204 (),
        Needs::Action("coffer:AdministerRepository"), "Deletes a repository";
    VerifyRepository: Post "/api/v1/repositories/{repository}/verify", RepositoryName => 200 Checked,
        Needs::Action("coffer:AdministerRepository"), "Hashes the next artifacts again";
    ReindexRepository: Post "/api/v1/repositories/{repository}/reindex", RepositoryName => 200 Checked,
        Needs::Action("coffer:AdministerRepository"), "Renders the next packages from their records";
    PurgeRepository: Post "/api/v1/repositories/{repository}/purge", RepositoryName => 200 Checked,
        Needs::Action("coffer:AdministerRepository"), "Removes the next of what was deleted for good";
    ListPackages: Get "/api/v1/packages", () => 200 Packages,
        Needs::Sender, "Searches the packages that whoever asks may read";
    GetPackage: Get "/api/v1/repositories/{repository}/package", RepositoryName => 200 Package,
        Needs::Action("coffer:ReadPackage"), "A package with its versions";
    YankPackage: Post "/api/v1/repositories/{repository}/yank", RepositoryName => 204 (),
        Needs::Action("coffer:PublishPackage"), "Yanks a version, or undoes that";
    DeletePackage: Post "/api/v1/repositories/{repository}/delete", RepositoryName => 204 (),
        Needs::Action("coffer:DeletePackage"), "Deletes a version or a tag";
    RestorePackage: Post "/api/v1/repositories/{repository}/restore", RepositoryName => 204 (),
        Needs::Action("coffer:PublishPackage"), "Brings a deleted version, or an earlier tag, back";
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn every_line_has_its_own_method_and_a_path_that_needs_no_encoding() {
        let mut taken = BTreeSet::new();
        for line in ENDPOINTS {
            assert!(taken.insert((line.method.as_str(), line.path)), "{line:?}");
            assert!(line.path.starts_with(ROOT), "{line:?}");
            assert!(line.path.matches('{').count() <= 1, "{line:?}");
            let plain = |c: char| c.is_ascii_alphanumeric() || "/-{}".contains(c);
            assert!(line.path.chars().all(plain), "{line:?}");
        }
    }

    #[test]
    fn a_request_becomes_a_path_and_a_body() {
        let bucket = BucketName::parse("photos.2026").expect("valid");
        assert_eq!(target(&bucket, &ListSweeps {}), "/api/v1/buckets/photos.2026/sweeps");
        assert_eq!(body(&ListSweeps {}), b"");
        let empty = EmptyBucket { prefix: "a/".to_owned(), up_to: None };
        assert_eq!(target(&bucket, &empty), "/api/v1/buckets/photos.2026/empty");
        assert_eq!(body(&empty), br#"{"prefix":"a/","up_to":null}"#);
        assert_eq!(target(&(), &GetMe {}), "/api/v1/me");
    }

    #[test]
    fn the_table_as_json_says_who_may() {
        let line = serde_json::to_value(CreateBucket::LINE).expect("plain fields");
        assert_eq!(line["method"], "POST");
        assert_eq!(line["needs"]["action"], "s3:CreateBucket");
        let line = serde_json::to_value(SignIn::LINE).expect("plain fields");
        assert_eq!(line["needs"], "nothing");
    }
}
