//! Container images and other artifacts, by the OCI distribution specification 1.1.
//!
//! | path below `/v2/REPOSITORY/IMAGE` | |
//! |---|---|
//! | `blobs/DIGEST` | GET, HEAD, DELETE |
//! | `blobs/uploads/`, `blobs/uploads/ID` | POST; PATCH, PUT, GET, DELETE |
//! | `manifests/TAG`, `manifests/DIGEST` | GET, HEAD, PUT, DELETE |
//! | `tags/list`, `referrers/DIGEST` | GET |

mod blob;
mod cached;
mod cached_manifest;
pub(crate) mod catalog;
mod check;
mod cleanup;
mod image;
mod import;
mod import_image;
mod inspect;
mod layout;
mod lists;
mod management;
mod manifest;
mod promotion;
mod tag;
mod upload;

use coffer_access::{Denied, Principal, Sent, action};
use coffer_package_types::{RepositoryKind, Setup};
use coffer_storage_engine::object::StoredHeader;
use futures::future::{self, BoxFuture};
use hyper::{Method, StatusCode, header};
use serde_json::json;

pub(crate) use self::layout::Image;
use self::layout::Reference;
use self::manifest::MANIFEST_MAX;
pub(crate) use self::manifest::Manifest;
use crate::conventions::{self, Conventions, KEY, Place, SECRET};
use crate::digest::Digest;
use crate::failure::{Failure, Kind, quoted};
use crate::format::{Caching, ErrorReport, Format, Importing, ReadRequest};
use crate::profile::Profile;
use crate::service::{self, Answer, Call, Credentials, Inbound, Lifetime};
use crate::store::{content_type, noted};
use crate::text::iso;
use crate::throttle::RequestClass;
use crate::usage;

/// The most tags that one push sets.
const TAGS_MAX: usize = 20;
const TAG_PLACEHOLDER: &str = "TAG";

pub(crate) struct Oci;

impl Format for Oci {
    fn caching(&self) -> Option<&dyn Caching> {
        Some(self)
    }

    fn importing(&self) -> Option<&dyn Importing> {
        Some(self)
    }

    fn request_class(&self, call: &Call<'_>) -> RequestClass {
        match (call.method(), call.segments().as_slice()) {
            ("PUT", [.., "manifests", _]) => RequestClass::Upload,
            // An image has any number of layers, so only its manifest counts.
            ("GET", [.., "blobs", _])
            | (_, [.., "blobs", "uploads"] | [.., "blobs", "uploads", _]) => RequestClass::Exempt,
            _ => RequestClass::Api,
        }
    }

    fn is_local_read<'a>(&self, read: &'a ReadRequest<'a>) -> BoxFuture<'a, Result<bool, Failure>> {
        // A pusher's HEAD keeps the layer from being collected.
        let is_blob = matches!(read.segments()[..], [.., "blobs", _]);
        Box::pin(future::ok(!is_blob || read.method == Method::GET))
    }

    fn serve<'a>(
        &self,
        call: &'a Call<'a>,
        body: &'a mut Inbound,
    ) -> BoxFuture<'a, Result<Answer, Failure>> {
        Box::pin(serve(call, body))
    }

    fn error_code(&self, failure: &Failure) -> &'static str {
        failure.code.unwrap_or_else(|| code_of(failure.kind))
    }

    fn error_response(&self, error: &ErrorReport<'_>) -> Answer {
        let errors = [json!({"code": error.code, "message": error.message})];
        service::json(error.status, &json!({"errors": errors}))
    }

    fn challenge(&self, origin: &str, _repository_url: &str) -> String {
        format!(r#"Bearer realm="{origin}/v2/token",service="coffer""#)
    }
}

impl Conventions for Oci {
    fn profile(&self) -> &'static Profile {
        &Profile {
            contents: "Container images",
            largest_file: 100 << 30,
            may_replace: true,
            has_dependencies: false,
            ..Profile::DEFAULT
        }
    }

    fn is_metadata(&self, path: &str, _: &[StoredHeader]) -> bool {
        // A cache has the digest before the kind.
        let mut last = path.rsplit('/');
        match (last.next(), last.next()) {
            (Some(cached::BLOBS), Some(digest)) | (Some(digest), Some(cached::BLOBS)) => {
                Digest::parse(digest).is_none()
            }
            _ => true,
        }
    }

    fn package(&self, name: &str) -> Result<String, Failure> {
        Image::parse(name).map(|_| name.to_owned())
    }

    fn is_prerelease(&self, version: &str) -> bool {
        crate::order::is_named_prerelease(version)
    }

    fn install(&self, place: &Place<'_>, name: &str, latest: &str) -> String {
        let tag = if latest.is_empty() { TAG_PLACEHOLDER } else { latest };
        format!("docker pull {}/{}/{name}:{tag}", place.split().1, place.name())
    }

    fn setup(&self, place: &Place<'_>) -> Vec<Setup> {
        let ((scheme, host), name) = (place.split(), place.name());
        let plain = if scheme == "http" { " --tls-verify=false" } else { "" };
        let image = format!("{host}/{name}/IMAGE:TAG");
        let one = |client: &str, flag: &str, push: String| {
            let login = format!("{client} login{flag} -u \"{KEY}\" --password-stdin {host}");
            conventions::setup(client, &[format!("printf %s \"{SECRET}\" | {login}"), push])
        };
        let (verb, copy) = if place.repository.kind() == RepositoryKind::Cache {
            (
                "pull",
                format!(
                    "# skopeo copy{} docker://{image} DESTINATION",
                    plain.replace("--", "--src-")
                ),
            )
        } else {
            (
                "push",
                format!("# skopeo copy{} SOURCE docker://{image}", plain.replace("--", "--dest-")),
            )
        };
        vec![
            one("docker", "", format!("# docker {verb} {image}")),
            one("podman", plain, format!("# podman {verb}{plain} {image}")),
            one("skopeo", plain, copy),
        ]
    }
}

/// Answers the two paths that belong to no repository, and names the operation.
///
/// Clients learn only from `/v2/` whether to sign in at all, so it refuses whoever has shown nothing.
/// They then ask for a pass, with their key if they have one.
pub(crate) fn serve_root(
    path: &str,
    who: &Credentials,
    sent: &Sent,
) -> Option<(&'static str, Result<Answer, Failure>)> {
    Some(match path {
        "/v2" | "/v2/" if who.has_pass || who.principal.account().is_some() => {
            ("OciPing", Ok(service::json(StatusCode::OK, &json!({}))))
        }
        "/v2" | "/v2/" => ("OciPing", Err(Denied::Anonymous.into())),
        "/v2/token" => {
            // A pass that could buy the next one would never end.
            let holder = if who.has_pass { &Principal::Anonymous } else { &who.principal };
            let ((pass, seconds), now) = (service::pass(holder, sent.time), iso(sent.time, false));
            let body = json!({"token": pass, "access_token": pass, "expires_in": seconds, "issued_at": now});
            let mut answer = service::json(StatusCode::OK, &body);
            service::set(&mut answer, header::CACHE_CONTROL, "no-store");
            ("OciToken", Ok(answer))
        }
        _ => return None,
    })
}

/// The code of the image protocol for a failure that names none.
fn code_of(kind: Kind) -> &'static str {
    match kind {
        Kind::Unauthenticated => "UNAUTHORIZED",
        Kind::Denied | Kind::Exists | Kind::Conflict | Kind::Full => "DENIED",
        Kind::NotFound => "NAME_UNKNOWN",
        Kind::TooLarge | Kind::Range => "SIZE_INVALID",
        Kind::TooMany => "TOOMANYREQUESTS",
        Kind::Internal => "UNKNOWN",
        Kind::Unavailable | Kind::BadGateway | Kind::GatewayTimeout => "UNAVAILABLE",
        Kind::Invalid
        | Kind::Unprocessable
        | Kind::WrongMethod
        | Kind::Precondition
        | Kind::Encoding
        | Kind::Unsupported => "UNSUPPORTED",
    }
}

async fn serve(call: &Call<'_>, body: &mut Inbound) -> Result<Answer, Failure> {
    // The name of an image may have any of these words in it, so a path is read from its end.
    let (name, kind, last) = match &call.segments()[..] {
        [name @ .., "blobs", "uploads"] => (name.join("/"), "uploads", ""),
        [name @ .., "blobs", "uploads", id] => (name.join("/"), "uploads", *id),
        [name @ .., "tags", "list"] => (name.join("/"), "tags", ""),
        [name @ .., kind @ ("blobs" | "manifests" | "referrers"), last] => {
            (name.join("/"), *kind, *last)
        }
        _ => return Err(Failure::no_path()),
    };
    let image = Image::parse(&name)?;
    // What writes is in boxes, so that a pull does not carry its size.
    match (kind, call.method()) {
        ("manifests", "GET") => get_manifest(call.is("OciGetManifest"), image, last).await,
        ("manifests", "PUT") => {
            Box::pin(put_manifest(call.is("OciPutManifest"), body, image, last)).await
        }
        ("manifests", "DELETE") => {
            let writer =
                call.is("OciDeleteManifest").asker.write(action::DeletePackage, Some(&name))?;
            Box::pin(image.delete(&writer, last)).await?;
            Ok(service::empty(StatusCode::ACCEPTED))
        }
        ("manifests", _) => Err(Failure::wrong_method("GET, HEAD, PUT, DELETE")),
        ("blobs", "GET") => blob::get(call.is("OciGetBlob"), image, &digest(last)?).await,
        ("blobs", "DELETE") => {
            Box::pin(blob::delete(call.is("OciDeleteBlob"), image, &digest(last)?)).await
        }
        ("blobs", _) => Err(Failure::wrong_method("GET, HEAD, DELETE")),
        ("uploads", _) => Box::pin(upload::serve(call, body, image, last)).await,
        ("tags", "GET") => lists::tags(call.is("OciListTags"), image).await,
        (_, "GET") => lists::referrers(call.is("OciListReferrers"), image, &digest(last)?).await,
        _ => Err(Failure::wrong_method("GET, HEAD")),
    }
}

fn digest(text: &str) -> Result<Digest, Failure> {
    Digest::parse(text).ok_or_else(|| {
        let message = format!(
            "{} is not a digest: sha256: or sha512: and hexadecimal digits in lower case",
            quoted(text)
        );
        Failure::invalid(message).coded("DIGEST_INVALID")
    })
}

fn other_digest(claimed: &Digest, found: &Digest) -> Failure {
    let message = format!("what was sent has the digest {found}, not {claimed}: push it again");
    Failure::invalid(message).coded("DIGEST_INVALID")
}

/// The path by which this client reaches a path of the repository.
fn location(call: &Call<'_>, path: &str) -> String {
    if call.has_own_host {
        format!("/v2/{path}")
    } else {
        format!("/v2/{}/{path}", call.addressed.name)
    }
}

fn created(call: &Call<'_>, path: &str, digest: &Digest) -> Answer {
    let mut answer = service::empty(StatusCode::CREATED);
    service::set(&mut answer, header::LOCATION, location(call, path));
    service::set(&mut answer, "docker-content-digest", digest.to_string());
    answer
}

async fn get_manifest(
    call: &Call<'_>,
    image: Image<'_>,
    reference: &str,
) -> Result<Answer, Failure> {
    let reader = call.asker.read(Some(image.0))?;
    let lifetime = if reference.contains(':') {
        digest(reference).map(|_| Lifetime::Permanent)?
    } else {
        Lifetime::Moving
    };
    let found = call.artifact(&reader, &image.manifest(reference), lifetime).await?;
    let (mut answer, info) = found.ok_or_else(|| image.no_manifest(reference))?;
    service::set(&mut answer, "docker-content-digest", noted(&info, "digest").unwrap_or(reference));
    // By digest, so that the read stays with the image when its tag moves on.
    usage::note_read(
        call.shared,
        &call.asker.repository,
        image.0,
        noted(&info, "digest").unwrap_or(reference),
    );
    // A client that gets an index goes on to one of its manifests, which is the same pull.
    if !matches!(content_type(&info), manifest::INDEX | manifest::DOCKER_INDEX) {
        usage::count_download(call, &mut answer, image.0, reference);
    }
    Ok(answer)
}

async fn put_manifest(
    call: &Call<'_>,
    body: &mut Inbound,
    image: Image<'_>,
    reference: &str,
) -> Result<Answer, Failure> {
    let writer = call.asker.write(action::PublishPackage, Some(image.0))?;
    let (mut tags, mut claimed) = (call.parameters("tag"), None);
    match Reference::parse(reference)? {
        Reference::Tag(tag) => tags.push(tag.to_owned()),
        Reference::Digest(digest) => claimed = Some(digest),
    }
    tags.sort_unstable();
    tags.dedup();
    tags.iter().try_for_each(|tag| layout::check_tag(tag))?;
    if tags.len() > TAGS_MAX {
        return Err(manifest::invalid(format!("one push sets at most {TAGS_MAX} tags")));
    }
    let bytes = body.document(MANIFEST_MAX, "a manifest").await?;
    let (size, sent_as) =
        (bytes.len() as u64, call.header(header::CONTENT_TYPE).map(str::to_owned));
    let parse = move || Manifest::parse_upload(bytes, sent_as.as_deref(), claimed.as_ref());
    let manifest = call.shared.process(size, parse).await??;
    image.push(&writer, &manifest, &tags).await?;
    let mut answer = created(call, &image.manifest(&manifest.digest), &manifest.digest);
    if let Some(subject) = &manifest.subject {
        service::set(&mut answer, "oci-subject", subject.to_string());
    }
    if call.parameter("tag").is_some() {
        service::set(&mut answer, "oci-tag", tags.join(", "));
    }
    Ok(answer)
}
