//! The document `AccessControlPolicy`.

use bytes::Bytes;
use coffer_access::acl::{Acl, AclGrant, AclRequest, Grantee, Permission};
use s3s::dto::{self, AccessControlPolicy};

use super::grantee::{self, Named};
use crate::asked::Api;
use crate::error::{Code, Failure};
use crate::listing::Owner;
use crate::xml::Document;

const ROOT: &str = "AccessControlPolicy";

pub(super) fn parse(policy: &AccessControlPolicy) -> Result<AclRequest, Failure> {
    let owner = policy.owner.as_ref().and_then(|owner| owner.id.as_deref());
    let owner = owner.map(grantee::account).transpose()?;
    let grants = policy.grants.as_ref().ok_or_else(malformed)?;
    let grants = grants.iter().map(parse_grant).collect::<Result<_, _>>()?;
    Ok(AclRequest::Grants { owner, grants })
}

fn parse_grant(grant: &dto::Grant) -> Result<AclGrant, Failure> {
    let permission = grant.permission.as_ref().and_then(|it| Permission::parse(it.as_str()));
    let permission = permission.ok_or_else(malformed)?;
    let dto::Grantee { type_, id, uri, email_address, .. } =
        grant.grantee.as_ref().ok_or_else(malformed)?;
    let named = match (type_.as_str(), id, uri, email_address) {
        (dto::Type::CANONICAL_USER, Some(id), None, None) => Named::Id(id),
        (dto::Type::GROUP, None, Some(uri), None) => Named::Uri(uri),
        (dto::Type::AMAZON_CUSTOMER_BY_EMAIL, None, None, Some(address)) => Named::Email(address),
        _ => return Err(malformed()),
    };
    Ok(AclGrant { grantee: grantee::resolve(named)?, permission })
}

fn malformed() -> Failure {
    Failure::of(Code::MalformedAcl)
}

/// The response to a read of a list.
pub(crate) fn render(api: &Api, acl: &Acl) -> Bytes {
    let mut document = Document::new(ROOT, 320 * (acl.grants.len() + 1));
    Owner::of(api, acl.owner).write(&mut document);
    document.open("AccessControlList");
    for AclGrant { grantee, permission } in &acl.grants {
        document.raw("<Grant><Grantee xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance\" ");
        if let Grantee::Account(id) = grantee {
            document.raw("xsi:type=\"CanonicalUser\">");
            document.plain("ID", id);
            document.text("DisplayName", &api.display_name(*id));
        } else {
            document.raw("xsi:type=\"Group\">");
            document.text("URI", &grantee.name());
        }
        document.close("Grantee");
        document.fixed("Permission", permission.name());
        document.close("Grant");
    }
    document.close("AccessControlList");
    document.finish(ROOT)
}
