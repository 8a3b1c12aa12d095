//! Caches of plain files. What is above a file, or below `latest`, may change.

use futures::future::BoxFuture;

use super::{Files, LATEST, check};
use crate::cache::{Cache, Fetch, INDEX, Item};
use crate::conventions::Conventions;
use crate::failure::Failure;
use crate::format::{Caching, Route};
use crate::service::{Answer, Call};

impl Caching for Files {
    fn route(&self, path: &[&str]) -> Option<Route> {
        Some(match path {
            [] | [""] => Route::Index,
            [package] | [package, _] | [package, .., ""] => {
                Route::Package(self.package(package).ok()?)
            }
            [package, version, file @ ..] => {
                let item = Item::file(
                    self.package(package).ok()?,
                    check("version", version).ok()?,
                    &file.join("/"),
                );
                Route::File(Item { is_moving: version.starts_with(LATEST), ..item })
            }
        })
    }

    fn versions(
        &self,
        cache: &Cache,
        _: &Call<'_>,
        package: &str,
    ) -> Option<Result<Fetch, Failure>> {
        Some(cache.fetch(Item::list(package, &format!("{package}/")), &format!("{package}/")))
    }

    fn serve_list<'a>(
        &self,
        cache: &'a Cache,
        call: &'a Call<'a>,
        package: &'a str,
    ) -> BoxFuture<'a, Result<Answer, Failure>> {
        Box::pin(async move {
            let path = call.path.join("/");
            let mut fetch = cache.fetch(Item::list(package, &path), &path)?;
            if package == INDEX {
                let after = form_urlencoded::Serializer::new(String::new())
                    .extend_pairs(call.parameter("after").map(|it| ("after", it)))
                    .finish();
                fetch = Fetch::new(
                    Item::list(INDEX, &format!("packages{after}/")),
                    cache.link(&fetch.target, &format!("?{after}"))?,
                );
            }
            cache.respond(call, fetch).await
        })
    }
}
