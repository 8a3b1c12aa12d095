//! Another S3 store, as far as imports and replication read it. Nothing here writes to it.

pub(crate) mod body;
pub(crate) mod listing;
pub(crate) mod xml;

use std::sync::Arc;

use coffer_connectors::endpoint::Endpoint;
use coffer_connectors::guarded::{GuardedError, GuardedResponse, InvalidRoute, Outbound};
use coffer_connectors::http::{Distrust, HttpError};
use coffer_connectors::s3::{
    Connections, KeySource, Read, S3Client, S3Document, S3Error, S3Key, Sign, Signable,
};
use coffer_control_plane::targets::Target;
use coffer_mgmt_api::signature::{Signer, Unsigned};
use coffer_s3_gateway::foreign;
use coffer_storage_engine::attributes::Tag;
use coffer_storage_engine::ports::World;
use coffer_types::{BucketName, Timestamp};
use hyper::HeaderMap;

use self::listing::Listing;
use self::xml::Element;
use crate::targets::timeout;

/// A source that never ends its list of buckets is cut off here.
const BUCKET_PAGES_MAX: usize = 100;
const BUCKETS_MAX: usize = 10_000;

/// The connections to a target.
pub(crate) fn outbound(target: &Target) -> Result<Outbound, InvalidRoute> {
    let proxy = target.proxy.as_ref().map(|it| it.0.expose());
    Outbound::with_timeout(&target.url, target.ca.as_deref(), proxy, timeout(target))
}

/// Signs requests to S3 at the time of this world's clock.
pub fn s3_signer(world: &World) -> Sign {
    let clock = Arc::clone(&world.clock);
    Arc::new(move |Signable { method, target, host, headers, region, key, body }| {
        let unsigned = Unsigned { method, target, host, headers, body };
        let signed = Signer::new(&key.id, &key.secret, region, "s3").sign(unsigned, clock.wall());
        Some(signed?.into_pairs())
    })
}

/// The client of an S3 target, without the target's limits.
pub fn s3_client(target: &Target, world: &World) -> Result<S3Client, InvalidRoute> {
    let s3 = target.s3().ok_or(InvalidRoute::NotS3)?;
    let secret = s3.secret.0.expose().to_owned().into();
    let key = KeySource::Fixed(S3Key { id: s3.access_key.clone(), secret, token: None });
    let endpoint = Endpoint::read(&target.url).ok_or(InvalidRoute::Url)?;
    let (connections, sign) = (Connections::Guarded(outbound(target)?), s3_signer(world));
    Ok(S3Client::new(connections, key, sign, endpoint, s3.region.clone(), s3.virtual_host))
}

/// The store as a whole.
pub(crate) struct Source(pub(crate) S3Client);

impl Source {
    pub(crate) fn new(target: &Target, world: &World) -> Result<Self, InvalidRoute> {
        Ok(Self(s3_client(target, world)?.with_timeout(timeout(target))))
    }

    /// The names of its buckets, which may not all be valid here.
    pub(crate) async fn buckets(&self) -> Result<Vec<String>, S3Error> {
        let (mut names, mut token) = (Vec::new(), String::new());
        for _ in 0..BUCKET_PAGES_MAX {
            let query = [("continuation-token", token.as_str())];
            let query = if token.is_empty() { &[][..] } else { &query };
            let page =
                Element::parse(&self.0.document(Read { query, ..Read::default() }).await?.body)?;
            if page.name != "ListAllMyBucketsResult" {
                break;
            }
            let buckets = page.all("Buckets").flat_map(|all| &all.children);
            names.extend(buckets.map(|bucket| format!("{:.255}", bucket.text("Name"))));
            if names.len() > BUCKETS_MAX {
                return Err(S3Error::invalid(
                    &"it has more than 10,000 buckets: name those to import",
                ));
            }
            page.text("ContinuationToken").clone_into(&mut token);
            if token.is_empty() {
                return Ok(names);
            }
        }
        Err(S3Error::invalid(&"it is not a complete list of buckets"))
    }

    /// When a bucket was created; `None` if that is unknown. Other stores change that date later.
    pub(crate) async fn minio_creation(
        &self,
        bucket: &BucketName,
    ) -> Result<Option<Timestamp>, S3Error> {
        let list = match self.0.document(Read::default()).await {
            Err(S3Error::Rejected(it)) if it.status == 403 => return Ok(None),
            other => Element::parse(&other?.body)?,
        };
        let mut buckets = list.all("Buckets").flat_map(|all| &all.children);
        let found = buckets.find(|it| it.text("Name") == bucket.as_str());
        Ok(found.and_then(|it| foreign::date(it.text("CreationDate").trim())))
    }

    pub(crate) fn bucket(&self, name: BucketName) -> SourceBucket {
        SourceBucket(self.0.bucket(name))
    }

    /// The quota of a bucket, from MinIO's administration API.
    pub(crate) async fn minio_quota(&self, bucket: &BucketName) -> Result<Option<u64>, S3Error> {
        let query = &[("bucket", bucket.as_str())];
        let read = Read { key: "minio/admin/v3/get-bucket-quota", query, ..Read::default() };
        let document = match self.0.document(read).await {
            // It only looks like MinIO, and takes the path for an object.
            Err(S3Error::Rejected(it)) if it.status == 404 => None,
            other => optional(other, "admin:GetBucketQuota")?,
        };
        let Some(document) = document else { return Ok(None) };
        let quota: serde_json::Value =
            serde_json::from_slice(&document.body).map_err(|error| S3Error::invalid(&error))?;
        Ok(["size", "quota"].iter().filter_map(|name| quota[name].as_u64()).find(|size| *size > 0))
    }
}

/// Names a version at the source.
#[derive(Clone, Copy)]
pub(crate) struct Address<'a> {
    pub(crate) key: &'a str,
    /// `None` in a bucket without versioning.
    pub(crate) version: Option<&'a str>,
}

/// What to read of a version.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Portion {
    Headers,
    All,
    Part(u16),
    Range { first: u64, last: u64 },
}

/// One of its buckets.
pub(crate) struct SourceBucket(pub(crate) S3Client);

impl SourceBucket {
    pub(crate) async fn check_listing(&self, prefix: &str) -> Result<(), S3Error> {
        let query = &[("list-type", "2"), ("max-keys", "1"), ("prefix", prefix)];
        Element::parse(&self.0.document(Read { query, ..Read::default() }).await?.body).map(drop)
    }

    /// Its keys with their versions. `with_tags` uses an extension of MinIO.
    pub(crate) fn list(&self, is_versioned: bool, with_tags: bool) -> Listing<'_> {
        Listing::new(&self.0, is_versioned, with_tags)
    }

    pub(crate) async fn is_versioned(&self) -> Result<bool, S3Error> {
        let versioning = self.setting("versioning").await?;
        Ok(versioning.is_some_and(|it| matches!(it.text("Status"), "Enabled" | "Suspended")))
    }

    /// A subresource of the bucket; `None` if it is not set or not implemented.
    pub(crate) async fn setting(&self, name: &str) -> Result<Option<Element>, S3Error> {
        let document = self.raw_setting(name).await?;
        let root = document.map(|it| Element::parse(&it.body)).transpose()?;
        // Some stores ignore parameters that they do not know.
        Ok(root.filter(|root| root.name != "ListBucketResult"))
    }

    pub(crate) async fn raw_setting(&self, name: &str) -> Result<Option<S3Document>, S3Error> {
        let document = self.0.document(Read { query: &[(name, "")], ..Read::default() }).await;
        Ok(optional(document, name)?.filter(|it| !it.body.is_empty()))
    }

    /// A subresource of a version; `None` if it is not set or not implemented.
    pub(crate) async fn attribute(
        &self,
        of: Address<'_>,
        name: &str,
    ) -> Result<Option<Element>, S3Error> {
        let query: Vec<_> =
            of.version.map(|id| ("versionId", id)).into_iter().chain([(name, "")]).collect();
        let document =
            self.0.document(Read { key: of.key, query: &query, ..Read::default() }).await;
        optional(document, name)?.map(|it| Element::parse(&it.body)).transpose()
    }

    pub(crate) async fn read(
        &self,
        of: Address<'_>,
        portion: Portion,
    ) -> Result<GuardedResponse, S3Error> {
        match self.read_once(of, portion).await {
            // The response to HEAD has no body that could name the cause.
            Err(S3Error::Rejected(it)) if portion == Portion::Headers && it.status < 500 => {
                self.read_once(of, Portion::All).await
            }
            other => other,
        }
    }

    async fn read_once(
        &self,
        of: Address<'_>,
        portion: Portion,
    ) -> Result<GuardedResponse, S3Error> {
        let mut query = Vec::from_iter(of.version.map(|id| ("versionId", id)));
        let (mut headers, value) = (
            Vec::new(),
            match portion {
                Portion::Part(number) => number.to_string(),
                Portion::Range { first, last } => format!("bytes={first}-{last}"),
                Portion::Headers | Portion::All => String::new(),
            },
        );
        match portion {
            Portion::Part(_) => query.push(("partNumber", &value)),
            Portion::Range { .. } => headers.push(("range", value.as_str())),
            Portion::Headers | Portion::All => headers.push(("x-amz-checksum-mode", "ENABLED")),
        }
        let is_head = portion == Portion::Headers;
        self.0.open(Read { is_head, key: of.key, query: &query, headers: &headers }).await
    }
}

/// Turns the many ways to say "not set" and "not implemented" into `None`. Other errors name `what` was requested.
fn optional(
    mut result: Result<S3Document, S3Error>,
    what: &str,
) -> Result<Option<S3Document>, S3Error> {
    let Err(S3Error::Rejected(rejection)) = &mut result else { return result.map(Some) };
    rejection.message = format!("{} (request: {what})", rejection.message);
    match (rejection.status, rejection.code.as_str()) {
        (_, "NoSuchBucket" | "NoSuchKey" | "NoSuchVersion") => result.map(Some),
        (404 | 405 | 501, _)
        | (
            _,
            "NotImplemented"
            | "InvalidRequest"
            | "InvalidArgument"
            | "NoSuchObjectLockConfiguration",
        ) => Ok(None),
        _ => result.map(Some),
    }
}

/// The text of a header; empty if there is none.
pub(crate) fn header<'a>(headers: &'a HeaderMap, name: &str) -> &'a str {
    headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}

/// The tags of a `Tagging` document.
pub(crate) fn tags(document: &Element) -> Vec<Tag> {
    let all = document.all("TagSet").flat_map(|set| set.all("Tag"));
    all.map(|tag| Tag { key: tag.text("Key").into(), value: tag.text("Value").into() }).collect()
}

/// An error with what the user can do about it.
pub(crate) fn explained(error: &S3Error) -> String {
    let advice = match error {
        S3Error::Guarded { error: GuardedError::Http(error), .. } => match error {
            HttpError::NotHttp => "if it uses TLS, write https://",
            HttpError::NotTls => "if it has no certificate, write http://",
            HttpError::Untrusted(Distrust::UnknownIssuer) => {
                "give the target the issuer's certificate as its CA"
            }
            _ => "",
        },
        S3Error::Rejected(it) if it.status == 400 && it.code.is_empty() => {
            "if it uses TLS, write https://"
        }
        _ => "",
    };
    if advice.is_empty() { error.to_string() } else { format!("{error}; {advice}") }
}

/// The user metadata with which replication names the original of a copy: `ID.MILLISECONDS.ETAG`.
pub(crate) const MARK: &str = "coffer-source";

/// The date of the version that replication has copied to an object with these headers.
pub(crate) fn original_date(headers: &HeaderMap) -> Option<Timestamp> {
    // An id can contain dots, so the fields are counted from the end.
    let mut fields = header(headers, &format!("x-amz-meta-{MARK}")).rsplit('.').skip(1);
    fields.find_map(|field| field.parse().ok()).map(Timestamp::from_millis)
}
