//! `/api/v1/limits` and `/api/v1/buckets/{bucket}/quota`.

use coffer_access::{Rate, Server, action};
use coffer_mgmt_api::{
    BucketQuota, DeleteBucketQuota, DeleteRateLimit, GetBucketQuota, Limits, ListLimits, RateLimit,
    SetBucketQuota, SetRateLimit, ThrottledCaller,
};
use coffer_storage_engine::bucket::{BucketRef, QuotaUsage};

use crate::api::Api;
use crate::failure::Failure;
use crate::revision;
use crate::route::{ApiRequest, Handled, Reply};

impl Handled for ListLimits {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Limits>, Failure> {
        let list = asked.may(action::ListLimits, Server)?;
        let rates = api.access.rate_limits(&list).into_iter().map(|(subject, rate)| RateLimit {
            subject: subject.to_string(),
            requests_per_second: rate.requests,
            bytes_per_second: rate.bytes,
        });
        let throttled = api.access.throttled(&list).into_iter().map(|caller| ThrottledCaller {
            subject: caller.subject.to_string(),
            last_at: caller.last,
            rejected_requests: caller.rejected,
            delayed_bytes: caller.delayed_bytes,
        });
        let quotas = api.store.quotas(&list)?.into_iter().map(shown).collect();
        let limits = Limits { quotas, rates: rates.collect(), throttled: throttled.collect() };
        Ok(Reply::with_revision(revision::digest(&limits.rates), limits))
    }
}

impl Handled for SetRateLimit {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let set = asked.may(action::SetRateLimit, Server)?;
        let rate =
            Rate { requests: asked.what.requests_per_second, bytes: asked.what.bytes_per_second };
        api.iam.set_rate_limit(set, &asked.what.subject, Some(rate)).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for DeleteRateLimit {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let set = asked.may(action::SetRateLimit, Server)?;
        api.iam.set_rate_limit(set, &asked.what.subject, None).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for GetBucketQuota {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<BucketQuota>, Failure> {
        let bucket = BucketRef::from(&api.store.bucket(&asked.at)?);
        let usage = match asked.allowed(action::ListLimits, Server) {
            Ok(operator) => api.store.any_quota(&operator, &bucket),
            Err(_) => api.store.quota(&asked.may(action::ListBucket, bucket)?),
        };
        let quota = shown(usage?);
        Ok(Reply::with_revision(revision::digest(&quota.bytes), quota))
    }
}

impl Handled for SetBucketQuota {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<BucketQuota>, Failure> {
        let set = asked.may(action::SetBucketQuota, Server)?;
        Ok(Reply::new(shown(api.store.set_quota(set, &asked.at, Some(asked.what.bytes)).await?)))
    }
}

impl Handled for DeleteBucketQuota {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<BucketQuota>, Failure> {
        let set = asked.may(action::SetBucketQuota, Server)?;
        Ok(Reply::new(shown(api.store.set_quota(set, &asked.at, None).await?)))
    }
}

fn shown(usage: QuotaUsage) -> BucketQuota {
    BucketQuota { bucket: usage.bucket, bytes: usage.quota, used_bytes: usage.used }
}
