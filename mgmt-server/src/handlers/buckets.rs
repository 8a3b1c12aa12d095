//! `GET /api/v1/buckets`: the buckets of the account in which the sender may do anything.

use coffer_access::action;
use coffer_mgmt_api::{Buckets, ListBuckets};
use coffer_storage_engine::bucket;

use super::PAGE;
use super::bucket::shown;
use crate::api::Api;
use crate::failure::Failure;
use crate::route::{Asked, Handled, Reply};

impl Handled for ListBuckets {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<Buckets>, Failure> {
        let Self { prefix, after } = asked.what.clone();
        let list = bucket::ListBuckets { owner: asked.account()?, prefix, after, limit: PAGE };
        let page = match asked.allowed(action::ListAllMyBuckets, list.clone()) {
            Ok(all) => api.store.list_buckets(&all)?,
            Err(_) => {
                let from = (&asked.visit.sent, asked.headers());
                api.store.usable_buckets(&asked.principal, from, list)?
            }
        };
        let mut buckets = Vec::with_capacity(page.buckets.len());
        for bucket in &page.buckets {
            buckets.push(shown(api, &asked, bucket)?);
        }
        let last = buckets.last().filter(|_| page.truncated);
        let next = last.map(|bucket| bucket.name.to_string());
        Ok(Reply::new(Buckets { buckets, next }))
    }
}
