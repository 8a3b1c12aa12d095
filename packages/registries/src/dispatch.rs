//! Serves the request of a package tool according to the kind of its repository.

use std::sync::Arc;

use coffer_access::action::{PublishPackage, ReadPackage};
use coffer_access::{RateLimits, Repository};
use coffer_package_types::RepositoryKind;
use hyper::Method;

use crate::cache::{Cache, INDEX, LISTS};
use crate::failure::{Failure, Kind, if_found};
use crate::format::{Caching, Format, ReadRequest, Route};
use crate::group::{Members, Owner};
use crate::service::{Answer, Call, Inbound};
use crate::throttle;

pub(crate) async fn serve(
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
    match members.holder(&item.package).await? {
        Some(cache) if members.open(cache)?.has(&item.path()).await? => Ok(true),
        _ => Ok(members.owner(&item.package)?.is_some()),
    }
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
        let cache = &Cache::open(call, call.asker.read(package)?)?;
        let serve = async {
            let Route::File(item) = &self.route else {
                return self.caching.serve_list(cache, call, package.unwrap_or(INDEX)).await;
            };
            let stored =
                if item.is_moving { None } else { cache.respond_stored(call, item).await? };
            let mut response = match stored {
                Some(response) => response,
                None => {
                    let fetch = async {
                        cache.respond(call, self.caching.locate(cache, call, item).await?).await
                    };
                    cache.excuse(item, Box::pin(fetch).await).await?
                }
            };
            self.caching.describe_file(item, &mut response);
            Ok(response)
        };
        cache.finish(serve.await)
    }

    async fn serve_group(&self, body: &mut Inbound) -> Result<Answer, Failure> {
        let Self { format, call, route, .. } = self;
        let members = Members::of(call.shared, &call.asker.repository)?;
        let first = members.hosted.first().or(members.caches.first()).expect("it has members");
        // Signing in is a service too, and needs no key.
        if matches!(route, Route::Service) {
            if matches!(format.request_class(call), throttle::RequestClass::Search) {
                call.require_group_access()?;
            }
            return self.serve_at(&call.at(first), body).await;
        }
        let has_index = format.profile().has_index;
        if matches!(route, Route::Index) && has_index {
            return format.serve(call, body).await;
        }
        call.require_group_access()?;
        let mut candidates: Vec<_> = members.caches.iter().collect();
        if let Some(package) = route.package() {
            if self.caching.precedes_upload(call)
                && !members.hosted.is_empty()
                && call.at(first).asker.may(PublishPackage, Some(package))
            {
                return self.serve_at(&call.at(first), body).await;
            }
            if let Some(owner) = members.owner(package)? {
                return Box::pin(self.serve_own(&owner, package, first, body)).await;
            }
            if candidates.len() > 1 {
                candidates = Box::pin(self.caches_for(&members, package)).await?;
            }
        }
        let last = candidates.pop().unwrap_or(first);
        for cache in candidates {
            if let Some(response) = if_found(self.serve_at(&call.at(cache), body).await)? {
                return Ok(response);
            }
        }
        self.serve_at(&call.at(last), body).await
    }

    async fn serve_own(
        &self,
        owner: &Owner<'_>,
        package: &str,
        first: &Arc<Repository>,
        body: &mut Inbound,
    ) -> Result<Answer, Failure> {
        let member = match owner {
            Owner::Published(member) => return self.serve_at(&self.call.at(member), body).await,
            Owner::Deleted(member) => member,
            Owner::Claimed(_) => first,
        };
        let call = self.call.at(member);
        call.asker.authorize(ReadPackage, Some(package))?;
        let result = match member.kind() {
            RepositoryKind::Hosted => self.serve_at(&call, body).await,
            _ => Err(Failure::no_path()),
        };
        result.map_err(|it| {
            if it.kind == Kind::NotFound {
                Failure { message: owner.explain(package).into(), ..it }
            } else {
                it
            }
        })
    }

    /// The first cache that holds or lists a package. If none does, they are all candidates, because a
    /// plain web server can have files without lists.
    async fn caches_for<'m>(
        &self,
        members: &'m Members<'_>,
        package: &str,
    ) -> Result<Vec<&'m Arc<Repository>>, Failure> {
        let mut holder = members.holder(package).await?;
        // A signed index decides for each suite or directory, so there only this very file counts.
        if self.call.asker.capabilities().has_signed_indexes
            && let Route::File(item) = &self.route
            && let Some(cache) = holder.take()
            && members.open(cache)?.has(&item.path()).await?
        {
            return Ok(vec![cache]);
        }
        let (last, others) = members.caches.split_last().expect("there are several");
        let may_read =
            |it: &Arc<Repository>| self.call.at(it).asker.may(ReadPackage, Some(package));
        // Someone who could get it from none of them must not cause requests.
        if !members.caches.iter().any(may_read) {
            return Ok(vec![last]);
        }
        let mut candidates = Vec::new();
        for member in others {
            let cache = Cache::open(self.call, members.open(member)?)?;
            if !cache.rules().allows(package, LISTS) {
                continue;
            }
            if holder == Some(member) {
                return Ok(vec![member]);
            }
            if let Some(list) = self.caching.versions(&cache, self.call, package).transpose()? {
                // A later cache may hold the name because someone used it directly, so in an outage it
                // counts only if this upstream has denied having it.
                match if_found(cache.list(list.clone()).await) {
                    Ok(Some(list)) => match self.caching.shared_catalog() {
                        Some(catalog) if cache.find(&list, catalog, package).await?.is_none() => {
                            continue;
                        }
                        _ => return Ok(vec![member]),
                    },
                    Ok(None) => cache.note_absence(&list.item).await.unwrap_or_default(),
                    Err(failure)
                        if failure.kind != Kind::Denied
                            && holder.is_some()
                            && cache.was_absent(&list.item).await? =>
                    {
                        continue;
                    }
                    Err(failure) => return Err(failure),
                }
            }
            candidates.extend(may_read(member).then_some(member));
        }
        candidates.push(last);
        Ok(holder.filter(|it| *it == last).map_or(candidates, |it| vec![it]))
    }
}
