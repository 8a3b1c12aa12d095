//! Owners and collaborators. A role never grants what the caller's policies do not allow.

use coffer_access::action;
use coffer_package_types::{PackageOwners, PackageRights, PackageRole};
use coffer_types::UserId;

use super::Edit;
use crate::failure::{Failure, Kind, quoted};
use crate::record::{Owner, Record};
use crate::store::RepositoryCaller;

/// The most owners of a package, the most collaborators, and the most members of a namespace.
pub(super) const MEMBERS_MAX: usize = 100;
/// Stands for a user id where an anonymous caller has created a package.
pub(super) const ANONYMOUS: &str = "anonymous";
/// Stands for a user id where the account's own key has acted.
pub(super) const ACCOUNT: &str = "account";

/// The caller's stable id; `None` for anonymous callers and those of other accounts.
pub(crate) fn member_id(caller: &RepositoryCaller) -> Option<&str> {
    let is_member = caller.principal.account()?.id == caller.repository.owner;
    is_member.then(|| caller.user_id().map_or(ACCOUNT, UserId::as_str))
}

pub(crate) fn is_administrator(caller: &RepositoryCaller) -> bool {
    caller.may(action::AdministerRepository, None)
}

pub(crate) fn is_among(caller: &RepositoryCaller, users: &[Owner]) -> bool {
    member_id(caller).is_some() && users.iter().any(|it| it.user.as_ref() == caller.user_id())
}

/// The role in which the caller acts. Administrators act as owners.
pub(super) fn role_of(caller: &RepositoryCaller, record: &Record) -> Option<PackageRole> {
    let is_new = record.versions.is_empty() && record.deleted.is_empty();
    // Anyone can become a guest, so policies alone must not open a package to guests.
    let is_open = record.owners.is_empty() && (is_new || !caller.is_guest());
    if is_open || is_among(caller, &record.owners) || is_administrator(caller) {
        return Some(PackageRole::Owner);
    }
    is_among(caller, &record.collaborators).then_some(PackageRole::Collaborator)
}

/// Whether both policies and roles let the caller publish to a package.
pub(crate) fn may_publish(caller: &RepositoryCaller, package: &str, record: &Record) -> bool {
    caller.may(action::PublishPackage, Some(package)) && role_of(caller, record).is_some()
}

/// What is worth offering to the caller.
pub(crate) fn rights(caller: &RepositoryCaller, package: &str, record: &Record) -> PackageRights {
    if caller.is_read_only() {
        return PackageRights::default();
    }
    let publish = may_publish(caller, package, record);
    let is_owner = role_of(caller, record) == Some(PackageRole::Owner);
    let delete = is_owner && caller.may(action::DeletePackage, Some(package));
    PackageRights { publish, manage: publish && is_owner, delete }
}

/// The error for a caller without the role to do `action`, a verb.
pub(super) fn not_an_owner(action: &str, package: &str, record: &Record) -> Failure {
    let contact = if record.owners.is_empty() {
        "an administrator".to_owned()
    } else {
        format!("one of {}", record.owner_names().join(", "))
    };
    Failure::new(Kind::Denied, format!("only its owners may {action} {package}: ask {contact}"))
}

impl Owner {
    pub(super) fn of(caller: &RepositoryCaller) -> Self {
        Self { name: caller.name(), user: caller.user_id().cloned() }
    }

    /// The user of the repository's account with this name in any case, or else the account itself.
    /// `role:NAME` is an IAM role.
    pub(super) fn find(caller: &RepositoryCaller, name: &str) -> Option<Self> {
        let account = caller.repository.owner;
        if let Some(role) = name.strip_prefix("role:") {
            let id = caller.shared.iam.role_id(account, role)?;
            return Some(Self { name: name.to_owned(), user: Some(id) });
        }
        if let Some((name, id)) = caller.shared.iam.user_ignoring_case(account, name) {
            return Some(Self { name: name.into(), user: Some(id) });
        }
        let account_name = caller.shared.access.account(account)?.name.to_string();
        account_name.eq_ignore_ascii_case(name).then_some(Self { name: account_name, user: None })
    }
}

/// Adds a user to a list that is sorted by name. They replace a deleted user of the same name.
pub(super) fn add_user(
    caller: &RepositoryCaller,
    users: &mut Vec<Owner>,
    name: &str,
) -> Result<(), Failure> {
    let user = Owner::find(caller, name)
        .ok_or_else(|| Failure::not_found(format!("this account has no user {}", quoted(name))))?;
    remove_user(users, name);
    if users.len() >= MEMBERS_MAX {
        return Err(Failure::invalid(format!("at most {MEMBERS_MAX} users can have this role")));
    }
    users.insert(users.partition_point(|it| it.name < user.name), user);
    Ok(())
}

/// Returns whether the user was in the list.
pub(super) fn remove_user(users: &mut Vec<Owner>, name: &str) -> bool {
    users.extract_if(.., |it| it.name.eq_ignore_ascii_case(name)).count() > 0
}

impl Record {
    pub(crate) fn roles(&self) -> PackageOwners {
        PackageOwners { owners: self.owner_names(), collaborators: self.collaborator_names() }
    }
}

impl Edit<'_> {
    /// Whether the caller may also change versions after their upload.
    pub(crate) fn is_by_maintainer(&self) -> bool {
        let caller = self.writer().asker.as_ref();
        self.role.is_some() && caller.is_none_or(|caller| member_id(caller).is_some())
    }

    /// Rejects collaborators. `action` is a verb for the error message.
    pub(crate) fn require_owner(&self, action: &str) -> Result<(), Failure> {
        if self.role == Some(PackageRole::Owner) {
            return Ok(());
        }
        Err(not_an_owner(action, &self.package, &self.record))
    }
}

/// Gives a user a role in a package, or removes them. Collaborators may only remove themselves.
pub(crate) async fn set_role(
    caller: &RepositoryCaller,
    name: &str,
    user: &str,
    role: Option<PackageRole>,
) -> Result<PackageOwners, Failure> {
    let package = caller.format().package(name)?;
    let writer = caller.write(action::PublishPackage, Some(&package))?.urgent_if(role.is_none());
    let format = caller.repository.format;
    if !caller.capabilities().has_records {
        return Err(Failure::invalid(format!("{format} packages have no owners: use policies")));
    }
    let mut edit = writer.edit_existing(&package).await?;
    if role.is_some() || !caller.name().eq_ignore_ascii_case(user) {
        edit.require_owner("assign roles in")?;
    }
    let Record { owners, collaborators, .. } = &mut edit.record;
    if owners.is_empty() && role.is_some() {
        // Otherwise the caller would lock themselves out.
        owners.push(Owner::of(caller));
    }
    let was_owner = remove_user(owners, user);
    let was_collaborator = remove_user(collaborators, user);
    match role {
        Some(PackageRole::Owner) => add_user(caller, owners, user)?,
        Some(PackageRole::Collaborator) => add_user(caller, collaborators, user)?,
        None if was_owner || was_collaborator => {}
        None => {
            return Err(Failure::not_found(format!("{} has no role in {package}", quoted(user))));
        }
    }
    if owners.is_empty() && (caller.capabilities().has_namespaces || !collaborators.is_empty()) {
        let message = format!("{package} would have no owner: add another one first");
        return Err(Failure::new(Kind::Conflict, message));
    }
    let roles = edit.record.roles();
    let owners = format!("[{}]", roles.owners.join(", "));
    let collaborators = format!("[{}]", roles.collaborators.join(", "));
    edit.finish(&[("owners", &owners), ("collaborators", &collaborators)]).await?;
    Ok(roles)
}
