//! `GET /api/v1/buckets/{bucket}/uploads`: the incomplete uploads of a bucket, or of one key.

use coffer_access::{action, give_way};
use coffer_mgmt_api::{ListUploads, Upload, Uploads};
use coffer_storage_engine::bucket::BucketRef;
use coffer_storage_engine::multipart::{self, UploadRef};
use coffer_storage_engine::object::list::ListEntry;
use coffer_types::UploadId;

use super::PAGE;
use crate::api::Api;
use crate::failure::Failure;
use crate::route::{ApiRequest, Handled, Reply};

/// The parts that are read at once.
const PARTS_PAGE: usize = 1_000;

impl Handled for ListUploads {
    /// The uploads of a key come directly before those of longer keys that begin with it.
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Uploads>, Failure> {
        let bucket = BucketRef::from(&api.store.bucket(&asked.at)?);
        let only = asked.what.key.as_ref().map(|key| key.as_str().to_owned());
        let is_wanted = |key: &str| {
            key.starts_with(&asked.what.prefix) && only.as_deref().is_none_or(|only| only == key)
        };
        let list = multipart::ListUploads {
            bucket: bucket.clone(),
            prefix: only.clone().unwrap_or_else(|| asked.what.prefix.clone()),
            delimiter: String::new(),
            after: asked.what.after.as_deref().map(parse_cursor).transpose()?,
            limit: PAGE,
        };
        let list = asked.may(action::ListBucketMultipartUploads, list)?;
        let page = api.store.list_uploads(list).await?;
        let mut uploads = Vec::new();
        for entry in page.entries {
            let ListEntry::Item(found) = entry else { continue };
            if !is_wanted(found.key.as_str()) {
                break;
            }
            let (bucket, key) = (bucket.clone(), found.key.clone());
            let upload = UploadRef { bucket, key, upload: found.upload, customer_key: None };
            let bytes = size(api, &asked, &upload).await;
            uploads.push(Upload {
                id: found.upload.to_string(),
                key: found.key,
                begun: found.initiated,
                bytes,
                can_abort: asked.allowed(action::AbortMultipartUpload, upload).is_ok(),
            });
        }
        let next = page.next.filter(|(key, _)| is_wanted(key));
        let next = next.and_then(|(key, upload)| Some(format!("{}/{key}", upload?)));
        Ok(Reply::new(Uploads { uploads, next }))
    }
}

/// The total size of an upload's parts, if the caller can list them.
async fn size(api: &Api, asked: &ApiRequest<ListUploads>, upload: &UploadRef) -> Option<u64> {
    let (mut bytes, mut after) = (0, 0);
    loop {
        give_way().await;
        let list = multipart::ListParts { upload: upload.clone(), after, limit: PARTS_PAGE };
        let list = asked.allowed(action::ListMultipartUploadParts, list).ok()?;
        let page = api.store.list_parts(list).await.ok()?;
        bytes += page.parts.iter().map(|part| part.size).sum::<u64>();
        if !page.truncated {
            return Some(bytes);
        }
        after = page.parts.last()?.number.get();
    }
}

/// Reads `UPLOAD/KEY`.
fn parse_cursor(text: &str) -> Result<(String, Option<UploadId>), Failure> {
    let (upload, key) = text.split_once('/').ok_or_else(Failure::no_such_upload)?;
    Ok((key.to_owned(), Some(parse(upload)?)))
}

/// An upload that a request names.
pub(super) fn parse(text: &str) -> Result<UploadId, Failure> {
    text.parse().map_err(|_| Failure::no_such_upload())
}
