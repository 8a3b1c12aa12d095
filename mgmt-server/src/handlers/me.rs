//! `GET /api/v1/me`: who is asking, and what they may do. Whoever signs in gets the same answer.

use coffer_access::Principal;
use coffer_access::action::{self, Action, ObjectSetting};
use coffer_control_plane::SignedIn;
use coffer_mgmt_api::signature::Refused;
use coffer_mgmt_api::{ENDPOINTS, GetMe, Me, Needs, PersonKind};
use coffer_types::SessionId;

use crate::api::Api;
use crate::failure::Failure;
use crate::route::{ApiRequest, Handled, Reply};

impl Handled for GetMe {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Me>, Failure> {
        me(api, &asked.principal, asked.visit.sent.session).map(Reply::new)
    }
}

/// The answer to somebody who has just signed in.
pub(super) fn welcome(api: &Api, signed_in: SignedIn) -> Result<Reply<Me>, Failure> {
    let SignedIn { principal, session, cookie } = signed_in;
    let me = me(api, &principal, Some(session))?;
    Ok(Reply::with_cookie(me, cookie.expose()))
}

fn me(api: &Api, principal: &Principal, session: Option<SessionId>) -> Result<Me, Failure> {
    let (Some(account), Some((name, kind))) = (principal.account(), name_of(principal)) else {
        return Err(Refused::Anonymous.into());
    };
    let may = api_actions().filter(|action| api.access.could(principal, action)).map(str::to_owned);
    Ok(Me {
        name,
        kind,
        user: api.access.user_of(principal).map(|user| user.name.to_string()),
        role: principal.role().map(|role| role.name.to_string()),
        has_totp: principal.user().is_some_and(|user| user.has_totp()),
        provider: principal.user().and_then(|user| Some(user.external.as_ref()?.provider.clone())),
        account: account.name.clone(),
        account_number: account.number().to_string(),
        may: may.collect(),
        is_account: principal.is_account(),
        first: !api.iam.has_users(account.id) && !api.access.is_standby(),
        session,
        server: api.place.clone(),
    })
}

/// The actions by which clients decide what to offer. Some occur more than once.
pub(super) fn api_actions() -> impl Iterator<Item = &'static str> {
    let required = ENDPOINTS.iter().filter_map(|line| match line.needs {
        Needs::Action(action) => Some(action),
        Needs::Nothing | Needs::Sender => None,
    });
    // No endpoint needs these unconditionally.
    required.chain([
        action::DeleteObject.name_of_version(),
        action::GetObject.name_of_version(),
        action::CreateShare.name(),
        action::CancelJob.name(),
        action::ApproveUpstream.name(),
        ObjectSetting::BypassGovernanceRetention.name(),
        ObjectSetting::GetObjectLegalHold.name(),
        ObjectSetting::GetObjectRetention.name(),
        ObjectSetting::PutObjectTagging.name_of_version(),
        ObjectSetting::PutObjectAcl.name_of_version(),
    ])
}

/// What somebody is called, and what that name is; `None` for nobody.
pub(super) fn name_of(principal: &Principal) -> Option<(String, PersonKind)> {
    match principal {
        Principal::Anonymous => None,
        Principal::Holder(key) => Some((key.id.to_string(), PersonKind::AccessKey)),
        Principal::Temporary(key) => Some((key.id.to_string(), PersonKind::AccessKey)),
        Principal::User(user) => Some((user.name.to_string(), PersonKind::User)),
    }
}
