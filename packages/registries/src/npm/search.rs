//! `GET /-/v1/search`, with the fields that npm's registry API documents.

use coffer_package_types::SearchResults;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::hosted::Hosted;
use super::normalize::normalize;
use crate::failure::Failure;
use crate::json;
use crate::record::{Record, Summary, Version};
use crate::search::SearchRequest;
use crate::service::{Answer, Call};
use crate::text::{cut, iso};

/// A summary is read for every hit, so it keeps only so many keywords, and bytes of each text.
const KEYWORDS_MAX: usize = 100;
const TEXT_MAX: usize = 500;

/// What the summary of an npm package has beside name, version and description.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Details {
    keywords: Vec<String>,
    date: String,
    links: Links,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    author: Option<Author>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    license: Option<String>,
    publisher: User,
    maintainers: Vec<User>,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct Links {
    /// The package in this repository. It depends on the request, so it is never stored.
    #[serde(skip_serializing_if = "Option::is_none")]
    npm: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    homepage: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    repository: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    bugs: Option<String>,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct Author {
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    email: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    url: Option<String>,
}

#[derive(Default, Serialize, Deserialize)]
struct User {
    username: String,
    /// Empty: users of Coffer have no address.
    email: String,
}

impl User {
    fn named(name: &str) -> Self {
        Self { username: name.to_owned(), email: String::new() }
    }
}

impl Details {
    pub(super) fn of(record: &Record, latest: &Version) -> Self {
        let mut manifest = json::fields_of(latest.details.as_deref());
        // A manifest that an earlier Coffer stored may not be normalized yet.
        normalize(&mut manifest, &record.name, &latest.version);
        let field = |name| json::field::<Value>(&manifest, name).unwrap_or_default();
        let text = |value: &Value| value.as_str().map(|it| cut(it, TEXT_MAX).to_owned());
        let (keywords, author) = (field("keywords"), field("author"));
        let keywords = keywords.as_array().into_iter().flatten().filter_map(text);
        let repository = text(&field("repository")["url"]);
        let browsable = repository.as_deref().and_then(Hosted::parse).map(|it| it.web_url());
        Self {
            keywords: keywords.take(KEYWORDS_MAX).collect(),
            date: iso(latest.published, true),
            links: Links {
                npm: None,
                homepage: text(&field("homepage")),
                repository: browsable.or(repository),
                bugs: text(&field("bugs")["url"]),
            },
            author: author.is_object().then(|| Author {
                name: text(&author["name"]),
                email: text(&author["email"]),
                url: text(&author["url"]),
            }),
            license: text(&field("license")),
            publisher: User::named(&latest.by),
            maintainers: super::packument::maintainers(record, latest).map(User::named).collect(),
        }
    }
}

pub(super) async fn search(call: &Call<'_>) -> Result<Answer, Failure> {
    let reader = call.asker.read(None)?;
    let request = SearchRequest {
        query: call.parameter("text").unwrap_or_default(),
        is_lenient: true,
        offset: call.count("from")?.unwrap_or(0),
        limit: call.count("size")?.unwrap_or(20).min(250),
        ..SearchRequest::default()
    };
    let SearchResults { hits, total } = crate::search::search(&call.asker, &request).await?;
    let url = call.url();
    let mut objects = Vec::new();
    for found in hits {
        let summary = call.asker.current_summary(&reader, &found.package).await?;
        objects.extend(summary.map(|summary| hit(&summary, found.score, &url)));
    }
    let time = iso(call.asker.sent.time, true);
    call.json_listing(&json!({"objects": objects, "total": total, "time": time})).await
}

fn hit(summary: &Summary, score: u32, url: &str) -> Value {
    let Summary { name, latest, description, details, .. } = summary;
    let details = details.as_deref().and_then(|it| serde_json::from_str(it.get()).ok());
    let mut details: Details = details.unwrap_or_default();
    details.links.npm = Some(format!("{url}/{name}"));
    let scope = name.strip_prefix('@').and_then(|rest| rest.split('/').next());
    let mut package = json!(details);
    package["name"] = json!(name);
    package["scope"] = json!(scope.unwrap_or("unscoped"));
    package["version"] = json!(latest);
    package["description"] = json!(description);
    // npm's scores are between 0 and 1.
    let score = f64::from(score) / (f64::from(score) + 500.0);
    // Clients require these members. Coffer does not rate packages, so all rate the same.
    let detail = json!({"quality": 1, "popularity": 1, "maintenance": 1});
    json!({"package": package, "score": {"final": score, "detail": detail}, "searchScore": score})
}
