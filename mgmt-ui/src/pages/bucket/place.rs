//! The state of a bucket's page. All of it is in the URL, so every view can be linked to.

use coffer_types::{BucketName, Timestamp};
use leptos::prelude::*;

use crate::address::{self, Address};
use crate::pages::buckets::{PATH, path_of};

/// The tabs of a bucket's page.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Tab {
    #[default]
    Objects,
    Settings,
}

/// A location in a bucket, and how it is displayed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Place {
    pub(crate) bucket: BucketName,
    pub(crate) tab: Tab,
    /// The folder: empty, or ending in a slash.
    pub(crate) prefix: String,
    /// A prefix of the names in the folder.
    pub(crate) find: String,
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
            find: String::new(),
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
            let is_settings = address.value("tab").as_deref() == Some("settings");
            let as_of = address.value("asOf").and_then(|millis| millis.parse().ok());
            Some(Self {
                bucket,
                tab: if is_settings { Tab::Settings } else { Tab::Objects },
                prefix: address.value("prefix").unwrap_or_default(),
                find: address.value("find").unwrap_or_default(),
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
        let flag = |is_set| if is_set { "yes" } else { "" };
        let as_of = self.as_of.map(|time| time.as_millis().to_string());
        address::to(
            &path_of(&self.bucket),
            &[
                ("tab", if self.tab == Tab::Settings { "settings" } else { "" }),
                ("prefix", &self.prefix),
                ("find", &self.find),
                ("after", self.after.as_deref().unwrap_or_default()),
                ("deleted", flag(self.deleted)),
                ("asOf", as_of.as_deref().unwrap_or_default()),
                ("key", self.key.as_deref().unwrap_or_default()),
                ("version", self.version.as_deref().unwrap_or_default()),
                ("preview", flag(self.preview)),
                ("compare", self.compare.as_deref().unwrap_or_default()),
                ("section", self.section.as_deref().unwrap_or_default()),
            ],
        )
    }

    /// The prefix of all listed keys.
    pub(super) fn listed(&self) -> String {
        format!("{}{}", self.prefix, self.find)
    }

    /// Another folder of the same bucket.
    pub(crate) fn folder(&self, prefix: &str) -> Self {
        Self { prefix: prefix.to_owned(), find: String::new(), after: None, ..self.object(None) }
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

    /// The Settings tab.
    pub(crate) fn settings(&self) -> Self {
        Self { tab: Tab::Settings, ..self.object(None) }
    }

    /// The place for a typed prefix.
    pub(super) fn search(&self, typed: &str) -> Self {
        Self { find: typed.to_owned(), ..self.folder(&self.prefix) }
    }

    /// The folders from the bucket's root down to this one, each with its name.
    pub(crate) fn way(&self) -> Vec<(String, Self)> {
        let mut way = vec![(self.bucket.to_string(), self.folder(""))];
        let mut end = 0;
        for name in self.prefix.split_inclusive('/') {
            end += name.len();
            way.push((name.trim_end_matches('/').to_owned(), self.folder(&self.prefix[..end])));
        }
        way
    }
}
