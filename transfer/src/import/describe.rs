//! Reads everything about a version of the source except its bytes.

use coffer_s3_gateway::foreign::ObjectHeaders;
use coffer_storage_engine::attributes::Tags;
use coffer_storage_engine::keys::EncryptionRequest;
use coffer_types::ObjectKey;
use hyper::HeaderMap;
use tokio::sync::SemaphorePermit;

use super::acl;
use super::context::Bucket;
use super::error::Result;
use crate::source::listing::Listed;
use crate::source::{self, Address, header};

const SMALL_MAX: u64 = 256 << 10;

/// A listed version in its context.
#[derive(Clone, Copy)]
pub(super) struct Version<'a> {
    pub(super) bucket: &'a Bucket,
    pub(super) key: &'a ObjectKey,
    pub(super) listed: &'a Listed,
}

/// What a version will have here, and what of it cannot be kept.
pub(super) struct Description {
    pub(super) object: ObjectHeaders,
    /// Reported by the attempt that succeeds.
    pub(super) losses: Vec<String>,
}

impl<'a> Version<'a> {
    pub(super) fn address(self) -> Address<'a> {
        Address { key: self.key.as_str(), version: self.listed.version.as_deref() }
    }

    pub(super) fn note(self, message: &str) {
        self.bucket.note(Some(self.address()), message);
    }

    pub(super) fn miss(self, message: &str) {
        self.bucket.miss(Some(self.address()), message);
    }

    pub(super) fn warn(self, message: &str) {
        self.bucket.warn(Some(self.address()), message);
    }

    /// Waits until its bytes may be downloaded.
    pub(super) async fn turn(self) -> Option<SemaphorePermit<'a>> {
        if self.listed.size <= SMALL_MAX {
            None
        } else {
            self.bucket.run.large.acquire().await.ok()
        }
    }

    /// Completes the headers of a GET or HEAD with the version's tags and ACL.
    pub(super) async fn describe(self, headers: &HeaderMap) -> Result<Description> {
        let bucket = self.bucket;
        self.check_nothing_is_hidden(headers).await?;
        let (mut object, mut losses) = (ObjectHeaders::parse(headers)?, Vec::new());
        if let Some(EncryptionRequest::Named(name)) = &mut object.encryption {
            *name = bucket.encryption_key(name.take()).await?;
        }
        if let Some(hold) = &mut object.attributes.legal_hold {
            (hold.by, hold.since) = ("an import".to_owned(), bucket.run.caller.time());
        }
        if !matches!(header(headers, "x-amz-tagging-count"), "" | "0") {
            let document = bucket.source.attribute(self.address(), "tagging").await?;
            match document.map(|document| Tags::of_object(source::tags(&document))) {
                Some(Ok(tags)) => object.attributes.tags = tags,
                Some(Err(error)) => losses.push(format!("its tags are not kept: {error}")),
                None => losses.push("the source does not return its tags".to_owned()),
            }
        }
        if bucket.traits.acl_owner.is_some()
            && let Some(document) = bucket.source.attribute(self.address(), "acl").await?
        {
            object.attributes.access = acl::of_object(bucket, &document, &mut losses).await?;
        }
        if headers.contains_key("x-amz-missing-meta") {
            losses.push("the source cannot return all of its user metadata".to_owned());
        }
        Ok(Description { object, losses })
    }

    /// A store leaves out the headers for tags and locks if the caller may not see them. Asking for
    /// them by name turns that into an error.
    async fn check_nothing_is_hidden(self, headers: &HeaderMap) -> Result<()> {
        let Bucket { source, traits, probed, .. } = self.bucket;
        for (name, shown) in [
            ("retention", "x-amz-object-lock-mode"),
            ("legal-hold", "x-amz-object-lock-legal-hold"),
        ] {
            if traits.has_lock && !headers.contains_key(shown) {
                source.attribute(self.address(), name).await?;
            }
        }
        let tags = || async {
            match source.attribute(self.address(), "tagging").await {
                Err(error) if error.rejection().is_some_and(|it| it.status == 403) => Err(error),
                _ => Ok(()),
            }
        };
        if self.bucket.run.request.verify && !headers.contains_key("x-amz-tagging-count") {
            return Ok(tags().await?);
        }
        // Otherwise once per bucket, because it would double the requests of most imports.
        probed.get_or_try_init(tags).await?;
        Ok(())
    }
}
