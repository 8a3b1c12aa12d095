//! Adds a filled-in template to a schema document. The result still has to be compiled.

use super::outline::{Member, Node};
use super::templates::TemplateKind;
use crate::model::Schema;

/// Where the parts of a pipeline template go. Each part has the shape of its section.
const PIPELINE_PARTS: [(&str, &str); 5] = [
    ("documents", "storage.documents"),
    ("events", "events.types"),
    ("apply", "replication.replay.apply_pipelines"),
    ("apply_pipelines", "replication.apply_pipelines"),
    ("routes", "api.routes"),
];

/// Why a template could not be added.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AddError {
    /// The schema or the template is not a JSON object of an acceptable size.
    #[error("the {input} cannot be read: {reason}")]
    Unreadable {
        /// "schema" or "template".
        input: &'static str,
        /// What is wrong with it.
        reason: String,
    },
    /// The template has no name.
    #[error(r#"the template needs a "name" that is a string"#)]
    Unnamed,
    /// A pipeline template has an unknown part.
    #[error(
        "a pipeline template has no part '{0}'; use routes, documents, events, apply and \
         apply_pipelines"
    )]
    UnknownPart(String),
    /// The section already has an item of this name.
    #[error("'{section}' already has '{name}'; choose another name, or edit the schema")]
    Exists {
        /// The section of the schema.
        section: &'static str,
        /// The name.
        name: String,
    },
    /// An object was given for an array, or the reverse.
    #[error("'{0}' has different types in the schema and the template")]
    WrongType(&'static str),
}

/// Returns `document` with `fragment`, a filled-in template, added. Nothing is replaced, and the
/// order of members is kept.
pub fn add(document: &[u8], kind: TemplateKind, fragment: &[u8]) -> Result<Vec<u8>, AddError> {
    let mut root = Node::Object(read(document, "schema")?);
    let fragment = read(fragment, "template")?;
    let item = |members| Node::Array(vec![Node::Object(members)]);
    match kind {
        TemplateKind::Route => extend(&mut root, "api.routes", item(fragment))?,
        TemplateKind::AuthScope => extend(&mut root, "auth.scopes", item(fragment))?,
        TemplateKind::Entity => extend(&mut root, "entities", keyed_by_name(fragment)?)?,
        TemplateKind::BlobStore => {
            extend(&mut root, "storage.blob_stores", keyed_by_name(fragment)?)?;
        }
        TemplateKind::Upstream => extend(&mut root, "upstreams", keyed_by_name(fragment)?)?,
        TemplateKind::Pipeline => {
            for Member { name, value } in fragment {
                match PIPELINE_PARTS.iter().find(|(part, _)| *part == name) {
                    Some((_, section)) => extend(&mut root, section, value)?,
                    None if matches!(name.as_str(), "description" | "comment" | "examples") => {}
                    None => return Err(AddError::UnknownPart(name)),
                }
            }
        }
    }
    Ok(root.to_text().into_bytes())
}

fn read(json: &[u8], input: &'static str) -> Result<Vec<Member>, AddError> {
    let unreadable = |reason: String| AddError::Unreadable { input, reason };
    if json.len() > Schema::MAX_BYTES {
        return Err(unreadable(format!("it is larger than {} bytes", Schema::MAX_BYTES)));
    }
    match Node::parse(json).map_err(|error| unreadable(error.to_string()))? {
        Node::Object(members) => Ok(members),
        _ => Err(unreadable("it is not a JSON object".to_owned())),
    }
}

/// Turns `{"name": "x", …}` into `{"x": {…}}`.
fn keyed_by_name(mut members: Vec<Member>) -> Result<Node, AddError> {
    let at = members.iter().position(|member| member.name == "name").ok_or(AddError::Unnamed)?;
    let Node::Scalar(serde_json::Value::String(name)) = members.remove(at).value else {
        return Err(AddError::Unnamed);
    };
    Ok(Node::Object(vec![Member { name, value: Node::Object(members) }]))
}

/// Appends the items or members of `addition` to `section`, which is created if it is missing.
fn extend(root: &mut Node, section: &'static str, addition: Node) -> Result<(), AddError> {
    let mut target = root;
    let mut names = section.split('.').peekable();
    while let Some(name) = names.next() {
        let Node::Object(members) = target else { return Err(AddError::WrongType(section)) };
        let at = members.iter().position(|member| member.name == name).unwrap_or_else(|| {
            let is_array = names.peek().is_none() && matches!(addition, Node::Array(_));
            let value = if is_array { Node::Array(Vec::new()) } else { Node::Object(Vec::new()) };
            members.push(Member { name: name.to_owned(), value });
            members.len() - 1
        });
        target = &mut members[at].value;
    }
    match (target, addition) {
        (Node::Array(items), Node::Array(more)) => items.extend(more),
        (Node::Object(members), Node::Object(more)) => {
            let taken: std::collections::BTreeSet<&str> =
                members.iter().map(|old| old.name.as_str()).collect();
            if let Some(new) = more.iter().find(|new| taken.contains(new.name.as_str())) {
                return Err(AddError::Exists { section, name: new.name.clone() });
            }
            members.extend(more);
        }
        _ => return Err(AddError::WrongType(section)),
    }
    Ok(())
}
