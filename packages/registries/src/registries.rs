//! The registries as the server sees them: which requests are theirs, and an answer for each. Only
//! this module knows all formats.

use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use coffer_access::{Access, Actor, ApiHeaders, Client, Principal, Repository, Sent, Store};
use coffer_control_plane::{BucketSettings, Iam, Repositories};
use coffer_package_types::Capabilities;
use coffer_storage_engine::object::StoredHeader;
use coffer_types::{PackageFormat, RequestId};
use futures::future::BoxFuture;
use http_body_util::BodyExt;
use http_body_util::combinators::UnsyncBoxBody;
use hyper::Request;
use hyper::header::{self, HeaderValue};
use hyper::http::Extensions;
use hyper::http::request::Parts;

use crate::declarative::stats::DeclarativeStats;
use crate::dry_run::Mode;
use crate::errors::FailedRequest;
use crate::failure::{Failure, quoted};
use crate::format::Format;
use crate::problems::{self, Problems, RepositoryProblem};
use crate::service::{self, Answer, BoxError, Call, Exchange, Inbound, Mount};
use crate::shared::{Formats, RegistriesConfig, Shared};
use crate::store::RepositoryCaller;
use crate::throttle::callers;
use crate::{
    cargo, debian, declarative, dispatch, files, go, helm, mail, maven, npm, oci, pypi, rpm, site,
    throttle,
};

/// What an answer belongs to. It is in its extensions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// The operation, with its format in front, as in `CargoPublish`.
    pub operation: &'static str,
    /// The code of the error, if it is one.
    pub code: Option<&'static str>,
}

/// The registries of a store. Cheap to clone.
#[derive(Clone)]
pub struct Registries {
    pub(crate) shared: Arc<Shared>,
    /// The same store and state, in which nothing can be committed.
    pub(crate) dry_run: Arc<Shared>,
}

impl Registries {
    /// Registries in this store, for these accounts.
    pub fn new(
        config: RegistriesConfig,
        store: Store,
        access: Arc<Access>,
        iam: Iam,
        bucket_settings: BucketSettings,
        repositories: Repositories,
    ) -> Self {
        let mut states = Extensions::new();
        crate::search::add_state(&mut states);
        crate::readme::add_state(&mut states);
        states.insert(Arc::<crate::advisories::Tables>::default());
        states.insert(Arc::<crate::cache::Caches>::default());
        states.insert(Arc::<crate::index::Indexes>::default());
        states.insert(Arc::<Problems>::default());
        states.insert(Arc::<crate::manage::Sizes>::default());
        mail::add_state(&mut states);
        throttle::add_state(&mut states);
        crate::usage::add_state(&mut states);
        for format in PackageFormat::ALL {
            format_of(format).add_state(&mut states);
        }
        let open = move |mode: Mode| {
            let mut states = states.clone();
            states.insert(Arc::new(mode));
            Arc::new(Shared::new(
                config.clone(),
                store.clone(),
                Arc::clone(&access),
                iam.clone(),
                bucket_settings.clone(),
                repositories.clone(),
                Formats { conventions: |format| format_of(format), states },
            ))
        };
        Self { shared: open(Mode::Real), dry_run: open(Mode::DryRun) }
    }

    /// What keeps failing in repositories, as far as this node has seen. It reads only memory.
    pub fn problems(&self) -> Vec<RepositoryProblem> {
        problems::list(&self.shared)
    }

    /// Why the last mail about a package or a user did not reach the relay, if it did not.
    pub fn mail_problem(&self) -> Option<String> {
        mail::relay_error(&self.shared)
    }

    /// Tests the upstream of a cache again, so that [`Self::problems`] has it if it still fails.
    pub fn retest_upstream<'a>(&'a self, repository: &'a str) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            if let Some(repository) = self.shared.access.repository(repository)
                && repository.kind() == coffer_package_types::RepositoryKind::Cache
                && !repository.terms.sources.offline
            {
                _ = crate::cache::test_upstream(&self.shared, &repository).await;
            }
        })
    }

    /// What declarative repositories have done since startup.
    pub fn declarative_stats(&self) -> DeclarativeStats {
        DeclarativeStats::of(&self.shared)
    }

    /// Who sent a request without a body, by any credentials that a registry accepts. `None` if it has
    /// none, or wrong ones.
    pub fn authenticate(&self, head: &Parts, client: Client) -> Option<(Principal, Sent)> {
        let sent = Sent { id: RequestId(0), client, time: self.shared.now(), session: None };
        let principal = service::identify(&self.shared, head, &sent, false).ok()?.principal;
        (principal != Principal::Anonymous).then_some((principal, sent))
    }

    /// Where a request goes; `None` if it is not for a registry.
    pub fn mount<B>(&self, request: &Request<B>) -> Option<Mount> {
        Mount::of(&self.shared, request)
    }

    /// Answers a request for which [`Self::mount`] has said where it goes. Its extensions may have a
    /// [`RequestId`] and a [`Client`]. The body of the answer may end in an error, which must abort
    /// the connection.
    pub fn call<B>(&self, mount: Mount, request: Request<B>) -> BoxFuture<'_, Answer>
    where
        B: hyper::body::Body<Data = Bytes> + Send + 'static,
        B::Error: Into<BoxError>,
    {
        let (head, body) = request.into_parts();
        self.respond(mount, head, body.map_err(Into::into).boxed_unsync())
    }

    /// Not generic, so that it is compiled here and not in the caller's crate.
    fn respond(
        &self,
        mount: Mount,
        head: Parts,
        body: UnsyncBoxBody<Bytes, BoxError>,
    ) -> BoxFuture<'_, Answer> {
        Box::pin(async move {
            let id = head.extensions.get().copied().unwrap_or(RequestId(0));
            let client = head.extensions.get().copied().unwrap_or(Client::UNKNOWN);
            let sent = Sent { id, client, time: self.shared.now(), session: None };
            let mut body = Inbound::new(body, &head, &self.shared);
            let (origin, operation) =
                (mount.origin(&self.shared.config, &head, client), OnceLock::new());
            let mut actor = Actor::default();
            let answered = self
                .route(&mount, (&head, &mut body), sent, (&origin, &operation), &mut actor)
                .await;
            let operation = operation.get().copied().unwrap_or("Registry");
            let (mut answer, code) = match answered {
                Ok(answer) => (callers::pace(answer, body.pacer()), None),
                Err(failure) => {
                    let (format, may_prompt) =
                        (client_format(&mount), service::may_prompt(&mount, &head));
                    let request = FailedRequest {
                        format,
                        mount: &mount,
                        origin: &origin,
                        id,
                        operation,
                        may_prompt,
                    };
                    let page_message =
                        site::is_page(&mount, &head).then(|| failure.message.clone());
                    let (mut answer, code) = request.respond(failure);
                    if let Some(message) = page_message {
                        answer = site::error_page(&mount, may_prompt, &message, &answer);
                    }
                    (answer, Some(code))
                }
            };
            if !body.drain().await {
                answer.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
            }
            service::guard(&mut answer, &mount);
            if service::has_browser_key(&head) {
                // A script must not find in the browser's cache what it may not request.
                service::vary(&mut answer, "Sec-Fetch-Dest, Sec-Fetch-Mode");
            }
            answer.extensions_mut().insert(Outcome { operation, code });
            // A download with a token has already named the key that signed it.
            answer.extensions_mut().get_or_insert(actor);
            answer
        })
    }

    async fn route(
        &self,
        mount: &Mount,
        (head, body): (&Parts, &mut Inbound),
        sent: Sent,
        (origin, operation): (&str, &OnceLock<&'static str>),
        actor: &mut Actor,
    ) -> Result<Answer, Failure> {
        let path = mount.segments(head.uri.path())?;
        service::reject_scripts(head)?;
        // A browser goes on sending a key that is not verified yet, or was revoked.
        let credentials = if site::is_account_page(mount, head) {
            service::Credentials::ANONYMOUS
        } else {
            service::identify(&self.shared, head, &sent, mount.is_for_images())?
        };
        *actor = self.shared.iam.actor(&credentials.principal);
        body.expect_sha256(credentials.body_sha256.clone());
        if mount.is_for_images()
            && let Some((name, answer)) = oci::serve_root(head.uri.path(), &credentials, &sent)
        {
            let _ = operation.set(name);
            return service::only_reads(&head.method).and(answer);
        }
        if !callers::needs_token(&credentials.principal, mount.repository.as_deref())
            && let Some(pacer) = callers::admit(&self.shared, &credentials.principal, &sent)?
        {
            body.pace(pacer);
        }
        let sender = (credentials.principal.clone(), sent, policy_headers(head));
        let exchange = Exchange { shared: &self.shared, head };
        if mount.is_for_images() && head.uri.path() == oci::catalog::PATH {
            let _ = operation.set("OciCatalog");
            let askers = self.image_repositories(mount).into_iter();
            let askers =
                askers.map(|it| RepositoryCaller::new(&self.shared, it, sender.clone())).collect();
            let page = oci::catalog::serve(exchange, &credentials, askers, mount.has_own_host);
            return Box::pin(page).await;
        }
        let is_page = site::is_page(mount, head);
        let repository = match &mount.repository {
            // Image repositories have their pages below `/r/` too.
            Some(found) if is_page => Arc::clone(found),
            _ => repository(mount, head)?,
        };
        let (format, asker) = (
            repository.format,
            RepositoryCaller::new(&self.shared, Arc::clone(&repository), sender),
        );
        let call = Call {
            asker,
            addressed: &repository,
            exchange,
            path: &path,
            has_own_host: mount.has_own_host,
            old_path: mount.old_path.as_deref(),
            origin,
            operation,
        };
        if is_page {
            return Box::pin(site::serve(format_of(format), &call, body)).await;
        }
        dispatch::serve(format_of(format), &call, body).await
    }

    /// The image repositories that are served on the host of a request.
    fn image_repositories(&self, mount: &Mount) -> Vec<Arc<Repository>> {
        let mut all = match &mount.repository {
            Some(own) if mount.has_own_host => vec![Arc::clone(own)],
            _ => self.shared.access.repositories(),
        };
        all.retain(|it| Capabilities::of(it.format).has_images);
        all
    }
}

/// The headers that policies may ask for. A byte that is not ASCII must not make one count as absent.
fn policy_headers(head: &Parts) -> ApiHeaders {
    let text = |name| {
        let value = head.headers.get(name).map(|it| String::from_utf8_lossy(it.as_bytes()).into());
        value.unwrap_or_default()
    };
    let (user_agent, referer) = (text(header::USER_AGENT), text(header::REFERER));
    ApiHeaders { user_agent, referer, ..ApiHeaders::default() }
}

/// The repository, if it exists and its format is served at this mount.
fn repository(mount: &Mount, head: &Parts) -> Result<Arc<Repository>, Failure> {
    let name = || quoted(head.uri.path().split('/').nth(2).unwrap_or_default());
    let message = match &mount.repository {
        Some(found) if Capabilities::of(found.format).has_images == mount.is_for_images() => {
            return Ok(Arc::clone(found));
        }
        Some(found) => {
            format!("this repository is of the format {}: see `coffer registry show`", found.format)
        }
        None if mount.is_for_images() => format!(
            "there is no repository {}: an image is named HOST/REPOSITORY/IMAGE, and `coffer \
             registry list` has the repositories",
            name()
        ),
        None => format!("there is no repository {}: see `coffer registry list`", name()),
    };
    Err(Failure::not_found(message).coded("NAME_UNKNOWN"))
}

/// The format whose clients send requests to this mount, if that is known.
fn client_format(mount: &Mount) -> Option<&'static dyn Format> {
    if mount.is_for_images() {
        return Some(&oci::Oci);
    }
    mount.repository.as_ref().map(|repository| format_of(repository.format))
}

/// Whether the object at a path, with this user metadata, is one that its repository needs in order to
/// work. The others are published or cached files.
pub fn is_metadata(format: PackageFormat, path: &str, notes: &[StoredHeader]) -> bool {
    (path.starts_with(".coffer/") && !path.starts_with(".coffer/deleted/"))
        || path.split('/').any(|segment| segment == crate::cache::LISTS)
        || format_of(format).is_metadata(path, notes)
}

pub(crate) fn format_of(format: PackageFormat) -> &'static dyn Format {
    match format {
        PackageFormat::Files => &files::Files,
        PackageFormat::Cargo => &cargo::Cargo,
        PackageFormat::Npm => &npm::Npm,
        PackageFormat::Pypi => &pypi::Pypi,
        PackageFormat::Oci => &oci::Oci,
        PackageFormat::Declarative => &declarative::Declarative,
        PackageFormat::Zig => &crate::zig::Zig,
        PackageFormat::Maven => &maven::Maven,
        PackageFormat::Go => &go::Go,
        PackageFormat::Helm => &helm::Helm,
        PackageFormat::Debian => &debian::Debian,
        PackageFormat::Rpm => &rpm::Rpm,
        PackageFormat::Nuget => &crate::nuget::Nuget,
        PackageFormat::Conda => &crate::conda::Conda,
        PackageFormat::Huggingface => &crate::huggingface::Huggingface,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::Record;

    /// A format, paths of its metadata, and paths of its files. `D` stands for a digest.
    const PATHS: [(&str, &str, &str); 10] = [
        ("files", ".coffer/repository cache/a/@/@lists/a/", "a/1/a.json .coffer/deleted/i/0"),
        ("cargo", "index/1/a", "crates/index/index-1.crate cache/a/@/1/a-1.crate"),
        ("npm", "@a/b/index.json", "a/-/a-1.tgz cache/a/@/1/a-1.tgz"),
        ("pypi", "simple/a/index.html packages/a/a.whl.metadata", "packages/simple/a.whl"),
        ("go", "a/@v/v1.mod", "a/@v/v1.zip"),
        ("nuget", "flat/a/1/a.nuspec", "flat/a/1/a.1.nupkg"),
        ("rpm", "a.rpm.metadata cache/@index/@/@lists/repomd.xml", "a.rpm"),
        (
            "oci",
            "a/manifests/D a/manifests/blobs cache/a/@/D/manifests cache/a/@/blobs/manifests",
            "a/manifests/blobs/D cache/a/@/D/blobs",
        ),
        (
            "huggingface",
            "a/@commits/c .coffer/deleted/i/0 cache/a/@/c/tree/0",
            "a/@blobs/s cache/a/@/D/lfs cache/a/@/c/files/tree/0",
        ),
        ("declarative", "blobs/a meta/a", ""),
    ];

    fn named(name: &str) -> PackageFormat {
        PackageFormat::ALL.into_iter().find(|it| it.to_string() == name).expect("a format")
    }

    #[test]
    fn metadata_is_told_from_files() {
        let digest = format!("sha256:{}", "0".repeat(64));
        for (format, metadata, files) in PATHS {
            for (paths, expected) in [(metadata, true), (files, false)] {
                for path in paths.replace('D', &digest).split_whitespace() {
                    assert_eq!(is_metadata(named(format), path, &[]), expected, "{format} {path}");
                }
            }
        }
        let of_blob = [StoredHeader { name: "store".to_owned(), value: "primary".to_owned() }];
        assert!(!is_metadata(named("declarative"), "blobs/a", &of_blob));
    }

    #[test]
    fn every_rendering_is_metadata() {
        let record = Record { name: "tool".to_owned(), ..Record::default() };
        for format in PackageFormat::ALL {
            for rendering in format_of(format).render(&record) {
                assert!(is_metadata(format, &rendering.path, &[]), "{}", rendering.path);
            }
        }
    }
}
