//! `/api/v1/buckets/{bucket}/compression`.

use coffer_access::action;
use coffer_mgmt_api::{
    BucketCompression, CompressionMode, GetBucketCompression, SetBucketCompression,
};
use coffer_storage_engine::bucket::{BucketRef, Compression, CompressionUsage};

use crate::api::Api;
use crate::failure::Failure;
use crate::route::{ApiRequest, Handled, Reply};

type Response = Result<Reply<BucketCompression>, Failure>;

impl Handled for GetBucketCompression {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Response {
        let bucket = BucketRef::from(&api.store.bucket(&asked.at)?);
        Ok(reply(api.store.compression(&asked.may(action::ListBucket, bucket)?)?))
    }
}

impl Handled for SetBucketCompression {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Response {
        let bucket = BucketRef::from(&api.store.bucket(&asked.at)?);
        let set = asked.may(action::SetBucketCompression, bucket)?;
        let setting = match asked.what.mode {
            CompressionMode::Default => None,
            CompressionMode::Off => Some(Compression::Off),
            CompressionMode::Unencrypted => Some(Compression::Unencrypted),
            CompressionMode::All => Some(Compression::All),
        };
        Ok(reply(api.store.set_compression(set, setting).await?))
    }
}

fn reply(usage: CompressionUsage) -> Reply<BucketCompression> {
    let mode = |setting| match setting {
        Compression::Off => CompressionMode::Off,
        Compression::Unencrypted => CompressionMode::Unencrypted,
        Compression::All => CompressionMode::All,
    };
    Reply::new(BucketCompression {
        mode: usage.setting.map_or(CompressionMode::Default, mode),
        effective_mode: mode(usage.setting.unwrap_or(usage.default)),
        bytes: usage.bytes,
        saved_bytes: usage.saved_bytes,
    })
}
