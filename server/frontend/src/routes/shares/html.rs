//! The frame of the share pages, their content security policy, and escaping.

use std::sync::LazyLock;

use aws_lc_rs::digest::{SHA256, digest};
use coffer_types::printable::is_unprintable;
use hyper::header::{self, HeaderValue};
use hyper::{Response, StatusCode};
use maud::{DOCTYPE, Html, ToHtml, html};

use crate::http::body::ResponseBody;
use crate::http::response;

const STYLE: &str = include_str!("page.css");
/// The script of pages that show what is left of a limit.
pub(super) const TERMS_SCRIPT: &str = include_str!("terms.js");
/// The script of the upload form.
pub(super) const UPLOAD_SCRIPT: &str = include_str!("upload.js");

/// Allows the inline style and scripts by their hashes, and nothing else to load.
static POLICY: LazyLock<HeaderValue> = LazyLock::new(|| {
    let hash = |text: &str| {
        base64_simd::STANDARD.encode_to_string(digest(&SHA256, text.as_bytes()).as_ref())
    };
    let policy = format!(
        "default-src 'none'; style-src 'sha256-{}'; script-src 'sha256-{}' 'sha256-{}'; \
         connect-src 'self'; img-src data:; form-action 'self'; base-uri 'none'; \
         frame-ancestors 'none'",
        hash(STYLE),
        hash(TERMS_SCRIPT),
        hash(UPLOAD_SCRIPT),
    );
    policy.try_into().expect("it is ASCII")
});

/// Text for an element or a quoted attribute. Characters that are invisible or change the direction
/// of text, and so could disguise a file's extension, are replaced.
pub(crate) struct Escaped<'a>(pub(crate) &'a str);

impl ToHtml for Escaped<'_> {
    fn append_html_to(&self, html: &mut maud::Output) {
        for c in self.0.chars() {
            match c {
                '&' | '<' | '>' | '"' | '\'' => {
                    html.push_already_escaped(&format!("&#{};", u32::from(c)));
                }
                _ if is_unprintable(c) || matches!(c, '\u{200e}' | '\u{200f}') => {
                    html.push(char::REPLACEMENT_CHARACTER);
                }
                _ => html.push(c),
            }
        }
    }
}

/// A page with a heading, and `content` below it.
pub(crate) fn page(status: StatusCode, title: &str, content: &Html) -> Response<ResponseBody> {
    let html = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (Escaped(title)) " · Coffer" }
                link rel="icon" href="data:,";
                style { (Html::from_already_escaped_const(STYLE)) }
            }
            body {
                header {
                    svg viewBox="0 0 20 20" aria-hidden="true" {
                        path d="M3 8.5 5 3.5h10l2 5v8H3zM3 8.5h14" {}
                        circle cx="10" cy="11.7" r="1.5" {}
                        path d="M10 13.2v1.3" {}
                    }
                    "Coffer"
                }
                main {
                    h1 { (Escaped(title)) }
                    (content)
                }
            }
        }
    };
    let mut response = response::with_type(status, "text/html; charset=utf-8", html.into_string());
    response.headers_mut().insert(header::CONTENT_SECURITY_POLICY, POLICY.clone());
    response
}
