//! Paths that come from the address bar, and so cannot be trusted to be well-formed.

/// The one path under which a page is shown: without trailing slashes.
pub(crate) fn canonical(path: &str) -> &str {
    match path.trim_end_matches('/') {
        // The router would take `//host` for another origin, and panic.
        path if path.is_empty() || path.starts_with("//") => "/",
        path => path,
    }
}

/// The path if it leads to a page of this console, else the first page. A browser would take
/// `//host`, `/\host` and `/<tab>/host` for the address of another server.
pub(crate) fn inside(to: &str) -> &str {
    let odd = |c: char| c.is_control() || c == '\\';
    let local = to.starts_with('/') && !to.starts_with("//") && !to.contains(odd);
    let returns = to == "/signin" || to.starts_with("/signin?") || to.starts_with("/signin/");
    if local && !returns { to } else { "/" }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_page_has_one_path() {
        assert_eq!(canonical("/buckets/photos/"), "/buckets/photos");
        assert_eq!(canonical("/users//"), "/users");
        assert_eq!(["/", "//", "//example.com"].map(canonical), ["/"; 3]);
    }

    #[test]
    fn only_pages_of_the_console_are_gone_to() {
        for good in ["/sessions", "/buckets/a?tab=x//y", "/signing"] {
            assert_eq!(inside(good), good);
        }
        for bad in [
            "",
            "/",
            "sessions",
            "https://example.com/",
            "//example.com",
            "/\\example.com",
            "/\t/example.com",
            "\\\\example.com",
            "javascript:alert(1)",
            "/signin",
            "/signin?to=/signin",
        ] {
            assert_eq!(inside(bad), "/", "{bad:?}");
        }
    }
}
