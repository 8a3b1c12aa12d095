//! Reading, checking and replacing schemas. A schema travels as text, so that its bytes, the order
//! of its keys and any duplicate keys reach the loader unchanged.

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

/// Gets the schema of a declarative repository.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetSchema {}

/// The schema of a repository.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct StoredSchema {
    /// The schema, exactly as it was loaded.
    pub document: String,
    /// Identifies this revision, for `ifMatch` of `LoadSchema`.
    pub etag: String,
    /// When it was loaded.
    pub stored_at: Timestamp,
    /// Findings that did not prevent loading.
    pub warnings: Vec<SchemaProblem>,
}

/// Replaces the schema of a repository. An invalid schema changes nothing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct LoadSchema {
    /// The text of the schema.
    pub document: String,
    /// Fail with `changed-meanwhile` unless the stored schema has this `etag`.
    #[serde(default)]
    pub if_match: Option<String>,
}

/// Checks a schema without storing it. An invalid schema is a successful response.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CheckSchema {
    /// The text of the schema.
    pub document: String,
}

/// The result of checking a schema.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct SchemaReport {
    /// Whether it passes all checks.
    pub valid: bool,
    /// The result for each category of checks.
    pub categories: Vec<CheckCategory>,
    /// Why it is invalid.
    pub problems: Vec<SchemaProblem>,
    /// Findings that do not prevent loading.
    pub warnings: Vec<SchemaProblem>,
}

/// The result for one category of checks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct CheckCategory {
    /// The name of the category.
    pub name: String,
    /// Whether its checks ran. They cannot if the document is not readable.
    pub checked: bool,
    /// Whether all its checks passed.
    pub passed: bool,
}

/// A finding in a schema.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct SchemaProblem {
    /// The id of the check.
    pub check: String,
    /// The JSON path of the offending value.
    pub path: String,
    /// What is wrong.
    pub message: String,
    /// How to fix it.
    pub remedy: String,
}

/// Lists the templates for parts of a schema.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListSchemaTemplates {}

/// The templates, and the schema of new repositories.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct SchemaTemplates {
    /// The templates.
    pub templates: Vec<SchemaTemplate>,
    /// The text of the default schema.
    pub default_schema: String,
}

/// A template for a part of a schema.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct SchemaTemplate {
    /// Its name, for `kind` of `MergeSchemaTemplate`.
    pub kind: String,
    /// What it adds.
    pub description: String,
    /// Its text, to be filled in.
    pub document: String,
}

/// Merges a filled template into a schema and checks the result. Nothing is stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct MergeSchemaTemplate {
    /// The text of the schema.
    pub document: String,
    /// The name of the template.
    pub kind: String,
    /// The text of the filled template.
    pub fragment: String,
}

/// A schema with a template merged in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct MergedSchema {
    /// The text of the new schema.
    pub document: String,
    /// The result of checking it.
    pub report: SchemaReport,
}

/// Gets the OpenAPI document of a repository's own routes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetRepositoryOpenApi {}

/// The OpenAPI document of a repository.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct RepositoryOpenApi {
    /// Its JSON text.
    pub document: String,
}
