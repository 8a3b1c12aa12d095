//! `coffer group`: groups and their members.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::count;
use coffer_mgmt_api::{
    AddGroupMembers, CreateGroup, DeleteGroup, GetUser, Group, ListGroups, RemoveGroupMembers,
};
use coffer_types::{GroupName, PolicyName, UserName};
use serde::Serialize;

use super::user::all_users;
use crate::prompt::Confirmation;
use crate::remote::session::{Run, Session};
use crate::remote::{dry_run, lists};
use crate::table::{details, joined, table};

#[derive(Subcommand)]
pub(crate) enum GroupCommand {
    /// List groups
    List,
    /// Show a group's policies and members
    Show(GroupArg),
    /// Create a group
    Create {
        #[command(flatten)]
        group: GroupArg,
        /// Attach this policy; repeatable
        #[arg(long, value_parser = PolicyName::parse)]
        policy: Vec<PolicyName>,
    },
    /// Delete a group; its members lose its policies
    #[command(arg = dry_run::flag())]
    Delete {
        #[command(flatten)]
        group: GroupArg,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// Add users to a group
    AddUser(MemberArgs),
    /// Remove users from a group
    #[command(arg = dry_run::flag())]
    RemoveUser(MemberArgs),
}

#[derive(Args)]
pub(crate) struct GroupArg {
    /// Group name
    #[arg(value_name = "GROUP", value_parser = GroupName::parse)]
    name: GroupName,
}

#[derive(Args)]
pub(crate) struct MemberArgs {
    #[command(flatten)]
    group: GroupArg,
    /// User names
    #[arg(value_name = "USER", required_unless_present = "file", value_parser = UserName::parse)]
    users: Vec<UserName>,
    /// File with one user name on each line; - reads standard input
    #[arg(long)]
    file: Option<PathBuf>,
}

impl MemberArgs {
    fn users(&self) -> Result<Vec<UserName>, Failure> {
        let mut users = self.users.clone();
        lists::add(&mut users, lists::read(self.file.as_deref(), UserName::parse)?);
        Ok(users)
    }

    fn preview_removal(&self, session: &Session) -> Result<(), Failure> {
        let (group, mut members) = (find(session, &self.group.name)?.name, Vec::new());
        for name in self.users()? {
            if session.call(&name, &GetUser {})?.groups.contains(&group) {
                members.push(name.to_string());
            }
        }
        session.would_delete_items(format!("memberships of group {group}"), members)
    }
}

/// The `--json` output of `show`.
#[derive(Serialize)]
struct GroupDetails {
    #[serde(flatten)]
    group: Group,
    users: Vec<UserName>,
}

impl Run for GroupCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::List => {
                let all = session.call(&(), &ListGroups {})?;
                let row = |group: &Group| {
                    [group.name.to_string(), group.members.to_string(), group.policy_list()]
                };
                session.print(&all, || {
                    table(["NAME", "MEMBERS", "POLICIES"], all.groups.iter().map(row))
                })
            }
            Self::Show(GroupArg { name }) => show(session, &name),
            Self::Create { group: GroupArg { name }, policy } => {
                let group = session.call(&(), &CreateGroup { name, policies: policy })?;
                session.report(&group, &format!("Created group {}.", group.name))
            }
            Self::Delete { group: GroupArg { name }, .. } if session.is_dry_run() => {
                let members = count(find(session, &name)?.members, "member");
                session.would_delete(format!("group {name} ({members})"))
            }
            Self::Delete { group: GroupArg { name }, confirmation } => {
                confirmation.ask_about(|| {
                    let members = count(find(session, &name)?.members, "member");
                    Ok(format!("Delete group {name}, which has {members}?"))
                })?;
                session.call(&name, &DeleteGroup {})?;
                session.report_deleted("group", name.as_str())
            }
            Self::AddUser(args) => {
                let request = AddGroupMembers { users: args.users()? };
                report_members(session, &session.call(&args.group.name, &request)?)
            }
            Self::RemoveUser(args) if session.is_dry_run() => args.preview_removal(session),
            Self::RemoveUser(args) => {
                let request = RemoveGroupMembers { users: args.users()? };
                report_members(session, &session.call(&args.group.name, &request)?)
            }
        }
    }
}

pub(super) fn find(session: &Session, name: &GroupName) -> Result<Group, Failure> {
    let mut groups = session.call(&(), &ListGroups {})?.groups.into_iter();
    let found = groups.find(|group| group.name == *name);
    found.ok_or_else(|| Failure::failed(format!("group {name} does not exist")))
}

fn show(session: &Session, name: &GroupName) -> Result<(), Failure> {
    let group = find(session, name)?;
    let users: Vec<_> =
        all_users(session, Some(name.clone()))?.into_iter().map(|user| user.name).collect();
    let text = details([
        ("Name", name.to_string()),
        ("Policies", group.policy_list()),
        ("Members", joined(&users)),
    ]);
    session.print(&GroupDetails { group, users }, || text)
}

fn report_members(session: &Session, group: &Group) -> Result<(), Failure> {
    session
        .report(group, &format!("Group {} now has {}.", group.name, count(group.members, "member")))
}
