//! Encryption at rest: what a caller requests, and what a stored version has.

use std::fmt;

use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

/// A key that the client sends with each request, and that is never stored.
#[derive(Clone, PartialEq, Eq)]
pub struct CustomerKey(Box<Zeroizing<[u8; 32]>>);

impl CustomerKey {
    /// A key with these bytes.
    pub fn new(bytes: Zeroizing<[u8; 32]>) -> Self {
        Self(Box::new(bytes))
    }

    /// Its bytes.
    pub fn expose(&self) -> &[u8; 32] {
        &self.0
    }
}

impl fmt::Debug for CustomerKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("CustomerKey(..)")
    }
}

/// How a write asks to be encrypted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EncryptionRequest {
    /// With a key that the store manages.
    Managed,
    /// With a named key; `None` for the default one.
    Named(Option<String>),
    /// With the client's key.
    Customer(CustomerKey),
}

/// How a bucket encrypts writes that request nothing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DefaultEncryption {
    /// With a key that the store manages.
    Managed,
    /// With a named key; `None` for the default one.
    Named(Option<String>),
}

/// The encryption settings of a bucket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BucketEncryption {
    /// How writes that request nothing are encrypted.
    pub default: DefaultEncryption,
    /// The named key as the client spelled it, so that the setting reads back unchanged.
    pub key_label: Option<String>,
    /// Whether the client asked that a key service is not called for each object. None ever is, so
    /// this is only shown.
    pub bucket_key: bool,
    /// Whether new writes with a customer key are rejected; `None` if the client did not say.
    pub blocks_customer_keys: Option<bool>,
}

impl From<DefaultEncryption> for BucketEncryption {
    fn from(default: DefaultEncryption) -> Self {
        Self { default, key_label: None, bucket_key: false, blocks_customer_keys: None }
    }
}

/// How a version or an upload is encrypted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EncryptionInfo {
    /// With a key that the store manages.
    Managed,
    /// With the key of this name.
    Named(String),
    /// With the client's key.
    Customer,
}
