//! The public pages of a repository, rendered on the server for every format.
//!
//! ```text
//! /-/web/                   home
//! /-/web/search             list and search
//! /-/web/suggest            suggestions for the search field, as JSON
//! /-/web/setup              client setup
//! /-/web/packages/NAME      a package; for Zig also at /packages/OWNER/REPO
//! /-/web/images/NAME        an image of a README
//! /-/web/account/FORM       signing up, verifying the address, resetting the password
//! ```
//!
//! No format has a package named `-`, so these paths hide nothing. Pages set no cookies. Except for
//! the account forms, they only read, with the caller's permissions, and contain no secrets.

mod account;
mod chart;
mod commands;
mod components;
mod display;
mod document;
mod error;
mod hits;
mod home;
mod image;
mod layout;
mod package;
mod paging;
mod results;
mod setup;
mod urls;

use std::iter::Skip;
use std::str::Split;

use coffer_access::action::ReadPackage;
use hyper::Method;
use hyper::http::request::Parts;

pub(crate) use self::error::error_page;
use self::urls::Urls;
use crate::failure::Failure;
use crate::format::Format;
use crate::service::{self, Answer, Call, Inbound, Mount};

/// Whether a request is for the site instead of the repository's protocol.
pub(crate) fn is_page(mount: &Mount, head: &Parts) -> bool {
    let mut segments = raw_segments(mount, head);
    match (segments.next(), segments.next()) {
        (Some("-"), Some("web")) => !mount.is_for_images(),
        (Some("packages"), Some(_)) => {
            mount.profile.has_short_page_paths
                && matches!(head.method, Method::GET | Method::HEAD)
                && segments.filter(|segment| !segment.is_empty()).count() == 1
        }
        _ => false,
    }
}

/// Whether a request is for a form of [`account`]. Those ignore credentials.
pub(crate) fn is_account_page(mount: &Mount, head: &Parts) -> bool {
    is_page(mount, head) && raw_segments(mount, head).take(3).eq(["-", "web", "account"])
}

/// Not decoded, so that a path which fails to decode still gets an error page.
fn raw_segments<'h>(mount: &Mount, head: &'h Parts) -> Skip<Split<'h, char>> {
    head.uri.path().split('/').skip(mount.skipped_segments())
}

/// Serves a request for which [`is_page`] is true.
pub(crate) async fn serve(
    format: &dyn Format,
    call: &Call<'_>,
    body: &mut Inbound,
) -> Result<Answer, Failure> {
    let repository = &call.is("SitePage").asker.repository;
    if !repository.terms.settings.website {
        return Err(Failure::not_found("the pages of this repository are turned off"));
    }
    let urls = Urls::new(repository, call.has_own_host).signed_for(call.head);
    let segments = call.segments();
    let route = segments.strip_prefix(&["-", "web"]).unwrap_or(&segments);
    let route = route.strip_suffix(&[""]).unwrap_or(route);
    if let ["account", form] = route {
        return Box::pin(account::serve(call, &urls, form, body)).await;
    }
    if call.method() != "GET" {
        return Err(Failure::wrong_method("GET, HEAD"));
    }
    let _ = call.asker.authorize(ReadPackage, None)?;
    let page = match route {
        [] => home::page(call, &urls).await?,
        ["search" | "packages"] => results::page(call, &urls).await?,
        ["suggest"] => return results::suggestions(call, &urls).await,
        ["setup"] => setup::page(call, &urls),
        ["images", name @ ..] => return Box::pin(image::serve(call, &name.join("/"))).await,
        ["packages", name @ ..] => {
            Box::pin(package::page(format, call, &urls, &name.join("/"))).await?
        }
        _ => return Err(no_page()),
    };
    let html = page.render(&call.asker, &urls);
    let mut response = if page.status.is_success() {
        call.listing(document::CONTENT_TYPE, html.into_bytes()).await?
    } else {
        service::full(page.status, html.into())
    };
    document::add_headers(&mut response);
    Ok(response)
}

fn no_page() -> Failure {
    Failure::not_found("there is no page at this address")
}
