//! Publishing a Zig package. The body is streamed, so this is not in the table of JSON endpoints.

use serde::{Deserialize, Serialize};

use crate::{Line, Method, Needs};

/// Takes the same multipart form as a Zig repository's `POST api/v1/packages`. The response is
/// [`PublishedRelease`].
pub const PUBLISH_RELEASE: Line = Line {
    name: "PublishRelease",
    method: Method::Put,
    path: "/api/v1/repositories/{repository}/release",
    status: 201,
    needs: Needs::Action("coffer:PublishPackage"),
    about: "Publish a release of a Zig package",
};

/// A release that was stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct PublishedRelease {
    /// The package, as `owner/repo`.
    pub name: String,
    /// The version.
    pub version: String,
    /// The hash for the `build.zig.zon` of a dependent.
    pub zig_hash: String,
    /// What is likely to fail for its users, such as a dependency whose URL expires.
    pub warnings: Vec<String>,
}
