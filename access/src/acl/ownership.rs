//! Who owns the objects of a bucket, and whether access control lists count in it.

use serde::{Deserialize, Serialize};

/// The object ownership of a bucket. The order is on disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Ownership {
    /// Lists are disabled, and the bucket's owner owns every object.
    #[default]
    BucketOwnerEnforced,
    /// The bucket's owner owns the objects that are written with `bucket-owner-full-control`.
    BucketOwnerPreferred,
    /// The account that writes an object owns it.
    ObjectWriter,
}

impl Ownership {
    /// All values.
    pub const ALL: [Self; 3] =
        [Self::BucketOwnerEnforced, Self::BucketOwnerPreferred, Self::ObjectWriter];

    /// The value with this [name](Self::name), in any case.
    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|ownership| ownership.name().eq_ignore_ascii_case(name))
    }

    /// Its name in S3.
    pub fn name(self) -> &'static str {
        match self {
            Self::BucketOwnerEnforced => "BucketOwnerEnforced",
            Self::BucketOwnerPreferred => "BucketOwnerPreferred",
            Self::ObjectWriter => "ObjectWriter",
        }
    }

    /// Whether access control lists count.
    pub fn enables_acls(self) -> bool {
        self != Self::BucketOwnerEnforced
    }
}
