//! `/api/v1/targets`.

use coffer_access::targets::TargetError;
use coffer_access::{Server, action};
use coffer_mgmt_api::{
    CreateTarget, DeleteTarget, GetTarget, ListTargets, TargetInfo, TargetTest, Targets,
    TestTarget, UpdateTarget,
};
use coffer_transfer::targets::{self, InvalidTarget};
use hyper::StatusCode;

use crate::api::Api;
use crate::failure::Failure;
use crate::route::{Asked, Handled, Reply};

impl Handled for ListTargets {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<Targets>, Failure> {
        let (all, account) =
            (api.targets.list(&asked.may(action::ListTargets, Server)?)?, asked.account()?);
        let targets = all.iter().map(|it| targets::shown(account, &it.name, &it.target)).collect();
        Ok(Reply::new(Targets { targets }))
    }
}

impl Handled for GetTarget {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<TargetInfo>, Failure> {
        let found = api.targets.get(&asked.may(action::ListTargets, asked.at.clone())?)?;
        Ok(Reply::new(targets::shown(asked.account()?, &asked.at, &found.target)))
    }
}

impl Handled for CreateTarget {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<TargetInfo>, Failure> {
        let Self { name, kind, settings } = &asked.what;
        let create = asked.may(action::CreateTarget, name.clone())?;
        let target = targets::changed(targets::blank(*kind), settings)?;
        let shown = targets::shown(asked.account()?, name, &target);
        api.targets.create(create, target).await?;
        Ok(Reply::new(shown))
    }
}

impl Handled for UpdateTarget {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<TargetInfo>, Failure> {
        let update = asked.may(action::UpdateTarget, asked.at.clone())?;
        let seen = api.targets.get(&update)?;
        let target = targets::changed(seen.target.clone(), &asked.what)?;
        let shown = targets::shown(asked.account()?, &asked.at, &target);
        api.targets.update(update, seen, target).await?;
        Ok(Reply::new(shown))
    }
}

impl Handled for TestTarget {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<TargetTest>, Failure> {
        let found = api.targets.get(&asked.may(action::UseTarget, asked.at.clone())?)?;
        Ok(Reply::new(targets::test(&found.target, &api.browser.world).await))
    }
}

impl Handled for DeleteTarget {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<()>, Failure> {
        api.targets.delete(asked.may(action::DeleteTarget, asked.at.clone())?).await?;
        Ok(Reply::new(()))
    }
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
            TargetError::TooMany | TargetError::NeedsUpgrade | TargetError::Record(_) => Self::new(
                StatusCode::CONFLICT,
                "target-unavailable",
                "Target not available",
                detail,
            ),
            TargetError::InUse(_) => {
                Self::new(StatusCode::CONFLICT, "target-in-use", "Target in use", detail)
            }
            TargetError::Denied(denied) => denied.into(),
            TargetError::Store(error) => error.into(),
        }
    }
}
