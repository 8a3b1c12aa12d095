//! The keys that encrypt objects.

pub use crate::model::{
    BucketEncryption, CustomerKey, DefaultEncryption, EncryptionInfo, EncryptionRequest,
};
