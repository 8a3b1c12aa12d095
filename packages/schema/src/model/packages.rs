//! How a schema's documents map to the store's notion of packages, versions and tags.
//!
//! Access policies, search, retention and the console all work on packages, whatever the format.

use super::id::{DocumentId, EntityId, EventTypeId, IndexId, RouteId};
use crate::value::Value;

/// The `packages` section, declared or inferred.
#[derive(Debug)]
pub struct Packages {
    /// The entity that normalizes and validates `name_fields`.
    pub entity: EntityId,
    /// A package's name is these fields joined by `/`. Never empty.
    pub name_fields: Vec<String>,
    /// Where versions are.
    pub versions: VersionDocument,
    /// Where tags are.
    pub tags: Option<TagDocument>,
    /// The route that publishes a version. Its path has only key fields of the version document.
    pub publish_route: Option<RouteId>,
    /// The route that downloads a version. Its path has only key fields of the version document.
    pub fetch_route: Option<RouteId>,
    /// The route that sets a tag. Its path has only key fields of the tag document.
    pub tag_route: Option<RouteId>,
    /// The event that records the deletion of a version. Its payload is the version document's
    /// key fields, `at` and `by`.
    pub deletion_event: Option<EventTypeId>,
    /// The event that records the deletion of a tag. Its payload is the tag document's key
    /// fields, `at` and `by`.
    pub tag_deletion_event: Option<EventTypeId>,
}

/// The document type that describes one variant of one version.
///
/// Its key fields are the name fields, then `version_field`, then `variant_field` if there is one.
#[derive(Debug)]
pub struct VersionDocument {
    /// The document type.
    pub document: DocumentId,
    /// An index whose first key has the name fields as `fields` and sorts by `version_field`.
    pub index: Option<IndexId>,
    /// The member that holds the version.
    pub version_field: String,
    /// The member that tells the files of one version apart.
    pub variant_field: Option<String>,
    /// The member that holds the blob's digest.
    pub digest_field: String,
    /// The member that holds the blob's size. This and the following may be absent from a value.
    pub size_field: String,
    /// The member that holds the time of publishing.
    pub time_field: String,
    /// The member that names the publisher.
    pub author_field: String,
    /// The member that holds the description.
    pub description_field: String,
    /// The member that holds the labels, as an object.
    pub labels_field: String,
}

/// The document type that describes one tag. Its key fields are the name fields, then `tag_field`.
#[derive(Debug)]
pub struct TagDocument {
    /// The document type.
    pub document: DocumentId,
    /// An index of the tags.
    pub index: Option<IndexId>,
    /// The member that holds the tag's name.
    pub tag_field: String,
    /// The member that holds the key of the version document.
    pub target_field: String,
    /// The member that holds the time of the last change. It may be absent from a value.
    pub time_field: String,
    /// The member that names the author of the last change. It may be absent from a value.
    pub author_field: String,
    /// The member of the tag route's JSON body that names the version.
    pub version_argument: String,
    /// The member of the tag route's JSON body that names the variant.
    pub variant_argument: String,
}

impl Packages {
    /// The package that a document or an index row names, if it has all the name fields.
    /// Numbers count as their text, as they do in keys and paths.
    pub fn name_of(&self, value: &Value) -> Option<String> {
        let parts = self.name_fields.iter().map(|field| value.get(field)?.to_text());
        Some(parts.collect::<Option<Vec<_>>>()?.join("/"))
    }

    /// The package named by the fields that `field` looks up, if it finds them all.
    pub fn name_from<'a>(&self, field: impl Fn(&str) -> Option<&'a str>) -> Option<String> {
        let parts: Option<Vec<&str>> = self.name_fields.iter().map(|name| field(name)).collect();
        Some(parts?.join("/"))
    }

    /// Splits a package name into the values of `name_fields`, if it has the right number of them.
    pub fn split_name<'a>(&self, package: &'a str) -> Option<Vec<&'a str>> {
        let parts: Vec<&str> = package.split('/').collect();
        (parts.len() == self.name_fields.len() && !parts.contains(&"")).then_some(parts)
    }
}
