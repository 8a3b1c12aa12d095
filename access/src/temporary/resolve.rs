//! Looks up everything that a token depends on. It works only while all of that does.

use std::borrow::Borrow;
use std::sync::Arc;

use coffer_types::{Timestamp, UserId};

use super::TokenError;
use super::jwt::{TokenKind, from_seconds};
use crate::action::{Action, AssumeRole};
use crate::directory::Directory;
use crate::model::account::Account;
use crate::model::grant::Grant;
use crate::model::identity::{Role, RoleSession, SigningKey, Source, TemporaryKey};
use crate::model::principal::Principal;
use crate::model::secret::Secret;
use crate::policy::{self, ActionName, Policy, WrittenPolicy};

impl Directory {
    /// The signing key that an ID names, even if it has retired.
    pub fn signing_key_of(&self, kind: TokenKind, id: &str) -> Option<&SigningKey> {
        self.signing_keys.get(kind.key_id(id)?)
    }

    /// Verifies a session token.
    pub fn session(&self, token: &str, now: Timestamp) -> Result<TemporaryKey, TokenError> {
        let claims = self.verify(TokenKind::Session, token, now)?;
        let signing_key = self.signing_key_of(TokenKind::Session, claims.sub.as_str());
        let signing_key = signing_key.ok_or(TokenError::Invalid)?;
        let parent = match (&claims.source, &claims.web_issuer) {
            (Some(source), None) => self.parent(signing_key, source, claims.iat, now)?,
            (None, Some(issuer)) => self.web_parent(signing_key, issuer, now)?,
            _ => return Err(TokenError::Invalid),
        };
        let (mut account, mut caller) = (parent.account(), parent.identity_id());
        for session in &claims.roles {
            let (role, owner) = self.role_of_session(session).ok_or(TokenError::Revoked)?;
            let is_trusted = match account {
                Some(account) => self.still_trusts(role, account, caller),
                None => role.trust.trusted().any(|it| it.issuer() == claims.web_issuer.as_deref()),
            };
            if !is_trusted {
                return Err(TokenError::Revoked);
            }
            (account, caller) = (Some(owner), Some(&role.id));
        }
        let text = claims.policy.or(claims.own_policy);
        let parsed = text.as_deref().map(WrittenPolicy::parse).transpose();
        let own = parsed.map_err(|_| TokenError::Invalid)?.map(Arc::new);
        let inherited = parent.limit().filter(|_| claims.roles.is_empty()).cloned();
        let (policy, parent_policy) =
            if own.is_some() { (own, inherited) } else { (inherited, None) };
        Ok(TemporaryKey {
            id: claims.sub,
            secret: signing_key.derive_secret(claims.sub.as_str()),
            session_token: Some(Secret::new(token)),
            account: Arc::clone(account.ok_or(TokenError::Invalid)?),
            issued: from_seconds(claims.iat),
            expires: expiry(from_seconds(claims.exp), signing_key, &parent),
            source: claims.source,
            web_issuer: claims.web_issuer,
            is_leased: self.is_leased(&parent),
            source_user: parent.user_id().cloned(),
            roles: claims.roles,
            policy,
            parent_policy,
            federated_user: claims.federated_user,
        })
    }

    /// The bearer token with this ID. The ID alone proves nothing.
    pub fn bearer(&self, id: &str, now: Timestamp) -> Result<TemporaryKey, TokenError> {
        let token = self.tokens.get(id).ok_or(TokenError::Revoked)?;
        if now >= token.expires {
            return Err(TokenError::Expired);
        }
        let signing_key = self.signing_key_of(TokenKind::Bearer, id).ok_or(TokenError::Revoked)?;
        let parent = self.parent(signing_key, &token.source, token.created.as_secs(), now)?;
        // The access key has since got a policy, which the token must not escape.
        if parent.limit().is_some() {
            return Err(TokenError::Revoked);
        }
        Ok(TemporaryKey {
            id: token.id,
            secret: signing_key.derive_secret(id),
            session_token: None,
            account: Arc::clone(parent.account().ok_or(TokenError::Invalid)?),
            issued: token.created,
            expires: expiry(token.expires, signing_key, &parent),
            source: Some(token.source.clone()),
            web_issuer: None,
            is_leased: self.is_leased(&parent),
            source_user: parent.user_id().cloned(),
            roles: Vec::new(),
            policy: Some(Arc::clone(&token.policy)),
            parent_policy: None,
            federated_user: None,
        })
    }

    /// The user or access key behind a temporary key, if there is one and it works.
    pub fn source_of(&self, key: &TemporaryKey, now: Timestamp) -> Option<Principal> {
        self.principal(&key.source.as_ref()?.who, now)
    }

    /// The configured issuers of web identities, as policies name them.
    pub fn web_issuer_names(&self) -> &[String] {
        self.deployment.web_issuers.get().map_or(&[], |issuers| issuers.names())
    }

    fn is_leased(&self, parent: &Principal) -> bool {
        let user = parent.user_id().and_then(|id| self.users.get(id));
        user.is_some_and(|user| user.external.is_some())
    }

    /// A web identity has no account and no permissions: all it can do comes from its role.
    fn web_parent(
        &self,
        signing_key: &SigningKey,
        issuer: &str,
        now: Timestamp,
    ) -> Result<Principal, TokenError> {
        if !signing_key.works(now) {
            return Err(TokenError::Expired);
        }
        let is_configured = self.web_issuer_names().iter().any(|name| name == issuer);
        is_configured.then_some(Principal::Anonymous).ok_or(TokenError::Revoked)
    }

    fn parent(
        &self,
        signing_key: &SigningKey,
        source: &Source,
        issued: u64,
        now: Timestamp,
    ) -> Result<Principal, TokenError> {
        // SDKs fetch new credentials after this error.
        if !signing_key.works(now) {
            return Err(TokenError::Expired);
        }
        self.principal(&source.who, now)
            .filter(|parent| signing_key.source(parent).as_ref() == Some(source))
            .filter(|parent| !parent.has_key_newer_than(issued, now))
            .ok_or(TokenError::Revoked)
    }

    /// The session's role and its account, unless the session has been revoked.
    fn role_of_session(&self, session: &RoleSession) -> Option<(&Role, &Arc<Account>)> {
        self.accounts.values().filter(|account| self.is_open(account.id)).find_map(|account| {
            let role = self.roles.get(&(account.id, session.name.clone()))?;
            (role.id == session.id && role.generation == session.generation)
                .then_some((&**role, account))
        })
    }

    /// Whether an Allow of the trust policy still covers the user or role `caller`, or else the
    /// account itself. Conditions are about the request that assumed the role, which is over.
    fn still_trusts(&self, role: &Role, account: &Account, caller: Option<&UserId>) -> bool {
        // Trusting an account leaves it to the policies of its users and roles.
        let has_allow = || {
            let action = ActionName::find(AssumeRole.name()).expect("it is in the table");
            let allows = |grant: &Grant| Borrow::<Policy>::borrow(grant).may_allow(action);
            caller.is_none_or(|id| self.grants.get(id).is_some_and(|all| all.iter().any(allows)))
        };
        caller.is_some_and(|id| role.trusted_ids.contains(id))
            || role.trust.trusted().any(|named| match named {
                policy::Principal::Everybody => true,
                policy::Principal::Account(number) => *number == account.number() && has_allow(),
                policy::Principal::Canonical(id) => id == account.id.as_bytes() && has_allow(),
                _ => false,
            })
    }
}

fn expiry(own: Timestamp, signing_key: &SigningKey, parent: &Principal) -> Timestamp {
    signing_key.retires.into_iter().chain(parent.expires()).fold(own, Ord::min)
}
