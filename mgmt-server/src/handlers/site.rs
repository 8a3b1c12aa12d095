//! `/api/v1/site`.

use std::time::Duration;

use coffer_access::{Server, action};
use coffer_control_plane::sites::{Promotion, SiteError};
use coffer_mgmt_api::{
    BeginRehearsal, EndRehearsal, GetSiteStatus, PairSite, PromoteSite, ResolveSite, SiteStatus,
    UnpairSite,
};
use hyper::StatusCode;

use crate::api::Api;
use crate::failure::Failure;
use crate::route::{ApiRequest, Handled, Reply};

const TIMEOUT_SECONDS: u32 = 300;
const TIMEOUT_SECONDS_MAX: u32 = 86_400;

impl Handled for GetSiteStatus {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<SiteStatus>, Failure> {
        let _allowed = asked.may(action::GetOverview, Server)?;
        // The keys are those of all accounts.
        Ok(Reply::new(api.sites.status(asked.allowed(action::ManageSite, Server).is_ok())?))
    }
}

impl Handled for PairSite {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<SiteStatus>, Failure> {
        let allowed = asked.may(action::ManageSite, Server)?;
        let uses = asked.may_also(action::UseTarget, asked.what.target.clone())?;
        let url = asked.what.url.as_ref().unwrap_or(&api.place.s3);
        api.sites.pair(&allowed, api.targets.get(&uses)?.target, &asked.what, url).await?;
        Ok(Reply::new(api.sites.status(true)?))
    }
}

impl Handled for PromoteSite {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<SiteStatus>, Failure> {
        let allowed = asked.may(action::ManageSite, Server)?;
        let seconds = asked.what.timeout_seconds.unwrap_or(TIMEOUT_SECONDS);
        if !(1..=TIMEOUT_SECONDS_MAX).contains(&seconds) {
            let detail = "the timeout must be between one second and one day".to_owned();
            return Err(Failure::invalid_field("timeoutSeconds", detail));
        }
        let timeout = (!asked.what.force).then(|| Duration::from_secs(seconds.into()));
        let ends_rehearsal = asked.what.end_rehearsal;
        api.sites.promote(&allowed, Promotion { timeout, ends_rehearsal }).await?;
        Ok(Reply::new(api.sites.status(true)?))
    }
}

impl Handled for ResolveSite {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<SiteStatus>, Failure> {
        api.sites.resolve(&asked.may(action::ManageSite, Server)?, &asked.what.conflict).await?;
        Ok(Reply::new(api.sites.status(true)?))
    }
}

impl Handled for BeginRehearsal {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<SiteStatus>, Failure> {
        api.sites.begin_rehearsal(&asked.may(action::ManageSite, Server)?).await?;
        Ok(Reply::new(api.sites.status(true)?))
    }
}

impl Handled for EndRehearsal {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<SiteStatus>, Failure> {
        api.sites.end_rehearsal(&asked.may(action::ManageSite, Server)?).await?;
        Ok(Reply::new(api.sites.status(true)?))
    }
}

impl Handled for UnpairSite {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<SiteStatus>, Failure> {
        api.sites.unpair(&asked.may(action::ManageSite, Server)?).await?;
        Ok(Reply::new(api.sites.status(true)?))
    }
}

impl From<SiteError> for Failure {
    fn from(error: SiteError) -> Self {
        let conflict =
            |kind, title| Self::new(StatusCode::CONFLICT, kind, title, error.to_string());
        match error {
            SiteError::NotPaired => conflict("not-paired", "Not paired"),
            SiteError::NotRoot => Self::new(
                StatusCode::FORBIDDEN,
                "root-required",
                "Root required",
                error.to_string(),
            ),
            SiteError::Rejected(_) => conflict("invalid-site-state", "Not possible in this state"),
            SiteError::Unreachable(_) | SiteError::Malformed => {
                conflict("other-site-failed", "The other site failed")
            }
            SiteError::Metadata(error) => error.into(),
            other => Self::unavailable(other.to_string()),
        }
    }
}
