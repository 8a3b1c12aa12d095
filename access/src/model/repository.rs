//! Repositories of packages: whose they are, where their objects lie, and who may read them. What is
//! in them is not known here.

use std::collections::BTreeMap;
use std::sync::Arc;

use coffer_package_types::layout::DEFAULT_BUCKET;
use coffer_package_types::{CleanupRules, RepositoryKind, Sources};
use coffer_types::{AccountId, BucketName, PackageFormat, RepositoryName, Timestamp};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::model::entry::{Properties, properties};
use crate::model::repository_settings::RepositorySettings;

/// A repository. The order of its fields is on disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Repository {
    /// Its name, which no other repository of the store has.
    pub name: RepositoryName,
    /// The account that owns it, and its bucket.
    pub owner: AccountId,
    /// Which clients it serves.
    pub format: PackageFormat,
    /// The bucket that has its objects.
    pub bucket: BucketName,
    /// What their keys begin with. It ends with a slash.
    pub prefix: String,
    /// When it was created. This tells it from an earlier one of the same name.
    pub created: Timestamp,
    /// What can be changed.
    pub terms: RepositoryTerms,
}

/// What can be changed about a repository. The order of its fields is on disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RepositoryTerms {
    /// Whether everybody may read it.
    pub is_public: bool,
    /// Whether a version may be published again with other bytes.
    pub may_replace: bool,
    /// The most bytes of a file.
    pub largest_file: u64,
    /// Host names at whose root it answers, in lower case.
    pub hosts: Vec<String>,
    /// Its presentation, publishing rules and limits.
    pub settings: RepositorySettings,
    /// Its upstream or its members. The record has them as JSON, after the other fields.
    #[serde(skip)]
    pub sources: Sources,
    /// What it deletes by itself. Stored like the sources.
    #[serde(skip)]
    pub cleanup: CleanupRules,
}

/// A package, or a repository as a whole.
#[derive(Clone, Debug)]
pub struct PackageOf {
    /// The repository.
    pub repository: Arc<Repository>,
    /// The name of the package, in the one spelling that its format has for it.
    pub package: Option<String>,
}

impl Repository {
    /// Stands for a name that no repository has, to authorize a request about it. It is never stored.
    pub fn placeholder(name: RepositoryName, owner: AccountId) -> Self {
        let terms = RepositoryTerms {
            is_public: false,
            may_replace: false,
            largest_file: 0,
            hosts: Vec::new(),
            settings: RepositorySettings::default(),
            sources: Sources::default(),
            cleanup: CleanupRules::default(),
        };
        let bucket = BucketName::parse(DEFAULT_BUCKET).expect("a valid name");
        let (prefix, created) = (format!("{name}/"), Timestamp::default());
        Self { name, owner, format: PackageFormat::Files, bucket, prefix, created, terms }
    }

    /// Whether it is hosted, a cache or a group.
    pub fn kind(&self) -> RepositoryKind {
        self.terms.sources.kind()
    }

    /// The name to show to visitors.
    pub fn title(&self) -> &str {
        let title = &self.terms.settings.title;
        if title.is_empty() { self.name.as_str() } else { title }
    }

    /// Whether some keys with this prefix would be among its own.
    pub fn overlaps(&self, bucket: &BucketName, prefix: &str) -> bool {
        self.bucket == *bucket
            && (self.prefix.starts_with(prefix) || prefix.starts_with(&self.prefix))
    }

    /// Whether it is the same one, perhaps with other terms.
    pub fn is(&self, other: &Self) -> bool {
        (&self.name, self.owner, self.created) == (&other.name, other.owner, other.created)
    }

    /// What the audit says about it.
    pub fn properties(&self) -> Properties {
        let mut all = properties([
            ("format", self.format.to_string()),
            ("objects", format!("{}/{}", self.bucket, self.prefix)),
            ("public", self.terms.is_public.to_string()),
            ("replace", self.terms.may_replace.to_string()),
            ("largest file", self.terms.largest_file.to_string()),
            ("hosts", self.terms.hosts.join(", ")),
        ]);
        all.extend(self.terms.settings.changed_properties(self.format));
        let mut sources = self.terms.sources.clone();
        for url in
            [&mut sources.upstream, &mut sources.checksum_database, &mut sources.advisory_feed]
        {
            *url = without_path(url);
        }
        all.extend(set_fields(&sources));
        all.extend(set_fields(&self.terms.cleanup));
        all
    }
}

/// Some registries have a token in the path. Two bytes of its hash still show that it has changed.
fn without_path(url: &str) -> String {
    let start = url.match_indices('/').nth(2).map_or(url.len(), |(at, _)| at);
    let (origin, path) = url.split_at(start);
    if path.len() <= 1 {
        return url.to_owned();
    }
    let hash = Sha256::digest(path.as_bytes());
    format!("{origin}/***#{:02x}{:02x}", hash[0], hash[1])
}

/// The fields that differ from their defaults, shortened to fit into an audit entry.
fn set_fields<T: Default + Serialize>(value: &T) -> Properties {
    let [fields, defaults] = [value, &T::default()].map(|it| serde_json::json!(it));
    let set = fields.as_object().into_iter().flatten().filter(|(name, it)| defaults[name] != **it);
    properties(
        set.map(|(name, it)| (name.as_str(), format!("{:.500}", it.to_string().trim_matches('"')))),
    )
}

/// All repositories, to be found in each way that a request needs.
#[derive(Clone, Debug, Default)]
pub struct RepositoryIndex {
    pub by_name: BTreeMap<String, Arc<Repository>>,
    pub(crate) by_host: BTreeMap<String, Arc<Repository>>,
    pub(crate) by_old_path: BTreeMap<String, Arc<Repository>>,
    in_buckets: BTreeMap<BucketName, Vec<Arc<Repository>>>,
}

impl RepositoryIndex {
    pub fn in_bucket(&self, bucket: &BucketName) -> &[Arc<Repository>] {
        self.in_buckets.get(bucket).map_or(&[], Vec::as_slice)
    }
}

impl FromIterator<Arc<Repository>> for RepositoryIndex {
    fn from_iter<I: IntoIterator<Item = Arc<Repository>>>(repositories: I) -> Self {
        let mut all = Self::default();
        for one in repositories {
            all.by_host.extend(one.terms.hosts.iter().map(|host| (host.clone(), Arc::clone(&one))));
            let old_paths = one.terms.sources.old_paths.iter();
            all.by_old_path.extend(old_paths.map(|path| (path.clone(), Arc::clone(&one))));
            all.in_buckets.entry(one.bucket.clone()).or_default().push(Arc::clone(&one));
            all.by_name.insert(one.name.to_string(), one);
        }
        all
    }
}
