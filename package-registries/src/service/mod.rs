//! The registries as the server sees them: which requests are theirs, and an answer for each.

mod address;
mod answer;
mod errors;
mod inbound;
mod signature;
mod who;

use std::error::Error;
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use coffer_access::{Access, Client, People, Repository, Sent, Store};
use coffer_types::{PackageFormat, RequestId};
use http_body_util::BodyExt;
use hyper::header::{self, AsHeaderName, HeaderValue};
use hyper::http::request::Parts;
use hyper::{Method, Request};

pub use self::address::{Mount, is_registry_path, redacted_path};
pub use self::answer::Answer;
pub(crate) use self::answer::{empty, json, set, with_type};
pub use self::errors::refusal;
pub(crate) use self::inbound::Inbound;
pub(crate) use self::who::{Credentials, pass};
use crate::failure::{Failure, quoted};
use crate::shared::{RegistriesConfig, Shared};
use crate::store::Asker;
use crate::{cargo, files, npm, oci, pypi};

/// Any error that a body may end with.
pub(crate) type BoxError = Box<dyn Error + Send + Sync>;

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
    logins: Arc<npm::Logins>,
}

/// A request to a repository.
pub(crate) struct Call<'r> {
    pub(crate) asker: Asker,
    pub(crate) head: &'r Parts,
    /// The decoded segments of its path below the repository.
    pub(crate) path: &'r [String],
    /// Whether it came to a host name of the repository.
    pub(crate) has_own_host: bool,
    origin: &'r str,
    operation: &'r OnceLock<&'static str>,
}

impl Registries {
    /// Registries in this store, for these accounts.
    pub fn new(
        config: RegistriesConfig,
        store: Store,
        access: Arc<Access>,
        people: People,
    ) -> Self {
        Self {
            shared: Arc::new(Shared::new(config, store, access, people)),
            logins: Arc::default(),
        }
    }

    /// Answers a request for which [`Self::mount`] has said where it goes. Its extensions may have a
    /// [`RequestId`] and a [`Client`]. The body of the answer may end in an error, which must abort
    /// the connection.
    pub async fn call<B>(&self, mount: Mount, request: Request<B>) -> Answer
    where
        B: hyper::body::Body<Data = Bytes> + Send + 'static,
        B::Error: Into<BoxError>,
    {
        let (head, body) = request.into_parts();
        let id = head.extensions.get().copied().unwrap_or(RequestId(0));
        let client = head.extensions.get().copied().unwrap_or(Client::UNKNOWN);
        let sent = Sent { id, client, time: self.shared.now(), session: None };
        let mut body = Inbound::new(body.map_err(Into::into).boxed_unsync(), &head, &self.shared);
        let (origin, operation) = (self.origin(&head, &mount, client), OnceLock::new());
        let answered = self.route(&mount, (&head, &mut body), sent, (&origin, &operation)).await;
        let operation = operation.get().copied().unwrap_or("Registry");
        let (mut answer, code) = match answered {
            Ok(answer) => (answer, None),
            Err(failure) => {
                let (answer, code) = errors::answer(failure, (&mount, &origin), (id, operation));
                (answer, Some(code))
            }
        };
        if !body.drain().await {
            answer.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
        }
        answer::guard(&mut answer, &mount);
        answer.extensions_mut().insert(Outcome { operation, code });
        answer
    }

    async fn route(
        &self,
        mount: &Mount,
        (head, body): (&Parts, &mut Inbound),
        sent: Sent,
        (origin, operation): (&str, &OnceLock<&'static str>),
    ) -> Result<Answer, Failure> {
        let path = mount.segments(head.uri.path())?;
        let credentials = who::identify(&self.shared, head, &sent, mount.is_for_images())?;
        body.expect_sha256(credentials.body_sha256.clone());
        if mount.is_for_images()
            && let Some((name, answer)) = oci::serve_root(head.uri.path(), &credentials, &sent)
        {
            let _ = operation.set(name);
            return answer::only_reads(&head.method).and(answer);
        }
        let repository = repository(mount, head)?;
        let agent = head.headers.get(header::USER_AGENT).and_then(|it| it.to_str().ok());
        let sender = (credentials.principal, sent, agent.unwrap_or_default());
        let (format, asker) = (repository.format, Asker::new(&self.shared, repository, sender));
        let call =
            Call { asker, head, path: &path, has_own_host: mount.has_own_host, origin, operation };
        // In boxes: a future is as large as the largest thing that it may do.
        match format {
            PackageFormat::Files => Box::pin(files::serve(&call, body)).await,
            PackageFormat::Cargo => Box::pin(cargo::serve(&call, body)).await,
            PackageFormat::Npm => Box::pin(npm::serve(&call, body, &self.logins)).await,
            PackageFormat::Pypi => Box::pin(pypi::serve(&call, body)).await,
            PackageFormat::Oci => Box::pin(oci::serve(&call, body)).await,
        }
    }
}

/// The repository, if it exists and its format is served at this mount.
fn repository(mount: &Mount, head: &Parts) -> Result<Arc<Repository>, Failure> {
    let name = || quoted(head.uri.path().split('/').nth(2).unwrap_or_default());
    let message = match &mount.repository {
        Some(found) if (found.format == PackageFormat::Oci) == mount.is_for_images() => {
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

impl Call<'_> {
    /// Names the operation, for logs and metrics.
    pub(crate) fn is(&self, operation: &'static str) -> &Self {
        let _ = self.operation.set(operation);
        self
    }

    /// The method, with HEAD as GET: the connection leaves the body out.
    pub(crate) fn method(&self) -> &str {
        if self.head.method == Method::HEAD { "GET" } else { self.head.method.as_str() }
    }

    /// The segments of the path. A slash at its end is an empty one.
    pub(crate) fn segments(&self) -> Vec<&str> {
        self.path.iter().map(String::as_str).collect()
    }

    pub(crate) fn header(&self, name: impl AsHeaderName) -> Option<&str> {
        self.head.headers.get(name)?.to_str().ok()
    }

    /// Whether any `Accept` header has this text.
    pub(crate) fn accepts(&self, text: &str) -> bool {
        let mut all = self.head.headers.get_all(header::ACCEPT).iter();
        all.any(|value| value.to_str().is_ok_and(|value| value.contains(text)))
    }

    /// All values of a parameter of the query.
    pub(crate) fn parameters(&self, name: &str) -> Vec<String> {
        let all = form_urlencoded::parse(self.head.uri.query().unwrap_or_default().as_bytes());
        all.filter(|(have, _)| have == name).map(|(_, value)| value.into_owned()).collect()
    }

    pub(crate) fn parameter(&self, name: &str) -> Option<String> {
        self.parameters(name).into_iter().next()
    }

    /// A parameter that is a count.
    pub(crate) fn count(&self, name: &str) -> Result<Option<usize>, Failure> {
        let parsed = self.parameter(name).map(|text| text.parse()).transpose();
        parsed.map_err(|_| Failure::invalid(format!("the parameter {name} is not a number")))
    }

    /// The URL of the repository as this client reaches it, without a slash at the end.
    pub(crate) fn url(&self) -> String {
        address::url(self.origin, &self.asker.repository, self.has_own_host)
    }
}
