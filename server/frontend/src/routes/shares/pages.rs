//! The pages that visitors see. They name neither the creator, the bucket, nor the folders above
//! the shared one.

use coffer_control_plane::share::{FolderEntry, Scope, Visit};
use coffer_environment::units;
use coffer_http_common::budget::OBJECT_MAX;
use coffer_storage_engine::object::VersionInfo;
use coffer_types::Timestamp;
use hyper::{Response, StatusCode};
use maud::{Html, html};

use super::Outcome;
use super::html::{Escaped, TERMS_SCRIPT, UPLOAD_SCRIPT, page};
use super::link::{LinkRequest, last_segment};
use crate::http::body::ResponseBody;
use crate::http::response;

const FOLDER_ICON: &str = "M1.8 4.3V13h12.4V5.5H7.5L6 3.5H1.8z";
const FILE_ICON: &str = "M9 1.8H3.8v12.4h8.4V5zM9 1.8V5h3.2";

pub(super) fn error(status: StatusCode, message: &str) -> Response<ResponseBody> {
    let title = match status {
        StatusCode::FORBIDDEN | StatusCode::GONE => "Link unavailable",
        StatusCode::NOT_FOUND => "Not found",
        _ => "Request failed",
    };
    let advice =
        if status.is_client_error() { "Contact the person who sent you the link." } else { "" };
    page(status, title, &html! { p { (Escaped(message)) } p.sub { (advice) } })
}

/// The password form, with the reason if the last attempt failed.
pub(super) fn password(status: StatusCode, failure: Option<&str>) -> Response<ResponseBody> {
    let content = html! {
        p.sub { "Enter the password that you received for this link." }
        @if let Some(text) = failure { p.alert role="alert" { (Escaped(text)) } }
        form method="post" {
            label for="password" { "Password" }
            input #password name="password" type="password" autocomplete="off" required autofocus;
            button.btn.main { "Continue" }
        }
    };
    page(status, "Password required", &content)
}

pub(super) fn file(
    request: &LinkRequest<'_>,
    visit: &Visit,
    info: &VersionInfo,
) -> Response<ResponseBody> {
    let content = html! {
        p.sub { (units::bytes(info.size)) " · Last modified " (time(info.modified)) }
        a.btn.main rel="nofollow" href={ (Escaped(&request.root())) "?download" } { "Download" }
        (terms(visit))
    };
    page(StatusCode::OK, last_segment(info.key.as_str(), "Shared file"), &content)
}

/// One page of `folder`. `next` is the URL of the following one.
pub(super) fn folder(
    request: &LinkRequest<'_>,
    visit: &Visit,
    folder: &str,
    entries: &[FolderEntry],
    next: Option<&str>,
) -> Response<ResponseBody> {
    let shared = last_segment(visit.share().scope.path(), "Shared folder");
    let button = |class: &str, url: &str, label: &str| {
        html! { a class=(class) rel="nofollow" href=(Escaped(url)) { (label) } }
    };
    let is_first = request.parameter("after").is_none();
    let content = html! {
        @if !folder.is_empty() { (breadcrumbs(request, shared, folder)) }
        @if entries.is_empty() && next.is_none() && is_first {
            p { "This folder is empty." }
        } @else {
            (button("btn main", &request.url(folder, "zip"), "Download all as zip"))
            table {
                thead { tr { th { "Name" } th.size { "Size" } th.time { "Last modified" } } }
                tbody { @for entry in entries { (row(request, folder, entry)) } }
            }
            p.pages {
                @if !is_first { (button("btn", &request.url(folder, ""), "First page")) }
                @if let Some(next) = next { (button("btn", next, "Next page")) }
            }
        }
        (terms(visit))
    };
    page(StatusCode::OK, last_segment(folder, shared), &content)
}

/// Links to the folders above `folder`, up to the shared one.
fn breadcrumbs(request: &LinkRequest<'_>, shared: &str, folder: &str) -> Html {
    let (mut parents, mut name, mut end) = (Vec::new(), shared, 0);
    for segment in folder.split_inclusive('/') {
        parents.push((request.url(&folder[..end], ""), name));
        (name, end) = (last_segment(segment, "/"), end + segment.len());
    }
    html! {
        nav aria-label="Breadcrumb" {
            @for (url, parent) in &parents { a href=(Escaped(url)) { (Escaped(parent)) } " / " }
            (Escaped(name))
        }
    }
}

fn row(request: &LinkRequest<'_>, folder: &str, entry: &FolderEntry) -> Html {
    let (path, icon, size, modified) = match entry {
        FolderEntry::Folder(path) => (path, FOLDER_ICON, String::new(), String::new()),
        FolderEntry::File { path, size, modified } => {
            (path, FILE_ICON, units::bytes(*size), time(*modified))
        }
    };
    html! {
        tr {
            td {
                a rel="nofollow" href=(Escaped(&request.url(path, ""))) {
                    svg viewBox="0 0 16 16" aria-hidden="true" { path d=(icon) {} }
                    (Escaped(path.strip_prefix(folder).unwrap_or(path)))
                }
            }
            td.size { (size) }
            td.time { (modified) }
        }
    }
}

/// The upload form; for tools, how to upload.
pub(super) fn upload(request: &LinkRequest<'_>, visit: &Visit) -> Outcome {
    visit.check_upload_form()?;
    if !request.accepts_html() {
        let usage = "This link accepts uploads: curl -T FILE LINK/\n";
        return Ok(response::text(StatusCode::OK, usage));
    }
    let max_bytes = visit.share().remaining().bytes.unwrap_or(OBJECT_MAX).min(OBJECT_MAX);
    let content = html! {
        p.sub { "Files go to the owner of this link. You cannot see or change them afterwards." }
        label.drop #drop {
            "Drop files here, or " span.btn { "Choose files" }
            input #files type="file" multiple data-root=(Escaped(&request.root()))
                data-max-bytes=(max_bytes);
        }
        noscript { p.alert { "Uploading needs JavaScript, or " code { "curl -T FILE LINK/" } "." } }
        ul #uploads aria-label="Uploads" {}
        (terms(visit))
        script type="module" { (Html::from_already_escaped_const(UPLOAD_SCRIPT)) }
    };
    Ok(page(StatusCode::OK, "Upload files", &content))
}

/// The expiry, and what is left of the limits.
fn terms(visit: &Visit) -> Html {
    let share = visit.share();
    let remaining = share.remaining();
    let noun = if matches!(share.scope, Scope::Upload { .. }) { "file" } else { "download" };
    html! {
        p.sub {
            "Expires " (time(visit.expires_at()))
            span #remaining {
                @if let Some(count) = remaining.count {
                    " · " (units::count(count.into(), noun)) " left"
                }
                @if let Some(bytes) = remaining.bytes { " · " (units::bytes(bytes)) " left" }
            }
        }
        @if remaining.count.is_some() || remaining.bytes.is_some() {
            script type="module" { (Html::from_already_escaped_const(TERMS_SCRIPT)) }
        }
    }
}

fn time(time: Timestamp) -> String {
    units::utc(time).strftime("%Y-%m-%d %H:%M UTC").to_string()
}
