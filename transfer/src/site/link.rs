//! Requests to the other site of a pair.

use std::time::Duration;

use coffer_connectors::s3::{S3Client, S3Error, Write};
use coffer_control_plane::sites::protocol::{
    self, Call, DIGEST, PARAMETER, PROOF, Peer, Reply, Report, Request,
};
use coffer_control_plane::sites::{Site, SiteError, Sites};
use coffer_control_plane::targets::Target;
use coffer_storage_engine::ports::World;
use futures::future::{BoxFuture, Either, select};
use futures::{StreamExt, stream};
use hyper::{HeaderMap, Method};

use crate::source::{Source, header};

/// How long a site waits for the reply to a greeting, also at its start.
const HELLO_TIMEOUT: Duration = Duration::from_secs(5);
/// The body is sent in such pieces, so that a slow link shows progress.
const PIECE: usize = 64 << 10;

/// The other site of a pair that exists.
pub(super) struct Contact {
    pub(super) sites: Sites,
    /// The record that gave its address and the key.
    pub(super) site: Site,
    pub(super) link: Link,
}

impl Peer for Contact {
    fn call(&self, call: Call) -> BoxFuture<'_, Result<Reply, SiteError>> {
        Box::pin(async move {
            let report = self.sites.report(&self.site)?;
            let asked = report.standing.asked();
            let reply = self.link.call(self.site.secret(), report, call).await?;
            self.sites.observe(&reply.from, Some(asked)).await?;
            Ok(reply)
        })
    }
}

pub(super) struct Link {
    target: Target,
    client: S3Client,
    world: World,
}

impl Link {
    pub(super) fn new(target: &Target, world: &World) -> Result<Self, SiteError> {
        let source =
            Source::new(target, world).map_err(|it| SiteError::Rejected(it.to_string()))?;
        Ok(Self {
            target: target.clone(),
            client: source.0.without_retries(),
            world: world.clone(),
        })
    }

    /// Fails unless the reply comes from a store that knows the pair's `secret`.
    pub(super) async fn call(
        &self,
        secret: &str,
        from: Report,
        call: Call,
    ) -> Result<Reply, SiteError> {
        let url = &self.target.url;
        let timeout = match call {
            Call::Hello { .. } => self.world.runtime.sleep(HELLO_TIMEOUT),
            _ => Box::pin(std::future::pending()),
        };
        let mut nonce = [0; 16];
        self.world.rand.fill(&mut nonce);
        let json = bytes::Bytes::from(protocol::encode(&Request { nonce, from, call }));
        let (digest, length, mut headers) =
            (protocol::digest_of(&json), json.len(), HeaderMap::new());
        headers.insert(DIGEST, digest.parse().expect("hexadecimal digits"));
        let pieces =
            (0..length).step_by(PIECE).map(move |at| Ok(json.slice(at..length.min(at + PIECE))));
        let (query, body) = (&[(PARAMETER, "")], stream::iter(pieces).boxed());
        let write =
            Write { method: Method::POST, key: "", query, headers, length: length as u64, body };
        let response = match select(self.client.write(write), timeout).await {
            Either::Left((response, _)) => response.map_err(|error| explain(url, &error))?,
            Either::Right(_) => {
                return Err(SiteError::Unreachable(format!("{url} does not respond")));
            }
        };
        let proof = blake3::Hash::from_hex(header(&response.headers, PROOF)).ok();
        if proof != Some(protocol::proof(secret, &digest, &response.body)) {
            return Err(SiteError::Unreachable(format!(
                "the server at {url} is not the other site"
            )));
        }
        serde_json::from_slice(&response.body).or(Err(SiteError::Malformed))
    }
}

fn explain(url: &str, error: &S3Error) -> SiteError {
    SiteError::Unreachable(match error.rejection() {
        None => error.to_string(),
        Some(it) if it.code == "InvalidRequest" => format!("{url} declines: {}", it.message),
        Some(it) if it.code == "InvalidAccessKeyId" => {
            format!("{url} does not know the key: it is another store, or has been unpaired")
        }
        Some(it) if it.code == "AccessDenied" => {
            format!("{url} denies access: pairing needs its root key")
        }
        Some(it) if it.code == "RequestTimeTooSkewed" => {
            format!("the clocks of this site and of {url} differ by more than 15 minutes")
        }
        Some(it) if it.status >= 500 && it.status != 501 => format!("{url} is not available: {it}"),
        Some(it) => format!("{url} cannot be a site of this pair: {it}"),
    })
}
