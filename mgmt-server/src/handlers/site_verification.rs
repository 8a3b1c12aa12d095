//! `/api/v1/site/verification`.

use coffer_access::{Server, action};
use coffer_mgmt_api::{GetSiteVerification, SiteVerification, VerifySite};

use crate::api::Api;
use crate::failure::Failure;
use crate::route::{ApiRequest, Handled, Reply};

impl Handled for VerifySite {
    async fn handle(
        api: &Api,
        asked: ApiRequest<Self>,
    ) -> Result<Reply<SiteVerification>, Failure> {
        let allowed = asked.may(action::ManageSite, Server)?;
        Ok(Reply::new(api.sites.verify(&allowed, asked.what.repair)?))
    }
}

impl Handled for GetSiteVerification {
    async fn handle(
        api: &Api,
        asked: ApiRequest<Self>,
    ) -> Result<Reply<SiteVerification>, Failure> {
        Ok(Reply::new(api.sites.verification(&asked.may(action::ManageSite, Server)?)?))
    }
}
