//! The trait that each package format implements. A format is one folder, and one line in
//! [`crate::registries::format_of`].

use futures::future::BoxFuture;
use hyper::StatusCode;
use hyper::http::Extensions;

use crate::conventions::Conventions;
use crate::failure::{Failure, Kind};
use crate::service::{self, Answer, Call, Inbound};
use crate::throttle::RequestClass;

/// The routes and error responses of a format.
pub(crate) trait Format: Conventions {
    /// Serves a request to one of its repositories.
    fn serve<'a>(
        &self,
        call: &'a Call<'a>,
        body: &'a mut Inbound,
    ) -> BoxFuture<'a, Result<Answer, Failure>>;

    /// Which of the repository's rate limits a request counts against.
    fn request_class(&self, _call: &Call<'_>) -> RequestClass {
        RequestClass::Exempt
    }

    /// The code of an error, in responses and logs.
    fn error_code(&self, failure: &Failure) -> &'static str {
        failure.kind.parts().1
    }

    /// An error in the form that its clients print.
    fn error_response(&self, error: &ErrorReport<'_>) -> Answer {
        plain_text(error.status, error.message)
    }

    /// The `WWW-Authenticate` header that makes its clients send their key.
    fn challenge(&self, _origin: &str, _repository_url: &str) -> String {
        BASIC_CHALLENGE.to_owned()
    }

    /// Adds what it keeps in memory, for [`Shared::state`](crate::shared::Shared::state).
    fn add_state(&self, _states: &mut Extensions) {}
}

pub(crate) const BASIC_CHALLENGE: &str = r#"Basic realm="coffer""#;

/// What a client is told about a failure.
pub(crate) struct ErrorReport<'a> {
    pub(crate) kind: Kind,
    pub(crate) status: StatusCode,
    pub(crate) code: &'static str,
    pub(crate) message: &'a str,
    /// Empty if the path names no repository.
    pub(crate) repository_url: &'a str,
}

pub(crate) fn plain_text(status: StatusCode, message: &str) -> Answer {
    service::with_type(status, "text/plain; charset=utf-8", format!("{message}\n"))
}
