//! The state of a bucket's page. All of it is in the URL, so every view can be linked to.

use coffer_types::{BucketName, Timestamp};
use leptos::prelude::*;

use super::query::{Filters, Layout, flag};
use crate::address::{self, Address};
use crate::location::Location;
use crate::pages::buckets::{PATH, path_of};

/// The tabs of a bucket's page.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Tab {
    #[default]
    Objects,
    Lifecycle,
    Events,
    Replication,
    Settings,
}

impl Tab {
    /// Its value in the URL.
    fn parameter(self) -> &'static str {
        match self {
            Self::Objects => "",
            Self::Lifecycle => "lifecycle",
            Self::Events => "events",
            Self::Replication => "replication",
            Self::Settings => "settings",
        }
    }
}

/// A location in a bucket, and how it is displayed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Place {
    pub(crate) bucket: BucketName,
    pub(crate) tab: Tab,
    /// The folder: empty, or ending in a slash.
    pub(crate) prefix: String,
    pub(crate) filters: Filters,
    pub(crate) layout: Layout,
    /// The cursor of the listing's page.
    pub(crate) after: Option<String>,
    /// Whether deleted objects are listed.
    pub(crate) deleted: bool,
    /// The time that the bucket is rewound to. The page is then read-only.
    pub(crate) as_of: Option<Timestamp>,
    /// The object that is open in the panel.
    pub(crate) key: Option<String>,
    /// Its version; `None` for the current one.
    pub(crate) version: Option<String>,
    /// Whether the panel has the full width, in place of the listing.
    pub(crate) preview: bool,
    /// A version to compare the open one with.
    pub(crate) compare: Option<String>,
    /// A section of the panel or of the Settings tab.
    pub(crate) section: Option<String>,
}

impl Place {
    /// The root of a bucket.
    pub(crate) fn root(bucket: BucketName) -> Self {
        Self {
            bucket,
            tab: Tab::Objects,
            prefix: String::new(),
            filters: Filters::default(),
            layout: Layout::default(),
            after: None,
            deleted: false,
            as_of: None,
            key: None,
            version: None,
            preview: false,
            compare: None,
            section: None,
        }
    }

    /// The place in the address bar; `None` on other pages.
    pub(crate) fn get() -> Memo<Option<Self>> {
        let address = Address::get();
        Memo::new(move |_| {
            let bucket = address.path.with(|path| {
                let name = path.strip_prefix(PATH)?.strip_prefix('/')?;
                BucketName::parse(name).ok()
            })?;
            let tab = address.value("tab").unwrap_or_default();
            let tab = [Tab::Lifecycle, Tab::Events, Tab::Replication, Tab::Settings]
                .into_iter()
                .find(|it| it.parameter() == tab);
            let as_of = address.value("asOf").and_then(|millis| millis.parse().ok());
            Some(Self {
                bucket,
                tab: tab.unwrap_or_default(),
                prefix: address.value("prefix").unwrap_or_default(),
                filters: Filters::read(address),
                layout: Layout::read(address),
                after: address.value("after"),
                deleted: address.value("deleted").is_some(),
                as_of: as_of.map(Timestamp::from_millis),
                key: address.value("key"),
                version: address.value("version"),
                preview: address.value("preview").is_some(),
                compare: address.value("compare"),
                section: address.value("section"),
            })
        })
    }

    /// The URL of this place.
    pub(crate) fn link(&self) -> String {
        let as_of = self.as_of.map(|time| time.as_millis().to_string());
        let mut parameters = vec![
            ("tab", self.tab.parameter()),
            ("prefix", &self.prefix),
            ("after", self.after.as_deref().unwrap_or_default()),
            ("deleted", flag(self.deleted)),
            ("asOf", as_of.as_deref().unwrap_or_default()),
            ("key", self.key.as_deref().unwrap_or_default()),
            ("version", self.version.as_deref().unwrap_or_default()),
            ("preview", flag(self.preview)),
            ("compare", self.compare.as_deref().unwrap_or_default()),
            ("section", self.section.as_deref().unwrap_or_default()),
        ];
        parameters.extend(self.filters.parameters());
        parameters.extend(self.layout.parameters());
        address::to(&path_of(&self.bucket), &parameters)
    }

    /// The prefix of all listed keys.
    pub(super) fn listed(&self) -> String {
        let text = if self.filters.is_prefix() { self.filters.pattern() } else { "" };
        format!("{}{text}", self.prefix)
    }

    /// The first page of the same listing, with the panel closed.
    pub(super) fn first_page(&self) -> Self {
        Self { after: None, ..self.object(None) }
    }

    /// Another folder of the same bucket.
    pub(crate) fn folder(&self, prefix: &str) -> Self {
        Self { prefix: prefix.to_owned(), filters: Filters::default(), ..self.first_page() }
    }

    /// The same listing with another object in the panel, or with the panel closed.
    pub(crate) fn object(&self, key: Option<&str>) -> Self {
        Self {
            tab: Tab::Objects,
            key: key.map(str::to_owned),
            version: None,
            preview: false,
            compare: None,
            section: None,
            ..self.clone()
        }
    }

    /// Another tab of the same bucket.
    pub(crate) fn on_tab(&self, tab: Tab) -> Self {
        Self { tab, ..self.object(None) }
    }

    /// The listing at a typed location, which may be in another bucket.
    pub(super) fn at_location(&self, Location { bucket, path }: Location) -> Self {
        let start = if bucket == self.bucket { self.clone() } else { Self::root(bucket) };
        start.at_prefix(&path)
    }

    /// The listing of the keys that start with `prefix`, which need not be a folder.
    pub(super) fn at_prefix(&self, prefix: &str) -> Self {
        let (folder, name) = prefix.split_at(prefix.rfind('/').map_or(0, |slash| slash + 1));
        Self { filters: Filters::starting_with(name), ..self.folder(folder) }
    }

    /// The folders from the bucket's root down to this one, each with its name.
    pub(super) fn ancestors(&self) -> Vec<(String, Self)> {
        let mut folders = vec![(self.bucket.to_string(), self.folder(""))];
        let mut end = 0;
        for name in self.prefix.split_inclusive('/') {
            end += name.len();
            // `a//` has a folder without a name, which still needs something to click on.
            let name = name.strip_suffix('/').filter(|name| !name.is_empty()).unwrap_or(name);
            folders.push((name.to_owned(), self.folder(&self.prefix[..end])));
        }
        folders
    }
}

/// The folder that contains a key or a folder.
pub(super) fn parent(key: &str) -> &str {
    let name = key.strip_suffix('/').unwrap_or(key);
    &key[..name.rfind('/').map_or(0, |slash| slash + 1)]
}
