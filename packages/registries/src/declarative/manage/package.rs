//! A package whose name has been normalized by the schema, as its routes would do it.

use std::sync::Arc;

use coffer_repo_schema::value::Fields;
use coffer_repo_schema::{DocumentId, Packages, Schema, TagDocument, Value};

use crate::declarative::data::View;
use crate::declarative::data::packages::{self, Version};
use crate::declarative::loaded::Loaded;
use crate::failure::{Failure, Kind, quoted};
use crate::store::Reader;

/// How many version documents are in memory at once. Each can have 1 MiB.
pub(super) const VERSIONS_PER_PAGE: usize = 25;

/// A valid package name. The package need not exist.
pub(super) struct Package<'l> {
    pub(super) loaded: &'l Arc<Loaded>,
    pub(super) layout: &'l Packages,
    /// The normalized name, on which policies decide.
    pub(super) name: String,
    name_fields: Fields,
}

/// The `packages` section of a schema.
pub(super) fn layout(schema: &Schema) -> Result<&Packages, Failure> {
    let message = "the schema does not say what a package is: add a `packages` section to it";
    schema.packages.as_ref().ok_or_else(|| Failure::new(Kind::Conflict, message))
}

impl<'l> Package<'l> {
    pub(super) fn new(loaded: &'l Arc<Loaded>, name: &str) -> Result<Self, Failure> {
        let layout = layout(&loaded.schema)?;
        let malformed = || {
            let form = layout.name_fields.join("/").to_uppercase();
            Failure::invalid(format!("a package is named {form}, not {}", quoted(name)))
        };
        let parts = layout.split_name(name).ok_or_else(malformed)?;
        let mut fields: Fields =
            layout.name_fields.iter().cloned().zip(parts.into_iter().map(Value::from)).collect();
        normalize(&loaded.schema, layout, &mut fields)?;
        let parts = layout.name_fields.iter().filter_map(|field| fields.get(field)?.to_text());
        let name = parts.collect::<Vec<_>>().join("/");
        // A normalizer may have emptied a part, or put a slash into it.
        layout.split_name(&name).ok_or_else(malformed)?;
        Ok(Self { loaded, layout, name, name_fields: fields })
    }

    pub(super) fn tag_layout(&self) -> Result<&'l TagDocument, Failure> {
        let message = "the schema has no tags: add `tags` to its `packages` section";
        self.layout.tags.as_ref().ok_or_else(|| Failure::new(Kind::Conflict, message))
    }

    /// The key fields of a version. An empty variant is left out.
    pub(super) fn version_fields(&self, version: &str, variant: &str) -> Result<Fields, Failure> {
        let versions = &self.layout.versions;
        let mut fields = self.name_fields.clone();
        fields.insert(versions.version_field.clone(), version.into());
        match &versions.variant_field {
            _ if variant.is_empty() => {}
            Some(field) => drop(fields.insert(field.clone(), variant.into())),
            None => return Err(Failure::invalid("versions have no variants in this repository")),
        }
        normalize(&self.loaded.schema, self.layout, &mut fields)?;
        Ok(fields)
    }

    /// The key fields of a tag.
    pub(super) fn tag_fields(&self, tag: &str) -> Result<Fields, Failure> {
        let mut fields = self.name_fields.clone();
        fields.insert(self.tag_layout()?.tag_field.clone(), tag.into());
        normalize(&self.loaded.schema, self.layout, &mut fields)?;
        Ok(fields)
    }

    /// The key of the document with these key fields.
    pub(super) fn key(&self, document: DocumentId, fields: &Fields) -> Result<String, Failure> {
        let key = self.loaded.schema[document].key.eval_key(fields);
        key.map_err(|error| Failure::invalid(error.to_string()))
    }

    /// What a version means without a variant: the artifact that has none, or else its only one.
    pub(super) async fn default_variant(
        &self,
        reader: &Reader,
        version: &str,
    ) -> Result<Version, Failure> {
        let fields = self.version_fields(version, "")?;
        let wanted = fields[&self.layout.versions.version_field].to_text().unwrap_or_default();
        let (view, mut after) = (View::new(reader, self.loaded), None);
        let (mut found, mut count) = (None, 0);
        loop {
            let page = packages::versions(view, &self.name, after.as_deref(), VERSIONS_PER_PAGE);
            let (page, count_before) = (page.await?, count);
            for entry in page.versions.into_iter().filter(|entry| entry.version == wanted) {
                if entry.variant.is_empty() {
                    return Ok(entry);
                }
                (found, count) = (Some(entry), count + 1);
            }
            after = page.next;
            // The variants of a version are adjacent, so a page without any ends the search.
            if after.is_none() || (count > 0 && count == count_before) {
                break;
            }
        }
        if count > 1 {
            let message = format!("version {wanted} has {count} variants: name one");
            return Err(Failure::invalid(format!("{message}, as in {wanted}/VARIANT")));
        }
        let missing = || format!("{} has no version {}", self.name, quoted(version));
        found.ok_or_else(|| Failure::not_found(missing()))
    }
}

fn normalize(schema: &Schema, layout: &Packages, fields: &mut Fields) -> Result<(), Failure> {
    let entity = &schema[layout.entity].entity;
    let checked = entity.normalize(fields).and_then(|()| entity.validate(fields));
    checked.map_err(|error| Failure::invalid(error.to_string()))
}
