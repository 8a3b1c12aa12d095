//! The way of every request: who asks, what for, whether they may, and the answer.
//!
//! A handler is the implementation of [`Handled`] for an endpoint. Everything that is the same for
//! all of them happens here.

use std::sync::Arc;

use axum::extract::Request;
use axum::response::Response;
use coffer_access::action::Action;
use coffer_access::{
    Access, Actor, ApiHeaders, AuthType, Authorized, Denied, Headers, Principal, Sent, Signature,
    Subject, UNSIGNED_PAYLOAD,
};
use coffer_control_plane::{IamError, Visit};
use coffer_mgmt_api::signature::{BODY_HEADER, DATE_HEADER, Refused};
use coffer_mgmt_api::{At, Endpoint, Line, Method, Needs, REVISION_HEADER};
use coffer_package_registries::Caller;
use coffer_types::{AccountId, RequestId};
use futures::future::BoxFuture;
use hyper::HeaderMap;
use hyper::header::{self, HeaderName, HeaderValue};

use crate::api::Api;
use crate::auth::{self, Sender, Signed};
use crate::failure::Failure;
use crate::proxy::Forwarding;
use crate::revision::Condition;
use crate::{answer, body};

/// What the server does for an endpoint.
pub(crate) trait Handled: Endpoint {
    /// Rejects a valid body for a difference that its parsed form no longer shows.
    fn check_body(&self, _body: &[u8]) -> Result<(), Failure> {
        Ok(())
    }

    /// Decides, does, answers.
    fn handle(
        api: &Api,
        asked: ApiRequest<Self>,
    ) -> impl Future<Output = Result<Reply<Self::Answer>, Failure>> + Send;
}

/// A request whose sender is known, and that is not authorized yet.
pub(crate) struct ApiRequest<E: Endpoint> {
    /// Who sent it.
    pub(crate) principal: Principal,
    /// Decides who may do what.
    pub(crate) access: Arc<Access>,
    /// Where it comes from.
    pub(crate) visit: Visit,
    /// What the placeholder in its path stands for.
    pub(crate) at: E::At,
    /// Its fields.
    pub(crate) what: E,
    /// What was signed, unless it comes from the console.
    pub(crate) signed: Option<Signed>,
    pub(crate) forwarding: Forwarding,
}

impl<E: Endpoint> ApiRequest<E> {
    /// Decides whether the sender may do this. The table and the handler have to name the same
    /// action; every test runs a build that checks it.
    pub(crate) fn may<A: Action, T: Subject<Of = A::Of>>(
        &self,
        action: A,
        input: T,
    ) -> Result<Authorized<A, T>, Failure> {
        debug_assert_eq!(E::LINE.needs, Needs::Action(action.name()), "{}", E::LINE.name);
        self.may_also(action, input)
    }

    /// Decides about something else that the request needs.
    pub(crate) fn may_also<A: Action, T: Subject<Of = A::Of>>(
        &self,
        action: A,
        input: T,
    ) -> Result<Authorized<A, T>, Failure> {
        Ok(self.access.require(
            &self.principal,
            (&self.visit.sent, self.headers()),
            action,
            input,
        )?)
    }

    /// The same for what an answer has only for some: a refusal is not counted.
    pub(crate) fn allowed<A: Action, T: Subject<Of = A::Of>>(
        &self,
        action: A,
        input: T,
    ) -> Result<Authorized<A, T>, Denied> {
        self.access.if_allowed(&self.principal, (&self.visit.sent, self.headers()), action, input)
    }

    /// What policies may ask of its headers.
    pub(crate) fn headers(&self) -> &dyn Headers {
        &self.visit.headers
    }

    /// The sender, for calls to the registries.
    pub(crate) fn caller(&self) -> Caller {
        let Visit { sent, headers, .. } = self.visit.clone();
        Caller { principal: self.principal.clone(), sent, headers }
    }

    /// The account that the sender belongs to.
    pub(crate) fn account(&self) -> Result<AccountId, Failure> {
        let account = self.principal.account().map(|account| account.id);
        account.ok_or_else(|| Refused::Anonymous.into())
    }
}

/// An answer, and the cookie that comes with it.
pub(crate) struct Reply<T> {
    /// The answer.
    pub(crate) answer: T,
    /// The value of `Set-Cookie`.
    pub(crate) cookie: Option<HeaderValue>,
    /// The [digest](crate::revision::digest) on which a later write can depend.
    digest: Option<String>,
}

impl<T> Reply<T> {
    /// An answer without a cookie.
    pub(crate) fn new(answer: T) -> Self {
        Self { answer, cookie: None, digest: None }
    }

    /// The response of a read on which a write can depend; see [`Condition`].
    pub(crate) fn with_revision(digest: String, answer: T) -> Self {
        Self { digest: Some(digest), ..Self::new(answer) }
    }

    /// An answer with this cookie, which does not show in logs.
    pub(crate) fn with_cookie(answer: T, cookie: &str) -> Self {
        let mut cookie = HeaderValue::try_from(cookie).expect("`Iam` writes cookies in ASCII");
        cookie.set_sensitive(true);
        Self { cookie: Some(cookie), ..Self::new(answer) }
    }
}

/// An endpoint with its types erased. There are hundreds, so only [`start`] is compiled for each,
/// and everything else once.
#[derive(Clone, Copy)]
pub(crate) struct Route {
    pub(crate) line: Line,
    takes_query: bool,
    start: for<'a> fn(&'a Api, Authenticated<'_>) -> Result<Running<'a>, Failure>,
}

/// A request whose sender is known, before it is parsed.
struct Authenticated<'a> {
    principal: Principal,
    visit: Visit,
    signed: Option<Signed>,
    forwarding: Forwarding,
    placeholder: Result<String, String>,
    query: &'a str,
    body: &'a [u8],
}

/// A handler at work. It yields the JSON of its response, if that has a body.
type Running<'a> = BoxFuture<'a, Result<Reply<Option<Vec<u8>>>, Failure>>;

impl Route {
    pub(crate) fn of<E: Handled>() -> Self {
        Self { line: E::LINE, takes_query: body::takes_query::<E>(), start: start::<E> }
    }

    /// Responds to a request. `placeholder` is `None` if the path is not UTF-8.
    pub(crate) async fn run(
        &self,
        api: &Api,
        placeholder: Option<String>,
        request: Request,
        sent: Sent,
    ) -> Response {
        let id = sent.id;
        let mut actor = Actor::default();
        let result = self.carry_out(api, placeholder, request, sent, &mut actor).await;
        finish(result, id, self.line, actor)
    }

    /// Sets `actor` once the caller is authenticated, so that failures name the caller too.
    async fn carry_out(
        &self,
        api: &Api,
        placeholder: Option<String>,
        request: Request,
        sent: Sent,
        actor: &mut Actor,
    ) -> Result<Response, Failure> {
        let (head, body) = request.into_parts();
        if head.uri.query().is_some() && !self.takes_query {
            return Err(Failure::query());
        }
        let mut visit = Visit {
            sent,
            agent: text_of(&head.headers, &header::USER_AGENT),
            cookies: text_of(&head.headers, &header::COOKIE),
            headers: ApiHeaders::default(),
        };
        let (Sender { principal, session, signed }, body) =
            auth::identify(api, self.line.needs, &head, body, self.line.body_max(), &visit).await?;
        *actor = api.iam.actor(&principal);
        visit.headers = policy_headers(&head.headers, session.is_some());
        visit.sent.session = session;
        let request = Authenticated {
            principal,
            visit,
            signed,
            forwarding: Forwarding::of(&head),
            placeholder: placeholder.ok_or_else(|| "the path is not valid UTF-8".to_owned()),
            query: head.uri.query().unwrap_or_default(),
            body: &body,
        };
        let reply = match self.line.method {
            Method::Put | Method::Delete => self.write(api, request, &head).await?,
            Method::Get | Method::Post => (self.start)(api, request)?.await?,
        };
        let mut response = answer::success(&self.line, reply.answer, &head.headers);
        if let Some(cookie) = reply.cookie {
            response.headers_mut().insert(header::SET_COOKIE, cookie);
        }
        let revision = reply.digest.zip(head.uri.path_and_query());
        let revision = revision.map(|(digest, target)| format!("{digest} {target}"));
        if let Some(revision) = revision.and_then(|text| HeaderValue::try_from(text).ok()) {
            response.headers_mut().insert(REVISION_HEADER, revision);
        }
        Ok(response)
    }

    /// Runs a PUT or DELETE, unless it depends on a revision that is no longer current.
    async fn write(
        &self,
        api: &Api,
        request: Authenticated<'_>,
        head: &hyper::http::request::Parts,
    ) -> Result<Reply<Option<Vec<u8>>>, Failure> {
        let locks = &api.bucket_settings.write_locks;
        let lock = locks.of(head.uri.path());
        let Some(Condition { digest, read, placeholder, query }) = Condition::of(&head.headers)?
        else {
            let _shared = lock.read().await;
            return (self.start)(api, request)?.await;
        };
        let _exclusive = lock.write().await;
        // The client chooses the condition, so it must not lock a bucket that the write is not about.
        let is_of_bucket = head.uri.path().split('/').nth(4) == Some(placeholder.as_str());
        let of_bucket = is_of_bucket.then(|| locks.of(&placeholder));
        let _without_s3 = match &of_bucket {
            Some(lock) => Some(lock.write().await),
            None => None,
        };
        let check = Authenticated {
            principal: request.principal.clone(),
            visit: request.visit.clone(),
            signed: None,
            forwarding: Forwarding::of(head),
            placeholder: Ok(placeholder),
            query: &query,
            body: &[],
        };
        if (read.start)(api, check)?.await?.digest != Some(digest) {
            return Err(IamError::Changed.into());
        }
        (self.start)(api, request)?.await
    }
}

/// Parses a request for `E`, and calls its handler.
fn start<'a, E: Handled>(api: &'a Api, request: Authenticated<'_>) -> Result<Running<'a>, Failure> {
    let Authenticated { principal, visit, signed, forwarding, placeholder, query, body } = request;
    let at = placeholder.and_then(|text| E::At::from_path(&text));
    let at = at.map_err(|why| Failure::path(E::At::INVALID, why))?;
    let what = body::fields::<E>(query, body)?;
    what.check_body(body)?;
    let access = Arc::clone(&api.access);
    let handler =
        E::handle(api, ApiRequest { principal, access, visit, at, what, signed, forwarding });
    Ok(Box::pin(async move {
        let Reply { answer, cookie, digest } = handler.await?;
        Ok(Reply { answer: answer::body(&answer), cookie, digest })
    }))
}

/// Turns a handler's result into the response, and adds what the access log reads from it.
pub(crate) fn finish(
    result: Result<Response, Failure>,
    id: RequestId,
    line: Line,
    actor: Actor,
) -> Response {
    let mut response = match result {
        Ok(response) => answer::finished(response, id),
        Err(failure) => failure.answer(id),
    };
    response.extensions_mut().insert(line);
    response.extensions_mut().insert(actor);
    response
}

/// What conditions of policies see of an authenticated request.
pub(crate) fn policy_headers(headers: &HeaderMap, is_session: bool) -> ApiHeaders {
    let text = |name| text_of(headers, &HeaderName::from_static(name));
    let (signature, content_sha256) = if is_session || auth::bearer_token(headers).is_some() {
        (Signature::FRESH, UNSIGNED_PAYLOAD.into())
    } else {
        (Signature::v4(AuthType::Header, text(DATE_HEADER).as_bytes()), text(BODY_HEADER).into())
    };
    ApiHeaders {
        user_agent: text("user-agent").into(),
        referer: text("referer").into(),
        content_sha256,
        signature: Some(signature),
        ..ApiHeaders::default()
    }
}

/// The value of a header as text; empty if it is missing. HTTP/2 may split cookies over several
/// headers, and those of other programs on the same host may have any bytes.
pub(crate) fn text_of(headers: &HeaderMap, name: &HeaderName) -> String {
    let values = headers.get_all(name).iter();
    let values: Vec<_> = values.map(|value| String::from_utf8_lossy(value.as_bytes())).collect();
    values.join("; ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cookies_are_joined_and_may_have_any_bytes() {
        let mut headers = HeaderMap::new();
        assert_eq!(text_of(&headers, &header::COOKIE), "");
        for value in [&b"a=1; b=2"[..], b"c=\xff"] {
            let value = HeaderValue::from_bytes(value).expect("a value");
            headers.append(header::COOKIE, value);
        }
        assert_eq!(text_of(&headers, &header::COOKIE), "a=1; b=2; c=\u{fffd}");
    }

    #[test]
    fn a_cookie_does_not_show_in_logs() {
        let reply = Reply::with_cookie((), "coffer-1=secret; Path=/");
        assert!(!format!("{:?}", reply.cookie).contains("secret"));
    }
}
