//! Grantees as headers and documents name them.

use coffer_access::acl::Grantee;
use coffer_types::AccountId;

use crate::error::{Code, Failure};

/// A grantee, before its name is checked.
#[derive(Clone, Copy)]
pub(super) enum Named<'a> {
    Id(&'a str),
    Uri(&'a str),
    Email(&'a str),
}

pub(super) fn resolve(named: Named<'_>) -> Result<Grantee, Failure> {
    match named {
        Named::Id(id) => account(id).map(Grantee::Account),
        Named::Uri(uri) => Grantee::group(uri)
            .ok_or_else(|| Failure::argument("Group/URI", uri, "Invalid group uri")),
        Named::Email(address) => {
            let message =
                "Accounts have no e-mail addresses here: name the grantee by its canonical id.";
            let failure = Failure::new(Code::UnresolvableGrantByEmailAddress, message);
            Err(failure.element("EmailAddress", address))
        }
    }
}

/// The account with this canonical id.
pub(super) fn account(id: &str) -> Result<AccountId, Failure> {
    id.parse().map_err(|_| invalid_id(id))
}

pub(super) fn invalid_id(id: &str) -> Failure {
    Failure::argument("CanonicalUser/ID", id, "Invalid id")
}
