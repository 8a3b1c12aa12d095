//! ACLs on the command line, for buckets and objects.

use clap::Args;
use coffer_mgmt_api::{Acl, AclGrant, AclPermission};
use coffer_server::failure::Failure;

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
    #[arg(value_name = "ACL", required_unless_present = "grants")]
    pub(super) canned: Option<String>,
    /// Grant read, write, read-acl, write-acl or full-control to allUsers, authenticatedUsers or an
    /// account ID; repeatable
    #[arg(long = "grant", value_name = "PERMISSION=GRANTEE", value_parser = grant)]
    #[arg(conflicts_with = "canned")]
    pub(super) grants: Option<Vec<AclGrant>>,
}

fn grant(text: &str) -> Result<AclGrant, &'static str> {
    let (name, grantee) =
        text.split_once('=').ok_or("expected PERMISSION=GRANTEE, such as read=allUsers")?;
    let known = PERMISSIONS.iter().find(|(known, _)| *known == name);
    let (_, permission) =
        known.ok_or("the permission must be read, write, read-acl, write-acl or full-control")?;
    Ok(AclGrant { grantee: grantee.to_owned(), permission: *permission })
}

pub(super) fn print(session: &Session, acl: &Acl) -> Result<(), Failure> {
    if !acl.enabled && !session.json {
        note("ACLs are disabled for this bucket; `coffer bucket ownership set` enables them.");
    }
    let row = |grant: &AclGrant| {
        let known = PERMISSIONS.iter().find(|(_, permission)| *permission == grant.permission);
        let owner = if grant.grantee == acl.owner { " (owner)" } else { "" };
        [known.map_or("", |(name, _)| name).to_owned(), format!("{}{owner}", grant.grantee)]
    };
    session.print(acl, || table(["PERMISSION", "GRANTEE"], acl.grants.iter().map(row)))
}
