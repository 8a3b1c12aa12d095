//! What is stored about the object of a request. It is read only when a decision asks for it, and
//! at most once, so that the whole decision is about one version.

use std::cell::OnceCell;

use coffer_storage_engine::attributes::{FoundAttributes, UploadAttributes};
use coffer_storage_engine::object::{ObjectError, VersionId};
use coffer_types::{UploadId, VersionSeq};

use crate::lookup::Lookup;
use crate::model::resource::Resource;

/// The position of a version that was not found. No version has it.
pub(super) const NO_VERSION: VersionSeq = VersionSeq(u64::MAX);

/// The result of a lookup.
pub(super) enum Found<T> {
    Yes(Box<T>),
    Missing,
    /// The engine failed. Nothing may be granted on the assumption that there is no such thing.
    Unknown,
}

impl<T> Found<T> {
    fn of(result: Option<Result<T, ObjectError>>) -> Self {
        match result {
            Some(Ok(found)) => Self::Yes(Box::new(found)),
            None
            | Some(Err(
                ObjectError::NoSuchKey { .. }
                | ObjectError::NoSuchVersion(_)
                | ObjectError::IsDeleteMarker { .. }
                | ObjectError::NoSuchUpload,
            )) => Self::Missing,
            Some(Err(_)) => Self::Unknown,
        }
    }

    pub(super) fn get(&self) -> Option<&T> {
        if let Self::Yes(found) = self { Some(found) } else { None }
    }
}

/// The version and the upload that a request names.
pub(super) struct Stored<'a> {
    lookup: Option<&'a dyn Lookup>,
    resource: Resource<'a>,
    version: OnceCell<Found<FoundAttributes>>,
    upload: OnceCell<Found<UploadAttributes>>,
}

impl<'a> Stored<'a> {
    pub(super) fn new(lookup: Option<&'a dyn Lookup>, resource: Resource<'a>) -> Self {
        Self { lookup, resource, version: OnceCell::new(), upload: OnceCell::new() }
    }

    pub(super) fn version(&self) -> &Found<FoundAttributes> {
        self.version.get_or_init(|| {
            let Resource::Object(bucket, key, version) = self.resource else {
                return Found::Missing;
            };
            Found::of(self.lookup.map(|lookup| lookup.version(bucket, key, version)))
        })
    }

    /// The null version, if versioning is suspended. A write or a delete then destroys it, even if
    /// it is not the current version.
    pub(super) fn replaced_null_version(&self) -> Found<FoundAttributes> {
        let Resource::Object(bucket, key, _) = self.resource else { return Found::Missing };
        let lookup = self.lookup.filter(|lookup| lookup.is_suspended(bucket.name()));
        Found::of(lookup.map(|lookup| lookup.version(bucket, key, Some(VersionId::Null))))
    }

    pub(super) fn upload(&self, upload: UploadId) -> &Found<UploadAttributes> {
        self.upload.get_or_init(|| {
            let Resource::Object(bucket, key, _) = self.resource else { return Found::Missing };
            Found::of(self.lookup.map(|lookup| lookup.upload(bucket, key, upload)))
        })
    }

    /// The position of the version that the decision depended on, if it depended on one.
    pub(super) fn consulted(&self) -> Option<VersionSeq> {
        Some(self.version.get()?.get().map_or(NO_VERSION, |found| found.position))
    }

    /// Whether the decision asked for the version, and there is none.
    pub(super) fn was_missing(&self) -> bool {
        matches!(self.version.get(), Some(Found::Missing))
    }

    /// Whether the decision asked for the upload.
    pub(super) fn consulted_upload(&self) -> bool {
        self.upload.get().is_some()
    }
}
