//! Serves the request of a package tool according to the kind of its repository.

mod group;
mod merge;

use coffer_access::RateLimits;
use coffer_access::action::ReadPackage;
use coffer_package_types::RepositoryKind;
use hyper::Method;

use crate::cache::{Cache, INDEX};
use crate::failure::Failure;
use crate::format::{Caching, Format, ReadRequest, Route};
use crate::group::Members;
use crate::service::{self, Answer, Call, Inbound};
use crate::throttle;

pub(crate) async fn serve(
    format: &dyn Format,
    call: &Call<'_>,
    body: &mut Inbound,
) -> Result<Answer, Failure> {
    let mut response = serve_by_kind(format, call, body).await?;
    if let Some(warning) = call.asker.warning.get() {
        // Image clients show the first header, and npm the second.
        service::set(&mut response, hyper::header::WARNING, format!("299 - \"{warning}\""));
        service::set(&mut response, "npm-notice", warning);
    }
    Ok(response)
}

async fn serve_by_kind(
    format: &dyn Format,
    call: &Call<'_>,
    body: &mut Inbound,
) -> Result<Answer, Failure> {
    let kind = call.addressed.kind();
    let Some(caching) = format.caching().filter(|_| kind != RepositoryKind::Hosted) else {
        return within_limits(format, call, format.serve(call, body)).await;
    };
    let route =
        if call.method() == "GET" { caching.route(&call.segments()) } else { Some(Route::Service) };
    let request = Request { format, caching, call, route: route.ok_or_else(Failure::no_path)? };
    if kind == RepositoryKind::Cache {
        return Box::pin(request.serve_at(call, body)).await;
    }
    within_limits(format, call, Box::pin(request.serve_group(body))).await
}

/// Applies the rate and bandwidth limits of the caller's repository.
async fn within_limits(
    format: &dyn Format,
    call: &Call<'_>,
    serve: impl Future<Output = Result<Answer, Failure>>,
) -> Result<Answer, Failure> {
    let repository = &call.asker.repository;
    let balance = if repository.terms.settings.rate_limits == RateLimits::default() {
        None
    } else {
        throttle::admit(&call.asker, format.request_class(call))?
    };
    let mut result = serve.await;
    if let Some(balance) = balance {
        balance.report(&mut result);
    }
    result.map(|response| throttle::limit_bandwidth(call.shared, repository, response))
}

/// Whether any node can serve a read of a cache or a group. All fetches run on the leader, so that
/// they are shared.
pub(crate) async fn is_local_read(
    format: &dyn Format,
    read: &ReadRequest<'_>,
) -> Result<bool, Failure> {
    let Some(caching) =
        format.caching().filter(|_| read.repository.kind() != RepositoryKind::Hosted)
    else {
        return format.is_local_read(read).await;
    };
    let Some(Route::File(item)) = caching.route(&read.segments()) else { return Ok(false) };
    if item.is_moving || read.method != Method::GET {
        return Ok(false);
    }
    let members = Members::of(read.shared, read.repository)?;
    let resolution = members.resolve(&item.package, None).await?;
    let [cache] = resolution.caches[..] else { return Ok(resolution.caches.is_empty()) };
    // A query can name another registry, and an index is checked for a rival of the cache.
    if members.remembers_caches() && (read.query.is_some() || format.profile().has_index) {
        return Ok(false);
    }
    let cache = &members.caches[cache];
    let item = caching.cached_item(&cache.terms.sources, &item, &read.segments(), read.query);
    Ok(!item.is_moving && members.open(cache)?.has(&item.path()).await?)
}

/// A request to a cache or a group.
struct Request<'a> {
    format: &'a dyn Format,
    caching: &'a dyn Caching,
    call: &'a Call<'a>,
    route: Route,
}

impl Request<'_> {
    /// Serves it from a hosted repository or a cache.
    async fn serve_at(&self, call: &Call<'_>, body: &mut Inbound) -> Result<Answer, Failure> {
        let is_cached = call.asker.repository.kind() == RepositoryKind::Cache
            && !matches!(self.route, Route::Service);
        let serve = if is_cached {
            Box::pin(self.serve_cached(call))
        } else {
            self.format.serve(call, body)
        };
        within_limits(self.format, call, serve).await
    }

    async fn serve_cached(&self, call: &Call<'_>) -> Result<Answer, Failure> {
        let package = self.route.package();
        call.is(if matches!(self.route, Route::File(_)) { "CacheFile" } else { "CacheList" });
        if package.is_none() && self.format.profile().has_index {
            call.asker.require_on_all(ReadPackage)?;
        }
        let file = call.path.last().map_or("", String::as_str);
        let cache = &Cache::open(call, call.asker.read(package)?)?.with_advisories(file).await?;
        let serve = async {
            let Route::File(item) = &self.route else {
                return self.caching.serve_list(cache, call, package.unwrap_or(INDEX)).await;
            };
            let item = &self.caching.cached_item(
                cache.sources(),
                item,
                &call.segments(),
                call.head.uri.query(),
            );
            let stored =
                if item.is_moving { None } else { cache.respond_stored(call, item).await? };
            let mut response = match stored {
                Some(response) => response,
                None => {
                    let fetch = async {
                        cache.respond(call, self.caching.locate(cache, call, item).await?).await
                    };
                    let response = Box::pin(fetch).await?;
                    if call.head.method == Method::GET
                        && let Err(error) = Box::pin(cache.report_malware(item, file)).await
                    {
                        tracing::info!(%error, "cannot check a download for known malware");
                    }
                    response
                }
            };
            self.caching.describe_file(item, &mut response);
            Ok(response)
        };
        let result = match (serve.await, &self.route) {
            (Err(failure), Route::File(item)) => {
                let other = self.caching.serve_misnamed(cache, call, item).await;
                other.ok().flatten().ok_or(failure)
            }
            (result, _) => result,
        };
        cache.finish(result)
    }
}
