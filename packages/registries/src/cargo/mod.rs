//! Cargo: a sparse index, and the web API. See "Running a Registry" in the Cargo book.
//!
//! Names that differ by case, or by `-` and `_`, are one package, which keeps the spelling of its
//! first version.

pub(crate) mod cached;
mod facts;
mod import;
mod index;
mod manifest;
mod publish;

use coffer_access::action;
use coffer_package_types::{SearchResults, Setup};
use coffer_storage_engine::object::StoredHeader;
use futures::future::{self, BoxFuture};
use hyper::StatusCode;
use serde::Deserialize;
use serde_json::json;

use crate::conventions::{self, Conventions, KEY, Place, Rendering, SECRET};
use crate::facts::{Detail, PackageFacts, VersionFacts};
use crate::failure::{Failure, quoted};
use crate::format::{Caching, ErrorReport, Format, Importing, Management, ReadRequest};
use crate::group::Members;
use crate::json;
use crate::profile::Profile;
use crate::promotion::{Promoted, Promotion};
use crate::record::{Record, Version, no_package};
use crate::search::SearchRequest;
use crate::service::{self, Answer, Call, Inbound};
use crate::source_archive::SourceArchive;
use crate::throttle::RequestClass;
use crate::usage;

pub(crate) struct Cargo;

impl Format for Cargo {
    fn caching(&self) -> Option<&dyn Caching> {
        Some(self)
    }

    fn importing(&self) -> Option<&dyn Importing> {
        Some(self)
    }

    fn request_class(&self, call: &Call<'_>) -> RequestClass {
        match (call.method(), call.segments().as_slice()) {
            ("GET", ["crates", ..]) => RequestClass::Exempt,
            ("GET", ["api", "v1", "crates"]) => RequestClass::Search,
            ("PUT", ["api", "v1", "crates", "new"]) => RequestClass::Upload,
            _ => RequestClass::Api,
        }
    }

    fn is_local_read<'a>(&self, read: &'a ReadRequest<'a>) -> BoxFuture<'a, Result<bool, Failure>> {
        Box::pin(future::ok(matches!(read.segments()[..], ["index" | "crates", ..])))
    }

    fn serve<'a>(
        &self,
        call: &'a Call<'a>,
        body: &'a mut Inbound,
    ) -> BoxFuture<'a, Result<Answer, Failure>> {
        Box::pin(serve(call, body))
    }

    fn error_response(&self, error: &ErrorReport<'_>) -> Answer {
        service::json(error.status, &json!({"errors": [{"detail": error.message}]}))
    }

    fn challenge(&self, _origin: &str, repository_url: &str) -> String {
        format!(r#"Cargo login_url="{repository_url}/me""#)
    }
}

impl Management for Cargo {
    fn promote<'a>(
        &self,
        promotion: &'a Promotion<'a>,
    ) -> BoxFuture<'a, Result<Promoted, Failure>> {
        Box::pin(async move {
            let copy = promotion.load().await?;
            promotion.store_if(&copy, &|record| publish::check_spelling(record, &copy.name)).await
        })
    }
}

impl Conventions for Cargo {
    fn profile(&self) -> &'static Profile {
        &Profile {
            contents: "Rust crates",
            language: Some("rust"),
            sends_bare_tokens: true,
            from_old_path: import::from_old_path,
            prompts_browsers: false,
            ..Profile::DEFAULT
        }
    }

    fn is_metadata(&self, path: &str, _: &[StoredHeader]) -> bool {
        path.starts_with("index/")
    }

    /// A version has one file, whose path depends on the spelling of the crate's name.
    fn file_role(&self, _version: &str, _path: &str) -> String {
        String::new()
    }

    fn package(&self, name: &str) -> Result<String, Failure> {
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
        let begins = name.starts_with(|c: char| c.is_ascii_alphabetic());
        if begins && name.len() <= 64 && name.chars().all(is_allowed) {
            return Ok(name.to_ascii_lowercase().replace('_', "-"));
        }
        Err(Failure::invalid(format!(
            "the name of a crate begins with a letter and has up to 64 of A-Z a-z 0-9 - _, not {}",
            quoted(name)
        )))
    }

    fn render(&self, record: &Record) -> Vec<Rendering> {
        let (path, bytes) = (index::path(&record.name), index::render(record));
        vec![Rendering { path, content_type: "text/plain", bytes, is_marked: false }]
    }

    fn facts(&self, record: &Record) -> PackageFacts {
        self.latest(record).map(facts::of_package).unwrap_or_default()
    }

    fn source_archive<'v>(&self, version: &'v Version) -> Option<SourceArchive<'v>> {
        version.files.first().map(SourceArchive::tarball)
    }

    fn version_facts(&self, version: &Version) -> VersionFacts {
        facts::of_version(self, version)
    }

    fn snippet(&self, place: &Place<'_>, record: &Record, version: &Version) -> Option<Detail> {
        let source = format!(r#"version = "{}", registry = "{}""#, version.version, place.name());
        Some(Detail { label: "Cargo.toml", value: format!("{} = {{ {source} }}", record.name) })
    }

    fn install(&self, place: &Place<'_>, name: &str, latest: &str) -> String {
        format!("cargo add {name}@{latest} --registry {}", place.name())
    }

    fn anonymous_setup(&self, place: &Place<'_>, url: &str) -> Vec<Setup> {
        if !place.is_hosted() {
            return vec![conventions::setup("cargo", &[cached::replace_crates_io(place, url)])];
        }
        let variable = format!("CARGO_REGISTRIES_{}_INDEX", place.variable());
        vec![conventions::setup("cargo", &[format!("export {variable}=sparse+{url}/index/")])]
    }

    fn setup(&self, place: &Place<'_>) -> Vec<Setup> {
        if !place.is_hosted() {
            return cached::setup(place);
        }
        let (name, variable) =
            (place.name(), format!("export CARGO_REGISTRIES_{}", place.variable()));
        let lines = [
            format!("{variable}_INDEX=sparse+{}/index/", place.url()),
            format!("{variable}_CREDENTIAL_PROVIDER=cargo:token"),
            format!("{variable}_TOKEN=\"{KEY}:{SECRET}\""),
            format!("# cargo publish --registry {name}"),
            format!("# cargo add CRATE --registry {name}"),
        ];
        vec![conventions::setup("cargo", &lines)]
    }
}

async fn serve(call: &Call<'_>, body: &mut Inbound) -> Result<Answer, Failure> {
    let segments = call.segments();
    match (call.method(), &segments[..]) {
        ("GET", ["index", "config.json"]) => config(call.is("CargoConfig")),
        ("GET", ["index", .., name]) => read(call.is("CargoIndex"), name, &segments).await,
        ("GET", ["crates", name, _]) => read(call.is("CargoDownload"), name, &segments).await,
        ("GET", ["me"]) => Ok(login_page(call.is("CargoLogin"))),
        ("GET", ["api", "v1", "crates"]) => search(call.is("CargoSearch")).await,
        ("PUT", ["api", "v1", "crates", "new"]) => {
            publish::publish(call.is("CargoPublish"), body).await
        }
        (method, ["api", "v1", "crates", name, below @ ..]) => {
            let package = &Cargo.package(name).map_err(Failure::into_not_found)?;
            match (method, below) {
                ("DELETE", [version, "yank"]) => yank(call, (package, version), Some("")).await,
                ("PUT", [version, "unyank"]) => yank(call, (package, version), None).await,
                ("GET", ["owners"]) => owners(call.is("CargoOwners"), package).await,
                ("PUT" | "DELETE", ["owners"]) => {
                    change_owners(call.is("CargoChangeOwners"), body, package).await
                }
                _ => Err(Failure::no_path()),
            }
        }
        _ => Err(Failure::no_path()),
    }
}

/// Cargo sends its token only after this was refused.
fn config(call: &Call<'_>) -> Result<Answer, Failure> {
    call.asker.authorize(action::ReadPackage, None)?;
    let config = json!({
        "dl": format!("{}/crates/{{crate}}/{{crate}}-{{version}}.crate", call.url()),
        "api": call.url(),
        "auth-required": !Members::of(call.shared, call.addressed)?.are_public(),
    });
    Ok(service::json(StatusCode::OK, &config))
}

async fn read(call: &Call<'_>, name: &str, segments: &[&str]) -> Result<Answer, Failure> {
    let package = Cargo.package(name).map_err(Failure::into_not_found)?;
    let reader = call.asker.read(Some(&package))?;
    let (path, missing) = (segments.join("/"), || no_package(name));
    let ["crates", _, file] = segments else {
        return call.index(&reader, &path).await?.ok_or_else(missing);
    };
    let mut response = call.download(&reader, &path, missing).await?;
    let version = file.get(name.len() + 1..).and_then(|rest| rest.strip_suffix(".crate"));
    usage::count_download(call, &mut response, &package, version.unwrap_or_default());
    Ok(response)
}

fn login_page(call: &Call<'_>) -> Answer {
    let text = format!(
        "The token for `cargo login` is an access key of this store and its secret, with a colon \
         between them:\n\n    ACCESS-KEY:SECRET\n\nMake a key in the console, under Access keys; or \
         one for a single crate with\n\n    coffer registry token {} CRATE\n",
        call.asker.repository.name
    );
    service::with_type(StatusCode::OK, "text/plain; charset=utf-8", text)
}

async fn search(call: &Call<'_>) -> Result<Answer, Failure> {
    let most = call.count("per_page")?.unwrap_or(10).min(100);
    let text = call.parameter("q").unwrap_or_default();
    let request =
        SearchRequest { query: text, is_lenient: true, limit: most, ..SearchRequest::default() };
    let SearchResults { hits, total } = crate::search::search(&call.asker, &request).await?;
    let crates = hits.iter().map(|line| {
        json!({"name": line.name, "max_version": line.latest, "description": line.description})
    });
    let found = json!({"crates": crates.collect::<Vec<_>>(), "meta": {"total": total}});
    call.json_listing(&found).await
}

async fn yank(call: &Call<'_>, at: (&str, &str), reason: Option<&str>) -> Result<Answer, Failure> {
    call.is("CargoYank").asker.write(action::PublishPackage, Some(at.0))?.yank(at, reason).await?;
    Ok(service::json(StatusCode::OK, &json!({"ok": true})))
}

async fn owners(call: &Call<'_>, package: &str) -> Result<Answer, Failure> {
    let record = call.asker.read(Some(package))?.package(package).await?;
    let users = record
        .owner_names()
        .into_iter()
        .zip(1..)
        .map(|(name, id)| json!({"id": id, "login": name}));
    Ok(service::json(StatusCode::OK, &json!({"users": users.collect::<Vec<_>>()})))
}

async fn change_owners(
    call: &Call<'_>,
    body: &mut Inbound,
    package: &str,
) -> Result<Answer, Failure> {
    #[derive(Deserialize)]
    struct Named {
        users: Vec<String>,
    }
    let writer = call.asker.write(action::PublishPackage, Some(package))?;
    let what = "the list of owners";
    let Named { users } = json::parse(&body.document(16 << 10, what).await?, what)?;
    let mut edit = writer.edit_existing(package).await?;
    let mut owners = edit.record.owner_names();
    if call.method() == "PUT" {
        owners.extend(users);
    } else if let Some(stranger) = users.iter().find(|user| !owners.contains(user)) {
        return Err(Failure::not_found(format!("{} is not an owner", quoted(stranger))));
    } else {
        owners.retain(|owner| !users.contains(owner));
    }
    edit.set_owners(owners)?;
    let all = edit.record.owner_names().join(", ");
    let all = if all.is_empty() { "nobody: policies decide" } else { &all };
    edit.finish(&[("owners", all)]).await?;
    let message = format!("{package} is owned by {all}");
    Ok(service::json(StatusCode::OK, &json!({"ok": true, "msg": message})))
}
