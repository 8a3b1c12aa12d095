//! What the formats share about HTTP: addresses, who asks, bodies and answers.

mod address;
mod answer;
pub(crate) mod form;
mod inbound;
mod link;
mod metadata;
mod negotiate;
mod signature;
mod streamed;
mod upload;
mod who;

use std::error::Error;
use std::ops::Deref;
use std::sync::{Arc, OnceLock};

use coffer_access::Repository;
use coffer_package_types::RepositoryKind;
use hyper::Method;
use hyper::header::AsHeaderName;
use hyper::http::request::Parts;

pub(crate) use self::address::shadowing_bucket;
pub use self::address::{Mount, is_registry_path, redacted_path};
pub use self::answer::Answer;
pub(crate) use self::answer::{
    Lifetime, PagePolicy, describe_range, empty, full, guard, json, only_reads, set, streamed,
    unsized_body, with_reason, with_type,
};
pub(crate) use self::inbound::Inbound;
pub(crate) use self::link::{LINK_LIFETIME, LINK_MARKER, link_expiry, link_issuer, signed_query};
pub(crate) use self::metadata::{Rendered, vary};
pub use self::streamed::StreamedRequest;
pub(crate) use self::upload::{claimed_digests, require_whole_file};
pub(crate) use self::who::{
    Credentials, PROOF, PageKey, has_browser_key, identify, may_prompt, pass, reject_scripts,
};
use crate::failure::Failure;
use crate::shared::Shared;
use crate::store::RepositoryCaller;

/// Any error that a body may end with.
pub(crate) type BoxError = Box<dyn Error + Send + Sync>;

/// The head of a request, which need not be for one repository.
#[derive(Clone, Copy)]
pub(crate) struct Exchange<'r> {
    pub(crate) shared: &'r Arc<Shared>,
    pub(crate) head: &'r Parts,
}

/// A request to a repository.
pub(crate) struct Call<'r> {
    pub(crate) asker: RepositoryCaller,
    /// The repository in the URL. For a group, the caller above is at one of its members.
    pub(crate) addressed: &'r Arc<Repository>,
    pub(crate) exchange: Exchange<'r>,
    /// The decoded segments of its path below the repository.
    pub(crate) path: &'r [String],
    /// Whether it came to a host name of the repository.
    pub(crate) has_own_host: bool,
    /// The old path of the repository, if it came by one.
    pub(crate) old_path: Option<&'r str>,
    pub(crate) origin: &'r str,
    pub(crate) operation: &'r OnceLock<&'static str>,
}

impl<'r> Deref for Call<'r> {
    type Target = Exchange<'r>;

    fn deref(&self) -> &Exchange<'r> {
        &self.exchange
    }
}

impl Call<'_> {
    /// The same request for a member of a group.
    pub(crate) fn at(&self, member: &Arc<Repository>) -> Self {
        Self { asker: self.asker.at(Arc::clone(member)), ..*self }
    }

    /// A group that is not public serves only its own account, whatever its members allow.
    pub(crate) fn require_group_access(&self) -> Result<(), Failure> {
        let is_closed =
            self.addressed.kind() == RepositoryKind::Group && !self.addressed.terms.is_public;
        if is_closed { self.asker.require_owner_account() } else { Ok(()) }
    }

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

    /// The URL of the repository as this client reaches it, without a slash at the end.
    pub(crate) fn url(&self) -> String {
        address::url(self.origin, self.addressed, self.has_own_host, self.old_path)
    }
}

impl Exchange<'_> {
    pub(crate) fn header(&self, name: impl AsHeaderName) -> Option<&str> {
        self.head.headers.get(name)?.to_str().ok()
    }

    /// The offered media type that `Accept` prefers; by default the first.
    pub(crate) fn preferred<'o>(&self, offers: &[&'o str]) -> &'o str {
        negotiate::media_type(&self.head.headers, offers)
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
}
