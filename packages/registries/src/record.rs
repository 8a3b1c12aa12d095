//! The record of a package, as JSON. Fields are only ever added; a record with a higher `layout` is
//! refused, so that nothing in it is lost by a change.

use std::collections::BTreeMap;

use coffer_types::{Timestamp, UserId};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use crate::digest::Digest;
use crate::failure::{Failure, quoted};
use crate::json::Fields;
use crate::record_pages::Pages;

/// What the paths of records begin with.
pub(crate) const RECORDS: &str = ".coffer/packages/";
pub(crate) const LAYOUT: u32 = 1;
/// The layout of a record that has [pages](crate::record_pages).
pub(crate) const PAGED_LAYOUT: u32 = 2;

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Record {
    pub(crate) layout: u32,
    /// Counts its changes.
    pub(crate) revision: u64,
    pub(crate) changed: Timestamp,
    /// As it was published.
    pub(crate) name: String,
    /// That of the latest version, or else the last that there was.
    pub(crate) description: String,
    /// That of the latest version, for search and renderings.
    pub(crate) readme: String,
    /// Who alone may change it, if anybody is named.
    pub(crate) owners: Vec<Owner>,
    /// Names for versions.
    pub(crate) tags: BTreeMap<String, String>,
    /// What a client has said about the package that means nothing here.
    pub(crate) extra: Fields,
    /// In the order in which they were published.
    pub(crate) versions: Vec<Version>,
    /// In the order in which they were deleted.
    pub(crate) deleted: Vec<Deleted>,
    /// The [revision](crate::conventions::Conventions::revision) that wrote its renderings. An earlier Coffer
    /// drops this field when it changes the package, which is then right.
    #[serde(default, skip_serializing_if = "crate::json::is_default")]
    pub(crate) rendered_by: u32,
    /// Who else may publish and deprecate. Empty if it has no owners.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) collaborators: Vec<Owner>,
    /// The user against whose package limit it counts while it has versions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) creator: Option<String>,
    /// A copy of the number of its stars, for lists and search.
    #[serde(default, skip_serializing_if = "crate::json::is_default")]
    pub(crate) stars: u64,
    /// Where its superseded builds are stored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) pages: Option<Pages>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Owner {
    /// As it was when they became one. Somebody else may have it by now.
    pub(crate) name: String,
    /// `None` for the account itself.
    pub(crate) user: Option<UserId>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[expect(clippy::struct_field_names, reason = "every format calls it so")]
pub(crate) struct Version {
    pub(crate) version: String,
    pub(crate) published: Timestamp,
    pub(crate) by: String,
    /// Why it is yanked, if it is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) yanked: Option<String>,
    /// What its format needs to know about it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) details: Option<Box<RawValue>>,
    /// At least one.
    pub(crate) files: Vec<File>,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) description: String,
    /// `None` if an earlier Coffer wrote the record.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) readme: Option<StoredReadme>,
    /// When files were last copied into it, or it was restored. Both keep the dates of publication.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) arrived: Option<Timestamp>,
    /// Whether it was deleted from this repository, and restored.
    #[serde(default, skip_serializing_if = "crate::json::is_default")]
    pub(crate) is_restored: bool,
}

/// The [README](crate::readme) of a version.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct StoredReadme {
    /// Of its text. Empty if the version has none.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) sha256: String,
    /// Its file in the package, if that is known.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) path: String,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct File {
    pub(crate) path: String,
    pub(crate) size: u64,
    pub(crate) sha256: String,
    pub(crate) published: Timestamp,
    /// What its format needs to know about it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) details: Option<Box<RawValue>>,
}

/// A version, or some of its files, that can still be brought back.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Deleted {
    /// Says where its files lie.
    pub(crate) id: String,
    pub(crate) until: Timestamp,
    /// The tags that named it.
    pub(crate) tags: Vec<String>,
    pub(crate) version: Version,
    /// Whether other bytes may take the place of its files.
    #[serde(default, skip_serializing_if = "crate::json::is_default")]
    pub(crate) is_reusable: bool,
}

/// What a list says about a package.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Summary {
    pub(crate) name: String,
    pub(crate) latest: String,
    pub(crate) description: String,
    /// The [revision](crate::conventions::Conventions::revision) that wrote it.
    #[serde(default, skip_serializing_if = "crate::json::is_default")]
    pub(crate) revision: u32,
    /// What the search of its format returns beside these.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) details: Option<Box<RawValue>>,
}

impl Record {
    pub(crate) fn owner_names(&self) -> Vec<String> {
        self.owners.iter().map(|owner| owner.name.clone()).collect()
    }

    pub(crate) fn collaborator_names(&self) -> Vec<String> {
        self.collaborators.iter().map(|user| user.name.clone()).collect()
    }

    pub(crate) fn version(&self, version: &str) -> Option<&Version> {
        self.versions.iter().find(|it| it.version == version)
    }

    /// The highest version by an order, if possible one that is not yanked. Those that have no place
    /// in the order are lower than all others; of equal ones, the newest counts.
    pub(crate) fn highest<T: Ord>(&self, order: impl Fn(&str) -> Option<T>) -> Option<&Version> {
        self.versions.iter().max_by_key(|it| (it.yanked.is_none(), order(&it.version)))
    }
}

impl File {
    /// The last part of its path.
    pub(crate) fn name(&self) -> &str {
        self.path.rsplit('/').next().unwrap_or_default()
    }

    pub(crate) fn digest(&self) -> Digest {
        Digest::sha256(self.sha256.clone())
    }
}

impl Deleted {
    /// Where one of its files lies.
    pub(crate) fn path(&self, file: usize) -> String {
        format!(".coffer/deleted/{}/{file}", self.id)
    }
}

pub(crate) fn no_package(package: &str) -> Failure {
    Failure::not_found(format!("this repository has no package {}", quoted(package)))
}

pub(crate) fn no_version(package: &str, version: &str) -> Failure {
    Failure::not_found(format!("{package} has no version {}", quoted(version)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn golden_bytes() {
        let version = r#"{"version":"1.0.0","published":5,"by":"anna","yanked":"","details":{"a":1},"files":[{"path":"p","size":2,"sha256":"00","published":5}]}"#;
        let golden = format!(
            r#"{{"layout":1,"revision":3,"changed":7,"name":"N","description":"d","readme":"r","owners":[{{"name":"anna","user":"CU0123456789ABCDEFGH"}},{{"name":"root","user":null}}],"tags":{{"latest":"1.0.0"}},"extra":{{"x":[]}},"versions":[{version}],"deleted":[{{"id":"i","until":9,"tags":[],"version":{version}}}]}}"#
        );
        let record: Record = serde_json::from_str(&golden).expect("read");
        assert_eq!(serde_json::to_string(&record).expect("written"), golden);
        assert_eq!(record.deleted[0].path(0), ".coffer/deleted/i/0");

        let texts = r#""description":"d","readme":{"sha256":"11","path":"README"}"#;
        let arrival = r#""arrived":8,"is_restored":true"#;
        let described = format!("{},{texts},{arrival}}}", &version[..version.len() - 1]);
        let read: Version = serde_json::from_str(&described).expect("read");
        assert_eq!(serde_json::to_string(&read).expect("written"), described);

        let added =
            r#""collaborators":[{"name":"root","user":null}],"creator":"anonymous","stars":2"#;
        let golden = format!("{},{added}}}", &golden[..golden.len() - 1]);
        let record: Record = serde_json::from_str(&golden).expect("read");
        assert_eq!(serde_json::to_string(&record).expect("written"), golden);
    }
}
