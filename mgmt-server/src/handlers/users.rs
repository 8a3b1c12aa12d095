//! `/api/v1/users`: the users of an account, and `/api/v1/me/password`.

use std::sync::Arc;

use coffer_access::{self as access, Attached, Grant, NewUser, Secret, UserInfo, UserOf, action};
use coffer_mgmt_api::{
    AttachedPolicy, ChangePassword, ChangeUser, CreateUser, DeleteUser, GetUser, ListUsers,
    SetPassword, User, Users,
};
use coffer_types::UserName;

use super::PAGE;
use crate::api::Api;
use crate::failure::Failure;
use crate::route::{Asked, Handled, Reply};

impl Handled for ListUsers {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<Users>, Failure> {
        let Self { prefix, group, after } = asked.what.clone();
        let account = asked.account()?;
        let list = access::ListUsers { account, prefix, group, after, limit: PAGE };
        let (users, more) = api.people.users(&asked.may(action::ListUsers, list)?);
        let users: Vec<User> = users.into_iter().map(shown).collect();
        let next = users.last().filter(|_| more).map(|user| user.name.clone());
        Ok(Reply::new(Users { users, next }))
    }
}

impl Handled for GetUser {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<User>, Failure> {
        let get = asked.may(action::GetUser, named(&asked)?)?;
        Ok(Reply::new(shown(api.people.user(&get)?)))
    }
}

impl Handled for CreateUser {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<User>, Failure> {
        let Self { name, password, groups, policies } = asked.what.clone();
        let password = password.map(|password| Secret::new(password.expose()));
        let attached = Attached { policies, groups };
        let user = NewUser { account: asked.account()?, name, password, attached };
        let created = api.people.create_user(asked.may(action::CreateUser, user)?).await?;
        Ok(Reply::new(shown(created)))
    }
}

impl Handled for ChangeUser {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<User>, Failure> {
        let change = asked.may(action::UpdateUser, named(&asked)?)?;
        let Self { active, groups, policies, seen } = asked.what;
        let attached = Attached { policies, groups };
        Ok(Reply::new(shown(api.people.change_user(change, active, attached, seen).await?)))
    }
}

impl Handled for DeleteUser {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<()>, Failure> {
        api.people.delete_user(asked.may(action::DeleteUser, named(&asked)?)?).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for SetPassword {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<()>, Failure> {
        let set = asked.may(action::UpdateLoginProfile, named(&asked)?)?;
        api.people.set_password(set, &Secret::new(asked.what.password.expose())).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for ChangePassword {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<()>, Failure> {
        let name = asked.principal.user().map(|user| user.name.clone());
        let name = name.ok_or_else(Failure::no_password)?;
        let user = UserOf { account: asked.account()?, name };
        let change = asked.may_also(action::ChangePassword, user)?;
        let Self { old, new } = &asked.what;
        let (old, new) = (Secret::new(old.expose()), Secret::new(new.expose()));
        api.people.change_password(change, asked.visit.sent.session, old, &new).await?;
        Ok(Reply::new(()))
    }
}

/// The user in the path of a request.
fn named<E: coffer_mgmt_api::Endpoint<At = UserName>>(asked: &Asked<E>) -> Result<UserOf, Failure> {
    Ok(UserOf { account: asked.account()?, name: asked.at.clone() })
}

/// Converts a user to the API's type.
fn shown(info: UserInfo) -> User {
    let user = Arc::unwrap_or_clone(info.user);
    let policy =
        |grant: &Grant| AttachedPolicy { name: grant.policy.clone(), group: grant.group.clone() };
    User {
        has_password: user.has_password(),
        name: user.name,
        created: user.created,
        changed: user.changed,
        active: user.active,
        groups: user.groups,
        policies: info.grants.iter().map(policy).collect(),
        keys: info.keys,
    }
}
