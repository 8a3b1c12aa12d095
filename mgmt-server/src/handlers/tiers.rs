//! `/api/v1/tiers`.

use coffer_access::{Server, action};
use coffer_http_common::metadata::parse_storage_class;
use coffer_mgmt_api::{
    CreateTier, DeleteTier, ListTiers, PreviewTier, ReleaseTierBackups, ReleasedBackups, TierClass,
    TierInfo, TierPreview, TierPreviewBucket, Tiers, UpdateTier,
};
use coffer_storage_engine::tier::{BucketPreview, NewTier, TierChange, TierError, TierStatus};
use coffer_transfer::tiers;
use hyper::StatusCode;

use crate::api::Api;
use crate::failure::Failure;
use crate::route::{ApiRequest, Handled, Reply};

const KEEP_DELETED_DAYS: u32 = 1;
const KEEP_DELETED_DAYS_MAX: u32 = 36_500;

fn number(class: &TierClass) -> u8 {
    parse_storage_class(class.as_str()).expect("the classes of tiers are storage classes")
}

fn find(api: &Api, class: &TierClass) -> Result<TierStatus, Failure> {
    let found = api.tiers.statuses()?.into_iter().find(|it| it.tier.class == number(class));
    Ok(found.ok_or(TierError::NotFound)?)
}

/// The name of a storage class at another store. It may be empty.
fn class_name(field: &str, name: Option<&str>) -> Result<Option<String>, Failure> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
    if name.is_some_and(|name| name.len() > 64 || !name.chars().all(is_allowed)) {
        let why = "the name of a storage class has up to 64 letters, digits and -_.".to_owned();
        return Err(Failure::invalid_field(field, why));
    }
    Ok(name.map(str::to_ascii_uppercase))
}

fn keep_deleted_days(days: Option<u32>) -> Result<Option<u32>, Failure> {
    if days > Some(KEEP_DELETED_DAYS_MAX) {
        let why = format!("deleted data can be kept for up to {KEEP_DELETED_DAYS_MAX} days");
        return Err(Failure::invalid_field("keepDeletedDays", why));
    }
    Ok(days)
}

impl Handled for ListTiers {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Tiers>, Failure> {
        let backups = api.tiers.dependent_backups(&asked.may(action::ListTiers, Server)?)?;
        Ok(Reply::new(Tiers {
            tiers: api.tiers.statuses()?.into_iter().map(tiers::shown).collect(),
            dependent_backups: backups.count as u64,
            oldest_dependent_backup: backups.oldest,
        }))
    }
}

impl Handled for CreateTier {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<TierInfo>, Failure> {
        let Self { class, target, bucket, remote_class, minio_tier, keep_deleted_days: days } =
            &asked.what;
        let manage = asked.may(action::ManageTiers, Server)?;
        let usable = asked.may_also(action::UseTarget, target.clone())?;
        let settings = api.targets.get(&usable)?.target;
        if settings.s3().is_none() {
            let why = format!("a tier needs a target of the kind s3, and {target} is another");
            return Err(Failure::invalid_field("target", why));
        }
        let not_empty = |name: Option<String>| name.filter(|name| !name.is_empty());
        let remote_class = not_empty(class_name("remoteClass", remote_class.as_deref())?);
        let location = tiers::location(target.as_str(), bucket, remote_class).ok_or_else(|| {
            let why = "write BUCKET or BUCKET/PREFIX, with letters, digits and -_./".to_owned();
            Failure::invalid_field("bucket", why)
        })?;
        let new = NewTier {
            class: number(class),
            name: class.to_string(),
            location,
            alias: not_empty(class_name("minioTier", minio_tier.as_deref())?),
            keep_deleted_days: keep_deleted_days(*days)?.unwrap_or(KEEP_DELETED_DAYS),
        };
        api.tiers.create(&manage, &usable, new).await?;
        let status = find(api, class)?;
        let warnings = tiers::warnings(&settings, &status.tier, api.imports.world()).await;
        Ok(Reply::new(TierInfo { warnings, ..tiers::shown(status) }))
    }
}

impl Handled for UpdateTier {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<TierInfo>, Failure> {
        let (manage, class) = (asked.may(action::ManageTiers, Server)?, &asked.at);
        let change = TierChange {
            confirm: asked.what.confirm,
            is_draining: asked.what.draining,
            claim: asked.what.claim,
            force: asked.what.force,
            alias: class_name("minioTier", asked.what.minio_tier.as_deref())?,
            keep_deleted_days: keep_deleted_days(asked.what.keep_deleted_days)?,
        };
        let needed = find(api, class)?.counts.bytes;
        if change.is_draining == Some(true)
            && let Some(drive) = api.overview().await.drive.filter(|drive| drive.usable < needed)
        {
            let detail = format!(
                "the tier holds {} MiB, and the drives have space for {} MiB: add drives, or delete \
                 objects",
                needed.div_ceil(1 << 20),
                drive.usable >> 20
            );
            return Err(Failure::new(StatusCode::CONFLICT, "no-space", "Not enough space", detail));
        }
        api.tiers.change(&manage, number(class), class.as_str(), change).await?;
        find(api, class).map(tiers::shown).map(Reply::new)
    }
}

impl Handled for PreviewTier {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<TierPreview>, Failure> {
        let manage = asked.may(action::ManageTiers, Server)?;
        let buckets = api.tiers.preview(&manage, number(&asked.at)).await?.into_iter();
        let shown = |(bucket, BucketPreview { versions, bytes, has_rules })| TierPreviewBucket {
            bucket,
            versions,
            bytes,
            has_rules,
        };
        Ok(Reply::new(TierPreview { buckets: buckets.map(shown).collect() }))
    }
}

impl Handled for DeleteTier {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let (manage, class) = (asked.may(action::ManageTiers, Server)?, &asked.at);
        api.tiers.delete(&manage, number(class), class.as_str(), asked.what.force).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for ReleaseTierBackups {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<ReleasedBackups>, Failure> {
        let manage = asked.may(action::ManageTiers, Server)?;
        let released = api.tiers.release_backups(&manage, asked.what.before).await? as u64;
        Ok(Reply::new(ReleasedBackups { released }))
    }
}

impl From<TierError> for Failure {
    fn from(error: TierError) -> Self {
        let detail = error.to_string();
        match error {
            TierError::NotFound => {
                Self::new(StatusCode::NOT_FOUND, "no-such-tier", "Tier not found", detail)
            }
            TierError::Exists => {
                Self::new(StatusCode::CONFLICT, "tier-exists", "Tier exists", detail)
                    .in_field("class")
            }
            TierError::InvalidClass => Self::invalid_field("class", detail),
            TierError::OwnBucket => Self::invalid_field("bucket", detail),
            TierError::Remote { .. } => {
                Self::bad_request("tier-failed", "The tier does not work", detail)
            }
            TierError::NoFiles => {
                Self::new(StatusCode::CONFLICT, "tier-files-missing", "Files not found", detail)
            }
            TierError::Draining | TierError::NotEmpty | TierError::HasDeleted(_) => {
                Self::new(StatusCode::CONFLICT, "tier-in-use", "Tier in use", detail)
            }
            TierError::Document(error) => error.into(),
        }
    }
}
