//! `GET /api/v1/buckets`: the account's buckets in which the caller has a permission that is not
//! merely public.

use coffer_access::action;
use coffer_mgmt_api::{Buckets, ListBuckets};
use coffer_storage_engine::bucket::{self, BucketInfo, BucketPage};

use super::PAGE;
use super::bucket::{access_of, shown};
use crate::api::Api;
use crate::failure::Failure;
use crate::route::{ApiRequest, Handled, Reply};

/// The most buckets that one filtered request examines.
const SCAN_MAX: usize = 10_000;

impl Handled for ListBuckets {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Buckets>, Failure> {
        let limit = asked.what.limit.map_or(PAGE, usize::from);
        if !(1..=PAGE).contains(&limit) {
            let detail = format!("limit must be between 1 and {PAGE}");
            return Err(
                Failure::bad_request("invalid-limit", "Invalid limit", detail).in_field("limit")
            );
        }
        let search = asked.what.search.as_deref().unwrap_or_default().to_ascii_lowercase();
        let Self { versioning, reach, .. } = asked.what;
        let matches = |bucket: &BucketInfo| {
            bucket.name.as_str().contains(&search)
                && versioning
                    .is_none_or(|wanted| wanted == super::objects::versioning(bucket.versioning))
                && reach.is_none_or(|wanted| {
                    access_of(api, &asked, bucket).is_some_and(|access| access.reach == wanted)
                })
        };
        let mut buckets = Vec::new();
        let mut cursor = asked.what.after.clone();
        for _ in 0..SCAN_MAX / PAGE {
            let page = page_after(api, &asked, cursor).await?;
            for bucket in &page.buckets {
                // Each bucket takes a dozen decisions.
                coffer_http_common::yield_now().await;
                if !matches(bucket) {
                    continue;
                }
                // Ending at a further match means that the next page is never empty.
                if buckets.len() == limit {
                    return Ok(Reply::new(continued(buckets)));
                }
                buckets.push(shown(api, &asked, bucket)?);
            }
            let last = page.buckets.last().filter(|_| page.truncated);
            cursor = last.map(|bucket| bucket.name.to_string());
            if cursor.is_none() {
                break;
            }
        }
        Ok(Reply::new(Buckets { buckets, next: cursor }))
    }
}

/// A full page that is followed by another.
fn continued(buckets: Vec<coffer_mgmt_api::Bucket>) -> Buckets {
    let next = buckets.last().map(|bucket| bucket.name.to_string());
    Buckets { buckets, next }
}

/// The next buckets that the caller may see.
async fn page_after(
    api: &Api,
    asked: &ApiRequest<ListBuckets>,
    after: Option<String>,
) -> Result<BucketPage, Failure> {
    let prefix = asked.what.prefix.clone();
    let list = bucket::ListBuckets { owner: asked.account()?, prefix, after, limit: PAGE };
    if let Ok(all) = asked.allowed(action::ListAllMyBuckets, list.clone()) {
        return Ok(api.store.list_buckets(&all)?);
    }
    let from = (&asked.visit.sent, asked.headers());
    Ok(api.store.usable_buckets(&asked.principal, from, list).await?)
}
