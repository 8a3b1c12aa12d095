//! Storage classes: names that are stored with an object and returned.
//!
//! Every object can be read at once, even if its class has a tier. So the classes for
//! which S3 promises just that are accepted. `GLACIER` and `DEEP_ARCHIVE`, whose objects have to be
//! restored first, are refused, because a client might rely on that; the others belong to other
//! services. ("Understanding and managing Amazon S3 storage classes" of the user guide.)

pub(crate) use coffer_http_common::metadata::STORAGE_CLASSES as TAKEN;
use coffer_http_common::metadata::storage_class as name;
use coffer_storage_engine::tier::RestoreStatus;
use hyper::header::{HeaderMap, HeaderName, HeaderValue};

use crate::wire;
use crate::xml::Document;

/// `x-amz-storage-class`.
const HEADER: HeaderName = HeaderName::from_static("x-amz-storage-class");

/// The class that a request names, as the engine stores it. Classes that are not accepted were
/// refused earlier.
pub(crate) fn of(headers: &HeaderMap) -> u8 {
    let named = headers.get(HEADER).map_or(&b""[..], HeaderValue::as_bytes);
    let place = TAKEN.iter().position(|class| class.as_bytes().eq_ignore_ascii_case(named));
    place.and_then(|place| u8::try_from(place).ok()).unwrap_or_default()
}

/// Writes the class of an object.
pub(crate) fn write(document: &mut Document, class: u8) {
    document.fixed("StorageClass", name(class));
}

/// Adds the class of an object that is read: "for all objects except for S3 Standard storage class
/// objects" (`HeadObject`).
pub(crate) fn add_header(headers: &mut HeaderMap, class: u8) {
    if class != 0 {
        headers.insert(HEADER, HeaderValue::from_static(name(class)));
    }
}

/// Adds `x-amz-restore`, if the object was asked back from its tier.
pub(crate) fn add_restore(headers: &mut HeaderMap, restore: Option<RestoreStatus>) {
    let Some(RestoreStatus { is_ongoing, until }) = restore else { return };
    let mut text = format!("ongoing-request=\"{is_ongoing}\"").into_bytes();
    if !is_ongoing {
        text.extend(
            [b", expiry-date=\"", wire::http_date_header(until).as_bytes(), b"\""].concat(),
        );
    }
    headers.insert("x-amz-restore", HeaderValue::try_from(text).expect("it is ASCII"));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn classes_come_back_by_their_names() {
        for class in TAKEN {
            let asked = HeaderMap::from_iter([(HEADER, HeaderValue::from_static(class))]);
            assert_eq!(name(of(&asked)), class);
            let mut told = HeaderMap::new();
            add_header(&mut told, of(&asked));
            let expected = Some(class).filter(|class| *class != "STANDARD");
            assert_eq!(told.get(HEADER).map(|it| it.to_str().expect("text")), expected);
        }
        assert_eq!(of(&HeaderMap::new()), 0);
        assert_eq!(name(255), "STANDARD");
    }
}
