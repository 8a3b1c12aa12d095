//! `/api/v1/users`: the users of an account, and `/api/v1/me/password`.

use std::collections::BTreeSet;
use std::sync::Arc;

use coffer_access::{
    self as access, Attached, Authorized, Grant, IamOf, NewUser, PolicyOf, Secret, UserOf, action,
};
use coffer_control_plane::{BucketAccess, Export, UserChange, UserInfo};
use coffer_http_common::folded;
use coffer_mgmt_api::{
    AttachedPolicy, BucketGrant, ChangePassword, ChangeUser, CreateUser, CreatedUser, DeleteUser,
    Endpoint, ExportIam, ExportedGroup, ExportedPolicy, ExportedUser, GetUser, IamExport,
    ListUsers, SetPassword, User, Users, grants_from_policy,
};
use coffer_types::UserName;

use super::PAGE;
use super::access_keys::with_secret;
use super::policies::compile_grants;
use super::sign_in::factors;
use crate::api::Api;
use crate::failure::Failure;
use crate::revision;
use crate::route::{ApiRequest, Handled, Reply};

impl Handled for ListUsers {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Users>, Failure> {
        let Self { prefix, search, group, after } = asked.what.clone();
        let account = asked.account()?;
        let list = access::ListUsers { account, prefix, group, after, limit: PAGE };
        let (list, search) = (asked.may(action::ListUsers, list)?, folded(search.trim()));
        let (found, more) = api.iam.users(&list, |name| folded(name).contains(&search));
        let mut users = Vec::new();
        for user in found {
            users.push(shown(api, &asked, user));
            coffer_http_common::yield_now().await;
        }
        let next = users.last().filter(|_| more).map(|user| user.name.clone());
        let deletable: Vec<_> = users.iter().map(|it| (&it.name, it.created, it.keys)).collect();
        let digest = revision::digest(&deletable);
        Ok(Reply::with_revision(digest, Users { users, next }))
    }
}

impl Handled for GetUser {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<User>, Failure> {
        let get = asked.may(action::GetUser, named(&asked)?)?;
        Ok(Reply::new(shown(api, &asked, api.iam.user(&get)?)))
    }
}

impl Handled for CreateUser {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<CreatedUser>, Failure> {
        let Self { name, password, groups, policies, grants, create_key } = asked.what.clone();
        let user = NewUser {
            account: asked.account()?,
            name,
            password: password.map(|password| Secret::new(password.expose())),
            attached: Attached { policies, groups },
            bucket_access: compile_grants(&grants, &[])?,
            with_key: create_key,
        };
        let created = api.iam.create_user(asked.may(action::CreateUser, user)?).await?;
        let key = created.key.as_deref().map(with_secret);
        Ok(Reply::new(CreatedUser { user: shown(api, &asked, created.info), key }))
    }
}

impl Handled for ChangeUser {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<User>, Failure> {
        let update = asked.may(action::UpdateUser, named(&asked)?)?;
        let Self { active, groups, policies, grants, seen } = asked.what.clone();
        let bucket_access = match grants {
            None => BucketAccess::Keep,
            Some(grants) => {
                let get = asked.allowed(action::GetUser, named(&asked)?).ok();
                let user = get.and_then(|get| api.iam.user(&get).ok());
                let stored = user.and_then(|user| bucket_grants(&asked, &user)).unwrap_or_default();
                compile_grants(&grants, &stored)?.map_or(BucketAccess::Remove, BucketAccess::Set)
            }
        };
        let change =
            UserChange { active, attached: Attached { policies, groups }, bucket_access, seen };
        Ok(Reply::new(shown(api, &asked, api.iam.change_user(update, change).await?)))
    }
}

impl Handled for ExportIam {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<IamExport>, Failure> {
        let list = asked.may(action::ListUsers, IamOf(asked.account()?))?;
        let Export { policies, groups, users } = api.iam.export(&list)?;
        let policies = policies.into_iter().map(|policy| ExportedPolicy {
            text: policy.written.text().to_owned(),
            name: policy.name,
        });
        let policies: Vec<_> = policies.collect();
        let words: BTreeSet<_> = policies.iter().flat_map(ExportedPolicy::words).collect();
        let groups = groups.iter().map(|group| ExportedGroup {
            name: group.name.clone(),
            policies: group.policies.clone(),
        });
        let users = users.iter().map(|user| ExportedUser {
            name: user.name.clone(),
            id: words.contains(user.id.as_str()).then(|| user.id.as_str().to_owned()),
            active: user.active,
            groups: user.groups.clone(),
            policies: user.policies.clone(),
        });
        let (groups, users) = (groups.collect(), users.collect());
        let account = asked.principal.account().map(|account| account.number().to_string());
        Ok(Reply::new(IamExport { account, policies, groups, users }))
    }
}

impl Handled for DeleteUser {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        api.iam.delete_user(asked.may(action::DeleteUser, named(&asked)?)?).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for SetPassword {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let set = asked.may(action::UpdateLoginProfile, named(&asked)?)?;
        api.iam.set_password(set, &Secret::new(asked.what.password.expose())).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for ChangePassword {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let change = own_password(&asked)?;
        let Self { old, new, code } = &asked.what;
        let (old, new) = (factors(old, code.as_ref()), Secret::new(new.expose()));
        api.iam.change_password(change, asked.visit.sent.session, old, &new).await?;
        Ok(Reply::new(()))
    }
}

/// Authorizes a change to the caller's own password or second factor.
pub(super) fn own_password<E: Endpoint>(
    asked: &ApiRequest<E>,
) -> Result<Authorized<action::ChangePassword, UserOf>, Failure> {
    let name = asked.principal.user().ok_or_else(Failure::no_password)?.name.clone();
    asked.may_also(action::ChangePassword, UserOf { account: asked.account()?, name })
}

/// The user in the path of a request.
pub(super) fn named<E: Endpoint<At = UserName>>(asked: &ApiRequest<E>) -> Result<UserOf, Failure> {
    Ok(UserOf { account: asked.account()?, name: asked.at.clone() })
}

/// Converts a user to the API's type.
fn shown<E: Endpoint>(api: &Api, asked: &ApiRequest<E>, info: UserInfo) -> User {
    let grants = bucket_grants(asked, &info);
    let user = Arc::unwrap_or_clone(info.user);
    let policy =
        |grant: &Grant| AttachedPolicy { name: grant.policy.clone(), group: grant.group.clone() };
    // Clients send `policies` back with each change, which would attach a mapped policy for good.
    let is_attached = |grant: &&Grant| {
        let is_mapped = user.external.is_some()
            && grant.group.is_none()
            && !user.policies.contains(&grant.policy);
        !grant.is_inline && !is_mapped
    };
    let mapped = user.mapped_policies().iter().cloned();
    User {
        has_password: user.has_password(),
        has_totp: user.has_totp(),
        provider: user.external.as_ref().map(|external| external.provider.clone()),
        suspended: api.access.is_suspended(&user, asked.visit.sent.time),
        mapped_policies: mapped.map(|name| AttachedPolicy { name, group: None }).collect(),
        name: user.name,
        created: user.created,
        changed: info.changed,
        active: user.active,
        groups: user.groups,
        policies: info.grants.iter().filter(is_attached).map(policy).collect(),
        inline_policies: info.grants.iter().filter(|it| it.is_inline).map(policy).collect(),
        keys: info.keys,
        last_used_at: info.used,
        grants_policy: info.bucket_access,
        grants,
    }
}

/// The grants reveal the text of their policy, so they need the permission to read it.
fn bucket_grants<E: Endpoint>(asked: &ApiRequest<E>, info: &UserInfo) -> Option<Vec<BucketGrant>> {
    let Some(name) = &info.bucket_access else { return Some(Vec::new()) };
    let policy = PolicyOf { account: info.user.account.id, name: name.clone() };
    asked.allowed(action::GetPolicy, policy).ok()?;
    grants_from_policy(info.grants.iter().find(|grant| grant.policy == *name)?.text())
}
