//! The outbound connections of a declarative repository. Secrets can be written but never read.

use serde::{Deserialize, Serialize};

use crate::Hidden;

/// Gets the connection settings of a declarative repository.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetConnections {}

/// The connection settings of a repository.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Connections {
    /// Whether upstreams and the followed repository may have private addresses.
    pub allow_private_upstream: bool,
    /// The secrets that the schema names or that are stored.
    pub secrets: Vec<UpstreamSecret>,
    /// The environment variables that an administrator of the store has approved as secrets.
    pub variables: Vec<UpstreamSecret>,
    /// The URL of the repository that this one follows.
    pub follows: Option<String>,
}

/// A secret, without its value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct UpstreamSecret {
    /// Its name in the schema.
    pub name: String,
    /// The only origin that it is sent to.
    pub origin: String,
    /// Whether it has a value for that origin.
    pub is_set: bool,
}

/// Stores a secret that the schema names, bound to the current origin of its upstream.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetUpstreamSecret {
    /// Its name in the schema.
    pub name: String,
    /// Its value.
    pub value: Hidden,
}

/// Deletes a stored secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct DeleteUpstreamSecret {
    /// Its name.
    pub name: String,
}

/// Makes a repository replicate another one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct FollowRepository {
    /// The URL of the source, such as `https://packages.example.com/r/tools`.
    pub url: String,
    /// `ACCESS-KEY:SECRET` of a key that can read all its packages.
    pub token: Hidden,
}

/// Stops replicating. What was replicated stays.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct UnfollowRepository {}
