//! `AssumeRoleWithWebIdentity`, the only action that needs no signature.

use std::sync::Arc;

use coffer_access::policy::issuer_arn;
use coffer_access::{ApiHeaders, AssumeRole, Principal, Sent, WebTokenError};
use hyper::StatusCode;

use super::error::QueryError;
use super::params::Params;
use super::sts::{UNSUPPORTED, write_credentials, write_identity};
use super::xml::Xml;
use crate::asked::Api;

/// Only the token counts, even if the request is also signed.
pub(super) async fn run(
    api: &Api,
    sent: &Sent,
    headers: &ApiHeaders,
    params: &Params,
    out: &mut Xml,
) -> Result<(), QueryError> {
    params.reject(UNSUPPORTED)?;
    params.reject(&["ProviderId"])?;
    let request = AssumeRole {
        role_arn: params.required("RoleArn")?.to_owned(),
        session_name: params.required("RoleSessionName")?.to_owned(),
        duration_seconds: params.number("DurationSeconds", 900..=43_200)?,
        policy: params.optional("Policy").map(str::to_owned),
        external_id: None,
    };
    let token = params.required("WebIdentityToken")?;
    let identity = api.access.authenticate_web_identity(token, sent).await?;
    let key = api.iam.assume_role_with_web_identity(&identity, sent, headers, request).await?;
    write_credentials(&key, out);
    let session = Principal::Temporary(Arc::clone(&key));
    out.element("AssumedRoleUser", |out| write_identity(api, &session, "AssumedRoleId", out));
    out.text("SubjectFromWebIdentityToken", &identity.subject);
    out.text("Audience", &identity.audience);
    out.text("Provider", issuer_arn(key.account.number(), &identity.issuer));
    Ok(())
}

impl From<WebTokenError> for QueryError {
    fn from(error: WebTokenError) -> Self {
        let code = match error {
            WebTokenError::Invalid(_) => "InvalidIdentityToken",
            WebTokenError::Expired => "ExpiredTokenException",
            WebTokenError::IssuerUnavailable(_) => "IDPCommunicationError",
        };
        Self::new(StatusCode::BAD_REQUEST, code, error)
    }
}
