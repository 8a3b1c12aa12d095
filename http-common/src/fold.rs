//! Compares names as people and most file systems do.

use icu_normalizer::DecomposingNormalizerBorrowed;

/// The form in which names are equal if they differ only in case or in Unicode composition.
#[must_use]
pub fn folded(name: &str) -> String {
    DecomposingNormalizerBorrowed::new_nfd().normalize(&name.to_lowercase()).into_owned()
}
