//! `/api/v1/groups`: the groups of an account.

use coffer_access::{self as access, Entity, GroupOf, IamOf, action};
use coffer_mgmt_api::{
    AddGroupMembers, ChangeGroup, CreateGroup, DeleteGroup, Group, Groups, ListGroups,
    RemoveGroupMembers,
};

use crate::api::Api;
use crate::failure::Failure;
use crate::revision;
use crate::route::{ApiRequest, Handled, Reply};

impl Handled for ListGroups {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Groups>, Failure> {
        let list = asked.may(action::ListGroups, IamOf(asked.account()?))?;
        let groups = api.iam.groups(&list).into_iter();
        let groups: Vec<_> = groups.map(|(group, members)| shown(api, &group, members)).collect();
        Ok(Reply::with_revision(revision::digest(&groups), Groups { groups }))
    }
}

impl Handled for CreateGroup {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Group>, Failure> {
        let Self { name, policies } = asked.what.clone();
        let group = GroupOf { account: asked.account()?, name };
        let create = asked.may(action::CreateGroup, group)?;
        Ok(Reply::new(shown(api, &*api.iam.create_group(create, policies).await?, 0)))
    }
}

impl Handled for ChangeGroup {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Group>, Failure> {
        let group = GroupOf { account: asked.account()?, name: asked.at.clone() };
        let change = asked.may(action::UpdateGroup, group)?;
        let Self { policies, seen } = asked.what;
        let (group, members) = api.iam.change_group(change, policies, seen).await?;
        Ok(Reply::new(shown(api, &group, members)))
    }
}

impl Handled for AddGroupMembers {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Group>, Failure> {
        let group = GroupOf { account: asked.account()?, name: asked.at.clone() };
        let change = asked.may(action::AddUserToGroup, group)?;
        let (group, members) = api.iam.add_members(change, asked.what.users).await?;
        Ok(Reply::new(shown(api, &group, members)))
    }
}

impl Handled for RemoveGroupMembers {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Group>, Failure> {
        let group = GroupOf { account: asked.account()?, name: asked.at.clone() };
        let change = asked.may(action::RemoveUserFromGroup, group)?;
        let (group, members) = api.iam.remove_members(change, asked.what.users).await?;
        Ok(Reply::new(shown(api, &group, members)))
    }
}

impl Handled for DeleteGroup {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let group = GroupOf { account: asked.account()?, name: asked.at.clone() };
        api.iam.delete_group(asked.may(action::DeleteGroup, group)?).await?;
        Ok(Reply::new(()))
    }
}

/// Converts a group to the API's type.
fn shown(api: &Api, group: &access::Group, members: u64) -> Group {
    let access::Group { name, changed, policies, .. } = group.clone();
    let inline_policies =
        api.iam.inline_policy_names(&Entity::Group(name.clone()).of(group.account));
    Group { name, changed, policies, inline_policies, members }
}
