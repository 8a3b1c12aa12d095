//! `GET /api/v1/buckets/{bucket}/search` and `POST /api/v1/buckets/{bucket}/count`.

use std::sync::Arc;

use coffer_mgmt_api::{CountObjects, ObjectCount, SearchObjects, SearchResults};

use super::bucket::allowed_actions;
use super::caller::bucket_client;
use super::objects::versioning;
use crate::api::Api;
use crate::failure::Failure;
use crate::objects::job::Cutoff;
use crate::objects::lister::{Row, View};
use crate::objects::selection::{Selected, Walk, check_prefix};
use crate::objects::{SCAN_MAX, cursor, search};
use crate::route::{ApiRequest, Handled, Reply};

impl Handled for SearchObjects {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<SearchResults>, Failure> {
        let (bucket, query) = (api.store.bucket(&asked.at)?, &asked.what);
        check_prefix(&query.prefix, "prefix")?;
        if query.deleted && query.as_of.is_some() {
            return Err(not_with_as_of("deleted"));
        }
        let client = bucket_client(api, &asked, &bucket)?;
        let page = search::search(&client, query, cursor::decode(query.cursor.as_deref())?).await?;
        let listed = if query.deleted { &page.entries[..] } else { &[] };
        Ok(Reply::new(SearchResults {
            deleted_folders: search::deleted_folders(&client, listed).await?,
            entries: page.entries,
            versioning: versioning(bucket.versioning),
            allowed_actions: allowed_actions(&asked, &bucket, &query.prefix),
            next: page.next.as_ref().map(cursor::encode),
            scanned: page.scanned,
            complete: page.stopped_at.is_none(),
            stopped_at: page.stopped_at,
        }))
    }
}

impl Handled for CountObjects {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<ObjectCount>, Failure> {
        let bucket = api.store.bucket(&asked.at)?;
        let client = bucket_client(api, &asked, &bucket)?;
        let view = match (asked.what.all_versions, asked.what.as_of) {
            (false, None) if asked.what.only_deleted => View::Deleted,
            _ if asked.what.only_deleted => {
                let detail = "onlyDeleted cannot be combined with allVersions or asOf".to_owned();
                return Err(Failure::bad_request("invalid-request", "Invalid request", detail));
            }
            (false, None) => View::Current,
            (false, Some(time)) => View::AsOf(time),
            (true, None) => View::AllVersions,
            (true, Some(_)) => return Err(not_with_as_of("allVersions")),
        };
        let selected = Arc::new(Selected::new(&asked.what.selection, view)?);
        let mut walk = Walk::new(selected, cursor::decode(asked.what.cursor.as_deref())?);
        let versioning = Some(versioning(bucket.versioning));
        let counted_at = Some(Cutoff::now(&api.jobs, &client, &bucket)?);
        let mut count = ObjectCount { versioning, counted_at, ..ObjectCount::default() };
        for _ in 0..SCAN_MAX {
            match walk.next(&client).await? {
                None => return Ok(Reply::new(count)),
                Some(Row::Object(found)) if found.is_delete_marker => count.delete_markers += 1,
                Some(Row::Object(found)) => {
                    count.objects += u64::from(found.is_latest || view != View::AllVersions);
                    count.versions += 1;
                    count.bytes += found.size;
                }
                Some(_) => {}
            }
        }
        Ok(Reply::new(ObjectCount { next: Some(cursor::encode(&walk.cursor())), ..count }))
    }
}

fn not_with_as_of(field: &str) -> Failure {
    let detail = format!("{field} cannot be combined with asOf");
    Failure::bad_request("invalid-request", "Invalid request", detail).in_field(field)
}
