//! Repositories on the git hosts that npm knows, from which it derives `bugs` and `homepage`.

/// A host, by the prefix of its shorthand.
const HOSTS: [(&str, &str); 3] =
    [("github", "github.com"), ("gitlab", "gitlab.com"), ("bitbucket", "bitbucket.org")];

pub(super) struct Hosted<'u> {
    domain: &'static str,
    /// The start of its canonical URL, up to the host.
    scheme: &'static str,
    /// `OWNER/PROJECT`; GitLab has subgroups between them.
    path: &'u str,
    committish: Option<&'u str>,
}

impl<'u> Hosted<'u> {
    /// Reads `owner/project`, `gitlab:owner/project`, an scp-style address or a URL. A URL with
    /// credentials, or of any other page than a GitHub tree, is left to its author.
    pub(super) fn parse(url: &'u str) -> Option<Self> {
        let (url, committish) = url.split_once('#').map_or((url, None), |(a, b)| (a, Some(b)));
        let (scheme, domain, path) = if let Some((scheme, rest)) = url.split_once("://") {
            let scheme = match scheme {
                "https" | "git+https" => "git+https://",
                "git" => "git://",
                "http" | "ssh" | "git+ssh" => "git+ssh://git@",
                _ => return None,
            };
            let (host, path) = rest.trim_start_matches("git@").split_once(['/', ':'])?;
            (scheme, domain(host.trim_start_matches("www."))?, path)
        } else if let Some(rest) = url.strip_prefix("git@") {
            let (host, path) = rest.split_once(':')?;
            ("git+ssh://git@", domain(host)?, path)
        } else {
            let (name, path) = url.split_once(':').unwrap_or(("github", url));
            ("git+https://", HOSTS.iter().find(|(known, _)| *known == name)?.1, path)
        };
        let (path, committish) = match path.split_once("/tree/") {
            Some((project, tree)) if domain == "github.com" && project.contains('/') => {
                (project, tree.split('/').next())
            }
            _ => (path, committish),
        };
        let path = path.trim_matches('/');
        let path = path.strip_suffix(".git").unwrap_or(path);
        let is_name = |part: &str| {
            let is_allowed = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
            !["", ".", "..", "-"].contains(&part) && part.chars().all(is_allowed)
        };
        let depth = path.split('/').count();
        let is_project = depth == 2 || (depth > 2 && domain == "gitlab.com");
        let is_absolute = url.starts_with('/');
        (is_project && !is_absolute && path.split('/').all(is_name)).then_some(Self {
            domain,
            scheme,
            path,
            committish: committish.filter(|it| !it.is_empty()),
        })
    }

    pub(super) fn git_url(&self) -> String {
        let committish = self.committish.map(|it| format!("#{it}")).unwrap_or_default();
        format!("{}{}/{}.git{committish}", self.scheme, self.domain, self.path)
    }

    pub(super) fn web_url(&self) -> String {
        format!("https://{}/{}", self.domain, self.path)
    }

    pub(super) fn bugs_url(&self) -> String {
        format!("{}/issues", self.web_url())
    }

    pub(super) fn homepage(&self) -> String {
        let tree = if self.domain == "bitbucket.org" { "src" } else { "tree" };
        let at = self.committish.map(|it| format!("/{tree}/{}", it.replace('/', "%2F")));
        format!("{}{}#readme", self.web_url(), at.unwrap_or_default())
    }
}

fn domain(host: &str) -> Option<&'static str> {
    HOSTS.iter().map(|(_, domain)| *domain).find(|domain| *domain == host)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn urls_are_spelled_as_npm_spells_them() {
        for (given, expected) in [
            ("a/b", "git+https://github.com/a/b.git"),
            ("gitlab:a/b/c#v1", "git+https://gitlab.com/a/b/c.git#v1"),
            ("https://www.github.com/a/b.js/", "git+https://github.com/a/b.js.git"),
            ("https://github.com/a/b/tree/main/c", "git+https://github.com/a/b.git#main"),
            ("git://github.com/a/b", "git://github.com/a/b.git"),
            ("http://bitbucket.org/a/b", "git+ssh://git@bitbucket.org/a/b.git"),
            ("git@github.com:a/b.git", "git+ssh://git@github.com/a/b.git"),
        ] {
            for url in [given, expected] {
                assert_eq!(Hosted::parse(url).expect("hosted").git_url(), expected);
            }
        }
        for other in
            ["https://example.com/a/b", "../b", "/a/b", "a", "a/b/c", "svn://github.com/a/b"]
        {
            assert!(Hosted::parse(other).is_none(), "{other}");
        }
    }
}
