//! The featured packages and managed categories of a repository: one JSON object, which is absent
//! while there are none. Fields are only ever added; a higher `layout` is not overwritten.

use std::collections::{BTreeMap, BTreeSet};

use coffer_storage_engine::object::ETag;
use serde::{Deserialize, Serialize};

use crate::failure::{Failure, Kind};
use crate::json;
use crate::store::{Expect, Reader, Stored, Writer};

pub(crate) const PATH: &str = ".coffer/discovery/curation";
const LAYOUT: u32 = 1;

#[derive(Default, Serialize, Deserialize)]
pub(super) struct Curation {
    layout: u32,
    /// Canonical names, in the order in which they were added.
    pub(super) featured: Vec<String>,
    /// By slug.
    pub(super) categories: BTreeMap<String, ManagedCategory>,
    /// That of the object which it was read from.
    #[serde(skip)]
    pub(super) etag: Option<ETag>,
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct ManagedCategory {
    pub(super) title: String,
    pub(super) description: String,
    pub(super) packages: BTreeSet<String>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Assignment<'a> {
    category: &'a str,
    pub(super) package: &'a str,
}

impl Curation {
    pub(super) async fn stored_etag(reader: &Reader) -> Result<Option<ETag>, Failure> {
        Ok(reader.head(PATH).await?.map(|info| info.etag))
    }

    pub(super) async fn read(reader: &Reader) -> Result<Self, Failure> {
        match reader.json::<Self>(PATH).await {
            Ok(Some((curation, etag))) => Ok(Self { etag: Some(etag), ..curation }),
            Ok(None) => Ok(Self::default()),
            // Search keeps working, and the next change replaces the object.
            Err(error) if error.is_damage() => {
                let repository = reader.0.repository().name.as_str();
                tracing::warn!(repository, %error, "featured packages and categories are lost");
                Ok(Self { etag: Self::stored_etag(reader).await?, ..Self::default() })
            }
            Err(error) => Err(error),
        }
    }

    /// Replaces the object that it was read from.
    pub(super) async fn commit(
        mut self,
        writer: &Writer,
        audit: &[(&str, &str)],
    ) -> Result<(), Failure> {
        if self.layout > LAYOUT {
            let message = "a newer version of Coffer has written the categories: use that one";
            return Err(Failure::new(Kind::Internal, message));
        }
        self.layout = LAYOUT;
        let expect = Expect::seen(self.etag.take());
        let mut commit = writer.begin();
        if self.featured.is_empty() && self.categories.is_empty() {
            commit.delete_if(PATH, expect)?;
        } else {
            commit.put_bytes(Stored::json(PATH).expecting(expect), json::bytes(&self)).await?;
        }
        commit.finish(audit).await
    }

    pub(super) fn assignments(&self) -> BTreeSet<Assignment<'_>> {
        let all = self.categories.iter().flat_map(|(category, managed)| {
            managed.packages.iter().map(move |package| Assignment { category, package })
        });
        all.collect()
    }

    pub(super) fn categories_of(&self, package: &str) -> impl Iterator<Item = &String> {
        let assigned =
            self.categories.iter().filter(move |(_, managed)| managed.packages.contains(package));
        assigned.map(|(slug, _)| slug)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn golden_bytes() {
        let golden = r#"{"layout":1,"featured":["b","a"],"categories":{"net":{"title":"T","description":"D","packages":["a"]}}}"#;
        let curation: Curation = serde_json::from_str(golden).unwrap();
        assert_eq!(serde_json::to_string(&curation).unwrap(), golden);
        assert_eq!(curation.categories_of("a").collect::<Vec<_>>(), ["net"]);
    }
}
