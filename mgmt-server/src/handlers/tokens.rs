//! `/api/v1/tokens` and `/api/v1/signing-keys`.

use std::sync::Arc;
use std::time::Duration;

use coffer_access::policy::{WrittenPolicy, ready};
use coffer_access::{self as access, ListKeys, Server, action};
use coffer_control_plane::{IamError, TokenInfo};
use coffer_mgmt_api::{
    CreateToken, Hidden, ListSigningKeys, ListTokens, NewToken, RevokeToken, RotateSigningKey,
    SigningKey, SigningKeys, Token, TokenScope, Tokens,
};
use coffer_types::RepositoryName;
use serde_json::json;

use super::PAGE;
use crate::api::Api;
use crate::failure::Failure;
use crate::route::{ApiRequest, Handled, Reply};

impl Handled for ListTokens {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Tokens>, Failure> {
        let account = asked.account()?;
        let mut list = ListKeys { account, user: None };
        if asked.allowed(action::ListAccessKeys, &list).is_err() {
            list.user = api.iam.own_name(&asked.principal);
        }
        let list = asked.may(action::ListAccessKeys, list)?;
        let found =
            api.iam.bearer_tokens(&list, asked.what.after.as_deref().unwrap_or_default(), PAGE + 1);
        let next = (found.len() > PAGE).then(|| found[PAGE - 1].token.id.to_string());
        let tokens = found.into_iter().take(PAGE).map(|info| {
            let target = api.iam.find_bearer_token(account, info.token.id);
            to_api(info, asked.allowed(action::DeleteAccessKey, target).is_ok())
        });
        Ok(Reply::new(Tokens { tokens: tokens.collect(), next }))
    }
}

impl Handled for CreateToken {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<NewToken>, Failure> {
        let Self { scope, repository, policy, description, expires_at } = asked.what.clone();
        let (scope, text) = match (scope, repository, policy) {
            (Some(scope), None, None) => (scope.as_str().to_owned(), general(scope).to_owned()),
            (Some(scope), Some(name), None) => {
                let usable = api.registries.repositories(&asked.caller()).await;
                if !usable.iter().any(|repository| repository.name == name) {
                    let message =
                        format!("you have no repository {name}: see `coffer registry list`");
                    return Err(IamError::Invalid(message).into());
                }
                (format!("{}:{name}", scope.as_str()), for_repository(scope, &name))
            }
            (None, None, Some(policy)) => ("custom".to_owned(), policy),
            _ => {
                let message = "give either a scope, optionally with a repository, or a policy";
                return Err(IamError::Invalid(message.to_owned()).into());
            }
        };
        let new = access::NewToken {
            account: asked.account()?,
            user: api.iam.own_name(&asked.principal),
            description,
            scope,
            policy: Arc::new(WrittenPolicy::parse(&text)?),
            expires: expires_at,
        };
        let created = api.iam.create_bearer_token(asked.may(action::CreateAccessKey, new)?).await?;
        let token = &created.info.token;
        let jwt = Hidden::new(created.jwt.expose());
        Ok(Reply::new(NewToken { id: token.id, token: jwt, expires_at: token.expires }))
    }
}

impl Handled for RevokeToken {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let token = api.iam.find_bearer_token(asked.account()?, asked.at);
        api.iam.revoke_bearer_token(asked.may(action::DeleteAccessKey, token)?).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for ListSigningKeys {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<SigningKeys>, Failure> {
        Ok(signing_keys(api.iam.signing_keys(&asked.may(action::ListSigningKeys, Server)?)))
    }
}

impl Handled for RotateSigningKey {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<SigningKeys>, Failure> {
        let rotate = asked.may(action::RotateSigningKey, Server)?;
        let overlap = Duration::from_secs(asked.what.overlap_seconds.into());
        Ok(signing_keys(api.iam.rotate_signing_key(rotate, overlap).await?))
    }
}

fn general(scope: TokenScope) -> &'static str {
    match scope {
        TokenScope::Read => ready::READONLY.text,
        TokenScope::Write => ready::READWRITE.text,
        TokenScope::Admin => ready::ADMINISTRATOR.text,
    }
}

fn for_repository(scope: TokenScope, name: &RepositoryName) -> String {
    let actions = match scope {
        TokenScope::Read => json!("coffer:ReadPackage"),
        TokenScope::Write => return access::publisher_policy(name).text().to_owned(),
        TokenScope::Admin => json!(action::ON_PACKAGES),
    };
    let resources = [format!("arn:aws:coffer:::{name}"), format!("arn:aws:coffer:::{name}/*")];
    let statement = json!({"Effect": "Allow", "Action": actions, "Resource": resources});
    json!({"Version": "2012-10-17", "Statement": statement}).to_string()
}

fn to_api(TokenInfo { token, user, works_until }: TokenInfo, can_revoke: bool) -> Token {
    Token {
        id: token.id,
        user,
        description: token.description.clone(),
        scope: token.scope.clone(),
        policy: token.policy.text().to_owned(),
        active: works_until.is_some(),
        expires_at: works_until.unwrap_or(token.expires),
        can_revoke,
    }
}

fn signing_keys(keys: Vec<access::SigningKey>) -> Reply<SigningKeys> {
    let to_api = |key: access::SigningKey| SigningKey {
        id: key.id,
        created_at: key.created,
        retires_at: key.retires,
    };
    Reply::new(SigningKeys { keys: keys.into_iter().map(to_api).collect() })
}
