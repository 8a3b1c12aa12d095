//! Models and data sets, in the protocol of the Hugging Face Hub.
//!
//! What the Hub calls a repository is a package here, and each of its commits is a version. The
//! [paths](address) that only read are served by [`read`], from a [hosted](hosted) package or from
//! an [upstream](cached). Nothing mentions Xet, so clients transfer all files through this server.

mod account;
mod address;
mod blobs;
mod cached;
mod card;
mod commit;
mod gitignore;
mod history;
mod hosted;
mod management;
mod read;
mod refs;
mod tree;
mod upload;
mod upstream;

use std::sync::Arc;

use coffer_package_types::{RepositoryKind, Setup};
use coffer_storage_engine::object::StoredHeader;
use futures::future::BoxFuture;
use hyper::http::Extensions;
use serde_json::json;

use self::address::{Action, Address, Name};
use self::history::Details;
use self::hosted::Hosted;
use crate::conventions::{self, Conventions, KEY, Place, SECRET};
use crate::facts::{Detail, PackageFacts, VersionFacts};
use crate::failure::{Failure, Kind};
use crate::format::{Caching, ErrorReport, Format};
use crate::profile::Profile;
use crate::record::{Record, Version};
use crate::service::{self, Answer, Call, Inbound};
use crate::throttle::RequestClass;

/// The values of `X-Error-Code` by which clients choose their exception.
const REPO_NOT_FOUND: &str = "RepoNotFound";
const REVISION_NOT_FOUND: &str = "RevisionNotFound";
const ENTRY_NOT_FOUND: &str = "EntryNotFound";
const GATED_REPO: &str = "GatedRepo";

const NO_XET: &str = "XetNotSupported";
const ERROR_CODE: &str = "x-error-code";
const ERROR_MESSAGE: &str = "x-error-message";
const MAIN: &str = "main";
const BYTES: &str = "application/octet-stream";
const JSON: &str = "application/json";

pub(crate) struct Huggingface;

impl Format for Huggingface {
    fn caching(&self) -> Option<&dyn Caching> {
        Some(self)
    }

    fn serve<'a>(
        &self,
        call: &'a Call<'a>,
        body: &'a mut Inbound,
    ) -> BoxFuture<'a, Result<Answer, Failure>> {
        Box::pin(serve(call, body))
    }

    fn request_class(&self, call: &Call<'_>) -> RequestClass {
        match (call.method(), Address::parse(&call.segments()).map(|it| it.action)) {
            // The POST is counted when it is served as a GET.
            ("GET", Some(Action::Resolve)) | ("POST", Some(Action::PathsInfo)) => {
                RequestClass::Exempt
            }
            ("PUT", _) | (_, Some(Action::Commit)) => RequestClass::Upload,
            _ => RequestClass::Api,
        }
    }

    fn error_code(&self, failure: &Failure) -> &'static str {
        let by_kind =
            if failure.kind == Kind::NotFound { REPO_NOT_FOUND } else { failure.kind.parts().1 };
        failure.code.unwrap_or(by_kind)
    }

    fn error_response(&self, error: &ErrorReport<'_>) -> Answer {
        let response = error_response(error.status, error.code, error.message);
        // The client's Xet library prints only the status line.
        if error.code == NO_XET { service::with_reason(response, error.message) } else { response }
    }

    fn add_state(&self, states: &mut Extensions) {
        states.insert(Arc::<tree::Trees>::default());
    }
}

/// The response to HEAD has no body, so the headers repeat the error.
fn error_response(status: hyper::StatusCode, code: &str, message: &str) -> Answer {
    let mut response = service::json(status, &json!({"error": message}));
    service::set(&mut response, ERROR_CODE, code);
    service::set(&mut response, ERROR_MESSAGE, printable(message));
    response
}

/// Adds a message that clients print although the request succeeds.
fn warn(response: &mut Answer, topic: &str, message: &str) {
    service::set(response, "x-hf-warning", printable(&format!("{topic}; {message}")));
}

fn printable(text: &str) -> String {
    text.replace(|c: char| !(' '..='~').contains(&c), "?")
}

impl Conventions for Huggingface {
    fn profile(&self) -> &'static Profile {
        &Profile {
            contents: "Models and data sets",
            largest_file: 50 << 30,
            has_dependencies: false,
            has_encoded_slashes: true,
            has_shared_files: true,
            has_gated_packages: true,
            has_commits: true,
            upstream_error: upstream::interpret_error,
            ..Profile::DEFAULT
        }
    }

    fn is_metadata(&self, path: &str, _: &[StoredHeader]) -> bool {
        // The only file of a version, live or deleted, is its tree. A cache has trees in pages.
        let in_cache = path.split_once("/@/").and_then(|(_, item)| item.split('/').nth(1));
        path.contains("/@commits/") || path.starts_with(".coffer/") || in_cache == Some("tree")
    }

    fn package(&self, name: &str) -> Result<String, Failure> {
        Name::parse(name).map(|it| it.package())
    }

    fn is_prerelease(&self, _version: &str) -> bool {
        false
    }

    fn latest<'r>(&self, record: &'r Record) -> Option<&'r Version> {
        history::find(record, MAIN).or(record.versions.last())
    }

    fn facts(&self, record: &Record) -> PackageFacts {
        let card = self.latest(record).map(|it| Details::of(it).card).unwrap_or_default();
        let keywords = card.pipeline_tag.into_iter().chain(card.library_name).collect();
        PackageFacts { keywords, license: card.license, ..PackageFacts::default() }
    }

    fn version_facts(&self, version: &Version) -> VersionFacts {
        let Details { title, files, bytes, .. } = Details::of(version);
        let details =
            [("Commit", title), ("Files", files.to_string()), ("Bytes", bytes.to_string())];
        let details = details.map(|(label, value)| Detail { label, value }).into();
        VersionFacts { details, ..VersionFacts::default() }
    }

    fn install(&self, _: &Place<'_>, name: &str, _latest: &str) -> String {
        match name.strip_prefix(address::DATASETS) {
            Some(id) => format!("hf download {id} --repo-type dataset"),
            None => format!("hf download {name}"),
        }
    }

    fn install_version(&self, place: &Place<'_>, name: &str, version: &Version) -> String {
        format!("{} --revision {}", self.install(place, name, ""), version.version)
    }

    fn anonymous_setup(&self, _: &Place<'_>, url: &str) -> Vec<Setup> {
        vec![conventions::setup("hf", &[format!("export HF_ENDPOINT={url}")])]
    }

    fn setup(&self, place: &Place<'_>) -> Vec<Setup> {
        let mut lines = vec![
            format!("export HF_ENDPOINT={}", place.url()),
            format!("export HF_TOKEN=\"{KEY}:{SECRET}\""),
        ];
        if place.repository.kind() != RepositoryKind::Cache {
            lines.push("export HF_HUB_DISABLE_XET=1".to_owned());
            lines.push("# hf upload OWNER/NAME DIRECTORY".to_owned());
        }
        vec![conventions::setup("hf", &lines)]
    }
}

async fn serve(call: &Call<'_>, body: &mut Inbound) -> Result<Answer, Failure> {
    let segments = call.segments();
    match (call.method(), &segments[..]) {
        ("GET", ["api", "whoami-v2"]) => account::whoami(call.is("HuggingfaceWhoami")),
        ("POST", ["api", "validate-yaml"]) => Ok(card::accept(call.is("HuggingfaceCard"))),
        ("POST", ["api", "repos", "create"]) => {
            Box::pin(account::create(call.is("HuggingfaceCreate"), body)).await
        }
        ("DELETE", ["api", "repos", "delete"]) => {
            Box::pin(account::delete(call.is("HuggingfaceDelete"), body)).await
        }
        (_, path) => {
            let address = Address::parse(path).ok_or_else(Failure::no_path)?;
            serve_package(call, body, &address).await
        }
    }
}

fn serve_package<'a>(
    call: &'a Call<'a>,
    body: &'a mut Inbound,
    address: &'a Address<'a>,
) -> BoxFuture<'a, Result<Answer, Failure>> {
    match (call.method(), address.action) {
        ("GET", action) if action.only_reads() => Box::pin(async move {
            let hosted = Hosted::open(call.is("HuggingfaceRead"), &address.name).await?;
            read::serve(call, address, &hosted).await
        }),
        ("POST", Action::PathsInfo) => Box::pin(read::repeat_as_get(call, body)),
        ("POST", Action::Preupload) => {
            Box::pin(upload::preupload(call.is("HuggingfacePreupload"), body, address))
        }
        ("POST", Action::Lfs) if address.rest == ["batch"] => {
            Box::pin(upload::batch(call.is("HuggingfaceLfsBatch"), body, &address.name))
        }
        ("PUT", Action::Lfs) => Box::pin(upload::put(call.is("HuggingfaceLfsPut"), body, address)),
        ("POST", Action::Commit) => {
            Box::pin(commit::serve(call.is("HuggingfaceCommit"), body, address))
        }
        ("POST", Action::Branch | Action::Tag) => {
            Box::pin(refs::create(call.is("HuggingfaceRef"), body, address))
        }
        ("DELETE", Action::Branch | Action::Tag) => {
            Box::pin(refs::delete(call.is("HuggingfaceRef"), address))
        }
        (_, Action::XetToken) => {
            let message =
                "this server takes large files by LFS, not by Xet: set HF_HUB_DISABLE_XET=1";
            Box::pin(futures::future::err(Failure::invalid(message).coded(NO_XET)))
        }
        _ => Box::pin(futures::future::err(Failure::no_path())),
    }
}
