//! The HTML document around every page, and its security headers.
//!
//! Buckets share the origin of these pages, so `'self'` as a source of scripts or styles would trust
//! any uploaded object. The style sheet and the script are inline instead, and allowed by hash.

use std::sync::LazyLock;

use hyper::header::{self, HeaderValue};
use maud::{DOCTYPE, Html, html};
use sha2::{Digest, Sha256};

use super::components::Icon;
use crate::service::{Answer, PagePolicy, set};
use crate::text::escape_path;

pub(super) const CONTENT_TYPE: &str = "text/html; charset=utf-8";

const STYLE: &str = include_str!("assets/site.css");
const SCRIPT: &str = include_str!("assets/site.js");

static POLICY: LazyLock<PagePolicy> = LazyLock::new(|| {
    // Browsers normalize line endings before they hash, and a checkout may have CRLF.
    let [style, script] = [STYLE, SCRIPT].map(|text| {
        base64_simd::STANDARD.encode_to_string(Sha256::digest(text.replace("\r\n", "\n")))
    });
    let policy = format!(
        "default-src 'none'; style-src 'sha256-{style}'; script-src 'sha256-{script}'; \
         img-src 'self' data:; connect-src 'self'; form-action 'self'; base-uri 'none'; \
         frame-ancestors 'none'"
    );
    PagePolicy(HeaderValue::try_from(policy).expect("it is printable ASCII"))
});

pub(super) fn render(title: &str, description: &str, body: &Html) -> String {
    let icon = html! {
        svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 20 20" {
            path d=(Icon::Logo.path()) fill="none" stroke="#b5832f" stroke-width="1.7" {}
        }
    };
    let document = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (title) }
                @if !description.is_empty() { meta name="description" content=(description); }
                link rel="icon" href={ "data:image/svg+xml," (escape_path(&icon.into_string())) };
                style { (Html::from_already_escaped_const(STYLE)) }
            }
            body { (body) script type="module" { (Html::from_already_escaped_const(SCRIPT)) } }
        }
    };
    document.into_string()
}

/// Adds the headers of a response whose body came from [`render`].
pub(super) fn add_headers(response: &mut Answer) {
    response.extensions_mut().insert(POLICY.clone());
    set(response, header::CONTENT_TYPE, CONTENT_TYPE);
    // A link in a README must not reveal the name of a private package.
    set(response, header::REFERRER_POLICY, "same-origin");
    // An HTML object of the same origin could otherwise open the page in a window, and read it.
    set(response, "cross-origin-opener-policy", "same-origin");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_design_tokens_are_those_of_the_console() {
        let console = include_str!("../../../../mgmt-ui/style/console.css").replace(' ', "");
        let lines = STYLE.lines().map(|line| line.replace(' ', ""));
        let tokens: Vec<_> = lines.filter(|line| line.starts_with("--")).collect();
        assert!(!tokens.is_empty());
        for token in tokens {
            assert!(console.contains(&token), "{token}");
        }
    }
}
