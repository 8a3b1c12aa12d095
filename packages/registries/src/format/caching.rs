//! What a format tells caches and groups about its protocol.

use futures::future::{self, BoxFuture};

use crate::cache::{Cache, Catalog, Fetch, Item};
use crate::failure::{Failure, quoted};
use crate::service::{Answer, Call, Lifetime};
use crate::usage;

/// What a GET or HEAD is about.
pub(crate) enum Route {
    /// Nothing that an upstream has, such as signing in.
    Service,
    /// A document that belongs to no package.
    Index,
    /// A document about the package with this canonical name.
    Package(String),
    File(Item),
}

impl Route {
    pub(crate) fn package(&self) -> Option<&str> {
        match self {
            Self::Package(package) | Self::File(Item { package, .. }) => Some(package),
            Self::Service | Self::Index => None,
        }
    }
}

pub(crate) trait Caching: Sync {
    /// `None` if nothing can be at this path.
    fn route(&self, path: &[&str]) -> Option<Route>;

    /// The upstream's list of a package's versions, by which a group finds the cache that has it.
    fn versions(
        &self,
        _cache: &Cache,
        _call: &Call<'_>,
        _package: &str,
    ) -> Option<Result<Fetch, Failure>> {
        None
    }

    /// If that list is one for all packages: its table, in which each package's name is a key.
    fn shared_catalog(&self) -> Option<Catalog> {
        None
    }

    /// Serves [`Route::Package`], or [`Route::Index`] as the package [`crate::cache::INDEX`].
    fn serve_list<'a>(
        &self,
        cache: &'a Cache,
        call: &'a Call<'a>,
        package: &'a str,
    ) -> BoxFuture<'a, Result<Answer, Failure>>;

    /// Where the upstream has a file. By default, at the path of the request.
    fn locate<'a>(
        &self,
        cache: &'a Cache,
        call: &'a Call<'a>,
        item: &'a Item,
    ) -> BoxFuture<'a, Result<Fetch, Failure>> {
        Box::pin(future::ready(cache.fetch(item.clone(), &call.path.join("/"))))
    }

    /// Adds the protocol's own headers to the response with a file.
    fn describe_file(&self, _item: &Item, _response: &mut Answer) {}

    /// Whether this read is a step of publishing, if its caller may publish.
    fn precedes_upload(&self, _call: &Call<'_>) -> bool {
        false
    }
}

/// Responds with the hosted file that has this path.
pub(crate) async fn download(call: &Call<'_>, item: &Item, path: &str) -> Result<Answer, Failure> {
    let reader = call.asker.read(Some(&item.package))?;
    let lifetime = if item.is_moving { Lifetime::Moving } else { Lifetime::OfVersion };
    let missing =
        || Failure::not_found(format!("{} has no file {}", item.package, quoted(&item.name)));
    let (mut response, _) = call.artifact(&reader, path, lifetime).await?.ok_or_else(missing)?;
    usage::count_file(call, &mut response, &item.package, &item.version);
    Ok(response)
}
