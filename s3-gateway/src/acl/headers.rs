//! `x-amz-acl`, the `x-amz-grant-` headers and `x-amz-object-ownership`.

use coffer_access::acl::{AclGrant, AclRequest, CannedAcl, Grantee, Ownership, Permission};
use hyper::header::HeaderMap;

use super::grantee::{self, Named};
use crate::error::{Code, Failure};

const CANNED: &str = "x-amz-acl";
const OWNERSHIP: &str = "x-amz-object-ownership";
const GRANT_PREFIX: &str = "x-amz-grant-";

/// The list that the headers of a request ask for, if any.
pub(crate) fn requested(headers: &HeaderMap) -> Result<Option<AclRequest>, Failure> {
    // One pass over the names, because nearly no request has any of these.
    let mut names = headers.keys().map(hyper::header::HeaderName::as_str);
    if !names.any(|name| name == CANNED || name.starts_with(GRANT_PREFIX)) {
        return Ok(None);
    }
    let canned = single(headers, CANNED)?.map(|name| {
        CannedAcl::parse(name)
            .ok_or_else(|| Failure::argument(CANNED, name, "The value of x-amz-acl is not valid."))
    });
    let grants = grants(headers)?;
    match canned.transpose()? {
        Some(_) if !grants.is_empty() => Err(Failure::new(
            Code::InvalidRequest,
            "Specifying both Canned ACLs and Header Grants is not allowed",
        )),
        Some(canned) => Ok(Some(AclRequest::Canned(canned))),
        None => Ok((!grants.is_empty()).then_some(AclRequest::Grants { owner: None, grants })),
    }
}

/// The object ownership that the headers of `CreateBucket` ask for, if any.
pub(crate) fn ownership(headers: &HeaderMap) -> Result<Option<Ownership>, Failure> {
    let parse = |name| {
        let message = format!("Invalid {OWNERSHIP} header: {name}");
        Ownership::parse(name).ok_or_else(|| Failure::argument(OWNERSHIP, name, message))
    };
    single(headers, OWNERSHIP)?.map(parse).transpose()
}

fn grants(headers: &HeaderMap) -> Result<Vec<AclGrant>, Failure> {
    let is_known = |name: &str| Permission::ALL.iter().any(|it| it.header() == name);
    let mut names = headers.keys().map(hyper::header::HeaderName::as_str);
    if let Some(name) = names.find(|name| name.starts_with(GRANT_PREFIX) && !is_known(name)) {
        return Err(Failure::new(Code::InvalidArgument, format!("{name} is not a grant header.")));
    }
    let mut grants = Vec::new();
    for permission in Permission::ALL {
        let Some(value) = single(headers, permission.header())? else { continue };
        for item in value.split(',') {
            grants
                .push(AclGrant { grantee: parse_grantee(permission.header(), item)?, permission });
        }
    }
    Ok(grants)
}

/// `id=…`, `uri=…` or `emailAddress=…`, with or without quotes around the value.
fn parse_grantee(header: &'static str, item: &str) -> Result<Grantee, Failure> {
    let invalid = || Failure::argument(header, item, "Argument format not recognized");
    let (kind, value) = item.split_once('=').ok_or_else(invalid)?;
    let value = value.trim();
    let value = value.strip_prefix('"').and_then(|it| it.strip_suffix('"')).unwrap_or(value);
    grantee::resolve(match kind.trim().to_ascii_lowercase().as_str() {
        "id" => Named::Id(value),
        "uri" => Named::Uri(value),
        "emailaddress" => Named::Email(value),
        _ => return Err(invalid()),
    })
}

/// The value of a header, unless it is empty. Policies see only one line, so a second is an error.
fn single<'a>(headers: &'a HeaderMap, name: &'static str) -> Result<Option<&'a str>, Failure> {
    let mut lines = headers.get_all(name).into_iter();
    let Some(line) = lines.next() else { return Ok(None) };
    match (line.to_str(), lines.next()) {
        (Ok(value), None) => Ok(Some(value).filter(|value| !value.is_empty())),
        _ => {
            let message = format!("{name} must be sent once, and in ASCII.");
            Err(Failure::argument(name, &String::from_utf8_lossy(line.as_bytes()), message))
        }
    }
}
