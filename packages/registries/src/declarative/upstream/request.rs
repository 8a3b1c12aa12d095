//! Builds the requests to upstreams and sources, and the failures that callers see.

use std::fmt::Display;
use std::time::Duration;

use coffer_access::{Follow, RepositoryConnections};
use coffer_connectors::guarded::{Blocked, GuardedError, GuardedRequest, Reach, Target, Timeouts};
use coffer_repo_schema::Upstream;
use hyper::{HeaderMap, Method};

use super::credentials::{SecretError, Secrets, authorization, base_url};
use crate::failure::{Failure, Kind, quoted};

const SOURCE_TIMEOUTS: Timeouts =
    Timeouts { connect: Duration::from_secs(5), read: Duration::from_secs(30) };

/// The other server, as error messages name it.
#[derive(Clone)]
pub(super) struct Peer(String);

impl Peer {
    pub(super) fn upstream(upstream: &Upstream) -> Self {
        Self(format!("the upstream {}", quoted(&upstream.name)))
    }

    pub(super) fn source() -> Self {
        Self("the source repository".to_owned())
    }

    /// It has no `cause`, which would be logged as an error of this server.
    pub(super) fn failure(&self, reason: impl Display) -> Failure {
        Failure::new(Kind::BadGateway, format!("{} failed: {reason}", self.0))
    }

    pub(super) fn request_failure(&self, error: &GuardedError, attempts: u32) -> Failure {
        match error {
            GuardedError::Blocked(blocked) => self.blocked(*blocked),
            _ if attempts > 1 => self.failure(format_args!("{error} ({attempts} attempts)")),
            _ => self.failure(error),
        }
    }

    fn blocked(&self, blocked: Blocked) -> Failure {
        let remedy = match blocked {
            Blocked::Private => {
                "; an administrator of the store can allow that with --allow-private-upstream"
            }
            Blocked::Reserved => "",
        };
        let message = format!("{} or its redirect is blocked: {blocked}{remedy}", self.0);
        Failure::new(Kind::BadGateway, message).coded("UPSTREAM_BLOCKED")
    }

    fn unauthenticated(&self, error: &SecretError) -> Failure {
        let message = format!("{} cannot be used: {error}", self.0);
        Failure::new(Kind::BadGateway, message).coded("UPSTREAM_SECRET_MISSING")
    }

    fn append(&self, base: &Target, path: &str) -> Result<Target, Failure> {
        base.append(path).map_err(|error| {
            Failure::invalid(format!(
                "{} cannot be requested from {}: {error}",
                quoted(path),
                self.0
            ))
        })
    }
}

/// A GET request for a percent-encoded path below the upstream's base URL.
pub(super) fn to_upstream(
    secrets: &Secrets<'_>,
    upstream: &Upstream,
    path: &str,
) -> Result<GuardedRequest, Failure> {
    let peer = Peer::upstream(upstream);
    let target = peer.append(&base_url(upstream)?, path)?;
    let credential = secrets.credential(&upstream.auth, &target.origin());
    Ok(GuardedRequest {
        method: Method::GET,
        target,
        headers: HeaderMap::new(),
        credential: credential.map_err(|error| peer.unauthenticated(&error))?,
        reach: reach(secrets.connections),
        timeouts: Timeouts { connect: upstream.connect_timeout, read: upstream.read_timeout },
    })
}

/// A GET request for a path below the URL of a followed repository.
pub(super) fn to_source(
    connections: &RepositoryConnections,
    follow: &Follow,
    path: &str,
) -> Result<GuardedRequest, Failure> {
    let peer = Peer::source();
    let base = Target::base(&follow.url).map_err(|error| peer.failure(error))?;
    let credential = follow.token.as_ref().map(|token| {
        authorization("Bearer", token).ok_or_else(|| peer.unauthenticated(&SecretError::NotAHeader))
    });
    Ok(GuardedRequest {
        method: Method::GET,
        target: peer.append(&base, path)?,
        headers: HeaderMap::new(),
        credential: credential.transpose()?,
        reach: reach(connections),
        timeouts: SOURCE_TIMEOUTS,
    })
}

fn reach(connections: &RepositoryConnections) -> Reach {
    if connections.allow_private { Reach::Private } else { Reach::Public }
}
