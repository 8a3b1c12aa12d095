//! Error pages. The caller may have no access, so they do not describe the repository.

use hyper::{StatusCode, header};
use maud::html;

use super::components::Icon;
use super::document;
use super::urls::Urls;
use crate::service::{self, Answer, Mount, set};
use crate::store::VERIFY_FIRST;

/// Turns a format's error response into a page with the same status and headers.
pub(crate) fn error_page(
    mount: &Mount,
    may_prompt: bool,
    message: &str,
    original: &Answer,
) -> Answer {
    let status = original.status();
    let needs_key = status == StatusCode::UNAUTHORIZED;
    let heading = match status {
        StatusCode::UNAUTHORIZED => "Sign in to continue",
        StatusCode::FORBIDDEN => "Access denied",
        StatusCode::NOT_FOUND => "Not found",
        _ if status.is_client_error() => "Invalid request",
        _ => "The page could not be loaded",
    };
    let site = mount.repository.as_ref().filter(|repository| repository.terms.settings.website);
    let body = html! {
        main.wrap.narrow.content {
            .card.stack.empty {
                span.mark { (Icon::Logo) "Error " (status.as_u16()) }
                h1 { (heading) }
                @if needs_key && !may_prompt {
                    p {
                        "Signing in needs HTTPS, or a host name that belongs to this repository \
                         alone. At this address, uploaded web pages could use your key."
                    }
                } @else if needs_key {
                    p { "Enter an access key as the user name, and its secret as the password." }
                    a.btn.main href="" { "Sign in" }
                    @if let Some(repository) = site.filter(|it| it.terms.settings.registration) {
                        @let urls = Urls::new(repository, mount.has_own_host);
                        p { "No key yet? " a href=(urls.page("account/signup")) { "Sign up" } }
                    }
                } @else {
                    p.message { (message) }
                    @if let Some(repository) = site {
                        @let urls = Urls::new(repository, mount.has_own_host);
                        @if message == VERIFY_FIRST {
                            a.btn.main href=(urls.page("account/verify")) { "Verify your address" }
                        } @else {
                            a.btn.main href=(urls.search(&[])) { "Browse packages" }
                        }
                    }
                }
            }
        }
    };
    let mut response = service::full(status, document::render(heading, "", &body).into());
    response.headers_mut().clone_from(original.headers());
    document::add_headers(&mut response);
    if let Some(repository) = site.filter(|_| needs_key && may_prompt) {
        // Browsers prompt only for Basic. With a realm of its own, they do not offer the key to
        // other repositories.
        let challenge = format!(r#"Basic realm="{} pages""#, repository.name);
        set(&mut response, header::WWW_AUTHENTICATE, challenge);
    }
    response
}
