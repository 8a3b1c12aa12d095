//! `POST /api/v1/access-checks`: whether somebody may do something, and which statement says so.
//! Nothing is done.

use coffer_access::action::Action;
use coffer_access::policy::ActionName;
use coffer_access::{
    ApiHeaders, Decided, Explanation, Headers, IamOf, Identity, Place, Principal, Resource, Sent,
    action,
};
use coffer_control_plane::Visit;
use coffer_mgmt_api::{DecidingStatement, PolicyPlace, TriedAccess, TryAccess};
use coffer_storage_engine::bucket::BucketRef;
use coffer_types::{BucketName, GroupName, InvalidText, ObjectKey, PolicyName, UserName};

use crate::api::Api;
use crate::failure::Failure;
use crate::route::{ApiRequest, Handled, Reply};

/// What the names of buckets and objects begin with in policies.
const ARN: &str = "arn:aws:s3:::";
const ARN_OF_PACKAGES: &str = "arn:aws:coffer:::";
const NO_REPOSITORY: &str = "for packages REPOSITORY/PACKAGE; there is no such repository";

impl Handled for TryAccess {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<TriedAccess>, Failure> {
        let account = asked.account()?;
        let tries = asked.may(action::SimulatePrincipalPolicy, IamOf(account))?;
        let Self { who, action, resource } = &asked.what;
        let who = match who.trim() {
            "" => Principal::Anonymous,
            name => api.iam.principal_named(&tries, name)?,
        };
        let action = ActionName::find(action.trim()).ok_or_else(|| Failure::no_action(action))?;
        // Package tools do not sign their requests.
        let is_signed =
            who != Principal::Anonymous && !action::ON_PACKAGES.contains(&action.as_str());
        let (sent, headers) = simulated(&asked.visit, is_signed);
        let from = (&sent, &headers as &dyn Headers);
        let explain = |resource| api.access.explain(&who, from, action.as_str(), resource);
        let Explanation { allowed, decided, by_acl } = if action.as_str().starts_with("iam:") {
            let named = Named::parse(resource).map_err(|why| Failure::no_resource(&why))?;
            explain(Resource::Identity(account, named.identity()))
        } else if action::ON_PACKAGES.contains(&action.as_str()) {
            let place = resource.trim().trim_start_matches(ARN_OF_PACKAGES);
            let (name, package) = place.split_once('/').unzip();
            let repository = api.access.repository(name.unwrap_or(place));
            let repository = repository.ok_or_else(|| Failure::no_resource(&NO_REPOSITORY))?;
            let explain = |it| api.access.explain(&who, from, action.as_str(), it);
            explain(Resource::Package(&repository, package))
        } else {
            let (bucket, key) = place(resource)?;
            let creates = action.as_str() == action::CreateBucket.name();
            match bucket {
                None if action.as_str().starts_with("s3:") => explain(Resource::BucketsOf(account)),
                None => explain(Resource::Identity(account, Identity::All)),
                Some(name) if creates => explain(Resource::NewBucket(&name, account)),
                Some(name) => {
                    let bucket = BucketRef::from(&api.store.bucket(&name)?);
                    explain(match &key {
                        Some(key) => Resource::Object(&bucket, key, None),
                        None => Resource::Bucket(&bucket),
                    })
                }
            }
        };
        let is_implicit = allowed && decided.is_none() && !by_acl && !who.is_account();
        let reason = is_implicit.then(|| implicit_reason(action.as_str()).to_owned());
        Ok(Reply::new(TriedAccess { allowed, statement: decided.map(shown), by_acl, reason }))
    }
}

/// Why a user or a visitor needs no statement for an action.
fn implicit_reason(name: &str) -> &'static str {
    if name.starts_with("iam:") {
        "users manage their own credentials, unless a statement denies it"
    } else if name == action::CreateShare.name() {
        "users share what they may read or write, unless a statement denies it"
    } else if action::ON_PACKAGES.contains(&name) {
        "the settings of the repository permit it"
    } else {
        "this action needs no statement, and none denies it"
    }
}

/// A simulated request: from the caller's client at this time, but as a program would send it, not
/// in the caller's console session.
pub(super) fn simulated(visit: &Visit, is_signed: bool) -> (Sent, ApiHeaders) {
    (Sent { session: None, ..visit.sent.clone() }, visit.headers.simulated(is_signed))
}

/// A bucket, or a bucket and a key, as policies name them or without what they begin with.
fn place(resource: &str) -> Result<(Option<BucketName>, Option<ObjectKey>), Failure> {
    let place = resource.trim();
    let place = place.strip_prefix(ARN).or_else(|| place.strip_prefix("s3://")).unwrap_or(place);
    let place = place.trim_start_matches('/');
    let (bucket, key) = place.split_once('/').unwrap_or((place, ""));
    let bucket = (!bucket.is_empty()).then(|| BucketName::parse(bucket)).transpose();
    let key = (!key.is_empty()).then(|| ObjectKey::parse(key)).transpose();
    let bucket = bucket.map_err(|why| Failure::no_resource(&why))?;
    Ok((bucket, key.map_err(|why| Failure::no_resource(&why))?))
}

/// Somebody or something of an account, such as `user/anna`.
enum Named {
    All,
    User(UserName),
    Group(GroupName),
    Policy(PolicyName),
    Role(UserName),
}

impl Named {
    fn parse(resource: &str) -> Result<Self, InvalidText> {
        // What stands before the last colon of an ARN is the account.
        let name = resource.trim().rsplit(':').next().unwrap_or_default();
        // The decision uses the stored path, so one between the kind and the name is skipped.
        let kind = name.split_once('/').map(|(kind, _)| kind);
        Ok(match kind.zip(name.rsplit('/').next()) {
            Some(("role", name)) => Self::Role(UserName::parse(name)?),
            Some(("group", name)) => Self::Group(GroupName::parse(name)?),
            Some(("policy", name)) => Self::Policy(PolicyName::parse(name)?),
            Some((_, name)) => Self::User(UserName::parse(name)?),
            None if name.is_empty() || name == "*" => Self::All,
            None => Self::User(UserName::parse(name)?),
        })
    }

    fn identity(&self) -> Identity<'_> {
        match self {
            Self::All => Identity::All,
            Self::User(name) => Identity::User(name),
            Self::Group(name) => Identity::Group(name),
            Self::Policy(name) => Identity::Policy(name),
            Self::Role(name) => Identity::Role(name),
        }
    }
}

/// Converts a statement to the API's type.
pub fn shown(decided: Decided) -> DecidingStatement {
    let Decided { place, statement } = decided;
    let (of, grant) = match place {
        Place::Grant(grant) => (PolicyPlace::User, Some(grant)),
        Place::AccessKey => (PolicyPlace::AccessKey, None),
        Place::Bucket => (PolicyPlace::Bucket, None),
    };
    DecidingStatement {
        of,
        policy: grant.as_ref().map(|grant| grant.policy.clone()),
        group: grant.and_then(|grant| grant.group),
        number: statement.index() as u64 + 1,
        sid: statement.sid().map(str::to_owned),
        line: statement.line() as u64,
    }
}
