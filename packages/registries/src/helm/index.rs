//! `index.yaml` of hosted repositories, caches and groups. It is written as JSON, which is valid YAML,
//! and which Helm parses faster.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::chart::{Chart, parse_yaml};
use crate::cache::{Cache, Fetch, INDEX, Item, List, Listed};
use crate::checksum::Checksum;
use crate::facts::FileFacts;
use crate::failure::Failure;
use crate::index::{Build, Files, Hosted, IndexFile, Inputs};
use crate::json;
use crate::service::Answer;
use crate::text::iso;

pub(super) const NAME: &str = "index.yaml";

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Index<T> {
    api_version: String,
    entries: Option<BTreeMap<String, T>>,
}

/// A chart if it can be installed. The others are dropped at once, so that they take no memory.
#[derive(Deserialize)]
#[serde(from = "Option<Chart>")]
struct Usable(Option<Box<Chart>>);

impl From<Option<Chart>> for Usable {
    fn from(chart: Option<Chart>) -> Self {
        Self(chart.filter(|it| it.has_valid_names() && it.urls.is_some()).map(Box::new))
    }
}

fn parse(bytes: &[u8]) -> Option<Vec<Chart>> {
    let entries = parse_yaml::<Index<Option<Vec<Usable>>>>(bytes).ok()?.entries.unwrap_or_default();
    Some(entries.into_values().flatten().flatten().filter_map(|it| Some(*it.0?)).collect())
}

pub(super) fn upstream(cache: &Cache) -> Result<Fetch, Failure> {
    let fetch = cache.fetch(Item::list(INDEX, NAME), NAME)?;
    Ok(Fetch { is_required: true, ..fetch.validated(|bytes| parse(bytes).is_some()) })
}

pub(crate) fn catalog(bytes: &[u8]) -> Option<Vec<Listed>> {
    let entries = |chart: Chart| {
        let (key, url, published) =
            (chart.path(), chart.urls.as_ref()?.first()?.clone(), chart.published());
        let checksum =
            chart.digest.and_then(|it| Checksum::new("sha256", it.trim_start_matches("sha256:")));
        Some([
            Listed {
                key: format!("{key}.prov"),
                url: format!("{url}.prov"),
                checksum: None,
                published,
            },
            Listed { key, url, checksum, published },
            Listed { key: chart.name, ..Listed::default() },
        ])
    };
    Some(parse(bytes)?.into_iter().filter_map(entries).flatten().collect())
}

pub(super) async fn serve(inputs: Inputs<'_>) -> Result<Answer, Failure> {
    let mut lists = Vec::new();
    for cache in &inputs.caches {
        lists.push(cache.list(upstream(cache)?).await?);
    }
    inputs
        .respond(lists.iter().collect(), |hosted| Box::pin(prepare(hosted, &inputs.caches, &lists)))
        .await
}

async fn prepare(hosted: Vec<Hosted>, caches: &[Cache], lists: &[List]) -> Result<Build, Failure> {
    let mut upstreams = Vec::new();
    for (cache, list) in caches.iter().zip(lists) {
        upstreams.push((cache.clone(), cache.bytes(list).await?));
    }
    Ok(Box::new(move |selector| {
        let mut entries = BTreeMap::<_, Vec<_>>::new();
        for file in hosted
            .iter()
            .flat_map(|it| it.record.versions.iter().rev())
            .flat_map(|it| &it.files)
            .filter(|it| it.details.is_some())
        {
            let mut chart: Chart = serde_json::from_str(&FileFacts::of(file).entry)
                .map_err(|_| crate::store::foreign(&file.path))?;
            (chart.created, chart.digest, chart.urls) = (
                Some(iso(file.published, true)),
                Some(file.sha256.clone()),
                Some(vec![file.path.clone()]),
            );
            entries.entry(chart.name.clone()).or_default().push(chart);
        }
        for (member, (cache, bytes)) in upstreams.iter().enumerate() {
            for mut chart in parse(bytes).ok_or_else(|| cache.failure("its index is not valid"))? {
                if chart.urls.iter().flatten().next().is_none_or(|it| !it.starts_with("oci://")) {
                    chart.urls = Some(vec![chart.path()]);
                }
                if selector.admits(member, &chart.name, &chart.version, chart.published()) {
                    entries.entry(chart.name.clone()).or_default().push(chart);
                }
            }
        }
        let index = json::raw(&Index { api_version: "v1".to_owned(), entries: Some(entries) });
        // JSON allows these characters, but a YAML parser would reject the whole index.
        let text = index.get().replace(
            |c| {
                matches!(c, '\u{7f}'..='\u{9f}' | '\u{2028}' | '\u{2029}' | '\u{fffe}' | '\u{ffff}')
            },
            " ",
        );
        Ok(Files::from([(NAME.to_owned(), IndexFile::new(text.into_bytes()))]))
    }))
}
