//! `PostObject`, the upload by an HTML form:
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/RESTObjectPOST.html>.
//!
//! The protocol library's version is not used: it rejects forms 15 minutes after signing, drops
//! fields, and buffers the file before the access check. Here the fields are read and checked
//! against the signed policy, and become the headers of a `PutObject`. The file is read only after
//! that has been authorized, and is streamed.

mod fields;
mod multipart;
mod policy;
mod signature;
mod success;

use std::ops::RangeInclusive;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use coffer_access::Sent;
use coffer_storage_engine::object::WriteCondition;
use coffer_storage_engine::ports::Runtime;
use coffer_types::ObjectKey;
use futures::future::{self, Either};
use futures::{FutureExt, StreamExt, stream};
use hyper::header::{CONTENT_TYPE, HOST, HeaderValue, IF_MATCH, IF_NONE_MATCH};
use hyper::http::request::Parts;
use hyper::{Method, Response};
use s3s::Body;
use s3s::dto::StreamingBlob;

use self::fields::Fields;
use self::multipart::Form;
use self::policy::Policy;
use self::signature::Claim;
use self::success::Created;
use crate::asked::Api;
use crate::error::{BodyFailure, Code, Failure};
use crate::new_object::NewObject;
use crate::ops::put_object;
use crate::request::{self, RequestState, Verified};
use crate::upload::Upload;
use crate::workarounds::normalize;
use crate::{auth, operation, unbuilt};

const OPERATION: &str = "PostObject";
/// How long the fields may take to arrive. Their sender is not known yet.
const FIELDS_TIME: Duration = Duration::from_secs(60);

/// Whether a request that names a bucket and no key is a form upload.
pub(crate) fn is_upload(head: &Parts) -> bool {
    let mut query = form_urlencoded::parse(head.uri.query().unwrap_or_default().as_bytes());
    head.method == Method::POST
        && head.headers.get(CONTENT_TYPE).is_some_and(normalize::is_form)
        && !query.any(|(name, _)| name == "delete")
}

/// A request for which [`is_upload`] holds.
pub(crate) struct FormRequest<'a> {
    pub(crate) api: &'a Api,
    pub(crate) runtime: &'a dyn Runtime,
    pub(crate) accepts_signature_v2: bool,
    pub(crate) state: &'a Arc<RequestState>,
    pub(crate) head: &'a Parts,
    /// The bucket of the URL. It need not exist.
    pub(crate) bucket: &'a str,
}

impl FormRequest<'_> {
    /// Stores the file.
    pub(crate) async fn respond(&self, body: Body) -> Result<Response<Body>, Failure> {
        let Self { api, state, head, .. } = *self;
        // First, so that the body is streamed and not kept as a document.
        state.set_operation(operation::position(OPERATION).expect("it is in the table"));
        reject_conditions(|name| head.headers.contains_key(name))?;
        api.bucket(self.bucket)?;
        let content_type = head.headers.get(CONTENT_TYPE).expect("a form has one");
        let mut form = Form::new(content_type, body)?;
        let fields = self.read_fields(&mut form).await?;
        let key = match fields.require("key")? {
            "" => return Err(Failure::of(Code::UserKeyMustBeSpecified)),
            key => ObjectKey::parse(key.to_owned())?,
        };
        let sent = api.sent(state, &head.extensions);
        let sizes = self.authenticate(&fields, &sent)?;

        let request = request::internal(head, state, fields.headers()?);
        auth::pass(OPERATION, state, &request.headers, None)?;
        unbuilt::check_beside_form(head, &request.headers)?;
        reject_conditions(|name| fields.get(name).is_some())?;
        let asked = api.asked(&request)?;
        let file = StreamingBlob::wrap(form.file(sizes.clone()));
        let upload = Upload::streamed(Arc::clone(state), &request.headers, file)?;
        // Looked up again, because its settings may have changed while the fields arrived.
        let bucket = api.bucket(self.bucket)?;
        let key = api.resolve(&bucket, key);
        let object = NewObject {
            bucket: &bucket,
            key: key.clone(),
            headers: &request.headers,
            length: None,
            is_form: true,
            metadata: Some(fields.metadata()),
            condition: WriteCondition::default(),
        };
        let stored = put_object::store(api, &asked, object, upload).await;
        let headers = stored.map_err(|failure| with_limit(failure, &sizes))?;
        let bucket_url = &self.bucket_url(&sent);
        Ok(Created { bucket: self.bucket, key: key.as_str(), bucket_url, headers }
            .response(&fields))
    }

    async fn read_fields(&self, form: &mut Form) -> Result<Fields, Failure> {
        let timeout = self.runtime.sleep(FIELDS_TIME);
        let mut fields = match future::select(pin!(form.fields()), timeout).await {
            Either::Left((fields, _)) => fields?,
            Either::Right(_) => return Err(Failure::from(&BodyFailure::Slow)),
        };
        fields.set_bucket(self.bucket);
        Ok(fields)
    }

    /// Verifies the signature and the policy, if the form has them, and records the sender. Returns
    /// the sizes that the file may have.
    fn authenticate(&self, fields: &Fields, sent: &Sent) -> Result<RangeInclusive<u64>, Failure> {
        let claim = Claim::of(fields, self.api.region.as_ref())?;
        if let Some(claim) = &claim {
            if !claim.kind().is_v4 && !self.accepts_signature_v2 {
                return Err(auth::coverage::version_2_disabled());
            }
            claim.verify(&self.api.access, sent)?;
            let access_key = Some(claim.access_key.to_owned());
            self.state.set_verified(Verified { access_key, covers_query: false });
            self.state.set_signature(Some(claim.kind()));
        }
        if claim.is_none() && fields.get("policy").is_none() {
            return Ok(0..=u64::MAX);
        }
        let policy = Policy::parse(fields.require("Policy")?)?;
        policy.check(fields, sent.time)?;
        Ok(policy.sizes)
    }

    fn bucket_url(&self, sent: &Sent) -> String {
        let path = self.head.uri.path().trim_end_matches('/');
        match (&self.api.url, self.head.headers.get(HOST).and_then(|host| host.to_str().ok())) {
            (Some(url), _) => format!("{url}/{}", self.bucket),
            (None, Some(host)) => format!("{}://{host}{path}", sent.client.scheme()),
            (None, None) => path.to_owned(),
        }
    }
}

/// A form cannot be conditional, and ignoring a condition could overwrite an object.
fn reject_conditions(is_sent: impl Fn(&str) -> bool) -> Result<(), Failure> {
    match [IF_MATCH, IF_NONE_MATCH].iter().find(|name| is_sent(name.as_str())) {
        Some(name) => Err(Failure::header_not_implemented(name.as_str(), "A condition on a form")),
        None => Ok(()),
    }
}

/// Adds the condition of the policy that the size of a file has violated.
fn with_limit(failure: Failure, sizes: &RangeInclusive<u64>) -> Failure {
    let (min, max) = (sizes.start(), sizes.end());
    let failure = match failure.code {
        Code::EntityTooSmall => failure.element("MinSizeAllowed", min.to_string()),
        Code::EntityTooLarge if failure.elements.is_empty() => {
            failure.element("MaxSizeAllowed", max.to_string())
        }
        _ => return failure,
    };
    failure.element("Condition", format!("[\"content-length-range\", {min}, {max}]"))
}

/// Parses bytes as a policy, and as a form with the boundary `b`. For fuzzing: nothing may panic.
pub(crate) fn parse_any(bytes: &[u8]) {
    let _ = Policy::from_json(bytes);
    let content_type = HeaderValue::from_static("multipart/form-data; boundary=b");
    let body = stream::iter([Ok(Bytes::copy_from_slice(bytes))]);
    let Ok(mut form) = Form::new(&content_type, body) else { return };
    let Some(Ok(fields)) = form.fields().now_or_never() else { return };
    let _ = fields.headers();
    let _ = Claim::of(&fields, None).map(|claim| claim.map(|claim| claim.is_signed_with("secret")));
    if let Some(Ok(policy)) = fields.get("policy").map(Policy::parse) {
        let _ = policy.check(&fields, coffer_types::Timestamp::from_millis(0));
    }
    let _ = form.file(0..=u64::MAX).all(|piece| future::ready(piece.is_ok())).now_or_never();
}

#[cfg(test)]
mod tests;
