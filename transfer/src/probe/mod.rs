//! Tests a target or a replication rule with the permissions that it needs.
//!
//! Invariant: a test leaves nothing in an S3 store, even if it is cut off by its timeout. Its only
//! trace elsewhere is the test event that a webhook or broker receives.

mod replication;
pub(crate) mod s3;

use std::pin::pin;
use std::time::Duration;

use coffer_connectors::guarded::InvalidRoute;
use coffer_connectors::publish::PublishError;
use coffer_connectors::s3::S3Error;
use coffer_control_plane::targets::{S3Settings, Target};
use coffer_mgmt_api::TargetTest;
use coffer_storage_engine::ports::World;
use coffer_types::BucketName;
use futures::future::{self, Either};
use hyper::HeaderMap;

pub(crate) use self::replication::replication;
use crate::source::{Source, explained};
use crate::targets::{InvalidTarget, bucket_of, publisher, remote_registry, test_event};

/// Why a test failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ProbeError {
    #[error(transparent)]
    Route(#[from] InvalidRoute),
    #[error(transparent)]
    Target(#[from] InvalidTarget),
    #[error(transparent)]
    Publish(#[from] PublishError),
    #[error("{}", explained(.0))]
    S3(#[from] S3Error),
    #[error(transparent)]
    Registry(#[from] coffer_package_registries::Failure),
    #[error("its bucket is not valid")]
    InvalidBucket,
    #[error("the destination bucket {0} does not exist: create it")]
    NoBucket(BucketName),
    #[error("the destination takes no replicas: {0:.200}")]
    Declined(String),
    #[error("this bucket has versions, so the destination bucket needs versioning enabled")]
    NeedsVersioning,
    #[error("this bucket has object lock, so the destination bucket needs it too")]
    NeedsLock,
    #[error("the destination rejects an upload: {}", explained(.0))]
    Upload(S3Error),
    #[error("the store has kept {key} despite a wrong digest, and does not delete it: {error}")]
    Stored { key: String, error: S3Error },
    #[error("a prefix is too long for the key of a test")]
    LongPrefix,
    #[error("the target's key cannot {action} there: {}", explained(.error))]
    Denied { action: &'static str, error: S3Error },
    #[error("{url} gave no usable response within {} s", after.as_secs())]
    Timeout { url: String, after: Duration },
}

impl ProbeError {
    fn denied(action: &'static str) -> impl FnOnce(S3Error) -> Self {
        move |error| Self::Denied { action, error }
    }

    /// An upload can also fail for its storage class or its encryption.
    fn of_write(error: S3Error) -> Self {
        let is_denied = error.rejection().is_some_and(|it| it.status == 403);
        if is_denied { Self::Denied { action: "write", error } } else { Self::Upload(error) }
    }
}

/// Sends a test event to a webhook or broker. Lists the buckets of an S3 store, or checks that its
/// bucket for backups can be listed, written and read. Lists the repositories of a registry.
pub(crate) async fn target(
    target: &Target,
    world: &World,
    timeout: Duration,
) -> Result<TargetTest, ProbeError> {
    let test = async {
        if let Some(settings) = target.s3() {
            let buckets = buckets(target, settings, world).await?;
            return Ok(TargetTest { buckets, ..TargetTest::default() });
        }
        if target.registry().is_some() {
            let found = remote_registry(target, None, world)?.test().await?;
            let (buckets, response) = (found.repositories, Some(found.description));
            return Ok(TargetTest { buckets, response, error: None });
        }
        let response = publisher(target)?.publish(&test_event(world)).await?;
        Ok(TargetTest { response: Some(response), ..TargetTest::default() })
    };
    within(timeout, target, world, test).await
}

/// If the target has a bucket for backups, its key may be limited to that.
async fn buckets(
    target: &Target,
    settings: &S3Settings,
    world: &World,
) -> Result<Vec<String>, ProbeError> {
    let store = connect(target, world)?;
    let Some(place) = &settings.bucket else { return Ok(store.buckets().await?) };
    let bucket = store.bucket(bucket_of(place).ok_or(ProbeError::InvalidBucket)?);
    let prefix = place.split_once('/').map_or("", |(_, prefix)| prefix.trim_matches('/'));
    let prefix = if prefix.is_empty() { String::new() } else { format!("{prefix}/") };
    bucket.check_listing(&prefix).await?;
    let key = s3::unused_key(&prefix, world);
    s3::check_write(&bucket, &key, HeaderMap::new()).await?;
    s3::check_read(&bucket, &key).await?;
    Ok(store.buckets().await.unwrap_or_default())
}

/// Retries would hide the error behind the timeout.
fn connect(target: &Target, world: &World) -> Result<Source, InvalidRoute> {
    Ok(Source(Source::new(target, world)?.0.without_retries()))
}

async fn within<T>(
    after: Duration,
    target: &Target,
    world: &World,
    test: impl Future<Output = Result<T, ProbeError>>,
) -> Result<T, ProbeError> {
    // A target that was given more time than usual needs it for its test too.
    let after = after.max(Duration::from_secs(target.limits.timeout_seconds.unwrap_or(0).into()));
    match future::select(pin!(test), world.runtime.sleep(after)).await {
        Either::Left((result, _)) => result,
        Either::Right(_) => Err(ProbeError::Timeout { url: target.url.clone(), after }),
    }
}
