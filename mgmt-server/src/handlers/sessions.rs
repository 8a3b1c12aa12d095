//! `GET /api/v1/sessions`: the sessions of the account, or the caller's own, the last used first.

use coffer_access::{IamOf, UserOf, action};
use coffer_control_plane::SessionInfo;
use coffer_mgmt_api::{ListSessions, Session, Sessions};
use coffer_types::AccountId;

use super::me::name_of;
use crate::api::Api;
use crate::failure::Failure;
use crate::route::{ApiRequest, Handled, Reply};

impl Handled for ListSessions {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Sessions>, Failure> {
        let account = asked.account()?;
        let may_list_all = asked.allowed(action::ListSessions, IamOf(account)).is_ok();
        let sessions = match api.iam.own_name(&asked.principal).filter(|_| !may_list_all) {
            Some(name) => api
                .iam
                .sessions_of_user(&asked.may(action::ListSessions, UserOf { account, name })?),
            None => api.iam.sessions(&asked.may(action::ListSessions, IamOf(account))?),
        };
        let sessions = sessions.into_iter().map(|it| shown(api, &asked, account, it)).collect();
        Ok(Reply::new(Sessions { sessions }))
    }
}

/// Converts a session to the API's type.
fn shown(
    api: &Api,
    asked: &ApiRequest<ListSessions>,
    account: AccountId,
    session: SessionInfo,
) -> Session {
    let SessionInfo { id, principal, began, used, ends, address, agent } = session;
    let target = api.iam.find_session(&asked.principal, account, id.clone());
    Session {
        name: name_of(&principal).map(|(name, _)| name).unwrap_or_default(),
        began,
        used,
        ends,
        address: address.to_string(),
        agent,
        current: asked.visit.sent.session.as_ref() == Some(&id),
        can_revoke: asked.allowed(action::RevokeSession, target).is_ok(),
        id,
    }
}
