//! The settings of a bucket: `read` returns them all, and the other files change them.

mod access;
mod compression;
mod lifecycle;
mod protection;
mod read;
mod reports;
mod simple;

use coffer_access::Authorized;
use coffer_access::action::BucketSetting;
use coffer_mgmt_api::Endpoint;
use coffer_storage_engine::bucket::BucketRef;
use coffer_types::BucketName;

pub(super) use self::protection::set_encryption;
use crate::api::Api;
use crate::failure::Failure;
use crate::route::ApiRequest;

/// The authorization to read or change one setting of a bucket.
pub(super) type SettingProof = Authorized<BucketSetting, BucketRef>;

/// Authorizes the endpoint's action on the bucket in its path.
pub(super) fn authorize<E: Endpoint<At = BucketName>>(
    api: &Api,
    asked: &ApiRequest<E>,
    action: BucketSetting,
) -> Result<SettingProof, Failure> {
    asked.may(action, BucketRef::from(&api.store.bucket(&asked.at)?))
}
