//! `/api/v1/access-keys`: the access keys of an account. The secret of a new one is in the answer
//! that creates it, and nowhere else.

use std::sync::Arc;
use std::time::Duration;

use coffer_access::policy::WrittenPolicy;
use coffer_access::{
    self as access, Credentials, KeyOrigin, KeyTerms, ListKeys, NewKey, Secret, action,
};
use coffer_control_plane::{IamError, KeyInfo, KeyPermissions};
use coffer_mgmt_api::{
    AccessKey, AccessKeyPermissions, AccessKeyState, AccessKeys, ChangeAccessKey, CreateAccessKey,
    DeleteAccessKey, Endpoint, Hidden, KeySource, ListAccessKeys, NewAccessKey, RotateAccessKey,
    RotatedAccessKey,
};
use coffer_types::AccessKeyId;

use super::PAGE;
use super::policies::{compile_grants, invalid_grants, texts};
use crate::api::Api;
use crate::body;
use crate::failure::Failure;
use crate::route::{ApiRequest, Handled, Reply};

impl Handled for ListAccessKeys {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<AccessKeys>, Failure> {
        let Self { user, after } = asked.what.clone();
        let mut list = ListKeys { account: asked.account()?, user };
        // Whoever may not see those of others sees their own.
        if list.user.is_none() && asked.allowed(action::ListAccessKeys, &list).is_err() {
            list.user = api.iam.own_name(&asked.principal);
        }
        let keys = api.iam.keys(&asked.may(action::ListAccessKeys, list)?).into_iter();
        let after = after.unwrap_or_default();
        let wanted = keys.filter(|info| info.key.id.as_str() > after.as_str());
        let wanted: Vec<KeyInfo> = wanted.take(PAGE + 1).collect();
        let has_more = wanted.len() > PAGE;
        let mut keys = Vec::new();
        for key in wanted.into_iter().take(PAGE) {
            keys.push(shown(api, &asked, key));
            coffer_http_common::yield_now().await;
        }
        let last = keys.last().filter(|_| has_more);
        let next = last.map(|key| key.id.to_string());
        Ok(Reply::new(AccessKeys { keys, next }))
    }
}

impl Handled for CreateAccessKey {
    /// A script whose list of grants comes out empty must not get an unrestricted key.
    fn check_body(&self, body: &[u8]) -> Result<(), Failure> {
        let is_unrestricted = self.grants.is_empty() && self.policy.is_none();
        let has_field = |fields: serde_json::Value| fields.get("grants").is_some();
        if is_unrestricted && body::parse(body).is_ok_and(has_field) {
            let detail = "the list of grants is empty: add a grant, or leave `grants` out for a key \
                          with all permissions of its owner";
            return Err(invalid_grants(detail.to_owned()));
        }
        Ok(())
    }

    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<NewAccessKey>, Failure> {
        let Self { user, about, ends, policy, grants, replaces, access_key, secret_key } =
            asked.what.clone();
        let user = user.or_else(|| api.iam.own_name(&asked.principal));
        if policy.is_some() && !grants.is_empty() {
            return Err(invalid_grants("give either grants or a policy, not both".to_owned()));
        }
        let policy = limit(policy)?.or(compile_grants(&grants, &[])?);
        let terms = KeyTerms { active: true, about: about.into(), ends, policy };
        let warnings = warnings(terms.policy.as_deref());
        let key = NewKey { account: asked.account()?, user, terms, replaces };
        let create = asked.may(action::CreateAccessKey, key)?;
        let made = match (access_key, secret_key) {
            (None, None) => api.iam.create_access_key(create).await?,
            (Some(id), Some(secret)) => {
                let given =
                    Credentials { access_key: id.into(), secret: Secret::new(secret.expose()) };
                let created = api.iam.create_given_access_key(create, given).await;
                let created = created.map_err(|error| match error {
                    IamError::NameTaken(..) => Failure::from(error).in_field("accessKey"),
                    other => other.into(),
                })?;
                // The caller has the secret, and may not expect it in a response that it logs.
                Credentials { secret: Secret::new(""), ..created }
            }
            _ => {
                let detail = "give both accessKey and secretKey, or neither";
                return Err(IamError::Invalid(detail.to_owned()).into());
            }
        };
        Ok(Reply::new(NewAccessKey {
            access_key: AccessKeyId::parse(&made.access_key).expect("`Iam` makes valid ids"),
            secret_key: Hidden::new(made.secret.expose()),
            warnings,
        }))
    }
}

impl Handled for ChangeAccessKey {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<AccessKey>, Failure> {
        let key = api.iam.find_key(asked.account()?, asked.at);
        let change = asked.may(action::UpdateAccessKey, key)?;
        let Self { active, about, ends, policy, seen } = asked.what.clone();
        let terms = KeyTerms { active, about: about.into(), ends, policy: limit(policy)? };
        Ok(Reply::new(shown(api, &asked, api.iam.change_access_key(change, terms, seen).await?)))
    }
}

impl Handled for RotateAccessKey {
    async fn handle(
        api: &Api,
        asked: ApiRequest<Self>,
    ) -> Result<Reply<RotatedAccessKey>, Failure> {
        let key = api.iam.find_key(asked.account()?, asked.at);
        let rotate = asked.may(action::CreateAccessKey, key)?;
        let overlap = Duration::from_secs(asked.what.overlap_seconds.into());
        let rotation = api.iam.rotate_access_key(rotate, overlap).await?;
        Ok(Reply::new(RotatedAccessKey {
            key: with_secret(&rotation.new),
            expires_at: rotation.new.terms.ends,
            old_key_expires_at: rotation.old_expires_at,
        }))
    }
}

impl Handled for DeleteAccessKey {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let key = api.iam.find_key(asked.account()?, asked.at);
        api.iam.delete_access_key(asked.may(action::DeleteAccessKey, key)?).await?;
        Ok(Reply::new(()))
    }
}

/// A key as the response that creates it shows it.
pub(super) fn with_secret(key: &access::AccessKey) -> NewAccessKey {
    NewAccessKey {
        access_key: key.id,
        secret_key: Hidden::new(key.secret.expose()),
        warnings: warnings(key.terms.policy.as_deref()),
    }
}

/// Compiles the policy that limits a key.
fn limit(policy: Option<String>) -> Result<Option<Arc<WrittenPolicy>>, Failure> {
    let compiled = policy.map(|text| WrittenPolicy::parse(&text)).transpose();
    let compiled = compiled.map_err(|why| Failure::from(why).at(Some("policy".to_owned())))?;
    Ok(compiled.map(Arc::new))
}

fn warnings(policy: Option<&WrittenPolicy>) -> Vec<String> {
    policy.map(|policy| texts(policy.warnings())).unwrap_or_default()
}

/// Converts a key to the API's type.
fn shown<E: Endpoint>(api: &Api, asked: &ApiRequest<E>, info: KeyInfo) -> AccessKey {
    let KeyInfo { key, user, used } = info;
    let KeyPermissions { update, activate, rotate, delete } =
        api.iam.key_permissions(&asked.principal, (&asked.visit.sent, asked.headers()), &key);
    let KeyTerms { active, about, ends, policy } = key.terms.clone();
    let state = if ends.is_some_and(|ends| ends <= asked.visit.sent.time) {
        AccessKeyState::Expired
    } else if !active {
        AccessKeyState::Inactive
    } else if api.iam.is_owner_locked_out(&key) {
        AccessKeyState::OwnerDisabled
    } else {
        AccessKeyState::Active
    };
    AccessKey {
        id: key.id,
        user,
        source: match key.origin {
            KeyOrigin::Root | KeyOrigin::Site => KeySource::Start,
            KeyOrigin::Bootstrap => KeySource::Settings,
            KeyOrigin::Made => KeySource::Made,
        },
        created_by: key.lineage.creator,
        ends_with: key.lineage.ends_with,
        about: about.into(),
        created: key.created,
        changed: key.changed,
        used,
        active,
        state,
        ends,
        warnings: warnings(policy.as_deref()),
        policy: policy.map(|policy| policy.text().to_owned()),
        allowed: AccessKeyPermissions { update, activate, rotate, delete },
    }
}
