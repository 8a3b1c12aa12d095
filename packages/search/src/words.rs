//! Splits and normalizes text. Documents and queries must both go through these functions.

use std::borrow::Cow;

use icu_normalizer::ComposingNormalizerBorrowed;

/// Words that say nothing about a package.
const STOP_WORDS: [&str; 24] = [
    "a", "an", "and", "are", "as", "at", "be", "by", "can", "for", "from", "in", "is", "it", "of",
    "on", "or", "that", "the", "this", "to", "with", "you", "your",
];

/// The lower-case words of a text. Chinese and Japanese have no spaces, so each of their
/// characters counts as a word.
pub(crate) fn words(text: &str) -> impl Iterator<Item = Cow<'_, str>> {
    let (text, mut position) = (composed(text), 0_usize);
    std::iter::from_fn(move || {
        let start = position + text[position..].find(char::is_alphanumeric)?;
        let rest = &text[start..];
        let first = rest.chars().next()?;
        let length = if is_unspaced(first) {
            first.len_utf8()
        } else {
            rest.find(|c: char| !c.is_alphanumeric() || is_unspaced(c)).unwrap_or(rest.len())
        };
        position = start + length;
        let word = &rest[..length];
        let is_lower = word.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit());
        Some(match text {
            Cow::Borrowed(original) if is_lower => Cow::Borrowed(&original[start..position]),
            _ => Cow::Owned(word.to_lowercase()),
        })
    })
}

/// NFC rather than NFD, in which an accent is no letter and would split its word.
fn composed(text: &str) -> Cow<'_, str> {
    ComposingNormalizerBorrowed::new_nfc().normalize(text)
}

fn is_unspaced(c: char) -> bool {
    matches!(c, '\u{3040}'..='\u{30ff}' | '\u{3400}'..='\u{9fff}')
}

pub(crate) fn is_stop_word(word: &str) -> bool {
    word.len() <= 4 && STOP_WORDS.contains(&word)
}

/// Strips the endings by which an English plural differs from its singular.
pub(crate) fn stem(word: &str) -> &str {
    if !word.ends_with(['s', 'e', 'y']) {
        return word;
    }
    let strip = |ending, shortest| word.strip_suffix(ending).filter(|stem| stem.len() >= shortest);
    let regular = || strip("s", 3).filter(|stem| !stem.ends_with('s'));
    let irregular = ["ies", "ie", "y"].into_iter().find_map(|ending| strip(ending, 4));
    irregular.or_else(regular).unwrap_or(word)
}

/// A package name in the form in which names are compared and sorted.
pub fn fold_name(name: &str) -> String {
    composed(name.trim_start_matches('@')).to_lowercase().replace(['_', '.', ' ', '\n'], "-")
}

/// The form in which filter values are compared: lower case, with `-` for spaces.
pub fn slug(label: &str) -> String {
    let label = composed(label);
    let parts = label.split(|c: char| c.is_whitespace() || c.is_control());
    parts.filter(|part| !part.is_empty()).collect::<Vec<_>>().join("-").to_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn splits_at_punctuation_and_ideographs() {
        let found: Vec<_> = words("\u{feff}HTTP/2 Über_x\r\njson解析").collect();
        assert_eq!(found, ["http", "2", "über", "x", "json", "解", "析"]);
    }

    #[test]
    fn composition_makes_no_difference() {
        let text = "U\u{308}ber cafe\u{301}s now";
        assert_eq!(words(text).collect::<Vec<_>>(), ["über", "cafés", "now"]);
        assert_eq!([fold_name(text), slug(text)], ["über-cafés-now"; 2]);
    }

    #[test]
    fn plural_and_singular_share_a_stem() {
        let singular = ["parser", "library", "cookie", "key"];
        assert_eq!(["parsers", "libraries", "cookies", "keys"].map(stem), singular.map(stem));
        assert_eq!(["tls", "class", "ruby"].map(stem), ["tls", "class", "ruby"]);
    }
}
