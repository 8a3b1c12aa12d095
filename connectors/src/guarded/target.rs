//! The URL of a guarded request. It is parsed once, by the parser that the HTTP library uses, so the
//! host that is checked is the host that is connected to.

use std::fmt;

use reqwest::Url;

use super::address::{Blocked, Reach};
use crate::http::is_rewritten;

const URL_BYTES_MAX: usize = 8 << 10;

/// An HTTP or HTTPS URL without credentials.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Target(pub(super) Url);

/// Why a text is not a [`Target`]. It does not repeat the text, which may contain a password.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidUrl {
    /// It does not parse, or has another scheme.
    #[error("it is not an http:// or https:// URL")]
    Syntax,
    /// It has a user name or a password.
    #[error("it contains credentials")]
    Credentials,
    /// A base URL has a query or a fragment.
    #[error("it has a query or a fragment")]
    NotBase,
    /// The path could leave its base URL.
    #[error(
        "its path must begin with a slash and have no `.` or `..` segment, backslash, `#` or \
         control character"
    )]
    Path,
    /// It is too long.
    #[error("it is longer than {URL_BYTES_MAX} bytes")]
    TooLong,
    /// A redirect leads from HTTPS to HTTP.
    #[error("it leads from HTTPS to HTTP")]
    Downgrade,
}

impl Target {
    /// Parses a URL to which paths can be appended.
    pub fn base(text: &str) -> Result<Self, InvalidUrl> {
        let target = Self::new(Url::parse(text).ok())?;
        let is_base = target.0.query().is_none() && target.0.fragment().is_none();
        is_base.then_some(target).ok_or(InvalidUrl::NotBase)
    }

    fn new(url: Option<Url>) -> Result<Self, InvalidUrl> {
        let url = url.filter(|url| matches!(url.scheme(), "http" | "https"));
        match url.ok_or(InvalidUrl::Syntax)? {
            url if url.as_str().len() > URL_BYTES_MAX => Err(InvalidUrl::TooLong),
            url if !url.username().is_empty() || url.password().is_some() => {
                Err(InvalidUrl::Credentials)
            }
            url => Ok(Self(url)),
        }
    }

    /// Appends a percent-encoded path, which may have a query. The result is below this base URL.
    pub fn append(&self, path_and_query: &str) -> Result<Self, InvalidUrl> {
        let path = path_and_query.split('?').next().unwrap_or_default();
        // The parser drops tabs, line breaks and trailing spaces, which could hide a `..`.
        let is_plain = !path_and_query.contains(|c: char| c.is_control() || c == '#');
        if !path.starts_with('/') || !is_plain || is_rewritten(path.trim_end()) {
            return Err(InvalidUrl::Path);
        }
        let base = self.0.as_str().trim_end_matches('/');
        Self::new(Url::parse(&format!("{base}{path_and_query}")).ok())
    }

    /// The target of a `Location` header, or of a link, in a response from this URL.
    pub fn redirect(&self, location: &str) -> Result<Self, InvalidUrl> {
        let next = Self::new(self.0.join(location).ok())?;
        if self.is_tls() && !next.is_tls() { Err(InvalidUrl::Downgrade) } else { Ok(next) }
    }

    /// Scheme, host and port in their canonical form, as in `https://example.com:8443`.
    pub fn origin(&self) -> String {
        self.0.origin().ascii_serialization()
    }

    /// Checks the host if it is an IP address, which never reaches the resolver. The parser has
    /// already rewritten forms such as `0x7f.1`.
    pub fn check_literal(&self, reach: Reach) -> Result<(), Blocked> {
        reach.check_literal(&self.0)
    }

    pub(super) fn is_tls(&self) -> bool {
        self.0.scheme() == "https"
    }

    pub(super) fn url(&self) -> Url {
        self.0.clone()
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn base(text: &str) -> Target {
        Target::base(text).expect(text)
    }

    #[test]
    fn a_base_url_has_only_an_origin_and_a_path() {
        for (text, error) in [
            ("file:///etc/hosts", InvalidUrl::Syntax),
            ("a.example/x", InvalidUrl::Syntax),
            ("http://user:password@a.example", InvalidUrl::Credentials),
            ("http://a.example/?x", InvalidUrl::NotBase),
            ("http://a.example/#x", InvalidUrl::NotBase),
        ] {
            assert_eq!(Target::base(text), Err(error), "{text}");
        }
        assert_eq!(base("HTTPS://A.Example:443/x").origin(), "https://a.example");
        assert_eq!(base("http://a.example:443").origin(), "http://a.example:443");
    }

    #[test]
    fn an_appended_path_stays_below_the_base() {
        let appended = |path| base("http://a.example/r/x/").append(path).map(|it| it.to_string());
        assert_eq!(appended("/a%20b?c=../d").as_deref(), Ok("http://a.example/r/x/a%20b?c=../d"));
        assert_eq!(appended("//b.example").as_deref(), Ok("http://a.example/r/x//b.example"));
        for path in ["", "@b.example", "/..", "/%2e%2E/y", "/.\t./y", "/.. ", "/a\\..", "/..#"] {
            assert_eq!(appended(path), Err(InvalidUrl::Path), "{path:?}");
        }
    }

    #[test]
    fn every_spelling_of_an_address_is_checked() {
        let check = |host| base(&format!("http://{host}/")).check_literal(Reach::Public);
        for host in
            ["127.1", "2130706433", "0x7f.0.0.1", "0177.0.0.1", "127.0.0.1.", "[::ffff:7f00:1]"]
        {
            assert_eq!(check(host), Err(Blocked::Private), "{host}");
        }
        assert_eq!(check("0"), Err(Blocked::Reserved));
        assert_eq!(check("a.example"), Ok(()));
    }

    #[test]
    fn a_redirect_keeps_tls_and_carries_no_credentials() {
        let from = base("https://a.example/x/y");
        assert_eq!(from.redirect("../z"), Ok(base("https://a.example/z")));
        assert_eq!(from.redirect("http://a.example/"), Err(InvalidUrl::Downgrade));
        assert_eq!(from.redirect("//user@b.example/"), Err(InvalidUrl::Credentials));
        assert_eq!(from.redirect("ftp://a.example/"), Err(InvalidUrl::Syntax));
    }
}
