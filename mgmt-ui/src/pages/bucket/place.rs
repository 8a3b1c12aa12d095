//! What the page of a bucket shows. All of it stands in the address, so that a link leads there.

use coffer_types::BucketName;
use leptos::prelude::*;

use crate::address::{self, Address};
use crate::pages::buckets::{PATH, path_of};

/// A place in a bucket.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Place {
    pub(crate) bucket: BucketName,
    /// The folder; empty, or with a slash at the end.
    pub(crate) prefix: String,
    /// What is searched for in it.
    pub(crate) find: String,
    /// Where the page of the listing begins.
    pub(crate) after: Option<String>,
    /// Whether deleted objects are listed.
    pub(crate) deleted: bool,
    /// The object that is described beside the listing, and which version of it.
    pub(crate) key: Option<String>,
    pub(crate) version: Option<String>,
}

impl Place {
    /// The one in the address bar; `None` if the path is not that of a bucket.
    pub(crate) fn get() -> Memo<Option<Self>> {
        let (path, address) = (Address::get().path, Address::get());
        Memo::new(move |_| {
            let name = path.with(|path| {
                let name = path.strip_prefix(PATH)?.strip_prefix('/')?;
                BucketName::parse(name).ok()
            });
            name.map(|bucket| Self {
                bucket,
                prefix: address.value("prefix").unwrap_or_default(),
                find: address.value("find").unwrap_or_default(),
                after: address.value("after"),
                deleted: address.value("deleted").is_some(),
                key: address.value("key"),
                version: address.value("version"),
            })
        })
    }

    /// Its address.
    pub(crate) fn link(&self) -> String {
        let or_none = |value: &Option<String>| value.clone().unwrap_or_default();
        let deleted = if self.deleted { "yes" } else { "" };
        address::to(
            &path_of(&self.bucket),
            &[
                ("prefix", &self.prefix),
                ("find", &self.find),
                ("after", &or_none(&self.after)),
                ("deleted", deleted),
                ("key", &or_none(&self.key)),
                ("version", &or_none(&self.version)),
            ],
        )
    }

    /// What all listed keys begin with.
    pub(super) fn listed(&self) -> String {
        format!("{}{}", self.prefix, self.find)
    }

    /// A folder of the same bucket.
    pub(super) fn folder(&self, prefix: &str) -> Self {
        let prefix = prefix.to_owned();
        Self { prefix, find: String::new(), after: None, key: None, version: None, ..self.clone() }
    }

    /// The same with another object beside the listing.
    pub(super) fn object(&self, key: Option<&str>) -> Self {
        Self { key: key.map(str::to_owned), version: None, ..self.clone() }
    }

    /// The place for what somebody typed or pasted: a part of a name, a path, or `s3://…`.
    pub(super) fn search(&self, typed: &str) -> Self {
        let typed = typed.trim_start();
        let address =
            typed.strip_prefix("s3://").map(|path| path.split_once('/').unwrap_or((path, "")));
        let elsewhere =
            address.and_then(|(bucket, path)| Some((BucketName::parse(bucket).ok()?, path)));
        let (bucket, prefix, find) = match elsewhere {
            Some((bucket, path)) => (bucket, String::new(), path),
            None => (self.bucket.clone(), self.prefix.clone(), typed),
        };
        Self {
            bucket,
            prefix,
            find: find.to_owned(),
            after: None,
            key: None,
            version: None,
            ..*self
        }
    }

    /// The folders on the way, from the bucket down: name and place.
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
