//! Header values that are hidden from the protocol library, which would reject or misread them.
//!
//! A placeholder takes the place of the value, so the library still sees that the header is there.
//! The real values travel in the extensions of the request until [`restore`] puts them back.

use hyper::header::{HeaderMap, HeaderName, HeaderValue};
use hyper::http::Extensions;

/// Valid as text, as a number and as a content type.
const PLACEHOLDER: HeaderValue = HeaderValue::from_static("0");

/// The real values of the masked headers.
#[derive(Clone)]
struct Masked(HeaderMap);

/// Masks every header that has a value for which `hide` is true.
pub(crate) fn mask(
    headers: &mut HeaderMap,
    extensions: &mut Extensions,
    hide: impl Fn(&HeaderName, &HeaderValue) -> bool,
) {
    let mut hidden = HeaderMap::new();
    for name in headers.keys() {
        if headers.get_all(name).iter().any(|value| hide(name, value)) {
            for value in headers.get_all(name) {
                hidden.append(name, value.clone());
            }
        }
    }
    if hidden.is_empty() {
        return;
    }
    // One placeholder for each line, so the library still rejects a repeated header.
    for (name, value) in headers.iter_mut() {
        if hidden.contains_key(name) {
            *value = PLACEHOLDER;
        }
    }
    extensions.insert(Masked(hidden));
}

/// Puts the real values back.
pub(crate) fn restore(headers: &mut HeaderMap, extensions: &mut Extensions) {
    if let Some(Masked(hidden)) = extensions.remove() {
        // Extending by a whole map replaces the values of its names.
        headers.extend(hidden);
    }
}
