//! Explains why a bucket name is invalid. The parser stops at the first broken rule; a form should
//! name them all.

use coffer_types::{BucketName, InvalidBucketName};

use crate::{format, text};

/// One sentence for each rule that `name` breaks; none if it is valid.
pub(crate) fn broken_rules(name: &str) -> Vec<String> {
    let Err(error) = BucketName::parse(name) else { return Vec::new() };
    let is_plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit();
    let is_foreign = |c: char| !c.is_ascii_alphanumeric() && !matches!(c, '.' | '-');
    let mut broken = Vec::new();
    if !matches!(error, InvalidBucketName::Character(_) | InvalidBucketName::Label) {
        broken.push(format::sentence(&error.to_string()));
    }
    if name.contains(|c: char| c.is_ascii_uppercase()) {
        broken.push(text::name_has_uppercase());
    }
    if let Some(character) = name.chars().find(|c| is_foreign(*c)) {
        broken.push(text::name_has_character(format::name(&character.to_string())));
    }
    if !name.split('.').all(|label| label.starts_with(is_plain) && label.ends_with(is_plain)) {
        broken.push(text::name_has_bad_end());
    }
    broken
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_broken_rule_is_named() {
        assert_eq!(broken_rules("A_b").len(), 3);
        assert_eq!(broken_rules("photos.2026"), [""; 0]);
        for name in ["ab", "aBc", "a_c", "a..b", "-ab", "10.0.0.1", "xn--a"] {
            assert_eq!(broken_rules(name).len(), 1, "{name}");
        }
    }
}
