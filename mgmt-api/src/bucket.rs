//! Requests and answers of the bucket endpoints.

use coffer_types::{BucketName, Timestamp};
use serde::{Deserialize, Serialize};

/// Creates a bucket for the account that asks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CreateBucket {
    /// Its name.
    pub name: BucketName,
}

/// Whether a bucket keeps the versions that are replaced or deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum Versioning {
    /// It never did.
    Off,
    /// It does.
    Enabled,
    /// It did: the old versions are still there.
    Suspended,
}

/// A bucket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Bucket {
    /// Its name.
    pub name: BucketName,
    /// When it was created.
    pub created: Timestamp,
    /// Whether it keeps versions.
    pub versioning: Versioning,
    /// What is in it; `None` for whoever may not list it.
    pub content: Option<Content>,
    /// For whoever may not list it: a folder that they may list, if their policies name one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub folder: Option<String>,
    /// Who may use it; `None` for whoever may not know.
    pub access: Option<BucketAccess>,
}

/// Who may use a bucket besides its account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct BucketAccess {
    /// How far its policy lets others in.
    pub reach: Reach,
    /// Whom its policy allows something: users of the account by name, other accounts by number,
    /// `*` for everybody. Empty for whoever may not read the policy.
    pub shared_with: Vec<String>,
    /// Whether it has a policy, which may also only deny.
    pub has_policy: bool,
    /// Whether a policy that makes it public is refused.
    pub blocks_public: bool,
    /// What may not work as the author of its policy expects, each with its line and column.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// How far a bucket is open.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum Reach {
    /// It has no policy that allows anything: its account alone.
    Private,
    /// Whoever its policy names.
    Shared,
    /// Everybody may do something, by its policy or through a public repository.
    Public,
}

/// What is in a bucket, counted exactly.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Content {
    /// Current objects.
    pub objects: u64,
    /// All versions, delete markers not counted.
    pub versions: u64,
    /// Delete markers.
    pub delete_markers: u64,
    /// Bytes of all versions.
    pub bytes: u64,
}

/// Lists the buckets of the account in which whoever asks may do anything, by name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListBuckets {
    /// What their names begin with.
    #[serde(default)]
    pub prefix: String,
    /// [`Buckets::next`] of the previous page.
    #[serde(default)]
    pub after: Option<String>,
}

/// A page of buckets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Buckets {
    /// At most 200.
    pub buckets: Vec<Bucket>,
    /// Where the next page begins, if there is one.
    pub next: Option<String>,
}

/// Describes the bucket in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetBucket {}

/// Deletes the bucket in the path, which has to be empty.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DeleteBucket {}

/// Says whether the bucket in the path keeps versions from now on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetVersioning {
    /// Whether it does.
    pub enabled: bool,
}

/// A request to delete everything that was written to a bucket, or below a prefix, up to a moment.
/// The server has to refuse arrays before it parses the body: serde would read the fields of a
/// struct from an array as well.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct EmptyBucket {
    /// The prefix of the keys to delete; empty for the whole bucket. `null` is refused, so that a
    /// variable that was not set does not empty the bucket.
    #[serde(default)]
    pub prefix: String,
    /// The moment, as returned in [`Sweeps::up_to`]: what was written later is kept. So a request
    /// that is sent again, by anyone, deletes nothing newer. A signed request may leave it out:
    /// it then deletes up to now, and works only once.
    #[serde(default, rename = "up_to")]
    pub up_to: Option<String>,
}

/// The response to [`EmptyBucket`]: everything that it names is permanently deleted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Emptied {
    /// The bucket.
    pub bucket: BucketName,
    /// The prefix of the deleted keys.
    pub prefix: String,
    /// The unfinished sweeps of the bucket, oldest first.
    pub sweeps: Vec<Sweep>,
}

/// Lists the unfinished sweeps of the bucket in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListSweeps {}

/// What was deleted from a bucket and still takes up space.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
#[allow(clippy::struct_field_names)] // clients read this field by its name
pub struct Sweeps {
    /// The bucket.
    pub bucket: BucketName,
    /// The current moment of the bucket, to be sent as [`EmptyBucket::up_to`]. Clients must not
    /// interpret it.
    #[serde(rename = "up_to")]
    pub up_to: String,
    /// The unfinished sweeps, oldest first; they are processed in this order.
    pub sweeps: Vec<Sweep>,
}

/// One sweep and its progress.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Sweep {
    /// The prefix of the deleted keys; empty for the whole bucket.
    pub prefix: String,
    /// Versions removed so far, delete markers not counted.
    pub swept_versions: u64,
    /// Delete markers removed so far.
    pub swept_delete_markers: u64,
    /// Logical bytes of the removed versions.
    pub swept_bytes: u64,
    /// Whether all versions are removed, and only open uploads are left to remove.
    pub versions_done: bool,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_says_what_to_empty_and_nothing_else() {
        let parse = |text: &str| {
            let asked = serde_json::from_str::<EmptyBucket>(text).ok()?;
            Some((asked.prefix, asked.up_to))
        };
        assert_eq!(parse("{}"), Some((String::new(), None)));
        let up_to = Some("3-300-7".to_owned());
        assert_eq!(parse(r#"{"up_to": "3-300-7"}"#), Some((String::new(), up_to.clone())));
        let whole = r#"{"prefix": "logs/", "up_to": "3-300-7"}"#;
        assert_eq!(parse(whole), Some(("logs/".to_owned(), up_to)));
        for refused in [
            "",
            "null",
            r#""logs/""#,
            r#"{"prefix": null}"#,
            r#"{"prefix": 1}"#,
            r#"{"up_to": 7}"#,
            r#"{"upTo": "3-300-7"}"#,
            r#"{"Prefix": "logs/"}"#,
            r#"{"prefix": "a", "prefix": "b"}"#,
            r#"{"prefix": "logs/", "force": true}"#,
            r#"{"prefix": "logs/"} {}"#,
        ] {
            assert_eq!(parse(refused), None, "{refused}");
        }
    }

    #[test]
    fn answers_are_in_camel_case_and_may_grow() {
        let sweep = Sweep {
            prefix: "a/".to_owned(),
            swept_versions: 3,
            swept_delete_markers: 1,
            swept_bytes: 42,
            versions_done: false,
        };
        let json = serde_json::to_string(&sweep).expect("plain fields");
        assert_eq!(
            json,
            r#"{"prefix":"a/","sweptVersions":3,"sweptDeleteMarkers":1,"sweptBytes":42,"versionsDone":false}"#
        );
        let newer = json.replace("{\"prefix\"", "{\"since\":7,\"prefix\"");
        assert_eq!(serde_json::from_str::<Sweep>(&newer).expect("read"), sweep);
    }
}
