//! `/api/v1/site/put-back`.

use coffer_access::{Server, action};
use coffer_mgmt_api::{GetPutBack, PutBack, PutBackKept};

use crate::api::Api;
use crate::failure::Failure;
use crate::route::{ApiRequest, Handled, Reply};

impl Handled for PutBackKept {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<PutBack>, Failure> {
        let allowed = asked.may(action::ManageSite, Server)?;
        Ok(Reply::new(api.sites.put_back(&allowed, &asked.what).await?))
    }
}

impl Handled for GetPutBack {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<PutBack>, Failure> {
        Ok(Reply::new(api.sites.last_put_back(&asked.may(action::ManageSite, Server)?)?))
    }
}
