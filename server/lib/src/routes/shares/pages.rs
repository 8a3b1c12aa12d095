//! The pages that visitors see. They name neither the creator, the bucket, nor the folders above
//! the shared one.

use std::fmt::Write as _;

use coffer_access::share::{FolderEntry, Scope, Visit};
use coffer_http_common::budget::OBJECT_MAX;
use coffer_storage_engine::object::VersionInfo;
use coffer_types::Timestamp;
use hyper::{Response, StatusCode};

use super::Outcome;
use super::html::{Escaped, UPLOAD_SCRIPT, page};
use super::link::{LinkRequest, last_segment};
use crate::http::body::ResponseBody;
use crate::http::response;
use crate::units;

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
    page(status, title, &format!(r#"<p>{}</p><p class="sub">{advice}</p>"#, Escaped(message)))
}

/// The password form, with the reason if the last attempt failed.
pub(super) fn password(status: StatusCode, failure: Option<&str>) -> Response<ResponseBody> {
    let alert =
        failure.map(|text| format!(r#"<p class="alert" role="alert">{}</p>"#, Escaped(text)));
    let content = format!(
        r#"<p class="sub">Enter the password that you received for this link.</p>
{}
<form method="post">
<label for="password">Password</label>
<input id="password" name="password" type="password" autocomplete="off" required autofocus>
<button class="btn main">Continue</button>
</form>"#,
        alert.unwrap_or_default()
    );
    page(status, "Password required", &content)
}

pub(super) fn file(
    request: &LinkRequest<'_>,
    visit: &Visit,
    info: &VersionInfo,
) -> Response<ResponseBody> {
    let content = format!(
        r#"<p class="sub">{size} · Last modified {modified}</p>
<a class="btn main" rel="nofollow" href="{root}?download">Download</a>
<p class="sub">{terms}</p>"#,
        size = units::bytes(info.size),
        modified = time(info.modified),
        root = Escaped(&request.root()),
        terms = terms(visit),
    );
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
        format!(r#"<a class="{class}" rel="nofollow" href="{}">{label}</a>"#, Escaped(url))
    };
    let is_first = request.parameter("after").is_none();
    let mut content = breadcrumbs(request, shared, folder);
    if entries.is_empty() && next.is_none() && is_first {
        content.push_str("<p>This folder is empty.</p>");
    } else {
        content += &button("btn main", &request.url(folder, "zip"), "Download all as zip");
        content.push_str(
            r#"<table><thead><tr><th>Name</th><th class="size">Size</th>
<th class="time">Last modified</th></tr></thead><tbody>"#,
        );
        content.extend(entries.iter().map(|entry| row(request, folder, entry)));
        content.push_str(r#"</tbody></table><p class="pages">"#);
        content.extend((!is_first).then(|| button("btn", &request.url(folder, ""), "First page")));
        content.extend(next.map(|next| button("btn", next, "Next page")));
        content.push_str("</p>");
    }
    let _ = write!(content, r#"<p class="sub">{}</p>"#, terms(visit));
    page(StatusCode::OK, last_segment(folder, shared), &content)
}

/// Links to the folders above `folder`, up to the shared one.
fn breadcrumbs(request: &LinkRequest<'_>, shared: &str, folder: &str) -> String {
    if folder.is_empty() {
        return String::new();
    }
    let mut html = String::from(r#"<nav aria-label="Breadcrumb">"#);
    let (mut name, mut end) = (shared, 0);
    for segment in folder.split_inclusive('/') {
        let url = request.url(&folder[..end], "");
        let _ = write!(html, r#"<a href="{}">{}</a> / "#, Escaped(&url), Escaped(name));
        (name, end) = (last_segment(segment, "/"), end + segment.len());
    }
    format!("{html}{}</nav>", Escaped(name))
}

fn row(request: &LinkRequest<'_>, folder: &str, entry: &FolderEntry) -> String {
    let (path, icon, size, modified) = match entry {
        FolderEntry::Folder(path) => (path, FOLDER_ICON, String::new(), String::new()),
        FolderEntry::File { path, size, modified } => {
            (path, FILE_ICON, units::bytes(*size), time(*modified))
        }
    };
    format!(
        r#"<tr><td><a rel="nofollow" href="{url}"><svg viewBox="0 0 16 16" aria-hidden="true"><path d="{icon}"/></svg>{name}</a></td><td class="size">{size}</td><td class="time">{modified}</td></tr>
"#,
        url = Escaped(&request.url(path, "")),
        name = Escaped(path.strip_prefix(folder).unwrap_or(path)),
    )
}

/// The upload form; for tools, how to upload.
pub(super) fn upload(request: &LinkRequest<'_>, visit: &Visit) -> Outcome {
    visit.check_upload_form()?;
    if !request.accepts_html() {
        let usage = "This link accepts uploads: curl -T FILE LINK/\n";
        return Ok(response::text(StatusCode::OK, usage));
    }
    let content = format!(
        r#"<p class="sub">Files go to the owner of this link. You cannot see or change them afterwards.</p>
<label class="drop" id="drop">Drop files here, or <span class="btn">Choose files</span>
<input id="files" type="file" multiple data-root="{root}" data-max-bytes="{max_bytes}">
</label>
<noscript><p class="alert">Uploading needs JavaScript, or <code>curl -T FILE LINK/</code>.</p></noscript>
<ul id="uploads" aria-label="Uploads"></ul>
<p class="sub">{terms}</p>
<script type="module">{UPLOAD_SCRIPT}</script>"#,
        root = Escaped(&request.root()),
        max_bytes = visit.share().remaining().bytes.unwrap_or(OBJECT_MAX).min(OBJECT_MAX),
        terms = terms(visit),
    );
    Ok(page(StatusCode::OK, "Upload files", &content))
}

/// The expiry, and what is left of the limits, as HTML.
fn terms(visit: &Visit) -> String {
    let share = visit.share();
    let (mut left, remaining) = (String::new(), share.remaining());
    if let Some(count) = remaining.count {
        let noun = if matches!(share.scope, Scope::Upload { .. }) { "file" } else { "download" };
        let _ = write!(left, " · {count} {noun}{} left", if count == 1 { "" } else { "s" });
    }
    if let Some(bytes) = remaining.bytes {
        let _ = write!(left, " · {} left", units::bytes(bytes));
    }
    format!(r#"Expires {}<span id="remaining">{left}</span>"#, time(visit.expires_at()))
}

fn time(time: Timestamp) -> String {
    units::utc(time).strftime("%Y-%m-%d %H:%M UTC").to_string()
}
