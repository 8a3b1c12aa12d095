//! What the operations on uploads in parts have in common: ids, numbers, pages of parts.

use coffer_storage_engine::bucket::BucketInfo;
use coffer_storage_engine::multipart::{PartPage, UploadRef};
use coffer_types::{ObjectKey, PartNumber};

use crate::error::{Code, Failure, no_such_upload};
use crate::{encryption, listing};

/// The upload that a request names. An id that does not parse is reported as a missing upload.
pub(crate) fn upload_ref(
    bucket: &BucketInfo,
    key: &ObjectKey,
    id: &str,
) -> Result<UploadRef, Failure> {
    match id.parse() {
        Ok(upload) => {
            Ok(UploadRef { bucket: bucket.into(), key: key.clone(), upload, customer_key: None })
        }
        Err(_) => Err(no_such_upload().element("UploadId", id)),
    }
}

/// The same, with the customer key that the request has for it.
pub(crate) fn upload_with_key(
    bucket: &BucketInfo,
    key: &ObjectKey,
    id: &str,
    encryption: &encryption::Requested,
) -> Result<UploadRef, Failure> {
    Ok(UploadRef { customer_key: encryption.customer_key(), ..upload_ref(bucket, key, id)? })
}

/// Adds the upload id to a failure that concerns the upload or its parts.
pub(crate) fn about_upload(id: &str) -> impl Fn(Failure) -> Failure {
    move |failure| match failure.code {
        Code::NoSuchUpload | Code::InvalidPart | Code::InvalidPartOrder => {
            failure.element("UploadId", id)
        }
        _ => failure,
    }
}

/// The number that a request names.
pub(crate) fn number(number: i32) -> Result<PartNumber, Failure> {
    u16::try_from(number).ok().and_then(PartNumber::new).ok_or_else(|| {
        let message = "Part number must be an integer between 1 and 10000, inclusive";
        Failure::argument("partNumber", &number.to_string(), message)
    })
}

/// Which page of parts is requested.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Paging {
    /// Only numbers after this one.
    pub(crate) after: u16,
    /// At most this many.
    limit: usize,
}

impl Paging {
    pub(crate) fn parse(marker: Option<i32>, limit: Option<i32>) -> Result<Self, Failure> {
        let marker = marker.unwrap_or_default();
        let after = u32::try_from(marker).map_err(|_| {
            let message = "Argument part-number-marker must be an integer between 0 and 2147483647";
            Failure::argument("part-number-marker", &marker.to_string(), message)
        })?;
        let after = u16::try_from(after).unwrap_or(u16::MAX);
        Ok(Self { after, limit: listing::page_size("max-parts", limit)? })
    }

    /// How many parts to request: at least one, which [`Self::cut`] drops if the client wants none.
    pub(crate) fn wanted(self) -> usize {
        self.limit.max(1)
    }

    /// The page as returned to the client, and its last part number (0 if it is empty).
    pub(crate) fn cut(self, mut page: PartPage) -> (PartPage, u16) {
        if self.limit == 0 {
            page.parts.clear();
            page.truncated = false;
        }
        let last = page.parts.last().map_or(0, |part| part.number.get());
        (page, last)
    }

    /// The maximum number of parts in the page, as returned in `MaxParts`.
    pub(crate) fn limit(self) -> usize {
        self.limit
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_have_bounds() {
        let valid = [0, 1, 10_000, 10_001, -1, i32::MAX].map(|asked| number(asked).is_ok());
        assert_eq!(valid, [false, true, true, false, false, false]);
    }

    #[test]
    fn pages_of_parts_have_bounds() {
        let first = Paging::parse(None, None).expect("valid");
        assert_eq!((first.after, first.limit(), first.wanted()), (0, 1_000, 1_000));
        let none = Paging::parse(Some(3), Some(0)).expect("valid");
        assert_eq!((none.after, none.limit(), none.wanted()), (3, 0, 1));
        let paging = Paging::parse(Some(i32::MAX), Some(i32::MAX)).expect("valid");
        assert_eq!((paging.after, paging.limit()), (u16::MAX, 1_000));
        assert!(Paging::parse(Some(-1), None).is_err());
        assert!(Paging::parse(None, Some(-1)).is_err());
    }
}
