//! The resources that actions apply to. `authorize` takes the resource from the input of the call
//! itself, so a decision about one object cannot allow a call on another.

use std::borrow::Cow;

use coffer_storage_engine::attributes::{AttributeChange, ChangeAttributes};
use coffer_storage_engine::bucket::{BucketRef, ListBuckets};
use coffer_storage_engine::multipart::{
    BeginUpload, CompleteUpload, CopyPart, ListParts, ListUploads, PutPart, UploadRef,
};
use coffer_storage_engine::object::copy::{CopySource, CopyTarget};
use coffer_storage_engine::object::delete::DeleteObject;
use coffer_storage_engine::object::get::GetObject;
use coffer_storage_engine::object::list::{ListObjects, ListVersions};
use coffer_storage_engine::object::put::PutObject;
use coffer_storage_engine::object::{VersionId, WriteCondition, WriteOptions};
use coffer_storage_engine::tier::RestoreObject;
use coffer_types::{
    AccountId, BucketName, GroupName, ObjectKey, PolicyName, TargetName, UploadId, UserName,
};

use crate::acl::{AclRequest, SetBucketAcl, SetObjectAcl};
use crate::action::{Bucket, Object, Package, Service};
use crate::model::identity::{
    Entity, EntityOf, GroupOf, IamOf, KeyOf, LabelChange, ListKeys, ListUsers, NewKey, NewToken,
    NewUser, PolicyOf, RoleName, RoleOf, Server, SessionOf, UserOf,
};
use crate::model::new_bucket::NewBucket;
use crate::model::repository::{PackageOf, Repository};

/// The resource that an action applies to.
#[derive(Clone, Copy, Debug)]
pub enum Resource<'a> {
    /// The store as a whole. It has no owner.
    Service,
    /// The server: its state and its drives. Only the root account may see it.
    Server,
    /// A target. Only the root account has any.
    Target(&'a TargetName),
    /// A user, a group or a policy of an account, or all that it has.
    Identity(AccountId, Identity<'a>),
    /// The buckets of an account.
    BucketsOf(AccountId),
    /// A bucket that does not exist yet, and who will own it.
    NewBucket(&'a BucketName, AccountId),
    /// A bucket.
    Bucket(&'a BucketRef),
    /// Objects of a bucket; which ones is not known yet.
    ObjectsOf(&'a BucketRef),
    /// An object of a bucket, or one version of it if a version id is given.
    Object(&'a BucketRef, &'a ObjectKey, Option<VersionId>),
    /// A package of a repository, or the repository itself.
    Package(&'a Repository, Option<&'a str>),
}

impl<'a> Resource<'a> {
    /// The bucket itself, or the bucket that the objects are in.
    pub fn bucket(self) -> Option<&'a BucketRef> {
        match self {
            Self::Bucket(bucket) | Self::ObjectsOf(bucket) | Self::Object(bucket, _, _) => {
                Some(bucket)
            }
            Self::Service
            | Self::Server
            | Self::Target(_)
            | Self::Identity(_, _)
            | Self::BucketsOf(_)
            | Self::Package(_, _)
            | Self::NewBucket(_, _) => None,
        }
    }

    /// The account that owns it; `None` for the store as a whole, and for a bucket that was never
    /// looked up.
    pub fn owner(self) -> Option<AccountId> {
        match self {
            Self::Identity(owner, _) | Self::BucketsOf(owner) | Self::NewBucket(_, owner) => {
                Some(owner)
            }
            Self::Package(repository, _) => Some(repository.owner),
            _ => self.bucket().and_then(BucketRef::owner),
        }
    }

    /// What the audit calls it.
    pub fn target(self) -> String {
        match self {
            Self::Service | Self::Server => "server".to_owned(),
            Self::Target(name) => format!("target/{name}"),
            Self::BucketsOf(_) | Self::Identity(_, Identity::All | Identity::Account) => {
                "account".to_owned()
            }
            Self::Identity(_, identity) => identity.text().into_owned(),
            Self::NewBucket(name, _) => format!("bucket/{name}"),
            Self::Bucket(bucket) | Self::ObjectsOf(bucket) => format!("bucket/{}", bucket.name()),
            Self::Object(bucket, key, _) => format!("bucket/{}/{}", bucket.name(), key.as_str()),
            Self::Package(repository, None) => format!("repository/{}", repository.name),
            Self::Package(repository, Some(name)) => {
                format!("repository/{}/{name}", repository.name)
            }
        }
    }

    /// Whether it is a named version of an object.
    pub(crate) fn names_version(self) -> bool {
        matches!(self, Self::Object(_, _, Some(_)))
    }
}

/// Whom or what an action of an account's administration applies to.
#[derive(Clone, Copy, Debug)]
pub enum Identity<'a> {
    /// Everybody and everything. Only `*` names it.
    All,
    /// The account itself.
    Account,
    /// A user.
    User(&'a UserName),
    /// A group.
    Group(&'a GroupName),
    /// A policy.
    Policy(&'a PolicyName),
    /// A role.
    Role(&'a RoleName),
    /// A federated user, which exists only as the name of a session.
    FederatedUser(&'a UserName),
}

impl<'a> Identity<'a> {
    /// The last part of its ARN, without a path.
    pub(crate) fn text(self) -> Cow<'a, str> {
        match self {
            Self::All => "*".into(),
            Self::Account => "root".into(),
            Self::User(name) => format!("user/{name}").into(),
            Self::Group(name) => format!("group/{name}").into(),
            Self::Policy(name) => format!("policy/{name}").into(),
            Self::Role(name) => format!("role/{name}").into(),
            Self::FederatedUser(name) => format!("federated-user/{name}").into(),
        }
    }

    pub(crate) fn entity(self) -> Option<Entity> {
        match self {
            Self::All | Self::Account | Self::FederatedUser(_) => None,
            Self::User(name) => Some(Entity::User(name.clone())),
            Self::Group(name) => Some(Entity::Group(name.clone())),
            Self::Policy(name) => Some(Entity::Policy(name.clone())),
            Self::Role(name) => Some(Entity::Role(name.clone())),
        }
    }

    fn of(entity: &'a Entity) -> Self {
        match entity {
            Entity::User(name) => Self::User(name),
            Entity::Group(name) => Self::Group(name),
            Entity::Role(name) => Self::Role(name),
            Entity::Policy(name) => Self::Policy(name),
        }
    }

    /// A user, or the account itself.
    fn owner(user: Option<&'a UserName>) -> Self {
        user.map_or(Self::Account, Self::User)
    }
}

/// What else the input of a call says, for conditions of policies.
#[derive(Clone, Copy, Debug, Default)]
pub struct Details<'a> {
    /// The prefix of a listing.
    pub prefix: Option<&'a str>,
    /// The delimiter of a listing.
    pub delimiter: Option<&'a str>,
    /// How many keys a listing may have.
    pub max_keys: Option<f64>,
    /// Where a new bucket shall be.
    pub location: Option<&'a str>,
    /// For a write: whether it creates an object, rather than starting an upload or adding a part.
    pub creates_object: Option<bool>,
    /// The precondition of a write or a delete.
    pub condition: Option<&'a WriteCondition>,
    /// What the call sets.
    pub requested: Requested<'a>,
    /// For a copy: whether it takes the tags of its source, which are not known yet.
    pub copies_tags: bool,
    /// The path and the tags that a call of the IAM API sets.
    pub labels: Option<&'a LabelChange>,
}

/// What a call sets beyond the bytes of an object. It decides which further actions the call needs,
/// and gives condition keys their values.
#[derive(Clone, Copy, Debug, Default)]
pub enum Requested<'a> {
    /// Nothing.
    #[default]
    Nothing,
    /// The attributes and the encryption of a new version or upload.
    Write(&'a WriteOptions),
    /// Whatever this open upload was begun with.
    Upload(UploadId),
    /// An attribute of an existing version.
    Change(&'a AttributeChange),
    /// The access control list of an existing bucket or version.
    Acl(&'a AclRequest),
    /// The settings of a new bucket.
    Bucket(&'a NewBucket),
    /// A delete overrides a retention in governance mode.
    Bypass,
}

impl<'a> Requested<'a> {
    pub(crate) fn upload(self) -> Option<UploadId> {
        if let Self::Upload(upload) = self { Some(upload) } else { None }
    }

    fn into_details(self) -> Details<'a> {
        Details { requested: self, ..Details::default() }
    }
}

/// The input of a call, which names the resource that the call applies to.
pub trait Subject {
    /// The kind of that resource: [`Service`], [`Bucket`], [`Object`] or [`Package`].
    type Of;

    /// The resource.
    fn resource(&self) -> Resource<'_>;

    /// What else it says.
    fn details(&self) -> Details<'_> {
        Details::default()
    }
}

impl<T: Subject> Subject for &T {
    type Of = T::Of;

    fn resource(&self) -> Resource<'_> {
        T::resource(self)
    }

    fn details(&self) -> Details<'_> {
        T::details(self)
    }
}

/// What a listing asks for. An empty delimiter is none.
fn listing<'a>(prefix: &'a str, delimiter: &'a str, limit: usize) -> Details<'a> {
    let max_keys = u32::try_from(limit).ok().map(f64::from);
    let delimiter = Some(delimiter).filter(|delimiter| !delimiter.is_empty());
    Details { prefix: Some(prefix), delimiter, max_keys, ..Details::default() }
}

/// The details of a write that creates an object.
fn creation<'a>(condition: &'a WriteCondition, requested: Requested<'a>) -> Details<'a> {
    Details { creates_object: Some(true), condition: Some(condition), ..requested.into_details() }
}

/// The details of a write that starts a multipart upload or adds a part.
fn upload_step(requested: Requested<'_>) -> Details<'_> {
    Details { creates_object: Some(false), ..requested.into_details() }
}

fn deletion(delete: &DeleteObject) -> Details<'_> {
    let requested = if delete.bypass_governance { Requested::Bypass } else { Requested::Nothing };
    Details { condition: Some(&delete.condition), ..requested.into_details() }
}

/// Objects of a bucket whose keys are not known yet. With this input, the decision is whether an
/// action could be allowed on any of them.
#[derive(Clone, Debug)]
pub struct ObjectsOf(pub BucketRef);

/// Implements [`Subject`], one input on each line: the kind of its resource, and how to get the
/// resource from it, and perhaps its details.
macro_rules! subjects {
    ($($input:ident($of:ident) |$it:ident| $resource:expr $(, $details:expr)?;)+) => {
        $(impl Subject for $input {
            type Of = $of;

            fn resource(&self) -> Resource<'_> {
                let $it = self;
                $resource
            }

            $(fn details(&self) -> Details<'_> {
                let $it = self;
                $details
            })?
        })+
    };
}

subjects! {
    Server(Service) |_server| Resource::Server;
    TargetName(Service) |name| Resource::Target(name);
    IamOf(Service) |people| Resource::Identity(people.0, Identity::All);
    SessionOf(Service) |session| {
        let own = session.own_user.as_ref();
        Resource::Identity(session.account, own.map_or(Identity::All, Identity::User))
    };
    ListUsers(Service) |list| Resource::Identity(list.account, Identity::All);
    NewUser(Service) |user| Resource::Identity(user.account, Identity::User(&user.name));
    UserOf(Service) |user| Resource::Identity(user.account, Identity::User(&user.name));
    GroupOf(Service) |group| Resource::Identity(group.account, Identity::Group(&group.name));
    PolicyOf(Service) |policy| Resource::Identity(policy.account, Identity::Policy(&policy.name));
    EntityOf(Service) |it| Resource::Identity(it.account, Identity::of(&it.entity));
    RoleOf(Service) |role| Resource::Identity(role.account, Identity::Role(&role.name));
    NewToken(Service) |new| Resource::Identity(new.account, Identity::owner(new.user.as_ref()));
    ListKeys(Service) |list| Resource::Identity(list.account,
        list.user.as_ref().map_or(Identity::All, Identity::User));
    NewKey(Service) |key| Resource::Identity(key.account, Identity::owner(key.user.as_ref()));
    KeyOf(Service) |key| Resource::Identity(key.account, Identity::owner(key.user.as_ref()));
    ListBuckets(Service) |list| Resource::BucketsOf(list.owner);
    NewBucket(Bucket) |new| Resource::NewBucket(&new.bucket.name, new.bucket.owner),
        Details {
            location: new.bucket.location.as_deref(),
            ..Requested::Bucket(new).into_details()
        };
    SetBucketAcl(Bucket) |set| Resource::Bucket(&set.bucket),
        Requested::Acl(&set.acl).into_details();
    BucketRef(Bucket) |bucket| Resource::Bucket(bucket);
    ListObjects(Bucket) |list| Resource::Bucket(&list.bucket),
        listing(&list.prefix, &list.delimiter, list.limit);
    ListVersions(Bucket) |list| Resource::Bucket(&list.bucket),
        listing(&list.prefix, &list.delimiter, list.limit);
    ListUploads(Bucket) |list| Resource::Bucket(&list.bucket),
        listing(&list.prefix, &list.delimiter, list.limit);
    PackageOf(Package) |of| Resource::Package(&of.repository, of.package.as_deref());
    ObjectsOf(Object) |objects| Resource::ObjectsOf(&objects.0);
    GetObject(Object) |get| Resource::Object(&get.bucket, &get.key, get.version);
    CopySource(Object) |copy| Resource::Object(&copy.bucket, &copy.key, copy.version);
    DeleteObject(Object) |delete| Resource::Object(&delete.bucket, &delete.key, delete.version),
        deletion(delete);
    ChangeAttributes(Object) |it| Resource::Object(&it.bucket, &it.key, it.version),
        Requested::Change(&it.change).into_details();
    RestoreObject(Object) |it| Resource::Object(&it.bucket, &it.key, it.version);
    SetObjectAcl(Object) |set| Resource::Object(&set.bucket, &set.key, set.version),
        Requested::Acl(&set.acl).into_details();
    PutObject(Object) |put| Resource::Object(&put.bucket, &put.key, None),
        creation(&put.condition, Requested::Write(&put.options));
    CopyTarget(Object) |copy| Resource::Object(&copy.bucket, &copy.key, None),
        Details {
            copies_tags: copy.copies_tags,
            ..creation(&copy.condition, Requested::Write(&copy.options))
        };
    BeginUpload(Object) |begin| Resource::Object(&begin.bucket, &begin.key, None),
        upload_step(Requested::Write(&begin.options));
    UploadRef(Object) |upload| Resource::Object(&upload.bucket, &upload.key, None),
        Requested::Upload(upload.upload).into_details();
    PutPart(Object) |put| put.upload.resource(), upload_step(Requested::Upload(put.upload.upload));
    CopyPart(Object) |copy| copy.upload.resource(),
        upload_step(Requested::Upload(copy.upload.upload));
    CompleteUpload(Object) |complete| complete.upload.resource(),
        creation(&complete.condition, Requested::Upload(complete.upload.upload));
    ListParts(Object) |list| list.upload.resource(), list.upload.details();
}
