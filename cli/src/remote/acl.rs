//! ACLs on the command line, for buckets and objects.

use std::path::PathBuf;

use clap::{ArgGroup, Args};
use coffer_cli_common::failure::Failure;
use coffer_mgmt_api::{Acl, AclGrant, AclPermission};

use super::lists;
use super::session::Session;
use crate::output::note;
use crate::table::table;

const PERMISSIONS: [(&str, AclPermission); 5] = [
    ("read", AclPermission::Read),
    ("write", AclPermission::Write),
    ("read-acl", AclPermission::ReadAcl),
    ("write-acl", AclPermission::WriteAcl),
    ("full-control", AclPermission::FullControl),
];

/// A new ACL: canned, or grant by grant.
#[derive(Args)]
pub(crate) struct NewAcl {
    /// Canned ACL, such as private, public-read or authenticated-read
    #[arg(value_name = "ACL", required_unless_present = "granted", conflicts_with = "granted")]
    pub(super) canned: Option<String>,
    #[command(flatten)]
    pub(super) grants: AclGrants,
}

/// Grants from the command line, from a file, or both.
#[derive(Args)]
#[command(group = ArgGroup::new("granted").args(["grants", "file"]).multiple(true))]
pub(crate) struct AclGrants {
    /// Grant read, write, read-acl, write-acl or full-control to allUsers, authenticatedUsers or an
    /// account ID; repeatable
    #[arg(long = "grant", value_name = "PERMISSION=GRANTEE", value_parser = grant)]
    grants: Vec<AclGrant>,
    /// File with one PERMISSION=GRANTEE on each line; - reads standard input
    #[arg(long)]
    file: Option<PathBuf>,
}

impl AclGrants {
    /// `None` if neither flag is given.
    pub(super) fn read(mut self) -> Result<Option<Vec<AclGrant>>, Failure> {
        self.grants.extend(lists::read(self.file.as_deref(), grant)?);
        Ok((!self.grants.is_empty()).then_some(self.grants))
    }

    pub(super) fn required(self) -> Result<Vec<AclGrant>, Failure> {
        self.read()?.ok_or_else(|| Failure::usage("give --grant or --file"))
    }
}

/// The grants of an ACL, and those of `new` that it lacks.
pub(super) fn merged(mut acl: Acl, new: &[AclGrant]) -> Vec<AclGrant> {
    lists::add(&mut acl.grants, new.iter().cloned());
    acl.grants
}

/// Only the server knows the grants of a canned ACL, so `new` is read back from it.
pub(super) fn report_dropped(old: Option<Acl>, new: Option<Acl>, adding_form: &str) {
    let dropped = old.zip(new).map(|(old, new)| lists::dropped(&old.grants, &new.grants, text));
    lists::report_dropped("grant", dropped, Some(adding_form));
}

/// A grant as it is typed.
pub(super) fn text(grant: &AclGrant) -> String {
    format!("{}={}", permission_name(grant), grant.grantee)
}

fn permission_name(grant: &AclGrant) -> &'static str {
    let known = PERMISSIONS.iter().find(|(_, permission)| *permission == grant.permission);
    known.map_or("", |(name, _)| name)
}

fn grant(text: &str) -> Result<AclGrant, &'static str> {
    let (name, grantee) =
        text.split_once('=').ok_or("expected PERMISSION=GRANTEE, such as read=allUsers")?;
    let known = PERMISSIONS.iter().find(|(known, _)| *known == name.trim());
    let (_, permission) =
        known.ok_or("the permission must be read, write, read-acl, write-acl or full-control")?;
    Ok(AclGrant { grantee: grantee.trim().to_owned(), permission: *permission })
}

pub(super) fn print(session: &Session, acl: &Acl) -> Result<(), Failure> {
    if !acl.enabled && !session.json {
        note("ACLs are disabled for this bucket; `coffer bucket ownership set` enables them.");
    }
    let row = |grant: &AclGrant| {
        let owner = if grant.grantee == acl.owner { " (owner)" } else { "" };
        [permission_name(grant).to_owned(), format!("{}{owner}", grant.grantee)]
    };
    session.print(acl, || table(["PERMISSION", "GRANTEE"], acl.grants.iter().map(row)))
}
