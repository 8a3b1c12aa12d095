//! The properties of one object: reading them, editing its metadata, and listing an archive.

use std::collections::BTreeMap;

use coffer_access::action::ObjectSetting;
use coffer_access::{ObjectsOf, action};
use coffer_http_common::metadata::{RAW_BYTES, USER_METADATA_MAX, storage_class};
use coffer_mgmt_api::{
    ArchiveListing, EDITABLE_HEADERS, Endpoint, Expiration, GetObjectDetails, ListArchive,
    ObjectDetails, ObjectTier, UpdateMetadata,
};
use coffer_storage_engine::keys::EncryptionInfo;
use coffer_storage_engine::object::copy::NewMetadata;
use coffer_storage_engine::object::{
    ChecksumKind, ObjectError, StoredHeader, VersionId, VersionInfo,
};
use coffer_types::{ChecksumValue, ObjectKey};
use hyper::StatusCode;
use hyper::header::HeaderName;

use super::caller::bucket_client;
use super::versions;
use crate::api::Api;
use crate::failure::Failure;
use crate::model::{acl, encryption, lock, tags};
use crate::objects::archive;
use crate::objects::client::{BucketClient, OperationError, if_unchanged};
use crate::objects::copy::ObjectCopy;
use crate::route::{ApiRequest, Handled, Reply};

/// The most bytes of all content headers. S3 limits the headers of a PUT to 8 KiB.
const HEADERS_MAX: usize = 8 << 10;
const REDIRECT_LOCATION: &str = "x-amz-website-redirect-location";

impl Handled for GetObjectDetails {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<ObjectDetails>, Failure> {
        let client = bucket_client(api, &asked, &api.store.bucket(&asked.at)?)?;
        let version = asked.what.version_id.as_deref().map(versions::parse).transpose()?;
        let details = describe(&asked, &client, &asked.what.key, version).await?.answer;
        let locks = (&details.retention, &details.legal_hold);
        let editable = (&details.version_id, &details.revision, &details.tags, &details.acl, locks);
        Ok(Reply::with_revision(crate::revision::digest(&editable), details))
    }
}

impl Handled for UpdateMetadata {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<ObjectDetails>, Failure> {
        let client = bucket_client(api, &asked, &api.store.bucket(&asked.at)?)?;
        asked.may(action::PutObject, ObjectsOf(client.bucket.clone()))?;
        let key = &asked.what.key;
        let source = client.head(key, None).await?;
        let metadata = Some(NewMetadata {
            headers: new_headers(&asked.what.headers, &source.headers)?,
            user_metadata: new_user_metadata(&asked.what.metadata)?,
        });
        if revision(&source) != asked.what.revision {
            return Err(changed());
        }
        let condition = if_unchanged(&source.etag, source.modified, source.size);
        let (source, bucket) = (&source, &client.bucket);
        let copy = ObjectCopy { source, version: None, bucket, key, metadata, condition };
        match copy.run(&client, &|| false).await {
            Err(error) if error.is_conflict() => Err(changed()),
            Err(OperationError::Object(ObjectError::Source(error)))
                if matches!(*error, ObjectError::PreconditionFailed(_)) =>
            {
                Err(changed())
            }
            Err(error) => Err(error.into()),
            Ok(_) => describe(&asked, &client, key, None).await,
        }
    }
}

impl Handled for ListArchive {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<ArchiveListing>, Failure> {
        let client = bucket_client(api, &asked, &api.store.bucket(&asked.at)?)?;
        let version = asked.what.version_id.as_deref().map(versions::parse).transpose()?;
        let object = client.head(&asked.what.key, version).await?;
        let busy = || Failure::unavailable("too many archives are being read: try again");
        let slot = api.browser.archive_readers.take(&client.caller).ok_or_else(busy)?;
        let runtime = &*api.browser.world.runtime;
        let listing = archive::list(&client, runtime, &object, version, slot).await?;
        listing.map(Reply::new).ok_or_else(|| {
            let detail = "the object is not a readable zip, tar or tar.gz archive".to_owned();
            Failure::bad_request("not-an-archive", "Not an archive", detail)
        })
    }
}

/// The details of a version, with those of its attributes that the caller may read.
async fn describe<E: Endpoint + Sync>(
    asked: &ApiRequest<E>,
    client: &BucketClient,
    key: &ObjectKey,
    version: Option<VersionId>,
) -> Result<Reply<ObjectDetails>, Failure>
where
    E::At: Sync,
{
    let mut info = client.head(key, version).await?;
    let attributes = info.attributes.take().unwrap_or_default();
    let allowed = |action| asked.allowed(action, client.read_of(key, version));
    let tier = tier_of(client, &info, version).await?;
    let mut details = ObjectDetails { tier, ..details(info) };
    details.lockable = client.store.bucket(client.bucket.name())?.lock.is_some();
    if allowed(ObjectSetting::GetObjectTagging).is_ok() {
        details.tags = Some(tags::shown(&attributes.tags));
    }
    if allowed(ObjectSetting::GetObjectRetention).is_ok() {
        details.may_read_retention = true;
        details.retention = attributes.retention.map(lock::shown_retention);
    }
    if allowed(ObjectSetting::GetObjectLegalHold).is_ok() {
        details.may_read_legal_hold = true;
        details.legal_hold = attributes.legal_hold.clone().map(lock::shown_hold);
    }
    if let Ok(get) = allowed(ObjectSetting::GetObjectAcl) {
        let found = client.store.object_acl(get)?;
        details.acl = Some(acl::shown(&found.acl, asked.access.has_acls(&client.bucket)));
    }
    Ok(Reply::new(details))
}

async fn tier_of(
    client: &BucketClient,
    info: &VersionInfo,
    version: Option<VersionId>,
) -> Result<Option<ObjectTier>, OperationError> {
    Ok(match info.restore {
        Some(restore) if restore.is_ongoing => Some(ObjectTier::Restoring),
        Some(restore) => Some(ObjectTier::RestoredUntil(restore.until)),
        None => client.is_tiered(&info.key, version).await?.then_some(ObjectTier::InTier),
    })
}

/// The details that `s3:GetObject` alone reveals.
fn details(info: VersionInfo) -> ObjectDetails {
    let pair = |header: &StoredHeader| (header.name.clone(), text(header).to_owned());
    let editable = info.headers.iter().filter(|header| is_editable(&header.name));
    let redirect = info.headers.iter().find(|header| header.name == REDIRECT_LOCATION);
    // Without the customer key, the stored checksums cannot be unmasked.
    let checksums =
        info.checksums.iter().filter(|_| info.encryption != Some(EncryptionInfo::Customer));
    ObjectDetails {
        version_id: info.version.to_string(),
        latest: info.is_latest,
        size: info.size,
        modified_at: info.modified,
        etag: info.etag.to_string(),
        storage_class: storage_class(info.class).to_owned(),
        checksums: checksums.map(checksum).collect(),
        composite_checksums: info.checksum_kind == ChecksumKind::Composite,
        parts: info.parts.count(),
        headers: editable.map(pair).collect(),
        metadata: info.user_metadata.iter().map(pair).collect(),
        redirect_location: redirect.map(|header| text(header).to_owned()),
        revision: revision(&info),
        key: info.key,
        encryption: info.encryption.map(encryption::shown_of_version),
        expiration: info.expiration.map(|it| Expiration { date: it.date, rule: it.rule.clone() }),
        tags: None,
        lockable: false,
        may_read_retention: false,
        may_read_legal_hold: false,
        retention: None,
        legal_hold: None,
        acl: None,
        tier: None,
    }
}

fn revision(info: &VersionInfo) -> String {
    format!("{}.{}.{}", info.version, info.modified.as_millis(), info.etag)
}

fn checksum(value: &ChecksumValue) -> (String, String) {
    let name = value.algorithm().name();
    (name.to_owned(), base64_simd::STANDARD.encode_to_string(value.as_bytes()))
}

/// A stored value as text. Bytes that were not UTF-8 are shown as Latin-1.
fn text(header: &StoredHeader) -> &str {
    header.value.strip_prefix(RAW_BYTES).unwrap_or(&header.value)
}

fn is_editable(name: &str) -> bool {
    EDITABLE_HEADERS.contains(&name)
}

fn new_headers(
    edited: &BTreeMap<String, String>,
    old: &[StoredHeader],
) -> Result<Vec<StoredHeader>, Failure> {
    let mut headers = validated(edited, "headers", HEADERS_MAX)?;
    headers.retain(|header| !header.value.is_empty());
    for header in &mut headers {
        if !is_editable(&header.name) {
            let detail = format!("{:?} is not one of {}", header.name, EDITABLE_HEADERS.join(", "));
            return Err(invalid("headers", detail));
        }
        // A value that was not edited keeps its exact bytes.
        let is_same = |old: &&StoredHeader| old.name == header.name && text(old) == header.value;
        if let Some(old) = old.iter().find(is_same) {
            header.clone_from(old);
        }
    }
    headers.extend(old.iter().filter(|header| !is_editable(&header.name)).cloned());
    Ok(headers)
}

fn new_user_metadata(edited: &BTreeMap<String, String>) -> Result<Vec<StoredHeader>, Failure> {
    validated(edited, "metadata", USER_METADATA_MAX)
}

/// Pairs that can be sent as HTTP headers, sorted by their lower-case names.
fn validated(
    pairs: &BTreeMap<String, String>,
    field: &str,
    bytes_max: usize,
) -> Result<Vec<StoredHeader>, Failure> {
    if pairs.iter().map(|(name, value)| name.len() + value.len()).sum::<usize>() > bytes_max {
        return Err(invalid(field, format!("names and values may total {bytes_max} bytes")));
    }
    let mut valid = BTreeMap::new();
    for (name, value) in pairs {
        let Ok(lower_case) = HeaderName::try_from(name) else {
            let detail = format!("{name:?} is not a valid name: use letters, digits and hyphens");
            return Err(invalid(field, detail));
        };
        if value.contains(|c: char| c.is_ascii_control() && c != '\t') {
            return Err(invalid(field, format!("the value of {name:?} has a control character")));
        }
        if valid.insert(lower_case.as_str().to_owned(), value.trim_ascii().to_owned()).is_some() {
            return Err(invalid(field, format!("{name:?} occurs twice; names ignore case")));
        }
    }
    Ok(valid.into_iter().map(|(name, value)| StoredHeader { name, value }).collect())
}

fn invalid(field: &str, detail: String) -> Failure {
    Failure::bad_request("invalid-metadata", "Invalid metadata", detail).in_field(field)
}

fn changed() -> Failure {
    let detail = "the object was modified after its metadata was loaded: reload it and edit again";
    Failure::new(StatusCode::CONFLICT, "object-changed", "Object has changed", detail)
}
