//! The part of the façade for encryption and its keys.

mod lost;
mod service;
mod store_key;

use coffer_types::AccountId;
use futures::future::BoxFuture;

use super::Engine;
use crate::bucket::BucketRef;
use crate::keys::{
    self, DefaultEncryption, EncryptionCounters, EncryptionRequest, KeyChange, KeyError, KeyInfo,
    KeyRef, KeyUsage,
};
use crate::metadata::MetadataError;
use crate::multipart::{self, BeginDone, BeginUpload, UploadRef};
use crate::object::ObjectError;

impl Engine {
    /// Sets whether writes are encrypted with the managed key if neither they nor their bucket ask
    /// for encryption. It is not stored: a start begins with `false`.
    pub fn encrypt_by_default(&self, is_on: bool) {
        keys::encrypt_by_default(&self.store, is_on);
    }

    /// Stores the same for all nodes of a cluster. Only the leader may call it.
    pub fn encrypt_in_cluster(&self, is_on: bool) -> BoxFuture<'_, Result<(), MetadataError>> {
        Box::pin(keys::encrypt_in_cluster(&self.store, is_on))
    }

    /// Whether [`Self::encrypt_by_default`] or [`Self::encrypt_in_cluster`] has turned it on.
    pub fn encrypts_by_default(&self) -> bool {
        keys::encrypts_by_default(&self.store)
    }

    /// Counters since the start.
    pub fn encryption_counters(&self) -> EncryptionCounters {
        keys::counters(&self.store)
    }

    /// Fails if writes to a bucket would fail with this default, because its key is not available.
    pub fn check_default_key(
        &self,
        bucket: &BucketRef,
        default: &DefaultEncryption,
    ) -> Result<(), ObjectError> {
        Ok(keys::check_default(&self.store, bucket, default)?)
    }

    /// The keys of an account, by name.
    pub fn encryption_keys(&self, owner: AccountId) -> Result<Vec<KeyInfo>, KeyError> {
        keys::manage::list(&self.store, owner)
    }

    /// Changes a key, and returns it as it is afterwards; a deleted one as it was.
    pub fn change_encryption_key<'a>(
        &'a self,
        key: &'a KeyRef,
        change: KeyChange,
    ) -> BoxFuture<'a, Result<KeyInfo, KeyError>> {
        Box::pin(keys::manage::change(&self.store, key, change))
    }

    /// The buckets that have versions under a key. This reads the metadata of all versions of its
    /// account.
    pub fn encryption_key_usage<'a>(
        &'a self,
        key: &'a KeyRef,
    ) -> BoxFuture<'a, Result<Vec<KeyUsage>, KeyError>> {
        Box::pin(keys::usage::of_key(&self.store, key))
    }

    /// As [`Self::begin_upload`], and also returns how the upload is encrypted and when it expires.
    pub fn begin_described_upload(
        &self,
        begin: BeginUpload,
    ) -> BoxFuture<'_, Result<BeginDone, ObjectError>> {
        Box::pin(multipart::begin::begin_described(&self.store, begin))
    }

    /// Fails if an upload, open or recently completed, is not encrypted as `expected`.
    pub fn check_upload_encryption(
        &self,
        upload: &UploadRef,
        expected: &EncryptionRequest,
    ) -> Result<(), ObjectError> {
        multipart::list::check_encryption(&self.store, upload, expected)
    }
}
