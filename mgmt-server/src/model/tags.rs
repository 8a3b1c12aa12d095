//! Converts tags between the JSON types of the API and the validated model.

use coffer_mgmt_api as api;
use coffer_storage_engine::attributes::{InvalidTags, Tag, Tags};

use crate::failure::Failure;

/// Validates the field `tags` with [`Tags::of_bucket`] or [`Tags::of_object`].
pub(crate) fn parse(
    tags: &[api::Tag],
    validate: fn(Vec<Tag>) -> Result<Tags, InvalidTags>,
) -> Result<Tags, Failure> {
    validate(unchecked(tags)).map_err(|error| {
        let field = |key: &str, part: &str| {
            // The last one, so that a duplicate is named and not its original.
            let index = tags.iter().rposition(|tag| tag.key == key).unwrap_or_default();
            format!("tags[{index}].{part}")
        };
        let field = match &error {
            InvalidTags::TooMany { .. } => "tags".to_owned(),
            InvalidTags::Key(key) | InvalidTags::Reserved(key) | InvalidTags::Duplicate(key) => {
                field(key, "key")
            }
            InvalidTags::Value(tag) => field(&tag.key, "value"),
        };
        Failure::invalid_setting(&field, error)
    })
}

pub(super) fn unchecked(tags: &[api::Tag]) -> Vec<Tag> {
    tags.iter().cloned().map(|api::Tag { key, value }| Tag { key, value }).collect()
}

pub(crate) fn shown(tags: &[Tag]) -> Vec<api::Tag> {
    tags.iter().cloned().map(|Tag { key, value }| api::Tag { key, value }).collect()
}
