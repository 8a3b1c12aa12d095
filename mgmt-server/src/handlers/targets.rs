//! `/api/v1/targets`.

use std::slice;

use coffer_access::{Server, action};
use coffer_control_plane::targets::{Target, TargetError};
use coffer_mgmt_api::{
    CreateTarget, DeleteTarget, DeliveryStatus, Endpoint, GetTarget, HealthOfTarget, JobStatus,
    ListTargets, TargetInfo, TargetTest, TargetUser, Targets, TestTarget, UpdateTarget,
};
use coffer_transfer::TargetHealth;
use coffer_transfer::targets::{self, InvalidTarget, SAVE_TEST_TIMEOUT, TEST_TIMEOUT};
use coffer_types::TargetName;
use hyper::StatusCode;

use super::caller::delegate;
use super::imports;
use crate::api::Api;
use crate::failure::Failure;
use crate::revision;
use crate::route::{ApiRequest, Handled, Reply};

impl Handled for ListTargets {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Targets>, Failure> {
        let (all, account) =
            (api.targets.list(&asked.may(action::ListTargets, Server)?)?, asked.account()?);
        let mut targets: Vec<_> =
            all.iter().map(|it| targets::shown(account, &it.name, &it.target)).collect();
        add_status(api, &asked, &mut targets)?;
        Ok(Reply::new(Targets { targets }))
    }
}

impl Handled for GetTarget {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<TargetInfo>, Failure> {
        let found = api.targets.get(&asked.may(action::ListTargets, asked.at.clone())?)?;
        let mut shown = targets::shown(asked.account()?, &asked.at, &found.target);
        let digest = revision::digest(&shown);
        add_status(api, &asked, slice::from_mut(&mut shown))?;
        Ok(Reply::with_revision(digest, shown))
    }
}

impl Handled for CreateTarget {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<TargetInfo>, Failure> {
        let Self { name, kind, settings } = &asked.what;
        let create = asked.may(action::CreateTarget, name.clone())?;
        let target = targets::changed(&targets::blank(*kind), settings)?;
        api.targets.create(create, target.clone()).await?;
        saved(api, &asked, name, &target, settings).await.map(Reply::new)
    }
}

impl Handled for UpdateTarget {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<TargetInfo>, Failure> {
        let update = asked.may(action::UpdateTarget, asked.at.clone())?;
        // A user who can redirect this target chooses the recipient of alerts.
        if api.alerts.settings()?.target.as_ref() == Some(&asked.at) {
            let _configures = asked.may_also(action::ConfigureAlerts, Server)?;
            let _reads = asked.may_also(action::GetOverview, Server)?;
        }
        let seen = api.targets.get(&update)?;
        let target = targets::changed(&seen.target, &asked.what)?;
        api.targets.update(update, seen, target.clone()).await?;
        saved(api, &asked, &asked.at, &target, &asked.what).await.map(Reply::new)
    }
}

impl Handled for TestTarget {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<TargetTest>, Failure> {
        let found = api.targets.get(&asked.may(action::UseTarget, asked.at.clone())?)?;
        Ok(Reply::new(health(api).test(&found.name, &found.target, TEST_TIMEOUT).await))
    }
}

impl Handled for DeleteTarget {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        api.targets.delete(asked.may(action::DeleteTarget, asked.at.clone())?).await?;
        api.imports.target_log().deleted(&asked.at);
        Ok(Reply::new(()))
    }
}

pub(super) fn health(api: &Api) -> TargetHealth {
    TargetHealth::new(&api.imports, &api.deliveries)
}

/// Tests a target that was just saved, if the caller could also test it with a request of its own.
async fn saved(
    api: &Api,
    asked: &ApiRequest<impl Endpoint>,
    name: &TargetName,
    target: &Target,
    request: &UpdateTarget,
) -> Result<TargetInfo, Failure> {
    api.imports.target_log().saved(name, target);
    let mut shown = targets::shown(asked.account()?, name, target);
    if !request.no_test && asked.allowed(action::UseTarget, name.clone()).is_ok() {
        shown.test = Some(health(api).test(name, target, SAVE_TEST_TIMEOUT).await);
    }
    if asked.allowed(action::ListTargets, name.clone()).is_ok() {
        add_status(api, asked, slice::from_mut(&mut shown))?;
    }
    Ok(shown)
}

/// Adds the health and the users of targets.
fn add_status(
    api: &Api,
    asked: &ApiRequest<impl Endpoint>,
    targets: &mut [TargetInfo],
) -> Result<(), Failure> {
    let destinations = api.deliveries.all()?;
    let mut known = health(api).all(&destinations);
    let backups = asked.allowed(action::ListBackups, Server).ok();
    let backups = backups.and_then(|allowed| api.backups.state(&allowed).target);
    let importing = running_imports(api, asked)?;
    let recipient = api.alerts.settings()?.target;
    let tiers = api.tiers.statuses()?;
    let outages = health(api).tier_outages(&tiers);
    for target in targets {
        let mut own = known.remove(&target.name).unwrap_or_default();
        let its_tiers =
            || tiers.iter().filter(|it| it.tier.location.target == target.name.as_str());
        let has_tier = its_tiers().next().is_some();
        // A tier raises its own alert, so its outages are not in the log of targets.
        if let Some(outage) = its_tiers().find_map(|it| it.unavailable.clone()) {
            HealthOfTarget::FAILING.clone_into(&mut own.state);
            own.error = Some(outage);
            let onsets = its_tiers().filter_map(|it| outages.get(&it.tier.name).copied());
            own.failing_since = onsets.chain(own.failing_since).min();
        }
        // The error can quote the target's response.
        let may_use = asked.allowed(action::UseTarget, target.name.clone()).is_ok();
        target.health = HealthOfTarget { error: own.error.filter(|_| may_use), ..own };
        let rules = destinations.iter().filter(|it| it.target == target.name);
        target.used_by = rules.map(user_of).collect();
        target.used_by.dedup();
        let jobs = [
            ("backups", backups == Some(format!("target://{}", target.name))),
            ("import", importing.contains(&target.name)),
        ];
        target.used_by.extend(jobs.into_iter().filter(|(_, uses)| *uses).map(|(kind, _)| {
            TargetUser { kind: kind.to_owned(), bucket: None, prevents_deletion: false }
        }));
        let lasting = [("alerts", recipient.as_ref() == Some(&target.name)), ("tier", has_tier)];
        target.used_by.extend(lasting.into_iter().filter(|(_, uses)| *uses).map(|(kind, _)| {
            TargetUser { kind: kind.to_owned(), bucket: None, prevents_deletion: true }
        }));
    }
    Ok(())
}

fn user_of(destination: &DeliveryStatus) -> TargetUser {
    let kind = if destination.to_bucket.is_some() { "replication" } else { "notifications" };
    TargetUser {
        kind: kind.to_owned(),
        bucket: Some(destination.bucket.clone()),
        prevents_deletion: !destination.bucket_deleted,
    }
}

/// The targets of the running imports that the caller may see.
fn running_imports(
    api: &Api,
    asked: &ApiRequest<impl Endpoint>,
) -> Result<Vec<TargetName>, Failure> {
    if asked.allowed(action::ImportBuckets, Server).is_err() {
        return Ok(Vec::new());
    }
    let visible = api.jobs.visible_to(&delegate(api, asked)?, asked.account()?)?;
    let all = visible.iter().flat_map(|job| imports::shown(job));
    Ok(all.filter(|it| it.status == JobStatus::Running).map(|it| it.request.target).collect())
}

impl From<InvalidTarget> for Failure {
    fn from(error: InvalidTarget) -> Self {
        Self::invalid_field(error.field, error.to_string())
    }
}

impl From<TargetError> for Failure {
    fn from(error: TargetError) -> Self {
        let detail = error.to_string();
        match error {
            TargetError::NotFound(_) => {
                Self::new(StatusCode::NOT_FOUND, "no-such-target", "Target not found", detail)
            }
            TargetError::Exists(_) => {
                Self::new(StatusCode::CONFLICT, "target-exists", "Target exists", detail)
                    .in_field("name")
            }
            TargetError::TooMany | TargetError::Record(_) => Self::new(
                StatusCode::CONFLICT,
                "target-unavailable",
                "Target not available",
                detail,
            ),
            TargetError::InUse(_) | TargetError::HasTier(_) | TargetError::ReceivesAlerts => {
                Self::new(StatusCode::CONFLICT, "target-in-use", "Target in use", detail)
            }
            TargetError::Denied(denied) => denied.into(),
            TargetError::Store(error) => error.into(),
        }
    }
}
