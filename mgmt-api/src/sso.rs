//! Providers at which users sign in with their browser.

use serde::{Deserialize, Serialize};

/// Below this path are the pages that browsers open to sign in at a provider.
pub const SSO_ROOT: &str = "/api/v1/sso/";

/// Lists the providers for the sign-in page.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListSignInProviders {}

/// The providers for the sign-in page.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SignInProviders {
    /// Empty without single sign-on.
    pub providers: Vec<SignInProvider>,
}

/// One provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SignInProvider {
    /// Its name.
    pub label: String,
    /// Starts a sign-in in a browser. The parameter `to` names the page to show afterwards.
    pub url: String,
}
