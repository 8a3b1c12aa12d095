//! The URLs of a repository's pages. They have no host, so they work under any of its names.
//!
//! Package names may contain slashes, so the version and the tab are query parameters.

use coffer_access::Repository;
use hyper::http::request::Parts;

use crate::service::{PROOF, PageKey};
use crate::text::escape_path;

pub(super) struct Urls {
    /// The path of the repository, without a trailing slash.
    root: String,
    key: Option<PageKey>,
}

impl Urls {
    pub(super) fn new(repository: &Repository, has_own_host: bool) -> Self {
        let root = if has_own_host { String::new() } else { format!("/r/{}", repository.name) };
        Self { root, key: None }
    }

    /// Lets the page for this request load images and suggestions with the browser's key.
    pub(super) fn signed_for(self, head: &Parts) -> Self {
        Self { key: PageKey::of(head), ..self }
    }

    fn proof(&self, path: &str) -> String {
        self.key.as_ref().map(|key| key.proof(path)).unwrap_or_default()
    }

    pub(super) fn suggestions(&self) -> String {
        let page = self.page("suggest");
        let proof = self.proof(&page);
        with_query(page, &[(PROOF, &proof)])
    }

    /// A page by its path below the site; the home page has the empty path.
    pub(super) fn page(&self, path: &str) -> String {
        format!("{}/-/web/{path}", self.root)
    }

    pub(super) fn search(&self, parameters: &[(&str, &str)]) -> String {
        with_query(self.page("search"), parameters)
    }

    pub(super) fn package(&self, name: &str, parameters: &[(&str, &str)]) -> String {
        with_query(self.page(&format!("packages/{}", escape_path(name))), parameters)
    }

    /// An image of a README, by its path in the package.
    pub(super) fn image(&self, name: &str, version: &str, path: &str) -> String {
        let page = self.page(&format!("images/{}", escape_path(name)));
        let proof = self.proof(&page);
        with_query(page, &[("version", version), ("path", path), (PROOF, &proof)])
    }

    /// A download, by its escaped path below the repository.
    pub(super) fn download(&self, path: &str) -> String {
        format!("{}/{path}", self.root)
    }
}

/// Parameters with an empty value are left out.
fn with_query(path: String, parameters: &[(&str, &str)]) -> String {
    let present = parameters.iter().filter(|(_, value)| !value.is_empty());
    let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(present).finish();
    if query.is_empty() { path } else { format!("{path}?{query}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_parameters_are_escaped() {
        let urls = Urls { root: "/r/js".into(), key: None };
        assert_eq!(
            urls.package("@team/it's #1?", &[("version", "1.0.0+a&b"), ("tab", "")]),
            "/r/js/-/web/packages/@team/it%27s%20%231%3F?version=1.0.0%2Ba%26b"
        );
        assert_eq!(urls.search(&[("q", "")]), "/r/js/-/web/search");
    }
}
