//! The names and versions of Zig packages.
//!
//! A package is `owner/repo` in lower case. Its characters need no escaping in a URL, a shell line
//! or a Zig string.

use std::fmt;

use coffer_zig_package::VERSION_MAX;

use crate::failure::{Failure, quoted};

/// The most bytes of an owner, and of a repo.
const PART_MAX: usize = 64;

/// A valid `owner/repo`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PackageName(String);

impl PackageName {
    pub(crate) fn new(owner: &str, repo: &str) -> Result<Self, Failure> {
        Ok(Self(format!("{}/{}", parse_part(owner)?, parse_part(repo)?)))
    }

    pub(crate) fn parse(full_name: &str) -> Result<Self, Failure> {
        let (owner, repo) = full_name.split_once('/').ok_or_else(|| {
            Failure::invalid(format!("{} is not a package name: use OWNER/REPO", quoted(full_name)))
        })?;
        Self::new(owner, repo)
    }

    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }

    pub(crate) fn repo(&self) -> &str {
        self.0.split_once('/').unwrap_or_default().1
    }
}

impl fmt::Display for PackageName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Validates an owner or a repo, and returns it in lower case.
pub(crate) fn parse_part(text: &str) -> Result<String, Failure> {
    let is_valid = text.len() <= PART_MAX
        && text.starts_with(|first: char| first.is_ascii_alphanumeric() || first == '_')
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte))
        && !text.contains("..");
    if is_valid {
        return Ok(text.to_ascii_lowercase());
    }
    Err(Failure::invalid(format!(
        "{} is not a valid name: use 1 to {PART_MAX} letters, digits, `-`, `_` and single dots, \
         and do not start with `-` or a dot",
        quoted(text)
    )))
}

/// Parses a version or a tag. `v1.2.3` and `1.2.3` are the same version, which records spell
/// without the `v`.
pub(crate) fn parse_version(tag: &str) -> Result<semver::Version, Failure> {
    let text = tag.strip_prefix(['v', 'V']).unwrap_or(tag);
    semver::Version::parse(text).ok().filter(|_| text.len() <= VERSION_MAX).ok_or_else(|| {
        Failure::invalid(format!(
            "{} is not a semantic version of at most {VERSION_MAX} bytes, such as 1.2.3 or v1.2.3",
            quoted(tag)
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_has_one_spelling() {
        let name = PackageName::parse("CKTech/http.Zig").expect("valid");
        assert_eq!(name.as_str(), "cktech/http.zig");
        for bad in ["a", "a/", "/b", "a/b/c", "../b", "a/b..c", "-a/b", "a/b\0", "a/'b'", "a/é"] {
            assert!(PackageName::parse(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn a_tag_may_start_with_v() {
        assert_eq!(parse_version("v1.2.3-rc.1").expect("valid").to_string(), "1.2.3-rc.1");
        for bad in ["1.0", "vv1.0.0", "01.0.0", "1.0.0 ", "1.0.0-aaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"] {
            assert!(parse_version(bad).is_err(), "{bad}");
        }
    }
}
