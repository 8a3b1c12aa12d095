//! `coffer user`: users, their credentials and their bucket access.

use clap::{ArgGroup, Args, Subcommand};
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{count, date_time};
use coffer_mgmt_api::{
    BucketGrant, ChangeUser, CreateUser, DeleteUser, GetUser, ListUsers, ResetTotp, SetPassword,
    User,
};
use coffer_types::{GroupName, PolicyName, UserName};
use serde_json::json;

use super::grants::{GrantArgs, PathList, describe};
use super::new_key::KeyPrinter;
use super::statements::dropped_grants;
use super::transfer::{ImportArgs, export};
use super::{enabled_or_disabled, last_used};
use crate::output::note;
use crate::prompt::{Confirmation, PasswordArgs};
use crate::remote::session::{Run, Session};
use crate::remote::{dry_run, lists};
use crate::table::{details, joined, table, yes_or_no};
use crate::values::ObjectPath;

#[derive(Subcommand)]
pub(crate) enum UserCommand {
    /// List users
    List {
        /// Only members of this group
        #[arg(long, value_parser = GroupName::parse)]
        group: Option<GroupName>,
    },
    /// Show a user's status, groups, policies and bucket access
    Show(UserArg),
    /// Create a user, optionally with bucket access, a console password and an access key
    Create(CreateArgs),
    /// Delete a user, with all access keys and sessions
    #[command(arg = dry_run::flag())]
    Delete {
        #[command(flatten)]
        user: UserArg,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// Enable a user
    Enable(UserArg),
    /// Disable a user's password, access keys and share links
    Disable(UserArg),
    /// Set a user's console password, and end the user's sessions; prompts for it by default
    SetPassword {
        #[command(flatten)]
        user: UserArg,
        #[command(flatten)]
        password: PasswordArgs,
    },
    /// Turn off two-factor authentication for a user who lost the device, and end their sessions
    #[command(arg = dry_run::flag())]
    ResetTotp(UserArg),
    /// Give a user access to buckets or folders, replacing earlier grants for the same paths
    #[command(group = ArgGroup::new("access").args(["read", "write", "grants_file"]).required(true).multiple(true))]
    Grant {
        #[command(flatten)]
        user: UserArg,
        #[command(flatten)]
        grants: GrantArgs,
    },
    /// Remove a user's grants for a bucket or folder, including those for its subfolders
    #[command(arg = dry_run::flag())]
    Revoke {
        #[command(flatten)]
        user: UserArg,
        /// Bucket or folder, or a list with commas
        #[arg(value_name = "BUCKET[/PREFIX]")]
        path: String,
    },
    /// Print all users, groups and policies as JSON, without passwords and access keys
    Export,
    /// Create the users, groups and policies of an export that do not exist yet
    Import(ImportArgs),
}

#[derive(Args)]
pub(crate) struct UserArg {
    /// User name
    #[arg(value_name = "USER", value_parser = UserName::parse)]
    name: UserName,
}

#[derive(Args)]
pub(crate) struct CreateArgs {
    #[command(flatten)]
    user: UserArg,
    #[command(flatten)]
    grants: GrantArgs,
    /// Add the user to this group; repeatable
    #[arg(long, value_parser = GroupName::parse)]
    group: Vec<GroupName>,
    /// Attach this policy; repeatable
    #[arg(long, value_parser = PolicyName::parse)]
    policy: Vec<PolicyName>,
    /// Also create an access key, and print it as shell variables
    #[arg(long)]
    with_key: bool,
    #[command(flatten)]
    password: PasswordArgs,
}

impl Run for UserCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::List { group } => list(session, group),
            Self::Show(UserArg { name }) => show(session, &session.call(&name, &GetUser {})?),
            Self::Export => export(session),
            Self::Import(args) => args.run(session),
            Self::Create(args) => create(session, args),
            Self::Delete { user: UserArg { name }, .. } if session.is_dry_run() => {
                let keys = count(session.call(&name, &GetUser {})?.keys, "access key");
                session.would_delete(format!("user {name} and {keys}"))
            }
            Self::Delete { user: UserArg { name }, confirmation } => {
                confirmation.ask_about(|| {
                    let keys = count(session.call(&name, &GetUser {})?.keys, "access key");
                    Ok(format!("Delete user {name} and {keys}?"))
                })?;
                session.call(&name, &DeleteUser {})?;
                session.report_deleted("user", name.as_str())
            }
            Self::Enable(UserArg { name }) => set_active(session, &name, true),
            Self::Disable(UserArg { name }) => set_active(session, &name, false),
            Self::SetPassword { user: UserArg { name }, password } => {
                session.call(&name, &SetPassword { password: password.required()? })?;
                session.report(&json!({ "name": name }), &format!("Set the password of {name}."))
            }
            Self::ResetTotp(UserArg { name }) if session.is_dry_run() => {
                session.call(&name, &GetUser {})?;
                session.would_delete(format!("the second factor and the sessions of user {name}"))
            }
            Self::ResetTotp(UserArg { name }) => {
                session.call(&name, &ResetTotp {})?;
                let sentence = format!("Two-factor authentication is off for {name}.");
                session.report(&json!({ "name": name }), &sentence)
            }
            Self::Grant { user: UserArg { name }, grants } => {
                let new = grants.grants(session)?;
                change_grants(session, &name, |grants| {
                    let is_replaced = |old: &BucketGrant| {
                        new.iter().any(|new| new.bucket == old.bucket && new.prefix == old.prefix)
                    };
                    grants.retain(|old| !is_replaced(old));
                    grants.extend(new.iter().cloned());
                    Ok(())
                })
            }
            Self::Revoke { user: UserArg { name }, path } => {
                change_grants(session, &name, |grants| revoke_listed(grants, &path))
            }
        }
    }
}

pub(super) fn all_users(session: &Session, group: Option<GroupName>) -> Result<Vec<User>, Failure> {
    Ok(session.all_pages(&(), ListUsers { group, ..ListUsers::default() }, |request, page| {
        (page.users, page.next.map(|after| ListUsers { after: Some(after), ..request }))
    })?)
}

fn list(session: &Session, group: Option<GroupName>) -> Result<(), Failure> {
    let users = all_users(session, group)?;
    let row = |user: &User| {
        [
            user.name.to_string(),
            status(user),
            yes_or_no(user.has_password),
            user.keys.to_string(),
            last_used(user.last_used_at),
            joined(&user.groups),
            own_policies(user),
        ]
    };
    let header = ["NAME", "STATUS", "PASSWORD", "KEYS", "LAST USED", "GROUPS", "POLICIES"];
    session.print(&json!({ "users": users }), || table(header, users.iter().map(row)))
}

fn own_policies(user: &User) -> String {
    let inline = user.inline_policies.iter().filter(|policy| policy.group.is_none());
    let inline = inline.map(|policy| format!("{} (inline)", policy.name));
    joined(
        direct_policies(user)
            .into_iter()
            .map(|name| name.to_string())
            .chain(inline)
            .chain(mapped_policies(user)),
    )
}

fn mapped_policies(user: &User) -> impl Iterator<Item = String> {
    user.mapped_policies.iter().map(|policy| format!("{} (provider)", policy.name))
}

fn status(user: &User) -> String {
    let enabled = if user.suspended { "Suspended" } else { "Active" };
    if user.active { enabled } else { "Disabled" }.to_owned()
}

fn show(session: &Session, user: &User) -> Result<(), Failure> {
    let policies = user.policies.iter().map(|policy| match &policy.group {
        Some(group) => format!("{} (group {group})", policy.name),
        None => policy.name.to_string(),
    });
    let policies = policies.chain(user.inline_policies.iter().map(|policy| match &policy.group {
        Some(group) => format!("{} (inline, group {group})", policy.name),
        None => format!("{} (inline)", policy.name),
    }));
    let access = match (&user.grants, &user.grants_policy) {
        (None, Some(policy)) => format!("See policy {policy}"),
        (grants, _) => describe(grants.as_deref().unwrap_or_default()),
    };
    session.print(user, || {
        details([
            ("Name", user.name.to_string()),
            ("Status", status(user)),
            ("Created", date_time(user.created)),
            ("Last used", last_used(user.last_used_at)),
            ("Console password", yes_or_no(user.has_password)),
            ("Two-factor", yes_or_no(user.has_totp)),
            ("Provider", joined(&user.provider)),
            ("Access keys", user.keys.to_string()),
            ("Groups", joined(&user.groups)),
            ("Policies", joined(policies.chain(mapped_policies(user)))),
            ("Bucket access", access),
        ])
    })
}

fn create(session: &Session, args: CreateArgs) -> Result<(), Failure> {
    let request = CreateUser {
        grants: args.grants.grants(session)?,
        password: args.password.optional()?,
        groups: args.group,
        policies: args.policy,
        create_key: args.with_key,
        ..CreateUser::named(args.user.name)
    };
    let printer = KeyPrinter::new(session)?;
    let created = session.call(&(), &request)?;
    let name = &created.user.name;
    if let Some(key) = &created.key {
        let sentence = format!("Created user {name} with access key {}.", key.access_key);
        return printer.print(key, &created, &sentence);
    }
    session.report(&created, &format!("Created user {name}."))?;
    if !session.json && !created.user.has_password {
        note(&format!(
            "The user has no credentials yet: run `coffer user set-password {name}` or `coffer key \
             create --user {name}`."
        ));
    }
    Ok(())
}

fn direct_policies(user: &User) -> Vec<PolicyName> {
    let direct = user.policies.iter().filter(|policy| policy.group.is_none());
    direct.map(|policy| policy.name.clone()).collect()
}

/// A request that changes nothing, and fails if the user has changed since it was read.
pub(super) fn unchanged(user: &User) -> ChangeUser {
    ChangeUser {
        active: user.active,
        groups: user.groups.clone(),
        policies: direct_policies(user),
        grants: None,
        seen: Some(user.changed),
    }
}

fn set_active(session: &Session, name: &UserName, active: bool) -> Result<(), Failure> {
    let user = session.call(name, &GetUser {})?;
    let user = session.call(name, &ChangeUser { active, ..unchanged(&user) })?;
    session.report(&user, &format!("{} user {name}.", enabled_or_disabled(active)))
}

fn change_grants(
    session: &Session,
    name: &UserName,
    edit: impl Fn(&mut Vec<BucketGrant>) -> Result<(), Failure>,
) -> Result<(), Failure> {
    session.edit(|| {
    let user = session.call(name, &GetUser {})?;
    if let (None, Some(policy)) = (&user.grants, &user.grants_policy) {
        return Err(Failure::failed(format!(
            "policy {policy} was edited directly, or you may not read it: change it with `coffer \
             policy set`"
        )));
    }
    let mut grants = user.grants.clone().unwrap_or_default();
    edit(&mut grants)?;
    let dropped = dropped_grants(user.grants.as_deref().unwrap_or_default(), &grants);
    if session.is_dry_run() {
        return session.would_delete_items(format!("grants of user {name}"), dropped);
    }
    let changed = session.call(name, &ChangeUser { grants: Some(grants), ..unchanged(&user) })?;
    lists::report_dropped("grant", Some(dropped), None);
    show(session, &changed)
})
}

/// A stored grant can have a comma in its prefix, so the text is first tried as one path.
fn revoke_listed(grants: &mut Vec<BucketGrant>, text: &str) -> Result<(), Failure> {
    let is_granted = |path: &ObjectPath| {
        grants.iter().any(|it| it.bucket == path.bucket && it.prefix.starts_with(&path.key))
    };
    let paths = match text.parse().ok().filter(is_granted) {
        Some(path) => vec![path],
        None => text.parse::<PathList>().map_err(|error| Failure::usage(error.to_string()))?.0,
    };
    paths.iter().try_for_each(|path| revoke(grants, path))
}

fn revoke(grants: &mut Vec<BucketGrant>, path: &ObjectPath) -> Result<(), Failure> {
    let (before, folder) = (grants.len(), path.as_folder());
    grants.retain(|grant| {
        grant.bucket != path.bucket
            || !(grant.prefix == path.key || grant.prefix.starts_with(&folder.key))
    });
    let covers =
        |grant: &&BucketGrant| grant.bucket == path.bucket && folder.key.starts_with(&grant.prefix);
    if let Some(wider) = grants.iter().find(covers) {
        let wider = describe(std::slice::from_ref(wider));
        return Err(Failure::failed(format!(
            "the grant {wider} includes {path}: revoke it instead"
        )));
    }
    if grants.len() == before {
        return Err(Failure::failed(format!("the user has no grant for {path}")));
    }
    Ok(())
}
