//! Publishing a Zig package through the management API, under the rules of the repository's own route.

use coffer_types::{PackageFormat, RepositoryName};
use hyper::HeaderMap;

use super::Caller;
use crate::declarative::manage::StreamedRequest;
use crate::failure::Failure;
use crate::registries::Registries;
use crate::service::Inbound;
use crate::store::Asker;
use crate::throttle::{self, RequestClass};
use crate::zig::release::Release;
use crate::zig::upload;

/// A release that was stored.
#[derive(Debug)]
pub struct StoredRelease {
    /// The package, as `owner/repo`.
    pub name: String,
    /// The version.
    pub version: String,
    /// Zig's package hash.
    pub zig_hash: String,
}

impl Registries {
    /// Publishes the multipart form in the body of a request.
    pub async fn publish_release(
        &self,
        caller: &Caller,
        repository: &RepositoryName,
        request: StreamedRequest,
    ) -> Result<StoredRelease, Failure> {
        let caller = self.asker(caller, repository)?;
        let mut body = Inbound::new(request.body, &request.head, &self.shared);
        body.expect_sha256(request.signed_sha256);
        let result = publish(&caller, &request.head.headers, &mut body).await;
        // A browser reads an early error response only after it has sent everything.
        body.drain().await;
        result
    }
}

async fn publish(
    caller: &Asker,
    headers: &HeaderMap,
    body: &mut Inbound,
) -> Result<StoredRelease, Failure> {
    caller.admit_publisher()?;
    if caller.repository.format != PackageFormat::Zig {
        return Err(Failure::invalid(format!(
            "{} is not a Zig repository",
            caller.repository.name
        )));
    }
    throttle::admit(caller, RequestClass::Upload)?;
    let uploaded = upload::publish_form(caller, headers, body).await?;
    Ok(StoredRelease {
        name: uploaded.package.as_str().to_owned(),
        zig_hash: Release::of(&uploaded.version).zig_hash,
        version: uploaded.version.version,
    })
}
