//! Uploading through a share.
//!
//! An upload never replaces an object. If its name is taken, it is stored under a similar one, and
//! the visitor is not told, so that uploads cannot be used to probe for names.

use std::pin::{Pin, pin};
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use coffer_access::action;
use coffer_access::model::credentials::draw_secret;
use coffer_storage_engine::bucket::BucketRef;
use coffer_storage_engine::object::body::{Body, BodyError, ExpectedDigests};
use coffer_storage_engine::object::put::PutObject;
use coffer_storage_engine::object::{
    ObjectError, StoredHeader, TagCondition, WriteCondition, WriteOptions,
};
use coffer_types::ObjectKey;
use coffer_types::printable::is_unprintable;
use futures::FutureExt;
use futures::future::BoxFuture;

use super::download::get_request;
use super::{Scope, Share, Visit, VisitError};

/// The longest file name.
pub(super) const NAME_BYTES_MAX: usize = 255;
/// The random characters that distinguish an upload whose name is taken.
const SUFFIX_LEN: usize = 8;

impl Visit {
    /// Fails unless the share accepts uploads and its creator may still write to the folder.
    pub fn check_upload_form(&self) -> Result<(), VisitError> {
        let key = ObjectKey::parse(format!("{}*", self.upload_prefix()?));
        let put =
            put_request(&self.bucket, key.map_err(|_| VisitError::InvalidName)?, 0, Vec::new());
        self.authorize(action::PutObject, put)?;
        check_room(&self.share, 0)
    }

    /// Stores a file of exactly `length` bytes in the share's folder.
    pub fn upload<'a>(
        &'a self,
        name: &'a str,
        length: u64,
        headers: Vec<StoredHeader>,
        body: Pin<&'a mut (dyn Body + '_)>,
    ) -> BoxFuture<'a, Result<(), VisitError>> {
        Box::pin(async move {
            let prefix = self.upload_prefix()?;
            if !is_file_name(name) {
                return Err(VisitError::InvalidName);
            }
            check_room(&self.share, length)?;
            // Both keys are checked whether or not the name is taken, so that errors do not reveal it.
            let suffix = draw_secret(&*self.shares.world.rand, SUFFIX_LEN);
            let request = |name: &str| {
                let key = ObjectKey::parse(format!("{prefix}{name}"));
                let key = key.map_err(|_| VisitError::InvalidName)?;
                self.authorize(
                    action::PutObject,
                    put_request(&self.bucket, key, length, headers.clone()),
                )
            };
            let (preferred, fallback) =
                (request(name)?, request(&with_suffix(name, suffix.expose()))?);
            let put =
                if self.is_free(&preferred.input().key).await? { preferred } else { fallback };

            let admission = self.clone().admit(put.input().clone(), length).boxed();
            let body = pin!(AdmittedBody { body, admission, stage: Stage::Receiving });
            self.shares.store.put_object(put, &self.headers, false, body).await?;
            Ok(())
        })
    }

    fn upload_prefix(&self) -> Result<&str, VisitError> {
        match &self.share.scope {
            Scope::Upload { prefix } => Ok(prefix),
            Scope::File { .. } | Scope::Folder { .. } => Err(VisitError::OutOfScope),
        }
    }

    /// This asks the engine directly, because the creator may lack read access, and the visitor does
    /// not learn the result. A key with a delete marker is not free: a write could replace the null
    /// version below the marker.
    async fn is_free(&self, key: &ObjectKey) -> Result<bool, VisitError> {
        match self.shares.engine.head_object(get_request(&self.bucket, key.clone(), None)).await {
            Err(ObjectError::NoSuchKey { delete_marker }) => Ok(delete_marker.is_none()),
            Err(error) => Err(error.into()),
            Ok(_) => Ok(false),
        }
    }

    /// Runs between the last byte and the commit. A visitor can hold that byte back, so everything
    /// is checked again; and counting only now means that a broken upload uses nothing up.
    async fn admit(mut self, put: PutObject, length: u64) -> Result<(), VisitError> {
        self.refresh()?;
        self.authorize(action::PutObject, put)?;
        self.shares.count_use(self.share.id(), length, |share| check_room(share, length)).await
    }
}

fn check_room(share: &Share, length: u64) -> Result<(), VisitError> {
    match share.remaining().bytes {
        _ if share.is_used_up() => Err(VisitError::UploadLimit),
        Some(remaining) if length > remaining => Err(VisitError::UploadTooLarge { remaining }),
        _ => Ok(()),
    }
}

/// Visitors choose a name, not a path: tools that later copy the folder must stay inside it.
fn is_file_name(name: &str) -> bool {
    (1..=NAME_BYTES_MAX).contains(&name.len())
        && !matches!(name, "." | "..")
        && !name.contains(|c: char| is_unprintable(c) || c == '/' || c == '\\')
}

/// Inserts the suffix before the extensions: `logs.tar.gz` becomes `logs-SUFFIX.tar.gz`.
fn with_suffix(name: &str, suffix: &str) -> String {
    let dot = name.match_indices('.').map(|(index, _)| index).find(|index| *index > 0);
    let (stem, extension) = name.split_at(dot.unwrap_or(name.len()));
    format!("{stem}-{suffix}{extension}")
}

/// A write that fails if the key exists.
pub(super) fn put_request(
    bucket: &BucketRef,
    key: ObjectKey,
    length: u64,
    headers: Vec<StoredHeader>,
) -> PutObject {
    PutObject {
        bucket: bucket.clone(),
        key,
        length: Some(length),
        headers,
        user_metadata: Vec::new(),
        class: 0,
        condition: WriteCondition {
            if_none_match: Some(TagCondition::Any),
            ..WriteCondition::default()
        },
        options: WriteOptions::default(),
    }
}

/// A body that ends cleanly only once `admission` has succeeded.
struct AdmittedBody<'a, 'b> {
    body: Pin<&'a mut (dyn Body + 'b)>,
    admission: BoxFuture<'static, Result<(), VisitError>>,
    stage: Stage,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    Receiving,
    Admitting,
    Admitted,
    Rejected,
}

impl Body for AdmittedBody<'_, '_> {
    fn poll_piece(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Bytes, BodyError>>> {
        if self.stage == Stage::Receiving {
            if let Some(piece) = ready!(self.body.as_mut().poll_piece(cx)) {
                return Poll::Ready(Some(piece));
            }
            self.stage = Stage::Admitting;
        }
        if self.stage == Stage::Admitting {
            if let Err(error) = ready!(self.admission.poll_unpin(cx)) {
                self.stage = Stage::Rejected;
                return Poll::Ready(Some(Err(error.into())));
            }
            self.stage = Stage::Admitted;
        }
        Poll::Ready(None)
    }

    fn poll_short(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        self.body.as_mut().poll_short(cx)
    }

    fn expected(mut self: Pin<&mut Self>) -> Result<ExpectedDigests, BodyError> {
        if self.stage != Stage::Admitted {
            return Err(VisitError::Denied.into());
        }
        self.body.as_mut().expected()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_suffix_keeps_the_extension() {
        assert_eq!(with_suffix("logs.tar.gz", "X"), "logs-X.tar.gz");
        assert_eq!(with_suffix("README", "X"), "README-X");
        assert_eq!(with_suffix(".env", "X"), ".env-X");
    }
}
