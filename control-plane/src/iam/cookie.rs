//! The cookie of a session, as text.
//!
//! Cookies know no ports, so two stores on one machine get each other's. Their names differ: each
//! has 8 digits of the id of its root account. Under TLS the name begins with `__Host-`: browsers
//! take such a cookie from the host itself only, over TLS.

use std::time::Duration;

use coffer_access::model::identity::STAY;
use coffer_types::AccountId;

/// The names that the cookie of a store has.
#[derive(Debug)]
pub(crate) struct Cookie {
    plain: String,
    tls: String,
}

impl Cookie {
    /// For the store of this root account.
    pub(crate) fn of(root: AccountId) -> Self {
        let plain = format!("coffer-{}", &root.to_string()[..8]);
        Self { tls: format!("__Host-{plain}"), plain }
    }

    /// The value of `Set-Cookie` that begins a session. Without `stay`, the cookie ends with the
    /// browser.
    pub(crate) fn set(&self, secret: &str, stay: bool, tls: bool) -> String {
        let age = if stay { format!("; Max-Age={}", STAY.as_secs()) } else { String::new() };
        self.line(secret, &age, tls)
    }

    /// The value of `Set-Cookie` that removes the cookie.
    pub(crate) fn remove(&self, tls: bool) -> String {
        self.line("", "; Max-Age=0", tls)
    }

    /// The cookie of a sign-in that is under way at a provider.
    pub(crate) fn for_redirect(&self) -> Self {
        Self { plain: format!("{}-sso", self.plain), tls: format!("{}-sso", self.tls) }
    }

    /// The value of `Set-Cookie` for a cookie that is also sent when another site redirects here.
    pub(crate) fn set_lax(&self, value: &str, age: Duration, tls: bool) -> String {
        let secure = if tls { " Secure;" } else { "" };
        let age = age.as_secs();
        format!("{}={value}; Path=/;{secure} HttpOnly; SameSite=Lax; Max-Age={age}", self.name(tls))
    }

    fn line(&self, value: &str, age: &str, tls: bool) -> String {
        let secure = if tls { " Secure;" } else { "" };
        format!("{}={value}; Path=/;{secure} HttpOnly; SameSite=Strict{age}", self.name(tls))
    }

    fn name(&self, tls: bool) -> &str {
        if tls { &self.tls } else { &self.plain }
    }

    /// The value of our cookie in a `Cookie` header. Of several, the last one counts: browsers send
    /// those with a longer path first, so one that was planted for a path does not win over ours.
    pub(crate) fn find<'a>(&self, cookies: &'a str, tls: bool) -> Option<&'a str> {
        last_first(cookies).find(|(name, _)| *name == self.name(tls)).map(|(_, value)| value)
    }

    /// The values of the session cookies of all stores in a `Cookie` header.
    pub(crate) fn of_any_store(cookies: &str, tls: bool) -> impl Iterator<Item = &str> {
        let prefix = if tls { "__Host-coffer-" } else { "coffer-" };
        last_first(cookies).filter_map(move |(name, value)| {
            (name.strip_prefix(prefix)?.len() == 8).then_some(value)
        })
    }
}

/// The names and values in a `Cookie` header.
fn last_first(cookies: &str) -> impl Iterator<Item = (&str, &str)> {
    // Only what browsers put between cookies is ignored. If other spaces were, too, a foreign
    // cookie could pass for one whose name begins with `__Host-`.
    const SPACES: [char; 2] = [' ', '\t'];
    let pairs = cookies.rsplit(';').filter_map(|cookie| cookie.split_once('='));
    pairs.map(|(name, value)| (name.trim_matches(SPACES), value.trim_matches(SPACES)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cookie() -> Cookie {
        Cookie::of(AccountId::from_bytes([0x1a; 32]))
    }

    #[test]
    fn a_cookie_is_written_as_browsers_want_it() {
        let cookie = cookie();
        assert_eq!(
            cookie.set("k7", false, false),
            "coffer-1a1a1a1a=k7; Path=/; HttpOnly; SameSite=Strict"
        );
        assert_eq!(
            cookie.set("k7", true, true),
            "__Host-coffer-1a1a1a1a=k7; Path=/; Secure; HttpOnly; SameSite=Strict; Max-Age=2592000"
        );
        assert_eq!(
            cookie.remove(false),
            "coffer-1a1a1a1a=; Path=/; HttpOnly; SameSite=Strict; Max-Age=0"
        );
    }

    #[test]
    fn the_cookies_of_other_stores_need_the_same_prefix() {
        let cookies = "coffer-1a1a1a1a=a; coffer-1a1a1a1a-sso=b; __Host-coffer-2b2b2b2b=c; d=e";
        assert_eq!(Vec::from_iter(Cookie::of_any_store(cookies, false)), ["a"]);
        assert_eq!(Vec::from_iter(Cookie::of_any_store(cookies, true)), ["c"]);
    }

    #[test]
    fn the_last_cookie_with_exactly_our_name_counts() {
        let cookie = cookie();
        for (cookies, tls, expected) in [
            ("coffer-1a1a1a1a=planted; a=b;coffer-1a1a1a1a=ours; c=d", false, Some("ours")),
            ("coffer-1a1a1a1a=plain", true, None),
            ("__Host-coffer-1a1a1a1a=k7", true, Some("k7")),
            ("__Host-coffer-1a1a1a1a=k7", false, None),
            ("\u{2000}__Host-coffer-1a1a1a1a=k7", true, None),
            ("coffer-1a1a1a1b=another store", false, None),
            ("coffer-1a1a1a1a", false, None),
            ("", false, None),
        ] {
            assert_eq!(cookie.find(cookies, tls), expected, "{cookies}");
        }
    }
}
