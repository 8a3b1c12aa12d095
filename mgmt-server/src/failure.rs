//! The one table that maps errors to what the client gets: a kind that never changes, a status, and
//! one sentence that says what to do. Mistakes in requests are here, errors of the engine in
//! `store`, and those of signing in and of permissions in `people`.
//!
//! A failure that needs an operator is logged as an error with its cause; a client's mistake is
//! not.

mod backup;
mod key;
mod object;
mod package;
mod people;
mod setting;
mod share;
mod store;

use std::borrow::Cow;
use std::error::Error;
use std::fmt::Display;

use axum::BoxError;
use axum::response::Response;
use coffer_mgmt_api::signature::{ALGORITHM, Refused};
use coffer_mgmt_api::{CONSOLE_HEADER, PROBLEM_KIND, PROBLEM_TYPE, Problem};
use coffer_types::RequestId;
use coffer_types::json_error::JsonError;
use coffer_types::text_file::DecodeError;
use hyper::StatusCode;
use hyper::header::{self, HeaderName, HeaderValue};

use crate::answer;

/// Seconds after which a client should try again.
const RETRY_SECONDS: HeaderValue = HeaderValue::from_static("1");

/// Why a request was not carried out.
#[derive(Debug)]
pub(crate) struct Failure {
    status: StatusCode,
    kind: &'static str,
    /// Overrides the code that is derived from `kind`.
    code: Option<&'static str>,
    title: &'static str,
    detail: Cow<'static, str>,
    /// Boxed to keep `Result`s small.
    extras: Box<Extras>,
    /// The cause, for the log and not for the client.
    cause: Option<BoxError>,
}

/// The optional parts of a failure's response.
#[derive(Debug, Default)]
struct Extras {
    /// What to do, if the detail does not say it.
    hint: Option<&'static str>,
    /// The path of the invalid field.
    field: Option<String>,
    header: Option<(HeaderName, HeaderValue)>,
}

impl Failure {
    /// `kind` is the kebab-case end of the problem's `type`. The problem's `code` is the same name
    /// in Pascal case (`no-such-share` gives `NoSuchShare`) unless [`Self::code`] sets another.
    pub(crate) fn new(
        status: StatusCode,
        kind: &'static str,
        title: &'static str,
        detail: impl Into<Cow<'static, str>>,
    ) -> Self {
        let detail = detail.into();
        Self { status, kind, code: None, title, detail, extras: Box::default(), cause: None }
    }

    /// Sets a code that is more specific than the kind.
    pub(crate) fn code(self, code: &'static str) -> Self {
        Self { code: Some(code), ..self }
    }

    /// Names the request field that is invalid.
    pub(crate) fn in_field(self, field: &str) -> Self {
        self.at(Some(field.to_owned()))
    }

    /// Adds a response header.
    pub(crate) fn with(mut self, name: HeaderName, value: HeaderValue) -> Self {
        self.extras.header = Some((name, value));
        self
    }

    /// Adds advice that the detail does not give.
    pub(crate) fn hinting(mut self, hint: &'static str) -> Self {
        self.extras.hint = Some(hint);
        self
    }

    /// The problem's code.
    pub(crate) fn problem_code(&self) -> String {
        self.code.map_or_else(|| pascal_case(self.kind), str::to_owned)
    }

    /// Appends a further sentence to the detail.
    pub(crate) fn adding(self, more: &str) -> Self {
        Self { detail: format!("{}; {more}", self.detail).into(), ..self }
    }

    /// What is wrong, for an answer that lists several failures.
    pub(crate) fn into_detail(self) -> String {
        self.detail.into_owned()
    }

    /// Names the field that is wrong, if it is one.
    pub(crate) fn at(mut self, field: Option<String>) -> Self {
        self.extras.field = field;
        self
    }

    /// Names the policy action in the detail, if this is a denial.
    pub(crate) fn for_action(mut self, action: &str) -> Self {
        if self.status == StatusCode::FORBIDDEN {
            self.detail = format!("access denied for {action}: {}", self.detail).into();
        }
        self
    }

    /// A failure with status 400.
    pub(crate) fn bad_request(
        kind: &'static str,
        title: &'static str,
        detail: impl Into<Cow<'static, str>>,
    ) -> Self {
        Self::new(StatusCode::BAD_REQUEST, kind, title, detail)
    }

    fn malformed_body(detail: String) -> Self {
        Self::bad_request("malformed-body", "Malformed request body", detail)
    }

    /// A field that is well-formed JSON, but has an unacceptable value.
    pub(crate) fn invalid_field(field: &str, detail: String) -> Self {
        Self::bad_request("malformed-body", "Invalid parameter", detail)
            .code("InvalidParameter")
            .in_field(field)
    }

    /// Replaces the code and the title, for an error that shares its kind with others.
    fn specifically(self, code: &'static str, title: &'static str) -> Self {
        Self { title, ..self.code(code) }
    }

    /// A failure with status 503 and `Retry-After`.
    pub(crate) fn unavailable(detail: impl Into<Cow<'static, str>>) -> Self {
        let status = StatusCode::SERVICE_UNAVAILABLE;
        let title = "Service unavailable";
        Self::new(status, "unavailable", title, detail).with(header::RETRY_AFTER, RETRY_SECONDS)
    }

    fn unauthorized(kind: &'static str, title: &'static str, detail: String) -> Self {
        Self::new(StatusCode::UNAUTHORIZED, kind, title, detail)
            .with(header::WWW_AUTHENTICATE, HeaderValue::from_static(ALGORITHM))
    }

    /// The engine is not open yet.
    pub(crate) fn starting(state: &str) -> Self {
        Self::unavailable(format!("{state}: try again in a moment"))
            .specifically("ServerStarting", "Server is starting")
    }

    /// The request was sent to a host name that this port does not answer to.
    pub(crate) fn not_here(status: StatusCode, detail: String) -> Self {
        Self::new(status, "unknown-host", "Host name not allowed", detail)
    }

    /// No endpoint has this path.
    pub(crate) fn no_endpoint() -> Self {
        let detail = "there is no such endpoint: check the path and the server's version";
        Self::new(StatusCode::NOT_FOUND, "no-such-endpoint", "Endpoint not found", detail)
    }

    /// The endpoints at this path have these other methods.
    pub(crate) fn wrong_method(methods: &[&str]) -> Self {
        let detail = format!("this path accepts only {}", methods.join(" and "));
        let title = "Method not allowed";
        Self::new(StatusCode::METHOD_NOT_ALLOWED, "wrong-method", title, detail)
    }

    /// The request is not signed as it has to be.
    pub(crate) fn unauthenticated(refused: Refused) -> Self {
        let (kind, code, title) = match refused {
            Refused::Anonymous => {
                ("anonymous", "AuthenticationRequired", "Authentication required")
            }
            Refused::Skewed => ("clock-skew", "RequestTimeTooSkewed", "Clock skew too large"),
            Refused::Malformed
            | Refused::Service
            | Refused::Header(_)
            | Refused::Date
            | Refused::Body => ("malformed-signature", "MalformedSignature", "Malformed signature"),
        };
        Self::unauthorized(kind, title, refused.to_string()).code(code)
    }

    /// The key does not exist, or its secret is different. The response does not reveal which.
    pub(crate) fn wrong_key() -> Self {
        let detail = "the access key or the secret key is incorrect: check both, and the endpoint";
        Self::unauthorized("wrong-key", "Invalid credentials", detail.to_owned())
            .code("InvalidCredentials")
    }

    /// The body is not the one that was signed.
    pub(crate) fn other_body() -> Self {
        let detail = "the body was changed after it was signed: sign and send the request again";
        Self::unauthorized("altered-body", "Body does not match its signature", detail.to_owned())
            .code("ContentSha256Mismatch")
    }

    /// The console sent a request whose session is over.
    pub(crate) fn signed_out() -> Self {
        let detail = "you are not signed in, or your session has expired: sign in again";
        Self::unauthorized("signed-out", "Not signed in", detail.to_owned())
    }

    /// Another page may have made the browser send this.
    pub(crate) fn foreign() -> Self {
        let detail = format!(
            "a request needs a signature, or the header {CONSOLE_HEADER} as protection against \
             cross-site request forgery"
        );
        let title = "Cross-site request rejected";
        Self::new(StatusCode::FORBIDDEN, "foreign-request", title, detail).code("CsrfHeaderMissing")
    }

    /// Only users have passwords.
    pub(crate) fn no_password() -> Self {
        let detail =
            "you signed in with an access key, which has no password: rotate the key instead";
        Self::bad_request("no-password", "No password to change", detail.to_owned())
    }

    /// Policies know no such action.
    pub(crate) fn no_action(name: &str) -> Self {
        let detail = format!("unknown action {name:?}: use a policy action such as s3:GetObject");
        Self::bad_request("no-such-action", "Unknown action", detail).in_field("action")
    }

    /// The text names neither a bucket nor an object.
    pub(crate) fn no_resource(why: &impl Display) -> Self {
        let detail = format!("expected BUCKET, BUCKET/KEY or user/NAME: {why}");
        Self::bad_request("no-such-resource", "Invalid resource", detail)
            .code("InvalidResource")
            .at(Some("resource".to_owned()))
    }

    /// What stands in the place of the placeholder is not valid.
    pub(crate) fn path(kind: &'static str, detail: String) -> Self {
        let title = match kind {
            "invalid-bucket-name" => "Invalid bucket name",
            "invalid-access-key" => "Invalid access key ID",
            "invalid-group-name" => "Invalid group name",
            "invalid-key-name" => "Invalid key name",
            "invalid-policy-name" => "Invalid policy name",
            "invalid-repository-name" => "Invalid repository name",
            "invalid-session-id" => "Invalid session ID",
            "invalid-user-name" => "Invalid user name",
            _ => "Invalid path",
        };
        Self::bad_request(kind, title, detail)
    }

    /// The endpoint takes no query.
    pub(crate) fn query() -> Self {
        let detail = "this endpoint takes no query parameters";
        Self::bad_request("unexpected-query", "Unexpected query parameters", detail.to_owned())
    }

    /// The query is not what the endpoint takes.
    pub(crate) fn malformed_query(error: &impl Display) -> Self {
        let detail = format!("invalid query parameters: {error}");
        Self::bad_request("malformed-query", "Malformed query", detail)
    }

    /// The body is longer than allowed.
    pub(crate) fn too_large(max: usize) -> Self {
        let detail = format!("the request body is limited to {max} bytes");
        let title = "Request body too large";
        Self::new(StatusCode::PAYLOAD_TOO_LARGE, "too-large", title, detail)
            .code("BodyTooLarge")
            .with(header::CONNECTION, HeaderValue::from_static("close"))
    }

    /// The body has more than `max` JSON values.
    pub(crate) fn too_many_values(max: usize) -> Self {
        let detail = format!("the request body is limited to {max} JSON values");
        Self { detail: detail.into(), ..Self::too_large(max) }
    }

    /// The body could not be read to its end.
    pub(crate) fn broken_body(error: &dyn Error) -> Self {
        let detail = format!("the body could not be read ({error}): send the request again");
        Self::bad_request("broken-body", "Incomplete request body", detail)
            .code("IncompleteBody")
            .with(header::CONNECTION, HeaderValue::from_static("close"))
    }

    /// The body is not what the endpoint takes.
    pub(crate) fn json(body: &str, error: &serde_json::Error, field: Option<String>) -> Self {
        let (text, field) = (error.to_string(), field.map(abridged));
        let reworded = JsonError::new(body, &text);
        if !error.is_data() {
            let why = abridged(reworded.describe());
            return Self::malformed_body(format!("invalid JSON body: {why}")).at(field);
        }
        // The syntax is valid, so the field's name says more than a position.
        let why = abridged(reworded.cause());
        match field {
            Some(field) => Self::invalid_field(&field, format!("invalid field {field}: {why}")),
            None => Self::malformed_body(format!("invalid request body: {why}")),
        }
    }

    /// The body is no JSON object.
    pub(crate) fn no_object() -> Self {
        Self::malformed_body("the body is not a JSON object".to_owned())
    }

    /// The body is not text.
    pub(crate) fn encoding(error: DecodeError) -> Self {
        Self::malformed_body(format!("the body cannot be decoded: {error}"))
    }

    /// The request has a body, but the endpoint takes none.
    pub(crate) fn unexpected_body() -> Self {
        let detail = "this endpoint takes no body";
        Self::malformed_body(detail.to_owned())
    }

    /// Builds the response for the client, and logs the failure if it needs an operator.
    pub(crate) fn answer(self, id: RequestId) -> Response {
        let code = self.problem_code();
        let Self { status, kind, title, detail, extras, cause, .. } = self;
        let Extras { hint, field, header } = *extras;
        if status == StatusCode::INTERNAL_SERVER_ERROR || cause.is_some() {
            tracing::error!(request_id = %id, kind, code, cause = cause.as_deref(), "{detail}");
        }
        let problem = Problem {
            kind: format!("{PROBLEM_KIND}{kind}"),
            code,
            title: title.to_owned(),
            status: status.as_u16(),
            detail: detail.into_owned(),
            request_id: id.to_string(),
            hint: hint.map(str::to_owned),
            field,
        };
        let mut response = answer::with_type(status, PROBLEM_TYPE, answer::json(&problem));
        if let Some((name, value)) = header {
            response.headers_mut().insert(name, value);
        }
        // For the access log.
        response.extensions_mut().insert(problem);
        answer::finished(response, id)
    }

    /// The status of the answer.
    #[cfg(test)]
    pub(crate) fn status(&self) -> u16 {
        self.status.as_u16()
    }

    /// The field that is wrong.
    #[cfg(test)]
    pub(crate) fn field(&self) -> Option<String> {
        self.extras.field.clone()
    }
}

/// Cuts the middle out of a long text. The errors of serde quote their input in full.
fn abridged(text: String) -> String {
    const KEPT: usize = 500;
    if text.len() <= 2 * KEPT {
        return text;
    }
    let (head, tail) = (text.floor_char_boundary(KEPT), text.ceil_char_boundary(text.len() - KEPT));
    format!("{}…{}", &text[..head], &text[tail..])
}

/// `no-such-bucket` becomes `NoSuchBucket`.
fn pascal_case(kind: &str) -> String {
    let mut code = String::with_capacity(kind.len());
    for word in kind.split('-') {
        let mut letters = word.chars();
        code.extend(letters.next().map(|first| first.to_ascii_uppercase()));
        code.extend(letters);
    }
    code
}

impl From<Refused> for Failure {
    fn from(refused: Refused) -> Self {
        Self::unauthenticated(refused)
    }
}

#[cfg(test)]
mod tests;
