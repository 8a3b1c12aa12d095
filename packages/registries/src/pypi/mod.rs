//! Python packages: the "Simple repository API" of the packaging specifications, and the upload that
//! twine and uv speak.

pub(crate) mod cached;
mod facts;
mod file_name;
mod import;
mod pages;
mod setup;
mod upload;

use std::str::FromStr;

use coffer_access::action;
use coffer_package_types::Setup;
use coffer_storage_engine::object::StoredHeader;
use futures::future::{self, BoxFuture};
use hyper::{StatusCode, header};

use crate::conventions::{Conventions, Place, Rendering};
use crate::facts::{PackageFacts, VersionFacts};
use crate::failure::{Failure, Kind, quoted};
use crate::format::{Caching, ErrorReport, Format, Importing, Management, ReadRequest, plain_text};
use crate::profile::Profile;
use crate::record::{Record, Version, no_package};
use crate::service::{self, Answer, Call, Inbound};
use crate::source_archive::SourceArchive;
use crate::store::Reader;
use crate::throttle::RequestClass;
use crate::usage;

pub(crate) struct Pypi;

impl Format for Pypi {
    fn caching(&self) -> Option<&dyn Caching> {
        Some(self)
    }

    fn importing(&self) -> Option<&dyn Importing> {
        Some(self)
    }

    fn request_class(&self, call: &Call<'_>) -> RequestClass {
        match (call.method(), call.segments().as_slice()) {
            ("GET", ["packages", ..]) => RequestClass::Exempt,
            ("POST", _) => RequestClass::Upload,
            _ => RequestClass::Api,
        }
    }

    fn is_local_read<'a>(
        &self,
        _read: &'a ReadRequest<'a>,
    ) -> BoxFuture<'a, Result<bool, Failure>> {
        Box::pin(future::ok(true))
    }

    fn serve<'a>(
        &self,
        call: &'a Call<'a>,
        body: &'a mut Inbound,
    ) -> BoxFuture<'a, Result<Answer, Failure>> {
        Box::pin(serve(call, body))
    }

    fn error_response(&self, error: &ErrorReport<'_>) -> Answer {
        let status =
            if error.kind == Kind::Exists { StatusCode::BAD_REQUEST } else { error.status };
        service::with_reason(plain_text(status, error.message), error.message)
    }
}

impl Management for Pypi {}

impl Conventions for Pypi {
    fn profile(&self) -> &'static Profile {
        &Profile {
            contents: "Python packages",
            language: Some("python"),
            from_old_path: import::from_old_path,
            has_marks: true,
            ..Profile::DEFAULT
        }
    }

    fn is_metadata(&self, path: &str, _: &[StoredHeader]) -> bool {
        path.starts_with("simple/") || crate::text::extension(path) == "metadata"
    }

    fn canonical_version(&self, version: &str) -> String {
        file_name::canonical_version(version)
    }

    fn file_role(&self, _version: &str, path: &str) -> String {
        let tags = file_name::selection_tags(path).into_iter().rev();
        tags.map(|tag| Vec::from_iter(tag).join(".")).collect::<Vec<_>>().join("-")
    }

    fn package(&self, name: &str) -> Result<String, Failure> {
        let (is_plain, marks) = (|c: char| c.is_ascii_alphanumeric(), ['-', '_', '.']);
        let is_valid = name.starts_with(is_plain) && name.ends_with(is_plain) && name.len() <= 200;
        if !is_valid || !name.chars().all(|c| is_plain(c) || marks.contains(&c)) {
            return Err(Failure::invalid(format!(
                "the name of a project has up to 200 of A-Z a-z 0-9 . _ -, and a letter or a digit \
                 at both ends, not {}",
                quoted(name)
            )));
        }
        let words: Vec<_> = name.split(marks).filter(|word| !word.is_empty()).collect();
        Ok(words.join("-").to_ascii_lowercase())
    }

    fn is_prerelease(&self, version: &str) -> bool {
        pep440_rs::Version::from_str(version).is_ok_and(|it| it.any_prerelease())
    }

    fn render(&self, record: &Record) -> Vec<Rendering> {
        let package = self.package(&record.name).unwrap_or_default();
        vec![pages::json(&package, record), pages::html(&package, record)]
    }

    fn latest<'r>(&self, record: &'r Record) -> Option<&'r Version> {
        record.highest(|version| {
            let version = pep440_rs::Version::from_str(version).ok()?;
            Some((!version.any_prerelease(), version))
        })
    }

    fn facts(&self, record: &Record) -> PackageFacts {
        self.latest(record).map(|latest| facts::StoredFacts::of(latest).package).unwrap_or_default()
    }

    fn source_archive<'v>(&self, version: &'v Version) -> Option<SourceArchive<'v>> {
        upload::source_archive(version)
    }

    fn version_facts(&self, version: &Version) -> VersionFacts {
        facts::of_version(self, version)
    }

    fn install(&self, _: &Place<'_>, name: &str, latest: &str) -> String {
        format!("pip install {name}=={latest}")
    }

    fn anonymous_setup(&self, place: &Place<'_>, url: &str) -> Vec<Setup> {
        setup::anonymous(place, url)
    }

    fn setup(&self, place: &Place<'_>) -> Vec<Setup> {
        setup::all(place)
    }
}

async fn download(call: &Call<'_>, package: &str, file: &str) -> Result<Answer, Failure> {
    let reader = call.asker.read(Some(package))?;
    let missing = || Failure::not_found(format!("there is no file {}", quoted(file)));
    let mut response = call.download(&reader, &call.path.join("/"), missing).await?;
    // The `.metadata` file of a wheel has no readings: resolvers fetch it without installing.
    let readings = file_name::FileName::parse(file).map(|name| name.readings).unwrap_or_default();
    if let Some(release) = readings.iter().find(|it| it.package == package) {
        usage::count_download(call, &mut response, package, &release.version.to_string());
    }
    Ok(response)
}

async fn serve(call: &Call<'_>, body: &mut Inbound) -> Result<Answer, Failure> {
    let segments = call.segments();
    let package = |name| Pypi.package(name).map_err(Failure::into_not_found);
    let mut answer = match (call.method(), &segments[..]) {
        ("POST", [] | ["" | "legacy"] | ["legacy", ""]) => {
            return upload::upload(call.is("PypiUpload"), body).await;
        }
        ("GET", ["packages", name, file]) => {
            return download(call.is("PypiDownload"), &package(name)?, file).await;
        }
        ("GET", ["simple"]) => moved(call.is("PypiProjects"), ""),
        ("GET", ["simple", ""]) => pages::all(call.is("PypiProjects")).await?,
        ("GET", ["simple", name, ""]) if *name == package(name)? => {
            project(call.is("PypiProject"), name).await?
        }
        ("GET", ["simple", name] | ["simple", name, ""]) => {
            moved(call.is("PypiProject"), &format!("{}/", package(name)?))
        }
        _ => return Err(Failure::no_path()),
    };
    service::vary(&mut answer, "accept");
    Ok(answer)
}

/// uv asks this index first for every dependency. It stops at a 403, and turns to the public index
/// after a 404. So a project that is not here is a 404 even for a key that could not read it, and one
/// that is here never is: uv would install a public project of that name.
async fn project(call: &Call<'_>, name: &str) -> Result<Answer, Failure> {
    let asker = &call.asker;
    let exists = async |reader: &Reader| {
        let record = reader.record(name).await?;
        Ok::<_, Failure>(record.is_some_and(|(record, _)| !record.versions.is_empty()))
    };
    if !asker.may(action::ReadPackage, Some(name))
        && asker.may(action::ReadPackage, None)
        && !exists(&asker.read(None)?).await?
    {
        return Err(no_package(name));
    }
    let (reader, media_type) = (asker.read(Some(name))?, pages::media_type(call));
    let Some(mut answer) = call.index(&reader, &pages::path(name, media_type)).await? else {
        if exists(&reader).await? {
            let message =
                format!("the page of {name} is missing: retry, or run `coffer registry reindex`");
            return Err(Failure::new(Kind::Unavailable, message));
        }
        return Err(no_package(name));
    };
    service::set(&mut answer, header::CONTENT_TYPE, media_type);
    Ok(answer)
}

fn moved(call: &Call<'_>, to: &str) -> Answer {
    let mut answer = service::empty(StatusCode::MOVED_PERMANENTLY);
    service::set(&mut answer, header::LOCATION, format!("{}/simple/{to}", call.url()));
    answer
}
