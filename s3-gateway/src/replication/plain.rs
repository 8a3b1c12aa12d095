//! A version and its changes as ordinary S3 requests, for stores other than Coffer.

use bytes::Bytes;
use coffer_http_common::metadata::USER_METADATA_MAX;
use coffer_storage_engine::attributes::AttributeChange;
use coffer_storage_engine::keys::DefaultEncryption;
use coffer_storage_engine::object::StoredHeader;
use hyper::header::{HeaderMap, HeaderValue};

use super::protocol::Content;
use crate::xml::Document;
use crate::{convert, object_lock, read, storage_class, tagging};

/// The headers of the upload. `mark` is added to its user metadata, if that has room.
pub fn upload_headers(content: &Content, mark: StoredHeader) -> HeaderMap {
    let mut headers = HeaderMap::new();
    convert::add_stored(&mut headers, &content.headers);
    read::add_metadata(&mut headers, &content.user_metadata);
    // MinIO counts the names with their prefix.
    let size = |it: &StoredHeader| "x-amz-meta-".len() + it.name.len() + it.value.len();
    if content.user_metadata.iter().chain([&mark]).map(size).sum::<usize>() <= USER_METADATA_MAX {
        read::add_metadata(&mut headers, &[mark]);
    }
    storage_class::add_header(&mut headers, content.class);
    let attributes = &content.attributes;
    if !attributes.tags.is_empty() {
        headers.insert("x-amz-tagging", tagging::to_header(&attributes.tags));
    }
    if let Some(retention) = attributes.retention {
        object_lock::add_retention(&mut headers, retention);
    }
    if let Some(hold) = &attributes.legal_hold {
        object_lock::add_legal_hold(&mut headers, hold);
    }
    let (algorithm, key) = match &content.encryption {
        None => return headers,
        Some(DefaultEncryption::Managed) => ("AES256", None),
        Some(DefaultEncryption::Named(key)) => ("aws:kms", key.as_deref()),
    };
    headers.insert("x-amz-server-side-encryption", HeaderValue::from_static(algorithm));
    if let Some(key) = key.and_then(|key| key.parse().ok()) {
        headers.insert("x-amz-server-side-encryption-aws-kms-key-id", key);
    }
    headers
}

/// The subresource and the document that make a change; `None` for an ACL, which is not replicated.
pub fn attribute_request(change: &AttributeChange) -> Option<(&'static str, Bytes)> {
    Some(match change {
        AttributeChange::Tags(tags) => ("tagging", tagging::document(tags)),
        AttributeChange::Retention { retention, .. } => {
            let mut document = Document::new("Retention", 128);
            if let Some(retention) = retention {
                document.fixed("Mode", object_lock::mode_name(retention.mode));
                document.fixed("RetainUntilDate", &object_lock::format_date(retention.until));
            }
            ("retention", document.finish("Retention"))
        }
        AttributeChange::LegalHold(hold) => {
            let mut document = Document::new("LegalHold", 32);
            document.fixed("Status", object_lock::status_name(hold));
            ("legal-hold", document.finish("LegalHold"))
        }
        AttributeChange::Access(_) => return None,
    })
}
