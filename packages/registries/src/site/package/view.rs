//! What all parts of a package's page share.

use coffer_package_types::{Capabilities, PackageDownloads};
use coffer_types::PackageFormat;
use maud::{Html, html};

use crate::format::page::{Package, Release};
use crate::profile::Profile;
use crate::service::Call;
use crate::site::hits::deprecation_label;
use crate::site::paging::Paging;
use crate::site::urls::Urls;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Tab {
    Overview,
    Versions,
    Dependencies,
    Dependents,
    Comments,
}

impl Tab {
    /// The tabs that mean something in a format.
    pub(super) fn all(profile: &Profile) -> &'static [Self] {
        if profile.has_dependencies {
            &[Self::Overview, Self::Versions, Self::Dependencies, Self::Dependents, Self::Comments]
        } else {
            &[Self::Overview, Self::Versions, Self::Comments]
        }
    }

    /// Its value of the parameter `tab`.
    pub(super) fn parameter(self) -> &'static str {
        match self {
            Self::Overview => "",
            Self::Versions => "versions",
            Self::Dependencies => "dependencies",
            Self::Dependents => "dependents",
            Self::Comments => "comments",
        }
    }

    pub(super) fn label(self, format: PackageFormat) -> &'static str {
        match self {
            Self::Overview => "Overview",
            Self::Versions if Capabilities::of(format).has_images => "Tags",
            Self::Versions => "Versions",
            Self::Dependencies => "Dependencies",
            Self::Dependents => "Dependents",
            Self::Comments => "Comments",
        }
    }
}

pub(super) struct View<'a> {
    /// False while the search index is being built. What comes from it is then left out.
    pub(super) uses_search: bool,
    pub(super) call: &'a Call<'a>,
    pub(super) urls: &'a Urls,
    pub(super) package: &'a Package,
    /// The selected release. For an image without tags it is empty.
    pub(super) release: &'a Release,
    pub(super) tab: Tab,
    pub(super) paging: Paging,
    /// `None` if the repository keeps no statistics.
    pub(super) downloads: Option<PackageDownloads>,
}

impl View<'_> {
    pub(super) fn format(&self) -> PackageFormat {
        self.call.asker.repository.format
    }

    pub(super) fn is_latest(&self) -> bool {
        self.release.version == self.package.latest
    }

    /// A page of a tab, for the selected release. The first page may be left empty.
    pub(super) fn tab_url(&self, tab: Tab, page: &str) -> String {
        let version = if self.is_latest() { "" } else { &self.release.version };
        self.urls.package(
            &self.package.key,
            &[("version", version), ("tab", tab.parameter()), ("page", page)],
        )
    }

    pub(super) fn status_badge(&self, release: &Release) -> Html {
        html! {
            @if release.blocked.is_some() {
                span.badge.warn { "Blocked" }
            } @else if release.deprecation.is_some() {
                span.badge.warn { (deprecation_label(self.format())) }
            } @else if release.version == self.package.latest && !release.version.is_empty() {
                span.badge.ok { "Latest" }
            }
        }
    }
}
