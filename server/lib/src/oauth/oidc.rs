//! Users of an OIDC provider. A recheck redeems the refresh token of the user's last sign-in.

use std::collections::BTreeMap;
use std::sync::Once;

use coffer_access::{
    ExternalIdentity, IdentityProvider, PolicyMap, ProviderError, Recheck, Secret,
};
use coffer_connectors::oauth::{
    Claims, CodeFlow, Discovery, Issuer, OAuthError, TokenProblem, Tokens, unverified_claims,
};
use coffer_control_plane::{Challenge, RedirectError, RedirectProvider};
use coffer_environment::config::OidcSettings;
use coffer_environment::failure::Failure;
use coffer_runtime::SystemClock;
use coffer_types::Clock;
use futures::future::BoxFuture;

use super::client::{Client, attempt, provider_error};
use super::refresh_state::RefreshState;
use super::requirements;

const OFFLINE_SCOPE: &str = "offline_access";
/// Requested by default, as far as the provider has them.
const USEFUL_SCOPES: [&str; 4] = ["profile", "email", "groups", OFFLINE_SCOPE];
/// How Keycloak's claims of roles begin. By default, only its access tokens have them.
const KEYCLOAK_ROLES: [&str; 2] = ["realm_access.", "resource_access."];

pub(super) struct Oidc {
    settings: OidcSettings,
    client: Client,
    issuer: Issuer,
    no_refresh_warning: Once,
}

impl Oidc {
    pub(super) fn new(settings: &OidcSettings) -> Result<Self, Failure> {
        let client = Client::new("oidc", &settings.client)?;
        let issuer = Issuer::new(settings.client.url.clone(), client.transport.clone());
        Ok(Self { settings: settings.clone(), client, issuer, no_refresh_warning: Once::new() })
    }

    fn flow(&self, discovery: &Discovery) -> Result<CodeFlow, OAuthError> {
        let flow = CodeFlow::new(
            &self.client.transport,
            &self.client.registration,
            &discovery.authorization_endpoint,
            &discovery.token_endpoint,
        )?;
        let methods = discovery.token_endpoint_auth_methods_supported.as_deref();
        Ok(if supports(methods, "client_secret_basic") { flow } else { flow.with_secret_in_body() })
    }

    async fn start(&self, challenge: &Challenge) -> Result<String, OAuthError> {
        let discovery = self.issuer.discovery().await?;
        let mut scopes: Vec<_> =
            self.settings.scopes.iter().flat_map(|scopes| scopes.split_whitespace()).collect();
        if scopes.is_empty() {
            let supported = discovery.scopes_supported.as_deref();
            scopes.extend(USEFUL_SCOPES.into_iter().filter(|scope| supports(supported, scope)));
        }
        if !scopes.contains(&"openid") {
            scopes.insert(0, "openid");
        }
        let mut parameters = BTreeMap::from([("nonce", challenge.nonce.as_str())]);
        // Without it, a strict provider ignores the scope and issues no refresh token. Entra ID does
        // not need it, and with it turns away every user who may not consent to applications.
        if scopes.contains(&OFFLINE_SCOPE) && !discovery.is_entra_id() {
            parameters.insert("prompt", "consent");
        }
        parameters.extend(self.settings.parameters.iter().map(|(name, value)| (&**name, &**value)));
        parameters.retain(|_, value| !value.is_empty());
        self.flow(&discovery)?.authorization_url(attempt(challenge), &scopes, parameters)
    }

    async fn finish(
        &self,
        challenge: &Challenge,
        code: &str,
    ) -> Result<ExternalIdentity, OAuthError> {
        let flow = self.flow(&self.issuer.discovery().await?)?;
        let tokens = flow.redeem(attempt(challenge), code).await?;
        let claims = self.verify(&tokens).await?.ok_or(OAuthError::Malformed("token response"))?;
        if claims.text("nonce") != Some(&challenge.nonce) {
            return Err(TokenProblem::Claim("nonce").into());
        }
        requirements::check(&self.settings.parameters, &claims, SystemClock::new().wall())?;
        if tokens.refresh.is_none() {
            self.no_refresh_warning.call_once(|| {
                tracing::warn!(
                    "the OIDC provider issues no refresh token, so access ends sso.grace_period \
                     after a sign-in, whether or not the user was removed: allow offline access"
                );
            });
        }
        self.identity(claims.subject()?, Some(&claims), &tokens).await
    }

    async fn refresh(&self, subject: &str, old: RefreshState<'_>) -> Result<Recheck, OAuthError> {
        let flow = self.flow(&self.issuer.discovery().await?)?;
        let mut tokens = match flow.refresh(old.token).await {
            Err(OAuthError::GrantRejected) => return Ok(Recheck::Removed),
            Err(error) if may_be_about_user(&error) => {
                return Ok(Recheck::Denied(provider_error(&error)));
            }
            other => other?,
        };
        let token = tokens.refresh.get_or_insert_with(|| old.token.to_owned().into());
        let credential = RefreshState { token: token.as_str(), ..old }.encode();
        let identity = async {
            let claims = self.verify(&tokens).await?;
            let identity = self.identity(subject, claims.as_ref(), &tokens).await?;
            // Providers omit an empty claim, so only its usual place can tell that groups are gone.
            let is_unconfirmed =
                identity.groups.is_none() && claims.is_none() && old.groups_from_id_token;
            if is_unconfirmed && self.policy_map().names_groups() {
                return Err(OAuthError::GroupsNotRefreshed);
            }
            Ok(identity)
        };
        Ok(match identity.await {
            Ok(identity) => Recheck::Present(identity),
            // The old refresh token may be spent, so the new one must not be lost.
            Err(error) => Recheck::Interrupted { credential, error: provider_error(&error) },
        })
    }

    /// The claims of the ID token, which a refresh need not return.
    async fn verify(&self, tokens: &Tokens) -> Result<Option<Claims>, OAuthError> {
        let Some(token) = &tokens.id else { return Ok(None) };
        let client_id = &self.settings.client.client_id;
        let now = SystemClock::new().wall();
        let claims = self.issuer.verify(token, std::slice::from_ref(client_id), now).await?;
        if !claims.is_issued_to(client_id) {
            return Err(TokenProblem::Audience.into());
        }
        Ok(Some(claims))
    }

    /// Takes each claim from the ID token, or else from the user info endpoint.
    async fn identity(
        &self,
        subject: &str,
        id_token: Option<&Claims>,
        tokens: &Tokens,
    ) -> Result<ExternalIdentity, OAuthError> {
        let OidcSettings { name_claim, groups_claim, .. } = &self.settings;
        let mut claims = match id_token {
            Some(claims) => self.usable_claims(claims, subject)?,
            None => BTreeMap::new(),
        };
        let groups_from_id_token = claims.contains_key(groups_claim);
        if !(claims.contains_key(name_claim) && groups_from_id_token)
            && let Some(url) = self.issuer.discovery().await?.userinfo_endpoint
        {
            let info = self.client.transport.get(&url, Some(&tokens.access), "user info").await?;
            claims = self.usable_claims(&info, subject)?.into_iter().chain(claims).collect();
        }
        if claims.is_empty() {
            return Err(OAuthError::Malformed("token response"));
        }
        // Taking these for no groups could drop a policy that denies something.
        if claims.contains_key(&format!("_claim_names.{groups_claim}")) {
            return Err(TokenProblem::GroupsElsewhere.into());
        }
        let name = [name_claim, "email"].into_iter().find_map(|claim| claims.get(claim)?.first());
        let token = tokens.refresh.as_deref().map(String::as_str);
        let identity = ExternalIdentity {
            subject: subject.to_owned(),
            name: name.map_or(subject, String::as_str).to_owned(),
            groups: claims.remove(groups_claim).or_else(|| self.keycloak_roles(subject, tokens)),
            credential: token.map(|token| RefreshState { token, groups_from_id_token }.encode()),
        };
        self.client.log(&identity);
        Ok(identity)
    }

    /// The signature needs no check: like the user info, the token came straight from the provider.
    fn keycloak_roles(&self, subject: &str, tokens: &Tokens) -> Option<Vec<String>> {
        let OidcSettings { client, groups_claim, .. } = &self.settings;
        if !KEYCLOAK_ROLES.iter().any(|prefix| groups_claim.starts_with(prefix)) {
            return None;
        }
        let claims = unverified_claims(&tokens.access).ok().filter(|claims| {
            claims.text("iss") == Some(&client.url) && claims.is_issued_to(&client.client_id)
        })?;
        self.usable_claims(&claims, subject).ok()?.remove(groups_claim)
    }

    fn usable_claims(
        &self,
        claims: &Claims,
        subject: &str,
    ) -> Result<BTreeMap<String, Vec<String>>, TokenProblem> {
        if claims.subject()? != subject {
            return Err(TokenProblem::Claim("sub"));
        }
        let mut claims = claims.flatten();
        // Some providers send an empty text for a claim that they withhold.
        claims.retain(|_, values| *values != [""]);
        // Many providers let users type any address, so it must not select policies unverified.
        let is_verified = claims.get("email_verified").is_some_and(|values| *values == ["true"]);
        if self.settings.groups_claim == "email" && !is_verified {
            claims.remove("email");
        }
        Ok(claims)
    }
}

/// A provider need not list what it supports.
fn supports(listed: Option<&[String]>, wanted: &str) -> bool {
    listed.is_none_or(|listed| listed.iter().any(|item| item == wanted))
}

impl IdentityProvider for Oidc {
    fn id(&self) -> &str {
        &self.client.id
    }

    fn policy_map(&self) -> &PolicyMap {
        &self.settings.client.policies
    }

    fn recheck<'a>(
        &'a self,
        subject: &'a str,
        credential: Option<&'a Secret>,
    ) -> BoxFuture<'a, Result<Recheck, ProviderError>> {
        Box::pin(async move {
            let Some(state) = credential.map(RefreshState::decode) else {
                return Ok(Recheck::Unknown);
            };
            self.refresh(subject, state).await.map_err(|error| provider_error(&error))
        })
    }
}

impl RedirectProvider for Oidc {
    fn slug(&self) -> &'static str {
        "oidc"
    }

    fn label(&self) -> &str {
        &self.settings.label
    }

    fn authorization_url<'a>(
        &'a self,
        challenge: &'a Challenge,
    ) -> BoxFuture<'a, Result<String, RedirectError>> {
        Box::pin(self.client.sign_in_step(self.start(challenge)))
    }

    fn identify<'a>(
        &'a self,
        challenge: &'a Challenge,
        code: &'a str,
    ) -> BoxFuture<'a, Result<ExternalIdentity, RedirectError>> {
        Box::pin(self.client.sign_in_step(self.finish(challenge, code)))
    }
}

/// Providers have codes of their own for a blocked user, such as `unauthorized`, so only the
/// standard's codes for the client rule that out.
fn may_be_about_user(error: &OAuthError) -> bool {
    const CLIENT_ERRORS: [&str; 4] =
        ["invalid_client", "unauthorized_client", "unsupported_grant_type", "invalid_scope"];
    if let OAuthError::ClientRejected(code) = error {
        return !CLIENT_ERRORS.contains(&code.as_str());
    }
    // Dex uses 500. Higher statuses report an outage.
    matches!(error, OAuthError::Denied { status: ..=500, .. })
}
