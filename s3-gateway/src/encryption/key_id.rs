//! The ways in which clients name a key of SSE-KMS.
//!
//! A key has one name, which is also its id and its alias. The key is always one of the
//! bucket's owner. The region of an ARN is ignored, and so is an account that this store does not
//! have, so that a configuration written for another service works once a key of that name exists.

use coffer_access::Access;
use coffer_access::policy::AccountNumber;
use coffer_types::AccountId;

use crate::error::{Code, Failure};

/// The alias of the key that S3 uses if a request names none.
const DEFAULT_ALIAS: &str = "aws/s3";

/// The name of the key that an id, an alias or the ARN of either refers to; `None` for the default
/// key. Other text is returned unchanged, and the store then finds no such key.
pub(crate) fn name_of(id: &str) -> Option<String> {
    // MinIO's ARNs have neither region nor account: `arn:aws:kms:NAME`.
    let resource = match id.splitn(6, ':').collect::<Vec<_>>()[..] {
        ["arn", _, "kms", _, _, resource] | ["arn", _, "kms", resource] => resource,
        _ => id,
    };
    let name = resource.strip_prefix("key/").or_else(|| resource.strip_prefix("alias/"));
    let name = name.unwrap_or(resource);
    (!id.is_empty() && name != DEFAULT_ALIAS).then(|| name.to_owned())
}

/// Rejects an ARN of another account of this store. It would select the key of the same name that
/// belongs to `owner`, and the named account would wrongly believe that it controls the object.
pub(crate) fn check_account(access: &Access, id: &str, owner: AccountId) -> Result<(), Failure> {
    let number =
        id.strip_prefix("arn:").and_then(|arn| AccountNumber::parse(arn.split(':').nth(3)?));
    let account = number.and_then(|number| access.account_numbered(number));
    if account.is_none_or(|account| account == owner) {
        return Ok(());
    }
    let message = "The encryption key belongs to another account. Use a key of the bucket's owner.";
    Err(Failure::new(Code::KmsNotFound, message))
}

/// The ARN of a key, by which responses name it.
pub(crate) fn arn(region: &str, owner: AccountId, name: &str) -> String {
    AccountNumber::of(owner.as_bytes()).key_arn(region, name)
}
