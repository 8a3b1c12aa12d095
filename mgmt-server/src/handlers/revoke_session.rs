//! `DELETE /api/v1/sessions/{session}`: ends a session at once.

use coffer_access::action;
use coffer_mgmt_api::RevokeSession;

use crate::api::Api;
use crate::failure::Failure;
use crate::route::{ApiRequest, Handled, Reply};

impl Handled for RevokeSession {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let session = api.iam.find_session(&asked.principal, asked.account()?, asked.at.clone());
        api.iam.revoke_session(asked.may(action::RevokeSession, session)?).await?;
        Ok(Reply::new(()))
    }
}
