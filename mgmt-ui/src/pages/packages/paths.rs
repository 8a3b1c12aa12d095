//! The URLs of the pages for repositories and packages.

use coffer_types::RepositoryName;

use crate::{address, browser};

/// The page that lists all repositories.
pub(crate) const PATH: &str = "/packages";
/// The value of the parameter `tab` for the form that publishes.
pub(super) const PUBLISH_TAB: &str = "publish";

/// A tab of a repository's page; an empty `tab` is the list of its packages.
pub(super) fn of_repository(repository: &RepositoryName, tab: &str) -> String {
    address::to(&format!("{PATH}/{repository}"), &[("tab", tab)])
}

/// The form for publishing. Unless `package` is empty, its name is filled in.
pub(super) fn of_publishing(repository: &RepositoryName, package: &str) -> String {
    address::to(&of_repository(repository, ""), &[("tab", PUBLISH_TAB), ("package", package)])
}

/// A package's page.
pub(crate) fn of_package(repository: &RepositoryName, name: &str) -> String {
    format!("{PATH}/{repository}/{}", encoded(name))
}

/// A package's page on the website of its repository.
pub(super) fn on_website(website: &str, name: &str) -> String {
    format!("{}/packages/{}", website.trim_end_matches('/'), encoded(name))
}

/// The `/` and `@` of the name are kept, so that the URL is readable.
fn encoded(name: &str) -> String {
    browser::encode(name).replace("%2F", "/").replace("%40", "@")
}

/// The inverse of [`of_repository`].
pub(super) fn repository_in(path: &str) -> Option<RepositoryName> {
    RepositoryName::parse(path.strip_prefix(PATH)?.strip_prefix('/')?).ok()
}

/// The inverse of [`of_package`].
pub(super) fn package_in(path: &str) -> Option<(RepositoryName, String)> {
    let (repository, name) = path.strip_prefix(PATH)?.strip_prefix('/')?.split_once('/')?;
    Some((RepositoryName::parse(repository).ok()?, js_sys::decode_uri_component(name).ok()?.into()))
}
