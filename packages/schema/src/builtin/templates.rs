//! The six templates. Each loads unchanged when it is added to the default schema.

/// The part of a schema that a template adds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TemplateKind {
    /// One route.
    Route,
    /// One entity.
    Entity,
    /// One blob store.
    BlobStore,
    /// One scope.
    AuthScope,
    /// Several routes, with the documents and events that they need.
    Pipeline,
    /// One upstream.
    Upstream,
}

impl TemplateKind {
    /// Its name in commands and URLs.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Route => "route",
            Self::Entity => "entity",
            Self::BlobStore => "blob-store",
            Self::AuthScope => "auth-scope",
            Self::Pipeline => "pipeline",
            Self::Upstream => "upstream",
        }
    }

    /// The kind with this name.
    pub fn from_name(name: &str) -> Option<Self> {
        TEMPLATES.iter().map(|template| template.kind).find(|kind| kind.name() == name)
    }
}

/// A JSON fragment to fill in and add to a schema.
#[derive(Clone, Copy, Debug)]
pub struct SchemaTemplate {
    /// What it adds.
    pub kind: TemplateKind,
    /// A heading.
    pub title: &'static str,
    /// One sentence about it.
    pub description: &'static str,
    /// The fragment.
    pub json: &'static str,
}

/// All templates.
pub const TEMPLATES: [SchemaTemplate; 6] = [
    SchemaTemplate {
        kind: TemplateKind::Route,
        title: "Route",
        description: "A route that reads a document and returns part of it as JSON.",
        json: include_str!("templates/route.json"),
    },
    SchemaTemplate {
        kind: TemplateKind::Entity,
        title: "Entity",
        description: "Named fields with their normalizers and constraints.",
        json: include_str!("templates/entity.json"),
    },
    SchemaTemplate {
        kind: TemplateKind::BlobStore,
        title: "Blob store",
        description: "Another place for blobs, with its own layout and size limits.",
        json: include_str!("templates/blob-store.json"),
    },
    SchemaTemplate {
        kind: TemplateKind::AuthScope,
        title: "Scope",
        description: "A set of storage operations, and the policy actions that grant it.",
        json: include_str!("templates/auth-scope.json"),
    },
    SchemaTemplate {
        kind: TemplateKind::Pipeline,
        title: "Pipelines",
        description: "Three patterns: a cached read, a transactional write and a proxy fallback.",
        json: include_str!("templates/pipeline.json"),
    },
    SchemaTemplate {
        kind: TemplateKind::Upstream,
        title: "Upstream",
        description: "A server for proxy.fetch, with authentication, retries and a health check.",
        json: include_str!("templates/upstream.json"),
    },
];
