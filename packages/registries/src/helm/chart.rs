//! `Chart.yaml`, which with a few more fields is also an entry of `index.yaml`.

use std::collections::BTreeMap;

use coffer_types::Timestamp;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::facts::{FileFacts, PackageFacts};
use crate::json;
use crate::text::{is_word, parse_time};

/// Bounds the memory of an index. A chart takes about 70.
const NODES_MAX: usize = 4_000_000;

/// Its fields have types, so that `appVersion: 1.10` stays a text.
#[derive(Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Chart {
    pub(super) name: String,
    pub(super) version: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) api_version: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) app_version: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) kube_version: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) r#type: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) description: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) home: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) icon: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) created: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) digest: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) deprecated: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) keywords: Option<Vec<Option<String>>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) sources: Option<Vec<Option<String>>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) urls: Option<Vec<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) annotations: Option<BTreeMap<String, Option<String>>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) maintainers: Option<Vec<Option<Named>>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) dependencies: Option<Vec<Option<Named>>>,
}

/// A maintainer or a dependency.
#[derive(Serialize, Deserialize)]
pub(super) struct Named {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) email: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) url: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) version: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) repository: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) alias: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) condition: Option<String>,
}

/// The library's limits on aliases and depth stay. The caller has limited the size.
pub(super) fn parse_yaml<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, String> {
    let text = coffer_types::text_file::decode(bytes).map_err(|error| error.to_string())?;
    let mut options = serde_saphyr::Options::default();
    options.with_snippet = false;
    if let Some(budget) = &mut options.budget {
        let most = 4 * text.len() + 1_000;
        (budget.max_events, budget.max_nodes, budget.max_total_scalar_bytes) =
            (most, most.min(NODES_MAX), most);
        budget.enforce_alias_anchor_ratio = false;
    }
    serde_saphyr::from_str_with_options(&text, options)
        .map_err(|error| format!("{:.200}", error.to_string()))
}

impl Chart {
    pub(super) fn has_valid_names(&self) -> bool {
        is_word(&self.name, "._-") && is_word(&self.version, ".+-")
    }

    pub(super) fn file_name(&self) -> String {
        format!("{}-{}.tgz", self.name, self.version)
    }

    /// With a directory for the name, because both it and the version may have hyphens.
    pub(super) fn path(&self) -> String {
        format!("charts/{}/{}", self.name, self.file_name())
    }

    pub(super) fn published(&self) -> Option<Timestamp> {
        parse_time(self.created.as_ref()?)
    }

    pub(super) fn facts(self) -> FileFacts {
        let entry = json::raw(&self).to_string();
        let package = PackageFacts {
            keywords: self.keywords.into_iter().flatten().flatten().collect(),
            authors: self
                .maintainers
                .into_iter()
                .flatten()
                .flatten()
                .filter_map(|it| it.name)
                .collect(),
            homepage: self.home,
            source: self.sources.into_iter().flatten().flatten().next(),
            ..PackageFacts::default()
        };
        let dependencies = self
            .dependencies
            .into_iter()
            .flatten()
            .flatten()
            .filter_map(|it| Some((it.name?, it.version.unwrap_or_default())));
        FileFacts { package, dependencies: dependencies.collect(), entry }
    }
}
