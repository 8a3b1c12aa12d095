//! What the formats share about HTTP: addresses, who asks, bodies, answers and errors.

mod address;
mod answer;
mod errors;
mod inbound;
mod signature;
mod who;

use std::error::Error;
use std::sync::OnceLock;

use hyper::Method;
use hyper::header::{self, AsHeaderName};
use hyper::http::request::Parts;

pub use self::address::{Mount, is_registry_path, redacted_path};
pub use self::answer::Answer;
pub(crate) use self::answer::{empty, guard, json, only_reads, set, with_type};
pub(crate) use self::errors::answer as failed;
pub use self::errors::refusal;
pub(crate) use self::inbound::Inbound;
pub(crate) use self::who::{Credentials, identify, pass};
use crate::failure::Failure;
use crate::store::Asker;

/// Any error that a body may end with.
pub(crate) type BoxError = Box<dyn Error + Send + Sync>;

/// A request to a repository.
pub(crate) struct Call<'r> {
    pub(crate) asker: Asker,
    pub(crate) head: &'r Parts,
    /// The decoded segments of its path below the repository.
    pub(crate) path: &'r [String],
    /// Whether it came to a host name of the repository.
    pub(crate) has_own_host: bool,
    pub(crate) origin: &'r str,
    pub(crate) operation: &'r OnceLock<&'static str>,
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
