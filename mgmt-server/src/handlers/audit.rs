//! `GET /api/v1/audit`: who did what in the account, the newest first.

use coffer_access::{Actor, AuditFilter, Entry, ListedEntry, PeopleOf, Properties, action};
use coffer_mgmt_api::{AuditEntries, AuditEntry, ListAuditEntries, Property};
use coffer_storage_engine::audit::AuditCursor;

use super::PAGE;
use crate::api::Api;
use crate::failure::Failure;
use crate::route::{Asked, Handled, Reply};

impl Handled for ListAuditEntries {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<AuditEntries>, Failure> {
        let list = asked.may(action::ListAuditEntries, PeopleOf(asked.account()?))?;
        let Self { topic, who, action, target, address, since, until, after } = asked.what;
        let [who, action, target, address] =
            [who, action, target, address].map(Option::unwrap_or_default);
        let filter = AuditFilter { topic, who, action, target, address, since, until };
        let after = after.as_deref().map(cursor).transpose()?;
        let (entries, next) = api.audit.list(&list, &filter, after, PAGE).await?;
        let entries = entries.into_iter().map(shown).collect();
        Ok(Reply::new(AuditEntries { entries, next: text(next) }))
    }
}

fn cursor(text: &str) -> Result<AuditCursor, Failure> {
    let why = "after must be the value of next on the previous page";
    AuditCursor::parse(text)
        .ok_or_else(|| Failure::malformed_query(&why).at(Some("after".to_owned())))
}

/// Converts an entry to the API's type.
fn shown(listed: ListedEntry) -> AuditEntry {
    let Entry { topic, actor, request, action, target, before, after, refused, count, .. } =
        listed.entry;
    let Actor { account, user, key, session, address } = actor;
    AuditEntry {
        id: text(listed.cursor),
        time: listed.time,
        topic,
        account: text(account),
        user: text(user),
        access_key: text(key),
        session: text(session),
        address: text(address),
        request_id: text(request),
        action,
        target,
        refused,
        count,
        properties: side_by_side(before, after),
    }
}

fn text(value: Option<impl ToString>) -> Option<String> {
    value.map(|value| value.to_string())
}

fn side_by_side(before: Properties, after: Properties) -> Vec<Property> {
    let old = |(name, value)| Property { name, before: Some(value), after: None };
    let mut all: Vec<_> = before.into_iter().map(old).collect();
    for (name, value) in after {
        match all.iter_mut().find(|property| property.name == name) {
            Some(property) => property.after = Some(value),
            None => all.push(Property { name, before: None, after: Some(value) }),
        }
    }
    all
}
