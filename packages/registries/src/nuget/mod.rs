//! Version 3 of NuGet's server API.
//!
//! ```text
//! GET     index.json                                    the service index
//! GET     flat/ID/index.json                            versions
//! GET     flat/ID/VERSION/ID.VERSION.nupkg, ID.nuspec   files
//! GET     registration/ID/index.json, VERSION.json      metadata
//! GET     search
//! PUT     package                                       push
//! DELETE  package/ID/VERSION                            unlist, which is Coffer's yank; POST relists
//! ```
//!
//! Records and paths have ids in lower case, and versions normalized and in lower case.

mod cached;
mod flat;
mod metadata;
mod nuspec;
mod push;
mod registration;
mod route;
mod search;
mod setup;
mod upstream;
mod version;

use coffer_access::action::PublishPackage;
use coffer_package_types::Setup;
use coffer_storage_engine::object::StoredHeader;
use futures::future::{self, BoxFuture};
use hyper::StatusCode;
use serde_json::json;

use self::registration::{Registration, Scope, Urls};
use self::route::Resource;
use self::version::Version;
use crate::archive::Packing;
use crate::conventions::{Conventions, Place, Rendering};
use crate::facts::{Detail, VersionFacts};
use crate::failure::{Failure, Kind, quoted};
use crate::format::{Caching, ErrorReport, Format, Management, ReadRequest, download, plain_text};
use crate::profile::Profile;
use crate::record::{self, Record, no_package, no_version};
use crate::service::{self, Answer, Call, Inbound};
use crate::source_archive::SourceArchive;
use crate::text::is_word;
use crate::throttle::RequestClass;

const JSON: &str = "application/json";
const ID_MAX: usize = 100;
/// The most versions of a package in a list that is parsed.
const VERSIONS_MAX: usize = 50_000;

// The types of resources in a service index, the preferred one first.
const FLAT_TYPES: &[&str] = &["PackageBaseAddress/3.0.0"];
/// At nuget.org, only the first includes versions such as `1.0.0-beta.1`.
const REGISTRATION_TYPES: &[&str] = &[
    "RegistrationsBaseUrl/3.6.0",
    "RegistrationsBaseUrl/3.4.0",
    "RegistrationsBaseUrl/3.0.0-rc",
    "RegistrationsBaseUrl/3.0.0-beta",
    "RegistrationsBaseUrl",
];
const SEARCH_TYPES: &[&str] = &[
    "SearchQueryService/3.5.0",
    "SearchQueryService/3.0.0-rc",
    "SearchQueryService/3.0.0-beta",
    "SearchQueryService",
];
const PUBLISH_TYPES: &[&str] = &["PackagePublish/2.0.0"];

pub(crate) struct Nuget;

impl Format for Nuget {
    fn caching(&self) -> Option<&dyn Caching> {
        Some(self)
    }

    fn request_class(&self, call: &Call<'_>) -> RequestClass {
        match (call.method(), call.segments().as_slice()) {
            ("GET", ["flat", _, _, _]) => RequestClass::Exempt,
            ("GET", ["search"]) => RequestClass::Search,
            ("PUT", _) => RequestClass::Upload,
            _ => RequestClass::Api,
        }
    }

    fn is_local_read<'a>(&self, read: &'a ReadRequest<'a>) -> BoxFuture<'a, Result<bool, Failure>> {
        Box::pin(future::ok(read.segments() != ["search"]))
    }

    fn serve<'a>(
        &self,
        call: &'a Call<'a>,
        body: &'a mut Inbound,
    ) -> BoxFuture<'a, Result<Answer, Failure>> {
        Box::pin(serve(call, body))
    }

    /// Clients print only the status line. With `--skip-duplicate` they take any 409 for a success, so
    /// other conflicts must not have that status.
    fn error_response(&self, error: &ErrorReport<'_>) -> Answer {
        let status =
            if error.kind == Kind::Conflict { StatusCode::BAD_REQUEST } else { error.status };
        service::with_reason(plain_text(status, error.message), error.message)
    }
}

impl Management for Nuget {}

impl Conventions for Nuget {
    fn profile(&self) -> &'static Profile {
        &Profile {
            contents: ".NET packages",
            language: Some("dotnet"),
            // A client asks all its sources for each package.
            probes: true,
            ..Profile::DEFAULT
        }
    }

    fn is_metadata(&self, path: &str, _: &[StoredHeader]) -> bool {
        matches!(crate::text::extension(path), "json" | "nuspec")
    }

    /// NuGet also allows letters beyond ASCII, whose lower case clients and servers disagree about.
    fn package(&self, name: &str) -> Result<String, Failure> {
        if name.len() <= ID_MAX && name.split(['.', '-']).all(|it| is_word(it, "_")) {
            return Ok(name.to_ascii_lowercase());
        }
        Err(Failure::invalid(format!(
            "a package id has up to {ID_MAX} of A-Z a-z 0-9 _ with single dots or dashes between them, not {}",
            quoted(name)
        )))
    }

    fn canonical_version(&self, version: &str) -> String {
        Version::parse(version).map_or_else(|| version.to_owned(), |it| it.to_string())
    }

    fn is_prerelease(&self, version: &str) -> bool {
        Version::parse(version).is_some_and(|it| !it.is_release)
    }

    fn render(&self, record: &Record) -> Vec<Rendering> {
        let versions = record.versions.iter().filter_map(|it| Version::parse(&it.version));
        vec![Rendering {
            path: flat::list_path(&record.name.to_ascii_lowercase()),
            content_type: JSON,
            bytes: flat::render(&versions.collect()),
            is_marked: false,
        }]
    }

    fn latest<'r>(&self, record: &'r Record) -> Option<&'r record::Version> {
        record.highest(|version| Version::parse(version).map(|it| (it.is_release, it)))
    }

    fn version_facts(&self, version: &record::Version) -> VersionFacts {
        metadata::version_facts(version)
    }

    fn source_archive<'v>(&self, version: &'v record::Version) -> Option<SourceArchive<'v>> {
        Some(SourceArchive {
            file: version.files.first()?,
            packing: Packing::Zip,
            metadata_file: None,
        })
    }

    fn snippet(&self, _: &Place<'_>, record: &Record, version: &record::Version) -> Option<Detail> {
        let id = &record.name;
        let value = format!(r#"<PackageReference Include="{id}" Version="{}" />"#, version.version);
        standalone_command(id, version).is_none().then_some(Detail { label: "Project file", value })
    }

    fn install(&self, _: &Place<'_>, name: &str, latest: &str) -> String {
        format!("dotnet add package {name} --version {latest}")
    }

    fn install_version(&self, place: &Place<'_>, name: &str, version: &record::Version) -> String {
        standalone_command(name, version)
            .unwrap_or_else(|| self.install(place, name, &version.version))
    }

    fn anonymous_setup(&self, place: &Place<'_>, url: &str) -> Vec<Setup> {
        setup::anonymous(place, url)
    }

    fn setup(&self, place: &Place<'_>) -> Vec<Setup> {
        setup::authenticated(place)
    }
}

/// The command that installs a tool or a template. A project cannot refer to those.
fn standalone_command(name: &str, version: &record::Version) -> Option<String> {
    let (metadata, version) = (metadata::Metadata::of(version), &version.version);
    if metadata.has_type("DotnetTool") {
        return Some(format!("dotnet tool install --global {name} --version {version}"));
    }
    metadata.has_type("Template").then(|| format!("dotnet new install {name}@{version}"))
}

async fn serve(call: &Call<'_>, body: &mut Inbound) -> Result<Answer, Failure> {
    let segments = call.segments();
    match (call.method(), &segments[..]) {
        ("GET", ["index.json"]) => service_index(call.is("NugetServiceIndex")).await,
        ("GET", ["search"]) => Box::pin(search::search(call.is("NugetSearch"))).await,
        ("GET", path) => read(call, Resource::parse(path).ok_or_else(Failure::no_path)?).await,
        ("PUT", ["package"] | ["package", ""]) => {
            Box::pin(push::push(call.is("NugetPush"), body)).await
        }
        ("DELETE", ["package", id, version]) => {
            set_listed(call.is("NugetUnlist"), id, version, false).await?;
            Ok(service::empty(StatusCode::NO_CONTENT))
        }
        ("POST", ["package", id, version]) => {
            set_listed(call.is("NugetRelist"), id, version, true).await?;
            Ok(service::empty(StatusCode::OK))
        }
        _ => Err(Failure::no_path()),
    }
}

/// It needs no key: it is the same for all repositories, and a push reads it without its API key.
async fn service_index(call: &Call<'_>) -> Result<Answer, Failure> {
    let (url, mut resources) = (call.url(), Vec::new());
    for (path, types) in [
        ("flat/", FLAT_TYPES),
        ("registration/", REGISTRATION_TYPES),
        ("search", SEARCH_TYPES),
        ("package", PUBLISH_TYPES),
    ] {
        resources
            .extend(types.iter().map(|it| json!({"@id": format!("{url}/{path}"), "@type": it})));
    }
    call.json_listing(&json!({"version": "3.0.0", "resources": resources})).await
}

async fn read(call: &Call<'_>, resource: Resource) -> Result<Answer, Failure> {
    match resource {
        Resource::File(item) => download(call.is("NugetDownload"), &item, &flat::path(&item)).await,
        Resource::Versions { package } => {
            let reader = call.is("NugetVersions").asker.read(Some(&package))?;
            call.index(&reader, &flat::list_path(&package))
                .await?
                .ok_or_else(|| no_package(&package))
        }
        Resource::Registration { package, leaf } => {
            let reader = call.is("NugetRegistration").asker.read(Some(&package))?;
            let record = reader.package(&package).await?;
            let details = record.versions.iter().filter_map(|it| it.details.as_ref());
            let size = details.map(|it| it.get().len() as u64).sum();
            serve_registration(call, &package, leaf, size, move || Registration::of_record(&record))
                .await
        }
    }
}

/// Responds with the index or a leaf of a registration of about `size` bytes.
async fn serve_registration(
    call: &Call<'_>,
    package: &str,
    leaf: Option<Version>,
    size: u64,
    build: impl FnOnce() -> Registration + Send + 'static,
) -> Result<Answer, Failure> {
    let urls = Urls { repository: call.url(), package: package.to_owned() };
    let version = leaf.as_ref().map(Version::to_string).unwrap_or_default();
    let document = call.shared.process(size, move || build().render(&urls, leaf.as_ref())).await?;
    call.listing(JSON, document.ok_or_else(|| no_version(package, &version))?).await
}

async fn set_listed(
    call: &Call<'_>,
    id: &str,
    version: &str,
    is_listed: bool,
) -> Result<(), Failure> {
    let package = Nuget.package(id).map_err(Failure::into_not_found)?;
    let writer = call.asker.write(PublishPackage, Some(&package))?;
    writer.yank((&package, &Nuget.canonical_version(version)), (!is_listed).then_some("")).await
}

/// For the fuzzer: reads bytes as each document that a publisher or an upstream sends.
pub(crate) fn parse_documents(bytes: &[u8]) {
    drop((nuspec::Nuspec::parse(bytes), upstream::ServiceIndex::parse(bytes), flat::parse(bytes)));
    drop((
        Registration::parse_index(bytes, Scope::Whole),
        Registration::parse_page(bytes, Scope::Whole),
    ));
}
