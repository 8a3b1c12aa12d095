//! Go modules: the proxy protocol, and `PUT /upload` with a module zip.

mod cached;
mod import;
mod module;
mod paths;
mod upload;

use coffer_package_types::{RepositoryKind, Setup};
use coffer_storage_engine::object::StoredHeader;
use futures::future::BoxFuture;

use crate::conventions::{self, Conventions, KEY, Place, SECRET, SECRET_IN_URL};
use crate::failure::{Failure, quoted};
use crate::format::{Caching, Format, Importing, Management, Route, download};
use crate::profile::Profile;
use crate::record::no_version;
use crate::service::{Answer, Call, Inbound};
use crate::text::iso;

pub(crate) struct Go;

impl Format for Go {
    fn caching(&self) -> Option<&dyn Caching> {
        Some(self)
    }

    fn importing(&self) -> Option<&dyn Importing> {
        Some(self)
    }

    fn serve<'a>(
        &self,
        call: &'a Call<'a>,
        body: &'a mut Inbound,
    ) -> BoxFuture<'a, Result<Answer, Failure>> {
        Box::pin(serve(call, body))
    }
}

impl Management for Go {}

impl Conventions for Go {
    fn profile(&self) -> &'static Profile {
        &Profile {
            contents: "Go modules",
            largest_file: 500 << 20,
            has_capitals: true,
            probes: true,
            // Go prefers the module with the longest path that has a package.
            owns_subpaths: true,
            ..Profile::DEFAULT
        }
    }

    fn is_metadata(&self, path: &str, _: &[StoredHeader]) -> bool {
        crate::text::extension(path) == "mod"
    }

    fn package(&self, name: &str) -> Result<String, Failure> {
        module::is_path(name).then(|| name.to_owned()).ok_or_else(|| {
            Failure::invalid(format!(
                "{} is not a module path such as example.com/lib",
                quoted(name)
            ))
        })
    }

    fn install(&self, _: &Place<'_>, name: &str, latest: &str) -> String {
        format!("go get {name}@{latest}")
    }

    fn anonymous_setup(&self, _: &Place<'_>, url: &str) -> Vec<Setup> {
        vec![conventions::setup("go", &[format!("export GOPROXY={url}")])]
    }

    fn setup(&self, place: &Place<'_>) -> Vec<Setup> {
        let others = if place.is_hosted() { ",$(go env GOPROXY)" } else { "" };
        let proxy = match place.split() {
            ("https", host) => format!(
                "export GOPROXY=\"https://{KEY}:{SECRET_IN_URL}@{host}/r/{}{others}\"",
                place.name()
            ),
            _ => format!(
                "# Without HTTPS, Go sends no key: the repository, and any members, must be public.\nexport GOPROXY=\"{}{others}\"",
                place.url()
            ),
        };
        vec![conventions::setup(
            "go",
            &[
                proxy,
                "# export GONOSUMDB=PREFIX-OF-YOUR-MODULES".to_owned(),
                if place.repository.kind() == RepositoryKind::Cache {
                    place.upload_hint("", "")
                } else {
                    format!(
                        "# printf %s \"{KEY}:{SECRET}\" | coffer package publish --tag VERSION --registry {} --token-file -",
                        place.url()
                    )
                },
            ],
        )]
    }
}

async fn serve(call: &Call<'_>, body: &mut Inbound) -> Result<Answer, Failure> {
    let segments = call.segments();
    match (call.method(), &segments[..], Go.route(&segments)) {
        ("PUT" | "POST", ["upload"] | ["upload", _], _) => {
            Box::pin(upload::upload(call.is("GoUpload"), body)).await
        }
        ("GET", ["sumdb", ..], _) => Err(Failure::not_found(
            "hosted modules are in no checksum database: list them in GONOSUMDB",
        )),
        ("GET", _, Some(Route::File(item))) => {
            download(call.is("GoDownload"), &item, &segments.join("/")).await
        }
        ("GET", [.., last], Some(Route::Package(package))) => {
            describe(call.is("GoInfo"), &package, last).await
        }
        _ => Err(Failure::no_path()),
    }
}

async fn describe(call: &Call<'_>, package: &str, last: &str) -> Result<Answer, Failure> {
    let record = call.asker.read(Some(package))?.package(package).await?;
    if last == "list" {
        let listed = record
            .versions
            .iter()
            .filter(|it| it.yanked.is_none() && module::pseudo_time(&it.version).is_none());
        let text: String = listed.flat_map(|it| [&it.version, "\n"]).collect();
        return call.listing("text/plain; charset=utf-8", text).await;
    }
    let wanted = last.strip_suffix(".info").and_then(module::unescape);
    let found = wanted.as_ref().map_or_else(|| Go.latest(&record), |it| record.version(it));
    let found = found.ok_or_else(|| no_version(package, &wanted.unwrap_or_default()))?;
    let time = iso(module::pseudo_time(&found.version).unwrap_or(found.published), false);
    call.json_listing(&serde_json::json!({"Version": found.version, "Time": time})).await
}
