//! The index: a file for each crate, a line of JSON for each version.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::json::Marked;
use crate::record::Record;
use crate::text::iso;

type Features = BTreeMap<String, Vec<String>>;

/// What cargo says about a version that it publishes.
#[derive(Deserialize)]
pub(super) struct Sent {
    pub(super) name: String,
    pub(super) vers: String,
    #[serde(default)]
    pub(super) deps: Vec<SentDependency>,
    #[serde(default)]
    features: Features,
    pub(super) links: Option<String>,
    rust_version: Option<String>,
    pub(super) description: Option<String>,
    pub(super) readme: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct SentDependency {
    pub(super) name: String,
    pub(super) version_req: String,
    #[serde(default)]
    features: Vec<String>,
    #[serde(default)]
    optional: bool,
    default_features: Option<bool>,
    target: Option<String>,
    pub(super) kind: Option<String>,
    /// `None` is this registry, as in the index.
    registry: Option<String>,
    pub(super) explicit_name_in_toml: Option<String>,
}

/// The fields of a line that never change. They are the details of a version.
#[derive(Serialize)]
pub(super) struct Line {
    deps: Vec<Dependency>,
    features: Features,
    /// Those in a syntax that old versions of cargo cannot read.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    features2: Features,
    #[serde(skip_serializing_if = "Option::is_none")]
    links: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    rust_version: Option<String>,
    v: u8,
}

#[derive(Serialize)]
struct Dependency {
    name: String,
    req: String,
    features: Vec<String>,
    optional: bool,
    default_features: bool,
    target: Option<String>,
    kind: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    registry: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    package: Option<String>,
}

impl From<Sent> for Line {
    fn from(sent: Sent) -> Self {
        let deps = sent.deps.into_iter().map(|sent| Dependency {
            package: sent.explicit_name_in_toml.is_some().then(|| sent.name.clone()),
            name: sent.explicit_name_in_toml.unwrap_or(sent.name),
            req: sent.version_req,
            features: sent.features,
            optional: sent.optional,
            default_features: sent.default_features.unwrap_or(true),
            target: sent.target,
            kind: sent.kind.unwrap_or_else(|| "normal".to_owned()),
            registry: sent.registry,
        });
        let is_new = |value: &String| value.starts_with("dep:") || value.contains("?/");
        let (features2, features): (Features, _) =
            sent.features.into_iter().partition(|(_, values)| values.iter().any(is_new));
        let (links, rust_version) = (sent.links, sent.rust_version);
        let v = if features2.is_empty() { 1 } else { 2 };
        Self { deps: deps.collect(), features, features2, links, rust_version, v }
    }
}

/// Where the file of a crate lies. Names are ASCII.
pub(super) fn path(name: &str) -> String {
    let name = name.to_ascii_lowercase();
    match name.len() {
        len @ 0..=2 => format!("index/{len}/{name}"),
        3 => format!("index/3/{}/{name}", &name[..1]),
        _ => format!("index/{}/{}/{name}", &name[..2], &name[2..4]),
    }
}

pub(super) fn render(record: &Record) -> Vec<u8> {
    let mut out = Marked::default();
    for version in &record.versions {
        let details = version.details.as_ref().map_or("{}", |details| details.get());
        out.text("{").field("name", &record.name).field("vers", &version.version);
        out.text(",").text(details.get(1..details.len() - 1).unwrap_or_default());
        out.field("cksum", &version.files.first().map(|file| &file.sha256));
        out.field("yanked", &version.yanked.is_some());
        out.field("pubtime", &iso(version.published, false)).text("}\n");
    }
    out.finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_renamed_dependency_and_new_features_are_written_as_the_index_has_them() {
        let sent = r#"{"name":"a","vers":"1.0.0","features":{"x":["dep:b"],"y":["x"]},"deps":[
            {"name":"real","version_req":"^1","explicit_name_in_toml":"b","optional":true}]}"#;
        let line = Line::from(serde_json::from_str::<Sent>(sent).expect("valid"));
        let expected = r#"{"deps":[{"name":"b","req":"^1","features":[],"optional":true,"default_features":true,"target":null,"kind":"normal","package":"real"}],"features":{"y":["x"]},"features2":{"x":["dep:b"]},"v":2}"#;
        assert_eq!(crate::json::raw(&line).get(), expected);
        let paths = ["index/1/a", "index/2/ab", "index/3/a/abc", "index/ab/_d/ab_de"];
        assert_eq!(["a", "aB", "abc", "Ab_de"].map(path), paths);
    }
}
