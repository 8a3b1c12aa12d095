//! `GET /api/v1/buckets/{bucket}/parts`: the parts that an open upload has, by number.

use coffer_access::action;
use coffer_mgmt_api::{ListParts, Part, Parts};
use coffer_storage_engine::bucket::BucketRef;
use coffer_storage_engine::multipart::{self, PartSummary, UploadRef};
use coffer_types::ChecksumAlgorithm;

use super::uploads;
use crate::api::Api;
use crate::failure::Failure;
use crate::route::{ApiRequest, Handled, Reply};

/// The most parts of a page.
const PARTS_MAX: usize = 1_000;

impl Handled for ListParts {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Parts>, Failure> {
        let bucket = BucketRef::from(&api.store.bucket(&asked.at)?);
        let Self { key, upload, after } = asked.what.clone();
        let upload =
            UploadRef { bucket, key, upload: uploads::parse(&upload)?, customer_key: None };
        let list = multipart::ListParts { upload, after, limit: PARTS_MAX };
        let page = api.store.list_parts(asked.may(action::ListMultipartUploadParts, list)?).await?;
        let parts = page.parts.iter().map(shown).collect();
        Ok(Reply::new(Parts { parts, more: page.truncated }))
    }
}

fn shown(part: &PartSummary) -> Part {
    let mut checksums = part.checksums.iter();
    let crc = checksums.find(|sum| sum.algorithm() == ChecksumAlgorithm::Crc64Nvme);
    Part {
        number: part.number.get(),
        size: part.size,
        etag: part.etag.to_string(),
        crc64nvme: crc
            .map(|crc| hex_simd::encode_to_string(crc.as_bytes(), hex_simd::AsciiCase::Lower)),
    }
}
