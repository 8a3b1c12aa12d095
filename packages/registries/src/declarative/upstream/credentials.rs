//! Turns an upstream's `auth` into a header. A secret is used only for the origin that it was stored
//! or approved for, so editing `base_url` cannot send it elsewhere.

use coffer_access::{ApprovedVariable, Repository, RepositoryConnections, Secret};
use coffer_connectors::guarded::{Credential, Target};
use coffer_repo_schema::{SecretSource, Upstream, UpstreamAuth};
use hyper::header::HeaderName;

use crate::failure::{Failure, quoted};
use crate::outbound::{authorization, basic};
use crate::shared::Shared;

/// Why an upstream cannot be authenticated to.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum SecretError {
    #[error("the secret {0} is not set: an administrator of the repository has to store it")]
    Missing(String),
    #[error("the secret {0} was stored for another server: store it again to use it for this one")]
    OtherOrigin(String),
    #[error(
        "the variable {0} is not approved for this server: an administrator of the store has to \
         load the schema"
    )]
    NotApproved(String),
    #[error("the variable {0} is not set in the server's environment")]
    Unset(String),
    #[error("its secret cannot be sent in a header")]
    NotAHeader,
}

/// The secrets that a repository can use.
pub(super) struct Secrets<'a> {
    pub(super) connections: &'a RepositoryConnections,
    pub(super) environment: fn(&str) -> Option<String>,
}

impl Secrets<'_> {
    /// The header for requests to `origin`; `None` without authentication.
    pub(super) fn credential(
        &self,
        auth: &UpstreamAuth,
        origin: &str,
    ) -> Result<Option<Credential>, SecretError> {
        let credential = match auth {
            UpstreamAuth::None => return Ok(None),
            UpstreamAuth::Basic { username, password } => {
                basic(username, &self.read(password, origin)?)
            }
            UpstreamAuth::BearerToken { token } => {
                authorization("Bearer", &self.read(token, origin)?)
            }
            UpstreamAuth::ApiKey { header, key } => {
                let key = self.read(key, origin)?;
                HeaderName::try_from(header)
                    .ok()
                    .and_then(|name| Credential::new(name, key.expose()))
            }
        };
        credential.map(Some).ok_or(SecretError::NotAHeader)
    }

    fn read(&self, source: &SecretSource, origin: &str) -> Result<Secret, SecretError> {
        match source {
            SecretSource::Sealed(name) => match self.connections.secrets.get(name) {
                Some(secret) if secret.origin == origin => Ok(secret.value.clone()),
                Some(_) => Err(SecretError::OtherOrigin(name.clone())),
                None => Err(SecretError::Missing(name.clone())),
            },
            SecretSource::Environment(name) => {
                let variable = ApprovedVariable { name: name.clone(), origin: origin.to_owned() };
                if !self.connections.variables.contains(&variable) {
                    return Err(SecretError::NotApproved(variable.name));
                }
                let value = (self.environment)(name).map(Secret::new);
                // A value that was read from a file often ends with a line break.
                let value = value.map(|it| Secret::new(it.expose().trim_end_matches(['\r', '\n'])));
                value.filter(|it| !it.expose().is_empty()).ok_or(SecretError::Unset(variable.name))
            }
        }
    }
}

pub(super) fn base_url(upstream: &Upstream) -> Result<Target, Failure> {
    Target::base(&upstream.base_url).map_err(|error| {
        let name = quoted(&upstream.name);
        Failure::invalid(format!("the base_url of the upstream {name} is not valid: {error}"))
    })
}

/// The scheme, host and port to which the secret of an upstream is bound.
pub(crate) fn origin(upstream: &Upstream) -> Result<String, Failure> {
    Ok(base_url(upstream)?.origin())
}

/// Why the secret of an upstream cannot be used; `None` if it can, or if none is needed.
pub(crate) fn secret_problem(
    shared: &Shared,
    repository: &Repository,
    upstream: &Upstream,
) -> Option<String> {
    let connections = shared.access.connections(repository);
    let secrets = Secrets { connections: &connections, environment: shared.config.environment };
    match origin(upstream) {
        Ok(origin) => secrets.credential(&upstream.auth, &origin).err().map(|it| it.to_string()),
        Err(failure) => Some(failure.to_string()),
    }
}
