//! The messages between the sites of a pair.
//!
//! A request is `POST /?coffer-site` on the S3 port, with a [`Request`] in JSON. It is signed with
//! the key of the pair, except for [`Call::Join`], and the signed header [`DIGEST`] covers its body.
//! The response has a [`Reply`], and in the header [`PROOF`] shows that its sender knows the key.
//!
//! Sites of different releases exchange these messages, so no field may be renamed or removed.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use coffer_types::{AccessKeyId, Timestamp};
use futures::future::BoxFuture;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::{SiteError, Standing, compare, put_back, revocations};

/// The query parameter.
pub const PARAMETER: &str = "coffer-site";
/// The header with the [`digest_of`] a request's body.
pub const DIGEST: &str = "x-amz-coffer-digest";
/// The header with the [`proof`] of a reply.
pub const PROOF: &str = "x-coffer-proof";
/// The most bytes of a request.
pub const REQUEST_MAX: usize = 256 << 20;
/// A site below this level has no history, and knows only the first three kinds of [`Call`].
pub const HISTORY_LEVEL: u32 = 11;

/// Things of one kind, by name. Documents are in base64.
pub type Section = BTreeMap<String, String>;
/// Sections by name: one for each kind of document, the list of buckets, and one for each bucket.
pub type Sections = BTreeMap<String, Section>;
/// The digests of sections, by name.
pub type Digests = BTreeMap<String, String>;

/// How far the standby is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    /// It has every change that the primary acknowledged before this time of the primary's clock.
    pub replicated_until: Option<Timestamp>,
    /// The changes of objects that wait.
    pub backlog: u64,
    /// The keys that have failed, and are retried.
    pub failed_keys: u64,
    /// The buckets whose settings or existing objects are still being sent or compared.
    pub pending_buckets: u64,
    /// Whether new users, keys or rights wait for the changes of objects that preceded them.
    #[serde(default)]
    pub has_waiting_grants: bool,
}

/// What a site says about itself.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Report {
    /// Its role and its history.
    #[serde(flatten)]
    pub standing: Standing,
    /// How long it has waited for the handover that it asks for, and how much longer it will.
    #[serde(default)]
    pub handover: Option<[Duration; 2]>,
    /// The digests of the settings of its configuration that matter to clients, by name.
    #[serde(default)]
    pub configuration: Digests,
    /// How far the standby is.
    pub progress: Progress,
    /// Why its last round failed.
    pub error: Option<String>,
    /// Its root key.
    pub root_key: Option<Fingerprint>,
    /// An earlier root key of its own, which the other site may still have.
    pub replaced_root_key: Option<Fingerprint>,
    /// The newest level that all its nodes can read; 0 if its release does not say.
    #[serde(default)]
    pub level: u32,
}

/// Identifies an access key together with its secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fingerprint {
    /// The id of the key.
    pub id: AccessKeyId,
    /// The [`digest_of`] its secret.
    pub secret: String,
}

/// A request.
#[derive(Serialize, Deserialize)]
pub struct Request {
    /// Makes each request, and so the proof of its reply, unique.
    pub nonce: [u8; 16],
    /// Its sender.
    pub from: Report,
    /// What it asks.
    pub call: Call,
}

/// What a request asks.
#[derive(Serialize, Deserialize)]
pub enum Call {
    /// Only the exchange of reports.
    Hello {
        /// The [`digest`] of the primary's [`Digests`].
        digest: Option<String>,
    },
    /// Makes these sections of the standby equal to the primary's.
    Sync {
        /// The sections that differ.
        sections: Sections,
        /// Those that must grant nothing yet, because earlier changes of objects are on their way.
        #[serde(default)]
        early: BTreeSet<String>,
        /// When users, keys and permissions have changed.
        #[serde(default)]
        stamps: revocations::Stamps,
    },
    /// Makes an empty store the standby.
    Join {
        /// Its record of the pair, in base64.
        site: String,
        /// The record of the primary's root account, in base64.
        root: String,
    },
    /// Asks for the users, keys and permissions that it may have revoked.
    Revocations(revocations::Request),
    /// Makes the primary intersect its ACLs with those of a site that steps down.
    NarrowAcls(revocations::Acls),
    /// A step of a comparison, or of its repair.
    Compare(compare::Request),
    /// A step of putting kept changes back.
    PutBack(put_back::Request),
}

/// The response to any call.
#[derive(Serialize, Deserialize)]
pub struct Reply {
    /// Its sender.
    pub from: Report,
    /// What it has applied; `None` if that has the digest which the request names.
    pub applied: Option<Digests>,
    /// Why sections were not applied.
    pub problems: Vec<String>,
    /// What the call asks for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub answer: Option<Box<RawValue>>,
}

/// The way to the other site.
pub trait Peer: Send + Sync {
    /// Makes a call, and acts on the report in its reply.
    fn call(&self, call: Call) -> BoxFuture<'_, Result<Reply, SiteError>>;
}

/// Makes a call that has an answer.
pub(super) async fn ask<T: DeserializeOwned>(peer: &dyn Peer, call: Call) -> super::Result<T> {
    let answer = peer.call(call).await?.answer.ok_or(SiteError::Malformed)?;
    serde_json::from_str(answer.get()).or(Err(SiteError::Malformed))
}

/// The answer to such a call.
pub(super) fn answer(value: &impl Serialize) -> Box<RawValue> {
    serde_json::value::to_raw_value(value).expect("its maps have text as keys")
}

/// The JSON of a message or of a part of one.
pub fn encode(value: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(value).expect("its maps have text as keys")
}

/// The digest of some bytes.
pub fn digest_of(bytes: &[u8]) -> String {
    blake3::hash(bytes).to_hex().to_string()
}

/// The digest of a section, or of the digests of all.
pub fn digest(map: &BTreeMap<String, String>) -> String {
    digest_of(&encode(map))
}

/// Binds a reply to the secret of the pair and to the digest of its request.
pub fn proof(secret: &str, request: &str, reply: &[u8]) -> blake3::Hash {
    let key = blake3::derive_key("coffer site reply 1", secret.as_bytes());
    blake3::Hasher::new_keyed(&key).update(request.as_bytes()).update(reply).finalize()
}

pub(super) fn to_text(bytes: &[u8]) -> String {
    base64_simd::STANDARD.encode_to_string(bytes)
}

pub(super) fn from_text(text: &str) -> super::Result<zeroize::Zeroizing<Vec<u8>>> {
    base64_simd::STANDARD.decode_to_vec(text).map(Into::into).or(Err(SiteError::Malformed))
}
