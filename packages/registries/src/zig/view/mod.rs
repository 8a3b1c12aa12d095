//! The JSON of packages and releases. Within an API version, fields are only ever added.

mod package;
mod release;
mod urls;
pub(super) mod zion;

use sha2::{Digest, Sha256};

pub(super) use self::package::{PackageDetail, PackageItem};
pub(super) use self::release::{ReleaseContext, release_json};
pub(super) use self::urls::Urls;

/// A stable numeric id, which GitHub's clients require. It fits a JavaScript number.
pub(super) fn numeric_id(parts: &[&str]) -> u64 {
    let digest = Sha256::digest(parts.join(" "));
    digest[..6].iter().fold(0, |id, byte| id << 8 | u64::from(*byte))
}

/// `null` for a text that the publisher has not given.
pub(super) fn optional(text: String) -> Option<String> {
    Some(text).filter(|text| !text.is_empty())
}
