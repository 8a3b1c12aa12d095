//! The targets of a website's redirects.
//!
//! Only the bucket's owner chooses a host. Text from the request's path is percent-encoded, so it
//! can neither leave the site nor end the header.

use coffer_access::website::{Protocol, RedirectAll, RoutingRule, Target};
use hyper::StatusCode;
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};

use crate::listing;

/// What is encoded in a replacement. Owners rely on `#` and `?` there, as in `#!/`.
const IN_REPLACEMENT: &AsciiSet = &CONTROLS.add(b' ').add(b'\\').add(b'"').add(b'<').add(b'>');

/// The URL that was requested.
#[derive(Clone, Copy, Debug)]
pub(super) struct RequestUrl<'a> {
    pub(super) scheme: &'a str,
    pub(super) host: &'a str,
    /// The decoded path, without its first slash.
    pub(super) key: &'a str,
    pub(super) query: Option<&'a str>,
}

/// A redirect.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Redirect {
    pub(super) status: StatusCode,
    pub(super) location: String,
}

impl RequestUrl<'_> {
    /// The redirect to the same path on another host.
    pub(super) fn on_host(&self, all: &RedirectAll) -> Redirect {
        let path = self.path(Target { replacement: "", rest: self.key });
        let location = self.origin(all.protocol, Some(&all.host)) + &path;
        Redirect { status: StatusCode::MOVED_PERMANENTLY, location }
    }

    /// The redirect of a routing rule.
    pub(super) fn by_rule(&self, rule: &RoutingRule) -> Redirect {
        let status = rule.redirect_status.and_then(|status| StatusCode::from_u16(status).ok());
        let path = self.path(rule.target(self.key));
        Redirect {
            status: status.unwrap_or(StatusCode::MOVED_PERMANENTLY),
            location: self.origin(rule.protocol, rule.host.as_deref()) + &path,
        }
    }

    /// The redirect to the same path with a slash at its end.
    pub(super) fn as_folder(&self) -> Redirect {
        let location = self.path(Target { replacement: "", rest: &format!("{}/", self.key) });
        Redirect { status: StatusCode::FOUND, location }
    }

    /// Empty if nothing changes: a relative location also works behind a proxy that rewrites `Host`.
    fn origin(&self, protocol: Option<Protocol>, host: Option<&str>) -> String {
        if protocol.is_none() && host.is_none() {
            return String::new();
        }
        let scheme = protocol.map_or(self.scheme, |protocol| protocol.as_str());
        format!("{scheme}://{}", host.unwrap_or(self.host).trim_end_matches('/'))
    }

    fn path(&self, Target { replacement, rest }: Target<'_>) -> String {
        let mut key = utf8_percent_encode(replacement, IN_REPLACEMENT).to_string();
        key.extend(utf8_percent_encode(rest, listing::KEPT));
        // A browser would take `//name` for another host.
        let path = match key.strip_prefix('/') {
            Some(after_slash) => format!("/%2F{after_slash}"),
            None => format!("/{key}"),
        };
        match self.query {
            Some(query) if !replacement.contains(['?', '#']) => format!("{path}?{query}"),
            _ => path,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn url<'a>(key: &'a str, query: Option<&'a str>) -> RequestUrl<'a> {
        RequestUrl { scheme: "http", host: "blog.web.test:9000", key, query }
    }

    fn replacing(prefix: &str, with: &str) -> RoutingRule {
        RoutingRule {
            key_prefix: Some(prefix.into()),
            replace_prefix_with: Some(with.into()),
            ..RoutingRule::default()
        }
    }

    #[test]
    fn a_path_cannot_choose_the_host_or_add_a_header() {
        let cases = [
            ("old//other.test", "/%2Fother.test"),
            ("old/\\other.test", "/%5Cother.test"),
            ("old/\t/other.test", "/%09/other.test"),
            ("old/a\r\nb: c", "/a%0D%0Ab%3A%20c"),
            ("old/a?b#c", "/a%3Fb%23c"),
        ];
        for (key, location) in cases {
            assert_eq!(url(key, None).by_rule(&replacing("old/", "")).location, location);
        }
        assert_eq!(url("/other.test", None).as_folder().location, "/%2Fother.test/");
    }

    #[test]
    fn what_a_rule_leaves_out_is_taken_from_the_request() {
        let location = |rule| url("old/a b", Some("x=1")).by_rule(&rule).location;
        assert_eq!(location(replacing("old/", "new/")), "/new/a%20b?x=1");
        assert_eq!(location(replacing("", "#!/")), "/#!/old/a%20b");
        let secure = RoutingRule { protocol: Some(Protocol::Https), ..RoutingRule::default() };
        assert_eq!(location(secure), "https://blog.web.test:9000/old/a%20b?x=1");
        let moved = RoutingRule { host: Some("other.test".into()), ..RoutingRule::default() };
        assert_eq!(location(moved), "http://other.test/old/a%20b?x=1");
    }
}
