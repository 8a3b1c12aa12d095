//! The URLs of the pages for repositories and packages.

use coffer_types::RepositoryName;

use crate::{address, browser};

/// The page that lists all repositories.
pub(crate) const PATH: &str = "/packages";

/// A tab of a repository's page; an empty `tab` is the list of its packages.
pub(super) fn of_repository(repository: &RepositoryName, tab: &str) -> String {
    address::to(&format!("{PATH}/{repository}"), &[("tab", tab)])
}

/// A package's page. The `/` and `@` of the name are kept, so that the URL is readable.
pub(super) fn of_package(repository: &RepositoryName, name: &str) -> String {
    let name = browser::encode(name).replace("%2F", "/").replace("%40", "@");
    format!("{PATH}/{repository}/{name}")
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
