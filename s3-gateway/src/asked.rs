//! Who sent a request, and whether they may do what it says: every operation begins here.

mod policy_context;
mod session_token;
mod signing;

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use coffer_access::Headers;
use coffer_access::action::{Action, GetObject};
use coffer_access::policy::AccountNumber;
use coffer_access::{Access, Authorized, Client, Principal, Resource, Sent, Store, Subject};
use coffer_control_plane::feeds::Feeds;
use coffer_control_plane::sites::Sites;
use coffer_control_plane::{BucketSettings, Iam, SeenPolicy};
use coffer_http_common::paced::Pacer;
use coffer_http_common::slots::Slots;
use coffer_storage_engine::bucket::{BucketInfo, BucketRef};
use coffer_storage_engine::object::copy::CopySource;
use coffer_storage_engine::object::{ObjectError, VersionId};
use coffer_storage_engine::ports::Runtime;
use coffer_types::{AccountId, BucketName, Clock, ObjectKey};
use hyper::header::{HeaderMap, HeaderName, HeaderValue, IF_MATCH, IF_NONE_MATCH, RETRY_AFTER};
use hyper::http::Extensions;
use hyper::http::request::Parts;
use hyper::{Method, Uri};
use s3s::S3Request;
use tokio::sync::Semaphore;

pub(crate) use self::policy_context::Asking;
pub use self::signing::signature_of;
use crate::config::{DEFAULT_REGION, Region};
use crate::error::{Code, Failure};
use crate::request::{RateLimited, RequestState, Visitor};

/// What operations work with.
pub(crate) struct Api {
    pub(crate) store: Store,
    pub(crate) feeds: Feeds,
    pub(crate) sites: Sites,
    pub(crate) access: Arc<Access>,
    pub(crate) iam: Iam,
    pub(crate) bucket_settings: BucketSettings,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) runtime: Arc<dyn Runtime>,
    pub(crate) region: Option<Region>,
    /// What the URLs of this store begin with; `None` for the address that each request was sent
    /// to.
    pub(crate) url: Option<String>,
    /// Whether SSE-C is accepted over plain HTTP.
    pub(crate) allow_insecure_customer_keys: bool,
    /// Whether to follow MinIO where it differs from AWS.
    pub(crate) is_like_minio: bool,
    /// Bounds the memory and processor time of all extractions of archives together.
    pub(crate) extractions: Semaphore,
    /// The open streams of events.
    pub(crate) listeners: Slots<String>,
    /// Ends those streams.
    pub(crate) is_stopping: AtomicBool,
    /// The large replicas that are arriving.
    pub(crate) replica_transfers: crate::replication::receive::Transfers,
}

/// The head of a request, whether or not the protocol library has parsed it.
#[derive(Clone, Copy)]
pub(crate) struct RequestHead<'a> {
    pub(crate) method: &'a Method,
    pub(crate) uri: &'a Uri,
    pub(crate) headers: &'a HeaderMap,
    extensions: &'a Extensions,
}

impl<'a> From<&'a Parts> for RequestHead<'a> {
    fn from(Parts { method, uri, headers, extensions, .. }: &'a Parts) -> Self {
        Self { method, uri, headers, extensions }
    }
}

impl<'a, T> From<&'a S3Request<T>> for RequestHead<'a> {
    fn from(S3Request { method, uri, headers, extensions, .. }: &'a S3Request<T>) -> Self {
        Self { method, uri, headers, extensions }
    }
}

/// A request whose sender is known, but which is not authorized yet.
pub(crate) struct S3Call {
    pub(crate) state: Arc<RequestState>,
    pub(crate) sent: Sent,
    access: Arc<Access>,
    /// Its headers, if a decision may need them.
    pub(crate) headers: Asking,
    pub(crate) principal: Principal,
    /// The account that must own the bucket, if the request names one.
    expected_owner: ExpectedOwner,
    /// The account that must own the source bucket of a copy, if the request names one.
    expected_source_owner: ExpectedOwner,
}

/// The account that must own a bucket, if a header names one.
#[derive(Clone)]
struct ExpectedOwner {
    header: HeaderName,
    named: Option<HeaderValue>,
}

/// Names the account that must own the bucket.
const EXPECTED_OWNER: HeaderName = HeaderName::from_static("x-amz-expected-bucket-owner");
/// Names the account that must own the source bucket of a copy.
const EXPECTED_SOURCE_OWNER: HeaderName =
    HeaderName::from_static("x-amz-source-expected-bucket-owner");

impl Api {
    /// Finds out who sent a request.
    pub(crate) fn asked<T>(&self, request: &S3Request<T>) -> Result<S3Call, Failure> {
        let state = RequestState::of(&request.extensions);
        let verified = || state.verified().and_then(|verified| verified.access_key.as_ref());
        let key = request.credentials.as_ref().map(|it| &it.access_key).or_else(verified);
        self.identify(request.into(), Arc::clone(&state), key.map(String::as_str))
    }

    /// Finds out who sent a request. `key` is the access key whose signature has been verified.
    pub(crate) fn identify(
        &self,
        request: RequestHead<'_>,
        state: Arc<RequestState>,
        key: Option<&str>,
    ) -> Result<S3Call, Failure> {
        let sent = self.sent(&state, request.extensions);
        let token = session_token::find(request);
        let principal = match (&state.visitor, key) {
            (Some(_), _) | (_, None) if token.is_some() => {
                return Err(Failure::of(Code::InvalidToken));
            }
            // The session was checked before the protocol library read the request's document.
            (Some(Visitor(visitor, _)), _) => self.access.still_valid(visitor, &sent, sent.time)?,
            (None, None) => Principal::Anonymous,
            (None, Some(key)) => {
                self.access.authenticate(key, token.as_deref(), sent.time).inspect_err(|error| {
                    self.access.count_failed_authentication(&sent, key, &error.to_string());
                })?
            }
        };
        if state.principal().is_none() {
            state.set_principal(&principal);
            self.apply_rate_limits(&state, &principal, &sent)?;
        }
        let [expected_owner, expected_source_owner] = [EXPECTED_OWNER, EXPECTED_SOURCE_OWNER]
            .map(|header| ExpectedOwner { named: request.headers.get(&header).cloned(), header });
        let access = Arc::clone(&self.access);
        let headers =
            Asking::of(&access, &principal, request.headers).with_request(request.uri, &state);
        Ok(S3Call {
            state,
            sent,
            access,
            headers,
            principal,
            expected_owner,
            expected_source_owner,
        })
    }

    fn apply_rate_limits(
        &self,
        state: &RequestState,
        principal: &Principal,
        sent: &Sent,
    ) -> Result<(), Failure> {
        let bandwidth = self.access.count_request(principal, sent).map_err(|exceeded| {
            state.rate_limited.get_or_init(|| RateLimited);
            Failure::new(Code::SlowDown, format!("Please reduce your request rate: {exceeded}."))
                .header(RETRY_AFTER, HeaderValue::from_static("1"))
        })?;
        if let Some(bandwidth) = bandwidth {
            let meter = self.access.byte_meter(bandwidth, Arc::clone(&self.clock));
            state.pacer.get_or_init(|| Pacer::new(meter, Arc::clone(&self.runtime)));
        }
        Ok(())
    }

    /// The origin of a request. The client is unknown if the request's extensions contain no
    /// [`Client`].
    pub(crate) fn sent(&self, state: &RequestState, extensions: &Extensions) -> Sent {
        self.sent_by(state, extensions.get().copied())
    }

    /// The same, if the extensions are gone.
    pub(crate) fn sent_by(&self, state: &RequestState, client: Option<Client>) -> Sent {
        let session = state.visitor.as_ref().map(|Visitor(_, session)| session.clone());
        Sent {
            id: state.id,
            client: client.unwrap_or(Client::UNKNOWN),
            time: self.clock.wall(),
            session,
        }
    }

    /// The bucket of this name.
    pub(crate) fn bucket(&self, name: &str) -> Result<BucketInfo, Failure> {
        Ok(self.store.bucket(&BucketName::parse(name)?)?)
    }

    /// The key that a request means, and that is authorized. MinIO drops leading and doubled slashes.
    pub(crate) fn key(&self, bucket: &BucketInfo, key: String) -> Result<ObjectKey, Failure> {
        Ok(self.resolve(bucket, ObjectKey::parse(key)?))
    }

    /// The same for a parsed key.
    pub(crate) fn resolve(&self, bucket: &BucketInfo, key: ObjectKey) -> ObjectKey {
        if self.is_like_minio { self.access.key_like_minio(&bucket.into(), key) } else { key }
    }

    /// The region to name in responses.
    pub(crate) fn region(&self) -> &str {
        self.region.as_ref().map_or(DEFAULT_REGION, Region::as_str)
    }

    /// The name of an account, for responses that show owners; empty if the account no longer
    /// exists.
    pub(crate) fn display_name(&self, owner: AccountId) -> String {
        self.access.account(owner).map(|account| account.name.to_string()).unwrap_or_default()
    }
}

impl S3Call {
    /// The same request, with other headers for the conditions of policies.
    pub(crate) fn with_headers(&self, headers: &HeaderMap) -> Self {
        Self {
            state: Arc::clone(&self.state),
            sent: self.sent.clone(),
            access: Arc::clone(&self.access),
            headers: Asking::of(&self.access, &self.principal, headers).sent_like(&self.headers),
            principal: self.principal.clone(),
            expected_owner: self.expected_owner.clone(),
            expected_source_owner: self.expected_source_owner.clone(),
        }
    }

    /// Decides whether the sender may perform `action` on the resource that `input` names.
    pub(crate) fn may<A: Action, T: Subject<Of = A::Of>>(
        &self,
        action: A,
        input: T,
    ) -> Result<Authorized<A, T>, Failure> {
        self.decide(action, input, &self.expected_owner)
    }

    /// The same for what the sender did not ask for: a refusal is not counted.
    pub(crate) fn if_allowed<A: Action, T: Subject<Of = A::Of>>(
        &self,
        action: A,
        input: T,
    ) -> Option<Authorized<A, T>> {
        self.access.if_allowed(&self.principal, (&self.sent, &self.headers), action, input).ok()
    }

    /// Whether the console or Coffer's command line asks. S3 has no conditions on policies, so those
    /// of other clients are ignored.
    pub(crate) fn uses_policy_tags(&self, headers: &HeaderMap) -> bool {
        self.state.visitor.is_some() || headers.contains_key("x-coffer-conditional")
    }

    /// The policy that such a client has read.
    pub(crate) fn seen_policy(&self, headers: &HeaderMap) -> SeenPolicy {
        let tag = headers.get(IF_MATCH).map(|tag| tag.to_str().unwrap_or_default());
        if !self.uses_policy_tags(headers)
            || (tag.is_none() && !headers.contains_key(IF_NONE_MATCH))
        {
            return SeenPolicy::Any;
        }
        // A proxy that compresses answers marks their tags as weak.
        SeenPolicy::Tagged(tag.map(|tag| tag.trim_start_matches("W/").to_owned()))
    }

    /// Decides whether the sender may read the source of a copy.
    pub(crate) fn may_copy(
        &self,
        source: CopySource,
    ) -> Result<Authorized<GetObject, CopySource>, Failure> {
        self.decide(GetObject, source, &self.expected_source_owner)
    }

    /// Decides, and only then checks whether the owner is the expected one, so that a sender
    /// without permission learns nothing about the owner.
    fn decide<A: Action, T: Subject<Of = A::Of>>(
        &self,
        action: A,
        input: T,
        expected: &ExpectedOwner,
    ) -> Result<Authorized<A, T>, Failure> {
        let from = (&self.sent, &self.headers as &dyn Headers);
        let authorized = self.access.authorize_or_missing(&self.principal, from, action, input)?;
        let bucket = authorized.input().resource().bucket();
        bucket.and_then(BucketRef::owner).map_or(Ok(()), |owner| expected.check(owner))?;
        Ok(authorized)
    }

    /// Applies the 403-or-404 rule to an error about this object.
    pub(crate) fn may_reveal(
        &self,
        bucket: &BucketInfo,
        key: &ObjectKey,
        version: Option<VersionId>,
        error: &ObjectError,
    ) -> Result<(), Failure> {
        let bucket = BucketRef::from(bucket);
        let object = Resource::Object(&bucket, key, version);
        Ok(self.access.may_reveal(&self.principal, (&self.sent, &self.headers), object, error)?)
    }

    /// The failure for an error about this object, by the 403-or-404 rule.
    pub(crate) fn object_failure(
        &self,
        bucket: &BucketInfo,
        key: &ObjectKey,
        version: Option<VersionId>,
        error: ObjectError,
    ) -> Failure {
        let denied = self.may_reveal(bucket, key, version, &error).err();
        denied.unwrap_or_else(|| Failure::from(error).about_key(key.as_str()))
    }

    /// The account of the sender, if the request is signed.
    pub(crate) fn account_id(&self) -> Option<AccountId> {
        self.principal.account().map(|account| account.id)
    }
}

impl ExpectedOwner {
    /// Fails if the request names another account than the owner of the bucket.
    fn check(&self, owner: AccountId) -> Result<(), Failure> {
        let Some(named) = self.named.as_ref().map(|named| named.to_str().unwrap_or_default())
        else {
            return Ok(());
        };
        let number = AccountNumber::parse(named);
        match named.parse::<AccountId>() {
            Ok(named) if named == owner => Ok(()),
            Err(_) if number == Some(AccountNumber::of(owner.as_bytes())) => Ok(()),
            Err(_) if number.is_none() => {
                let message = format!("The value of {} must be the id of an account.", self.header);
                Err(Failure::new(Code::InvalidBucketOwner, message))
            }
            Ok(_) | Err(_) => {
                let header = &self.header;
                let message =
                    format!("The bucket does not belong to the account that {header} names.");
                Err(Failure::new(Code::AccessDenied, message))
            }
        }
    }
}
