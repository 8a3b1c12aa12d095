//! Calls of the management API. Requests, answers and paths come from the crate that the server is
//! built from, so what compiles here is understood there.

use coffer_mgmt_api::{
    CONSOLE_ACTS, CONSOLE_HEADER, CONSOLE_POLLS, Endpoint, IF_REVISION_HEADER, JSON_TYPE, Method,
    Problem, REVISION_HEADER, body, has_fields, target,
};
use futures::future::LocalBoxFuture;
use gloo_net::http::RequestBuilder;
use leptos::prelude::window;

use crate::text;

/// After how many milliseconds a question is given up that is asked again anyway.
const PATIENCE: u32 = 4_500;

/// The kind of problem of saving something that somebody else has changed since it was read.
pub(crate) const CHANGED: &str = coffer_mgmt_api::CHANGED_MEANWHILE;

/// The event that the window gets when a user's action fails for lack of a session.
pub(crate) const UNAUTHORIZED_EVENT: &str = "unauthorized";

/// Why a call has no answer.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Failed {
    /// The server says why.
    Problem(Problem),
    /// There is no server, or something that is not Coffer.
    Away,
}

impl Failed {
    /// What is wrong, and what to do if the server knows it.
    pub(crate) fn words(&self) -> (String, Option<String>) {
        match self {
            Self::Problem(problem) => (problem.detail.clone(), problem.hint.clone()),
            Self::Away => (text::no_answer(), None),
        }
    }

    /// One that the server tells in an answer about several things.
    pub(crate) fn told(detail: String) -> Self {
        let (kind, code, title, request_id) = Default::default();
        let (status, hint, field) = (200, None, None);
        Self::Problem(Problem { kind, code, title, status, detail, request_id, hint, field })
    }

    /// Whether it is an error of S3 with this code, or a problem of this kind.
    pub(crate) fn is(&self, code: &str) -> bool {
        matches!(self, Self::Problem(problem) if problem.kind == code || problem.is(code))
    }

    /// Whether the store is not open yet.
    pub(crate) fn is_starting(&self) -> bool {
        matches!(self, Self::Problem(problem) if problem.code == "ServerStarting")
    }

    /// The status of the answer; 0 without one.
    pub(crate) fn status(&self) -> u16 {
        match self {
            Self::Problem(problem) => problem.status,
            Self::Away => 0,
        }
    }
}

/// Calls an endpoint for a person.
pub(crate) async fn call<E: Endpoint>(at: &E::At, request: &E) -> Result<E::Answer, Failed> {
    read::<E>(&text_of(Question::of(at, request)).await?)
}

/// Reads what is about to be changed. Also returns the revision for [`Question::depending_on`].
pub(crate) async fn call_to_edit<E: Endpoint>(
    at: &E::At,
    request: &E,
) -> Result<(E::Answer, Option<String>), Failed> {
    let response = ask(Question::of(at, request), CONSOLE_ACTS, None).await?.ok_or(Failed::Away)?;
    Ok((read::<E>(&response.text)?, response.revision))
}

/// The revision for [`Question::depending_on`]. Fails unless the server still has what a form showed.
pub(crate) async fn revision_if<E: Endpoint>(
    at: E::At,
    request: E,
    is_unchanged: impl FnOnce(E::Answer) -> bool,
) -> Result<Option<String>, Failed> {
    let (stored, revision) = call_to_edit(&at, &request).await?;
    if is_unchanged(stored) { Ok(revision) } else { Err(Failed::told(text::setting_changed())) }
}

/// The text of a successful response, and its headers.
struct Response {
    text: String,
    tag: Option<String>,
    revision: Option<String>,
}

/// Calls an endpoint, for the answer as the server wrote it. Boxed, so that callers share one copy.
pub(crate) fn text_of(question: Question) -> LocalBoxFuture<'static, Result<String, Failed>> {
    Box::pin(async { Ok(ask(question, CONSOLE_ACTS, None).await?.ok_or(Failed::Away)?.text) })
}

/// Asks for what a page shows. `tag` identifies what it shows already; the answer is `None` if that
/// is still the same. Only the first question comes from a person, who opened the page.
pub(crate) async fn poll(
    question: Question,
    first: bool,
    tag: Option<&str>,
) -> Result<Option<(String, Option<String>)>, Failed> {
    let who = if first { CONSOLE_ACTS } else { CONSOLE_POLLS };
    Ok(ask(question, who, Some(tag.unwrap_or_default())).await?.map(|it| (it.text, it.tag)))
}

/// The answer of an endpoint from its text.
pub(crate) fn read<E: Endpoint>(text: &str) -> Result<E::Answer, Failed> {
    let text = if has_fields::<E::Answer>() { text } else { "null" };
    serde_json::from_str(text).map_err(|_| Failed::Away)
}

/// A request without its type, so that all endpoints share the code that sends it.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Question {
    method: Method,
    target: String,
    body: Vec<u8>,
    revision: Option<String>,
}

impl Question {
    /// The request of an endpoint.
    pub(crate) fn of<E: Endpoint>(at: &E::At, request: &E) -> Self {
        Self {
            method: E::LINE.method,
            target: target(at, request),
            body: body(request),
            revision: None,
        }
    }

    /// A GET of a path with its query.
    pub(crate) fn get(target: String) -> Self {
        Self { method: Method::Get, target, body: Vec::new(), revision: None }
    }

    /// Makes a write fail with [`CHANGED`] unless this revision is still current.
    pub(crate) fn depending_on(self, revision: Option<String>) -> Self {
        Self { revision, ..self }
    }
}

/// Sends a request. `known` is for what is asked again and again: the tag of what is known already,
/// or an empty one. Returns `None` if the response is still the same.
async fn ask(
    question: Question,
    who: &str,
    known: Option<&str>,
) -> Result<Option<Response>, Failed> {
    let method = match question.method {
        Method::Get => gloo_net::http::Method::GET,
        Method::Post => gloo_net::http::Method::POST,
        Method::Put => gloo_net::http::Method::PUT,
        Method::Delete => gloo_net::http::Method::DELETE,
    };
    let mut built =
        RequestBuilder::new(&question.target).method(method).header(CONSOLE_HEADER, who);
    if let Some(revision) = &question.revision {
        built = built.header(IF_REVISION_HEADER, revision);
    }
    if let Some(tag) = known {
        built = built.abort_signal(Some(&web_sys::AbortSignal::timeout_with_u32(PATIENCE)));
        if !tag.is_empty() {
            built = built.header("if-none-match", tag);
        }
    }
    let body = String::from_utf8(question.body).expect("JSON is UTF-8");
    let sent = if body.is_empty() {
        built.build()
    } else {
        built.header("content-type", JSON_TYPE).body(body)
    };
    let answer = sent.map_err(|_| Failed::Away)?.send().await.map_err(|_| Failed::Away)?;
    if answer.status() == 304 {
        return Ok(None);
    }
    if answer.status() == 401 && known.is_none() {
        let _ = web_sys::Event::new(UNAUTHORIZED_EVENT).map(|it| window().dispatch_event(&it));
    }
    let (is_good, tag) = (answer.ok(), answer.headers().get("etag"));
    let revision = answer.headers().get(REVISION_HEADER);
    let text = answer.text().await.map_err(|_| Failed::Away)?;
    if is_good {
        return Ok(Some(Response { text, tag, revision }));
    }
    Err(serde_json::from_str(&text).map_or(Failed::Away, Failed::Problem))
}
