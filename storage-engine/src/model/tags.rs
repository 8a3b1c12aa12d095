//! Tags of versions and buckets, and the limits on them.

use serde::{Deserialize, Serialize};

/// The most characters of a key, in UTF-16 code units.
const KEY_MAX: usize = 128;
/// The most characters of a value, in UTF-16 code units.
const VALUE_MAX: usize = 256;
/// Keys with this prefix are reserved.
const RESERVED_PREFIX: &str = "aws:";

/// A key and its value. Both are case-sensitive.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Tag {
    /// The key; never empty.
    pub key: String,
    /// The value; may be empty.
    pub value: String,
}

/// Tags with distinct keys, sorted by key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tags(Vec<Tag>);

/// Why tags are rejected.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidTags {
    /// There are too many.
    #[error("at most {max} tags are allowed")]
    TooMany {
        /// The limit.
        max: usize,
    },
    /// A key is empty, too long, or has a character that is not allowed.
    #[error("a tag key has 1 to {KEY_MAX} letters, digits, spaces and + - = . _ : / @")]
    Key(String),
    /// A value is too long, or has a character that is not allowed.
    #[error("a tag value has at most {VALUE_MAX} letters, digits, spaces and + - = . _ : / @")]
    Value(Tag),
    /// A key has the reserved prefix.
    #[error("tag keys that begin with {RESERVED_PREFIX} are reserved")]
    Reserved(String),
    /// A key occurs twice.
    #[error("the tag key {0:?} occurs more than once")]
    Duplicate(String),
}

impl Tag {
    /// Checks the lengths and characters of key and value.
    pub fn validate(&self) -> Result<(), InvalidTags> {
        if self.key.is_empty() || !is_valid_text(&self.key, KEY_MAX) {
            return Err(InvalidTags::Key(self.key.clone()));
        }
        if self.key.starts_with(RESERVED_PREFIX) {
            return Err(InvalidTags::Reserved(self.key.clone()));
        }
        if !is_valid_text(&self.value, VALUE_MAX) {
            return Err(InvalidTags::Value(self.clone()));
        }
        Ok(())
    }
}

impl Tags {
    /// The most tags of a version.
    pub const OBJECT_MAX: usize = 10;
    /// The most tags of a bucket.
    pub const BUCKET_MAX: usize = 50;

    /// The tags of a version.
    pub fn of_object(tags: Vec<Tag>) -> Result<Self, InvalidTags> {
        Self::new(tags, Self::OBJECT_MAX)
    }

    /// The tags of a bucket.
    pub fn of_bucket(tags: Vec<Tag>) -> Result<Self, InvalidTags> {
        Self::new(tags, Self::BUCKET_MAX)
    }

    fn new(mut tags: Vec<Tag>, max: usize) -> Result<Self, InvalidTags> {
        if tags.len() > max {
            return Err(InvalidTags::TooMany { max });
        }
        tags.iter().try_for_each(Tag::validate)?;
        tags.sort();
        match tags.windows(2).find(|pair| pair[0].key == pair[1].key) {
            Some(pair) => Err(InvalidTags::Duplicate(pair[0].key.clone())),
            None => Ok(Self(tags)),
        }
    }

    /// The value of a key.
    pub fn get(&self, key: &str) -> Option<&str> {
        self.0.iter().find(|tag| tag.key == key).map(|tag| tag.value.as_str())
    }
}

impl std::ops::Deref for Tags {
    type Target = [Tag];

    fn deref(&self) -> &[Tag] {
        &self.0
    }
}

fn is_valid_text(text: &str, max: usize) -> bool {
    let is_allowed = |c: char| {
        c.is_alphanumeric() || (c.is_whitespace() && !c.is_control()) || "+-=._:/@".contains(c)
    };
    text.encode_utf16().count() <= max && text.chars().all(is_allowed)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tag(key: &str, value: &str) -> Tag {
        Tag { key: key.to_owned(), value: value.to_owned() }
    }

    #[test]
    fn tags_are_sorted_and_take_every_legal_character() {
        let tags = Tags::of_object(vec![tag("z +-=._:/@", ""), tag("größe", "大 9")]);
        let tags = tags.expect("valid");
        assert_eq!(tags[0].key, "größe");
        assert_eq!(tags.get("z +-=._:/@"), Some(""));
        assert_eq!(tags.get("Größe"), None);
    }

    #[test]
    fn limits_are_enforced() {
        let numbered = |count| (0..count).map(|n| tag(&format!("k{n}"), "v")).collect::<Vec<_>>();
        assert!(Tags::of_object(numbered(10)).is_ok());
        assert_eq!(Tags::of_object(numbered(11)), Err(InvalidTags::TooMany { max: 10 }));
        assert_eq!(Tags::of_bucket(numbered(51)), Err(InvalidTags::TooMany { max: 50 }));
        assert_eq!(tag(&"é".repeat(128), &"é".repeat(256)).validate(), Ok(()));
        for key in ["", &"k".repeat(129), "a\nb", "a<b", "a*"] {
            assert_eq!(tag(key, "").validate(), Err(InvalidTags::Key(key.to_owned())));
        }
        assert!(matches!(tag("k", &"v".repeat(257)).validate(), Err(InvalidTags::Value(_))));
        assert!(matches!(tag("aws:k", "").validate(), Err(InvalidTags::Reserved(_))));
        let twice = Tags::of_object(vec![tag("k", "1"), tag("j", ""), tag("k", "2")]);
        assert_eq!(twice, Err(InvalidTags::Duplicate("k".to_owned())));
    }
}
