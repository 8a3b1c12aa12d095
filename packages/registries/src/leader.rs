//! Which requests must run on the leader of a cluster.
//!
//! Publishing relies on locks, and search, pages and logins on memory that only local writers keep
//! current. So everything goes to the leader, except the reads listed here, which need only objects.

use std::sync::Arc;

use coffer_access::Repository;
use coffer_types::PackageFormat;
use hyper::{Method, Request};

use crate::failure::Failure;
use crate::registries::Registries;
use crate::service::Mount;
use crate::shared::Shared;
use crate::store::Writer;
use crate::{declarative, npm, zig};

impl Registries {
    /// Whether a request must run on the leader of a cluster.
    pub fn needs_leader<B>(
        &self,
        mount: &Mount,
        request: &Request<B>,
    ) -> impl Future<Output = bool> + Send + use<B> {
        let shared = Arc::clone(&self.shared);
        let repository = mount.repository.clone();
        let method = request.method().clone();
        let path = mount.segments(request.uri().path());
        async move {
            if !matches!(method, Method::GET | Method::HEAD) {
                return true;
            }
            // Any node can respond with an error, or serve the root of `/v2/`.
            let (Some(repository), Ok(path)) = (repository, path) else { return false };
            !Box::pin(is_local_read(&shared, &repository, &method, &path)).await.unwrap_or(false)
        }
    }
}

async fn is_local_read(
    shared: &Arc<Shared>,
    repository: &Arc<Repository>,
    method: &Method,
    path: &[String],
) -> Result<bool, Failure> {
    let segments: Vec<_> = path.iter().map(String::as_str).collect();
    // The caller is not known yet, and learns nothing from what is read here.
    let open = || -> Result<_, Failure> {
        Ok(Writer::new(shared, shared.store.maintain_repository(repository)?, None))
    };
    Ok(match (repository.format, segments.as_slice()) {
        // Pages, and the services of npm and of declarative repositories.
        (_, ["-", ..]) => false,
        (PackageFormat::Cargo, route) => matches!(route, ["index" | "crates", ..]),
        // A pusher's HEAD keeps the layer from being collected.
        (PackageFormat::Oci, [.., "blobs", _]) => method == Method::GET,
        (PackageFormat::Files | PackageFormat::Pypi | PackageFormat::Oci, _) => true,
        (PackageFormat::Npm, route) => npm::is_local_read(&*open()?, route).await?,
        (PackageFormat::Zig, _) => zig::is_download(segments),
        (PackageFormat::Declarative, _) => {
            let loaded = declarative::loaded::current(shared, &*open()?).await?;
            let found = loaded.schema.router.find(method.as_str(), path);
            found.is_ok_and(|found| declarative::run::is_local(&loaded.schema.routes[found.route]))
        }
    })
}
